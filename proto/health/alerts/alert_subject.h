/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Decides which findings deserve an alert, and what identifies each alert. Two problems that differ in cause,
 * member or domain are different subjects, so a standing problem never silences a new one.
 *
 * No state, no effects. Aborts when out of memory.
 */
#pragma once

#include "proto/health/warnings/warnings.h"

enum {
	ALERT_WORD_SIZE = 48,
	ALERT_DELAY_S = 600, /* outlasts a reboot or a restart of the VPN */
	ALERT_REMINDER_S = 86400,
};

/* Fields that do not apply are "". */
struct alert_subject {
	char cause[ALERT_WORD_SIZE]; /* the finding's name, which unlike its code is stable across versions */
	char detail[ALERT_WORD_SIZE];     /* if it makes a new alert; or the start of a new MX host's name */
	char member[KEY_POOL_LENGTH + 1]; /* KEY16 */
	char domain[DOMAIN_LENGTH_MAX + 1];
	bool is_outage;  /* it breaks `domain`; a warning that turns into an outage is a new subject */
	uint64_t extent; /* how bad it is; not part of the identity, but a rise is reported again */
};

/* Sets `*list`, which the caller frees, to the failing subjects, which may repeat. Returns their number. */
unsigned alert_subjects_list(const struct context *ctx, const struct health_inputs *inputs,
        const struct path_checks *checks, const struct warnings *warnings, struct alert_subject **list);

/* Returns true if the subjects are the same fault, possibly for different domains. */
bool alert_subjects_share_cause(const struct alert_subject *a, const struct alert_subject *b);

/* Returns true if anyone can raise the subject at will, so that it may alert only once a week. */
bool alert_subject_is_weekly(const struct alert_subject *subject);
