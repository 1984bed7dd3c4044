/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The Maildir that `meshctl rescue` writes, readable only by its owner. Besides cur, new and tmp, it contains
 * the file `rescued`, which lists the fingerprints of copied messages (proto/ingress/rescue_server.h). This
 * prevents a message from being fetched again, even if the user moved or deleted the copy.
 *
 * Nothing is synced, because these are only copies and waiting for the disk would stall the relays. All calls
 * block and must be made with the owner's privileges.
 */
#pragma once

#include <time.h>

#include "cli/common/output.h"
#include "proto/ingress/rescue_server.h"

struct maildir {
	const char *path; /* borrowed */
	int parent;       /* fd of the parent directory, or -1 */
	char *name;       /* the Maildir's name within `parent`; owned */
	int directory;    /* fd of the Maildir itself, or -1 */
	int index;        /* fd of the `rescued` file, or -1 */
	bool is_new;      /* created by this run and still empty */
	struct rescue_digest *digests;
	unsigned digest_count; /* number of messages copied by earlier runs */
};

/*
 * Creates the Maildir, or opens one that is empty or from an earlier run. Rejects any other directory, which
 * could be a real mailbox. Also rejects a directory that other users can write to, or a path through a
 * symbolic link in one. Prints any error. Call maildir_close() even on failure.
 */
enum exit_status maildir_open(struct maildir *maildir, const char *path);

/* Stores a copy atomically, with `time_s` as its mtime. On failure, returns false and sets errno. */
bool maildir_store(struct maildir *maildir, const struct rescue_copy *copy, time_t time_s);

/* Closes the Maildir, and removes it if it is new and still empty. */
void maildir_close(struct maildir *maildir);

/* Returns the date in the first header (the relay's Received), or `otherwise` if there is none. */
time_t message_arrival_s(struct bytes content, time_t otherwise);
