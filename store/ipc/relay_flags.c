/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "store/ipc/relay_flags.h"

#include <unistd.h>

bool relay_has_flag(const struct paths *paths, const char *flag)
{
	return access(path_join(paths->relay_queue, flag).text, F_OK) == 0;
}
