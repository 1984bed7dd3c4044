/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The peer transport and path watch, on a real event loop with loopback sockets and a fake clock.
 */
#include "tests/unit/support/unit.h"

#include <errno.h>
#include <poll.h>
#include <stdlib.h>
#include <time.h>
#include <unistd.h>

#include "agent/net/path_watch.h"
#include "agent/net/sockaddr.h"
#include "agent/net/transport.h"
#include "proto/util/alloc.h"
#include "tests/unit/support/loop.h"

enum { SEND_QUEUE_BYTES = 1024 * 1024, OUTGOING = 7, WAIT_MS = 20000 };

static const struct address second = {ADDRESS_V4_BYTES, {127, 0, 0, 2}};
static const struct address third = {ADDRESS_V4_BYTES, {127, 0, 0, 3}};
static const struct address absent = {ADDRESS_V6_BYTES, {0x20, 0x01, 0x0d, 0xb8, [15] = 0x77}};

static struct rig {
	struct transport *transport;
	struct path_watch *watch;
	int listener_fd;
	struct endpoint listener; /* the peer's, on 127.0.0.1 */
	unsigned opened, closed, paths_back;
	uint32_t id;
	struct endpoint remote;
	enum disconnect cause;
	char received[16];
	clock_t read_cost;
} rig;

static void on_opened(void *context, uint32_t id, const struct endpoint *remote)
{
	assert_ptr_equal(context, &rig);
	rig.opened++;
	rig.id = id;
	rig.remote = *remote;
}

static void on_received(void *context, uint32_t id, struct bytes data)
{
	assert_true(
	        context == &rig && id == rig.id && strlen(rig.received) + data.length < sizeof rig.received);
	memcpy(rig.received + strlen(rig.received), data.data, data.length);
	for (clock_t until = clock() + rig.read_cost; clock() < until;)
		continue;
}

static void on_closed(void *context, uint32_t id, enum disconnect cause)
{
	assert_ptr_equal(context, &rig);
	rig.closed++;
	rig.id = id;
	rig.cause = cause;
}

static void on_path_back(void *context, const struct address *address)
{
	assert_ptr_equal(context, &rig);
	rig.paths_back++;
	rig.remote.address = *address;
}

/* Returns a socket bound to a free port on `address` and stores the endpoint in `local`. */
static int bound_socket(const struct address *address, struct endpoint *local)
{
	struct sockaddr_storage name;
	int fd = socket(AF_INET, SOCK_STREAM, 0);

	sockaddr_of(address, 0, &name);
	assert_int_equal(bind(fd, (struct sockaddr *)&name, sizeof name), 0);
	assert_true(socket_local_endpoint(fd, local));
	return fd;
}

static struct endpoint free_endpoint(const struct address *address)
{
	struct endpoint endpoint;

	close(bound_socket(address, &endpoint));
	return endpoint;
}

/* Returns a connection from the third address, or -1. */
static int call(const struct endpoint *to)
{
	struct sockaddr_storage name;
	int fd = bound_socket(&third, &(struct endpoint){.port = 0});

	sockaddr_of(&to->address, to->port, &name);
	if (connect(fd, (struct sockaddr *)&name, sizeof name) != 0) {
		close(fd);
		return -1;
	}
	pass_ms(0);
	return fd;
}

/* Accepts a connection from `second` and returns the peer's socket. */
static int answer(void)
{
	struct endpoint from;
	int fd;

	assert_int_equal(poll(&(struct pollfd){.fd = rig.listener_fd, .events = POLLIN}, 1, WAIT_MS), 1);
	fd = accept(rig.listener_fd, NULL, NULL);
	assert_true(socket_remote_endpoint(fd, &from));
	assert_int_equal(address_compare(&from.address, &second), 0);
	return fd;
}

static int dial(void)
{
	transport_dial(rig.transport, OUTGOING, &second, &rig.listener);
	pass_ms(0);
	return answer();
}

static void send_text(uint32_t id, const char *text)
{
	transport_send(rig.transport, id, array_copy(text, strlen(text), 1), strlen(text));
}

static void peer_sends(int fd, const char *text)
{
	assert_int_equal(send(fd, text, strlen(text), MSG_NOSIGNAL), strlen(text));
	pass_ms(0);
}

/* Returns the next data that the peer receives, or "" at EOF. */
static const char *peer_gets(int fd)
{
	static char text[16];

	memset(text, 0, sizeof text);
	assert_int_equal(poll(&(struct pollfd){.fd = fd, .events = POLLIN}, 1, WAIT_MS), 1);
	assert_true(recv(fd, text, sizeof text - 1, 0) >= 0);
	return text;
}

static int set_up(void **state)
{
	const struct transport_callbacks callbacks = {on_opened, on_received, on_closed, &rig};

	(void)state;
	rig = (struct rig){.opened = 0};
	uv_loop_init(&loop);
	rig.transport = transport_create(&loop, &callbacks, SEND_QUEUE_BYTES);
	rig.watch = path_watch_create(&loop, on_path_back, &rig);
	rig.listener_fd = bound_socket(&loopback_address, &rig.listener);
	return listen(rig.listener_fd, 8);
}

/* Fails if a handle is left open or a callback runs after destruction. */
static int tear_down(void **state)
{
	unsigned callbacks = rig.closed + rig.paths_back;

	(void)state;
	transport_destroy(rig.transport);
	path_watch_destroy(rig.watch);
	pass_ms(0);
	close(rig.listener_fd);
	return uv_loop_close(&loop) != 0 || rig.closed + rig.paths_back != callbacks;
}

static void outgoing_connection_transfers_data_until_peer_closes(void **state)
{
	int fd = dial();

	(void)state;
	assert_true(rig.opened == 1 && rig.id == OUTGOING && rig.remote.port == rig.listener.port);
	pass_ms(TRANSPORT_DIAL_TIMEOUT_MS);
	send_text(OUTGOING + 1, "lost");
	send_text(OUTGOING, "ping");
	assert_string_equal(peer_gets(fd), "ping");
	peer_sends(fd, "pong");
	assert_string_equal(rig.received, "pong");
	close(fd);
	pass_ms(0);
	assert_true(rig.closed == 1 && rig.cause == DISCONNECT_CLOSED);
}

static void reports_dial_failure_asynchronously(void **state)
{
	struct endpoint nobody = free_endpoint(&third);

	(void)state;
	transport_dial(rig.transport, 1, &second, &nobody);
	pass_ms(0);
	assert_true(rig.closed == 1 && rig.id == 1 && rig.cause == DISCONNECT_NO_LISTENER);
	transport_dial(rig.transport, 2, &absent, &rig.listener);
	assert_int_equal(rig.closed, 1);
	pass_ms(0);
	assert_true(rig.closed == 2 && rig.id == 2 && rig.cause == DISCONNECT_NO_LOCAL_ADDRESS);
	/* A listener whose backlog is full drops the SYN. */
	assert_int_equal(listen(rig.listener_fd, 0), 0);
	int waiting = call(&rig.listener);

	transport_dial(rig.transport, 3, &second, &rig.listener);
	pass_ms(TRANSPORT_DIAL_TIMEOUT_MS);
	assert_true(rig.closed == 3 && rig.cause == DISCONNECT_TIMEOUT && rig.opened == 0);
	close(waiting);
	assert_int_equal(listen(rig.listener_fd, 8), 0);
	transport_dial(rig.transport, 4, &second, &rig.listener);
	transport_close(rig.transport, 4);
	pass_ms(0);
	assert_true(!uv_loop_alive(&loop) && rig.closed == 3 && rig.opened == 0);
}

static void close_flushes_data_and_stops_callbacks(void **state)
{
	int fd = dial();

	(void)state;
	send_text(OUTGOING, "bye");
	transport_close(rig.transport, OUTGOING);
	transport_close(rig.transport, OUTGOING);
	send_text(OUTGOING, "late");
	peer_sends(fd, "unread");
	assert_string_equal(peer_gets(fd), "bye");
	assert_string_equal(peer_gets(fd), "");
	assert_true(uv_loop_alive(&loop));
	pass_ms(1000);
	assert_true(rig.received[0] == '\0' && rig.closed == 0 && !uv_loop_alive(&loop));
	close(fd);
}

static void drops_stalled_peer_and_frees_its_buffer_share(void **state)
{
	enum { PIECE = 64 * 1024 };

	(void)state;
	for (unsigned round = 0; round < 3; round++) {
		int fd = dial();
		size_t sent = 0;

		for (; rig.closed == round; sent += PIECE) {
			assert_true(sent < 256 * (size_t)SEND_QUEUE_BYTES);
			transport_send(rig.transport, OUTGOING, allocate(PIECE, 1), PIECE);
			pass_ms(0);
		}
		assert_true(rig.cause == DISCONNECT_STALLED && sent > SEND_QUEUE_BYTES / 2);
		close(fd);
	}
}

static void pauses_reading_from_peer_over_cpu_budget(void **state)
{
	int fd = dial();

	(void)state;
	setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &(int){1}, sizeof(int));
	peer_sends(fd, "a");
	rig.read_cost = CLOCKS_PER_SEC / 40;
	peer_sends(fd, "b");
	peer_sends(fd, "c");
	rig.read_cost = 0;
	peer_sends(fd, "d");
	assert_true(strcmp(rig.received, "ab") == 0 || strcmp(rig.received, "abc") == 0);
	pass_ms(1000);
	pass_ms(1000);
	assert_string_equal(rig.received, "abcd");
	close(fd);
}

static void listens_on_one_endpoint_and_assigns_incoming_ids(void **state)
{
	struct endpoint here = free_endpoint(&second),
	                there = {{ADDRESS_V4_BYTES, {127, 0, 0, 4}}, here.port};
	int fds[2];

	(void)state;
	assert_int_equal(transport_listen(rig.transport, &rig.listener), EADDRINUSE);
	assert_int_equal(transport_listen(rig.transport, &rig.listener), EADDRINUSE);
	assert_int_equal(transport_listen(rig.transport, &there), 0);
	assert_int_equal(transport_listen(rig.transport, &here), 0);
	assert_int_equal(call(&there), -1);
	for (unsigned i = 0; i < 2; i++) {
		fds[i] = call(&here);
		assert_int_equal(rig.id, TRANSPORT_INCOMING | (i + 1));
	}
	assert_int_equal(address_compare(&rig.remote.address, &third), 0);

	transport_drop_all(rig.transport);
	assert_int_equal(rig.closed, 0);
	pass_ms(0);
	assert_true(rig.closed == 2 && rig.cause == DISCONNECT_NO_LOCAL_ADDRESS && call(&here) == -1);
	close(fds[0]);
	close(fds[1]);
}

static void watch_reports_accept_or_reset_once(void **state)
{
	struct endpoint nobody = free_endpoint(&third);

	(void)state;
	path_watch_start(rig.watch, 1, &second, &rig.listener);
	path_watch_start(rig.watch, 2, &second, &rig.listener);
	path_watch_stop(rig.watch, 1);
	pass_ms(1000);
	close(answer());
	assert_true(rig.paths_back == 1 && address_is_loopback(&rig.remote.address));
	path_watch_start(rig.watch, 3, &second, &nobody);
	pass_ms(1000);
	assert_true(rig.paths_back == 2 && address_compare(&rig.remote.address, &third) == 0);
	pass_ms(1000);
	assert_true(!uv_loop_alive(&loop) && rig.paths_back == 2);
}

static void a_watch_ends_when_it_is_stopped_or_after_a_minute(void **state)
{
	struct endpoint nobody = free_endpoint(&third);

	(void)state;
	path_watch_start(rig.watch, 1, &second, &nobody);
	path_watch_start(rig.watch, 2, &absent, &rig.listener);
	path_watch_stop(rig.watch, 1);
	pass_ms(59000);
	assert_true(uv_loop_alive(&loop));
	pass_ms(1000);
	assert_true(!uv_loop_alive(&loop) && rig.paths_back == 0);
}

static void many_watches_take_turns(void **state)
{
	struct endpoint nobody = free_endpoint(&third);

	(void)state;
	for (uint8_t i = 0; i < 20; i++) {
		nobody.address.bytes[2] = i;
		path_watch_start(rig.watch, i, &second, &nobody);
	}
	pass_ms(1000);
	assert_int_equal(rig.paths_back, 16);
	pass_ms(1000);
	assert_int_equal(rig.paths_back, 20);
}

#define RIGGED(test) cmocka_unit_test_setup_teardown(test, set_up, tear_down)
UNIT_MAIN(RIGGED(outgoing_connection_transfers_data_until_peer_closes),
        RIGGED(reports_dial_failure_asynchronously), RIGGED(close_flushes_data_and_stops_callbacks),
        RIGGED(drops_stalled_peer_and_frees_its_buffer_share),
        RIGGED(pauses_reading_from_peer_over_cpu_budget),
        RIGGED(listens_on_one_endpoint_and_assigns_incoming_ids), RIGGED(watch_reports_accept_or_reset_once),
        RIGGED(a_watch_ends_when_it_is_stopped_or_after_a_minute), RIGGED(many_watches_take_turns))
