/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * What `meshctl trace` looks for. Each of its sources lists the matches as JSON objects, which
 * doc/meshctl.schema.json describes.
 */
#pragma once

#include "cli/common/cli.h"
#include "proto/wire/queued_message.h"

enum search_kind {
	SEARCH_FRAGMENT, /* part of an address or of a sender's name; "" matches everything */
	SEARCH_DOMAIN,   /* a word with a dot: a domain and its subdomains, or a local part */
	SEARCH_ADDRESS,  /* a whole address, or "@DOMAIN" */
};

enum { SEARCH_FOLDED_SIZE = 1024 }; /* decomposition makes text longer */

struct search {
	char text[QUEUED_ADDRESS_SIZE];    /* as typed, without angle brackets */
	char address[QUEUED_ADDRESS_SIZE]; /* as from queue_read_address(); "" for a fragment */
	char folded[SEARCH_FOLDED_SIZE];   /* `text` without case or accents */
	enum search_kind kind;
	time_t since;
};

/* Reads the argument and --since. Prints an error if they are invalid. */
bool search_read(const struct cli *cli, struct search *out);

/* Tests an envelope address, or the address in a From header. */
bool search_matches_address(const struct search *search, const char *address);

/* Tests the display name in a From header, ignoring case, accents and the order of words. */
bool search_matches_name(const struct search *search, const char *name);

/* Tests a Message-ID, a queue ID or a quarantine ID. These match only in full. */
bool search_matches_id(const struct search *search, const char *id);

/* Returns true for the recipient of one of meshd's own tests, which `trace` leaves out. */
bool is_test_message(const char *recipient);
