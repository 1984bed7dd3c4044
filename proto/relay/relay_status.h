/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Clients: what a relay and the members whom it serves tell each other in their sessions. The relay tells which domains it
 * doesn't take, and how much mail waits for them. The member sends lists of its recipients, so that mail is taken for them
 * while its home is away. Pure.
 */
#pragma once

#include "proto/relay/home_monitor.h"

/* What this node has told a member, or was told by a relay. */
struct client {
	uint8_t key[KEY_SIZE];
	uint32_t session;             /* in which the following was told */
	uint8_t takes[HASH_SIZE];     /* hash of the last word */
	uint8_t waiting[HASH_SIZE];
	uint8_t recipients[HASH_SIZE];
	uint64_t news; /* of which it was told */
	int64_t told_ms, again_ms;
};

/* What a relay has told this node. */
struct report {
	uint8_t relay[KEY_SIZE];
	char *takes;   /* lines DOMAIN WHY (a number: enum takes), of domains that it doesn't take */
	char *waiting; /* lines DOMAIN COUNT KIB OLDEST_S WORDS */
	uint64_t lifetime_s;
	char open[WORDS_SIZE]; /* as whom it has met this node's own mail server relaying for the world; "": it hasn't */
};

/* A list that a member has sent. */
struct recipients {
	char domain[DOMAIN_LENGTH_MAX + 1];
	uint8_t member[KEY_SIZE];
	char *text; /* a local part a line */
	size_t length;
	unsigned missed; /* times in a row that the member could have repeated it, and hasn't */
};

struct clients {
	uint64_t generation; /* of members, when those were forgotten who are none any more */
	struct client *list; /* in order of key */
	unsigned count;
	struct report *reports; /* in order of key */
	unsigned report_count;
	struct recipients *recipients; /* in order of domain */
	unsigned recipients_count;
	uint64_t rows; /* their generation, when it was looked whose the lists are */
	bool lists_changed;
	uint64_t lists_asked; /* job that gives them to the mail server */
	int64_t lists_ms;
	uint64_t own_asked; /* job that lists our own recipients */
	int64_t own_ms;
	char *own; /* as it answered */
	size_t own_length;
	uint64_t own_generation; /* moves when it says something else */
};

void clients_fini(struct clients *clients);

/* What was kept of a list: "list DOMAIN". */
void clients_restore(struct clients *clients, const char *domain, struct bytes value);
struct report *clients_report(const struct clients *clients, const uint8_t relay[KEY_SIZE]);

/* Who could write to the world through this node's mail server; NULL: nobody has said so. */
const struct report *clients_open(const struct clients *clients, const struct members *members);

void clients_step(struct clients *clients, struct node *node, const struct peers *peers, const struct members *members,
        const struct server *server, const struct rows *rows, const struct looks *looks, const struct queue *queue,
        const struct homes *homes);

/* WAITING, TAKES, RECIPIENTS and OPEN. */
void clients_take(struct clients *clients, struct node *node, const struct members *members, const struct rows *rows,
        const struct peer *peer, const struct message *message);
bool clients_answered(struct clients *clients, struct node *node, uint64_t id, bool ok, struct bytes data);
