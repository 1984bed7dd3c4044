/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Delegation: polls the NS records of each pool in its parent zone, and what each of these name servers
 * answers. The members that run them are the publishers (SPEC 10.1); a member cannot declare itself a
 * publisher.
 *
 * It polls every minute; every 15 s while a name server is down or has no address for our KEY16.POOL; after 5
 * s if the lookup failed. A failed lookup changes nothing.
 *
 * Effects: JOB_DELEGATION, one at a time.
 * No I/O, clock or global state. Aborts when out of memory.
 */
#pragma once

#include "proto/context.h"

/* One name server of one pool. */
struct name_server {
	char pool[DOMAIN_LENGTH_MAX + 1];
	char name[DOMAIN_LENGTH_MAX + 1];
	struct address address;   /* length 0: it has no usable IPv4 address */
	uint8_t key[KEY_SIZE];    /* its publisher, from its `_by` TXT record; zeroes: unknown */
	bool is_authoritative;    /* it answered for the pool; else the fields after `reason` are unset */
	char reason[REASON_SIZE]; /* why it is not authoritative */
	uint32_t serial;
	/*
	 * Monotonic: since when its serial is behind that of another server of its publisher; 0: it is not.
	 */
	int64_t stale_ms;
	bool lacks_own_name; /* it has no address for our KEY16.POOL, so our mail bounces */
	struct address own_addresses[NAME_ADDRESSES_MAX]; /* its A and AAAA records for that name */
	unsigned own_address_count;
};

/* All zeroes is the initial state, in which a lookup is due. All times are monotonic. */
struct delegation {
	uint64_t job_id;          /* in flight; 0: none */
	int64_t next_ms;          /* the next lookup */
	int64_t seen_ms;          /* the latest answer of a parent zone; 0: none since the start */
	int64_t resolver_down_ms; /* since when the job fails; 0: it does not */
	char reason[REASON_SIZE]; /* why a parent zone could not be asked; else "" */
	bool is_undelegated;      /* the parent zones name no name server */
	struct name_server *list;
	unsigned count;
	uint8_t (*publishers)[KEY_SIZE]; /* sorted, each once */
	unsigned publisher_count;
};

/* Frees the memory that `delegation` owns. */
void delegation_fini(struct delegation *delegation);

/* Starts the lookup if it is due. Calling it early is harmless. */
void delegation_run(struct delegation *delegation, struct context *ctx);

/* Returns the monotonic time (ms) at which delegation_run() next has work, or NEVER_MS. */
int64_t delegation_deadline(const struct delegation *delegation, const struct context *ctx);

/* Makes the lookup due now, or as soon as the one in flight has ended. */
void delegation_refresh(struct delegation *delegation);

/* Stores the result of a JOB_DELEGATION, which is borrowed. Invalidates `list` and `publishers`. */
void delegation_on_result(
        struct delegation *delegation, struct context *ctx, const struct job_result *result);

/* Returns the number of different addresses among the name servers of all pools. */
unsigned delegation_address_count(const struct delegation *delegation);

/* Returns `publishers` as a byte range. */
struct bytes delegation_publishers(const struct delegation *delegation);
