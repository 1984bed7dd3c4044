/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * This machine's mail server, as it answers: whether it is up, by which name it greets, where relays bring mail, which TLS
 * keys it shows there, and which domains have their mailboxes here. Pure.
 */
#pragma once

#include "proto/membership/members.h"

struct server {
	uint64_t asked; /* id of the job; 0: none is out */
	uint8_t names[HASH_SIZE]; /* of the names with which it was asked */
	int64_t ask_ms;
	bool is_known;    /* it was asked once */
	bool is_up;
	int64_t since_ms; /* is_up is so since then */
	char words[WORDS_SIZE]; /* why it isn't up */
	char greets[DOMAIN_LENGTH_MAX + 1];
	uint16_t port;
	uint8_t keys[HOME_KEYS_MAX][HOME_KEY_SIZE];
	unsigned key_count;
	struct domain_name *local; /* in order */
	unsigned local_count;
	uint64_t generation; /* moves with each change of these */
	uint64_t members_generation; /* of the names that were asked for */
};

void server_fini(struct server *server);

/* Until it answers it is as this node's last card says: its friends take mail only for who has a home. */
void server_restore(struct server *server, const struct card *last);

/* Asks it every minute, and when others claim other domains. */
void server_step(struct server *server, struct node *node, const struct members *members);
bool server_answered(struct server *server, struct node *node, uint64_t id, bool ok, struct bytes data);

bool server_has(const struct server *server, const char *domain);
