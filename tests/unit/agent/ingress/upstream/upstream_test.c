/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The ingress' connection to the home's server, which the test plays: its timeouts, and what it sends.
 */
#include "tests/unit/support/unit.h"

#include <stdio.h>
#include <sys/mman.h>
#include <unistd.h>

#include "agent/ingress/upstream/upstream.h"
#include "agent/net/sockaddr.h"
#include "tests/unit/support/loop.h"
#include "tests/unit/support/scratch.h"

static struct settings settings;
static struct ingress ingress = {.settings = &settings};
static struct upstream_request request;
static struct upstream *upstream;
static int listener, server;

static void wait_ms(unsigned duration_ms)
{
	pass_ms(duration_ms);
	for (unsigned i = 0; i < 8; i++)
		uv_run(&ingress.loop, UV_RUN_NOWAIT);
}

static void on_result(void *context, const struct exchange_result *result)
{
	(void)context;
	called("%s%s", reason_as_text(exchange_reason(result)).text, result->timed_out ? ", timed out" : "");
}

static void ask(void)
{
	if (upstream == NULL)
		upstream = upstream_open(&ingress);
	upstream_send(upstream, &request, on_result, NULL);
	assert_true(upstream_is_busy(upstream));
	wait_ms(0);
}

static void accept_connection(void)
{
	server = accept4(listener, NULL, NULL, SOCK_NONBLOCK);
	assert_true(server >= 0);
	setsockopt(server, IPPROTO_TCP, TCP_NODELAY, &(int){1}, sizeof(int));
}

/* Returns what has come since the last call, or "EOF". */
static const char *heard(void)
{
	static char text[256];

	memset(text, 0, sizeof text);
	return read(server, text, sizeof text - 1) == 0 ? "EOF" : text;
}

static const char *reply(const char *line)
{
	dprintf(server, "%s\r\n", line);
	wait_ms(0);
	return heard();
}

static void accept_recipient(void)
{
	ask();
	accept_connection();
	assert_string_equal(reply("220 Hi"), "EHLO [127.0.0.1]\r\n");
	assert_string_equal(reply("250 Hi"), "MAIL FROM:<>\r\n");
	assert_string_equal(reply("250 Ok"), "RCPT TO:<postmaster@luz.test>\r\n");
	assert_string_equal(reply("250 Yes"), "");
	assert_calls("250 Yes");
}

static int setup(void **state)
{
	struct endpoint endpoint;

	(void)state;
	listener = listen_at_loopback(&endpoint);
	settings.home_server = (struct home_server){.host = "127.0.0.1", .port = endpoint.port};
	request = upstream_probe_of("luz.test");
	upstream = NULL;
	return uv_loop_init(&loop) | uv_loop_init(&ingress.loop);
}

static int teardown(void **state)
{
	(void)state;
	upstream_close(upstream);
	wait_ms(0);
	wait_ms(2000);
	close(listener);
	return uv_loop_close(&ingress.loop) | close_loop();
}

static void a_silent_server_gets_50_seconds(void **state)
{
	(void)state;
	ask();
	accept_connection();
	wait_ms(49999);
	assert_calls("");
	wait_ms(1);
	assert_calls("silent, timed out");
	assert_string_equal(heard(), "EOF");
}

static void an_idle_connection_is_held_for_90_seconds_and_then_opened_anew(void **state)
{
	(void)state;
	accept_recipient();
	wait_ms(89999);
	assert_string_equal(heard(), "");
	wait_ms(1);
	assert_string_equal(heard(), "QUIT\r\n");
	assert_string_equal(reply("221 Bye"), "");
	wait_ms(2000);
	assert_string_equal(heard(), "EOF");
	accept_recipient();
	reply("421 Idle");
	accept_recipient();
}

static void assert_sent_as(const char *message, const char *expected)
{
	static const struct mailbox accepted = {"postmaster@luz.test"};

	accept_recipient();
	request.plan.accepted = &accepted;
	request.plan.accepted_count = 1;
	request.plan.has_message = true;
	request.message_fd = memfd_create("message", 0);
	dprintf(request.message_fd, "%s", message);
	pass_ms(90000); /* the hold ends in the same turn of the loop */
	ask();
	assert_string_equal(heard(), "DATA\r\n");
	assert_string_equal(reply("354 Go on"), expected);
}

static void a_message_is_stuffed_and_its_last_line_ended(void **state)
{
	(void)state;
	assert_sent_as(".a\nb", "..a\r\nb\r\n.\r\n");
	assert_string_equal(reply("250 Queued"), "QUIT\r\n");
	assert_calls("250 Queued");
	request = upstream_probe_of("luz.test");
	close(server); /* the end of that QUIT is not the next result */
	accept_recipient();
}

static void the_verdict_on_a_message_may_take_five_minutes(void **state)
{
	(void)state;
	assert_sent_as("a\n", "a\r\n.\r\n");
	wait_ms(299999);
	assert_calls("");
	wait_ms(1);
	assert_calls("silent, timed out");
}

static void a_failure_says_how_far_the_connection_got(void **state)
{
	(void)state;
	ask();
	accept_connection();
	close(server);
	wait_ms(0);
	assert_calls("closed");
	shutdown(listener, SHUT_RDWR);
	ask();
	assert_calls("connection-refused");
}

/* Plays the server for one probe, which is to greet with `helo`. */
static void answer_probe(const char *helo, const char *rcpt_reply)
{
	accept_connection();
	assert_string_equal(reply("220 Hi"), helo);
	reply("250 Hi");
	reply("250 Ok");
	reply(rcpt_reply);
	close(server);
	wait_ms(0);
}

static void a_probe_whose_literal_is_refused_greets_by_name(void **state)
{
	static const char literal[] = "EHLO [127.0.0.1]\r\n", name[] = "EHLO mail.luz.test\r\n";

	(void)state;
	ask();
	answer_probe(literal, "550 No name to try");
	assert_calls("550 No name to try");
	ingress.helo_name = (struct domain_name){"mail.luz.test"};
	ask();
	answer_probe(literal, "550 5.1.1 Unknown");
	assert_calls("550 5.1.1 Unknown");
	ask();
	answer_probe(literal, "550 First");
	answer_probe(name, "550 Second");
	assert_calls("550 First");
	ask();
	answer_probe(literal, "450 No literals");
	answer_probe(name, "250 Yes");
	assert_calls("250 Yes");
	ask();
	answer_probe(name, "550 You are not me");
	answer_probe(literal, "250 Yes");
	assert_calls("250 Yes");
	assert_int_equal(ingress.identities.last_good, IDENTITY_LITERAL);
}

static void assert_proxy_header(const char *start)
{
	ask();
	accept_connection();
	assert_memory_equal(heard(), start, strlen(start));
	close(server);
	wait_ms(0);
	take_calls();
}

static void the_proxy_header_has_two_addresses_of_one_family(void **state)
{
	(void)state;
	settings.home_server.uses_proxy = true;
	assert_proxy_header("PROXY TCP4 127.0.0.1 127.0.0.1 25025 ");
	request.client = (struct address){ADDRESS_V6_BYTES, {0x20, 0x01, 0x0d, 0xb8}};
	assert_proxy_header("PROXY TCP6 2001:db8:: fd");
}

#define CASE(test) cmocka_unit_test_setup_teardown(test, setup, teardown)
static void a_server_is_local_at_an_own_address_or_in_a_container(void **state)
{
	(void)state;
	assert_true(upstream_is_local(&settings));
	settings.home_server = (struct home_server){.host = "198.51.100.77"};
	assert_false(upstream_is_local(&settings));
	settings.home_server.is_container = true;
	assert_true(upstream_is_local(&settings));
}

UNIT_MAIN(CASE(a_silent_server_gets_50_seconds),
        CASE(an_idle_connection_is_held_for_90_seconds_and_then_opened_anew),
        CASE(a_message_is_stuffed_and_its_last_line_ended),
        CASE(the_verdict_on_a_message_may_take_five_minutes), CASE(a_failure_says_how_far_the_connection_got),
        CASE(a_probe_whose_literal_is_refused_greets_by_name),
        CASE(the_proxy_header_has_two_addresses_of_one_family),
        CASE(a_server_is_local_at_an_own_address_or_in_a_container))
