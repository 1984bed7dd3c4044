/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/ingress/verdict.h"

const char *outcome_name(enum outcome outcome)
{
	static const char *const names[OUTCOMES] = {"delivered", "deferred", "refused", "quarantined"};

	return names[outcome];
}

const char *refusal_cause_name(enum refusal_cause cause)
{
	static const char *const names[REFUSAL_CAUSES] = {"", "refused", "unknown-user", "unsafe-address",
	        "too-large", "loop", "deferred-too-long", "quarantine-full", "mailbox-full"};

	return names[cause];
}

/*
 * Returns the verdict for mail that the ingress will not forward. Live mail is deferred, since otherwise
 * anyone could fill the quarantine.
 */
static struct verdict defer_or_quarantine(const struct envelope *envelope, enum refusal_cause cause)
{
	return (struct verdict){envelope->origin.is_live ? OUTCOME_DEFERRED : OUTCOME_QUARANTINED, cause};
}

bool verdict_can_wait(const struct deferrals *deferrals, const uint8_t *relay,
        const struct relay_session *session, struct bytes unread)
{
	const struct envelope *envelope = &session->smtp.envelope;
	const struct attempt attempt = {
	        .relay = relay, .envelope = envelope, .recipient = envelope->recipient};

	return !envelope->origin.is_live && session->smtp.recipient_count == 0 &&
	       command_skip(&unread, "DATA\r\n") && !deferrals->is_latest_deferred &&
	       !deferrals_is_retry(deferrals, &attempt);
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

static struct verdict wait_for_mailbox(
        struct deferrals *deferrals, const struct attempt *attempt, const struct verdict_facts *facts)
{
	bool is_taken = facts->has_message ? deferrals_end_mailbox_wait(deferrals, attempt, facts->age_s)
	                                   : deferrals_record_full_mailbox(deferrals, attempt);

	return (struct verdict){is_taken ? OUTCOME_QUARANTINED : OUTCOME_DEFERRED, CAUSE_MAILBOX_FULL};
}

struct verdict verdict_after_reply(
        struct deferrals *deferrals, int64_t now_ms, const struct verdict_facts *facts)
{
	const struct exchange_result *result = facts->result;
	const struct attempt attempt = {facts->relay, facts->envelope, facts->envelope->recipient, now_ms};
	bool is_live = facts->envelope->origin.is_live;

	if (!is_live && !facts->has_message)
		deferrals->is_latest_deferred = result->code / 100 != 2 && result->code / 100 != 5;
	if (result->code / 100 == 2)
		return (struct verdict){OUTCOME_DELIVERED, CAUSE_NONE};
	if (result->is_mailbox_full && !is_live)
		return wait_for_mailbox(deferrals, &attempt, facts);
	if (result->code / 100 == 5 && facts->postmaster != POSTMASTER_REFUSED) {
		bool is_final =
		        facts->saw_original_client || result->is_unknown_user || result->is_mailbox_full;

		return (struct verdict){is_live && is_final ? OUTCOME_REFUSED : OUTCOME_QUARANTINED,
		        result->is_unknown_user ? CAUSE_UNKNOWN_USER : CAUSE_REFUSED};
	}
	if (!is_live && facts->postmaster == POSTMASTER_ACCEPTED && deferrals_record(deferrals, &attempt))
		return (struct verdict){OUTCOME_QUARANTINED, CAUSE_DEFERRED_TOO_LONG};
	return (struct verdict){OUTCOME_DEFERRED, CAUSE_NONE};
}
