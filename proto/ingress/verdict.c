/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/ingress/verdict.h"

#include <stdlib.h>

#include <sodium.h>

#include "proto/util/alloc.h"
#include "proto/util/sorted.h"

const char *outcome_name(enum outcome outcome)
{
	static const char *const names[OUTCOMES] = {"delivered", "deferred", "refused", "quarantined"};

	return names[outcome];
}

const char *refusal_cause_name(enum refusal_cause cause)
{
	static const char *const names[REFUSAL_CAUSES] = {"", "refused", "unknown-user", "unsafe-address",
	        "too-large", "loop", "deferred-too-long", "quarantine-full"};

	return names[cause];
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
 * Records a deferral. Returns true if the server has deferred this message for DEFERRAL_LIMIT_MS. While
 * the table is full, new messages are not tracked.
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
		return now_ms - entry->first_ms >= DEFERRAL_LIMIT_MS;
	}
	if (deferrals->count < DEFERRALS_MAX) {
		entry = array_insert(&deferrals->entries, &deferrals->count, index, sizeof *entry);
		memcpy(entry->id, id, MESSAGE_ID_SIZE);
		entry->first_ms = entry->last_ms = now_ms;
	}
	return false;
}

/* Computes an ID that is stable across retries. Uses only the envelope, since DATA may never be reached. */
static void compute_message_id(const struct verdict_facts *facts, uint8_t id[MESSAGE_ID_SIZE])
{
	const struct envelope *envelope = facts->envelope;
	crypto_generichash_state hash;

	crypto_generichash_init(&hash, facts->relay, KEY_SIZE, MESSAGE_ID_SIZE);
	crypto_generichash_update(&hash, (const uint8_t *)envelope->sender, strlen(envelope->sender) + 1);
	crypto_generichash_update(
	        &hash, (const uint8_t *)envelope->recipient, strlen(envelope->recipient) + 1);
	crypto_generichash_update(&hash, envelope->origin.address.bytes, envelope->origin.address.length);
	crypto_generichash_final(&hash, id, MESSAGE_ID_SIZE);
}

/*
 * Returns the verdict for mail that the ingress will not forward. Live mail is deferred, since otherwise
 * anyone could fill the quarantine.
 */
static struct verdict defer_or_quarantine(const struct envelope *envelope, enum refusal_cause cause)
{
	return (struct verdict){envelope->origin.is_live ? OUTCOME_DEFERRED : OUTCOME_QUARANTINED, cause};
}

struct verdict verdict_before_recipient(const struct envelope *envelope)
{
	enum address_risk sender = sender_risk(envelope), recipient = recipient_risk(envelope);

	if (sender == ADDRESS_SAFE && recipient == ADDRESS_SAFE)
		return (struct verdict){OUTCOME_DELIVERED, CAUSE_NONE};
	if (envelope->origin.is_live && (sender == ADDRESS_HARMFUL || recipient == ADDRESS_HARMFUL))
		return (struct verdict){OUTCOME_REFUSED, CAUSE_UNSAFE_ADDRESS};
	return defer_or_quarantine(envelope, CAUSE_UNSAFE_ADDRESS);
}

struct verdict verdict_before_message(const struct envelope *envelope, uint64_t size, unsigned passes)
{
	if (size > INGRESS_MESSAGE_MAX)
		return defer_or_quarantine(envelope, CAUSE_TOO_LARGE);
	if (passes >= PASSES_BEFORE_LOOP)
		return defer_or_quarantine(envelope, CAUSE_LOOP);
	return (struct verdict){OUTCOME_DELIVERED, CAUSE_NONE};
}

enum answer verdict_local_answer(struct verdict verdict)
{
	if (verdict.outcome == OUTCOME_REFUSED)
		return ANSWER_HARMFUL_ADDRESS;
	if (verdict.outcome != OUTCOME_DEFERRED)
		return ANSWER_OK;
	if (verdict.cause == CAUSE_UNSAFE_ADDRESS)
		return ANSWER_UNSUPPORTED_ADDRESS;
	return verdict.cause == CAUSE_LOOP ? ANSWER_LOOP : ANSWER_TOO_LARGE;
}

bool verdict_needs_postmaster(const struct exchange_result *result)
{
	return result->code / 100 != 2 && result->code / 100 != 4;
}

enum postmaster verdict_on_postmaster(
        const struct exchange_result *result, const struct exchange_result *probe)
{
	if (exchange_probe_has_passed(probe))
		return POSTMASTER_ACCEPTED;
	/* A rejection before RCPT may be specific to the probe, unless the client failed at the same step. */
	if (probe->code / 100 == 5 && (probe->step == STEP_RCPT || probe->step == result->step))
		return POSTMASTER_REFUSED;
	/*
	 * Don't treat the server as down if it is merely slow, or if it dropped this client and banned the
	 * probe. A client could provoke either to get its mail queued.
	 */
	if (result->code == 0 && result->step < STEP_MAIL && !result->timed_out && probe->code == 0 &&
	        !probe->timed_out)
		return POSTMASTER_UNREACHABLE;
	return POSTMASTER_UNKNOWN;
}

bool verdict_is_unknown_domain(const struct exchange_result *probe, bool is_external)
{
	if (probe->step != STEP_RCPT)
		return false;
	return probe->is_relay_denied || (probe->code / 100 == 5 && (!is_external || probe->is_unknown_user));
}

struct verdict verdict_after_reply(
        struct deferrals *deferrals, int64_t now_ms, const struct verdict_facts *facts)
{
	const struct exchange_result *result = facts->result;
	bool is_live = facts->envelope->origin.is_live;
	uint8_t id[MESSAGE_ID_SIZE];

	if (result->code / 100 == 2)
		return (struct verdict){OUTCOME_DELIVERED, CAUSE_NONE};
	if (result->code / 100 == 5 && facts->postmaster != POSTMASTER_REFUSED) {
		bool is_final = facts->saw_original_client || result->is_unknown_user;

		return (struct verdict){is_live && is_final ? OUTCOME_REFUSED : OUTCOME_QUARANTINED,
		        result->is_unknown_user ? CAUSE_UNKNOWN_USER : CAUSE_REFUSED};
	}
	if (!is_live && facts->postmaster == POSTMASTER_ACCEPTED) {
		compute_message_id(facts, id);
		if (record_deferral(deferrals, now_ms, id))
			return (struct verdict){OUTCOME_QUARANTINED, CAUSE_DEFERRED_TOO_LONG};
	}
	return (struct verdict){OUTCOME_DEFERRED, CAUSE_NONE};
}
