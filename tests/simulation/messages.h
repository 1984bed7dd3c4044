/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Letters: strangers write to members' domains, with mail servers that do as Postfix does. How a letter ends
 * is all that the judge goes by.
 */
#pragma once

#include "tests/simulation/world.h"

/* How a letter has ended, and a word for it: FATE(name, words). */
#define FATES(FATE)                                                                                          \
	FATE(UNDERWAY, "under way")                                                                          \
	FATE(DELIVERED, "delivered")                                                                         \
	FATE(ELSEWHERE, "delivered at the provider of before")                                               \
	FATE(NO_USER, "rightly refused, nobody has this address")                                            \
	FATE(UNCLAIMED, "delivered at the old home, while the new one didn't claim the domain")              \
	FATE(OLD_MX, "delivered at the old home, by a sender who believes DNS for a day")                    \
	FATE(OLD_HOME, "delivered at the old home, for another reason")                                      \
	FATE(MISROUTED, "misrouted")                                                                         \
	FATE(SWALLOWED, "swallowed by a liar")                                                               \
	FATE(DENIED, "refused by a liar")                                                                    \
	FATE(NO_HOST, "bounced, the MX host has no address")                                                 \
	FATE(OCCUPIED, "bounced by a stranger's server at a member's old address, in the first minutes")     \
	FATE(FROZEN, "bounced there later, while a publisher couldn't change its zone")                      \
	FATE(UNTESTED,                                                                                       \
	        "bounced there later, where a publisher couldn't test: its own address, or no way out")      \
	FATE(OUTVOTED, "bounced there later, while most relays named addresses that weren't theirs")         \
	FATE(OVERLOOKED, "bounced there later, though all publishers were well")                             \
	FATE(MISLED, "bounced there, since its sender believes DNS for a day")                               \
	FATE(REFUSED, "bounced by a member's server")                                                        \
	FATE(EXPIRED, "bounced, nobody took it for days")                                                    \
	FATE(BURNT, "lost with a disk")

enum fate {
#define FATE(name, words) name,
	FATES(FATE)
#undef FATE
	        FATE_COUNT
};
extern const char *const fate_words[FATE_COUNT];

/* A member's server keeps mail for so long. */
enum { MEMBER_KEEPS_MS = 14 * DAY };

/* How a mail server answers to a recipient. */
enum reply { SILENT, TAKEN, LATER, NEVER, NOT_MINE };

struct letter {
	unsigned number, slot; /* among the letters that are under way */
	struct domain *domain;
	unsigned user, sender;
	bool is_ready; /* its domain's owner had set up everything, and somebody relays it */
	int64_t born_ms, ended_ms;
	struct node *at;  /* the member whose server has it; NULL: still its sender's */
	int64_t taken_ms; /* by that server */
	int64_t wait_ms;  /* until its next try */
	bool was_kept;    /* there, since DNS named another member, or it isn't known whose it is */
	uint64_t turn;
	unsigned tries;
	uint32_t seen; /* by these nodes, a bit each */
	enum fate fate;
	struct step {
		int64_t at_ms;
		const struct node *node;
		const char *words;
	} * steps;
	unsigned step_count;
};

struct letters {
	struct letter **all, **open; /* the second: those under way */
	unsigned count, open_count;
};

void letters_begin(struct world *world);
bool is_ready(const struct world *world, const struct domain *domain); /* its owner has done all */
bool is_stubborn(
        const struct world *world, const struct letter *letter); /* who has it now believes DNS for a day */
void letter_note(struct world *world, struct letter *letter, const struct node *node, const char *words);
void letter_end(struct world *world, struct letter *letter, const struct node *node, enum fate fate);
void letter_soon(struct world *world, struct letter *letter, int64_t ms); /* its next try */
void letter_tell(const struct letter *letter);                            /* its story */

/* mta.c: a member's mail server is asked to take a letter, by a stranger at its public address or by a
 * member's queue
 * (`from`); and the one that has it tries to hand it on. NOT_MINE: its tables don't know the domain. A letter
 * that isn't wanted any more ends there. */
enum reply mta_offer(struct world *world, struct node *node, const struct node *from, struct letter *letter);
enum reply mta_hand_on(struct world *world, struct node *node, struct letter *letter);
