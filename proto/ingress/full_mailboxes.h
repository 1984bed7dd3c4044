/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The full mailboxes for which queued mail waits at a relay, so that `meshctl status` can name them.
 *
 * No I/O, clock, global state or allocation. `now_s` is Unix time.
 */
#pragma once

#include "proto/jobs/ingress_status.h"

/* Relays retry at least every 70 minutes, so after this long a mailbox has no mail waiting. */
enum { FULL_MAILBOX_GAP_S = 2 * 3600 };

/* Records that queued mail for `recipient` was deferred. If the list is full, it replaces the stalest. */
void full_mailboxes_add(struct full_mailboxes *mailboxes, const char *recipient, int64_t now_s);

/* Records that queued mail for `recipient` has left the relay. */
void full_mailboxes_remove(struct full_mailboxes *mailboxes, const char *recipient);

/* Returns how many mailboxes have mail waiting, and lists as many as fit in `names`. */
unsigned full_mailboxes_list(const struct full_mailboxes *mailboxes, int64_t now_s, struct reason *names);
