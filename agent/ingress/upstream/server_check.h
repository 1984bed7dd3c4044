/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * `meshd-ingress --test-server`: tests a server on this machine as the running ingress would, for
 * `meshctl setup` and `meshctl doctor`. test_server in cli/scripts/lib.sh describes the JSON that it prints.
 */
#pragma once

#include "agent/ingress/ingress.h"

/*
 * Tests the server at `port`, with postmaster at each of `domains`, and prints the results. Changes the
 * setting `home` in `ingress` unless it names that port of this machine. Runs the loop. Returns false if
 * nothing could be printed.
 */
bool server_check_run(struct ingress *ingress, uint16_t port, char *const *domains, unsigned domain_count);
