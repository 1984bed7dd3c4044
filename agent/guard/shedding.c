/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "agent/guard/shedding.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/statvfs.h>

#include "agent/net/socket_table.h"
#include "proto/settings.h"

/* Resets the evicted sessions. Logs no client addresses, because this log is stored on disk. */
static void disconnect(const struct client_session *sessions, unsigned count, const char *reason)
{
	unsigned disconnected = 0;

	for (unsigned i = 0; i < count; i++) {
		if (!sessions[i].is_evicted)
			continue;
		if (socket_table_reset(&sessions[i].client, &sessions[i].server)) {
			disconnected++;
		} else if (errno != ENOENT && errno != ESTALE) {
			fprintf(stderr, "cannot disconnect a client: %s\n", strerror(errno));
			break;
		}
	}
	if (disconnected > 0)
		fprintf(stderr, "clients disconnected count=%u reason=%s\n", disconnected, reason);
}

static bool was_connected(const struct session_pool *pool, const struct endpoint *client)
{
	for (unsigned i = 0; i < pool->previous_count; i++) {
		const struct endpoint *other = &pool->previous[i].client;

		if (other->port == client->port && address_compare(&other->address, &client->address) == 0)
			return true;
	}
	return false;
}

void shedding_check_sessions(struct session_pool *pool)
{
	unsigned waiting = socket_table_backlog(pool->port), count;

	pool->waited_s = waiting > 0 ? pool->waited_s + 1 : 0;
	if (pool->waited_s == 1) {
		free(pool->previous);
		pool->previous = socket_table_copy_sessions(pool->port, &pool->previous_count);
	}
	if (pool->waited_s <= OVERLOAD_WAIT_S)
		return;
	struct client_session *sessions = socket_table_copy_sessions(pool->port, &count);

	for (unsigned i = 0; i < count; i++)
		sessions[i].is_recent = !was_connected(pool, &sessions[i].client);
	overload_free_sessions(sessions, count, waiting);
	disconnect(sessions, count, "sessions-exhausted");
	free(sessions);
	pool->waited_s = 0;
}

void shedding_check_disk(const char *queue_directory)
{
	const uint64_t needed_bytes = (uint64_t)DISK_FREE_MIN_MB << 20;
	struct statvfs disk;
	unsigned count;

	if (statvfs(queue_directory, &disk) != 0)
		return;
	uint64_t free_bytes = (uint64_t)disk.f_bavail * disk.f_frsize;

	if (free_bytes >= needed_bytes)
		return;
	struct client_session *sessions = socket_table_copy_sessions(RELAY_PORT, &count);

	overload_free_disk(sessions, count, needed_bytes - free_bytes);
	disconnect(sessions, count, "disk-full");
	free(sessions);
}
