/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * JOB_EXIT_DANE: tests whether the resolvers that Postfix uses are good enough for DANE (SPEC 8.15).
 */
#pragma once

#include "proto/types/address.h"

/*
 * Tests the resolver at `only` or, if that address is empty, each one in /etc/resolv.conf. Sets
 * `*unvalidating` to the first that answers without validating, if any. Returns false if there is none, but
 * no resolver answered every query either. Blocking.
 */
bool exit_dane_test_resolvers(const struct address *only, struct address *unvalidating);
