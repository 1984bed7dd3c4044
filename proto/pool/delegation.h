/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Delegation: polls the NS records of each pool in its parent zone, and what each of these name servers
 * answers. The members that run them are the publishers (SPEC 10.1); a member cannot declare itself a
 * publisher.
 *
 * It polls every minute, or every five while all is calm (util/steady_state.h); every 15 s while a name
 * server is down or has no address for our KEY16.POOL; after 5 s if the lookup failed. A failed lookup
 * changes nothing. A new card of ours may change the answers for our name, so after one the interval starts
 * at 2 s and grows.
 *
 * Task: JOB_DELEGATION.
 * No I/O, clock or global state. Aborts when out of memory.
 */
#pragma once

#include "proto/membership/members.h"
#include "proto/task.h"

/* One name server of one pool. */
struct name_server {
	char pool[DOMAIN_LENGTH_MAX + 1];
	char name[DOMAIN_LENGTH_MAX + 1];
	struct address address; /* length 0: it has no usable IPv4 address */
	uint8_t key[KEY_SIZE];  /* the member that runs it (SPEC 10.1); zeroes: unknown */
	bool is_authoritative;  /* it answered for the pool; else the fields after `reason` are unset */
	struct reason reason;   /* why it is not authoritative */
	uint32_t serial;
	uint16_t key_tag; /* of the key that signs its copy; 0: none */
	/*
	 * Monotonic: since when its serial is behind that of another server with its key tag; 0: it is not.
	 */
	int64_t stale_ms;
	bool lacks_own_name; /* it has no address for our KEY16.POOL, so our mail bounces */
	struct address own_addresses[NAME_ADDRESSES_MAX]; /* its A and AAAA records for that name */
	unsigned own_address_count;
	struct address address6; /* its IPv6 address, for the glue in the zone; length 0: none */
};

/* All zeroes is the initial state. All times are monotonic. */
struct delegation {
	uint64_t card_seq;    /* of our latest card; 0: none */
	int64_t card_ms;      /* when that card was new */
	int64_t seen_ms;      /* the latest answer of a parent zone; 0: none since the start */
	struct reason reason; /* why a parent zone could not be asked; else "" */
	bool is_undelegated;  /* the parent zones name no name server */
	struct name_server *list;
	unsigned count;
	uint8_t (*publishers)[KEY_SIZE]; /* sorted, each once */
	unsigned publisher_count;
	uint64_t members_generation; /* of the cards in which the publishers were found; 0: none */
};

/* Frees the memory that `delegation` owns. */
void delegation_fini(struct delegation *delegation);

/*
 * Finds the member behind each name server, if the servers or the cards have changed. A card can name any
 * address, so the result is good for the screens, but must not reach the zone or a DS record.
 */
void delegation_find_publishers(struct delegation *delegation, const struct members *members);

/* Forgets the name servers if there is no pool any more, since no lookup would replace them. */
void delegation_apply_settings(struct delegation *delegation, const struct settings *settings);

/* Shortens the intervals if `card_seq`, the seq of our card, has changed. */
void delegation_on_card(struct delegation *delegation, const struct context *ctx, uint64_t card_seq);

/* Fills in a lookup. Without a pool the job only tests this machine's resolver, as each DNS job does first.
 */
void delegation_prepare(const struct context *ctx, struct job_request *request);

/* Stores its result. Returns false unless all parent zones have answered. Invalidates the lists. */
bool delegation_on_result(
        struct delegation *delegation, struct context *ctx, const struct job_result *result);

/* Returns the number of different addresses among the name servers of all pools. */
unsigned delegation_address_count(const struct delegation *delegation);

/* Returns true if the latest answer of `server` for our name has `address`. */
bool name_server_returns(const struct name_server *server, const struct address *address);

/* Returns how many name servers give `address` for our name. */
unsigned delegation_count_answers(const struct delegation *delegation, const struct address *address);

/* Returns `publishers` as a byte range. */
struct bytes delegation_publishers(const struct delegation *delegation);
