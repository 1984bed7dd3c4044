/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The Maildir of `meshctl rescue`. Only its owner can read it. Beside cur, new and tmp it has the file
 * `rescued`, with a mark (proto/ingress/rescue_server.h) on each line. So what was copied once is not
 * transferred again, even if the reader has moved or deleted it.
 *
 * Nothing is synced: these are copies, and a wait for the disk would hold up the relays.
 * All calls block, and are made with the rights of the owner.
 */
#pragma once

#include <time.h>

#include "cli/output.h"
#include "proto/ingress/rescue_server.h"

struct maildir {
	const char *path; /* borrowed */
	int parent;       /* the directory that contains it; -1: not open */
	char *name;       /* within `parent`; owned */
	int directory;    /* -1: not open */
	int index;        /* the file `rescued`; -1: not open */
	bool is_new;      /* we have created it, and have stored nothing */
	struct rescue_digest *digests;
	unsigned digest_count; /* of earlier runs */
};

/*
 * Creates the Maildir, or opens one that is empty or is from an earlier run. Any other directory is refused:
 * it may be somebody's mailbox. So are a directory that others can write to, and a path through a symbolic
 * link in such a directory. Prints the error. Call maildir_close() in either case.
 */
enum exit_status maildir_open(struct maildir *maildir, const char *path);

/* Stores a copy whole, or else not at all, and returns false with errno. `time_s` becomes its file's time. */
bool maildir_store(struct maildir *maildir, const struct rescue_copy *copy, time_t time_s);

/* Closes it, and removes a new one that has stayed empty. */
void maildir_close(struct maildir *maildir);

/* Returns the time in the first header, which is the relay's Received; `otherwise` if it has none. */
time_t message_arrival_s(struct bytes content, time_t otherwise);
