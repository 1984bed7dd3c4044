/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Tracks the most recent Internet clients seen through each relay. They show that a relay is reachable when
 * no member can probe it, for example because the home's provider blocks outgoing port 25.
 *
 * The ingress records the clients, and meshd ignores any that are members. Since the relay itself reports
 * them, they are used for display only (SPEC 11.3). No I/O, clock or global state.
 */
#pragma once

#include "proto/jobs/admitted_relay.h"
#include "proto/jobs/ingress_status.h"
#include "proto/settings.h"
#include "proto/smtp/envelope.h"

/*
 * Records the client of a live message from `relay` if it has a public IPv4 address. Keeps up to
 * PUBLIC_CLIENTS_PER_RELAY distinct clients per relay. `now_s` is in seconds since 1970.
 */
void public_clients_record(struct public_clients *clients, const struct settings *settings,
        const struct admitted_relay *relay, const struct origin *origin, int64_t now_s);
