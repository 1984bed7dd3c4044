/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * One mail transaction from a relay, live or queued. Forwards each recipient and then the message to the mail
 * server over one connection, and applies the verdicts (proto/ingress/verdict.h).
 *
 * The message is spooled to a file first, because it may need to be quarantined if the server rejects it.
 */
#pragma once

#include "agent/ingress/upstream/upstream.h"

struct transaction;

/* Called when the session's pending request is answered, either synchronously or from the event loop. */
typedef void transaction_answered_fn(void *context);

/* Returns a new transaction. `relay` and `session` are borrowed until transaction_close(). */
struct transaction *transaction_open(struct ingress *ingress, const struct admitted_relay *relay,
        struct relay_session *session, transaction_answered_fn *on_answered, void *context);

/* Frees the transaction. No request may be pending. NULL is allowed. */
void transaction_close(struct transaction *transaction);

/* Handlers for REQUEST_RECIPIENT, REQUEST_SPOOL and REQUEST_DELIVERY. */
void transaction_add_recipient(struct transaction *transaction);
void transaction_open_spool(struct transaction *transaction);
void transaction_deliver(struct transaction *transaction);

/* Answers REQUEST_RECIPIENT with 250. The reply to the message has its verdict; see verdict_can_wait(). */
void transaction_postpone_recipient(struct transaction *transaction);

/* Appends decoded message data. If `is_over_limit`, the message will be deferred for lack of space. */
void transaction_write(struct transaction *transaction, struct bytes data, bool is_over_limit);

/* Returns the size of the spool file, in bytes. */
uint64_t transaction_spooled_bytes(const struct transaction *transaction);

/* Returns true if the transaction is holding an idle connection to the mail server. */
bool transaction_holds_server(const struct transaction *transaction);

/*
 * Closes the mail server connection; the next request reconnects and replays the envelope. No exchange may be
 * running. `closed`, unless nullptr, is called from the event loop once the connection has ended.
 */
void transaction_release_server(struct transaction *transaction, upstream_closed_fn *closed, void *context);
