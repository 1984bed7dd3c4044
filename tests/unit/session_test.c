/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Two ends of a session, and bytes that go wrong between them.
 */
#include "proto/peer/session.h"
#include "tests/unit/fixtures.h"
#include "tests/unit/unit.h"

struct end {
	struct session session;
	struct identity identity;
	struct person person;
};

static struct end caller, callee;

static void begin(struct end *end, char letter, bool initiator)
{
	uint8_t session_secret[KEY_SIZE], ephemeral[KEY_SIZE];

	person_init(&end->person, letter, "somebody");
	randombytes_buf(session_secret, sizeof session_secret);
	randombytes_buf(ephemeral, sizeof ephemeral);
	identity_init(&end->identity, end->person.secret, session_secret);
	assert_int_equal(session_init(&end->session, initiator, &end->identity, ephemeral), RESULT_OK);
}

static int begin_both(void **state)
{
	(void)state;
	begin(&caller, 'a', true);
	begin(&callee, 'b', false);
	return 0;
}

static int end_both(void **state)
{
	(void)state;
	session_fini(&caller.session);
	session_fini(&callee.session);
	return 0;
}

/* All that `from` has written, in pieces of so many bytes; the last message that came, or an error. */
static enum result pass(struct end *from, struct end *to, size_t piece, char *text)
{
	struct bytes bytes = writer_bytes(&from->session.output), message;
	enum result result = RESULT_OK;

	*text = 0;
	for (size_t at = 0; at < bytes.length && result == RESULT_OK; at += piece) {
		result = session_feed(&to->session,
		        bytes_of(bytes.data + at, bytes.length - at < piece ? bytes.length - at : piece));
		while (result == RESULT_OK) {
			enum session_state before = to->session.state;

			result = session_next(&to->session, &to->identity, &message);
			if (message.length > 0)
				snprintf(text, 16, "%.*s", (int)message.length, (const char *)message.data);
			else if (to->session.state == before)
				break;
		}
	}
	writer_fini(&from->session.output);
	from->session.output = (struct writer){.max = 1 << 20};
	return result;
}

static void shake(size_t piece)
{
	char text[16];

	assert_int_equal(pass(&caller, &callee, piece, text), RESULT_OK);
	assert_int_equal(pass(&callee, &caller, piece, text), RESULT_OK);
	assert_int_equal(pass(&caller, &callee, piece, text), RESULT_OK);
	assert_int_equal(caller.session.state, SESSION_AUTHENTICATED);
	assert_int_equal(callee.session.state, SESSION_AUTHENTICATED);
}

static void both_know_each_other_whatever_the_pieces(void **state)
{
	char text[16];

	(void)state;
	shake(1);
	assert_memory_equal(caller.session.peer_key, callee.person.key, KEY_SIZE);
	assert_memory_equal(callee.session.peer_key, caller.person.key, KEY_SIZE);
	assert_int_equal(session_send(&caller.session, text_bytes("good day")), RESULT_OK);
	assert_int_equal(pass(&caller, &callee, 1, text), RESULT_OK);
	assert_string_equal(text, "good day");
}

static void a_long_message_comes_whole(void **state)
{
	static uint8_t data[100000];
	struct bytes message, bytes;

	(void)state;
	shake(1000);
	randombytes_buf(data, sizeof data);
	assert_int_equal(session_send(&callee.session, bytes_of(data, sizeof data)), RESULT_OK);
	bytes = writer_bytes(&callee.session.output);
	assert_int_equal(session_feed(&caller.session, bytes), RESULT_OK);
	assert_int_equal(session_next(&caller.session, &caller.identity, &message), RESULT_OK);
	assert_int_equal(message.length, sizeof data);
	assert_memory_equal(message.data, data, sizeof data);
}

static void who_has_signed_nothing_is_nobody(void **state)
{
	char text[16];

	(void)state;
	callee.identity.proof[0] ^= 1; /* somebody else's key over the same signature */
	assert_int_equal(pass(&caller, &callee, 1000, text), RESULT_OK);
	assert_int_equal(pass(&callee, &caller, 1000, text), RESULT_BAD_SIGNATURE);
	assert_int_equal(caller.session.state, SESSION_DEAD);
}

static void a_changed_byte_ends_the_session(void **state)
{
	char text[16];

	(void)state;
	shake(1000);
	assert_int_equal(session_send(&caller.session, text_bytes("good day")), RESULT_OK);
	caller.session.output.data[5] ^= 1;
	assert_int_equal(pass(&caller, &callee, 1000, text), RESULT_DECRYPT);
	assert_int_equal(callee.session.state, SESSION_DEAD);
}

static void what_is_said_twice_is_heard_once(void **state)
{
	char text[16];
	struct writer copy;

	(void)state;
	shake(1000);
	assert_int_equal(session_send(&caller.session, text_bytes("good day")), RESULT_OK);
	copy = (struct writer){.max = 1000};
	writer_raw(&copy, caller.session.output.data, caller.session.output.length);
	assert_int_equal(pass(&caller, &callee, 1000, text), RESULT_OK);
	writer_raw(&caller.session.output, copy.data, copy.length);
	assert_int_equal(pass(&caller, &callee, 1000, text), RESULT_DECRYPT);
	writer_fini(&copy);
}

#define EACH(test) cmocka_unit_test_setup_teardown(test, begin_both, end_both)
UNIT_MAIN(EACH(both_know_each_other_whatever_the_pieces), EACH(a_long_message_comes_whole),
        EACH(who_has_signed_nothing_is_nobody), EACH(a_changed_byte_ends_the_session),
        EACH(what_is_said_twice_is_heard_once))
