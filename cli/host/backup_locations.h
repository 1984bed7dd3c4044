/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The paths that a backup may contain.
 */
#pragma once

#include "store/os/paths.h"

/* The path `directory`/NET`suffix`. It belongs to the systemd unit `unit`NET, such as meshd@NET. */
struct location {
	const char *directory; /* without the leading slash */
	const char *suffix;
	const char *unit; /* NULL if there is no unit to start */
};

enum { LOCATION_COUNT = 4 };

/* In the order in which the units must start. */
extern const struct location backup_locations[LOCATION_COUNT];

/* Returns the path within an archive of the network `net`. */
struct path location_name(const struct location *location, const char *net);

/* Returns true if `name` exists below `root`, even as a broken link. Otherwise sets errno. */
bool exists_below(const char *root, const char *name);
