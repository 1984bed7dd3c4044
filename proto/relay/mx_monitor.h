/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Looks: what the MX of each domain says whose mail members want to be taken here, by the domain's own name servers. This
 * is the word of ownership: who names a member's name in the MX gives that member the domain's mail. Pure.
 */
#pragma once

#include "proto/membership/members.h"

enum look_word {
	LOOK_NONE,   /* not looked yet, or nobody answered: proves nothing */
	LOOK_MEMBER, /* the MX names this member */
	LOOK_OTHER,  /* it names nobody's name here */
	LOOK_NO_MX,  /* there is none: mail goes to the domain's own address */
};

/* A relay goes through all of them at each change, so they are small. Their texts are their own, and never NULL. */
struct look {
	char *domain;
	uint8_t member[KEY16_SIZE]; /* LOOK_MEMBER: whom; of several the one with the lowest preference, then key */
	enum look_word word;
	bool has_others;          /* it names other hosts besides that of `words` */
	bool is_here;             /* an own domain: only this machine answers for it */
	bool is_silent;           /* none of its name servers has answered the last look */
	int64_t at_ms;            /* the last good answer; 0: none since the start */
	int64_t next_ms;          /* when it is looked again */
	int64_t wait_ms;          /* since nobody answered: the wait until then */
	int64_t often_ms;         /* until then every two minutes */
	uint64_t asked;           /* id of the job that looks; 0: none */
	char *first;              /* the hosts with the lowest preference, if the member isn't among them: mail goes there. Else "" */
	char *words;              /* the MX as it is: "10 mx.luz.example" */
	char *fault;              /* why the last look has found nothing; "": it has, or this machine couldn't ask */
};

static inline bool look_names(const struct look *look, const uint8_t key[KEY_SIZE])
{
	return look->word == LOOK_MEMBER && memcmp(key, look->member, KEY16_SIZE) == 0;
}

enum { JOBS_MAX = 4, LOOKS_AT_ONCE = 32 };

struct looks {
	struct look *list; /* in order of domain */
	unsigned count;
	uint64_t jobs[JOBS_MAX]; /* that are under way; 0: a free place */
	int64_t next_ms;         /* none is due before */
	uint64_t generation; /* moves when a look says something else */
};

void looks_fini(struct looks *looks);
struct look *looks_find(const struct looks *looks, const char *domain);

/* Looks at just these from now on: names in order, each once. */
void looks_settle(struct looks *looks, struct node *node, const struct bytes *wanted, unsigned count);

/* Something has changed there: it is looked at now, and often for an hour. */
void looks_hurry(struct looks *looks, struct node *node, struct bytes domains);

void looks_step(struct looks *looks, struct node *node);
bool looks_answered(struct looks *looks, struct node *node, uint64_t id, bool ok, struct bytes data);
