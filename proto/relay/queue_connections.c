/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/relay/queue_connections.h"

unsigned queue_connections_per_home(uint64_t memory_kib, uint32_t friend_count)
{
	uint64_t share_kib = memory_kib / 4 / ((uint64_t)friend_count + 1);
	uint64_t count = QUEUE_CONNECTIONS_MIN + share_kib / QUEUE_CONNECTION_KIB;

	return count < QUEUE_CONNECTIONS_MAX ? (unsigned)count : QUEUE_CONNECTIONS_MAX;
}
