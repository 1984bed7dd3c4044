/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/ingress/deferrals.h"

#include <sodium.h>

#include "proto/types/key.h"
#include "proto/util/alloc.h"
#include "proto/util/sorted.h"

/* A message has a separate entry for each of these. */
enum deferral_kind : uint8_t { BY_SERVER, BY_FULL_MAILBOX, BY_FULL_QUARANTINE, DEFERRAL_KINDS };

static int compare_ids(const void *a, const void *b)
{
	return memcmp(a, b, MESSAGE_ID_SIZE);
}

static void compute_id(const struct attempt *attempt, enum deferral_kind kind, uint8_t id[MESSAGE_ID_SIZE])
{
	const struct envelope *envelope = attempt->envelope;
	const char *queue_id = envelope->origin.queue_id;
	crypto_generichash_state hash;

	crypto_generichash_init(&hash, attempt->relay, KEY_SIZE, MESSAGE_ID_SIZE);
	crypto_generichash_update(&hash, (const uint8_t *)&kind, sizeof kind);
	crypto_generichash_update(&hash, (const uint8_t *)&envelope->size, sizeof envelope->size);
	crypto_generichash_update(&hash, (const uint8_t *)envelope->sender, strlen(envelope->sender) + 1);
	crypto_generichash_update(&hash, (const uint8_t *)attempt->recipient, strlen(attempt->recipient) + 1);
	crypto_generichash_update(&hash, (const uint8_t *)queue_id, strlen(queue_id) + 1);
	crypto_generichash_update(&hash, envelope->origin.address.bytes, envelope->origin.address.length);
	crypto_generichash_final(&hash, id, MESSAGE_ID_SIZE);
}

static void drop_expired(struct deferrals *deferrals, int64_t now_ms)
{
	unsigned count = 0;

	for (unsigned i = 0; i < deferrals->count; i++) {
		if (now_ms <= deferrals->entries[i].expiry_ms)
			deferrals->entries[count++] = deferrals->entries[i];
	}
	deferrals->count = count;
}

struct lookup {
	struct deferred_message *entry; /* NULL: the message is new, and the table is full */
	bool is_new;
};

/* Finds or adds the entry for `attempt`, and postpones its expiry. */
static struct lookup touch(
        struct deferrals *deferrals, const struct attempt *attempt, enum deferral_kind kind)
{
	/* An outage between two retries does not restart the wait for a full mailbox. */
	int64_t gap_ms = kind == BY_FULL_MAILBOX ? 2 * (int64_t)FULL_MAILBOX_WAIT_MS : DEFERRAL_GAP_MS;
	struct deferred_message *entry;
	uint8_t id[MESSAGE_ID_SIZE];

	compute_id(attempt, kind, id);
	drop_expired(deferrals, attempt->now_ms);
	entry = sorted_find(deferrals->entries, deferrals->count, sizeof *entry, id, compare_ids);
	bool is_new = entry == nullptr;

	if (is_new && deferrals->count == DEFERRALS_MAX)
		return (struct lookup){};
	if (is_new) {
		entry = sorted_insert(&deferrals->entries, &deferrals->count, sizeof *entry, id, compare_ids);
		*entry = (struct deferred_message){.first_ms = attempt->now_ms};
		memcpy(entry->id, id, MESSAGE_ID_SIZE);
	}
	entry->expiry_ms = attempt->now_ms + gap_ms;
	return (struct lookup){entry, is_new};
}

bool deferrals_is_retry(const struct deferrals *deferrals, const struct attempt *attempt)
{
	for (enum deferral_kind kind = BY_SERVER; kind < DEFERRAL_KINDS; kind++) {
		uint8_t id[MESSAGE_ID_SIZE];

		compute_id(attempt, kind, id);
		if (sorted_find(deferrals->entries, deferrals->count, sizeof *deferrals->entries, id,
		            compare_ids) != nullptr)
			return true;
	}
	return false;
}

bool deferrals_record(struct deferrals *deferrals, const struct attempt *attempt)
{
	const struct deferred_message *entry = touch(deferrals, attempt, BY_SERVER).entry;

	return entry != nullptr && attempt->now_ms - entry->first_ms >= DEFERRAL_LIMIT_MS;
}

bool deferrals_record_full_quarantine(struct deferrals *deferrals, const struct attempt *attempt)
{
	return touch(deferrals, attempt, BY_FULL_QUARANTINE).is_new;
}

/* A message that cannot be tracked is safer in the quarantine than waiting until it bounces. */
static bool is_wait_over(const struct deferred_message *entry, int64_t now_ms)
{
	return entry == nullptr || now_ms - entry->first_ms >= FULL_MAILBOX_WAIT_MS;
}

bool deferrals_record_full_mailbox(struct deferrals *deferrals, const struct attempt *attempt)
{
	struct lookup found = touch(deferrals, attempt, BY_FULL_MAILBOX);

	return is_wait_over(found.entry, attempt->now_ms) || (!found.is_new && !found.entry->is_dated);
}

bool deferrals_end_mailbox_wait(struct deferrals *deferrals, const struct attempt *attempt, int64_t age_s)
{
	struct deferred_message *entry = touch(deferrals, attempt, BY_FULL_MAILBOX).entry;

	if (entry != nullptr) {
		entry->is_dated = true;
		if (age_s > 0)
			entry->first_ms = attempt->now_ms - age_s * 1000;
	}
	return is_wait_over(entry, attempt->now_ms);
}
