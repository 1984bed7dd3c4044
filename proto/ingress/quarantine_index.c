/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/ingress/quarantine_index.h"

#include <stdlib.h>
#include <string.h>

#include "proto/util/sorted.h"

enum { DAY_S = 86400, MIB = 1024 * 1024 };

void quarantine_index_fini(struct quarantine_index *index)
{
	free(index->items);
	*index = (struct quarantine_index){.count = 0};
}

void quarantine_index_add(struct quarantine_index *index, const char id[QUARANTINE_ID_SIZE], int64_t time_s,
        uint64_t size, unsigned recipients)
{
	struct quarantine_item *item = sorted_insert(&index->items, &index->count, sizeof *item, id, by_name);

	memcpy(item->id, id, sizeof item->id);
	item->time_s = time_s;
	item->bytes = (size + QUARANTINE_BLOCK_BYTES - 1) / QUARANTINE_BLOCK_BYTES * QUARANTINE_BLOCK_BYTES;
	item->recipients = recipients;
	index->bytes += item->bytes;
	index->recipients += recipients;
}

void quarantine_index_remove(struct quarantine_index *index, const struct quarantine_item *item)
{
	size_t position = (size_t)(item - index->items);

	index->bytes -= item->bytes;
	index->recipients -= item->recipients;
	index->count--;
	memmove(&index->items[position], item + 1, (index->count - position) * sizeof *item);
}

bool quarantine_index_has(const struct quarantine_index *index, const char *id)
{
	return sorted_find(index->items, index->count, sizeof *index->items, id, by_name) != nullptr;
}

const struct quarantine_item *quarantine_index_oldest(const struct quarantine_index *index)
{
	const struct quarantine_item *oldest = nullptr;

	for (unsigned i = 0; i < index->count; i++) {
		if (oldest == nullptr || index->items[i].time_s < oldest->time_s)
			oldest = &index->items[i];
	}
	return oldest;
}

static uint64_t reserve_of(uint64_t total, uint64_t usual)
{
	return total / 4 < usual ? total / 4 : usual;
}

static bool would_use_reserve(struct disk_space disk, uint64_t wanted_bytes)
{
	if (disk.free_files < reserve_of(disk.total_files, QUARANTINE_RESERVE_FILES))
		return true;
	return disk.total_bytes > 0 &&
	       disk.free_bytes < reserve_of(disk.total_bytes, QUARANTINE_RESERVE_BYTES) + wanted_bytes;
}

enum quarantine_limit quarantine_index_limit_reached(
        const struct quarantine_index *index, unsigned mib, struct disk_space disk, uint64_t wanted_bytes)
{
	if (index->recipients >= QUARANTINE_RECIPIENTS_MAX)
		return QUARANTINE_LIMIT_RECIPIENTS;
	if (index->bytes >= (uint64_t)mib * MIB)
		return QUARANTINE_LIMIT_SIZE;
	return would_use_reserve(disk, wanted_bytes) ? QUARANTINE_LIMIT_DISK : QUARANTINE_LIMIT_NONE;
}

struct disk_space quarantine_index_space_without(const struct quarantine_index *index, struct disk_space disk)
{
	/* Each message has a second file, its envelope. */
	disk.free_bytes += index->bytes + (uint64_t)index->count * QUARANTINE_BLOCK_BYTES;
	disk.free_files += 2 * (uint64_t)index->count;
	return disk;
}

bool quarantine_index_is_crowded(const struct quarantine_index *held, const struct quarantine_index *released,
        unsigned mib, struct disk_space disk, uint64_t wanted_bytes)
{
	const struct quarantine_index both = {.bytes = held->bytes + released->bytes,
	        .recipients = held->recipients + released->recipients};

	return quarantine_index_limit_reached(&both, mib, disk, wanted_bytes) != QUARANTINE_LIMIT_NONE;
}

unsigned quarantine_index_count_expired(const struct quarantine_index *index, unsigned days, int64_t now_s)
{
	unsigned count = 0;

	while (days > 0 && count < index->count && now_s - index->items[count].time_s > (int64_t)days * DAY_S)
		count++;
	return count;
}
