/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/ingress/eviction.h"

#include <stdlib.h>

#include "proto/util/alloc.h"
#include "proto/util/sorted.h"

enum { DAY_S = 86400, MIB = 1024 * 1024 };

struct network_usage {
	struct address network;
	uint64_t bytes, recipients;
};

static int compare_networks(const void *a, const void *b)
{
	return address_compare(a, b);
}

static struct network_usage *usage_of(struct quarantine_index *index, const struct address *network)
{
	struct network_usage *usage;
	unsigned position = sorted_lower_bound(
	        index->networks, index->network_count, sizeof *usage, network, compare_networks);

	if (position < index->network_count && compare_networks(&index->networks[position], network) == 0)
		return &index->networks[position];
	usage = array_insert(&index->networks, &index->network_count, position, sizeof *usage);
	usage->network = *network;
	return usage;
}

void quarantine_index_fini(struct quarantine_index *index)
{
	free(index->items);
	free(index->networks);
	*index = (struct quarantine_index){.count = 0};
}

void quarantine_index_add(struct quarantine_index *index, const char id[QUARANTINE_ID_SIZE], int64_t time_s,
        const struct address *client, uint64_t size, unsigned recipients)
{
	struct quarantine_item *item = sorted_insert(&index->items, &index->count, sizeof *item, id, by_name);
	struct network_usage *usage;

	memcpy(item->id, id, sizeof item->id);
	item->network = address_network(client);
	item->time_s = time_s;
	item->bytes = (size + QUARANTINE_BLOCK_BYTES - 1) / QUARANTINE_BLOCK_BYTES * QUARANTINE_BLOCK_BYTES;
	item->recipients = recipients;
	usage = usage_of(index, &item->network);
	usage->bytes += item->bytes;
	usage->recipients += recipients;
	index->bytes += item->bytes;
	index->recipients += recipients;
}

/* Returns the oldest item of the network with the most content or, if not `by_bytes`, the most recipients. */
static struct quarantine_item *find_victim(const struct quarantine_index *index, bool by_bytes)
{
	const struct network_usage *largest = &index->networks[0];
	struct quarantine_item *item = index->items;

	for (unsigned i = 1; i < index->network_count; i++) {
		const struct network_usage *usage = &index->networks[i];

		if (by_bytes ? usage->bytes > largest->bytes : usage->recipients > largest->recipients)
			largest = usage;
	}
	while (address_compare(&item->network, &largest->network) != 0 || (by_bytes && item->bytes == 0))
		item++;
	return item;
}

static void drop_content(struct quarantine_index *index, struct quarantine_item *item)
{
	usage_of(index, &item->network)->bytes -= item->bytes;
	index->bytes -= item->bytes;
	item->bytes = 0;
}

static void drop_item(struct quarantine_index *index, struct quarantine_item *item)
{
	struct network_usage *usage = usage_of(index, &item->network);

	drop_content(index, item);
	usage->recipients -= item->recipients;
	index->recipients -= item->recipients;
	if (usage->recipients == 0) {
		index->network_count--;
		memmove(usage, usage + 1,
		        (size_t)(index->networks + index->network_count - usage) * sizeof *usage);
	}
	index->count--;
	memmove(item, item + 1, (size_t)(index->items + index->count - item) * sizeof *item);
}

enum eviction quarantine_index_evict(struct quarantine_index *index, struct quarantine_limits limits,
        int64_t now_s, char id[QUARANTINE_ID_SIZE])
{
	struct quarantine_item *item;

	if (index->count > 0 && now_s - index->items[0].time_s > (int64_t)limits.days * DAY_S) {
		item = &index->items[0];
	} else if (index->recipients > QUARANTINE_RECIPIENTS_MAX) {
		item = find_victim(index, false);
	} else if (index->bytes > (uint64_t)limits.mib * MIB) {
		item = find_victim(index, true);
		memcpy(id, item->id, sizeof item->id);
		drop_content(index, item);
		return EVICT_CONTENT;
	} else {
		return EVICT_NOTHING;
	}
	memcpy(id, item->id, sizeof item->id);
	drop_item(index, item);
	return EVICT_ALL;
}
