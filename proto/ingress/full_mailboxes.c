/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/ingress/full_mailboxes.h"

#include <stdio.h>
#include <string.h>

/* Returns the index of `recipient`, or the count. */
static unsigned find(const struct full_mailboxes *mailboxes, const char *recipient)
{
	struct reason address = text_reason(recipient);
	unsigned index = 0;

	while (index < mailboxes->count && !reason_equal(&mailboxes->entries[index].address, &address))
		index++;
	return index;
}

static unsigned find_stalest(const struct full_mailboxes *mailboxes)
{
	unsigned stalest = 0;

	for (unsigned i = 1; i < mailboxes->count; i++) {
		if (mailboxes->entries[i].last_s < mailboxes->entries[stalest].last_s)
			stalest = i;
	}
	return stalest;
}

void full_mailboxes_add(struct full_mailboxes *mailboxes, const char *recipient, int64_t now_s)
{
	unsigned index = find(mailboxes, recipient);

	if (index == FULL_MAILBOXES_MAX)
		index = find_stalest(mailboxes);
	else if (index == mailboxes->count)
		mailboxes->count++;
	mailboxes->entries[index] = (struct full_mailbox){text_reason(recipient), now_s};
}

void full_mailboxes_remove(struct full_mailboxes *mailboxes, const char *recipient)
{
	unsigned index = find(mailboxes, recipient);

	if (index < mailboxes->count)
		mailboxes->entries[index] = mailboxes->entries[--mailboxes->count];
}

/* Appends `address` to a list. One that does not fit is left out, since a part could name another mailbox. */
static void append_name(struct reason *names, const char *address)
{
	struct reason longer = {};
	const char *separator = names->text[0] != '\0' ? ", " : "";
	int length = snprintf(longer.text, sizeof longer.text, "%s%s%s", names->text, separator, address);

	if (length < (int)sizeof longer.text)
		*names = longer;
}

unsigned full_mailboxes_list(const struct full_mailboxes *mailboxes, int64_t now_s, struct reason *names)
{
	unsigned count = 0;

	*names = NO_REASON;
	for (unsigned i = 0; i < mailboxes->count; i++) {
		if (now_s - FULL_MAILBOX_GAP_S > mailboxes->entries[i].last_s)
			continue;
		append_name(names, mailboxes->entries[i].address.text);
		count++;
	}
	return count;
}
