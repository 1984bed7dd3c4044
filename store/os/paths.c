/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "store/os/paths.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

bool net_name_is_valid(const char *net)
{
	size_t length = strspn(net, "abcdefghijklmnopqrstuvwxyz0123456789_-");

	return length > 0 && length <= NET_NAME_MAX && net[length] == '\0' && net[0] != '-';
}

void paths_init(struct paths *paths, const char *prefix, const char *net)
{
	struct paths new = {0};

	snprintf(new.prefix, sizeof new.prefix, "%s", prefix);
	snprintf(new.net, sizeof new.net, "%s", net);
	snprintf(new.etc, sizeof new.etc, "%s/etc/meshd/%s", new.prefix, new.net);
	snprintf(new.var, sizeof new.var, "%s/var/lib/meshd/%s", new.prefix, new.net);
	snprintf(new.ingress, sizeof new.ingress, "%s/var/lib/meshd-ingress/%s", new.prefix, new.net);
	snprintf(new.ingress_run, sizeof new.ingress_run, "%s/run/meshd-ingress/%s", new.prefix, new.net);
	snprintf(new.relay_queue, sizeof new.relay_queue, "%s/var/spool/meshd-relay/%s", new.prefix, new.net);
	snprintf(new.run, sizeof new.run, "%s/run/meshd/%s", new.prefix, new.net);
	*paths = new;
}

struct path path_join(const char *directory, const char *name)
{
	struct path path;

	if (snprintf(path.text, sizeof path.text, "%s/%s", directory, name) >= (int)sizeof path.text)
		path.text[0] = '\0';
	return path;
}

const char *share_directory(void)
{
	const char *share = getenv("MESHD_SHARE");

	return share != NULL ? share : MESHD_SHARE;
}
