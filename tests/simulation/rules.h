/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The rules by which a run is judged, and the record of what each has judged.
 *
 * A check that is always excused passes whatever the core does. So every check goes through rule_applies(),
 * which counts it as judged or as excused, and sabotage.h shows that each rule can break. An excuse says why
 * no design could keep the rule at that moment, or why the simulator cannot tell.
 *
 * rules.c has the name and the text of each rule and excuse.
 */
#pragma once

#include <stdbool.h>
#include <stdint.h>

struct world;

enum rule {
	/* Each effect of a core. */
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

	/* What name servers and MTAs answer: checker.h. */
	RULE_NAME_HAS_ADDRESS,
	RULE_RELAY_ACCEPTS,
	RULE_RELAY_PUBLISHED,
	RULE_NEWCOMER_ACCEPTED,
	RULE_NEWCOMER_PUBLISHED,
	RULE_NO_MINORITY_TAKEOVER,
	RULE_BYZANTINE_ADDRESSES,
	RULE_USELESS_LEAVES,
	RULE_DEAD_LEAVES,
	RULE_FAILOVER,
	RULE_BROKEN_LEAVES,
	RULE_LEAVER_LEAVES,

	/* What operators are told: alert_checker.h, status_checker.h. */
	RULE_OWNER_ALERTED,
	RULE_DEAD_RELAY_REPORTED, /* dead_relay.h */
	RULE_GREEN_IS_EARNED,

	/* The end of a friendship: friend_removal_checker.h. */
	RULE_FORMER_NOT_QUEUED,
	RULE_NOTHING_STRANDED,
	RULE_LINK_ENDS,
	RULE_NO_PATH_IS_RED,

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
	EXCUSE_RELAY_SILENT,
	EXCUSE_TOO_MANY_RELAYS,
	EXCUSE_TOO_FEW_WORK,

	EXCUSE_ZONE_FROZEN,
	EXCUSE_PUBLISHER_FAULT,
	EXCUSE_PUBLISHER_BLOCKS,
	EXCUSE_PUBLISHER_CANNOT_PROBE,
	EXCUSE_NO_GOSSIP,

	EXCUSE_PARTING_UNSEEN,
	EXCUSE_RESET_APART,

	EXCUSE_FIRST_MINUTES,
	EXCUSE_SET_BY_HAND,
	EXCUSE_STALE_RESOLVER,
	EXCUSE_OLD_HOME_BLIND,
	EXCUSE_DISK_LOST,
	EXCUSE_OUTLASTED_QUEUE,
	EXCUSE_BROKEN_RELAY,
	EXCUSE_BYZANTINE_RELAY,
	EXCUSE_ROUTE_HELD,
	EXCUSE_QUEUE_UNSEEN,
	EXCUSE_COUNT
};

/* Counts of one seed, or the sum of many. */
struct verdicts {
	uint64_t judged[RULE_COUNT];
	uint64_t broken[RULE_COUNT]; /* of those judged */
	uint64_t excused[RULE_COUNT][EXCUSE_COUNT];
};

/* Returns the rule's static name, such as "broken-leaves". */
const char *rule_name(enum rule rule);

/* Counts one occasion to judge `rule`. Returns true if there is no excuse: the caller must then judge it. */
bool rule_applies(struct world *world, enum rule rule, enum excuse excuse);

/* Counts `rule` as judged, for a rule that has no excuses. Returns true if `holds` is false. */
bool rule_fails(struct world *world, enum rule rule, bool holds);

/*
 * Reports that `rule` is broken, and ends the seed after the current event. Under sabotage only the rule that
 * is aimed at does so. Returns true if it has printed the report, to which the caller may add lines.
 */
bool violation(struct world *world, enum rule rule, const char *format, ...)
        __attribute__((format(printf, 3, 4)));

/* Adds `part` to `sum`. */
void verdicts_add(struct verdicts *sum, const struct verdicts *part);

/* Prints the table of rules with their excuses. */
void verdicts_print(const struct verdicts *verdicts);

/* Names each rule that was never judged. Returns false if there is one. Mail expires only with --short-queue,
 * so RULE_EXPIRY_REPORTED counts only if `expects_expiry`. */
bool verdicts_are_complete(const struct verdicts *verdicts, bool expects_expiry);
