/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * A preloaded library that makes sleep() wait for SIGCONT, so that a test can run a loop one round at a time.
 */
#include <signal.h>
#include <unistd.h>

unsigned sleep(unsigned seconds)
{
	(void)seconds;
	raise(SIGSTOP);
	return 0;
}
