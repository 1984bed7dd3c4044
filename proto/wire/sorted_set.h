/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The two encodings of a set in a card or a beacon (SPEC 4.2). Both are in ascending order without
 * duplicates, so they are searched in place and never unpacked. Pure.
 *
 *   sorted set   entries of one fixed size, concatenated
 *   domains      valid domain names, each followed by a line feed
 *
 * Except for the _is_valid functions, all require a valid set.
 */
#pragma once

#include "proto/types/domain.h"
#include "proto/util/bytes.h"

/* Returns true if `set` is a whole number of entries, in strictly ascending order. */
bool sorted_set_is_valid(struct bytes set, size_t entry_size);

/* Returns true if an entry begins with the `prefix_size` bytes at `prefix`. Takes logarithmic time. */
static inline bool sorted_set_contains(
        struct bytes set, size_t entry_size, const void *prefix, size_t prefix_size)
{
	size_t low = 0, high = set.length / entry_size;

	while (low < high) {
		size_t middle = low + (high - low) / 2;
		int order = compare_key_bytes(set.data + middle * entry_size, prefix, prefix_size);

		if (order == 0)
			return true;
		if (order < 0)
			low = middle + 1;
		else
			high = middle;
	}
	return false;
}

/* Returns true if each line passes domain_check(), and the lines are in strictly ascending order. */
bool domains_are_valid(struct bytes domains);

/* Returns true if `name` is one of the domains. Takes logarithmic time. */
bool domains_contain(struct bytes domains, const char *name);

/* Removes the first domain from `*domains` and sets `name` to a view of it. Returns false if none is left.
 */
bool domains_next(struct bytes *domains, struct bytes *name);

/* Like domains_next(), but copies the name. */
bool domains_next_name(struct bytes *domains, struct domain_name *name);
