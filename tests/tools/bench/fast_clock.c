/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * A preloaded library that gives all processes on the test machines one accelerated clock (fast_clock.py).
 *
 * It speeds up clocks and event loop timeouts, but not other waits or file timestamps. A meshd job starts at
 * the accelerated time and then runs at normal speed; otherwise its DNS queries would time out within
 * milliseconds.
 *
 * libfaketime is unsuitable: it adds to the process startup cost being measured, and it gives each process a
 * separate clock.
 */
#include <dlfcn.h>
#include <fcntl.h>
#include <stdbool.h>
#include <stdint.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/mman.h>
#include <sys/time.h>
#include <time.h>
#include <unistd.h>

enum { SECOND_NS = 1000 * 1000 * 1000 };

/* The contents of /etc/fast-clock, which change while the processes run. */
struct setting {
	int64_t since_ns;   /* when `speed` took effect, on the real CLOCK_MONOTONIC */
	int64_t speed;      /* 1 is normal speed */
	int64_t skipped_ns; /* the sum of all jumps forward */
	int64_t top_speed;  /* including jumps; event loops wake early enough for this speed */
};

static const struct setting usual = {.speed = 1, .top_speed = 1};
static const volatile struct setting *setting = &usual;
static int64_t job_ahead_ns;

static int64_t real_ns(clockid_t clock)
{
	static int (*real_gettime)(clockid_t, struct timespec *);
	struct timespec now;

	if (real_gettime == NULL)
		*(void **)&real_gettime = dlsym(RTLD_NEXT, "clock_gettime");
	return real_gettime(clock, &now) == 0 ? (int64_t)now.tv_sec * SECOND_NS + now.tv_nsec : -1;
}

static int64_t ahead_ns(void)
{
	int64_t gained_ns = (setting->speed - 1) * (real_ns(CLOCK_MONOTONIC) - setting->since_ns);

	return job_ahead_ns + setting->skipped_ns + gained_ns;
}

static int shortened_ms(int timeout_ms)
{
	int64_t speed = setting->top_speed;

	return timeout_ms <= 0 ? timeout_ms : (int)((timeout_ms + speed - 1) / speed);
}

/* glibc passes the arguments of main() to constructors. */
__attribute__((constructor)) static void start(int argc, char **argv)
{
	int file = open("/etc/fast-clock", O_RDONLY | O_CLOEXEC);
	void *shared;

	if (file < 0)
		return;
	shared = mmap(NULL, sizeof *setting, PROT_READ, MAP_SHARED, file, 0);
	close(file);
	if (shared == MAP_FAILED)
		return;
	setting = shared;
	for (int i = 1; i < argc; i++) {
		if (strcmp(argv[i], "--job") == 0) {
			job_ahead_ns = ahead_ns();
			setting = &usual;
		}
	}
}

/* --- Overrides for libc, whose headers use reserved parameter names --- */
/* NOLINTBEGIN(readability-inconsistent-declaration-parameter-name) */

int clock_gettime(clockid_t clock, struct timespec *now)
{
	bool is_cpu_time = clock < 0 || clock == CLOCK_PROCESS_CPUTIME_ID || clock == CLOCK_THREAD_CPUTIME_ID;
	int64_t now_ns = real_ns(clock);

	if (now_ns < 0)
		return -1;
	if (!is_cpu_time)
		now_ns += ahead_ns();
	*now = (struct timespec){.tv_sec = now_ns / SECOND_NS, .tv_nsec = now_ns % SECOND_NS};
	return 0;
}

int gettimeofday(struct timeval *now, void *zone)
{
	int64_t now_ns = real_ns(CLOCK_REALTIME) + ahead_ns();

	(void)zone;
	*now = (struct timeval){.tv_sec = now_ns / SECOND_NS, .tv_usec = now_ns % SECOND_NS / 1000};
	return 0;
}

time_t time(time_t *now)
{
	time_t now_s = (real_ns(CLOCK_REALTIME) + ahead_ns()) / SECOND_NS;

	if (now != NULL)
		*now = now_s;
	return now_s;
}

int epoll_pwait(int epoll, struct epoll_event *events, int count, int timeout_ms, const sigset_t *signals)
{
	static int (*real_pwait)(int, struct epoll_event *, int, int, const sigset_t *);

	if (real_pwait == NULL)
		*(void **)&real_pwait = dlsym(RTLD_NEXT, "epoll_pwait");
	return real_pwait(epoll, events, count, shortened_ms(timeout_ms), signals);
}

int epoll_wait(int epoll, struct epoll_event *events, int count, int timeout_ms)
{
	return epoll_pwait(epoll, events, count, timeout_ms, NULL);
}

/* NOLINTEND(readability-inconsistent-declaration-parameter-name) */
