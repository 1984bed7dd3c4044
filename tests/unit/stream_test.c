/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The ingress' stream, on a connection over loopback.
 */
#include "tests/unit/unit.h"

#include <netinet/tcp.h>
#include <unistd.h>

#include "agent/ingress/stream.h"

static void on_ready(void *owner, bool has_timed_out)
{
}

/* The kernel leaves the mode of quick ACKs by itself, as soon as a connection looks like a dialogue. */
static void each_read_that_waits_asks_for_a_quick_ack(void **state)
{
	struct sockaddr_in address = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
	socklen_t size = sizeof address;
	int listener = socket(AF_INET, SOCK_STREAM, 0), fd = socket(AF_INET, SOCK_STREAM, 0);
	struct stream *stream;
	uv_loop_t loop;

	assert_int_equal(bind(listener, (struct sockaddr *)&address, size), 0);
	assert_int_equal(getsockname(listener, (struct sockaddr *)&address, &size), 0);
	assert_int_equal(listen(listener, 1), 0);
	assert_int_equal(connect(fd, (struct sockaddr *)&address, size), 0);
	assert_int_equal(fcntl(fd, F_SETFL, O_NONBLOCK), 0);
	uv_loop_init(&loop);
	stream = stream_open(&loop, fd, on_ready, NULL);
	for (unsigned i = 0; i < 2; i++) {
		int is_quick = 0;
		uint8_t byte;

		size = sizeof is_quick;
		assert_int_equal(setsockopt(fd, IPPROTO_TCP, TCP_QUICKACK, &is_quick, size), 0);
		assert_int_equal(stream_read(stream, &byte, 1), STREAM_AGAIN);
		assert_int_equal(getsockopt(fd, IPPROTO_TCP, TCP_QUICKACK, &is_quick, &size), 0);
		assert_true(is_quick);
	}
	stream_close(stream);
	uv_run(&loop, UV_RUN_NOWAIT);
	uv_loop_close(&loop);
	close(listener);
}

UNIT_MAIN(T(each_read_that_waits_asks_for_a_quick_ack))
