/* SPDX-License-Identifier: BSD-2-Clause
 *
 * grpc_wire -- nested messages and look-ups of core/net/grpc/wire.h. */
#include <pintle/err.h>

#include "core/net/grpc/wire.h"
#include "tests/lib/tap.h"

static void
check_nested(size_t len)
{
	static char bytes[20000];
	struct pin_out nested, flat;
	size_t message;

	for (size_t i = 0; i < len; i++)
		bytes[i] = (char)i;
	pin_out_init(&nested, NULL, 2 * sizeof(bytes));
	pin_out_init(&flat, NULL, 2 * sizeof(bytes));
	message = wire_begin(&nested, 16);
	pin_out_put(&nested, bytes, len);
	wire_end(&nested, message);
	wire_put_text(&flat, 16, (struct pin_str){ bytes, len });
	CHECK_MEM(nested.p, nested.len, flat.p, flat.len);
	pin_out_fini(&nested);
	pin_out_fini(&flat);
}

int
main(void)
{
	static const size_t lengths[] = { 0, 127, 128, 16383, 16384 };
	/* 1: 150, 2: {"k": "v"}, 3: "" */
	struct pin_str sample = PIN_STR("\10\226\1" "\22\6\12\1k\22\1v\32\0");
	struct pin_out out;

	CASE("a nested message gets a length of any width") {
		for (size_t i = 0; i < PIN_LEN(lengths); i++)
			check_nested(lengths[i]);
	}
	CASE("a full buffer fails and is not overrun") {
		pin_out_init(&out, NULL, 7);
		wire_put_entry(&out, 2, PIN_STR("k"), PIN_STR("v"));
		CHECK_INT(out.failed, PIN_ELIMIT);
		pin_out_fini(&out);
	}
	CASE("fields are found, and empty differs from absent") {
		CHECK_UINT(wire_get_number(sample, 1), 150);
		CHECK(pin_str_is(wire_get_entry(sample, 2, "k"), "v"));
		CHECK(wire_get_entry(sample, 2, "v").p == NULL);
		CHECK(wire_get_text(sample, 3).p != NULL);
		CHECK(wire_get_text(wire_get_text(sample, 4), 1).p == NULL);
	}
	CASE("a truncated field is absent") {
		sample.len = 10;
		CHECK(wire_get_text(sample, 2).p == NULL);
	}
	return (tap_done());
}
