/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Detects within a second when a friend becomes reachable again, with any kind of VPN.
 *
 * Both the core's dials and the kernel's SYN retransmissions back off, so this module sends one SYN per
 * second to each unresponsive endpoint. Any response, even a reset, ends the watch and is reported. It is
 * only a hint: no data is exchanged and the peer is not authenticated.
 */
#pragma once

#include <uv.h>

#include "proto/types/address.h"

struct path_watch;

/* Called from the event loop when `address` (borrowed) is reachable again. */
typedef void path_restored_fn(void *context, const struct address *address);

/* Returns a watch without targets, never NULL. */
struct path_watch *path_watch_create(uv_loop_t *loop, path_restored_fn *on_restored, void *context);

/* Ends all watches; NULL is allowed. The memory is freed as the loop runs. */
void path_watch_destroy(struct path_watch *watch);

/*
 * Starts sending SYNs from `from` to `to`, which the core is dialing. The watch lasts a minute, longer than
 * the core's delay between dials.
 */
void path_watch_start(
        struct path_watch *watch, uint32_t dial_id, const struct address *from, const struct endpoint *to);

/* Stops the watch for a dial that got a response. Ignores unknown IDs. */
void path_watch_stop(struct path_watch *watch, uint32_t dial_id);
