/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The quarantined messages that a command names: by ID, or with --to, --from, --since, --older-than or --all.
 * Each function reads the quarantine once, and must run as the ingress user.
 */
#pragma once

#include <time.h>

#include "cli/common/cli.h"
#include "proto/wire/queued_message.h"
#include "store/state/quarantine.h"

struct quarantine_filter {
	bool is_given;     /* the command has one of the options above */
	bool has_criteria; /* it has one other than --all */
	/* An address or "@DOMAIN", or "" for any. `from` is "<>" for the null sender. */
	char to[QUEUED_ADDRESS_SIZE], from[QUEUED_ADDRESS_SIZE];
	time_t since;
	bool has_before;
	time_t before;
};

struct selection {
	struct selected_message {
		char id[QUARANTINE_ID_SIZE];
		bool has_other_recipients; /* whose copies --to may not have selected */
	} *messages;                       /* owned; sorted by ID, and so oldest first */
	unsigned count;
	unsigned released_count; /* of those that options selected, how many are only released copies */
};

/* Which released copies a command can select. */
enum released_scope { RELEASED_NONE, RELEASED_BY_ID, RELEASED_ALL };

/* Prints that the quarantine cannot be read or changed because of `error`, an errno. */
enum exit_status fail_quarantine(const struct cli *cli, int error);

/* Parses the command's options. Prints an error and returns false if one is invalid. */
bool quarantine_filter_read(const struct cli *cli, struct quarantine_filter *out);

/* Returns true if `filter` selects this recipient's copy of a message. */
bool quarantine_filter_matches(const struct quarantine_filter *filter, const struct message_record *record);

/* Returns true if `filter` selects the message for any of its recipients. */
bool quarantine_filter_selects(const struct quarantine_filter *filter, struct quarantine_envelope envelope);

/*
 * Selects the one message for each whole or partial ID in the command's arguments or, without any, the
 * messages that match `filter`. Prints any error. The caller frees `out->messages` in either case.
 */
enum exit_status quarantine_select(const struct cli *cli, const struct quarantine_filter *filter,
        enum released_scope scope, struct selection *out);
