/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The quarantine's index and limits (SPEC 9.7). The senders of quarantined mail believe that it has arrived,
 * so nothing is deleted to make room: a full quarantine takes no more, and the mail waits at the relay or the
 * sender. Messages expire only if the operator has set a retention period.
 *
 * A server may accept a released message and then fail to deliver it, so a copy is kept for a week. These
 * copies have an index of their own, and only use the room that quarantined mail does not need.
 *
 * No I/O, clock or global state.
 */
#pragma once

#include "proto/jobs/ingress_status.h"

enum {
	QUARANTINE_ID_SIZE = sizeof "20261226-074500-0123abcd",
	QUARANTINE_RECIPIENTS_MAX = 50000, /* total; up to one disk block each, or 200 MiB */
	QUARANTINE_BLOCK_BYTES = 4096,     /* message sizes are rounded up to this */
	/* Left free for the mailboxes and queues. On a small file system, a quarter is left instead. */
	QUARANTINE_RESERVE_BYTES = 1024 * 1024 * 1024,
	QUARANTINE_RESERVE_FILES = 10000,
	RELEASED_COPY_S = 7 * 86400,
};

struct quarantine_item {
	char id[QUARANTINE_ID_SIZE]; /* begins with the time, so ids sort by age */
	int64_t time_s;              /* Unix time of arrival or, for a released copy, of its release */
	uint64_t bytes;              /* rounded up to whole blocks */
	unsigned recipients;
};

/* The quarantined messages. Zero-initialize before use. */
struct quarantine_index {
	struct quarantine_item *items; /* sorted by id */
	unsigned count;
	uint64_t bytes; /* with each message rounded up to whole blocks */
	uint64_t recipients;
};

/* The file system that holds the quarantine. A total of 0 means that there is no known limit. */
struct disk_space {
	uint64_t total_bytes, free_bytes;
	uint64_t total_files, free_files;
};

/* Frees and resets the index. */
void quarantine_index_fini(struct quarantine_index *index);

/* Adds a message of `size` bytes; 0 for an envelope without content. */
void quarantine_index_add(struct quarantine_index *index, const char id[QUARANTINE_ID_SIZE], int64_t time_s,
        uint64_t size, unsigned recipients);

/* Removes `item`, which must be in the index. */
void quarantine_index_remove(struct quarantine_index *index, const struct quarantine_item *item);

/* Returns true if the index has the message `id`. */
bool quarantine_index_has(const struct quarantine_index *index, const char *id);

/* Returns the item with the earliest time, or NULL if the index is empty. */
const struct quarantine_item *quarantine_index_oldest(const struct quarantine_index *index);

/*
 * Returns the limit that keeps the quarantine from taking a message that needs another `wanted_bytes` of
 * `disk`. The last message may exceed `mib`, so that a large message never waits while there is still room.
 */
enum quarantine_limit quarantine_index_limit_reached(
        const struct quarantine_index *index, unsigned mib, struct disk_space disk, uint64_t wanted_bytes);

/* Returns `disk` as it would be without the files of the messages in `index`. */
struct disk_space quarantine_index_space_without(
        const struct quarantine_index *index, struct disk_space disk);

/* Returns true if `held` and `released` together reach a limit; see quarantine_index_limit_reached(). */
bool quarantine_index_is_crowded(const struct quarantine_index *held, const struct quarantine_index *released,
        unsigned mib, struct disk_space disk, uint64_t wanted_bytes);

/* Returns how many of the first items are older than `days`. With 0 days, nothing expires. */
unsigned quarantine_index_count_expired(const struct quarantine_index *index, unsigned days, int64_t now_s);
