/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "tests/simulation/outcomes.h"

#include <inttypes.h>
#include <math.h>
#include <stdio.h>

#include "proto/core_view.h"
#include "tests/simulation/byzantine.h"
#include "tests/simulation/checker.h"
#include "tests/simulation/dns.h"
#include "tests/simulation/preconditions.h"

enum {
	SETTLE_MS = 90 * MINUTE,   /* after healing: a sender's longest back-off of 67 min, and a margin */
	DELIVERY_MS = HOUR,        /* delivery deadline once settled */
	FLUSH_MS = 15 * MINUTE,    /* after healing, for mail in a relay's queue (SPEC 8.11) */
	HOLD_MS = 4 * HOUR,        /* hold on queued mail after a domain moves (SPEC 8.6) */
	ATTEMPTS_PER_SEED_MAX = 3, /* delivery attempts per message, averaged over one seed */
};

#define ATTEMPTS_PER_RUN_MAX 1.5 /* averaged over all seeds */

enum fate {
	FATE_PENDING,
	FATE_ARRIVED,      /* or was rejected by the mail server itself */
	FATE_MISDELIVERED, /* delivered elsewhere: breaks RULE_RIGHT_HOME */
	FATE_FAILED,       /* bounced or lost: breaks RULE_MAIL_ARRIVES */
};

#define AT_FORMER_ADDRESS "bounced at a relay's former address: "

/* clang-format off */
static const struct outcome_type {
	const char *text;
	enum fate fate;
	enum excuse excuse;
} outcome_types[OUTCOME_COUNT] = {
	[OUTCOME_PENDING] = {"still queued at the end", .fate = FATE_PENDING},
	[OUTCOME_DELIVERED] = {"delivered", .fate = FATE_ARRIVED},
	[OUTCOME_AT_PROVIDER] = {"delivered at the former provider", .fate = FATE_ARRIVED},
	[OUTCOME_UNKNOWN_USER] = {"correctly rejected: unknown user", .fate = FATE_ARRIVED},
	[OUTCOME_DISK_LOST] = {"lost with a disk", FATE_FAILED, .excuse = EXCUSE_DISK_LOST},

	[OUTCOME_REJECTED_EARLY] = {"bounced by a broken relay, in its first 15 min",
		FATE_FAILED, .excuse = EXCUSE_BROKEN_RELAY},
	[OUTCOME_REJECTED_LATE] = {"bounced by a broken relay, later",
		FATE_FAILED, .excuse = EXCUSE_BROKEN_RELAY},
	[OUTCOME_DISCARDED_EARLY] = {"lost at a broken relay, in its first 15 min",
		FATE_FAILED, .excuse = EXCUSE_BROKEN_RELAY},
	[OUTCOME_DISCARDED_LATE] = {"lost at a broken relay, later",
		FATE_FAILED, .excuse = EXCUSE_BROKEN_RELAY},

	[OUTCOME_OLD_HOME_UNAWARE] = {"delivered at the old home: it could not detect the move",
		FATE_MISDELIVERED, .excuse = EXCUSE_OLD_HOME_UNAWARE},
	[OUTCOME_OLD_HOME_UNCLAIMED] = {"delivered at the old home: the new one had no claim yet",
		.fate = FATE_MISDELIVERED},
	[OUTCOME_OLD_HOME_STALE_MX] = {"delivered at the old home: the sender ignores TTLs",
		FATE_MISDELIVERED, .excuse = EXCUSE_STALE_RESOLVER},
	[OUTCOME_OLD_HOME_OTHER] = {"delivered at the old home: unexplained", .fate = FATE_MISDELIVERED},

	[OUTCOME_BYZANTINE_DISCARD] = {"lost at a Byzantine relay", FATE_FAILED,
		.excuse = EXCUSE_BYZANTINE_RELAY},
	[OUTCOME_BYZANTINE_BOUNCE] = {"bounced by a Byzantine relay",
		FATE_FAILED, .excuse = EXCUSE_BYZANTINE_RELAY},

	[OUTCOME_REASSIGNED_RECENT] = {AT_FORMER_ADDRESS "in the first 4 min",
		FATE_FAILED, .excuse = EXCUSE_JUST_REASSIGNED},
	[OUTCOME_REASSIGNED_STALE_DNS] = {AT_FORMER_ADDRESS "the sender ignores TTLs",
		FATE_FAILED, .excuse = EXCUSE_STALE_RESOLVER},
	[OUTCOME_REASSIGNED_FROZEN] = {AT_FORMER_ADDRESS "the zone was frozen",
		FATE_FAILED, .excuse = EXCUSE_ZONE_FROZEN},
	[OUTCOME_REASSIGNED_UNPROBED] = {AT_FORMER_ADDRESS "the publisher could not probe it",
		FATE_FAILED, .excuse = EXCUSE_PUBLISHER_CANNOT_PROBE},
	[OUTCOME_REASSIGNED_STATIC] = {AT_FORMER_ADDRESS "static MX",
		FATE_FAILED, .excuse = EXCUSE_STATIC_MX},
	[OUTCOME_REASSIGNED_OVERLOOKED] = {AT_FORMER_ADDRESS "despite a healthy publisher",
		.fate = FATE_FAILED},

	[OUTCOME_MISTYPED_MX] = {"bounced: the owner mistyped a static MX",
		FATE_FAILED, .excuse = EXCUSE_STATIC_MX},
	[OUTCOME_OUTLASTED_QUEUE] = {"expired in a relay's short queue",
		FATE_FAILED, .excuse = EXCUSE_OUTLASTED_QUEUE},

	[OUTCOME_MISROUTED] = {"misrouted", .fate = FATE_MISDELIVERED},
	[OUTCOME_NO_ADDRESS] = {"bounced: the MX host has no address", .fate = FATE_FAILED},
	[OUTCOME_EXPIRED] = {"bounced: queue lifetime exceeded", .fate = FATE_FAILED},
};
/* clang-format on */

const char *outcome_text(enum outcome outcome)
{
	return outcome_types[outcome].text;
}

/* --- One message --- */

static void report(struct world *world, enum rule rule, const struct mail *mail, const char *defect)
{
	if (violation(world, rule, "a message was %s", defect) && !world->is_sabotaged)
		mail_print_history(mail);
}

/* Checks `rule`, which is violated if the message's fate is `breach`. */
static void check_fate(struct world *world, const struct mail *mail, enum rule rule, enum fate breach)
{
	const struct outcome_type *type = &outcome_types[mail->outcome];
	bool is_breach = type->fate == breach;

	if (rule_applies(world, rule, is_breach ? type->excuse : EXCUSE_NONE) && is_breach)
		report(world, rule, mail, type->text);
}

void outcome_check_message(struct world *world, const struct mail *mail)
{
	if (mail->outcome == OUTCOME_AT_PROVIDER) /* it never entered the mesh */
		return;
	check_fate(world, mail, RULE_MAIL_ARRIVES, FATE_FAILED);
	if (outcome_types[mail->outcome].fate != FATE_FAILED)
		check_fate(world, mail, RULE_RIGHT_HOME, FATE_MISDELIVERED);
}

/* Checks delivery by `grace_ms` after healing or DELIVERY_MS after sending, whichever is later. */
static void check_delivery_deadline(
        struct world *world, const struct mail *mail, enum rule rule, int64_t grace_ms, enum excuse excuse)
{
	int64_t healed_ms = world->heal_ms + (mail->domain->has_moved ? HOLD_MS : 0);
	int64_t due_ms = max_ms(mail->written_ms + DELIVERY_MS, healed_ms + grace_ms);

	if (mail->resolver == STALE_RESOLVER && world->has_stale_resolver)
		excuse = EXCUSE_STALE_RESOLVER;
	else if (mail->was_maliciously_deferred)
		excuse = EXCUSE_BYZANTINE_RELAY;
	else if (due_ms >= world->now_ms)
		excuse = EXCUSE_BOUND_OUT_OF_REACH;
	if (rule_applies(world, rule, excuse) &&
	        (mail->outcome == OUTCOME_PENDING || mail->ended_ms > due_ms))
		report(world, rule, mail, "late, although all faults had ended");
}

static void check_delay(struct world *world, const struct mail *mail)
{
	bool is_pending = mail->outcome == OUTCOME_PENDING;

	if (!is_pending && (mail->outcome != OUTCOME_DELIVERED || mail->ended_ms < world->heal_ms))
		return;
	check_delivery_deadline(world, mail, RULE_ON_TIME, SETTLE_MS + DELIVERY_MS, EXCUSE_NONE);
	if (mail->accepted_ms > 0 && mail->accepted_ms < world->heal_ms)
		check_delivery_deadline(world, mail, RULE_QUEUE_FLUSHED, FLUSH_MS,
		        mail->was_held ? EXCUSE_ROUTE_HELD : EXCUSE_NONE);
}

/* --- One seed --- */

/*
 * Checks that Byzantine relays took no more of a domain's mail than their share of its addresses. While the
 * owner does not claim the domain, honest relays must defer its mail, so senders retry until they reach a
 * Byzantine one. Mail that ends during that time is not counted.
 */
static void check_byzantine_share(struct world *world, const struct domain *domain)
{
	double share = checker_byzantine_share(world, domain);
	double count = 0, taken = 0, limit;

	if (domain->home->is_byzantine || !byzantine_is_relay_for(world, domain))
		return;
	for (unsigned i = 0; i < world->mail->count; i++) {
		const struct mail *mail = world->mail->all[i];

		if (mail->domain != domain || mail->outcome == OUTCOME_AT_PROVIDER || mail->ended_unclaimed)
			continue;
		count++;
		taken += mail->outcome == OUTCOME_BYZANTINE_DISCARD ||
		         mail->outcome == OUTCOME_BYZANTINE_BOUNCE;
	}
	/* Allow 30% extra for senders that move on after a 4xx, plus a margin for random variation. */
	limit = 1.3 * share * count + 3 * sqrt(count) + 1;
	if (rule_applies(
	            world, RULE_BYZANTINE_SHARE, limit < count ? EXCUSE_NONE : EXCUSE_BOUND_OUT_OF_REACH) &&
	        taken > limit)
		violation(world, RULE_BYZANTINE_SHARE,
		        "Byzantine relays took %.0f of %.0f messages to %s with %.0f %% of its addresses",
		        taken, count, domain->name, 100 * share);
}

static enum excuse excuse_expiry(const struct world *world, const struct mail *mail)
{
	const struct expiry_log *log = &mail->holder->mta.expired[mail->domain->index];

	if (mail->holder->is_byzantine)
		return EXCUSE_BYZANTINE_RELAY;
	if (log->counter.count == 0 || log->since_ms > mail->ended_ms)
		return EXCUSE_DISK_LOST;
	if (mail->domain->has_moved)
		return EXCUSE_DOMAIN_MOVED;
	if (mail->ended_ms > world->now_ms - RECOVERY_MS)
		return EXCUSE_BOUND_OUT_OF_REACH;
	return are_connected(world, mail->holder, mail->domain->home) ? EXCUSE_NONE : EXCUSE_RELAY_CUT_OFF;
}

/* Returns how many messages the owner's status shows as expired at `relay`. */
static uint64_t count_shown_expiries(const struct node *owner, const struct node *relay)
{
	struct node_view view = core_view_node(owner->core);

	for (unsigned i = 0; i < view.warning_count; i++) {
		const struct finding *warning = &view.warnings[i];

		if (warning->code == FINDING_MAIL_EXPIRED &&
		        memcmp(warning->member, relay->key, KEY_SIZE) == 0)
			return warning->count;
	}
	return 0;
}

/* Checks that each message that has expired at a relay is counted in its owner's status (SPEC 6.2). */
static void check_expiries(struct world *world)
{
	unsigned counts[WORLD_NODES_MAX][WORLD_NODES_MAX] = {{0}}; /* by owner and relay */

	for (unsigned i = 0; i < world->mail->count; i++) {
		const struct mail *mail = world->mail->all[i];
		const struct node *owner = mail->domain->home, *relay = mail->holder;

		if (mail->outcome != OUTCOME_OUTLASTED_QUEUE ||
		        !rule_applies(world, RULE_EXPIRY_REPORTED, excuse_expiry(world, mail)))
			continue;
		if (++counts[owner->index][relay->index] > count_shown_expiries(owner, relay))
			report(world, RULE_EXPIRY_REPORTED, mail, "bounced without notifying its owner");
	}
}

static double mean_attempts(const struct tally *tally)
{
	return tally->routable > 0 ? (double)tally->attempts / (double)tally->routable : 0;
}

static void count_message(struct tally *tally, const struct mail *mail)
{
	tally->messages++;
	tally->outcomes[mail->outcome]++;
	if (!mail->was_routable || mail->was_maliciously_deferred)
		return;
	tally->routable++;
	tally->attempts += mail->attempts > 0 ? mail->attempts : 1;
	if (mail->outcome == OUTCOME_DELIVERED)
		tally->transit_ms += (uint64_t)(mail->ended_ms - mail->written_ms);
}

void outcomes_check(struct world *world, struct tally *tally)
{
	for (unsigned i = 0; i < world->mail->count; i++)
		count_message(tally, world->mail->all[i]);
	if (world->has_failed)
		return;
	for (unsigned i = 0; i < world->mail->count; i++)
		check_delay(world, world->mail->all[i]);
	check_expiries(world);
	for (unsigned i = 0; i < world->domain_count; i++)
		check_byzantine_share(world, &world->domains[i]);
	if (rule_applies(world, RULE_FEW_ATTEMPTS,
	            tally->routable > 0 ? EXCUSE_NONE : EXCUSE_BOUND_OUT_OF_REACH) &&
	        mean_attempts(tally) > ATTEMPTS_PER_SEED_MAX)
		violation(world, RULE_FEW_ATTEMPTS, "senders needed %.1f attempts per message",
		        mean_attempts(tally));
}

/* --- A campaign --- */

void tally_add(struct tally *sum, const struct tally *part)
{
	sum->messages += part->messages;
	for (unsigned outcome = 0; outcome < OUTCOME_COUNT; outcome++)
		sum->outcomes[outcome] += part->outcomes[outcome];
	sum->routable += part->routable;
	sum->attempts += part->attempts;
	sum->transit_ms += part->transit_ms;
	rule_counts_add(&sum->rule_counts, &part->rule_counts);
}

/* Prints the messages that have arrived, or all others, by outcome. */
static void print_outcomes(const struct tally *tally, bool arrived)
{
	uint64_t sum = 0;

	for (enum outcome outcome = 0; outcome < OUTCOME_COUNT; outcome++) {
		if (tally->outcomes[outcome] == 0 || (outcome_types[outcome].fate == FATE_ARRIVED) != arrived)
			continue;
		printf("%9" PRIu64 "   %s\n", tally->outcomes[outcome], outcome_text(outcome));
		sum += tally->outcomes[outcome];
	}
	printf("%9" PRIu64 " %s in total\n", sum, arrived ? "arrived" : "did not arrive");
}

void tally_print(const struct tally *tally)
{
	double routable = tally->routable > 0 ? (double)tally->routable : 1;

	rule_counts_print(&tally->rule_counts);
	printf("\n%" PRIu64 " messages; once set up, %.2f attempts and %.1f minutes in transit on average\n",
	        tally->messages, mean_attempts(tally), (double)tally->transit_ms / MINUTE / routable);
	print_outcomes(tally, true);
	print_outcomes(tally, false);
}

bool tally_check_attempts(struct tally *tally, bool is_partial)
{
	struct rule_counts *rule_counts = &tally->rule_counts;

	if (is_partial || tally->routable == 0) {
		rule_counts->excused[RULE_FEW_ATTEMPTS_OVERALL]
		                    [is_partial ? EXCUSE_PARTIAL_RUN : EXCUSE_BOUND_OUT_OF_REACH]++;
		return true;
	}
	rule_counts->checked[RULE_FEW_ATTEMPTS_OVERALL]++;
	if (mean_attempts(tally) <= ATTEMPTS_PER_RUN_MAX)
		return true;
	rule_counts->broken[RULE_FEW_ATTEMPTS_OVERALL]++;
	printf("the run violates %s: senders needed %.1f attempts per message\n",
	        rule_name(RULE_FEW_ATTEMPTS_OVERALL), mean_attempts(tally));
	return false;
}
