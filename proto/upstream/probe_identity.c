/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/upstream/probe_identity.h"

/* Returns true if the server may have rejected the probe because of its HELO name or address. */
static bool may_be_identity_rejection(const struct exchange_result *result)
{
	struct smtp_reply reply = {.code = 0};

	if (result->code == 0) /* e.g. fail2ban has banned the container's gateway */
		return result->step == STEP_GREETING && !result->timed_out;
	smtp_reply_add_line(&reply, text_bytes(result->text));
	return result->code >= 400 && result->step <= STEP_RCPT && !result->is_unknown_user &&
	       !result->is_relay_denied && !smtp_reply_is_system_error(&reply);
}

bool probe_identity_next(struct identity_history *history, unsigned *tried, enum probe_identity *identity,
        struct identity_options options, const struct exchange_result *result)
{
	const bool is_possible[IDENTITIES] = {
	        [IDENTITY_LITERAL] = true,
	        [IDENTITY_NAME] = options.has_name && result->step != STEP_GREETING,
	        [IDENTITY_PUBLIC] = options.has_public_address && !history->is_public_rejected,
	};

	if (exchange_probe_has_passed(result)) {
		history->last_good = *identity;
		return false;
	}
	if (!may_be_identity_rejection(result))
		return false;
	*tried |= 1U << *identity;
	if (*identity == IDENTITY_PUBLIC && history->last_good != IDENTITY_PUBLIC && result->code != 0)
		history->is_public_rejected = true;
	for (enum probe_identity next = 0; next < IDENTITIES; next++) {
		if (is_possible[next] && (*tried & 1U << next) == 0) {
			*identity = next;
			return true;
		}
	}
	return false;
}
