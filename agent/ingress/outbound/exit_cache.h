/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Keeps a connection to an exit for EXIT_IDLE_MS after its message, so that a burst of mail connects once.
 *
 * An idle connection is not watched, so the exit may have closed it by the time it is taken.
 */
#pragma once

#include "agent/ingress/ingress.h"
#include "agent/ingress/stream.h"
#include "proto/outbound/exit_selection.h"

/* Takes ownership of `stream`, on which `exit` has just accepted a message. `exchange` is copied. */
void exit_cache_put(struct ingress *ingress, const struct exit *exit, struct stream *stream,
        const struct exchange *exchange);

/*
 * Removes and returns the newest connection to `exit` at its current address and key, and fills `exchange`.
 * Returns NULL if there is none. The caller must call stream_set_owner() and stream_set_timeout().
 */
struct stream *exit_cache_take(struct ingress *ingress, const struct exit *exit, struct exchange *exchange);
