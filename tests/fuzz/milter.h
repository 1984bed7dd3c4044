/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Runs a relay's milter between Postfix, which passes on what a client says, and a friend's ingress.
 */
#pragma once

#include "proto/util/bytes.h"

/*
 * Sections: the ingress' replies, a line each; the milter's table; then one for each packet, without its
 * length. The line "away" fails a connection, and "slow" the next write of the message.
 */
void fuzz_milter(struct bytes input);
