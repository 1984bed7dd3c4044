/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "agent/ingress/upstream/proxy_check.h"

#include <fcntl.h>
#include <glob.h>
#include <sys/stat.h>
#include <unistd.h>

#include "agent/net/socket_table.h"

/* Returns true if `path` (/proc/PID/comm) belongs to a podman or Docker port proxy run by `user`. */
static bool is_rootless_proxy(const char *path, uid_t user)
{
	char name[32] = "";
	struct stat file;
	int fd = open(path, O_RDONLY | O_CLOEXEC);
	bool is_users;

	if (fd < 0)
		return false;
	is_users = fstat(fd, &file) == 0 && file.st_uid == user && read(fd, name, sizeof name - 1) > 0;
	close(fd);
	return is_users && (strcmp(name, "rootlessport\n") == 0 || strcmp(name, "rootlesskit\n") == 0);
}

static bool runs_rootless_proxy(uid_t user)
{
	glob_t processes = {.gl_pathc = 0};
	bool is_running = false;

	glob("/proc/[0-9]*/comm", GLOB_NOSORT, NULL, &processes);
	for (size_t i = 0; i < processes.gl_pathc && !is_running; i++)
		is_running = is_rootless_proxy(processes.gl_pathv[i], user);
	globfree(&processes);
	return is_running;
}

enum local_path proxy_check_local_path(const struct proxy_check *check, uint32_t direct_listener)
{
	uid_t user;

	if (!socket_table_find_connection(&check->client, &check->server, &user))
		return LOCAL_PATH_FORWARDED;
	if (check->is_container)
		return LOCAL_PATH_PROXY;
	if (direct_listener != 0 && direct_listener == socket_table_listener(&check->server))
		return LOCAL_PATH_HOST;
	if (socket_table_has_greeted_client(user, check->greeting_bytes, check->server.port))
		return LOCAL_PATH_PROXY;
	return runs_rootless_proxy(user) ? LOCAL_PATH_PROXY : LOCAL_PATH_HOST;
}
