/* SPDX-License-Identifier: BSD-2-Clause
 *
 * controller_attach.c -- when attach-detach lets a volume move to another node.
 * Contract: docs/csi.md, "Attaching". */
#include <stdlib.h>
#include <string.h>

#include "ctlkit.h"
#include "lib/resources/attachment.h"
#include "tap.h"

#define ATTACHMENTS	"storage.k8s.io/volumeattachments"
#define VOLUME		"kubernetes.io/csi/d.test^h"
#define IN_USE		"\"status\":{\"volumesInUse\":[\"" VOLUME "\"]}"
#define READY(status)	"\"status\":{\"conditions\":[{\"type\":\"Ready\"," \
			"\"status\":\"" status "\"}]}"

static struct ctl c;

static void
put_node(const char *name, const char *members)
{
	ctl_put(&c, "nodes", "{\"apiVersion\":\"v1\",\"kind\":\"Node\","
	    "\"metadata\":{\"name\":\"%s\"},%s}", name, members);
}

/* A PersistentVolume with the handle "h", and its claim of the same name. */
static void
put_volume(const char *name, const char *mode)
{
	ctl_put(&c, "persistentvolumes", "{\"apiVersion\":\"v1\","
	    "\"kind\":\"PersistentVolume\",\"metadata\":{\"name\":\"%s\"},"
	    "\"spec\":{\"accessModes\":[\"%s\"],"
	    "\"csi\":{\"driver\":\"d.test\",\"volumeHandle\":\"h\"},"
	    "\"claimRef\":{\"namespace\":\"a\",\"name\":\"%s\"}}}",
	    name, mode, name);
	ctl_put(&c, "persistentvolumeclaims", "{\"apiVersion\":\"v1\","
	    "\"kind\":\"PersistentVolumeClaim\","
	    "\"metadata\":{\"namespace\":\"a\",\"name\":\"%s\"},"
	    "\"spec\":{\"volumeName\":\"%s\"}}", name, name);
}

/* The pod is named after its node. */
static void
put_pod(const char *node, const char *claim)
{
	ctl_put(&c, "pods", "{\"apiVersion\":\"v1\",\"kind\":\"Pod\","
	    "\"metadata\":{\"namespace\":\"a\",\"name\":\"%s\"},"
	    "\"spec\":{\"nodeName\":\"%s\",\"volumes\":[{\"name\":\"v\","
	    "\"persistentVolumeClaim\":{\"claimName\":\"%s\"}}]}}",
	    node, node, claim);
}

static const char *
attachment_name(const char *node)
{
	static char name[PIN_ATTACHMENT_NAME_SIZE];

	(void)pin_attachment_name(PIN_STR(VOLUME), pin_str(node), name);
	return (name);
}

static int
object_has(const char *resource, const char *name, const char *text)
{
	char *json = ctl_get(&c, resource, "", name);
	int has = json != NULL && strstr(json, text) != NULL;

	free(json);
	return (has);
}

enum { ON_N1 = 1, ON_N2 = 2 };

static int
settled_attachments(void)
{
	int nodes = 0;

	(void)ctl_settle(&c, "", "v");
	if (object_has(ATTACHMENTS, attachment_name("n1"), "n1"))
		nodes |= ON_N1;
	if (object_has(ATTACHMENTS, attachment_name("n2"), "n2"))
		nodes |= ON_N2;
	return (nodes);
}

static void
open_with_volume_in_use(const char *mode)
{
	ctl_open(&c, "attach-detach");
	c.now = 1700000000;
	put_node("n1", READY("True"));
	put_node("n2", READY("True"));
	put_volume("v", mode);
	put_pod("n1", "v");
	CHECK_INT(settled_attachments(), ON_N1);
	CHECK(!object_has("nodes", "n1", "devicePath"));
	ctl_put(&c, ATTACHMENTS, "{\"metadata\":{\"name\":\"%s\"},"
	    "\"status\":{\"attached\":true}}", attachment_name("n1"));
	CHECK_INT(ctl_count(ctl_do(&c, "", "v"), "SuccessfulAttachVolume"), 1);
	CHECK(object_has("nodes", "n1", "devicePath"));
	put_node("n1", IN_USE);
}

static void
open_with_pod_moved(void)
{
	open_with_volume_in_use("ReadWriteOnce");
	ctl_delete(&c, "pods", "a", "n1");
	put_pod("n2", "v");
	CHECK_INT(settled_attachments(), ON_N1);
	CHECK_INT(ctl_count(ctl_plan(&c, "", "v"), "Multi-Attach error"), 1);
}

static void
test_moves(void)
{
	CASE("a healthy node is waited for until it has unmounted") {
		open_with_pod_moved();
		c.now += 86400;
		CHECK_INT(settled_attachments(), ON_N1);
		put_node("n1", "\"status\":{\"volumesInUse\":null}");
		CHECK_INT(settled_attachments(), ON_N2);
		CHECK(!object_has("nodes", "n1", "devicePath"));
		ctl_close(&c);
	}
	CASE("a silent node is waited for six minutes") {
		open_with_pod_moved();
		put_node("n1", READY("Unknown"));
		c.now += 359;
		CHECK_INT(settled_attachments(), ON_N1);
		c.now += 1;
		CHECK_INT(settled_attachments(), ON_N2);
		ctl_close(&c);
	}
	CASE("a node that is out of service is not waited for") {
		open_with_pod_moved();
		put_node("n1", "\"spec\":{\"taints\":["
		    "{\"key\":\"node.kubernetes.io/out-of-service\"}]}");
		CHECK_INT(settled_attachments(), ON_N2);
		ctl_close(&c);
	}
	CASE("a deleted node is not waited for") {
		open_with_pod_moved();
		ctl_delete(&c, "nodes", "", "n1");
		CHECK_INT(settled_attachments(), ON_N2);
		ctl_close(&c);
	}
}

static void
test_volumes(void)
{
	CASE("a shared volume is attached to both nodes") {
		open_with_volume_in_use("ReadWriteMany");
		put_pod("n2", "v");
		CHECK_INT(settled_attachments(), ON_N1 | ON_N2);
		ctl_close(&c);
	}
	CASE("a second PersistentVolume of the same disk has to wait too") {
		open_with_volume_in_use("ReadWriteOnce");
		put_volume("twin", "ReadWriteOnce");
		put_pod("n2", "twin");
		CHECK_INT(ctl_count(ctl_do(&c, "", "twin"), "Multi-Attach"), 1);
		CHECK_INT(settled_attachments(), ON_N1);
		ctl_close(&c);
	}
	CASE("a volume whose PersistentVolume is gone is detached after use") {
		open_with_volume_in_use("ReadWriteOnce");
		ctl_delete(&c, "persistentvolumes", "", "v");
		CHECK_INT(settled_attachments(), ON_N1);
		put_node("n1", "\"status\":{\"volumesInUse\":null}");
		CHECK_INT(settled_attachments(), 0);
		ctl_close(&c);
	}
	CASE("a deleted attachment leaves the Node and is requested again") {
		open_with_volume_in_use("ReadWriteOnce");
		ctl_delete(&c, ATTACHMENTS, "", attachment_name("n1"));
		(void)ctl_settle(&c, "node", "n1");
		CHECK(!object_has("nodes", "n1", "devicePath"));
		CHECK_INT(settled_attachments(), ON_N1);
		ctl_close(&c);
	}
}

int
main(void)
{
	test_moves();
	test_volumes();
	return (tap_done());
}
