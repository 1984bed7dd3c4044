/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "tests/unit/support/unit.h"

#include "proto/wire/message.h"

#define BYTES(literal) {(const uint8_t *)(literal), sizeof(literal) - 1}
#define READ(literal, out) message_read((struct bytes)BYTES(literal), out)
#define KEY "kkkkkkkkkkkkkkkkkkkkkkkkkkkkkkkk"

static const struct have_entry have = {(const uint8_t *)KEY, {7, {1}}};
static const struct queue_entry queued = {BYTES("x.y"), 2, 3, 4, BYTES("no"), 1, 451};
static const struct accept_entry deferred = {BYTES("x.y"), ACCEPT_OVER_QUOTA};
static const struct queued_message envelope = {"X", 7, "", "z@x.y", 2, {.text = "no"}, false};

/* One message of each type, with bytes written by hand from SPEC 6.1. */
static const struct {
	struct message message;
	struct bytes wire;
} vectors[] = {
        {{MESSAGE_HAVE, .entries = &have, .count = 1},
                BYTES("\x92\x01\x91\x93\xc4\x20" KEY "\x07\xc4\x08\x01\0\0\0\0\0\0\0")},
        {{MESSAGE_WANT, .count = 0}, BYTES("\x92\x02\x90")},
        {{MESSAGE_CARD, .key = (const uint8_t *)KEY}, BYTES("\x93\x03\xc4\x20" KEY "\xc4\x00")},
        {{MESSAGE_BEACON, .document = BYTES("x"), .age_ms = 256}, BYTES("\x93\x04\xc4\x01x\xcd\x01\x00")},
        {{MESSAGE_PING, .count = 0}, BYTES("\x91\x05")},
        {{MESSAGE_REFUSE, .refusal = REFUSAL_BLOCKED}, BYTES("\x92\x06\x02")},
        {{MESSAGE_QUEUE, .lifetime_s = 60, .quota_messages = 9, .quota_mib = 8, .entries = &queued,
                 .count = 1},
                BYTES("\x96\x07\x3c\x09\x08\x00\x91\x97\xa3x.y\x02\x03\x04\xa2no\x01\xcd\x01\xc3")},
        {{MESSAGE_ACCEPT_STATUS, .entries = &deferred, .count = 1}, BYTES("\x92\x08\x91\x92\xa3x.y\x06")},
        {{MESSAGE_REFRESH, .count = 0}, BYTES("\x91\x09")},
        {{MESSAGE_RECIPIENTS, .domain = BYTES("x.y"), .text = BYTES("luz\n")},
                BYTES("\x93\x0a\xa3x.y\xa4luz\n")},
        {{MESSAGE_SEEN_AT, .address = {4, {192, 0, 2, 1}}}, BYTES("\x92\x0d\xc4\x04\xc0\x00\x02\x01")},
        {{MESSAGE_ALERT_ADDRESS, .text = BYTES("z@x.y")}, BYTES("\x92\x11\xa5z@x.y")},
        {{MESSAGE_LIST_QUEUE, .query_id = 9, .text = BYTES("@x.y")}, BYTES("\x93\x12\x09\xa4@x.y")},
        {{MESSAGE_QUEUE_LIST, .query_id = 9, .total = 3, .entries = &envelope, .count = 1},
                BYTES("\x95\x13\x09\x00\x03\x91\x96\xa1X\x07\xa0\xa5z@x.y\x02\xa2no")},
        {{MESSAGE_ERROR, .text = BYTES("x")}, BYTES("\x92\x14\xa1x")},
        {{MESSAGE_QUEUE_LOSS, .lost_s = 9, .total = 7}, BYTES("\x93\x15\x09\x07")},
        {{.type = MESSAGE_FAREWELL}, BYTES("\x91\x16")},
        {{MESSAGE_EXIT_STATUS,
                 .exit = {EXIT_PORT_BLOCKED, EXIT_NAMES_OK, {4, {192, 0, 2, 1}}, {"x.y"}, {"z.y"}, true, 9, 8,
                         7, 6, {.text = "no"}, BOUNCE_HELO_UNKNOWN, 0, 0, false, 0, false}},
                BYTES("\x9c\x17\x02\x01\xc4\x04\xc0\x00\x02\x01\xa3x.y\xa3z.y\x01\x09\x08\x07\x06\xa2no")},
        {{MESSAGE_EXPIRED, .entries = &(const struct expiry_counter){"x.y", 7, 8, 9}, .count = 1},
                BYTES("\x92\x18\x91\x94\xa3x.y\x07\x08\x09")},
};

static struct bytes wire_of(enum message_type type)
{
	size_t index = 0;

	while (vectors[index].message.type != type)
		index++;
	return vectors[index].wire;
}

static void each_type_is_written_as_its_vector(void **state)
{
	(void)state;
	assert_int_equal(ARRAY_COUNT(vectors), __builtin_popcountll(MESSAGE_TYPE_BITS));
	for (size_t i = 0; i < ARRAY_COUNT(vectors); i++) {
		struct buffer buffer = {.max = MESSAGE_SIZE_MAX};

		message_write(&buffer, &vectors[i].message);
		assert_true(bytes_equal(buffer_bytes(&buffer), vectors[i].wire));
		buffer_fini(&buffer);
	}
}

static void reads_each_vector_and_rejects_truncations(void **state)
{
	struct message message;

	(void)state;
	for (enum message_type type = MESSAGE_HAVE; type < MESSAGE_TYPES; type++) {
		if (!message_type_is_known(type))
			continue;
		struct bytes wire = wire_of(type);

		assert_int_equal(message_read(wire, &message), RESULT_OK);
		assert_int_equal(message.type, type);
		assert_int_equal(message.list.length > 0, message_layouts[type].list_entry != NULL);
		for (size_t length = 0; length < wire.length; length++)
			assert_int_equal(
			        message_read(bytes_of(wire.data, length), &message), RESULT_TRUNCATED);
	}
}

static struct cursor list_of(enum message_type type)
{
	struct message message;

	assert_int_equal(message_read(wire_of(type), &message), RESULT_OK);
	return cursor_of(message.list);
}

static void lists_are_iterated(void **state)
{
	struct cursor haves = list_of(MESSAGE_HAVE), queue = list_of(MESSAGE_QUEUE);
	struct cursor statuses = list_of(MESSAGE_ACCEPT_STATUS);
	struct have_entry have_entry;
	struct queue_entry queue_entry;
	struct accept_entry accept_entry;

	(void)state;
	assert_true(message_next_entry(MESSAGE_HAVE, &haves, &have_entry));
	assert_int_equal(have_entry.version.seq, 7);
	assert_false(message_next_entry(MESSAGE_HAVE, &haves, &have_entry));
	assert_true(message_next_entry(MESSAGE_QUEUE, &queue, &queue_entry));
	assert_int_equal(queue_entry.reply_code, 451);
	assert_true(message_next_entry(MESSAGE_ACCEPT_STATUS, &statuses, &accept_entry));
	assert_int_equal(accept_entry.accept_status, ACCEPT_OVER_QUOTA);
}

/* SPEC 13.2 */
static void tolerates_later_versions(void **state)
{
	struct message message;

	(void)state;
	assert_int_equal(READ("\x92\x63\xa3new", &message), RESULT_UNKNOWN_FORMAT);
	assert_int_equal(READ("\x92\x05\xa3new", &message), RESULT_OK);
	assert_int_equal(READ("\x92\x06\x63", &message), RESULT_OK);
	assert_int_equal(message.refusal, 0);
}

static void rejects_missing_fields_and_invalid_entries(void **state)
{
	struct message message;

	(void)state;
	assert_int_equal(READ("\x91\x06\x02", &message), RESULT_MALFORMED);
	assert_int_equal(READ("\x91\x05\x00", &message), RESULT_TRAILING);
	assert_int_equal(READ("\x92\x08\x91\x92\xa3*.y\x06", &message), RESULT_BAD_NAME);
	assert_int_equal(READ("\x92\x01\xdc\x02\x01", &message), RESULT_TOO_LARGE);
}

UNIT_MAIN(T(each_type_is_written_as_its_vector), T(reads_each_vector_and_rejects_truncations),
        T(lists_are_iterated), T(tolerates_later_versions), T(rejects_missing_fields_and_invalid_entries))
