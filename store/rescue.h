/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * What the processes of `meshctl rescue` share. All calls block.
 *
 * The stand-in, `meshd-ingress --rescue`, faces the relays, and runs as the ingress' user. meshctl writes the
 * Maildir, as the user who is to read it. They talk over a socket, in fixed structs, since both are of one
 * build: first meshctl sends the marks of earlier runs, and then the stand-in sends reports. It ends when
 * meshctl closes the socket.
 *
 * At the home, the stand-in needs the ingress' port. The ingress is not stopped for that: it closes its
 * listeners while a lock is held. The kernel releases the lock however the stand-in ends.
 */
#pragma once

#include <sys/types.h>

#include "proto/ingress/rescue_server.h"
#include "store/paths.h"

enum { RESCUE_MINUTES_MAX = 60 };

enum rescue_report_kind {
	RESCUE_LISTENING,
	RESCUE_CONNECTED, /* `copy.relay` has accepted our key, and has spoken */
	RESCUE_COPY,
	RESCUE_SKIPPED, /* `copy.relay` has offered mail for `copy.recipients[0]`, whose domain is not ours */
	/* The stand-in ends after each of these. */
	RESCUE_NO_KEY,  /* the configuration or the TLS key cannot be read */
	RESCUE_RUNNING, /* another one has the lock */
	RESCUE_FAILED,  /* with `error` */
	RESCUE_REPORT_KINDS
};

struct rescue_report {
	enum rescue_report_kind kind;
	int error; /* an errno */
	struct rescue_copy copy;
};

/* Each of these four returns false if the other side has gone, or is not understood. */
bool rescue_send_digests(int socket, const struct rescue_digest *digests, unsigned count);
bool rescue_receive_digests(int socket, struct rescue_server *rescue_server);
bool rescue_send_report(int socket, const struct rescue_report *report);

/*
 * In the addresses, all but printable ASCII becomes "?". The caller frees `report->copy.content`, which is
 * NULL after a failure.
 */
bool rescue_receive_report(int socket, struct rescue_report *report);

/*
 * Takes the lock, until this process ends. `group` is that of the ingress. Returns false and sets errno;
 * EAGAIN: it is taken.
 */
bool rescue_lock_take(const struct paths *paths, gid_t group);

/* Returns true while another process has the lock. */
bool rescue_lock_is_taken(const struct paths *paths);
