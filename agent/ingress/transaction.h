/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * One mail transaction of a relay, live or from its queue: passes each recipient and then the message to the
 * home's server, over one connection, and carries out the verdicts (proto/ingress/verdict.h).
 *
 * The message is spooled to a file before it is passed on, since a refusal may send it to the quarantine.
 */
#pragma once

#include "agent/ingress/ingress.h"

struct transaction;

/* Called when the session's pending request has been answered: at once, or later from the loop. */
typedef void transaction_answered_fn(void *context);

/* Returns a new transaction. `relay` and `session` are borrowed until transaction_close(). */
struct transaction *transaction_open(struct ingress *ingress, const struct admitted_relay *relay,
        struct relay_session *session, transaction_answered_fn *on_answered, void *context);

/* Frees the transaction, which must have answered its last request. NULL is allowed. */
void transaction_close(struct transaction *transaction);

/* Answer REQUEST_RECIPIENT, REQUEST_SPOOL and REQUEST_DELIVERY. */
void transaction_add_recipient(struct transaction *transaction);
void transaction_open_spool(struct transaction *transaction);
void transaction_deliver(struct transaction *transaction);

/* Appends a decoded piece of the message. With `is_over_limit`, the message is deferred for lack of space. */
void transaction_write(struct transaction *transaction, struct bytes data, bool is_over_limit);

/* Returns the size of the spool file, in bytes. */
uint64_t transaction_spooled_bytes(const struct transaction *transaction);

/* Returns true if the transaction keeps a connection to the server for its next request. */
bool transaction_holds_server(const struct transaction *transaction);

/* Gives that connection up. The next request repeats the envelope on a new one. None may be pending. */
void transaction_release_server(struct transaction *transaction);
