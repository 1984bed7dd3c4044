/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Fuzzes input from other members. Crypto is stubbed as in the simulator, and the target encrypts the input
 * itself, as a hostile member would.
 */
#include <stdlib.h>

#include "proto/peer/session.h"
#include "tests/fuzz/fuzz.h"
#include "tests/fuzz/idn.h"
#include "tests/fuzz/ingress.h"
#include "tests/fuzz/milter.h"
#include "tests/fuzz/rescue.h"
#include "tests/fuzz/smarthost.h"

enum { CHUNK_SIZE = 13 }; /* small, so that frames are split everywhere */

static const uint8_t secret[SECRET_KEY_SIZE] = {0}, instance[KEY_SIZE] = {1}, ephemeral[KEY_SIZE] = {2};

/* --- Records --- */

/* Encoding a decoded record, then decoding and encoding it again, must give the same bytes. */
static void check_round_trip(const struct schema *schema, const void *record)
{
	struct buffer first = {.max = SIZE_MAX}, second = {.max = SIZE_MAX};
	void *again = allocate(1, schema->size);
	struct reader reader;

	schema_write(&first, schema, record);
	reader_init(&reader, buffer_bytes(&first));
	schema_read(&reader, schema, again);
	INVARIANT(reader_end(&reader) == RESULT_OK);
	schema_write(&second, schema, again);
	INVARIANT(bytes_equal(buffer_bytes(&first), buffer_bytes(&second)));
	free(again);
	buffer_fini(&first);
	buffer_fini(&second);
}

static void fuzz_card(struct bytes input)
{
	struct card card;

	if (card_decode(input, true, &card) != RESULT_OK)
		return;
	INVARIANT(card.key == signed_doc_author(input) && card.seq == signed_doc_seq(input));
	INVARIANT(fuzz_is_printable(card.name, ""));
	check_round_trip(&card_schema, &card);

	struct bytes rest = card.domains;
	struct domain_name domain;

	while (domains_next_name(&rest, &domain))
		INVARIANT(fuzz_is_printable(domain.text, "") && domains_contain(card.domains, domain.text));
}

static void fuzz_beacon(struct bytes input)
{
	struct beacon beacon;

	if (beacon_decode(input, true, &beacon) != RESULT_OK)
		return;
	INVARIANT(beacon.key == signed_doc_author(input) && beacon.seq == signed_doc_seq(input));
	check_round_trip(&beacon_schema, &beacon);
}

static void fuzz_message(struct bytes input)
{
	struct message message;

	if (message_read(input, &message) != RESULT_OK || message_layouts[message.type].list_entry == NULL)
		return;
	const struct schema *schema = message_layouts[message.type].list_entry;
	struct cursor list = cursor_of(message.list);
	void *entry = allocate(1, schema->size);

	while (list_next(&list, schema, entry))
		check_round_trip(schema, entry);
	INVARIANT(list.reader.error == RESULT_OK);
	free(entry);
}

/* --- Sessions --- */

/* Feeds `bytes` in pieces. Returns the number of messages that come out, and appends them to `messages`. */
static unsigned receive(
        struct session *session, const struct identity *identity, struct bytes bytes, struct buffer *messages)
{
	unsigned count = 0;

	while (bytes.length > 0 && session_feed(session, fuzz_take(&bytes, CHUNK_SIZE)) == RESULT_OK) {
		struct bytes message;

		while (session_next(session, identity, &message) == RESULT_OK && message.length > 0) {
			buffer_append(messages, message.data, message.length);
			count++;
		}
	}
	return count;
}

static unsigned receive_frame(
        struct session *session, const struct identity *identity, struct bytes frame, struct buffer *messages)
{
	const uint8_t prefix[] = {(uint8_t)(frame.length >> 8), (uint8_t)frame.length};

	receive(session, identity, bytes_of(prefix, sizeof prefix), messages);
	return receive(session, identity, frame, messages);
}

/* A peer without keys must never complete a handshake, as initiator or responder. */
static void fuzz_first_bytes(struct bytes input)
{
	struct buffer messages = {.max = SIZE_MAX};
	struct identity identity;

	identity_init(&identity, secret, instance);
	for (unsigned is_initiator = 0; is_initiator <= 1; is_initiator++) {
		struct session session;

		INVARIANT(session_init(&session, is_initiator, &identity, ephemeral) == RESULT_OK);
		INVARIANT(receive(&session, &identity, input, &messages) == 0);
		INVARIANT(session.state != SESSION_AUTHENTICATED);
		session_fini(&session);
	}
}

/* Handshakes with `session`, sending `payload` in the third message. Returns the sending cipher. */
static struct noise_cipher run_handshake(
        struct session *session, const struct identity *identity, struct bytes payload)
{
	static uint8_t frame[NOISE_MESSAGE_MAX];
	struct buffer messages = {.max = SIZE_MAX};
	struct noise_handshake handshake;
	struct noise_cipher sending, receiving;
	size_t length;

	INVARIANT(session_init(session, false, identity, ephemeral) == RESULT_OK);
	noise_init(&handshake, true, text_bytes("correomesh"), instance, ephemeral);
	INVARIANT(noise_write(&handshake, bytes_of(NULL, 0), frame, &length) == RESULT_OK);
	receive_frame(session, identity, bytes_of(frame, length), &messages);

	struct bytes reply = buffer_bytes(&session->output);

	fuzz_take(&reply, sizeof(uint16_t));
	INVARIANT(noise_read(&handshake, reply, frame, &length) == RESULT_OK);
	INVARIANT(noise_write(&handshake, payload, frame, &length) == RESULT_OK);
	INVARIANT(receive_frame(session, identity, bytes_of(frame, length), &messages) == 0);
	noise_split(&handshake, &sending, &receiving);
	return sending;
}

/* Encrypts and sends one frame. A valid frame has a flag byte and at least one message byte. */
static void send_plaintext(struct session *session, const struct identity *identity,
        struct noise_cipher *cipher, struct bytes plaintext, struct buffer *expected)
{
	uint8_t *frame = allocate(plaintext.length + NOISE_TAG_SIZE, 1);
	struct buffer messages = {.max = SIZE_MAX};

	INVARIANT(noise_encrypt(cipher, plaintext, frame) == RESULT_OK);
	unsigned count = receive_frame(
	        session, identity, bytes_of(frame, plaintext.length + NOISE_TAG_SIZE), &messages);

	fuzz_take_byte(&plaintext);
	buffer_append(expected, plaintext.data, plaintext.length);
	if (count > 0) {
		INVARIANT(count == 1 && bytes_equal(buffer_bytes(&messages), buffer_bytes(expected)));
		expected->length = 0;
	}
	buffer_fini(&messages);
	free(frame);
}

/* Sections: a proof (empty: a valid one), a hello, and then the plaintext of each frame. */
static void fuzz_session(struct bytes input)
{
	struct bytes proof = fuzz_take_section(&input), encoded_hello = fuzz_take_section(&input);
	struct buffer payload = {.max = SIZE_MAX}, expected = {.max = SIZE_MAX};
	struct identity identity;
	struct session session;
	struct hello hello;

	identity_init(&identity, secret, instance);
	if (proof.length == 0)
		proof = bytes_of(identity.proof, PROOF_SIZE);
	buffer_append(&payload, proof.data, proof.length);
	buffer_append(&payload, encoded_hello.data, encoded_hello.length);
	struct noise_cipher cipher = run_handshake(&session, &identity, buffer_bytes(&payload));

	if (proof.data == identity.proof)
		INVARIANT((session.state == SESSION_AUTHENTICATED) ==
		          (hello_read(encoded_hello, &hello) == RESULT_OK));
	while (input.length > 0 && session.state == SESSION_AUTHENTICATED)
		send_plaintext(&session, &identity, &cipher, fuzz_take_section(&input), &expected);
	session_fini(&session);
	buffer_fini(&payload);
	buffer_fini(&expected);
}

const struct fuzz_parser fuzz_parsers[] = {
        {'c', fuzz_card},        /* a card, without signature verification */
        {'b', fuzz_beacon},      /* a beacon, without signature verification */
        {'m', fuzz_message},     /* a message, and the entries of its list */
        {'f', fuzz_first_bytes}, /* the start of a connection */
        {'h', fuzz_session},     /* proof, hello and frames, inside the encryption */
        {'i', fuzz_ingress},     /* a relay's SMTP: paths, XFORWARD, DATA, canaries; the server's replies */
        {'e', fuzz_envelope},    /* only the sender-controlled parts of a session */
        {'l', fuzz_milter},      /* milter packets from Postfix, and ingress replies */
        {'u', fuzz_idn_filter},  /* a sender's command with a Unicode domain */
        {'s', fuzz_smarthost},   /* a client of the smarthost port: STARTTLS, AUTH; an exit's replies */
        {'t', fuzz_smarthost_logged_in}, /* smarthost transactions after login */
        {'n', fuzz_rescue_server},       /* a relay's SMTP session with the rescue server */
        {'r', fuzz_rescue_report},       /* the rescue server's reports to meshctl */
        {0, NULL},
};
