/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/ingress/verdict.h"

#include <stdlib.h>

#include "proto/util/alloc.h"
#include "proto/util/sorted.h"

const char *outcome_name(enum outcome outcome)
{
	static const char *const names[OUTCOMES] = {"delivered", "deferred", "quarantined"};

	return names[outcome];
}

const char *refusal_cause_name(enum refusal_cause cause)
{
	static const char *const names[REFUSAL_CAUSES] = {
	        "", "refused", "unknown-user", "unsafe-address", "too-large", "loop", "deferred-too-long"};

	return names[cause];
}

void deferrals_fini(struct deferrals *deferrals)
{
	free(deferrals->entries);
	*deferrals = (struct deferrals){.count = 0};
}

static int compare_ids(const void *a, const void *b)
{
	return memcmp(a, b, MESSAGE_ID_SIZE);
}

static void drop_stale_deferrals(struct deferrals *deferrals, int64_t now_ms)
{
	unsigned count = 0;

	for (unsigned i = 0; i < deferrals->count; i++) {
		if (now_ms - deferrals->entries[i].last_ms <= DEFERRAL_GAP_MS)
			deferrals->entries[count++] = deferrals->entries[i];
	}
	deferrals->count = count;
}

/*
 * Records a deferral. Returns true if the server has deferred this message for DEFERRAL_LIMIT_MS, and has
 * accepted another meanwhile. While the table is full, new messages are not tracked.
 */
static bool record_deferral(struct deferrals *deferrals, int64_t now_ms, const uint8_t id[MESSAGE_ID_SIZE])
{
	struct deferred_message *entry;
	unsigned index;

	drop_stale_deferrals(deferrals, now_ms);
	index = sorted_lower_bound(deferrals->entries, deferrals->count, sizeof *entry, id, compare_ids);
	if (index < deferrals->count && compare_ids(&deferrals->entries[index], id) == 0) {
		entry = &deferrals->entries[index];
		entry->last_ms = now_ms;
		return now_ms - entry->first_ms >= DEFERRAL_LIMIT_MS &&
		       deferrals->accepted_ms > entry->first_ms;
	}
	if (deferrals->count < DEFERRALS_MAX) {
		entry = array_insert(&deferrals->entries, &deferrals->count, index, sizeof *entry);
		memcpy(entry->id, id, MESSAGE_ID_SIZE);
		entry->first_ms = entry->last_ms = now_ms;
	}
	return false;
}

static struct verdict quarantine(enum refusal_cause cause)
{
	return (struct verdict){OUTCOME_QUARANTINED, cause};
}

bool verdict_before_delivery(
        const struct envelope *envelope, uint64_t size, unsigned passes, struct verdict *out)
{
	if (!sender_is_safe(envelope) || !recipient_is_safe(envelope))
		*out = quarantine(CAUSE_UNSAFE_ADDRESS);
	else if (size > INGRESS_MESSAGE_MAX)
		*out = quarantine(CAUSE_TOO_LARGE);
	else if (passes >= PASSES_BEFORE_LOOP)
		*out = quarantine(CAUSE_LOOP);
	else
		return false;
	return true;
}

bool verdict_needs_postmaster(const struct exchange_result *result)
{
	return result->code / 100 != 2 && result->code / 100 != 4;
}

struct verdict verdict_after_delivery(struct deferrals *deferrals, int64_t now_ms,
        const uint8_t id[MESSAGE_ID_SIZE], const struct exchange_result *result, bool accepts_postmaster)
{
	if (result->code / 100 == 2) {
		deferrals->accepted_ms = now_ms;
		return (struct verdict){OUTCOME_DELIVERED, CAUSE_NONE};
	}
	if (result->code / 100 == 5 && accepts_postmaster)
		return quarantine(result->is_unknown_user ? CAUSE_UNKNOWN_USER : CAUSE_REFUSED);
	if (record_deferral(deferrals, now_ms, id))
		return quarantine(CAUSE_DEFERRED_TOO_LONG);
	return (struct verdict){OUTCOME_DEFERRED, CAUSE_NONE};
}

enum answer verdict_answer(struct verdict verdict)
{
	if (verdict.outcome == OUTCOME_DEFERRED)
		return ANSWER_DEFERRED;
	return ANSWER_OK;
}

enum answer verdict_of_probe(const struct exchange_result *result, bool accepts_postmaster)
{
	if (result->code / 100 == 2)
		return ANSWER_OK;
	if (result->code / 100 == 5 && result->step == STEP_RCPT && accepts_postmaster)
		return ANSWER_NO_RECIPIENT;
	return ANSWER_DEFERRED;
}
