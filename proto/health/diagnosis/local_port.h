/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Detects a closed port 25 on a home that has no relay, but that senders connect to directly. The ingress
 * cannot tell, since it also reaches a mail server that listens only on loopback.
 *
 * Task: JOB_LOCAL_PORT. No I/O, clock or global state.
 */
#pragma once

#include "proto/health/scan.h"

/* Returns true if port 25 must be probed: relay setup is unfinished, or we are a domain's only MX host. */
bool local_port_is_needed(const struct settings *settings, const struct domain_auditor *auditor);

/* Returns FINDING_PORT25_CLOSED if relay setup has stopped with the port closed, or else FINDING_NONE. */
struct finding local_port_diagnose(const struct context *ctx);

/*
 * Warns if a domain's only MX host is this machine, and its server listens only on loopback. This is not a
 * diagnosis, which would hold back the advice to add relays to the MX.
 */
void local_port_warnings_add(struct warning_scan *scan);
