/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Message records on disk: the size-limited quarantine, messages.log and per-relay message counts. All calls
 * block.
 */
#pragma once

#include "agent/ingress/ingress.h"
#include "store/state/quarantine.h"

/* Reindexes the quarantine if meshctl changed it, deletes expired messages and updates the summary. */
void records_maintain(struct ingress *ingress);

/*
 * Returns true if the quarantine can take a message whose spool file has `spooled_bytes` so far, and
 * deletes any released copies that are in its way. Otherwise the caller must defer the message, and the
 * status reports the quarantine as full.
 */
bool records_request_room(struct ingress *ingress, uint64_t spooled_bytes);

/* Quarantines a spooled message, even if the quarantine is full. Returns false if it could not be stored. */
bool records_quarantine(
        struct ingress *ingress, int spool_fd, const char *spool_id, struct quarantine_envelope envelope);

/* Logs the verdict for one recipient to messages.log and, without the headers, to stderr. */
void records_log(struct ingress *ingress, const struct message_record *record);

/*
 * Counts one delivered or quarantined message. `backlog_recipients` is its recipient count if it came from
 * the relay's queue, otherwise 0. `quarantined` is the number of recipients whose copy was quarantined.
 */
void records_count(struct ingress *ingress, const uint8_t relay[KEY_SIZE], int64_t now_s,
        unsigned backlog_recipients, unsigned quarantined);

/*
 * Logs a canary and reports it to meshd through the status, unless its token is forged or replayed. Canaries
 * are not counted as mail.
 */
void records_canary(struct ingress *ingress, struct message_record *record, const uint8_t relay[KEY_SIZE],
        const uint8_t token[CANARY_TOKEN_SIZE]);
