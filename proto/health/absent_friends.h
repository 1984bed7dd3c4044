/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Reports a friend that we cannot connect to as one problem, FINDING_RELAY_NOT_CONNECTED, instead of one for
 * each service that it runs for us. A finding opts in by listing that cause in findings.def, because hiding
 * everything about the friend would also hide lost mail.
 *
 * No state, no effects.
 */
#pragma once

#include "proto/health/scan.h"

/* Returns true if our last attempt to connect failed, and not because either side refused the other. */
bool friend_is_absent(const struct health_inputs *inputs, const uint8_t key[KEY_SIZE]);

/* Returns FINDING_RELAY_NOT_CONNECTED for this friend. */
struct finding absent_friend_finding(const struct health_inputs *inputs, const uint8_t key[KEY_SIZE]);

/* Returns absent_friend_finding() if that explains why a stage is broken, otherwise `finding`. */
struct finding absent_friend_explain(const struct health_inputs *inputs, struct finding finding);

/* Warns about each absent friend that is one of our relays or explains a problem in `scan`. Call it last. */
void absent_friend_warnings_add(struct warning_scan *scan);
