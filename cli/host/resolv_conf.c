/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "cli/host/resolv_conf.h"

#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "proto/util/alloc.h"
#include "store/os/file.h"

#define STUB_ADDRESS "127.0.0.53"
#define DISABLED "#meshd: " /* as in cli/scripts/lib.d/resolver.sh */

const char *const resolv_conf_keywords[RESOLV_CONF_KINDS] = {
        [RESOLV_CONF_MANAGED] = "managed",
        [RESOLV_CONF_PLAIN] = "plain",
        [RESOLV_CONF_STUB] = "stub",
        [RESOLV_CONF_UPLINK] = "uplink",
};

/* See "/etc/resolv.conf" in systemd-resolved.service(8). */
static const struct {
	const char *target;
	enum resolv_conf_kind kind;
} known_links[] = {
        {"/run/systemd/resolve/stub-resolv.conf", RESOLV_CONF_STUB},
        {"/usr/lib/systemd/resolv.conf", RESOLV_CONF_STUB},
        {"/lib/systemd/resolv.conf", RESOLV_CONF_STUB},
        {"/run/systemd/resolve/resolv.conf", RESOLV_CONF_UPLINK},
};

/* How NetworkManager, openresolv, Tailscale, Proxmox and others mark a file that they will rewrite. */
static const char *const generator_marks[] = {"generated", "managed by", "do not edit", "BEGIN PVE"};

static enum resolv_conf_kind classify_link(const char *path)
{
	char target[PATH_MAX] = "";

	if (readlink(path, target, sizeof target - 1) < 0)
		return RESOLV_CONF_MANAGED;
	const char *absolute = strncmp(target, "../", strlen("../")) == 0 ? target + strlen("..") : target;

	for (size_t i = 0; i < ARRAY_COUNT(known_links); i++) {
		if (strcmp(absolute, known_links[i].target) == 0)
			return known_links[i].kind;
	}
	return RESOLV_CONF_MANAGED;
}

/* Setup can tell dhcpcd to leave the file alone, so its mark doesn't count. Nor does dhclient leave one. */
static bool names_generator(const char *line)
{
	if ((line[0] != '#' && line[0] != ';') || strstr(line, "dhcpcd") != nullptr)
		return false;
	for (size_t i = 0; i < ARRAY_COUNT(generator_marks); i++) {
		if (strcasestr(line, generator_marks[i]) != nullptr)
			return true;
	}
	return false;
}

/* Returns the first word after "nameserver", or nullptr for any other line. Modifies `line`. */
static const char *server_in(char *line)
{
	if (strcmp(strsep(&line, " \t"), "nameserver") != 0 || line == nullptr)
		return nullptr;
	line += strspn(line, " \t");
	return strsep(&line, " \t\r");
}

static void add_forwarder(struct resolv_conf *conf, const char *server)
{
	struct address address;

	if (conf->forwarder_count < RESOLV_CONF_SERVERS_MAX &&
	        address_parse(server, strlen(server), &address) == RESULT_OK &&
	        address_is_usable_host(&address))
		conf->forwarders[conf->forwarder_count++] = address;
}

static struct resolv_conf parse(char *text)
{
	struct resolv_conf conf = {.kind = RESOLV_CONF_PLAIN};
	bool is_generated = false, has_stub = false, has_others = false;

	while (text != nullptr) {
		char *line = strsep(&text, "\n");

		is_generated |= names_generator(line);
		bool is_disabled = strncmp(line, DISABLED, strlen(DISABLED)) == 0;
		const char *server = server_in(is_disabled ? line + strlen(DISABLED) : line);

		if (server == nullptr)
			continue;
		add_forwarder(&conf, server);
		if (is_disabled)
			continue;
		has_stub |= strcmp(server, STUB_ADDRESS) == 0;
		has_others |= strcmp(server, STUB_ADDRESS) != 0;
	}
	if (has_stub && !has_others)
		conf.kind = RESOLV_CONF_STUB;
	else if (is_generated)
		conf.kind = RESOLV_CONF_MANAGED;
	return conf;
}

struct resolv_conf resolv_conf_inspect(const char *path)
{
	struct resolv_conf conf = {.kind = RESOLV_CONF_MANAGED};
	struct stat status;

	if (lstat(path, &status) != 0)
		return conf;
	if (S_ISLNK(status.st_mode))
		return (struct resolv_conf){.kind = classify_link(path)};
	if (!S_ISREG(status.st_mode) || status.st_uid != geteuid() ||
	        (status.st_mode & (S_IWGRP | S_IWOTH)) != 0)
		return conf;
	char *text = file_read(path);

	if (text != nullptr)
		conf = parse(text);
	free(text);
	return conf;
}
