/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Persists module records across restarts, encoded with their MessagePack schema.
 *
 * A record's name in the state DB is its kind, a space, and a hash of its identity (such as a domain or a
 * member's key). The identity is hashed because a domain can be too long for a name; the value holds it in
 * full.
 *
 * Effects: EFFECT_PERSIST.
 */
#pragma once

#include "proto/context.h"
#include "proto/wire/schema.h"

/* Name prefixes for a relay's records, which core_restore() dispatches on. Other modules define more. */
#define PERSIST_ROUTE "route "
#define PERSIST_NEXT_HOP "next-hop "
#define PERSIST_RECIPIENTS "recipients "

/* Stores `record`, replacing any record with the same kind and identity. */
void persist_put(struct context *ctx, const char *kind, struct bytes identity, const struct schema *schema,
        const void *record);

/* Deletes a stored record. */
void persist_delete(struct context *ctx, const char *kind, struct bytes identity);

/*
 * Decodes `value` into `record`, whose `struct bytes` fields then point into `value`. Returns false if it is
 * corrupt.
 */
bool persist_decode(struct bytes value, const struct schema *schema, void *record);
