/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The rules (invariants) that a run must satisfy, and counters for each.
 *
 * An "excuse" is a reason to skip a check: either no design could satisfy the rule at that moment, or the
 * simulator cannot tell. A rule that is always excused proves nothing, so rule_applies() counts every check
 * as performed or excused, and sabotage.h verifies that each rule can fail.
 *
 * The names and descriptions are in rules.c.
 */
#pragma once

#include <stdbool.h>
#include <stdint.h>

struct world;

enum rule {
	/* Core effects. */
	RULE_DIALS_FRIENDS,
	RULE_FEW_SOCKETS,
	RULE_WELL_FORMED,
	RULE_FEW_LOG_LINES,
	RULE_NO_BUSY_LOOP,
	RULE_NO_LIVELOCK,
	RULE_ROUTES_TO_FRIENDS,
	RULE_SMALL_ROSTER,
	RULE_KNOWN_POOL,
	RULE_RECORDS_IN_ZONE,
	RULE_SMALL_RRSETS,
	RULE_DNSKEY_HAS_DS,

	/* DNS and MTA behavior: checker.h. */
	RULE_NAME_HAS_ADDRESS,
	RULE_RELAY_ACCEPTS,
	RULE_RELAY_PUBLISHED,
	RULE_NEWCOMER_ACCEPTED,
	RULE_NEWCOMER_PUBLISHED,
	RULE_NO_MINORITY_TAKEOVER,
	RULE_BYZANTINE_ADDRESSES,
	RULE_UNUSABLE_WITHDRAWN,
	RULE_DEAD_WITHDRAWN,
	RULE_FAILOVER,
	RULE_BROKEN_WITHDRAWN,
	RULE_DEPARTED_WITHDRAWN,

	/* dns_command: static_mx.h. */
	RULE_NEVER_EMPTIED,
	RULE_FEW_UPDATES,
	RULE_REACHABLE_ONLY,
	RULE_COMMAND_TESTED,

	/* A static MX's name servers: secondary.h. */
	RULE_STALE_SERVER_NAMED,

	/* Alerts and status: alert_checker.h, status_checker.h. */
	RULE_OWNER_ALERTED,
	RULE_DEAD_RELAY_REPORTED, /* dead_relay.h */
	RULE_NO_FALSE_OK,

	/* Friend removal: friend_removal_checker.h. */
	RULE_FORMER_NOT_QUEUED,
	RULE_NOTHING_STRANDED,
	RULE_LINK_ENDS,
	RULE_ISOLATION_REPORTED,

	/* Messages: outcomes.h. */
	RULE_ONLY_RELAYS_GET_MAIL,
	RULE_MAIL_ARRIVES,
	RULE_EXPIRY_REPORTED,
	RULE_RIGHT_HOME,
	RULE_ON_TIME,
	RULE_QUEUE_FLUSHED,
	RULE_BYZANTINE_SHARE,
	RULE_FEW_ATTEMPTS,
	RULE_FEW_ATTEMPTS_OVERALL,
	RULE_COUNT
};

enum excuse {
	EXCUSE_NONE,
	EXCUSE_BOUND_OUT_OF_REACH,
	EXCUSE_PARTIAL_RUN,

	EXCUSE_JUST_CONFIGURED,
	EXCUSE_DOMAIN_UNSETTLED,
	EXCUSE_DOMAIN_MOVED,
	EXCUSE_HOME_FAULT,
	EXCUSE_HOME_NO_PORT_25,
	EXCUSE_RELAY_CUT_OFF,
	EXCUSE_RELAY_NOT_READY,
	EXCUSE_RELAY_UNTESTABLE,
	EXCUSE_VPN_STALLED,
	EXCUSE_TOO_MANY_RELAYS,
	EXCUSE_TOO_FEW_RELAYS,

	EXCUSE_ZONE_FROZEN,
	EXCUSE_PUBLISHER_FAULT,
	EXCUSE_PUBLISHER_BLOCKS,
	EXCUSE_PUBLISHER_CANNOT_PROBE,
	EXCUSE_NO_GOSSIP,

	EXCUSE_REMOVAL_UNSEEN,
	EXCUSE_STALE_PEER_STATE,
	EXCUSE_ROSTER_UNWRITTEN,
	EXCUSE_NO_FAREWELL_OWED,

	EXCUSE_JUST_REASSIGNED,
	EXCUSE_STATIC_MX,
	EXCUSE_STALE_RESOLVER,
	EXCUSE_OLD_HOME_UNAWARE,
	EXCUSE_DISK_LOST,
	EXCUSE_OUTLASTED_QUEUE,
	EXCUSE_BROKEN_RELAY,
	EXCUSE_BYZANTINE_RELAY,
	EXCUSE_ROUTE_HELD,
	EXCUSE_QUEUE_UNSEEN,
	EXCUSE_COUNT
};

/* Counts of one seed, or the sum of many. */
struct rule_counts {
	uint64_t checked[RULE_COUNT];
	uint64_t broken[RULE_COUNT]; /* checks that failed */
	uint64_t excused[RULE_COUNT][EXCUSE_COUNT];
};

/* Returns the rule's name, such as "failover", as a static string. */
const char *rule_name(enum rule rule);

/* Counts `rule` as checked or excused. Returns true if there is no excuse; the caller must then check it. */
bool rule_applies(struct world *world, enum rule rule, enum excuse excuse);

/* Counts a check of a rule that is never excused. Returns !holds. */
bool rule_fails(struct world *world, enum rule rule, bool holds);

/*
 * Reports a violation of `rule` and ends the seed after the current event. Under sabotage, only the targeted
 * rule is reported. Returns true if a report was printed, so that the caller can add details.
 */
bool violation(struct world *world, enum rule rule, const char *format, ...)
        __attribute__((format(printf, 3, 4)));

/* Adds `part` to `sum`. */
void rule_counts_add(struct rule_counts *sum, const struct rule_counts *part);

/* Prints the table of rules with their excuses. */
void rule_counts_print(const struct rule_counts *rule_counts);

/*
 * Prints any rules that were never checked and returns false if there are some. Only a plan has to check the
 * rules that need --short-queue or --dead-relay.
 */
bool rule_counts_are_complete(const struct rule_counts *rule_counts, bool is_plan);
