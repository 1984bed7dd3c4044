/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Quarantine eviction policy (SPEC 9.7). A full quarantine evicts the oldest message from the client network
 * (/24 or /48) that uses the most space, so a flood only displaces mail from the same network. The content is
 * deleted first; the envelope stays until it expires or the total recipient limit is exceeded. No I/O, clock
 * or global state.
 */
#pragma once

#include <stdbool.h>

#include "proto/types/address.h"

enum {
	QUARANTINE_ID_SIZE = sizeof "20261226-074500-0123abcd",
	QUARANTINE_RECIPIENTS_MAX = 50000, /* total; up to one disk block each, or 200 MiB */
	QUARANTINE_BLOCK_BYTES = 4096,     /* message sizes are rounded up to this */
};

struct quarantine_item {
	char id[QUARANTINE_ID_SIZE]; /* begins with the time, so ids sort by age */
	struct address network;      /* the client's /24 or /48 */
	int64_t time_s;              /* Unix time of arrival */
	uint64_t bytes;              /* content size, rounded up to whole blocks; 0: evicted */
	unsigned recipients;
};

/* Quarantined messages and per-network usage. Zero-initialize before use. */
struct quarantine_index {
	struct quarantine_item *items; /* sorted by id */
	unsigned count;
	struct network_usage *networks; /* sorted by network */
	unsigned network_count;
	uint64_t bytes, recipients;
};

struct quarantine_limits {
	unsigned days, mib;
};

enum eviction { EVICT_NOTHING, EVICT_CONTENT, EVICT_ALL };

/* Frees and resets the index. */
void quarantine_index_fini(struct quarantine_index *index);

/* Adds a message of `size` bytes; 0 for an envelope without content. `client` may have length 0. */
void quarantine_index_add(struct quarantine_index *index, const char id[QUARANTINE_ID_SIZE], int64_t time_s,
        const struct address *client, uint64_t size, unsigned recipients);

/*
 * Evicts one item if a limit is exceeded: updates the index, copies the message ID to `id`, and returns what
 * the caller must delete. Call repeatedly until it returns EVICT_NOTHING.
 */
enum eviction quarantine_index_evict(struct quarantine_index *index, struct quarantine_limits limits,
        int64_t now_s, char id[QUARANTINE_ID_SIZE]);
