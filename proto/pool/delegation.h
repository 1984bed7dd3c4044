/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Polls each pool's NS records in the parent zone and queries those name servers. The members that run them
 * are the publishers (SPEC 10.1); a member cannot declare itself one.
 *
 * The interval is one minute, or five in steady state (util/steady_state.h). It drops to 15 s while a name
 * server is down or has no address for our KEY16.POOL. A failed lookup keeps the previous result and is
 * retried after 5 s, backing off to a minute. When our card changes, the answers may change too, so polling
 * restarts at 2 s and backs off.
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
	struct address address; /* its IPv4 address; empty if none is usable */
	uint8_t key[KEY_SIZE];  /* the member that runs it (SPEC 10.1), or all zeroes */
	bool is_authoritative;  /* it answered for the pool; if not, it has no serial or records */
	struct reason reason;   /* why it is not authoritative */
	uint32_t serial;
	uint16_t key_tag; /* tag of the key that signs its zone; 0 if unsigned */
	/* When its serial fell behind another server with the same key tag (monotonic); 0 if up to date. */
	int64_t stale_ms;
	bool lacks_own_name; /* it has no address for our KEY16.POOL, so our mail bounces */
	struct address own_addresses[NAME_ADDRESSES_MAX]; /* its A and AAAA records for that name */
	unsigned own_address_count;
	struct address address6; /* its IPv6 address, used for glue records; may be empty */
};

/* Zero-initialize before use. All times are monotonic. */
struct delegation {
	uint64_t card_seq;               /* seq of our latest card, or 0 */
	int64_t card_ms;                 /* when that card was issued */
	int64_t seen_ms;                 /* when a parent zone last answered; 0 if not since startup */
	struct reason reason;            /* why the parent zone lookup failed, or empty */
	struct domain_name unregistered; /* a pool whose parent domain is not registered, or "" */
	bool is_undelegated;             /* the parent zones have no NS records for the pools */
	struct name_server *list;
	unsigned count;
	uint8_t (*publishers)[KEY_SIZE]; /* sorted, without duplicates */
	unsigned publisher_count;
	uint64_t members_generation; /* member generation that `publishers` was built from, or 0 */
};

/* Frees the contents of `delegation`. */
void delegation_fini(struct delegation *delegation);

/*
 * Matches each name server to the member that runs it, if the servers or cards have changed. A card can claim
 * any address, so the result is for display and must not influence zone contents or DS records.
 */
void delegation_find_publishers(struct delegation *delegation, const struct members *members);

/* Clears the name servers if no pool is configured, since no lookup would replace them. */
void delegation_apply_settings(struct delegation *delegation, const struct settings *settings);

/* Speeds up polling if our card's seq has changed. */
void delegation_on_card(struct delegation *delegation, const struct context *ctx, uint64_t card_seq);

/*
 * Builds the lookup request. Without a pool, the job only runs the resolver test that starts every DNS job.
 */
void delegation_prepare(const struct context *ctx, struct job_request *request);

/* Stores the lookup result, invalidating the old lists. Returns false unless all parent zones answered. */
bool delegation_on_result(
        struct delegation *delegation, struct context *ctx, const struct job_result *result);

/* Returns the number of different addresses among the name servers of all pools. */
unsigned delegation_address_count(const struct delegation *delegation);

/* Returns true if `server` last returned `address` for our name. */
bool name_server_returns(const struct name_server *server, const struct address *address);

/* Counts the name servers that return `address` for our name. */
unsigned delegation_count_answers(const struct delegation *delegation, const struct address *address);

/*
 * Returns true if the NS record of `server` is dead and the pool can do without it: no address of that name
 * answers us, but another publisher's name server does. A secondary is no substitute, since it may be
 * copying the dead server.
 */
bool delegation_can_spare(const struct delegation *delegation, const struct name_server *server);

/* Returns `publishers` as a byte range. */
struct bytes delegation_publishers(const struct delegation *delegation);

/*
 * Returns why the lookup has been failing for half a minute, or NULL if it has not. The lookup starts with a
 * test of the resolver, so this is also how a dead resolver is detected. Valid until the next result.
 */
const struct reason *delegation_lasting_failure(const struct context *ctx);
