/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * This machine's mail server, as it answers: whether it is up, by which name it greets, where relays bring
 * mail, which TLS keys it shows there, and which domains have their mailboxes here. Pure.
 */
#pragma once

#include "proto/membership/members.h"

struct mta_monitor {
	uint64_t asked;           /* id of the job; 0: none is out */
	uint8_t names[HASH_SIZE]; /* of the names with which it was asked */
	int64_t ask_ms;
	bool is_known; /* it was asked once */
	bool is_up;
	int64_t since_ms;         /* is_up is so since then */
	char reason[REASON_SIZE]; /* why it isn't up */
	char banner[DOMAIN_LENGTH_MAX + 1];
	uint16_t port;
	uint8_t keys[PINS_MAX][PIN_SIZE];
	unsigned key_count;
	struct domain_name *local; /* in order */
	unsigned local_count;
	uint64_t generation;         /* moves with each change of these */
	uint64_t members_generation; /* of the names that were asked for */
};

void mta_monitor_fini(struct mta_monitor *server);

/* Until it answers it is as this node's last card says: its friends take mail only for who has a home. */
void mta_monitor_restore(struct mta_monitor *server, const struct card *last);

/* Asks it every minute, and when others claim other domains. */
void mta_monitor_run(struct mta_monitor *server, struct context *ctx, const struct members *members);
void mta_monitor_on_result(struct mta_monitor *server, struct context *ctx, const struct job_result *result);

bool mta_has_domain(const struct mta_monitor *server, const char *domain);
