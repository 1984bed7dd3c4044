/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Stores the modules' records across restarts, encoded by their msgpack schema.
 *
 * The name of a record in the state DB is its kind, a blank, and a hash of its identity (such as a domain or
 * a member's key). The hash is needed because a domain can be too long for a name. The value contains the
 * identity in full.
 *
 * Effects: EFFECT_PERSIST.
 */
#pragma once

#include "proto/context.h"
#include "proto/wire/schema.h"

/*
 * The kinds of a relay's records, as prefixes of the names. Other modules define theirs. core_restore()
 * dispatches by them.
 */
#define PERSIST_ROUTE "route "
#define PERSIST_NEXT_HOP "next-hop "
#define PERSIST_RECIPIENTS "recipients "

/* Stores `record`, which `schema` describes, in place of the one with the same kind and identity. */
void persist_put(struct context *ctx, const char *kind, struct bytes identity, const struct schema *schema,
        const void *record);

/* Deletes a stored record. */
void persist_delete(struct context *ctx, const char *kind, struct bytes identity);

/*
 * Decodes `value` into `record`, whose `struct bytes` fields then point into `value`. Returns false if it is
 * damaged.
 */
bool persist_decode(struct bytes value, const struct schema *schema, void *record);
