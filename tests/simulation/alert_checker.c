/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "tests/simulation/alert_checker.h"

#include "proto/util/alloc.h"
#include "tests/simulation/dns.h"
#include "tests/simulation/mail.h"
#include "tests/simulation/node.h"
#include "tests/simulation/preconditions.h"
#include "tests/simulation/secondary.h"

enum {
	CHECK_INTERVAL_MS = 10 * MINUTE,
	ALERT_MS = 30 * MINUTE, /* allows for a probe, a name server audit and the alert delay */
};

/* A name server's answer that directs a domain's mail to an unrelated MTA. */
struct misdirection {
	const struct node *former_owner; /* of that MTA's address; NULL if the answer is harmless */
	int64_t since_ms;
};

struct bouncing {
	struct misdirection answers[WORLD_PUBLISHERS][WORLD_DOMAINS_MAX];
};

static enum excuse excuse_owner(
        const struct world *world, const struct domain *domain, const struct internet_host *host)
{
	const struct node *member = domain->home;
	int64_t due_ms = world->now_ms - ALERT_MS;

	if (!node_is_healthy_since(member, due_ms))
		return EXCUSE_HOME_FAULT;
	if (!domain_is_set_up(world, domain))
		return EXCUSE_DOMAIN_UNSETTLED;
	if (member->configured_ms >= due_ms)
		return EXCUSE_JUST_CONFIGURED;
	/*
	 * A member cannot distinguish losing its own address from a firewall. no-false-ok covers its status.
	 */
	if (host->owner == member && !is_address_current(member))
		return EXCUSE_HOME_NO_PORT_25;
	return member->is_port25_blocked ? EXCUSE_HOME_NO_PORT_25 : EXCUSE_NONE;
}

/* Checks a domain whose mail has been directed to `host` for ALERT_MS. */
static void check_owner_is_alerted(
        struct world *world, const struct domain *domain, const struct internet_host *host)
{
	const struct node *member = domain->home;
	bool was_alerted = member->is_alerted[domain->index] ||
	                   member->alerted_ms[domain->index] > world->now_ms - ALERT_MS;

	if (!rule_applies(world, RULE_OWNER_ALERTED, excuse_owner(world, domain, host)) || was_alerted)
		return;
	violation(world, RULE_OWNER_ALERTED,
	        "%s was not alerted that mail for %s goes to the former address of %s", member->name,
	        domain->name, host->owner->name);
}

static void check_domain(struct world *world, struct bouncing *bouncing, const struct domain *domain)
{
	for (unsigned i = 0; i < WORLD_PUBLISHERS; i++) {
		const struct internet_host *host = dns_find_reassigned_address(world, i, domain->home);
		const struct node *former_owner = host != NULL ? host->owner : NULL;
		struct misdirection *answer = &bouncing->answers[i][domain->index];

		if (secondary_is_stalled(world, domain->home, i)) /* stale-server-named covers that */
			*answer = (struct misdirection){NULL, world->now_ms};
		else if (answer->former_owner != former_owner)
			*answer = (struct misdirection){former_owner, world->now_ms};
		else if (host != NULL && answer->since_ms <= world->now_ms - ALERT_MS)
			check_owner_is_alerted(world, domain, host);
	}
}

static void on_check(struct world *world, void *subject, uint64_t unused)
{
	for (unsigned i = 0; i < world->domain_count; i++) {
		if (!world->domains[i].home->is_byzantine)
			check_domain(world, subject, &world->domains[i]);
	}
	schedule_in(world, CHECK_INTERVAL_MS, on_check, subject, unused);
}

void alert_checker_init(struct world *world)
{
	schedule_at(world, HOUR, on_check, allocate(1, sizeof(struct bouncing)), 0);
}
