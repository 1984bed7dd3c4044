/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Path watch: notices within a second when the VPN carries packets to a friend again, whatever the VPN is.
 *
 * The core backs off between dials, and so does the kernel between the SYNs of one dial. So while dials of an
 * endpoint go unanswered, this module sends it one SYN a second. Any answer, a reset too, ends the watch and
 * is reported. It is only a hint: no byte is exchanged, and nobody is authenticated.
 */
#pragma once

#include <uv.h>

#include "proto/types/address.h"

struct path_watch;

/* Reports that `address`, which is borrowed, answers again. Called from the loop. */
typedef void path_restored_fn(void *context, const struct address *address);

/* Returns a watch without targets, never NULL. */
struct path_watch *path_watch_create(uv_loop_t *loop, path_restored_fn *on_restored, void *context);

/* Ends all watches; NULL is allowed. The memory is freed as the loop runs. */
void path_watch_destroy(struct path_watch *watch);

/*
 * Starts sending SYNs from `from` to `to`, which the core is dialling. The watch lasts a minute, which is
 * longer than the core's pause between dials.
 */
void path_watch_start(
        struct path_watch *watch, uint32_t dial_id, const struct address *from, const struct endpoint *to);

/* Ends the watch that belongs to this dial, because it was answered. Ignores other ids. */
void path_watch_stop(struct path_watch *watch, uint32_t dial_id);
