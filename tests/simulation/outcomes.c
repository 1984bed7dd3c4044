/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "tests/simulation/outcomes.h"

#include <inttypes.h>
#include <math.h>
#include <stdio.h>

#include "tests/simulation/checker.h"
#include "tests/simulation/dns.h"

enum {
	SETTLE_MS = 90 * MINUTE,   /* after healing: a sender's longest back-off of 67 min, and a margin */
	DELIVERY_MS = HOUR,        /* from then on every message arrives within this time */
	FLUSH_MS = 15 * MINUTE,    /* after healing, for mail in a relay's queue (SPEC 8.11) */
	HOLD_MS = 4 * HOUR,        /* queued mail waits before it follows a domain (SPEC 8.8) */
	HISTORIES_MAX = 3,         /* that are printed for one seed */
	ATTEMPTS_PER_SEED_MAX = 3, /* delivery attempts per message, averaged over one seed */
};

/* --- One seed --- */

/* Returns the time by which a message has to be delivered. */
static int64_t due_ms(const struct world *world, const struct mail *mail)
{
	int64_t healed_ms = world->heal_ms + (mail->domain->has_moved ? HOLD_MS : 0);
	bool is_flushed = mail->accepted_ms > 0 && mail->accepted_ms < world->heal_ms && !mail->was_held;

	return max_ms(mail->written_ms + DELIVERY_MS,
	        healed_ms + (is_flushed ? FLUSH_MS : SETTLE_MS + DELIVERY_MS));
}

/* Returns what is wrong with the message's outcome, or NULL. */
static const char *find_defect(const struct world *world, const struct mail *mail)
{
	enum outcome outcome = mail->outcome;
	int64_t ended_ms = outcome == OUTCOME_PENDING ? world->now_ms : mail->ended_ms;

	if (outcome == OUTCOME_MISROUTED || outcome == OUTCOME_NO_ADDRESS || outcome == OUTCOME_EXPIRED ||
	        outcome == OUTCOME_FOREIGN_OVERLOOKED || outcome == OUTCOME_OLD_HOME_OTHER)
		return outcome_text(outcome);
	if (outcome != OUTCOME_PENDING && outcome != OUTCOME_DELIVERED)
		return NULL;
	if (mail->resolver == STALE_RESOLVER || mail->met_byzantine_relay)
		return NULL;
	return ended_ms > due_ms(world, mail) ? "late, although all faults had ended" : NULL;
}

/* Checks that Byzantine relays took no more of a domain's mail than their share of its addresses. */
static bool check_byzantine_share(const struct world *world, const struct domain *domain)
{
	double share = checker_byzantine_share(world, domain);
	double count = 0, taken = 0;

	for (unsigned i = 0; i < world->mail->count; i++) {
		const struct mail *mail = world->mail->all[i];

		if (mail->domain != domain || mail->outcome == OUTCOME_AT_PROVIDER)
			continue;
		count++;
		taken += mail->outcome == OUTCOME_SWALLOWED || mail->outcome == OUTCOME_BYZANTINE_BOUNCE;
	}
	/* 30 % more, because a sender goes on to the next address after a 4xx; and a margin for chance. */
	if (taken <= 1.3 * share * count + 3 * sqrt(count) + 1)
		return true;
	printf("seed %" PRIu64 ": Byzantine relays took %.0f of %.0f messages to %s", world->seed, taken,
	        count, domain->name);
	printf(" with %.0f %% of its addresses\n", 100 * share);
	return false;
}

static void count_message(struct tally *tally, const struct mail *mail)
{
	tally->messages++;
	tally->outcomes[mail->outcome]++;
	if (!mail->was_routable || mail->met_byzantine_relay)
		return;
	tally->routable++;
	tally->attempts += mail->attempts > 0 ? mail->attempts : 1;
	if (mail->outcome == OUTCOME_DELIVERED)
		tally->transit_ms += (uint64_t)(mail->ended_ms - mail->written_ms);
}

bool outcomes_check(const struct world *world, struct tally *tally)
{
	unsigned defects = 0;

	for (unsigned i = 0; i < world->mail->count; i++) {
		const struct mail *mail = world->mail->all[i];
		const char *defect = find_defect(world, mail);

		count_message(tally, mail);
		if (defect == NULL || ++defects > HISTORIES_MAX)
			continue;
		printf("seed %" PRIu64 ": a message was %s\n", world->seed, defect);
		mail_print_history(mail);
	}
	if (defects > HISTORIES_MAX)
		printf("  and %u more\n", defects - HISTORIES_MAX);
	for (unsigned i = 0; i < world->domain_count; i++)
		defects += !check_byzantine_share(world, &world->domains[i]);
	if (tally->attempts > ATTEMPTS_PER_SEED_MAX * tally->routable) {
		printf("seed %" PRIu64 ": senders needed %.1f attempts for each message\n", world->seed,
		        (double)tally->attempts / (double)tally->routable);
		defects++;
	}
	return defects == 0;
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
}

void tally_print(const struct tally *tally)
{
	double routable = tally->routable > 0 ? (double)tally->routable : 1;

	printf("%" PRIu64 " messages; once set up, %.2f attempts and %.1f minutes in transit on average\n",
	        tally->messages, (double)tally->attempts / routable,
	        (double)tally->transit_ms / MINUTE / routable);
	for (enum outcome outcome = 0; outcome < OUTCOME_COUNT; outcome++) {
		if (tally->outcomes[outcome] > 0)
			printf("%8" PRIu64 " %s\n", tally->outcomes[outcome], outcome_text(outcome));
	}
}

bool tally_check(const struct tally *tally)
{
	bool few_attempts = 2 * tally->attempts <= 3 * tally->routable;

	if (!few_attempts)
		printf("too many attempts: over 1.5 for each message\n");
	return few_attempts;
}
