/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * `meshd-ingress --test-server`: runs the daemon's checks once against a local mail server, for `meshctl
 * setup` and `meshctl doctor`. See test_server in cli/scripts/lib.d/queries.sh for the JSON output.
 */
#pragma once

#include "agent/ingress/ingress.h"

/*
 * Tests the server on `port`, probing postmaster at each of `domains`, and prints the results. Overrides the
 * `home` setting in `ingress` if it points elsewhere. Runs the event loop. Returns false on an output error.
 */
bool server_check_run(struct ingress *ingress, uint16_t port, char *const *domains, unsigned domain_count);
