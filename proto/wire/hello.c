/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/wire/hello.h"

#include "proto/util/assert.h"
#include "proto/wire/message.h"

_Static_assert(MESSAGE_TYPES < 64, "features has one bit for each");

static const struct field hello_fields[] = {
        FIELD(FIELD_UINT, struct hello, version_min, UINT32_MAX),
        FIELD(FIELD_UINT, struct hello, version_max, UINT32_MAX),
        FIELD(FIELD_UINT, struct hello, features, UINT64_MAX),
        FIELD(FIELD_STRING, struct hello, software, 0),
        FIELD(FIELD_STRING, struct hello, pools, 0),
};

static bool is_valid_hello(const void *record)
{
	const struct hello *hello = record;

	return hello->version_min <= hello->version_max && domains_are_valid(text_bytes(hello->pools));
}

static const struct schema hello_schema = {SCHEMA(struct hello, hello_fields), .is_valid = is_valid_hello};

struct hello hello_local(struct bytes pools)
{
	struct hello hello = {.version_min = PROTOCOL_VERSION,
	        .version_max = PROTOCOL_VERSION,
	        .features = MESSAGE_TYPE_BITS,
	        .software = SOFTWARE_NAME};

	INVARIANT(pools.length < sizeof hello.pools);
	if (pools.length > 0)
		memcpy(hello.pools, pools.data, pools.length);
	return hello;
}

void hello_write(struct buffer *out, const struct hello *hello)
{
	schema_write(out, &hello_schema, hello);
}

enum result hello_read(struct bytes input, struct hello *out)
{
	struct reader reader;

	*out = (struct hello){.features = 0};
	reader_init(&reader, input);
	schema_read(&reader, &hello_schema, out);
	return reader_end(&reader);
}

bool hello_is_compatible(const struct hello *hello)
{
	return hello->version_min <= PROTOCOL_VERSION && PROTOCOL_VERSION <= hello->version_max;
}
