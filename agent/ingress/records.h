/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * What the ingress keeps on disk about messages: the quarantine within its limits, one line in messages.log
 * for each message, and the number of messages that each relay has brought. All calls block.
 */
#pragma once

#include "agent/ingress/ingress.h"
#include "store/quarantine.h"

/* Reads the quarantine again if `meshctl quarantine` has changed it, drops what has expired, and updates the
 * summary. */
void records_maintain(struct ingress *ingress);

/*
 * Puts a spooled message into the quarantine, and evicts others. Returns false if the message could not be
 * stored.
 */
bool records_quarantine(
        struct ingress *ingress, int spool_fd, const char *spool_id, struct quarantine_envelope envelope);

/* Logs the verdict about one recipient, in messages.log and on stderr. */
void records_log(struct ingress *ingress, const struct message_record *record);

/*
 * Counts one transaction whose message was delivered or quarantined, however many recipients it has. `kept`
 * is their number if it comes from the relay's queue (backlog.h), and else 0.
 */
void records_count(
        struct ingress *ingress, const uint8_t relay[KEY_SIZE], int64_t now_s, unsigned backlog_recipients);

/* Logs a canary to messages.log, and lists it in the status for meshd, unless its token is made up or
 * repeated. It does not count as mail. */
void records_canary(struct ingress *ingress, struct message_record *record, const uint8_t relay[KEY_SIZE],
        const uint8_t token[CANARY_TOKEN_SIZE]);
