/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * A hidden primary: gives the pool zones to this machine's name server, which copies them as any secondary
 * does. It answers SOA and AXFR on 127.0.0.1, by TCP, and SOA by UDP, and sends NOTIFY when something has
 * changed. While meshd is gone, or isn't sure yet, the name server serves its last copy.
 *
 * The serial comes from the clock. It is above the one that the name server has, since a secondary ignores a
 * lower one.
 */
#pragma once

#include "agent/agent.h"

/* Below 1024: else any user of this machine could give a false zone there, while meshd is away. */
enum { XFR_PORT = 42 };

/* Listens; NULL: it can't, and *words says why, static storage. */
struct xfr_server *xfr_server_create(struct agent *agent, const char **reason);
void xfr_server_destroy(struct xfr_server *xfr_server);

/* Takes the text of EFFECT_ZONE. The core is answered when the zone can be copied. */
void xfr_server_set_zone(struct xfr_server *xfr_server, uint64_t id, const char *pool, uint8_t *records);

/* The pool zone that the name server hasn't taken for a minute; NULL: none. `primary` may be NULL. */
const char *xfr_server_pending_zone(const struct xfr_server *xfr_server);
