/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Replays the files of tests/vectors (SPEC 14), which a script has made without this code.
 */
#include "tests/unit/support/unit.h"

#include "proto/peer/session.h"
#include "tests/unit/support/vectors.h"

typedef enum result decode_fn(struct bytes input);

static const char *outcome_of(enum result result)
{
	if (result == RESULT_OK)
		return "valid";
	return result == RESULT_UNKNOWN_FORMAT ? "ignored" : "invalid";
}

static void replay(const char *file_name, decode_fn *decode)
{
	FILE *file = vectors_open(file_name);
	struct vector vector;
	unsigned count = 0;

	for (; vector_next(file, &vector); count++) {
		enum result result = decode(vector_bytes(&vector));

		if (strcmp(outcome_of(result), vector.outcome) != 0)
			fail_msg("%s is %s, but the result is %s", vector.name, vector.outcome,
			        result_name(result));
	}
	fclose(file);
	assert_true(count > 1);
}

static enum result decode_card(struct bytes input)
{
	return card_decode(input, false, &(struct card){.seq = 0});
}

static enum result decode_beacon(struct bytes input)
{
	return beacon_decode(input, false, &(struct beacon){.seq = 0});
}

static enum result decode_hello(struct bytes input)
{
	return hello_read(input, &(struct hello){.features = 0});
}

static enum result decode_message(struct bytes input)
{
	return message_read(input, &(struct message){.count = 0});
}

static void cards(void **state)
{
	(void)state;
	replay("cards.txt", decode_card);
}

static void beacons(void **state)
{
	(void)state;
	replay("beacons.txt", decode_beacon);
}

static void hellos(void **state)
{
	(void)state;
	replay("hellos.txt", decode_hello);
}

static void messages(void **state)
{
	(void)state;
	replay("messages.txt", decode_message);
}

static void every_type_of_message_has_a_valid_vector(void **state)
{
	FILE *file = vectors_open("messages.txt");
	uint64_t types = 0;
	struct vector vector;
	struct message message;

	(void)state;
	while (vector_next(file, &vector)) {
		if (message_read(vector_bytes(&vector), &message) == RESULT_OK)
			types |= UINT64_C(1) << message.type;
	}
	fclose(file);
	assert_int_equal(types, hello_local(bytes_of(NULL, 0)).features);
}

/* --- The handshake, as its initiator luz --- */

static struct identity identity;
static struct session session;

static void start_as_luz(void)
{
	uint8_t seed[KEY_SIZE], key[KEY_SIZE], secret[SECRET_KEY_SIZE], static_key[KEY_SIZE],
	        ephemeral[KEY_SIZE];
	struct vector hello;

	for (size_t i = 0; i < sizeof seed; i++)
		seed[i] = (uint8_t)i;
	crypto_sign_seed_keypair(key, secret, seed);
	identity_init(&identity, secret, memset(static_key, 1, KEY_SIZE));
	vector_load("hellos.txt", "plain", &hello);
	assert_int_equal(hello_read(vector_bytes(&hello), &identity.hello), RESULT_OK);
	assert_int_equal(session_init(&session, true, &identity, memset(ephemeral, 2, KEY_SIZE)), RESULT_OK);
}

static void assert_has_sent(const char *name)
{
	struct vector vector;

	vector_load("handshake.txt", name, &vector);
	assert_true(bytes_equal(buffer_bytes(&session.output), vector_bytes(&vector)));
	session.output.length = 0;
}

static enum result receive(const char *name, struct bytes *message)
{
	struct vector vector;

	vector_load("handshake.txt", name, &vector);
	assert_int_equal(session_feed(&session, vector_bytes(&vector)), RESULT_OK);
	return session_next(&session, &identity, message);
}

static void the_handshake_has_the_bytes_of_the_vectors(void **state)
{
	struct bytes message;

	(void)state;
	start_as_luz();
	assert_has_sent("first");
	assert_int_equal(receive("second", &message), RESULT_OK);
	assert_has_sent("third");
	assert_int_equal(receive("ping", &message), RESULT_OK);
	assert_true(bytes_equal(message, text_bytes("\x91\x05")));
	session_fini(&session);
}

/* Calls `check` for each variant of the frame `name`, after luz has sent her first frame. */
static void for_each_variant(const char *name, void (*check)(const struct vector *variant))
{
	FILE *file = vectors_open("handshake.txt");
	struct vector vector;
	unsigned count = 0;

	while (vector_next(file, &vector)) {
		if (strncmp(vector.name, name, strlen(name)) != 0 || vector.name[strlen(name)] != '-')
			continue;
		start_as_luz();
		assert_has_sent("first");
		check(&vector);
		session_fini(&session);
		count++;
	}
	fclose(file);
	assert_true(count > 1);
}

static void check_second(const struct vector *variant)
{
	struct bytes message;

	assert_string_equal(outcome_of(receive(variant->name, &message)), variant->outcome);
	assert_int_equal(session.output.length, 0);
}

/* SPEC 5.2 */
static void an_invalid_second_message_gets_no_third(void **state)
{
	(void)state;
	for_each_variant("second", check_second);
}

static void check_ping(const struct vector *variant)
{
	struct bytes message;
	enum result result;

	assert_int_equal(receive("second", &message), RESULT_OK);
	result = receive(variant->name, &message);
	assert_string_equal(outcome_of(result), variant->outcome);
	assert_int_equal(bytes_equal(message, text_bytes("\x91\x05")), result == RESULT_OK);
}

/* SPEC 5.4 */
static void only_valid_frames_yield_a_message(void **state)
{
	(void)state;
	for_each_variant("ping", check_ping);
}

UNIT_MAIN(T(cards), T(beacons), T(hellos), T(messages), T(every_type_of_message_has_a_valid_vector),
        T(the_handshake_has_the_bytes_of_the_vectors), T(an_invalid_second_message_gets_no_third),
        T(only_valid_frames_yield_a_message))
