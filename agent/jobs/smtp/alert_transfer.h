/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Hands an alert or a notice to an SMTP server. Its envelope sender is `message->from`, or else empty.
 * Blocking.
 */
#pragma once

#include "agent/jobs/job.h"
#include "agent/jobs/smtp/alert_message.h"
#include "agent/jobs/smtp/client.h"

/* Runs the transaction in a session that has said EHLO. Returns the last status. */
enum smtp_status alert_transfer(struct smtp_session *session, const struct alert_message *message);

/*
 * Tries our exits (SPEC 9.11) until one takes the message, or until `deadline_ms` of blocking_now_ms(). It
 * does not use the smarthost port: the alert may be about the ingress.
 *
 * Returns false if none takes it. Then `*reason` has the last one's answer, unless none was tried.
 */
bool alert_transfer_to_exit(const struct worker *worker, const struct alert_message *message,
        int64_t deadline_ms, struct reason *reason);
