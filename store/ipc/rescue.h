/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * IPC and locking for `meshctl rescue`. All calls block.
 *
 * The rescue server (`meshd-ingress --rescue`) talks to the relays as the ingress user, while meshctl writes
 * the Maildir as the user who will read it. Both come from the same build, so they exchange raw structs over
 * a socket. meshctl first sends the digests of mail copied in earlier runs; the server then sends reports
 * until meshctl closes the socket.
 *
 * On the home, the rescue server needs the ingress port. The ingress keeps running but closes its listeners
 * while the server holds a lock, which the kernel releases even after a crash.
 */
#pragma once

#include <sys/types.h>

#include "proto/ingress/rescue_server.h"
#include "store/os/paths.h"

enum { RESCUE_MINUTES_MAX = 60 };

enum rescue_report_kind {
	RESCUE_LISTENING,
	RESCUE_CONNECTED, /* `copy.relay` accepted our key and sent a command */
	RESCUE_COPY,
	RESCUE_SKIPPED, /* `copy.relay` offered mail for `copy.recipients[0]`, which is not local */
	/* Fatal: the rescue server exits after sending any of these. */
	RESCUE_NO_KEY,  /* the configuration or the TLS key cannot be read */
	RESCUE_RUNNING, /* another rescue server holds the lock */
	RESCUE_FAILED,  /* any other failure; see `error` */
	RESCUE_REPORT_KINDS
};

struct rescue_report {
	enum rescue_report_kind kind;
	int error; /* errno for RESCUE_FAILED */
	struct rescue_copy copy;
};

/* The send and receive functions return false if the peer is gone or sends malformed data. */
[[nodiscard]] bool rescue_send_digests(int socket, const struct rescue_digest *digests, unsigned count);
[[nodiscard]] bool rescue_receive_digests(int socket, struct rescue_server *rescue_server);
[[nodiscard]] bool rescue_send_report(int socket, const struct rescue_report *report);

/*
 * Receives one report, replacing anything but printable ASCII in addresses with "?". The caller frees
 * `report->copy.content`, which is NULL on failure.
 */
[[nodiscard]] bool rescue_receive_report(int socket, struct rescue_report *report);

/*
 * Takes the rescue lock and holds it until this process exits. `group` is the ingress group. Returns false
 * and sets errno on failure (EAGAIN if already locked).
 */
[[nodiscard]] bool rescue_lock_take(const struct paths *paths, gid_t group);

/* Returns true if another process holds the rescue lock. */
bool rescue_lock_is_taken(const struct paths *paths);
