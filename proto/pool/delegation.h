/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The name servers of the pool zones, as the zone above names them, and who runs them: the publishers. Nobody
 * becomes one by saying so. Pure.
 */
#pragma once

#include "proto/membership/members.h"

struct name_server {
	char pool[DOMAIN_LENGTH_MAX + 1], name[DOMAIN_LENGTH_MAX + 1];
	struct address address; /* length 0: it has none */
	bool answers;
	bool lacks_us; /* it says that there is no host with this node's name: mail bounces */
	uint64_t serial;
	int64_t stale_ms; /* since when others that copy from the same publisher have a newer zone; 0: they
	                     haven't */
	uint8_t key[KEY_SIZE];                            /* who runs it; zeroes: nobody known */
	char reason[REASON_SIZE];                         /* why it doesn't answer */
	struct address own_addresses[NAME_ADDRESSES_MAX]; /* its A and AAAA records for our KEY16.POOL */
	unsigned own_address_count;
};

struct delegation {
	uint64_t asked;
	int64_t ask_ms;
	int64_t seen_ms;          /* the last answer that names servers; 0: none since the start */
	int64_t resolver_down_ms; /* since when this machine's resolvers don't answer; 0: they do */
	struct name_server *list;
	unsigned count;
	char reason[REASON_SIZE];        /* why nothing is known */
	bool is_none;                    /* the zones above name no name server */
	uint8_t (*publishers)[KEY_SIZE]; /* in order */
	unsigned publisher_count;
};

void delegation_fini(struct delegation *delegation);

/* How many places answer for the pool zones, as the zones above say. */
unsigned delegation_address_count(const struct delegation *delegation);
struct bytes delegation_publishers(const struct delegation *delegation);
void delegation_run(struct delegation *delegation, struct context *ctx);
void delegation_on_result(
        struct delegation *delegation, struct context *ctx, const struct job_result *result);
