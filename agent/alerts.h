/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Mails to the operator: one when mail doesn't come any more, and one when it does again. An alarm is a
 * broken link of the chain that lasts, of a domain whose mail was on this way.
 */
#pragma once

#include "agent/agent.h"

struct alarms;

struct alarms *alarms_create(struct agent *agent);
void alarms_destroy(struct alarms *alarms);
