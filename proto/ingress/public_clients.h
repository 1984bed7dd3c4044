/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The latest clients in the Internet whose mail each relay has passed on. They show that a relay can be
 * reached, where no member can probe it: the home's provider may block outgoing port 25.
 *
 * The ingress records them, and meshd disregards those that are members. A relay names its clients itself,
 * so this is for the screens only (SPEC 11.3). No I/O, clock or global state.
 */
#pragma once

#include "proto/jobs/admitted_relay.h"
#include "proto/jobs/ingress_status.h"
#include "proto/settings.h"
#include "proto/smtp/envelope.h"

/*
 * Records the client of a message that `relay` has brought, if it is waiting there and has a public IPv4
 * address. Keeps PUBLIC_CLIENTS_PER_RELAY different ones for each relay. `now_s` is since 1970.
 */
void public_clients_record(struct public_clients *clients, const struct settings *settings,
        const struct admitted_relay *relay, const struct origin *origin, int64_t now_s);
