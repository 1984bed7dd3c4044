/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Relay health: the state of each relay that serves us, for `status`, the path checks and the warnings.
 *
 * A relay is proven by a canary, also our own. It is in DNS if a name server gives its address for our name,
 * in a pool that we use or as a static MX, whatever our card asks for.
 *
 * No state, no effects.
 */
#pragma once

#include "proto/health/finding.h"
#include "proto/health/inputs.h"

/* Pointers are borrowed from the inputs. */
struct relay_health {
	const struct member *relay;
	struct relay_decision decision; /* ours, as in our card */
	bool is_in_dns;
	unsigned name_servers;                /* how many give its address for our name */
	bool is_connected;                    /* it is this server, or we have a session with it */
	bool is_reached;                      /* from the Internet, by us or by a publisher */
	int64_t outside_mail_s;               /* if it is not: the result of outside_mail_time_s(); else 0 */
	bool has_recent_outside_mail;         /* that message replaces a probe */
	struct evidence evidence;             /* `at_ms`: when its last canary arrived */
	bool is_untestable;                   /* no MX names us, so no canary can pass */
	const struct canary_failure *failure; /* why it is not proven; NULL: it is, or nothing is known */
	uint64_t messages;                    /* real messages it brought in the last RELAY_COUNT_DAYS */
	bool has_backlog;                     /* it reports that mail of ours is in its queue */
	uint64_t queue_lifetime_s;            /* as it reports; 0: unknown */
	uint64_t missed;                      /* the result of canary_monitor_missed() */
};

/* Describes the relays that our card selects and that serve us, in the card's order. Returns their number. */
unsigned relay_health_list(const struct context *ctx, const struct health_inputs *inputs,
        struct relay_health list[CARD_SELECTED_MAX]);

/* Returns a finding with `code` about `member` (a key), that describes `failure`, which may be NULL. */
struct finding relay_health_finding(
        enum finding_code code, const uint8_t *member, const struct canary_failure *failure);

/* Returns, and recognises, the FINDING_CANARY_PENDING that says: no canary can pass, since no MX names us. */
struct finding relay_health_unsent(void);
bool relay_health_is_unsent(const struct finding *finding);

/*
 * Returns FINDING_NONE if each relay that is in DNS is proven, and reached by a probe or by mail. Otherwise
 * the gravest of FINDING_RELAY_FAILS, FINDING_CANARY_PENDING, FINDING_RELAY_UNREACHED and
 * relay_health_unsent().
 */
struct finding relay_health_diagnose(const struct relay_health *list, unsigned count);
