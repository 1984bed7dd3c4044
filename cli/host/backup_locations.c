/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "cli/host/backup_locations.h"

#include <stdio.h>
#include <sys/stat.h>

const struct location backup_locations[] = {
        {"etc/tinc", "", "tinc@"},
        {"etc/wireguard", ".d", NULL},
        {"etc/wireguard", ".conf", "wg-quick@"},
        {"etc/meshd", "", "meshd@"},
};

struct path location_name(const struct location *location, const char *net)
{
	struct path name;

	snprintf(name.text, sizeof name.text, "%s/%s%s", location->directory, net, location->suffix);
	return name;
}

bool exists_below(const char *root, const char *name)
{
	struct stat status;

	return lstat(path_join(root, name).text, &status) == 0;
}
