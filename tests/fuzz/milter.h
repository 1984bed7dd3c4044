/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Runs a relay's milter between a fuzzed Postfix and a fuzzed ingress.
 */
#pragma once

#include "proto/util/bytes.h"

/*
 * Sections: the ingress replies, one per line; the route table; then one milter packet per section, without
 * its length prefix. The reply "away" makes a connection fail, and "slow" times out the next message write.
 */
void fuzz_milter(struct bytes input);
