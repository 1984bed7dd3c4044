/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Clients: what a relay and the members whom it serves tell each other in their sessions. The relay tells
 * which domains it doesn't take, and how much mail waits for them. The member sends lists of its recipients,
 * so that mail is taken for them while its home is away. Pure.
 */
#pragma once

#include "proto/relay/home_monitor.h"

/* What this node has told a member, or was told by a relay. */
struct client {
	uint8_t key[KEY_SIZE];
	uint32_t session;                 /* in which the following was told */
	uint8_t accept_status[HASH_SIZE]; /* hash of the last word */
	uint8_t waiting[HASH_SIZE];
	uint8_t recipients[HASH_SIZE];
	uint64_t news; /* of which it was told */
	int64_t told_ms, again_ms;
};

/* What a relay has told this node. */
struct relay_report {
	uint8_t relay[KEY_SIZE];
	char *accept_status; /* lines DOMAIN WHY (a number: enum takes), of domains that it doesn't take */
	char *waiting;       /* lines DOMAIN COUNT KIB OLDEST_S WORDS */
	uint64_t lifetime_s;
	char open[REASON_SIZE]; /* as whom it has met this node's own mail server relaying for the world; "":
	                           it hasn't */
};

/* A list that a member has sent. */
struct recipients {
	char domain[DOMAIN_LENGTH_MAX + 1];
	uint8_t member[KEY_SIZE];
	char *text; /* a local part a line */
	size_t length;
	unsigned missed; /* times in a row that the member could have repeated it, and hasn't */
};

struct relay_status {
	uint64_t generation; /* of members, when those were forgotten who are none any more */
	struct client *list; /* in order of key */
	unsigned count;
	struct relay_report *reports; /* in order of key */
	unsigned report_count;
	struct recipients *recipients; /* in order of domain */
	unsigned recipients_count;
	uint64_t routes; /* their generation, when it was looked whose the lists are */
	bool lists_changed;
	uint64_t lists_asked; /* job that gives them to the mail server */
	int64_t lists_ms;
	uint64_t own_asked; /* job that lists our own recipients */
	int64_t own_ms;
	struct recipient_lists own; /* as the last job listed them */
	uint8_t own_hash[HASH_SIZE];
	uint64_t own_generation; /* moves when it says something else */
};

void relay_status_fini(struct relay_status *relay_status);

/* What was kept of a list: "list DOMAIN". */
void relay_status_restore(struct relay_status *relay_status, const char *domain, struct bytes value);
struct relay_report *relay_status_get(const struct relay_status *relay_status, const uint8_t relay[KEY_SIZE]);

/* Who could write to the world through this node's mail server; NULL: nobody has said so. */
const struct relay_report *relay_status_open_relay(
        const struct relay_status *relay_status, const struct members *members);

void relay_status_run(struct relay_status *relay_status, struct context *ctx, const struct peers *peers,
        const struct members *members, const struct mta_monitor *server, const struct routes *routes,
        const struct mx_monitor *mx_monitor, const struct queue *queue,
        const struct home_monitor *home_monitor);

/* WAITING, TAKES, RECIPIENTS and OPEN. */
void relay_status_on_message(struct relay_status *relay_status, struct context *ctx,
        const struct members *members, const struct routes *routes, const struct peer *peer,
        const struct message *message);
void relay_status_on_result(
        struct relay_status *relay_status, struct context *ctx, const struct job_result *result);
