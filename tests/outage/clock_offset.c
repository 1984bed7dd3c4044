/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * A library for /etc/ld.so.preload that advances a machine's wall and monotonic clocks by the number of
 * seconds in /etc/clock-offset, a native int64_t. The file stays mapped, so running processes see each
 * change, even in Postfix's chroot, where libfaketime cannot. File timestamps and kernel timers are not
 * affected.
 */
#include <fcntl.h>
#include <stdint.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <sys/time.h>
#include <time.h>
#include <unistd.h>

static const volatile int64_t *offset_s;

__attribute__((constructor)) static void map_offset(void)
{
	int fd = open("/etc/clock-offset", O_RDONLY | O_CLOEXEC);
	void *mapping;

	if (fd < 0)
		return;
	mapping = mmap(NULL, sizeof *offset_s, PROT_READ, MAP_SHARED, fd, 0);
	if (mapping != MAP_FAILED)
		offset_s = mapping;
	close(fd);
}

int clock_gettime(clockid_t clock_id, struct timespec *tp)
{
	if (syscall(SYS_clock_gettime, clock_id, tp) != 0)
		return -1;
	if (offset_s != NULL && clock_id != CLOCK_PROCESS_CPUTIME_ID && clock_id != CLOCK_THREAD_CPUTIME_ID)
		tp->tv_sec += (time_t)*offset_s;
	return 0;
}

int gettimeofday(struct timeval *restrict tv, void *restrict tz)
{
	struct timespec now = {0};
	int status = clock_gettime(CLOCK_REALTIME, &now);

	(void)tz;
	*tv = (struct timeval){now.tv_sec, now.tv_nsec / 1000};
	return status;
}

time_t time(time_t *timer)
{
	struct timespec now = {0};

	clock_gettime(CLOCK_REALTIME, &now);
	if (timer != NULL)
		*timer = now.tv_sec;
	return now.tv_sec;
}
