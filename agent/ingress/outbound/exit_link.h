/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Passes one transaction of the home's server to an exit, while the server waits
 * (proto/outbound/exit_selection.h).
 *
 * The exits are tried in turn until one accepts a recipient; that one gets the rest. The message streams
 * through, and is never stored. If the connection is lost, the rest of the transaction is deferred.
 */
#pragma once

#include "agent/ingress/ingress.h"
#include "proto/outbound/exit_selection.h"

enum { EXIT_CHUNK_MAX = 4096 }; /* bytes of a message that are written at a time */

struct exit_link;

struct exit_answer {
	struct exit exit;              /* that gave it, or failed to; zeroed if there is no exit */
	struct exchange_result result; /* a 354 to DATA has the code 250 */
};

/*
 * Called from the loop, and never from within a call of the owner: with the answer to exit_link_request(),
 * borrowed; or with NULL when exit_link_write() has finished. It must not call the link.
 */
typedef void exit_link_fn(void *context, const struct exit_answer *answer);

/* Returns a new link, which has no connection yet. */
struct exit_link *exit_link_open(struct ingress *ingress, exit_link_fn *callback, void *context);

/* Passes on SUBMIT_RECIPIENT, SUBMIT_DATA or SUBMIT_END. The previous call must have finished. */
void exit_link_request(
        struct exit_link *link, enum submission_request request, const struct envelope *envelope);

/*
 * Passes on a decoded piece of the message, of up to EXIT_CHUNK_MAX bytes. Returns true if that has finished,
 * and otherwise calls back. A failure shows only in the answer to SUBMIT_END.
 */
bool exit_link_write(struct exit_link *link, struct bytes chunk);

/* Frees the link, at any time. The exit drops a message that has not ended. NULL is allowed. */
void exit_link_close(struct exit_link *link);
