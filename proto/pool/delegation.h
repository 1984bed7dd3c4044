/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The name servers of the pool zones, as the zone above names them, and who runs them: the publishers. Nobody becomes one by
 * saying so. Pure.
 */
#pragma once

#include "proto/membership/members.h"

struct name_server {
	char pool[DOMAIN_LENGTH_MAX + 1], name[DOMAIN_LENGTH_MAX + 1];
	struct address address; /* length 0: it has none */
	bool answers;
	bool lacks_us; /* it says that there is no host with this node's name: mail bounces */
	uint64_t serial;
	int64_t old_ms; /* since when others that copy from the same publisher have a newer zone; 0: they haven't */
	uint8_t key[KEY_SIZE];  /* who runs it; zeroes: nobody known */
	char words[WORDS_SIZE]; /* why it doesn't answer */
};

struct name_servers {
	uint64_t asked;
	int64_t ask_ms;
	int64_t seen_ms; /* the last answer that names servers; 0: none since the start */
	int64_t deaf_ms; /* since when this machine's resolvers don't answer; 0: they do */
	struct name_server *list;
	unsigned count;
	char words[WORDS_SIZE]; /* why nothing is known */
	bool is_none;           /* the zones above name no name server */
	uint8_t (*publishers)[KEY_SIZE]; /* in order */
	unsigned publisher_count;
};

void name_servers_fini(struct name_servers *servers);

/* How many places answer for the pool zones, as the zones above say. */
unsigned name_servers_places(const struct name_servers *servers);
struct bytes name_servers_publishers(const struct name_servers *servers);
void name_servers_step(struct name_servers *servers, struct node *node);
bool name_servers_answered(struct name_servers *servers, struct node *node, uint64_t id, bool ok, struct bytes data);
