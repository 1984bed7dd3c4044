/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The state of each relay that serves us, for `meshctl status`, the path checks and the warnings.
 *
 * Every relay, including the local one, is verified by canaries. A relay counts as in DNS if a name server
 * actually returns its address for our pool name or static MX, regardless of what our card requests.
 *
 * No state, no effects.
 */
#pragma once

#include "proto/health/finding.h"
#include "proto/health/inputs.h"

/* Pointers are borrowed from the inputs. */
struct relay_health {
	const struct member *relay;
	struct relay_decision decision; /* our decision, as published in our card */
	enum evidence_state verdict;    /* what every screen and metric shows */
	bool is_in_dns;
	unsigned name_servers;        /* name servers that return its address for our name */
	bool is_connected;            /* it is this server, or we have a session with it */
	bool is_usable;               /* connected, and neither canaries nor our probes show a failure */
	bool is_reached;              /* reached from the Internet by us or a publisher */
	int64_t outside_mail_s;       /* outside_mail_time_s(), or 0 if `is_reached` */
	bool has_recent_outside_mail; /* `outside_mail_s` is recent enough to replace a probe */
	struct evidence evidence;     /* `at_ms`: when its last canary arrived */
	bool is_untestable;           /* no MX points to us, so no canary can pass */
	const struct canary_failure *failure; /* why it is unverified; NULL if verified or untested */
	uint64_t messages;                    /* real messages delivered in the last RELAY_COUNT_DAYS */
	bool has_backlog;                     /* it reports queued mail for us */
	uint64_t queue_lifetime_s;            /* as reported by the relay; 0 if unknown */
	uint64_t missed;                      /* the result of canary_monitor_missed() */
};

/* Fills `list` with the selected relays that serve us, in card order, and returns the count. */
unsigned relay_health_list(const struct context *ctx, const struct health_inputs *inputs,
        struct relay_health list[CARD_SELECTED_MAX]);

/* Returns a finding with `code` that describes `failure` (may be NULL) at the relay whose key is `member`. */
struct finding relay_health_finding(
        enum finding_code code, const uint8_t *member, const struct canary_failure *failure);

/* Returns true if the relay is broken in a way that makes senders try another: it is silent or defers. */
bool relay_health_diverts_senders(const struct relay_health *health);

/* Returns true if a usable relay is in DNS. */
bool relay_health_any_usable(const struct relay_health *list, unsigned count);

/*
 * Returns the only silent relay in DNS, provided that senders can use another; otherwise NULL. Such a relay
 * costs no mail, so it gets a warning (canary_warnings.h) instead of breaking the domain.
 */
const struct relay_health *relay_health_find_bypassed(const struct relay_health *list, unsigned count);

/* Returns the finding "no canary can be sent until an MX points to us". */
struct finding relay_health_awaiting_mx(void);

/*
 * Returns FINDING_NONE if every relay in DNS is verified and was reached by a probe or by real mail.
 * Otherwise returns the most severe of FINDING_RELAY_FAILS, FINDING_CANARY_PENDING, FINDING_RELAY_UNREACHED
 * and relay_health_awaiting_mx(). Ignores a bypassed relay.
 */
struct finding relay_health_diagnose(const struct relay_health *list, unsigned count);
