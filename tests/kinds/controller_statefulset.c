/* SPDX-License-Identifier: BSD-2-Clause
 *
 * controller_statefulset.c -- what controller.c does not ask of every
 * controller: the order of pods, partitions, whose claims are whose, and what
 * must not make ever more pods.
 * Contract: upstream's statefulset-controller. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "ctlkit.h"
#include "tap.h"

static struct ctl c;

#define NOW	1767225660	/* a minute after the world's objects */
#define HAS(t, w)	(strstr((t), (w)) != NULL)
#define PODS	"/api/v1/namespaces/a/pods"
#define CLAIMS	"/api/v1/namespaces/a/persistentvolumeclaims"

/* `more` is put into the spec. */
static void
begin(const char *more)
{
	ctl_open(&c, "statefulset");
	c.now = NOW;
	ctl_put(&c, "apps/statefulsets", "{\"apiVersion\":\"apps/v1\","
	    "\"kind\":\"StatefulSet\",\"metadata\":{\"name\":\"s\","
	    "\"namespace\":\"a\"},\"spec\":{\"replicas\":3,\"serviceName\":"
	    "\"svc\",\"selector\":{\"matchLabels\":{\"app\":\"s\"}},"
	    "\"template\":{\"metadata\":{\"labels\":{\"app\":\"s\"}},"
	    "\"spec\":{\"containers\":[{\"name\":\"c\",\"image\":\"one\"}]}}"
	    "%s}}", more);
}

static void
change(const char *spec)
{
	ctl_put(&c, "apps/statefulsets", "{\"metadata\":{\"name\":\"s\","
	    "\"namespace\":\"a\"},\"spec\":%s}", spec);
}

static void
status(const char *pod, const char *json)
{
	ctl_put(&c, "pods", "{\"metadata\":{\"name\":\"%s\",\"namespace\":"
	    "\"a\"},\"status\":%s}", pod, json);
}

static void
ready(const char *pod)
{
	status(pod, "{\"phase\":\"Running\",\"conditions\":[{\"type\":"
	    "\"Ready\",\"status\":\"True\",\"lastTransitionTime\":"
	    "\"2026-01-01T00:00:50Z\"}]}");
}

static int
has_pod(const char *name)
{
	char *json = ctl_get(&c, "pods", "a", name);
	int there = json != NULL;

	free(json);
	return (there);
}

/* Every pod that is made is ready at once. */
static void
settle(void)
{
	char name[8];
	int i, k;

	for (i = 0; i < 8; i++) {
		(void)ctl_settle(&c, "a", "s");
		for (k = 0; k < 8; k++) {
			snprintf(name, sizeof(name), "s-%d", k);
			if (has_pod(name))
				ready(name);
		}
	}
}

static int
pod_has(const char *name, const char *what)
{
	char *json = ctl_get(&c, "pods", "a", name);
	int has = json != NULL && HAS(json, what);

	free(json);
	return (has);
}

static void
test_order(void)
{
	const char *p;

	CASE("one at a time, each ready before the next") {
		begin("");
		(void)ctl_settle(&c, "a", "s");
		CHECK(has_pod("s-0") && !has_pod("s-1"));
		ready("s-0");
		(void)ctl_settle(&c, "a", "s");
		CHECK(has_pod("s-1") && !has_pod("s-2"));
	}
	CASE("it says who it is") {
		CHECK(pod_has("s-1", "\"apps.kubernetes.io/pod-index\":"
		    "\"1\""));
		CHECK(pod_has("s-1", "\"statefulset.kubernetes.io/pod-name\":"
		    "\"s-1\""));
		CHECK(pod_has("s-1", "\"hostname\":\"s-1\",\"subdomain\":"
		    "\"svc\""));
		CHECK(pod_has("s-1", "\"controller-revision-hash\":\"s-"));
		CHECK(pod_has("s-1", "\"generateName\":\"s-\""));
	}
	CASE("the last goes first, one at a time") {
		settle();
		CHECK(has_pod("s-2"));
		change("{\"replicas\":1}");
		p = ctl_do(&c, "a", "s");
		CHECK(HAS(p, "delete " PODS "/s-2"));
		CHECK(!HAS(p, "delete " PODS "/s-1"));
		settle();
		CHECK(has_pod("s-0") && !has_pod("s-1"));
		ctl_close(&c);
	}
	CASE("an unavailable pod goes only when those below are available") {
		begin("");
		settle();
		status("s-1", "{\"phase\":\"Pending\"}");
		status("s-2", "{\"phase\":\"Pending\"}");
		change("{\"replicas\":0}");
		CHECK_INT(ctl_count(ctl_do(&c, "a", "s"), "delete " PODS), 0);
		ready("s-1");
		p = ctl_do(&c, "a", "s");
		CHECK(HAS(p, "delete " PODS "/s-2"));
		CHECK_INT(ctl_count(p, "delete " PODS), 1);
		settle();
		CHECK(!has_pod("s-0"));
		ctl_close(&c);
	}
}

static void
test_pace(void)
{
	const char *p;

	CASE("minReadySeconds: the next one waits for them") {
		begin(",\"minReadySeconds\":20");
		(void)ctl_settle(&c, "a", "s");
		ready("s-0");
		p = ctl_do(&c, "a", "s");
		CHECK(!HAS(p, "create"));
		CHECK_UINT(c.requeue_ms, 10001);
		c.now += 10;
		CHECK(HAS(ctl_do(&c, "a", "s"), "create " PODS));
		ctl_close(&c);
	}
	CASE("in parallel: all at once, from where they start") {
		begin(",\"podManagementPolicy\":\"Parallel\",\"ordinals\":{"
		    "\"start\":5}");
		(void)ctl_settle(&c, "a", "s");
		CHECK(has_pod("s-5") && has_pod("s-6") && has_pod("s-7"));
		CHECK(!has_pod("s-0") && !has_pod("s-8"));
		ctl_close(&c);
	}
	CASE("a hundred at a time") {
		begin(",\"podManagementPolicy\":\"Parallel\"");
		change("{\"replicas\":2000000000}");
		CHECK_INT(ctl_count(ctl_do(&c, "a", "s"), "create " PODS),
		    100);
		CHECK_INT(ctl_count(ctl_do(&c, "a", "s"), "create " PODS),
		    100);
		ctl_close(&c);
	}
}

#define TEMPLATE(image)	"\"template\":{\"metadata\":{\"labels\":{\"app\":" \
	"\"s\"}},\"spec\":{\"containers\":[{\"name\":\"c\",\"image\":\"" \
	image "\"}]}}"

static void
test_update(void)
{
	const char *p;
	char *json;

	CASE("a new template: from the last to the first, one at a time") {
		begin("");
		settle();
		change("{" TEMPLATE("two") "}");
		p = ctl_do(&c, "a", "s");
		CHECK_INT(ctl_count(p, "delete " PODS), 1);
		CHECK(HAS(p, "delete " PODS "/s-2"));
		(void)ctl_settle(&c, "a", "s");
		CHECK(pod_has("s-2", "\"image\":\"two\""));
		CHECK(pod_has("s-1", "\"image\":\"one\""));
		settle();
		CHECK(pod_has("s-0", "\"image\":\"two\""));
	}
	CASE("a partition: what is below stays, also when it is made anew") {
		change("{\"updateStrategy\":{\"type\":\"RollingUpdate\","
		    "\"rollingUpdate\":{\"partition\":2}}," TEMPLATE("three")
		    "}");
		settle();
		CHECK(pod_has("s-2", "\"image\":\"three\""));
		CHECK(pod_has("s-1", "\"image\":\"two\""));
		ctl_delete(&c, "pods", "a", "s-1");
		settle();
		CHECK(pod_has("s-1", "\"image\":\"two\""));
		json = ctl_get(&c, "apps/statefulsets", "a", "s");
		CHECK(HAS(json, "\"currentReplicas\":2"));
		CHECK(HAS(json, "\"updatedReplicas\":1"));
		free(json);
	}
	CASE("back to a template that was: its revision is the newest") {
		change("{\"updateStrategy\":{\"rollingUpdate\":{"
		    "\"partition\":0}}," TEMPLATE("one") "}");
		p = ctl_do(&c, "a", "s");
		CHECK(HAS(p, "update /apis/apps/v1/namespaces/a/"
		    "controllerrevisions/s-"));
		CHECK(HAS(p, "\"revision\":4"));
		settle();
		ctl_close(&c);
	}
}

static void
test_other_updates(void)
{
	char *json;

	CASE("a template that does not work: the next one goes on") {
		begin("");
		settle();
		change("{" TEMPLATE("bad") "}");
		(void)ctl_settle(&c, "a", "s");
		CHECK(pod_has("s-2", "\"image\":\"bad\""));
		CHECK(pod_has("s-1", "\"image\":\"one\""));
		change("{" TEMPLATE("one") "}");
		(void)ctl_settle(&c, "a", "s");
		CHECK(pod_has("s-2", "\"image\":\"one\""));
		ctl_close(&c);
	}
	CASE("OnDelete: nothing is replaced") {
		begin(",\"updateStrategy\":{\"type\":\"OnDelete\"}");
		settle();
		change("{" TEMPLATE("two") "}");
		settle();
		CHECK(pod_has("s-2", "\"image\":\"one\""));
		ctl_delete(&c, "pods", "a", "s-1");
		settle();
		CHECK(pod_has("s-1", "\"image\":\"two\""));
		ctl_close(&c);
	}
	CASE("old revisions go, but for as many as it shall remember") {
		begin(",\"revisionHistoryLimit\":1");
		settle();
		change("{" TEMPLATE("two") "}");
		settle();
		change("{" TEMPLATE("three") "}");
		CHECK(!HAS(ctl_do(&c, "a", "s"), "delete /apis/"));
		settle();
		json = ctl_get(&c, "apps/statefulsets", "a", "s");
		CHECK(json != NULL);
		free(json);
		CHECK_UINT(world_table(&c.w, "apps",
		    "controllerrevisions")->cache.n, 2);
		ctl_close(&c);
	}
}

static void
test_limits(void)
{
	const char *p;

	CASE("a pod that fails at once is made anew, a few a minute") {
		begin("");
		(void)ctl_settle(&c, "a", "s");
		status("s-0", "{\"phase\":\"Failed\"}");
		c.now = NOW - 55;	/* five seconds old */
		CHECK(!HAS(ctl_do(&c, "a", "s"), "delete"));
		CHECK_UINT(c.requeue_ms, 10001);
		c.now += 10;
		CHECK(HAS(ctl_do(&c, "a", "s"), "delete " PODS "/s-0"));
		(void)ctl_settle(&c, "a", "s");
		CHECK(!pod_has("s-0", "Failed"));
		ctl_close(&c);
	}
	CASE("a selector that misses the template: an Event, no pod") {
		begin("");
		change("{\"selector\":{\"matchLabels\":{\"app\":\"t\"}}}");
		p = ctl_do(&c, "a", "s");
		CHECK(HAS(p, "event Warning FailedCreate The selector does "
		    "not match"));
		CHECK(!HAS(p, "create /"));
		ctl_close(&c);
	}
	CASE("a name that is somebody else's: an Event, and it waits") {
		begin("");
		ctl_put(&c, "pods", "{\"metadata\":{\"name\":\"s-0\","
		    "\"namespace\":\"a\"},\"spec\":{}}");
		(void)ctl_settle(&c, "a", "s");
		CHECK(HAS(c.text, "event Warning FailedCreate Create Pod s-0 "
		    "in StatefulSet s failed error: pods \"s-0\" already "
		    "exists"));
		ctl_map(&c, 1, "{\"metadata\":{\"name\":\"s-0\","
		    "\"namespace\":\"a\"}}", NULL);
		CHECK_UINT(c.nkeys, 0);
		c.rec.deleted = 1;
		ctl_map(&c, 1, "{\"metadata\":{\"name\":\"s-0\","
		    "\"namespace\":\"a\"}}", NULL);
		c.rec.deleted = 0;
		CHECK_UINT(c.nkeys, 1);
		CHECK_STR(c.key[0], "a/s");
		ctl_close(&c);
	}
	CASE("refused: what the server said") {
		begin("");
		ctl_refused(&c, PIN_REFUSED_CREATE, "pods", "{\"kind\":"
		    "\"Status\",\"message\":\"no pods today\",\"details\":{"
		    "\"name\":\"s-0\"}}");
		CHECK(HAS(ctl_plan(&c, "a", "s"), "event Warning FailedCreate "
		    "Create Pod s-0 in StatefulSet s failed error: no pods "
		    "today"));
		ctl_close(&c);
	}
}

#define WITH_CLAIMS	",\"volumeClaimTemplates\":[{\"metadata\":{\"name\":" \
	"\"data\"},\"spec\":{\"accessModes\":[\"ReadWriteOnce\"]}}]"

static void
test_claims(void)
{
	const char *p;
	char *json;

	CASE("claims come first, and are the pod's volumes") {
		begin(WITH_CLAIMS);
		p = ctl_do(&c, "a", "s");
		CHECK(HAS(p, "create " CLAIMS " {\"metadata\":{\"name\":"
		    "\"data-s-0\",\"labels\":{\"app\":\"s\"}}"));
		CHECK(strstr(p, "create " CLAIMS) < strstr(p, "create "
		    PODS));
		CHECK(HAS(p, "\"volumes\":[{\"name\":\"data\","
		    "\"persistentVolumeClaim\":{\"claimName\":\"data-s-0\""));
		CHECK(HAS(p, "event Normal SuccessfulCreate Create Claim "
		    "data-s-0 Pod s-0 in StatefulSet s success"));
	}
	CASE("kept when there are fewer pods") {
		settle();
		change("{\"replicas\":1}");
		settle();
		json = ctl_get(&c, "persistentvolumeclaims", "a", "data-s-2");
		CHECK(json != NULL && !HAS(json, "ownerReferences"));
		free(json);
		ctl_close(&c);
	}
	CASE("or owned by the pod that goes") {
		begin(WITH_CLAIMS ",\"persistentVolumeClaimRetentionPolicy\":"
		    "{\"whenScaled\":\"Delete\",\"whenDeleted\":\"Delete\"}");
		settle();
		json = ctl_get(&c, "persistentvolumeclaims", "a", "data-s-2");
		CHECK(json != NULL && HAS(json, "\"kind\":\"StatefulSet\""));
		free(json);
		change("{\"replicas\":2}");
		settle();
		json = ctl_get(&c, "persistentvolumeclaims", "a", "data-s-2");
		CHECK(json != NULL && HAS(json, "\"kind\":\"Pod\",\"name\":"
		    "\"s-2\""));
		free(json);
	}
	CASE("the next pod of that name waits until it has gone with it") {
		change("{\"replicas\":3}");
		settle();
		CHECK(!has_pod("s-2"));
		ctl_delete(&c, "persistentvolumeclaims", "a", "data-s-2");
		settle();
		CHECK(has_pod("s-2"));
		ctl_close(&c);
	}
}

int
main(void)
{
	test_order();
	test_pace();
	test_update();
	test_other_updates();
	test_limits();
	test_claims();
	return (tap_done());
}
