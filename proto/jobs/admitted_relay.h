/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Entries in the relay roster, which meshd writes (relay_roster.h) and the ingress reads (admission.h).
 */
#pragma once

#include "proto/wire/card.h"
#include "proto/wire/record.h"

/* Placeholder key for the local relay, used because the ingress cannot read this member's key. */
static const uint8_t local_relay_key[KEY_SIZE] = {0};

/* A friend that is one of our relays, or was one so recently that it may still have our mail queued. */
struct admitted_relay {
	uint8_t key[KEY_SIZE];
	uint8_t pin[PIN_SIZE];           /* client certificate pin, from its card */
	struct address public4, public6; /* from its card; empty if it has none */
	int64_t until_s;                 /* when admission ends (Unix time); 0 for a current relay */
};

enum { EXITS_MAX = 8 };

/* A configured exit and the TLS key that it must present on RELAY_OUTBOUND_PORT. */
struct exit_pin {
	uint8_t key[KEY_SIZE];
	uint8_t pin[PIN_SIZE]; /* from its card */
	bool is_skipped;       /* because of SPF (exit_monitor.h) */
};

/* A local domain whose MX now points to another member (moved_domains.h). */
struct moved_domain {
	char *domain;                /* owned */
	uint8_t (*exempt)[KEY_SIZE]; /* keys of relays that may have a static route for the domain; owned */
	unsigned exempt_count;
};

/* The request of JOB_RELAY_ROSTER, and the file that it writes. */
struct roster_request {
	struct admitted_relay *relays; /* owned */
	unsigned count;
	struct exit_pin exits[EXITS_MAX];
	unsigned exit_count;
	struct moved_domain *moved; /* owned; sorted by domain */
	unsigned moved_count;
	/* Time of the last `meshctl check` (Unix ms). A change makes the ingress probe the server again. */
	int64_t checked_ms;
};

extern const struct schema moved_domain_schema, roster_schema;
