/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Drives the relay's converter for Unicode domains (agent/idn_filter.h).
 */
#pragma once

#include "proto/util/bytes.h"

/* Uses the input both as an SMTP command and as a socketmap request. */
void fuzz_idn_filter(struct bytes input);
