/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * crowd FILE: a large community, as a node remembers it that has known it before. FRIENDS relay, and each
 * serves OTHERS who have chosen it. FILE is what meshd keeps; the friends' lines for the operator's file are
 * printed.
 */
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "proto/wire/card.h"
#include "proto/wire/writer.h"
#include "store/state_db.h"

enum { FRIENDS = 50, OTHERS = 19, SEQ = 1000 };

struct person {
	uint8_t key[KEY_SIZE], secret[64];
};

static int compare(const void *a, const void *b)
{
	return memcmp(a, b, KEY_SIZE);
}

static void tell(struct state_db *keep, const struct person *person, struct card *card, unsigned number)
{
	char name[KEY_TEXT_BYTES + 8];
	uint8_t *document;
	size_t length;

	card->key = person->key;
	card->seq = SEQ;
	card->vpn = (struct endpoint){
	        {ADDRESS_V4_BYTES, {10, 67, (uint8_t)(number >> 8), (uint8_t)number}}, 10655};
	snprintf(name, sizeof name, "card %s", key_text(person->key).text);
	if (card_sign(card, person->secret, &document, &length) != RESULT_OK)
		exit(1);
	state_db_put(keep, name, bytes_of(document, length));
	free(document);
}

int main(int count, char **arguments)
{
	struct state_db *keep = count == 2 && sodium_init() >= 0 ? state_db_create(arguments[1]) : NULL;
	unsigned number = 0;

	if (keep == NULL)
		return 1;
	for (unsigned i = 0; i < FRIENDS; i++) {
		static struct person people[OTHERS + 1];
		uint8_t friends[OTHERS][KEY_SIZE], serves[OTHERS][KEY16_SIZE];
		struct card friend = {
		        .public4 = {ADDRESS_V4_BYTES, {203, 0, 113, (uint8_t)(100 + i)}}, .relays = true};

		for (unsigned k = 0; k <= OTHERS; k++)
			crypto_sign_keypair(people[k].key, people[k].secret);
		qsort(people + 1, OTHERS, sizeof *people, compare);
		for (unsigned k = 0; k < OTHERS; k++) {
			struct card other = {.friends = bytes_of(people[0].key, KEY_SIZE),
			        .selected = bytes_of(people[0].key, KEY16_SIZE)};

			memcpy(friends[k], people[k + 1].key, KEY_SIZE);
			memcpy(serves[k], people[k + 1].key, KEY16_SIZE);
			snprintf(other.name, sizeof other.name, "other%u", number);
			tell(keep, &people[k + 1], &other, ++number);
		}
		friend.friends = bytes_of(friends, sizeof friends);
		friend.serves = bytes_of(serves, sizeof serves);
		snprintf(friend.name, sizeof friend.name, "friend%u", i);
		tell(keep, &people[0], &friend, ++number);
		printf("%s %s %s\n", friend.name, key_text(people[0].key).text,
		        address_text(&friend.vpn.address).text);
	}
	if (!state_db_flush(keep))
		return 1;
	state_db_close(keep);
	return 0;
}
