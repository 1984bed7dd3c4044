/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Both ends of a session, including tampering with the bytes in transit.
 */
#include "proto/peer/session.h"
#include "tests/unit/support/fixtures.h"
#include "tests/unit/support/unit.h"

struct end {
	struct session session;
	struct identity identity;
	struct person person;
};

static struct end initiator, responder;

static void end_init(struct end *end, char initial, bool is_initiator)
{
	uint8_t instance_secret[KEY_SIZE], ephemeral[KEY_SIZE];

	person_init(&end->person, initial, "somebody");
	randombytes_buf(instance_secret, sizeof instance_secret);
	randombytes_buf(ephemeral, sizeof ephemeral);
	identity_init(&end->identity, end->person.secret, instance_secret);
	assert_int_equal(session_init(&end->session, is_initiator, &end->identity, ephemeral), RESULT_OK);
}

static int setup(void **state)
{
	(void)state;
	end_init(&initiator, 'a', true);
	end_init(&responder, 'b', false);
	return 0;
}

static int teardown(void **state)
{
	(void)state;
	session_fini(&initiator.session);
	session_fini(&responder.session);
	return 0;
}

/* Feeds the output of `from` to `to` in chunks. Writes the start of the last message to `text` (16 bytes). */
static enum result transfer(struct end *from, struct end *to, size_t chunk_size, char *text)
{
	struct bytes bytes = buffer_bytes(&from->session.output), message;
	enum result result = RESULT_OK;

	*text = 0;
	for (size_t at = 0; at < bytes.length && result == RESULT_OK; at += chunk_size) {
		result = session_feed(&to->session,
		        bytes_of(bytes.data + at,
		                bytes.length - at < chunk_size ? bytes.length - at : chunk_size));
		while (result == RESULT_OK) {
			enum session_state before = to->session.state;

			result = session_next(&to->session, &to->identity, &message);
			if (message.length > 0)
				snprintf(text, 16, "%.*s", (int)message.length, (const char *)message.data);
			else if (to->session.state == before)
				break;
		}
	}
	buffer_fini(&from->session.output);
	from->session.output = (struct buffer){.max = 1 << 20};
	return result;
}

static void run_handshake(size_t chunk_size)
{
	char text[16];

	assert_int_equal(transfer(&initiator, &responder, chunk_size, text), RESULT_OK);
	assert_int_equal(transfer(&responder, &initiator, chunk_size, text), RESULT_OK);
	assert_int_equal(transfer(&initiator, &responder, chunk_size, text), RESULT_OK);
	assert_int_equal(initiator.session.state, SESSION_AUTHENTICATED);
	assert_int_equal(responder.session.state, SESSION_AUTHENTICATED);
}

static void authenticates_both_sides_byte_by_byte(void **state)
{
	char text[16];

	(void)state;
	run_handshake(1);
	assert_memory_equal(initiator.session.peer_key, responder.person.key, KEY_SIZE);
	assert_memory_equal(responder.session.peer_key, initiator.person.key, KEY_SIZE);
	assert_int_equal(session_send(&initiator.session, text_bytes("good day")), RESULT_OK);
	assert_int_equal(transfer(&initiator, &responder, 1, text), RESULT_OK);
	assert_string_equal(text, "good day");
}

static void reassembles_a_message_of_several_frames(void **state)
{
	static uint8_t data[100000];
	struct bytes message, bytes;

	(void)state;
	run_handshake(1000);
	randombytes_buf(data, sizeof data);
	assert_int_equal(session_send(&responder.session, bytes_of(data, sizeof data)), RESULT_OK);
	bytes = buffer_bytes(&responder.session.output);
	assert_int_equal(session_feed(&initiator.session, bytes), RESULT_OK);
	assert_int_equal(session_next(&initiator.session, &initiator.identity, &message), RESULT_OK);
	assert_int_equal(message.length, sizeof data);
	assert_memory_equal(message.data, data, sizeof data);
}

/* SPEC 5.2 */
static void rejects_a_proof_for_another_key(void **state)
{
	char text[16];

	(void)state;
	responder.identity.proof[0] ^= 1; /* same signature, different key */
	assert_int_equal(transfer(&initiator, &responder, 1000, text), RESULT_OK);
	assert_int_equal(transfer(&responder, &initiator, 1000, text), RESULT_BAD_SIGNATURE);
	assert_int_equal(initiator.session.state, SESSION_DEAD);
}

static void rejects_a_modified_frame(void **state)
{
	char text[16];

	(void)state;
	run_handshake(1000);
	assert_int_equal(session_send(&initiator.session, text_bytes("good day")), RESULT_OK);
	initiator.session.output.data[5] ^= 1;
	assert_int_equal(transfer(&initiator, &responder, 1000, text), RESULT_DECRYPT);
	assert_int_equal(responder.session.state, SESSION_DEAD);
}

static void rejects_a_replayed_frame(void **state)
{
	char text[16];
	struct buffer copy;

	(void)state;
	run_handshake(1000);
	assert_int_equal(session_send(&initiator.session, text_bytes("good day")), RESULT_OK);
	copy = (struct buffer){.max = 1000};
	buffer_append(&copy, initiator.session.output.data, initiator.session.output.length);
	assert_int_equal(transfer(&initiator, &responder, 1000, text), RESULT_OK);
	buffer_append(&initiator.session.output, copy.data, copy.length);
	assert_int_equal(transfer(&initiator, &responder, 1000, text), RESULT_DECRYPT);
	buffer_fini(&copy);
}

#define CASE(test) cmocka_unit_test_setup_teardown(test, setup, teardown)
UNIT_MAIN(CASE(authenticates_both_sides_byte_by_byte), CASE(reassembles_a_message_of_several_frames),
        CASE(rejects_a_proof_for_another_key), CASE(rejects_a_modified_frame), CASE(rejects_a_replayed_frame))
