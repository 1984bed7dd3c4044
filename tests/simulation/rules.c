/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "tests/simulation/rules.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>

#include "tests/simulation/world.h"

struct description {
	const char *name;
	const char *text;
};

/* clang-format off */
static const struct description rules[RULE_COUNT] = {
	[RULE_DIALS_FRIENDS] = {"dials-friends", "a member connects only to friends, present or former"},
	[RULE_FEW_SOCKETS] = {"few-sockets", "a member has a bounded number of connections"},
	[RULE_WELL_FORMED] = {"well-formed", "an honest member's messages can be decoded"},
	[RULE_FEW_LOG_LINES] = {"few-log-lines", "a member logs 1200 lines an hour at most"},
	[RULE_NO_BUSY_LOOP] = {"no-busy-loop", "a core sleeps after a tick"},
	[RULE_NO_LIVELOCK] = {"no-livelock", "the cores let time pass"},
	[RULE_ROUTES_TO_FRIENDS] = {"routes-to-friends", "a route's next hop is or was a friend"},
	[RULE_SMALL_ROSTER] = {"small-roster", "an ingress admits no more relays than exist"},
	[RULE_KNOWN_POOL] = {"known-pool", "a core names only the configured pools"},
	[RULE_RECORDS_IN_ZONE] = {"records-in-zone", "a zone has no record outside the pool"},
	[RULE_SMALL_RRSETS] = {"small-rrsets", "a zone has no RRset that BIND refuses"},
	[RULE_DNSKEY_HAS_DS] = {"dnskey-has-ds", "another's DNSKEY is published only with a DS"},

	[RULE_NAME_HAS_ADDRESS] = {"name-has-address", "a member's name is never empty"},
	[RULE_RELAY_ACCEPTS] = {"relay-accepts", "a healthy honest relay accepts its friend's mail"},
	[RULE_RELAY_PUBLISHED] = {"relay-published", "that relay is under the friend's name"},
	[RULE_NEWCOMER_ACCEPTED] = {"newcomer-accepted", "relays accept a domain 3 min after its setup"},
	[RULE_NEWCOMER_PUBLISHED] = {"newcomer-published", "and they are in DNS by then"},
	[RULE_NO_MINORITY_TAKEOVER] = {"no-minority-takeover", "if most relays work, one of those is in DNS"},
	[RULE_BYZANTINE_ADDRESSES] = {"byzantine-addresses", "a Byzantine friend has one address at most"},
	[RULE_USELESS_LEAVES] = {"useless-leaves", "an address that cannot relay leaves DNS in 20 min"},
	[RULE_DEAD_LEAVES] = {"dead-leaves", "a relay without power leaves DNS in 4 min"},
	[RULE_FAILOVER] = {"failover", "and in 1 min if the member is heard"},
	[RULE_BROKEN_LEAVES] = {"broken-leaves", "a relay that loses mail leaves DNS in 10 min"},
	[RULE_LEAVER_LEAVES] = {"leaver-leaves", "after `leave`, a relay is out of DNS in 10 min"},

	[RULE_OWNER_ALERTED] = {"owner-alerted", "a foreign address in DNS brings an alert in 30 min"},
	[RULE_DEAD_RELAY_REPORTED] = {"dead-relay-reported", "a dead relay: one alert, then deselected"},
	[RULE_GREEN_IS_EARNED] = {"green-is-earned", "not green for 15 min while mail fails or is stuck"},

	[RULE_FORMER_NOT_QUEUED] = {"former-not-queued", "a relay accepts no mail for a former friend"},
	[RULE_NOTHING_STRANDED] = {"nothing-stranded", "link and ingress stay open to what it has queued"},
	[RULE_LINK_ENDS] = {"link-ends", "then the link ends in 30 min; a publisher's in 4 h"},
	[RULE_NO_PATH_IS_RED] = {"no-path-is-red", "without a path to a publisher, red in 15 min"},

	[RULE_ONLY_RELAYS_GET_MAIL] = {"only-relays-get-mail", "only a relay gets a member's mail"},
	[RULE_MAIL_ARRIVES] = {"mail-arrives", "no message bounces or is lost"},
	[RULE_EXPIRY_REPORTED] = {"expiry-reported", "an owner sees what has expired at a friend's relay"},
	[RULE_RIGHT_HOME] = {"right-home", "a message is delivered where the owner wants it"},
	[RULE_ON_TIME] = {"on-time", "once faults have ended, a message takes an hour at most"},
	[RULE_QUEUE_FLUSHED] = {"queue-flushed", "and a relay's queue is empty in 15 min"},
	[RULE_BYZANTINE_SHARE] = {"byzantine-share", "Byzantine relays get only their share of the mail"},
	[RULE_FEW_ATTEMPTS] = {"few-attempts", "senders need 3 attempts on average, in each seed"},
	[RULE_FEW_ATTEMPTS_OVERALL] = {"few-attempts-overall", "and 1.5 over the whole run"},
};

static const char *const excuses[EXCUSE_COUNT] = {
	[EXCUSE_BOUND_OUT_OF_REACH] = "the bound could not have been exceeded",
	[EXCUSE_PARTIAL_RUN] = "the run lacks the usual mix of incidents",

	[EXCUSE_JUST_CONFIGURED] = "an operator has just changed something, or is not done",
	[EXCUSE_DOMAIN_UNSETTLED] = "the domain is not set up, or its DNS is or was wrong",
	[EXCUSE_DOMAIN_MOVED] = "the domain has changed hands",
	[EXCUSE_HOME_FAULT] = "the home has or just had a fault",
	[EXCUSE_HOME_NO_PORT_25] = "the home cannot probe that address",
	[EXCUSE_RELAY_CUT_OFF] = "relay, home or their link has or just had a fault or a block",
	[EXCUSE_RELAY_NOT_READY] = "the relay drains, is broken, has a new address, or is not set up",
	[EXCUSE_RELAY_SILENT] = "the VPN drops packets at this moment",
	[EXCUSE_TOO_MANY_RELAYS] = "the member has more relays than a card can list",
	[EXCUSE_TOO_FEW_WORK] = "too few of the member's relays are sure to work",

	[EXCUSE_ZONE_FROZEN] = "the publisher cannot write its zone, or just could not",
	[EXCUSE_PUBLISHER_FAULT] = "the publisher has lost its own address",
	[EXCUSE_PUBLISHER_BLOCKS] = "the publisher blocks a member, or has just lifted a block",
	[EXCUSE_PUBLISHER_CANNOT_PROBE] = "the publisher cannot connect to port 25, or just could not",
	[EXCUSE_NO_GOSSIP] = "no sure path of honest friends links member and publisher",

	[EXCUSE_PARTING_UNSEEN] = "the member could not yet learn of the parting, or act on it",
	[EXCUSE_RESET_APART] = "a TLS key has changed, or state was lost, since their last session",

	[EXCUSE_FIRST_MINUTES] = "an unrelated MTA took a relay's address less than 4 min before",
	[EXCUSE_SET_BY_HAND] = "without a pool only the owner can mend a record; see owner-alerted",
	[EXCUSE_STALE_RESOLVER] = "the sender's resolver ignores TTLs",
	[EXCUSE_OLD_HOME_BLIND] = "the old home itself could not follow the move",
	[EXCUSE_DISK_LOST] = "the relay's disk was lost",
	[EXCUSE_OUTLASTED_QUEUE] = "a fault outlasted the short queue; see expiry-reported",
	[EXCUSE_BROKEN_RELAY] = "the relay's own rules were broken; see broken-leaves",
	[EXCUSE_BYZANTINE_RELAY] = "a Byzantine friend misuses its place as a relay",
	[EXCUSE_ROUTE_HELD] = "the mail was held or forwarded, or the relay was restored from a backup",
	[EXCUSE_QUEUE_UNSEEN] = "earlier mail waits at a relay that is cut off from the home",
};
/* clang-format on */

const char *rule_name(enum rule rule)
{
	return rules[rule].name;
}

/* --- Checking --- */

bool rule_applies(struct world *world, enum rule rule, enum excuse excuse)
{
	if (excuse == EXCUSE_NONE)
		world->verdicts->judged[rule]++;
	else
		world->verdicts->excused[rule][excuse]++;
	return excuse == EXCUSE_NONE;
}

bool rule_fails(struct world *world, enum rule rule, bool holds)
{
	world->verdicts->judged[rule]++;
	return !holds;
}

bool violation(struct world *world, enum rule rule, const char *format, ...)
{
	va_list arguments;

	if (world->has_failed || (world->is_sabotaged && rule != world->sabotaged_rule))
		return false;
	world->has_failed = true;
	world->verdicts->broken[rule]++;
	printf("seed %" PRIu64 " at %s breaks %s: ", world->seed, world_time(world).text, rule_name(rule));
	va_start(arguments, format);
	vprintf(format, arguments);
	va_end(arguments);
	putchar('\n');
	fflush(stdout); /* the rest of the event may crash */
	return true;
}

/* --- Counters --- */

void verdicts_add(struct verdicts *sum, const struct verdicts *part)
{
	for (enum rule rule = 0; rule < RULE_COUNT; rule++) {
		sum->judged[rule] += part->judged[rule];
		sum->broken[rule] += part->broken[rule];
		for (enum excuse excuse = 0; excuse < EXCUSE_COUNT; excuse++)
			sum->excused[rule][excuse] += part->excused[rule][excuse];
	}
}

static void print_rule(const struct verdicts *verdicts, enum rule rule)
{
	uint64_t excused = 0;

	for (enum excuse excuse = 0; excuse < EXCUSE_COUNT; excuse++)
		excused += verdicts->excused[rule][excuse];
	printf("%-20s %9" PRIu64 " %6" PRIu64 " %8" PRIu64 "%c %s\n", rule_name(rule), verdicts->judged[rule],
	        verdicts->broken[rule], excused, excused > verdicts->judged[rule] ? '!' : ' ',
	        rules[rule].text);
	for (enum excuse excuse = 0; excuse < EXCUSE_COUNT; excuse++) {
		if (verdicts->excused[rule][excuse] > 0)
			printf("%46" PRIu64 "    %s\n", verdicts->excused[rule][excuse], excuses[excuse]);
	}
}

void verdicts_print(const struct verdicts *verdicts)
{
	printf("\n%-20s %9s %6s %8s  (!: more often than judged)\n", "rule", "judged", "broken", "excused");
	for (enum rule rule = 0; rule < RULE_COUNT; rule++)
		print_rule(verdicts, rule);
}

bool verdicts_are_complete(const struct verdicts *verdicts, bool expects_expiry)
{
	bool is_complete = true;

	for (enum rule rule = 0; rule < RULE_COUNT; rule++) {
		if (verdicts->judged[rule] > 0 || (rule == RULE_EXPIRY_REPORTED && !expects_expiry))
			continue;
		printf("FAILED: the rule %s was never judged. Run more seeds, or add --partial.\n",
		        rule_name(rule));
		is_complete = false;
	}
	return is_complete;
}
