/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Defects: what a relay has found wrong with its own MTA, and tells the members that it serves (SPEC 8.16).
 */
#pragma once

#include <stdbool.h>

#include "proto/util/reason.h"

/* The numbers are sent in DEFECTS messages. "Text" is what struct defects holds for each. */
enum defect {
	/* The MTA lacks a setting that setup makes. Text: the first missing one. */
	DEFECT_SETTING_MISSING = 1,
	DEFECT_RULES = 2,          /* settings can copy, change or discard friends' mail. Text: their names */
	DEFECT_OUTBOUND_STUCK = 3, /* mail to the Internet gets no connection. No text */
	DEFECT_QUEUE_STUCK = 4,    /* mail stays queued although the home is up. Text: the MTA's reason */
	DEFECTS = DEFECT_QUEUE_STUCK + 1
};

/* A set of defects, indexed by enum defect. All zeroes is the empty set. */
struct defects {
	bool has[DEFECTS];
	char text[DEFECTS][REASON_SIZE]; /* printable ASCII; may be "" */
};
