/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "tests/unit/support/unit.h"

#include <stdio.h>
#include <stdlib.h>

#include "proto/ingress/rescue_server.h"
#include "proto/util/alloc.h"

#define ENVELOPE(id, user)                                                                                   \
	"XFORWARD IDENT=" id "\r\nMAIL FROM:<x@out.test>\r\nRCPT TO:<" user "@luz.test>\r\n"
#define MESSAGE "DATA\r\nSubject: x\r\n.\r\n"

static const uint8_t ana[KEY_SIZE] = {1}, rosa[KEY_SIZE] = {2};
static const struct domain_name claimed = {"luz.test"};
static const struct friend friends[] = {{.key = {1}, .endpoint.address = {ADDRESS_V4_BYTES, {10, 0, 0, 1}}},
        {.key = {2}, .endpoint.address = {ADDRESS_V4_BYTES, {10, 0, 0, 2}}}};
static const struct blocked blocked = {.key = {2}};
static const struct settings settings = {.domains = &claimed,
        .domain_count = 1,
        .friends = friends,
        .friend_count = 2,
        .blocked = &blocked,
        .blocked_count = 1};

static struct rescue_server rescue_server;
static char last_reply[400];
static unsigned copy_count;

static int set_up(void **state)
{
	(void)state;
	free(rescue_server.digests);
	free(rescue_server.relays);
	rescue_server = (struct rescue_server){.settings = NULL};
	rescue_server.settings = &settings;
	copy_count = 0;
	return 0;
}

/* Returns the code of the last reply. */
static int feed(struct rescue_server_session *session, int64_t now_ms, struct bytes input)
{
	struct rescue_server_step step = {.is_closed = false};

	while (input.length > 0 && !step.is_closed) {
		step = rescue_server_step(session, now_ms, &input);
		copy_count += step.copy != NULL;
		if (step.reply != NULL)
			snprintf(last_reply, sizeof last_reply, "%s", step.reply);
	}
	return (int)strtol(last_reply, NULL, 10);
}

/* Runs `commands` in a new session. Returns the last reply code. */
static int run_session(const uint8_t relay[KEY_SIZE], int64_t now_ms, const char *commands)
{
	struct rescue_server_session *session = rescue_server_open(&rescue_server, relay);
	int code;

	feed(session, now_ms, text_bytes("EHLO relay\r\n"));
	code = feed(session, now_ms, text_bytes(commands));
	rescue_server_close(session);
	return code;
}

/* SPEC 9.12 */
static void reports_home_up_twice_per_relay_then_down(void **state)
{
	(void)state;
	assert_int_equal(run_session(ana, 1000, "NOOP\r\n"), 250);
	assert_int_equal(run_session(ana, 25999, "NOOP\r\n"), 250);
	assert_int_equal(run_session(ana, 26000, "NOOP\r\n"), 421);
	assert_int_equal(run_session(ana, 90000, "NOOP\r\n"), 250);
	assert_int_equal(run_session(ana, 114999, "NOOP\r\n"), 250);
	assert_int_equal(run_session(ana, 115000, "NOOP\r\n"), 421);
	assert_int_equal(run_session(ana, 116000, "NOOP\r\n"), 421);
	assert_int_equal(run_session(rosa, 116000, "NOOP\r\n"), 250);
}

/* SPEC 9.12 */
static void live_mail_is_queued_and_canaries_are_deferred(void **state)
{
	(void)state;
	assert_int_equal(run_session(ana, 0, "XFORWARD SOURCE=LIVE\r\n" ENVELOPE("1", "luz")), 421);
	assert_int_equal(
	        run_session(ana, 0, "XFORWARD SOURCE=LIVE\r\n" ENVELOPE("1", "mesh-canary") "DATA\r\n"), 421);
	assert_int_equal(run_session(ana, 0, ENVELOPE("1", "mesh-canary") "DATA\r\n"), 451);
	assert_int_equal(run_session(ana, 0, "MAIL FROM:<>\r\nRCPT TO:<luz@other.test>\r\n"), 451);
	assert_int_equal(copy_count, 0);
}

static void advertises_xforward_ident_but_not_size(void **state)
{
	(void)state;
	run_session(ana, 0, "");
	assert_non_null(strstr(last_reply, "XFORWARD ADDR HELO IDENT\r\n"));
	assert_null(strstr(last_reply, "SIZE"));
}

static void queue_id_is_scoped_to_relay_client_and_envelope(void **state)
{
	(void)state;
	assert_int_equal(run_session(ana, 0, ENVELOPE("1", "luz") MESSAGE), 451);
	assert_int_equal(copy_count, 1);
	assert_int_equal(run_session(ana, 0, ENVELOPE("1", "luz")), 451);
	assert_int_equal(run_session(ana, 0, ENVELOPE("2", "luz")), 250);
	assert_int_equal(run_session(ana, 0, ENVELOPE("1", "pepe")), 250);
	assert_int_equal(run_session(rosa, 0, ENVELOPE("1", "luz")), 250);
	assert_int_equal(run_session(ana, 0, ENVELOPE("1 ADDR=203.0.113.7", "luz")), 250);
	assert_int_equal(
	        run_session(ana, 0, "XFORWARD IDENT=1\r\nMAIL FROM:<>\r\nRCPT TO:<luz@luz.test>\r\n"), 250);
}

static void deduplicates_by_content_without_queue_id(void **state)
{
	(void)state;
	run_session(ana, 0, ENVELOPE("[UNAVAILABLE]", "luz") MESSAGE ENVELOPE("", "luz") MESSAGE);
	assert_int_equal(copy_count, 1);
	run_session(ana, 0,
	        ENVELOPE("[UNAVAILABLE]", "luz") "DATA\r\nSubject: y\r\n.\r\n" ENVELOPE("", "pepe") MESSAGE);
	assert_int_equal(copy_count, 3);
}

static void interrupted_message_is_copied_on_retry(void **state)
{
	(void)state;
	assert_int_equal(run_session(ana, 0, ENVELOPE("1", "luz") "DATA\r\nSubject: x\r\n"), 354);
	assert_int_equal(run_session(ana, 0, ENVELOPE("1", "luz")), 250);
	assert_int_equal(copy_count, 0);
}

static void oversized_message_is_not_partially_copied(void **state)
{
	enum { MIB = 1024 * 1024 };
	struct rescue_server_session *session = rescue_server_open(&rescue_server, ana);
	uint8_t *text = memset(allocate(MIB, 1), 'x', MIB);

	(void)state;
	feed(session, 0, text_bytes("EHLO relay\r\n" ENVELOPE("1", "luz") "DATA\r\n"));
	for (unsigned i = 0; i < COPY_SIZE_MAX / MIB; i++)
		feed(session, 0, bytes_of(text, MIB));
	assert_int_equal(feed(session, 0, text_bytes("\r\n.\r\n")), 451);
	assert_int_equal(copy_count, 0);
	feed(session, 0, text_bytes(ENVELOPE("1", "luz") MESSAGE));
	assert_int_equal(copy_count, 1);
	rescue_server_close(session);
	free(text);
}

static void finds_friend_by_address_unless_blocked(void **state)
{
	(void)state;
	assert_ptr_equal(rescue_server_find_friend(&settings, &friends[0].endpoint.address), &friends[0]);
	assert_null(rescue_server_find_friend(&settings, &friends[1].endpoint.address));
	assert_null(rescue_server_find_friend(&settings, &(struct address){ADDRESS_V4_BYTES, {10, 0, 0, 3}}));
}

UNIT_MAIN(cmocka_unit_test_setup(reports_home_up_twice_per_relay_then_down, set_up),
        cmocka_unit_test_setup(live_mail_is_queued_and_canaries_are_deferred, set_up),
        cmocka_unit_test_setup(advertises_xforward_ident_but_not_size, set_up),
        cmocka_unit_test_setup(queue_id_is_scoped_to_relay_client_and_envelope, set_up),
        cmocka_unit_test_setup(deduplicates_by_content_without_queue_id, set_up),
        cmocka_unit_test_setup(interrupted_message_is_copied_on_retry, set_up),
        cmocka_unit_test_setup(oversized_message_is_not_partially_copied, set_up),
        cmocka_unit_test_setup(finds_friend_by_address_unless_blocked, set_up))
