/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * What `meshctl rescue` prints: what it is about to do, each relay and each copy, and the summary.
 */
#pragma once

#include <time.h>

#include "cli/cli.h"
#include "proto/ingress/rescue_server.h"

/* Why a run that has not failed is over. */
enum rescue_end { RESCUE_END_TIME, RESCUE_END_INTERRUPTED, RESCUE_END_LINK_LOST, RESCUE_ENDS };

/* Set the first three fields, and zero the rest. */
struct progress {
	const struct settings *settings;
	const char *maildir;
	bool is_at_home;
	uint8_t (*responders)[KEY_SIZE]; /* sorted */
	unsigned responder_count, copy_count;
	json_t *skipped;  /* domains; NULL: none */
	json_t *messages; /* with --json */
};

/* `recipient` is the only one, or "". */
void progress_begin(const struct progress *progress, const char *recipient, unsigned minutes);

/* Prints that a relay has answered, unless it has before. */
void progress_relay_responded(struct progress *progress, const uint8_t relay[KEY_SIZE]);

/* Prints that mail for the domain of `recipient` is being skipped, once for each domain. */
void progress_skipped(struct progress *progress, const uint8_t relay[KEY_SIZE], const char *recipient);

void progress_copied(struct progress *progress, const struct rescue_copy *copy, time_t time_s);

void progress_end(const struct progress *progress, enum rescue_end end);

void progress_fini(struct progress *progress);
