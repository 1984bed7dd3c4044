/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "store/relay_marks.h"

#include <unistd.h>

bool relay_has_mark(const struct paths *paths, const char *mark)
{
	return access(path_join(paths->relay_queue, mark).text, F_OK) == 0;
}
