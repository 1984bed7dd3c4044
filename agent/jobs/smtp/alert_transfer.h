/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Sends an alert or notice over SMTP, from `message->from` or the null sender. Blocking.
 */
#pragma once

#include "agent/jobs/job.h"
#include "agent/jobs/smtp/alert_message.h"
#include "agent/jobs/smtp/client.h"

/* Runs the mail transaction after EHLO. Returns the last status. */
enum smtp_status alert_transfer(struct smtp_session *session, const struct alert_message *message);

/*
 * Tries our exits (SPEC 9.11) until one accepts the message or `deadline_ms` (blocking_now_ms() clock)
 * passes. Bypasses the smarthost port, since the alert may be about the ingress.
 *
 * On failure, returns false and sets `*reason` from the last exit tried, if any.
 */
bool alert_transfer_to_exit(const struct worker *worker, const struct alert_message *message,
        int64_t deadline_ms, struct reason *reason);
