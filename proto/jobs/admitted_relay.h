/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * An entry of the list that meshd keeps (relay_roster.h) and the ingress reads (admission.h).
 */
#pragma once

#include "proto/wire/card.h"
#include "proto/wire/record.h"

/* Stands for the member's own relay in the ingress, which cannot read the member's key. */
static const uint8_t own_relay_key[KEY_SIZE] = {0};

/* A friend that is one of our relays, or was one so recently that it may still have our mail queued. */
struct admitted_relay {
	uint8_t key[KEY_SIZE];
	uint8_t pin[PIN_SIZE];           /* of its client certificate, from its card */
	struct address public4, public6; /* from its card; length 0: none */
	int64_t until_s;                 /* since 1970: when it stops being admitted; 0: it is a relay now */
};

enum { EXITS_MAX = 8 };

/* A friend that the setting `exit` names, and the key that it must show at RELAY_OUTBOUND_PORT. */
struct exit_pin {
	uint8_t key[KEY_SIZE];
	uint8_t pin[PIN_SIZE]; /* from its card */
};

/* One of our domains whose MX names another member (moved_domains.h). */
struct moved_domain {
	char *domain;                /* owned */
	uint8_t (*exempt)[KEY_SIZE]; /* owned: the relays that may have a static route for it */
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
	int64_t checked_ms; /* wall clock: the latest `meshctl check`. A changed file makes the ingress probe
	                     */
};

extern const struct schema moved_domain_schema, roster_schema;
