/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Proxies one outbound transaction from the mail server to an exit (proto/outbound/exit_selection.h).
 *
 * Exits are tried in turn, and the first to accept a recipient gets the rest of the transaction. The envelope
 * is pipelined, and the message is streamed, never stored. If the connection is lost, the remaining commands
 * are deferred.
 */
#pragma once

#include "agent/ingress/ingress.h"
#include "proto/outbound/exit_selection.h"

enum { EXIT_CHUNK_MAX = 4096 }; /* maximum message bytes per write */

struct exit_link;

/*
 * Called when exit_link_request() or exit_link_write() completes. Always runs from the event loop, never
 * synchronously. Must not call any exit_link_*() function but exit_link_take_answer().
 */
typedef void exit_link_fn(void *context);

/* Returns a new, unconnected link. */
struct exit_link *exit_link_open(struct ingress *ingress, exit_link_fn *callback, void *context);

/*
 * Forwards SUBMIT_RECIPIENT, SUBMIT_DATA or SUBMIT_END. Takes ownership of `group`, which is from
 * submission_look_ahead(). The previous operation must have completed, and all its answers have been taken.
 */
void exit_link_request(struct exit_link *link, enum submission_request request,
        const struct envelope *envelope, struct command_group group);

/*
 * Returns the next answer to the completed request, or NULL. Each recipient in its group has one, in order.
 * The answer is valid until the next request.
 */
const struct exit_answer *exit_link_take_answer(struct exit_link *link);

/*
 * Forwards up to EXIT_CHUNK_MAX bytes of decoded message data. Returns true if the write completed; otherwise
 * the callback runs later. Errors are reported only in the answer to SUBMIT_END.
 */
bool exit_link_write(struct exit_link *link, struct bytes chunk);

/* Frees the link in any state. The exit discards an incomplete message. NULL is allowed. */
void exit_link_close(struct exit_link *link);
