/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * large-community FILE MEMBERS: writes a state DB for a member of a large community.
 *
 * One member in twenty is a direct friend and relays for up to 19 others. Prints the matching `friends` file.
 */
#include <err.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>

#include "proto/util/buffer.h"
#include "proto/wire/card.h"
#include "store/state/state_db.h"

enum { MEMBERS_PER_RELAY = 19, CARD_SEQ = 1000, MESHD_PORT = 10655, FIRST_PUBLIC_HOST = 100 };

struct key_pair {
	uint8_t key[KEY_SIZE], secret[crypto_sign_SECRETKEYBYTES];
};

static int compare_keys(const void *a, const void *b)
{
	return memcmp(a, b, KEY_SIZE);
}

/* Fills in the key, seq and a unique VPN address, then signs and saves `card`. */
static void save_card(struct state_db *db, const struct key_pair *author, struct card *card)
{
	static unsigned count;
	char name[sizeof "card " + KEY_TEXT_LENGTH];
	uint8_t *document;
	size_t length;

	count++;
	card->key = author->key;
	card->seq = CARD_SEQ;
	card->vpn.address =
	        (struct address){ADDRESS_V4_BYTES, {10, 67, (uint8_t)(count >> 8), (uint8_t)count}};
	card->vpn.port = MESHD_PORT;
	if (card_sign(card, author->secret, &document, &length) != RESULT_OK)
		errx(EXIT_FAILURE, "cannot sign a card");
	snprintf(name, sizeof name, "card %s", key_text(author->key).text);
	state_db_put(db, name, bytes_of(document, length));
	free(document);
}

static void add_relay(struct state_db *db, unsigned number, unsigned member_count)
{
	struct key_pair relay, members[MEMBERS_PER_RELAY];
	uint8_t friends[MEMBERS_PER_RELAY][KEY_SIZE] = {{0}}, serves[MEMBERS_PER_RELAY][KEY16_SIZE] = {{0}};
	struct card relay_card = {
	        .public4 = {ADDRESS_V4_BYTES, {203, 0, 113, (uint8_t)(FIRST_PUBLIC_HOST + number)}},
	        .relays = true,
	        .friends = bytes_of(friends, member_count * sizeof *friends),
	        .serves = bytes_of(serves, member_count * sizeof *serves),
	};

	crypto_sign_keypair(relay.key, relay.secret);
	for (unsigned i = 0; i < member_count; i++)
		crypto_sign_keypair(members[i].key, members[i].secret);
	qsort(members, member_count, sizeof *members, compare_keys); /* lists in cards are sorted */
	for (unsigned i = 0; i < member_count; i++) {
		struct card card = {.friends = bytes_of(relay.key, KEY_SIZE),
		        .selected = bytes_of(relay.key, KEY16_SIZE)};

		memcpy(friends[i], members[i].key, KEY_SIZE);
		memcpy(serves[i], members[i].key, KEY16_SIZE);
		snprintf(card.name, sizeof card.name, "member%u_%u", number, i);
		save_card(db, &members[i], &card);
	}
	snprintf(relay_card.name, sizeof relay_card.name, "relay%u", number);
	save_card(db, &relay, &relay_card);
	printf("%s %s %s\n", relay_card.name, key_text(relay.key).text,
	        address_text(&relay_card.vpn.address).text);
}

int main(int argc, char **argv)
{
	unsigned remaining = argc == 3 ? (unsigned)strtoul(argv[2], NULL, 10) : 0;
	struct state_db *db;

	if (remaining == 0 || sodium_init() < 0)
		errx(EXIT_FAILURE, "usage: large-community FILE MEMBERS");
	db = state_db_create(argv[1]);
	for (unsigned number = 0; remaining > 0; number++) {
		unsigned member_count = remaining > MEMBERS_PER_RELAY ? MEMBERS_PER_RELAY : remaining - 1;

		add_relay(db, number, member_count);
		remaining -= 1 + member_count;
	}
	if (!state_db_flush(db))
		errx(EXIT_FAILURE, "cannot write %s", argv[1]);
	state_db_close(db);
	return EXIT_SUCCESS;
}
