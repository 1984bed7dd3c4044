/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Derives an exit's address and host name from its card and its report.
 * No I/O, clock or global state.
 */
#pragma once

#include "proto/reports/relay_status.h"
#include "proto/settings.h"

/* An exit's state according to its card, session and report. A change triggers a new probe or SPF lookup. */
struct exit_target {
	uint8_t key[KEY_SIZE];
	struct next_hop next_hop;
	bool has_offer, is_connected, has_report, is_port_blocked, is_at_limit, is_dynamic;
	struct address address;  /* the address that it sends from */
	bool is_chosen;          /* it is named in the `exit` setting; otherwise it is only on offer */
	bool is_expected;        /* it is chosen, or it is dedicated and no exit has been chosen yet */
	struct domain_name host; /* the name that it has or should get in a local domain, or "" */
	bool is_host_proposed;   /* we chose that name; otherwise the exit reported it */
	int64_t changed_ms;      /* when it last changed so that SPF needed a new lookup (monotonic) */
	bool is_skipped;         /* it is chosen, but SPF rejects its address or has yet to be checked */
};

/* Returns true if the card describes a dedicated server; see is_dedicated_server(). */
bool exit_is_dedicated(const struct card *card);

/* `report` may be NULL. Leaves `is_chosen`, `is_expected`, `changed_ms` and `is_skipped` zero. */
struct exit_target exit_target_of(const struct settings *settings, const struct friend *friend,
        const struct card *card, const struct exit_report *report, bool is_connected);
