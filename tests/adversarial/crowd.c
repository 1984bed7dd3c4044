/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * crowd KEY_FILE FROM TO SHAMS: a friend who brings a crowd. With the friend's key it opens a session from
 * the address FROM to the meshd at TO, and one for each of so many members that it has invented. All relay,
 * at addresses where nobody answers. Each second it prints how many sessions are up, and for how many there
 * was no room. Who isn't known yet comes again. When each has its answer, the friend tells without end which
 * cards it has.
 */
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <time.h>
#include <unistd.h>

#include "agent/net/sockaddr.h"
#include "proto/peer/session.h"
#include "proto/util/sorted.h"

enum { SHAMS_MAX = 250, PORT = 10655 };

static struct somebody {
	uint8_t key[KEY_SIZE], secret[64];
	struct identity identity;
	struct session session;
	int fd; /* 0: none */
	bool is_up, has_no_room;
	uint8_t *card;
	size_t card_length;
} all[1 + SHAMS_MAX]; /* the friend is the first */
static unsigned count;

static void make(struct somebody *one, const uint8_t seed[32])
{
	uint8_t drawn[KEY_SIZE];

	crypto_sign_seed_keypair(one->key, one->secret, seed);
	randombytes_buf(drawn, sizeof drawn);
	identity_init(&one->identity, one->secret, drawn);
}

/* The friend's card names the crowd and the victim, the others' cards name the friend. */
static void make_card(struct somebody *one, const struct address *from, const uint8_t victim[KEY_SIZE])
{
	static uint8_t friends[1 + SHAMS_MAX][KEY_SIZE];
	unsigned number = (unsigned)(one - all), friend_count = 1;
	struct card card = {.key = one->key,
	        .seq = (uint64_t)time(NULL) * 1000,
	        .vpn = {*from, PORT},
	        .relays = true,
	        .offers_outbound = true,
	        .public4 = {ADDRESS_V4_BYTES, {203, 0, 113, (uint8_t)(number == 0 ? 33 : 255 - number)}},
	        .serves = bytes_of(all[0].key, KEY16_SIZE)};

	memcpy(friends[0], number == 0 ? victim : all[0].key, KEY_SIZE);
	for (unsigned i = 1; i < count && number == 0; i++)
		memcpy(friends[friend_count++], all[i].key, KEY_SIZE);
	sorted_sort(friends, friend_count, KEY_SIZE, by_key);
	card.friends = bytes_of(friends, friend_count * (size_t)KEY_SIZE);
	snprintf(card.name, sizeof card.name, "%s%u", number == 0 ? "mar" : "sham", number);
	if (card_sign(&card, one->secret, &one->card, &one->card_length) != RESULT_OK)
		exit(1);
}

static void say(struct somebody *one, const struct message *message)
{
	struct writer w = {.max = MESSAGE_SIZE_MAX};

	message_write(&w, message);
	session_send(&one->session, writer_bytes(&w));
	writer_fini(&w);
}

/* Cards that they ask for. */
static void give(struct somebody *to, struct bytes list)
{
	struct cursor cursor = cursor_of(list);
	struct have_entry entry;

	while (have_next(&cursor, &entry)) {
		struct message message = {.type = MESSAGE_CARD, .key = entry.key};

		for (unsigned i = 0; i < count; i++) {
			if (memcmp(all[i].key, entry.key, KEY_SIZE) == 0)
				message.document = bytes_of(all[i].card, all[i].card_length);
		}
		say(to, &message);
	}
}

static void end(struct somebody *one)
{
	session_fini(&one->session);
	close(one->fd);
	one->fd = 0;
	one->is_up = false;
}

static void hear(struct somebody *one, const struct address *from)
{
	static uint8_t input[65536];
	ssize_t length = read(one->fd, input, sizeof input);
	struct bytes bytes;
	struct message message;

	if (length == 0 || (length < 0 && errno != EAGAIN)) {
		end(one);
		return;
	}
	session_feed(&one->session, bytes_of(input, length > 0 ? (size_t)length : 0));
	for (;;) {
		bool was_up = one->session.state == SESSION_AUTHENTICATED;

		if (session_next(&one->session, &one->identity, &bytes) != RESULT_OK) {
			end(one);
			return;
		}
		if (!was_up && one->session.state == SESSION_AUTHENTICATED) {
			for (unsigned i = 0; i < count && all[count - 1].card == NULL; i++)
				make_card(&all[i], from, one->session.peer_key);
			continue;
		}
		if (bytes.length == 0 || message_read(bytes, &message) != RESULT_OK)
			return;
		if (message.type == MESSAGE_WANT)
			give(one, message.list);
		one->has_no_room |= message.type == MESSAGE_REFUSE;
		if (message.type == MESSAGE_PING) {
			const struct have_entry entry = {
			        .key = all[0].key, .seq = (uint64_t)time(NULL) * 1000};

			one->is_up = true;
			say(one, &(struct message){.type = MESSAGE_PING});
			say(one, &(struct message){.type = MESSAGE_HAVE, .entries = &entry, .count = 1});
		}
	}
}

/* All that is there to be sent; false: the other side takes no more now. */
static bool flush(struct somebody *one)
{
	struct writer *output = &one->session.output;
	ssize_t sent = output->length == 0 ? 0 : write(one->fd, output->data, output->length);

	if (sent > 0) {
		output->length -= (size_t)sent;
		memmove(output->data, output->data + sent, output->length);
	}
	return output->length == 0;
}

static void open_session(struct somebody *one, const struct address *from, const struct address *to)
{
	uint8_t ephemeral[KEY_SIZE];

	one->fd = sockaddr_connect(from, to, PORT, 5);
	if (one->fd <= 0)
		exit(2);
	fcntl(one->fd, F_SETFL, O_NONBLOCK);
	randombytes_buf(ephemeral, sizeof ephemeral);
	session_init(&one->session, true, &one->identity, ephemeral);
}

int main(int argument_count, char **arguments)
{
	struct address from, to;
	uint8_t seed[32];
	char hex[65] = "";
	FILE *file = argument_count == 5 ? fopen(arguments[1], "r") : NULL;
	time_t told = 0;
	struct have_entry list[LIST_ENTRIES_MAX];

	if (file == NULL || sodium_init() < 0 || fread(hex, 1, 64, file) != 64 ||
	        sodium_hex2bin(seed, 32, hex, 64, NULL, NULL, NULL) != 0 ||
	        address_parse(arguments[2], strlen(arguments[2]), &from) != RESULT_OK ||
	        address_parse(arguments[3], strlen(arguments[3]), &to) != RESULT_OK)
		return 1;
	count = 1 + (unsigned)atoi(arguments[4]);
	setvbuf(stdout, NULL, _IOLBF, 0);
	for (unsigned i = 0; i < count; i++) {
		make(&all[i], seed);
		crypto_generichash(seed, sizeof seed, seed, sizeof seed, NULL, 0);
	}
	open_session(&all[0], &from, &to);
	for (unsigned i = 0; i < LIST_ENTRIES_MAX; i++)
		list[i] = (struct have_entry){.key = all[i % count].key, .seq = 1};
	for (;;) {
		struct pollfd polls[1 + SHAMS_MAX] = {{0}};
		unsigned up = 0, without_room = 0;
		struct somebody *next = NULL;
		bool is_flood;

		for (unsigned i = 0; i < count; i++) {
			polls[i] = (struct pollfd){.fd = all[i].fd > 0 ? all[i].fd : -1, .events = POLLIN};
			if (all[i].fd > 0 && !flush(&all[i]))
				polls[i].events |= POLLOUT;
			up += all[i].is_up;
			without_room += all[i].has_no_room;
			if (all[i].fd == 0 && !all[i].has_no_room)
				next = &all[i];
		}
		if (told != time(NULL)) {
			printf("%u are up, no room for %u\n", up, without_room);
			told = time(NULL);
			/* One a second is as many as an address may open. */
			if (next != NULL && all[0].is_up)
				open_session(next, &from, &to);
		}
		is_flood = up + without_room == count && all[0].is_up;
		poll(polls, count, is_flood ? 0 : 100);
		for (unsigned i = 0; i < count; i++) {
			if (all[i].fd > 0 && polls[i].revents != 0)
				hear(&all[i], &from);
		}
		if (is_flood && all[0].session.output.length == 0) {
			say(&all[0],
			        &(struct message){
			                .type = MESSAGE_HAVE, .entries = list, .count = LIST_ENTRIES_MAX});
			flush(&all[0]);
		}
	}
}
