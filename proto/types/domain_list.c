/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/types/domain_list.h"

#include <stdlib.h>

#include "proto/util/alloc.h"

enum { NAME_BLOCK_MIN_BYTES = 256, NAME_BLOCK_MAX_BYTES = 32 * 1024 };

struct name_block {
	struct name_block *previous;
	size_t used, size;
	char texts[];
};

/* Returns `size` zeroed bytes that stay in place until domain_list_fini(). */
static char *take_space(struct domain_list *list, size_t size)
{
	struct name_block *block = list->blocks;

	if (block == NULL || block->size - block->used < size) {
		size_t spare = block != NULL ? 2 * block->size : NAME_BLOCK_MIN_BYTES;

		if (spare > NAME_BLOCK_MAX_BYTES)
			spare = NAME_BLOCK_MAX_BYTES;
		block = allocate(1, sizeof *block + size + spare);
		block->previous = list->blocks;
		block->size = size + spare;
		list->blocks = block;
	}
	block->used += size;
	return block->texts + block->used - size;
}

void domain_list_add(struct domain_list *list, struct bytes name)
{
	char *copy = take_space(list, name.length + 1);

	if (name.length > 0)
		memcpy(copy, name.data, name.length);
	*(char **)array_add(&list->names, &list->count, sizeof *list->names) = copy;
}

bool domain_list_contains(const struct domain_list *list, const char *name)
{
	for (unsigned i = 0; i < list->count; i++) {
		if (strcmp(list->names[i], name) == 0)
			return true;
	}
	return false;
}

void domain_list_fini(struct domain_list *list)
{
	while (list->blocks != NULL) {
		struct name_block *block = list->blocks;

		list->blocks = block->previous;
		free(block);
	}
	free(list->names);
	*list = (struct domain_list){.count = 0};
}
