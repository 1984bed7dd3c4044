/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/relay/persist.h"

#include <stdio.h>

#include "proto/wire/message.h"
#include "proto/wire/signed_doc.h"

static void store(struct context *ctx, const char *kind, struct bytes identity, struct bytes value)
{
	char name[sizeof PERSIST_RECIPIENTS + KEY_TEXT_BYTES];
	uint8_t hash[HASH_SIZE];

	document_hash(identity, hash);
	snprintf(name, sizeof name, "%s%s", kind, key_text(hash).text);
	context_persist(ctx, name, value);
}

void persist_put(struct context *ctx, const char *kind, struct bytes identity, const struct schema *schema,
        const void *record)
{
	struct buffer writer = {.max = MESSAGE_SIZE_MAX}; /* no record is larger than a peer's message */

	schema_write(&writer, schema, record);
	store(ctx, kind, identity, buffer_bytes(&writer));
	buffer_fini(&writer);
}

void persist_delete(struct context *ctx, const char *kind, struct bytes identity)
{
	store(ctx, kind, identity, text_bytes(""));
}

bool persist_decode(struct bytes value, const struct schema *schema, void *record)
{
	struct reader reader;

	reader_init(&reader, value);
	return schema_read(&reader, schema, record) && reader_end(&reader) == RESULT_OK;
}
