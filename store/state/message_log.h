/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The ingress message log, which has one JSON struct message_record per line. The ingress user owns the
 * files, so root must drop to that user first. Blocking.
 */
#pragma once

#include "store/state/quarantine.h"

#define MESSAGE_LOG_FILE "messages.log" /* in paths.ingress */
#define MESSAGE_LOG_OLD_FILE "messages.log.1"

/* Outcomes for a copy that has left the quarantine. */
#define MESSAGE_RELEASED "released"
#define MESSAGE_DELETED "deleted"
#define MESSAGE_EXPIRED "expired" /* deleted after the retention period */

/*
 * Outcomes for outbound mail. In these records, `relay` is the exit that replied ("" if none), `client` is
 * the mail server and `reply` is the exit's reply.
 */
#define MESSAGE_SENT "sent"                 /* the exit queued the message */
#define MESSAGE_SEND_BOUNCED "send-bounced" /* the exit bounced it later; `reply` is from the bounce */
#define MESSAGE_SEND_DEFERRED "send-deferred"
#define MESSAGE_SEND_REFUSED "send-refused"
#define MESSAGE_REWRITTEN "rewritten" /* `cause` when `sender` was replaced with postmaster */

/*
 * Calls `visit` for each record, oldest first. Skips a line that is malformed, such as one that is still
 * being written. A missing file counts as empty. Returns false, and sets errno, if a file cannot be read.
 */
typedef void message_log_visit_fn(void *context, const struct message_record *record);
[[nodiscard]] bool message_log_read(const struct paths *paths, message_log_visit_fn *visit, void *context);

/* Appends `record`. Returns the size of the log in bytes, or -1 if it cannot be written. */
[[nodiscard]] int64_t message_log_append(const struct paths *paths, const struct message_record *record);

/* Appends a record that the quarantined copy `record` has just left the quarantine with `outcome`. */
void message_log_removal(const struct paths *paths, const struct message_record *record, const char *outcome);
