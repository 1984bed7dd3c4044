/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/outbound/exit_batch.h"

#include <stdlib.h>

#include "proto/util/alloc.h"

struct batch_entry {
	struct exchange_result reply; /* from the current exit */
	struct exit_answer answer;    /* the best from earlier exits */
};

void exit_batch_reset(struct exit_batch *batch, struct command_group group)
{
	exit_batch_fini(batch);
	*batch = (struct exit_batch){.group = group, .count = group.count > 0 ? group.count : 1};
	batch->entries = allocate(batch->count, sizeof *batch->entries);
}

void exit_batch_fini(struct exit_batch *batch)
{
	free(batch->group.recipients);
	free(batch->entries);
}

bool exit_batch_advance(struct exit_batch *batch, const struct exchange_result *result)
{
	if (batch->position + 1 == batch->count)
		return false;
	batch->entries[batch->position++].reply = *result;
	return true;
}

struct exit_answer exit_batch_settle(struct exit_batch *batch, const struct exit_answer *last, bool overrides)
{
	for (unsigned i = 0; i < batch->count; i++) {
		struct batch_entry *entry = &batch->entries[i];
		struct exit_answer answer = *last;

		if (i < batch->position)
			answer.result = entry->reply;
		if (overrides || exit_reply_takes_precedence(&answer.result, &entry->answer.result))
			entry->answer = answer;
	}
	return batch->entries[batch->count - 1].answer;
}

const struct exit_answer *exit_batch_take(struct exit_batch *batch)
{
	return batch->taken < batch->count ? &batch->entries[batch->taken++].answer : NULL;
}
