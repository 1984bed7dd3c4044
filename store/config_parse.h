/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The four files in which an operator decides, as text: meshd.conf, friends, domains and denied. meshd reads
 *them, meshctl edits them; this is the one reader. A line is an entry; "#" begins a comment. Pure.
 *
 *	meshd.conf	SETTING VALUE		see the table in files.c
 *	friends		NAME KEY ADDRESS [PORT]
 *	domains		DOMAIN			its mailboxes are at this node's home
 *			DOMAIN from NAME	hers, though public DNS doesn't know it
 *	denied		KEY NAME [YYYY-MM-DD [released]]	released: what waited for him is handed on
 */
#pragma once

#include "proto/settings.h"

enum file { FILE_CONF, FILE_FRIENDS, FILE_DOMAINS, FILE_DENIED, FILES };
extern const char *const file_names[FILES];

/* For people: "friends, line 3: KEY: it is cut" */
struct fault {
	enum file file;
	unsigned line;    /* 0: the file as a whole */
	char text[512];   /* what is wrong, and what was expected */
	char remedy[256]; /* what is to be done; "": the text says it */
};

/* In meshd.conf, and the script in cli/scripts/, they have these names. */
/* Those before RELAY_SERVERS can be relays, the others only homes. */
enum mta {
	MAIL_SERVER_POSTFIX,
	MAIL_SERVER_EXIM,
	RELAY_SERVERS,
	MAIL_SERVER_OPENSMTPD = RELAY_SERVERS,
	MAIL_SERVER_OTHER,
	MAIL_SERVERS
};
extern const char *const mta_names[MAIL_SERVERS];

/* All that the files say. */
struct config {
	struct settings settings; /* its lists are owned here */
	enum mta mta;
	uint16_t ingress_port; /* port at which friends' mail comes in; 0: the same as everybody's */
	char alert_to[256];    /* a mailbox elsewhere; "": nowhere */
	char language[8];      /* "": as the machine's */
	struct address resolvers[3];
	unsigned resolver_count;
	struct prefix test_networks[4];
};

/* Reads the texts; one may be NULL: the file is missing, which only meshd.conf may not be. RESULT_OK, or the
 * fault. config_fini() is due in any case. */
enum result config_parse(const char *const texts[FILES], struct config *out, struct fault *fault);
void config_fini(struct config *config);

/* The name of a member as people type it: a friend's name, or a KEY, or the first 8 characters or more of one
 * of a friend. False: it is nobody's. */
bool config_find_friend(const struct config *config, const char *word, uint8_t key[KEY_SIZE]);
