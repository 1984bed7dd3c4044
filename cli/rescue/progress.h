/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Progress output for `meshctl rescue`: an introduction, a line per relay and message, and a summary.
 */
#pragma once

#include <time.h>

#include "cli/common/cli.h"
#include "proto/ingress/rescue_server.h"

/* Why a successful run ended. */
enum rescue_end { RESCUE_END_TIME, RESCUE_END_INTERRUPTED, RESCUE_END_LINK_LOST, RESCUE_ENDS };

/* Set the first three fields, and zero the rest. */
struct progress {
	const struct settings *settings;
	const char *maildir;
	bool is_at_home;
	uint8_t (*responders)[KEY_SIZE]; /* sorted keys of the relays that responded */
	unsigned responder_count, copy_count;
	json_t *skipped;  /* domains whose mail was skipped, or NULL */
	json_t *messages; /* the copied messages; only used with --json */
};

/* Prints the introduction. `recipient` is the --to address, or "" for all. */
void progress_begin(const struct progress *progress, const char *recipient, unsigned minutes);

/* Reports the first response from each relay. */
void progress_relay_responded(struct progress *progress, const uint8_t relay[KEY_SIZE]);

/* Reports that mail for the recipient's domain is being skipped. Prints once per domain. */
void progress_skipped(struct progress *progress, const uint8_t relay[KEY_SIZE], const char *recipient);

void progress_copied(struct progress *progress, const struct rescue_copy *copy, time_t time_s);

void progress_end(const struct progress *progress, enum rescue_end end);

void progress_fini(struct progress *progress);
