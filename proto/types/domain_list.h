/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * An append-only list of names. Pure; aborts when out of memory.
 */
#pragma once

#include "proto/util/bytes.h"

/* Domain names in the order in which they were added. The list owns them. */
struct domain_list {
	char **names;
	unsigned count;
	/* Storage for the strings, in blocks because there can be tens of thousands. */
	struct name_block *blocks;
};

/* Appends a copy of `name`, which needs no NUL. */
void domain_list_add(struct domain_list *list, struct bytes name);

/* Returns true if `name` is in the list. Takes linear time. */
bool domain_list_contains(const struct domain_list *list, const char *name);

/* Frees the names and empties the list. */
void domain_list_fini(struct domain_list *list);
