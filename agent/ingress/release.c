/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "agent/ingress/release.h"

#include <errno.h>
#include <stdio.h>
#include <unistd.h>

#include "agent/ingress/recipient_probe.h"
#include "store/quarantine.h"

static bool fail(const char *reason)
{
	fprintf(stderr, "%s\n", reason);
	return false;
}

/*
 * Fills `envelope` from a quarantine record. Returns false if the recipient is unsafe, or not in one of our
 * domains. A sender that is not safe becomes the null sender.
 */
static bool restore_envelope(
        const struct settings *settings, const struct message_record *record, struct envelope *envelope)
{
	memcpy(envelope->sender, record->sender, sizeof envelope->sender);
	memcpy(envelope->recipient, record->recipient, sizeof envelope->recipient);
	envelope->is_8bit = true;
	envelope->is_utf8 = mailbox_needs_utf8(envelope->sender) || mailbox_needs_utf8(envelope->recipient);
	if (!sender_is_safe(envelope))
		envelope->sender[0] = '\0';
	return envelope_set_domain(envelope) && settings_claims(settings, envelope->domain) &&
	       recipient_is_safe(envelope);
}

static void on_result(void *context, const struct exchange_result *result)
{
	*(struct exchange_result *)context = *result;
}

bool release_message(struct ingress *ingress, const char *id)
{
	struct upstream_request request = {.plan.wants_tls = true};
	struct mailbox recipient;
	struct exchange_result result = {.code = 0};
	struct message_record record;

	if (!quarantine_id_is_valid(id) || !quarantine_read_record(&ingress->paths, id, &record))
		return fail("no such message");
	if (!restore_envelope(ingress->settings, &record, &request.plan.envelope))
		return fail("its recipient is not a plain address in a claimed domain");
	if (record.size > INGRESS_MESSAGE_MAX)
		return fail("only its beginning was kept");
	/* Probe first: the server may accept an unknown recipient from this machine, and then bounce. */
	recipient_probe_start(ingress, &request.plan.envelope, on_result, &result);
	uv_run(&ingress->loop, UV_RUN_DEFAULT);
	if (result.is_unknown_user)
		return fail(result.text);
	request.message_fd = quarantine_open_message(&ingress->paths, id);
	if (request.message_fd < 0)
		return fail(strerror(errno));
	snprintf(recipient.text, sizeof recipient.text, "%s", request.plan.envelope.recipient);
	request.plan.envelope.size = record.size;
	request.plan.has_message = true;
	request.plan.accepted = &recipient;
	request.plan.accepted_count = 1;
	snprintf(request.plan.helo, sizeof request.plan.helo, "ingress.%.240s", request.plan.envelope.domain);
	upstream_start(ingress, &request, on_result, &result);
	uv_run(&ingress->loop, UV_RUN_DEFAULT);
	close(request.message_fd);
	if (result.code / 100 != 2)
		return fail(result.text);
	return quarantine_delete(&ingress->paths, id, EVICT_ALL) || fail(strerror(errno));
}
