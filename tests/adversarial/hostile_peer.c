/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * A member that opens one session and misbehaves in it, until it is killed or the session is closed.
 *
 *     hostile-peer KEY_FILE FROM TO sybil COUNT    introduces COUNT invented members, all of them relays
 *     hostile-peer KEY_FILE FROM TO flood          sends full HAVE lists as fast as they are read
 *
 * FROM and TO are VPN addresses. Prints "accepted" or "refused" when the other side has decided.
 */
#include <err.h>
#include <fcntl.h>
#include <poll.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <time.h>
#include <unistd.h>

#include "agent/jobs/blocking_io.h"
#include "agent/net/sockaddr.h"
#include "proto/peer/session.h"
#include "proto/util/sorted.h"

enum {
	MESHD_PORT = 10655,
	IO_TIMEOUT_S = 600,
	INVENTED_MAX = 150, /* their public addresses start at 203.0.113.100, an unused range */
	INVENTED_FIRST_HOST = 100,
	SELECTED_COUNT = 2, /* invented relays that the hostile member selects for itself */
	RESEND_INTERVAL_S = 2,
};

struct actor {
	uint8_t key[KEY_SIZE], secret[crypto_sign_SECRETKEYBYTES];
	uint64_t seq;
	uint8_t *card, *beacon;
	size_t card_length, beacon_length;
};

static struct actor actors[1 + INVENTED_MAX]; /* the real member, then the invented ones */
static unsigned actor_count = 1;
static struct identity identity;
static struct session session;
static int socket_fd;

/* --- the session --- */

static void flush_output(void)
{
	size_t sent = 0;

	while (sent < session.output.length) {
		ssize_t length = write(socket_fd, session.output.data + sent, session.output.length - sent);

		if (length <= 0)
			err(1, "write");
		sent += (size_t)length;
	}
	session.output.length = 0;
}

static void send_message(const struct message *message)
{
	struct buffer writer = {.max = MESSAGE_SIZE_MAX};

	message_write(&writer, message);
	if (session_send(&session, buffer_bytes(&writer)) != RESULT_OK)
		errx(1, "cannot encrypt a message");
	flush_output();
	buffer_fini(&writer);
}

/* Returns the next message, valid until the next call, or false if no bytes arrive within timeout_ms. */
static bool receive(struct message *message, int timeout_ms)
{
	for (;;) {
		enum session_state state = session.state;
		uint8_t input[16384];
		struct bytes encoded;
		ssize_t length;

		if (session_next(&session, &identity, &encoded) != RESULT_OK)
			errx(1, "the session has failed");
		flush_output();
		if (encoded.length > 0 && message_read(encoded, message) == RESULT_OK)
			return true;
		if (encoded.length > 0 || session.state != state)
			continue;
		if (poll(&(struct pollfd){.fd = socket_fd, .events = POLLIN}, 1, timeout_ms) <= 0)
			return false;
		length = read(socket_fd, input, sizeof input);
		if (length <= 0 || session_feed(&session, bytes_of(input, (size_t)length)) != RESULT_OK)
			errx(1, "the session was closed");
	}
}

/* Connects as actors[0]. Returns whether the other side accepts the session (SPEC 5.5). */
static bool open_session(const struct address *from, const struct address *to)
{
	uint8_t session_secret[KEY_SIZE], ephemeral[KEY_SIZE];
	struct message verdict;

	socket_fd = blocking_connect(SOCK_STREAM, from, &(struct endpoint){*to, MESHD_PORT},
	        blocking_now_ms() + IO_TIMEOUT_S * INT64_C(1000));
	if (socket_fd < 0 || fcntl(socket_fd, F_SETFL, 0) != 0) /* clears O_NONBLOCK */
		err(1, "connect");
	randombytes_buf(session_secret, sizeof session_secret);
	randombytes_buf(ephemeral, sizeof ephemeral);
	identity_init(&identity, actors[0].secret, session_secret);
	if (session_init(&session, true, &identity, ephemeral) != RESULT_OK)
		errx(1, "cannot start a session");
	return receive(&verdict, IO_TIMEOUT_S * 1000) && verdict.type == MESSAGE_PING;
}

/* --- sybil --- */

static void sign_documents(struct actor *actor, struct card *card)
{
	struct beacon beacon = {.key = actor->key, .mail_up = true};

	actor->seq = ((uint64_t)time(NULL) + 1) * 1000; /* newer than the real member's last ones */
	card->key = actor->key;
	card->seq = beacon.seq = actor->seq;
	if (card_sign(card, actor->secret, &actor->card, &actor->card_length) != RESULT_OK ||
	        beacon_sign(&beacon, actor->secret, &actor->beacon, &actor->beacon_length) != RESULT_OK)
		errx(1, "cannot sign");
}

/* Signs cards that make every invented member a friend and relay of the real one. */
static void invent_members(unsigned count, const struct address *vpn_address)
{
	uint8_t friends[1 + INVENTED_MAX][KEY_SIZE], selected[SELECTED_COUNT][KEY16_SIZE];
	struct card own = {.name = "sybil", .vpn = {*vpn_address, MESHD_PORT}};

	memcpy(friends[0], session.peer_key, KEY_SIZE);
	for (; actor_count <= count; actor_count++) {
		struct actor *actor = &actors[actor_count];
		uint8_t host = (uint8_t)(INVENTED_FIRST_HOST + actor_count - 1);
		struct card card = {
		        .vpn = own.vpn,
		        .public4 = {ADDRESS_V4_BYTES, {203, 0, 113, host}},
		        .relays = true,
		        .offers_outbound = true,
		        .friends = bytes_of(actors[0].key, KEY_SIZE),
		        .serves = bytes_of(actors[0].key, KEY16_SIZE),
		};

		crypto_sign_keypair(actor->key, actor->secret);
		snprintf(card.name, sizeof card.name, "invented%u", actor_count);
		sign_documents(actor, &card);
		memcpy(friends[actor_count], actor->key, KEY_SIZE);
	}
	sorted_sort(friends + 1, count, KEY_SIZE, by_key);
	for (unsigned i = 0; i < SELECTED_COUNT; i++)
		memcpy(selected[i], friends[1 + i], KEY16_SIZE);
	sorted_sort(friends, actor_count, KEY_SIZE, by_key);
	own.friends = bytes_of(friends, actor_count * (size_t)KEY_SIZE);
	own.selected = bytes_of(selected, sizeof selected);
	sign_documents(&actors[0], &own);
}

/* Answers each entry of a WANT with a card, or with an empty one (SPEC 6.3). */
static void serve_want(struct bytes list)
{
	struct cursor cursor = cursor_of(list);
	struct have_entry entry;

	while (message_next_entry(MESSAGE_HAVE, &cursor, &entry)) {
		struct message message = {.type = MESSAGE_CARD, .key = entry.key};

		for (unsigned i = 0; i < actor_count; i++) {
			if (memcmp(actors[i].key, entry.key, KEY_SIZE) == 0)
				message.document = bytes_of(actors[i].card, actors[i].card_length);
		}
		send_message(&message);
	}
}

/* Keeps resending all cards and beacons, because the peer rate-limits them. */
static _Noreturn void gossip_invented_members(void)
{
	struct have_entry entries[1 + INVENTED_MAX];
	struct message message;

	for (unsigned i = 0; i < actor_count; i++)
		entries[i] = (struct have_entry){.key = actors[i].key, .version.seq = actors[i].seq};
	for (;;) {
		time_t resend_s = time(NULL) + RESEND_INTERVAL_S;

		send_message(
		        &(struct message){.type = MESSAGE_HAVE, .entries = entries, .count = actor_count});
		while (time(NULL) < resend_s) {
			if (receive(&message, 1000) && message.type == MESSAGE_WANT)
				serve_want(message.list);
		}
		for (unsigned i = 0; i < actor_count; i++) {
			struct bytes beacon = bytes_of(actors[i].beacon, actors[i].beacon_length);

			send_message(&(struct message){.type = MESSAGE_BEACON, .document = beacon});
		}
	}
}

/* --- flood --- */

static _Noreturn void flood(void)
{
	struct have_entry entries[LIST_ENTRIES_MAX];
	const struct message have = {.type = MESSAGE_HAVE, .entries = entries, .count = LIST_ENTRIES_MAX};
	struct message ignored;

	for (unsigned i = 0; i < LIST_ENTRIES_MAX; i++)
		entries[i] = (struct have_entry){.key = actors[0].key, .version.seq = 1};
	for (;;) {
		send_message(&have);
		receive(&ignored, 0);
	}
}

/* --- main --- */

static void read_key(const char *path, struct actor *actor)
{
	uint8_t seed[crypto_sign_SEEDBYTES];
	char hex[2 * sizeof seed];
	FILE *file = fopen(path, "r");

	if (file == NULL || fread(hex, sizeof hex, 1, file) != 1 ||
	        sodium_hex2bin(seed, sizeof seed, hex, sizeof hex, NULL, NULL, NULL) != 0)
		errx(2, "no key in %s", path);
	fclose(file);
	crypto_sign_seed_keypair(actor->key, actor->secret, seed);
}

int main(int argc, char **argv)
{
	struct address from, to;
	bool is_accepted;

	if (argc < 5 || sodium_init() < 0 || address_parse(argv[2], strlen(argv[2]), &from) != RESULT_OK ||
	        address_parse(argv[3], strlen(argv[3]), &to) != RESULT_OK)
		errx(2, "usage: hostile-peer KEY_FILE FROM TO sybil COUNT | flood");
	setvbuf(stdout, NULL, _IOLBF, 0);
	read_key(argv[1], &actors[0]);
	is_accepted = open_session(&from, &to);
	puts(is_accepted ? "accepted" : "refused");
	if (!is_accepted)
		return 1;
	if (strcmp(argv[4], "sybil") == 0 && argc == 6) {
		unsigned long count = strtoul(argv[5], NULL, 10);

		if (count < SELECTED_COUNT || count > INVENTED_MAX)
			errx(2, "COUNT must be %d to %d", SELECTED_COUNT, INVENTED_MAX);
		invent_members((unsigned)count, &from);
		gossip_invented_members();
	}
	if (strcmp(argv[4], "flood") == 0)
		flood();
	errx(2, "unknown action: %s", argv[4]);
}
