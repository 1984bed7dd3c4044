/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "tests/unit/support/loop.h"

#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

#include "proto/util/assert.h"

/* Loopback delivery is immediate, so a few loop iterations are enough. */
enum { TURNS = 8 };

uv_loop_t loop;
static int64_t now_ms = 1000000;

/* Replaces the C library's function, for libuv too. */
int clock_gettime(clockid_t id, struct timespec *out)
{
	if (id != CLOCK_MONOTONIC && id != CLOCK_MONOTONIC_COARSE)
		return (int)syscall(SYS_clock_gettime, id, out);
	*out = (struct timespec){.tv_sec = now_ms / 1000, .tv_nsec = now_ms % 1000 * 1000000};
	return 0;
}

void pass_ms(unsigned duration_ms)
{
	now_ms += duration_ms;
	uv_update_time(&loop);
	for (unsigned i = 0; i < TURNS; i++)
		uv_run(&loop, UV_RUN_NOWAIT);
}

int listen_at_loopback(struct endpoint *out)
{
	struct sockaddr_in address = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
	int fd = socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK, 0);

	INVARIANT(
	        fd >= 0 && bind(fd, (struct sockaddr *)&address, sizeof address) == 0 && listen(fd, 64) == 0);
	getsockname(fd, (struct sockaddr *)&address, &(socklen_t){sizeof address});
	*out = (struct endpoint){{ADDRESS_V4_BYTES, {127, 0, 0, 1}}, ntohs(address.sin_port)};
	return fd;
}

int close_loop(void)
{
	pass_ms(0);
	return uv_loop_close(&loop);
}

static void count_socket(uv_handle_t *handle, void *count)
{
	*(unsigned *)count += uv_fileno(handle, &(int){0}) == 0;
}

unsigned count_accepted_in_one_turn(const struct sockaddr *listener, socklen_t size)
{
	enum { CLIENTS = 8 };
	unsigned before = 0, after = 0;
	int fds[CLIENTS];

	for (unsigned i = 0; i < CLIENTS; i++) {
		fds[i] = socket(listener->sa_family, SOCK_STREAM, 0);
		INVARIANT(fds[i] >= 0 && connect(fds[i], listener, size) == 0);
	}
	uv_walk(&loop, count_socket, &before);
	uv_run(&loop, UV_RUN_NOWAIT);
	uv_walk(&loop, count_socket, &after);
	for (unsigned i = 0; i < CLIENTS; i++)
		close(fds[i]);
	return after - before;
}
