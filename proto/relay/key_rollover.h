/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Decides when a relay may switch to its next MX key (SPEC 8.7, 9.10): only once every name server has the
 * key's TLSA record for every name that needs it, and caches have expired. `meshctl setup mx-key` asks.
 *
 * Pure.
 */
#pragma once

#include <stdbool.h>
#include <stdint.h>

enum {
	/* A pool's TTL is one minute, but some resolvers cache for longer. */
	ROLLOVER_ANNOUNCE_S = 3600,
};

enum rollover_name {
	ROLLOVER_POOL_HOST, /* the relay's host name in a pool */
	ROLLOVER_STATIC_MX, /* a routed domain's MX host that is named after a member's key */
	ROLLOVER_OTHER_MX,  /* any other MX host, which concerns us only if it pins the present key */
};

/* What a zone's name servers return for the TLSA records of one name. */
struct tlsa_survey {
	bool has_answer;      /* from any server */
	bool has_records;     /* at any server */
	bool has_present_key; /* at any server */
	bool lacks_next_key;  /* at any server, including one that does not answer */
	uint32_t ttl_s;       /* the longest */
};

/* In ascending order of what the operator has to deal with first. */
enum rollover_step {
	ROLLOVER_READY,
	ROLLOVER_CACHED,       /* resolvers may still have records without the next key */
	ROLLOVER_POOL_LACKS,   /* a pool's name server does not serve the next key */
	ROLLOVER_TOO_NEW,      /* the next key is younger than ROLLOVER_ANNOUNCE_S */
	ROLLOVER_UNCHECKED,    /* a domain's name servers do not answer */
	ROLLOVER_DOMAIN_LACKS, /* a domain's owner has to add the record */
	ROLLOVER_STEPS
};

/* Zero-initialize, add every name, and then finish. */
struct rollover {
	enum rollover_step step;
	uint32_t ttl_s;  /* the longest TTL of the records that owners maintain by hand */
	uint32_t wait_s; /* for ROLLOVER_CACHED and ROLLOVER_TOO_NEW */
};

/* Takes one name into account. Returns what that name is waiting for, or ROLLOVER_READY. */
enum rollover_step rollover_add(
        struct rollover *rollover, enum rollover_name kind, struct tlsa_survey survey);

/*
 * Adds the waiting periods. `published_s` is the time since the step first was ROLLOVER_CACHED, or 0: we
 * cannot know when the records were added, so the wait starts when we first see them all.
 */
void rollover_finish(struct rollover *rollover, uint32_t key_age_s, uint32_t published_s);
