/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Timeouts and output of the upstream connection. The test acts as the mail server.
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

static void send_request(void)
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

/* Returns the data received since the last call, or "EOF". */
static const char *received(void)
{
	static char text[256];

	memset(text, 0, sizeof text);
	return read(server, text, sizeof text - 1) == 0 ? "EOF" : text;
}

static const char *reply(const char *line)
{
	dprintf(server, "%s\r\n", line);
	wait_ms(0);
	return received();
}

static void accept_recipient(void)
{
	send_request();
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

static void silent_server_times_out_after_50_seconds(void **state)
{
	(void)state;
	send_request();
	accept_connection();
	wait_ms(49999);
	assert_calls("");
	wait_ms(1);
	assert_calls("silent, timed out");
	assert_string_equal(received(), "EOF");
}

static void holds_idle_connection_for_90_seconds_then_reconnects(void **state)
{
	(void)state;
	accept_recipient();
	wait_ms(89999);
	assert_string_equal(received(), "");
	wait_ms(1);
	assert_string_equal(received(), "QUIT\r\n");
	assert_string_equal(reply("221 Bye"), "");
	wait_ms(2000);
	assert_string_equal(received(), "EOF");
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
	pass_ms(90000); /* the idle timeout fires in the same loop iteration */
	send_request();
	assert_string_equal(received(), "DATA\r\n");
	assert_string_equal(reply("354 Go on"), expected);
}

static void dot_stuffs_message_and_terminates_last_line(void **state)
{
	(void)state;
	assert_sent_as(".a\nb", "..a\r\nb\r\n.\r\n");
	assert_string_equal(reply("250 Queued"), "QUIT\r\n");
	assert_calls("250 Queued");
	request = upstream_probe_of("luz.test");
	close(server); /* EOF after QUIT must not be taken as the next result */
	accept_recipient();
}

static void waits_five_minutes_for_reply_to_message(void **state)
{
	(void)state;
	assert_sent_as("a\n", "a\r\n.\r\n");
	wait_ms(299999);
	assert_calls("");
	wait_ms(1);
	assert_calls("silent, timed out");
}

static void failure_reports_how_far_the_connection_got(void **state)
{
	(void)state;
	send_request();
	accept_connection();
	close(server);
	wait_ms(0);
	assert_calls("closed");
	shutdown(listener, SHUT_RDWR);
	send_request();
	assert_calls("connection-refused");
}

/* Acts as the server for one probe and expects it to send `helo`. */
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

static void probe_retries_with_name_if_helo_literal_is_rejected(void **state)
{
	static const char literal[] = "EHLO [127.0.0.1]\r\n", name[] = "EHLO mail.luz.test\r\n";

	(void)state;
	send_request();
	answer_probe(literal, "550 No name to try");
	assert_calls("550 No name to try");
	ingress.helo_name = (struct domain_name){"mail.luz.test"};
	send_request();
	answer_probe(literal, "550 5.1.1 Unknown");
	assert_calls("550 5.1.1 Unknown");
	send_request();
	answer_probe(literal, "550 First");
	answer_probe(name, "550 Second");
	assert_calls("550 First");
	send_request();
	answer_probe(literal, "450 No literals");
	answer_probe(name, "250 Yes");
	assert_calls("250 Yes");
	send_request();
	answer_probe(name, "550 You are not me");
	answer_probe(literal, "250 Yes");
	assert_calls("250 Yes");
	assert_int_equal(ingress.identities.last_good, IDENTITY_LITERAL);
}

static void assert_proxy_header(const char *start)
{
	send_request();
	accept_connection();
	assert_memory_equal(received(), start, strlen(start));
	close(server);
	wait_ms(0);
	take_calls();
}

static void proxy_header_uses_one_address_family(void **state)
{
	(void)state;
	settings.home_server.uses_proxy = true;
	assert_proxy_header("PROXY TCP4 127.0.0.1 127.0.0.1 25025 ");
	request.client = (struct address){ADDRESS_V6_BYTES, {0x20, 0x01, 0x0d, 0xb8}};
	assert_proxy_header("PROXY TCP6 2001:db8:: fd");
}

#define CASE(test) cmocka_unit_test_setup_teardown(test, setup, teardown)
static void server_on_local_address_or_in_container_is_local(void **state)
{
	(void)state;
	assert_true(upstream_is_local(&settings));
	settings.home_server = (struct home_server){.host = "198.51.100.77"};
	assert_false(upstream_is_local(&settings));
	settings.home_server.is_container = true;
	assert_true(upstream_is_local(&settings));
}

UNIT_MAIN(CASE(silent_server_times_out_after_50_seconds),
        CASE(holds_idle_connection_for_90_seconds_then_reconnects),
        CASE(dot_stuffs_message_and_terminates_last_line), CASE(waits_five_minutes_for_reply_to_message),
        CASE(failure_reports_how_far_the_connection_got),
        CASE(probe_retries_with_name_if_helo_literal_is_rejected), CASE(proxy_header_uses_one_address_family),
        CASE(server_on_local_address_or_in_container_is_local))
