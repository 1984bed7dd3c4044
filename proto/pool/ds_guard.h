/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Determines the next safe change to the pool's DS and NS records in the parent zone (SPEC 10.9).
 *
 * A wrong DS record blocks mail to all members from every validating sender, and only the parent zone's owner
 * can fix it. meshctl therefore prints a DS or NS record only when this module allows it:
 *
 *     enabling DNSSEC        add all DS records together, once every name server has a good zone
 *     adding a publisher     add its DS first; add its NS once every server has its key and the
 *                            old DS set has expired from caches
 *     removing a publisher   remove its NS first; remove its DS once the old NS set has expired
 *
 * We only ever suggest adding the DS record for our own key. Until another publisher has a DS record, its
 * answers can be forged, and so can a card that matches the forgery.
 *
 * No state, no I/O.
 */
#pragma once

#include "proto/pool/dnssec_monitor.h"

/*
 * A zone copy is stale if its signatures expire sooner than this. A working publisher has at least 29 days
 * left, or 22 if its clock is a week behind.
 */
enum { COPY_DAYS_LEFT_MIN = 21 };

/* The DNSSEC validation state of one name server's copy of the zone. */
enum copy_verdict {
	COPY_NO_ANSWER, /* the server did not answer, or was not checked yet */
	COPY_UNSIGNED,
	COPY_INVALID,
	COPY_EXPIRED,
	COPY_NOT_YET_VALID,
	COPY_UNKNOWN_KEY, /* the zone at our address is signed by an unknown key with no DS */
	COPY_STALE,       /* there is no DS yet, and its publisher has stopped signing */
	COPY_NO_DS,       /* the pool has DS records, but none for this server's key */
	COPY_MISSING_KEY, /* its DNSKEY set lacks the key of another name server */
	COPY_GOOD,
	COPY_VERDICTS
};

/* What a DS record is used for. */
enum ds_role {
	DS_IN_USE,  /* a delegated name server signs with its key, or would if it worked */
	DS_JOINING, /* its publisher is running but has no NS record yet */
	DS_UNUSED,  /* its publisher's NS record is gone */
	DS_NO_KEY,  /* no card and no name server has its key */
	DS_ROLES
};

enum guard_step {
	STEP_PENDING,           /* the first lookup has not finished */
	STEP_LOOKUP_FAILED,     /* the DS set is unknown, or not validated */
	STEP_PARENT_UNSIGNED,   /* DNSSEC cannot be turned on */
	STEP_REPAIR_SERVERS,    /* a name server's verdict is not COPY_GOOD */
	STEP_ENABLE_DNSSEC,     /* add the first DS records in one change; `records` has ours */
	STEP_ADD_DS,            /* add our DS, which is in `records` */
	STEP_ASK_FOR_DS,        /* another publisher has to print its DS */
	STEP_WAIT_TO_ADD_NS,    /* wait at least `wait_ms` for caches to expire */
	STEP_ADD_NS,            /* add our NS record; if we do not publish, any publisher's */
	STEP_WAIT_TO_REMOVE_DS, /* wait `wait_ms` for caches to expire */
	STEP_REMOVE_DS,         /* delete the `records` */
	STEP_NONE,
	GUARD_STEPS
};

/* Inputs to the DS guard. Pointers are borrowed. */
struct guard_view {
	const struct context *ctx;
	const struct members *members;
	const struct delegation *delegation;
	const struct pool_dnssec *pool;
};

struct guard_advice {
	enum guard_step step;
	int64_t wait_ms;
	struct advised_record {
		struct ds_record ds;
		const struct member *publisher; /* owner of the key; NULL if unknown */
	} records[POOL_KEYS_MAX];
	unsigned record_count;
	bool may_add_own_ns; /* our NS record is safe to add, regardless of `step` */
};

/* Returns the next step for the operator of this server. */
struct guard_advice ds_guard_advice(const struct guard_view *view);

/* Returns entry `index` of the delegation if it is a server of this pool, else NULL. */
const struct name_server *ds_guard_server(const struct guard_view *view, unsigned index);

/* Returns the verdict on the name server at `address`. */
enum copy_verdict ds_guard_verdict(const struct guard_view *view, const struct address *address);

/* Returns the role of one of the pool's DS records. */
enum ds_role ds_guard_role(const struct guard_view *view, const struct pool_key *key);

/* Returns the member that `key` seems to belong to, or NULL. Cards are the only evidence. */
const struct member *ds_guard_publisher(const struct guard_view *view, const struct pool_key *key);

/* Returns the number of whole days until a valid copy's signatures expire. */
int64_t copy_days_left(const struct context *ctx, const struct zone_copy *copy);

/* Returns copy_days_left() of the oldest good copy at a delegated server; INT64_MAX if there is none. */
int64_t ds_guard_days_left(const struct guard_view *view);

/* Returns true if resolvers reject every answer from a copy with this verdict, once the pool has a DS. */
bool copy_is_bogus(enum copy_verdict verdict);

/* Return stable names, such as "lacks-key". Static storage. */
const char *copy_verdict_name(enum copy_verdict verdict);
const char *ds_role_name(enum ds_role role);
const char *guard_step_name(enum guard_step step);
