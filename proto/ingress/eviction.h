/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Which message leaves the quarantine when it is full: the oldest one from the client network (/24 or /48)
 * that uses the most space (SPEC 9.7). So a flood from one network displaces only that network's messages. A
 * message first loses its content; its envelope stays until it expires, or until the envelopes have too
 * many recipients. No I/O, clock or global state.
 */
#pragma once

#include <stdbool.h>

#include "proto/types/address.h"

enum {
	QUARANTINE_ID_SIZE = sizeof "20261226-074500-0123abcd",
	QUARANTINE_RECIPIENTS_MAX = 50000, /* in all envelopes; at most a disk block each: 200 MiB */
	QUARANTINE_BLOCK_BYTES = 4096,     /* a message is charged whole blocks */
};

struct quarantine_item {
	char id[QUARANTINE_ID_SIZE]; /* begins with the time, so ids sort by age */
	struct address network;      /* the client's /24 or /48 */
	int64_t time_s;              /* since 1970 */
	uint64_t bytes;              /* of the content, rounded up to whole blocks; 0: it was evicted */
	unsigned recipients;
};

/* The messages in the quarantine, and each network's use of it. All zeroes is an empty index. */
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

/* Frees the index, and leaves it empty. */
void quarantine_index_fini(struct quarantine_index *index);

/* Adds a message of `size` bytes; 0 for an envelope without content. `client` may have length 0. */
void quarantine_index_add(struct quarantine_index *index, const char id[QUARANTINE_ID_SIZE], int64_t time_s,
        const struct address *client, uint64_t size, unsigned recipients);

/*
 * Takes one step towards the limits: updates the index, copies the message's id to `id`, and returns what
 * the caller must delete. Repeat until it returns EVICT_NOTHING.
 */
enum eviction quarantine_index_evict(struct quarantine_index *index, struct quarantine_limits limits,
        int64_t now_s, char id[QUARANTINE_ID_SIZE]);
