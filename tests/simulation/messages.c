/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "tests/simulation/messages.h"

#include <stdlib.h>
#include <string.h>

enum {
	TARGETS_MAX = 5, /* Postfix tries so many addresses, */
	TALKS_MAX = 2,   /* and ends after so many have answered */
	WAIT_FIRST_MS = 5 * MINUTE,
	WAIT_LAST_MS = 4000 * SECOND,
	SENDER_KEEPS_MS = 5 * DAY,
	BETWEEN_MS = 4 * MINUTE, /* two letters, at most */
	NOTICED_MS = 4 * MINUTE, /* a publisher's next test, its next zone, and the TTL */
};

const char *const fate_words[FATE_COUNT] = {
#define FATE(name, words) words,
        FATES(FATE)
#undef FATE
};

void letter_note(struct world *world, struct letter *letter, const struct node *node, const char *words)
{
	if (((letter->step_count + 8) & (letter->step_count + 7)) == 0)
		letter->steps = realloc(letter->steps, (2 * letter->step_count + 8) * sizeof *letter->steps);
	letter->steps[letter->step_count++] = (struct step){world->now_ms, node, words};
	say(world, node, "letter %u to %s: %s", letter->number, letter->domain->name, words);
}

void letter_end(struct world *world, struct letter *letter, const struct node *node, enum fate fate)
{
	struct letters *letters = world->letters;

	letter_note(world, letter, node, fate_words[fate]);
	letter->fate = fate;
	letter->ended_ms = world->now_ms;
	letter->turn++;
	letters->open[letter->slot] = letters->open[--letters->open_count];
	letters->open[letter->slot]->slot = letter->slot;
}

void letter_tell(const struct letter *letter)
{
	printf("  letter %u to %s, user %u:\n", letter->number, letter->domain->name, letter->user);
	for (unsigned i = 0; i < letter->step_count; i++) {
		const struct step *step = &letter->steps[i];

		printf("    %7.2f h  %-8s %s\n", (double)step->at_ms / HOUR,
		        step->node != NULL ? step->node->name : "", step->words);
	}
}

/* --- by MX
 * ------------------------------------------------------------------------------------------------------ */

struct targets {
	struct address at[TARGETS_MAX]; /* length 0: the provider where the mailboxes were before */
	unsigned preference[TARGETS_MAX];
	unsigned count;
};

static void add_target(struct targets *targets, const struct address *address, unsigned preference)
{
	if (targets->count == TARGETS_MAX)
		return;
	targets->preference[targets->count] = preference;
	targets->at[targets->count++] = *address;
}

/* Those of one MX host in any order. False: one of them is the sending server itself. */
static bool add_host(struct world *world, const struct letter *letter, struct address *at, unsigned count,
        unsigned preference, struct targets *targets)
{
	for (unsigned i = 0; letter->at != NULL && i < count; i++) {
		if (address_compare(&at[i], &letter->at->public) == 0)
			return false;
	}
	for (; count > 0; count--) {
		unsigned i = (unsigned)dice(world, count - 1);

		add_target(targets, &at[i], preference);
		at[i] = at[count - 1];
	}
	return true;
}

/* The addresses behind a domain's MX in the order in which they are tried. A server that finds itself there
 * leaves out all that aren't better than itself, so that FOUND may come with none. */
static enum found find_targets(struct world *world, const struct letter *letter, struct targets *targets)
{
	unsigned resolver = letter->at != NULL ? 1 + letter->at->index % (RESOLVERS - 1) : letter->sender,
	         mx_count, count;
	struct address addresses[ADDRESSES_MAX];
	struct mx mx[HOSTS_MAX];
	enum found found = resolve_mx(world, resolver, letter->domain, mx, &mx_count),
	           best = found == FOUND ? NO_NAME : found;

	*targets = (struct targets){.count = 0};
	for (unsigned i = 0; i < mx_count && found != NO_ANSWER; i++) {
		unsigned next = i;

		for (unsigned j = i + 1; j < mx_count; j++) {
			if (mx[j].preference < mx[next].preference ||
			        (mx[j].preference == mx[next].preference && percent(world, 50)))
				next = j;
		}
		struct mx chosen = mx[next];
		mx[next] = mx[i];
		if (strcmp(chosen.host, PROVIDER) == 0) {
			add_target(targets, &(struct address){.length = 0}, chosen.preference);
			best = FOUND;
			continue;
		}
		switch (resolve_host(world, resolver, chosen.host, addresses, &count)) {
		case FOUND:
			best = FOUND;
			if (add_host(world, letter, addresses, count, chosen.preference, targets))
				break;
			while (targets->count > 0 &&
			        targets->preference[targets->count - 1] == chosen.preference)
				targets->count--;
			return FOUND;
		case NO_ANSWER:
			best = best == FOUND ? FOUND : NO_ANSWER;
			break;
		case NOTHING:
		case NO_NAME:
			break;
		}
	}
	return best;
}

bool is_stubborn(const struct world *world, const struct letter *letter)
{
	return letter->at == NULL && letter->sender == STUBBORN && world->has_stubborn;
}

/* Then a publisher takes it for the work of its own provider: SPEC 10.7. Liars can add to these. */
static bool most_are_misplaced(const struct world *world, const struct node *publisher)
{
	unsigned misplaced = 0, friends = 0;

	for (unsigned i = 0; i < world->count; i++) {
		const struct node *node = &world->nodes[i];

		if (node == publisher || !node->is_there || !node->relays || node->says_public.length == 0)
			continue;
		friends += publisher->friends[i];
		misplaced += address_compare(&node->says_public, &node->public) != 0;
	}
	return misplaced > 1 && 2 * misplaced > friends;
}

/* Why DNS has led a sender to an address where a stranger's server stands. */
static enum fate why_astray(const struct world *world, const struct letter *letter, uint8_t last_byte)
{
	int64_t known_ms = world->now_ms - NOTICED_MS;
	enum fate fate = OVERLOOKED;

	if (world->strangers_ms[last_byte] > known_ms)
		return OCCUPIED;
	if (is_stubborn(world, letter))
		return MISLED;
	for (unsigned i = 0; i < world->pools[0].server_count; i++) {
		const struct node *publisher = world->pools[0].servers[i].node;
		const int64_t *until_ms = publisher->until_ms;

		if (max_ms(until_ms[OFF], max_ms(until_ms[NO_AGENT], until_ms[NO_WRITES])) > known_ms)
			return FROZEN;
		if (max_ms(until_ms[CLOSED_OUT], until_ms[DIVERTED]) > known_ms ||
		        world->owners[last_byte] == publisher)
			fate = UNTESTED;
		else if (most_are_misplaced(world, publisher))
			fate = OUTVOTED;
	}
	return fate;
}

/* Who stands at a public address is asked to take it. */
static enum reply try_address(struct world *world, struct letter *letter, const struct address *address)
{
	struct node *node;

	if (address->length == 0) {
		letter_end(world, letter, NULL, ELSEWHERE);
		return TAKEN;
	}
	node = node_public(world, address);
	if (node != NULL)
		return mta_offer(world, node, letter->at, letter);
	if (world->strangers_ms[address->bytes[3]] == 0)
		return SILENT;
	letter_end(world, letter, NULL, why_astray(world, letter, address->bytes[3]));
	return NEVER;
}

static enum reply send_by_mx(struct world *world, struct letter *letter)
{
	struct targets targets;
	unsigned talks = 0;
	enum found found = find_targets(world, letter, &targets);

	if (found == NO_ANSWER) {
		letter_note(world, letter, letter->at, "DNS doesn't answer");
		return LATER;
	}
	if (found != FOUND) {
		letter_end(world, letter, letter->at, NO_HOST);
		return NEVER;
	}
	if (targets.count == 0) { /* `setup` makes real servers wait, too: tests/mta/promises.py */
		letter_note(world, letter, letter->at, "its MX leads to this server");
		return LATER;
	}
	for (unsigned i = 0; i < targets.count && talks < TALKS_MAX; i++) {
		enum reply reply = try_address(world, letter, &targets.at[i]);

		if (reply == TAKEN || reply == NEVER)
			return reply;
		talks += reply == LATER;
	}
	return LATER;
}

/* --- queues
 * ----------------------------------------------------------------------------------------------------- */

static void try_letter(struct world *world, void *of, uint64_t turn)
{
	struct letter *letter = of;
	enum reply reply;

	if (letter->turn != turn)
		return;
	if (letter->at != NULL && has(world, letter->at, NO_MAIL)) {
		letter_soon(world, letter, WAIT_FIRST_MS);
		return;
	}
	/* Without DNS nobody could help. */
	letter->tries += letter->at == NULL && letter->domain->broken_ms < world->now_ms &&
	                 any_name_server_runs(world);
	reply = letter->at != NULL ? mta_hand_on(world, letter->at, letter) : NOT_MINE;
	if (reply == NOT_MINE)
		reply = send_by_mx(world, letter);
	if (letter->fate != UNDERWAY)
		return;
	if (reply == TAKEN) { /* another server has it now */
		letter->wait_ms = 0;
		letter->taken_ms = world->now_ms;
		letter_soon(world, letter, SECOND);
	} else if (world->now_ms > (letter->at != NULL ? letter->taken_ms + MEMBER_KEEPS_MS
	                                               : letter->born_ms + SENDER_KEEPS_MS)) {
		letter_end(world, letter, letter->at, EXPIRED);
	} else {
		letter->wait_ms = backoff_next(letter->wait_ms, WAIT_FIRST_MS, WAIT_LAST_MS);
		letter_soon(world, letter, letter->wait_ms);
	}
}

void letter_soon(struct world *world, struct letter *letter, int64_t ms)
{
	world_at(world, world->now_ms + ms, try_letter, letter, ++letter->turn);
}

bool is_ready(const struct world *world, const struct domain *domain)
{
	const struct node *home = domain->home;

	return domain->claimed[home->index] && domain->mailbox[home->index] && home->is_there &&
	       domain_names(world, domain, home);
}

static void write_letter(struct world *world, void *of, uint64_t number)
{
	struct letters *letters = of;
	struct letter *letter = calloc(1, sizeof *letter);

	if (letters->count % 1024 == 0) {
		letters->all = realloc(letters->all, (letters->count + 1024) * sizeof letter);
		letters->open = realloc(letters->open, (letters->count + 1024) * sizeof letter);
	}
	letter->number = letters->count;
	letter->slot = letters->open_count;
	letter->domain = &world->domains[dice(world, world->domain_count - 1)];
	letter->user = (unsigned)dice(world, percent(world, 15) ? USERS - 1 : USERS - 2);
	letter->sender = (unsigned)dice(world, RESOLVERS - 1);
	letter->born_ms = world->now_ms;
	for (unsigned i = 0; i < world->members && is_ready(world, letter->domain); i++)
		letter->is_ready |= world->nodes[i].served_ms[letter->domain->index] > 0;
	letters->all[letters->count++] = letters->open[letters->open_count++] = letter;
	letter_soon(world, letter, 0);
	world_at(world, world->now_ms + dice(world, BETWEEN_MS), write_letter, letters, number + 1);
}

void letters_begin(struct world *world)
{
	world->letters = calloc(1, sizeof *world->letters);
	world_at(world, HOUR / 2, write_letter, world->letters, 0); /* founders need some minutes */
}
