/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Rescue server: replaces the ingress during `meshctl rescue` (SPEC 9.12). It copies each queued message that
 * a relay offers and then defers it, so the original stays in the queue.
 *
 * It wraps the ingress's SMTP state machine in an opaque session. No function here takes a verdict or a
 * reply, so callers cannot accept or reject a message. The relay gets the same 451 whether or not the copy is
 * saved.
 *
 * No I/O, clock or global state. Aborts when out of memory.
 */
#pragma once

#include "proto/jobs.h"
#include "proto/settings.h"
#include "proto/smtp/envelope.h"

enum {
	RESCUE_DIGEST_SIZE = 32,
	COPY_SIZE_MAX = 100 * 1024 * 1024, /* bytes; no relay accepts a larger message */
	RESCUE_SERVER_SPOOL_MAX =
	        256 * 1024 * 1024, /* bytes in memory for one relay; further messages wait */
	/* How long we report the home as up. A relay counts at most one recovery per 20 s (SPEC 8.11). */
	RESCUE_UP_WINDOW_MS = 25 * 1000,
};

/* Identifies a message, or one recipient of a queue entry, that has already been copied. */
struct rescue_digest {
	uint8_t bytes[RESCUE_DIGEST_SIZE];
};

/* A complete message and the recipients for whom it has not been copied before. */
struct rescue_copy {
	uint8_t relay[KEY_SIZE];
	struct mailbox sender;
	struct mailbox recipients[RECIPIENTS_MAX];
	unsigned recipient_count;                         /* at least 1 */
	struct rescue_digest digests[1 + RECIPIENTS_MAX]; /* the message's, then the recipients' */
	unsigned digest_count;                            /* at least 1 */
	struct bytes content;                             /* in spool format (data_codec.h) */
};

/* State shared by all sessions. Set the first two fields and zero the rest. */
struct rescue_server {
	const struct settings *settings; /* borrowed */
	const char *only_recipient;      /* borrowed; also matches "+" extensions; NULL: all recipients */
	struct rescue_digest *digests;   /* sorted */
	unsigned digest_count;
	struct rescue_server_relay *relays; /* sorted by key */
	unsigned relay_count;
};

struct rescue_server_session;

/* The result of one step. Its pointers are valid until the session's next step. */
struct rescue_server_step {
	const char *reply;              /* SMTP reply to send, or NULL */
	const struct rescue_copy *copy; /* message to store, or NULL */
	const char *skipped;            /* recipient deferred because its domain is not local, or NULL */
	bool is_closed;                 /* close the connection after the reply */
};

/* Marks `digest` as already copied, for example by an earlier run. */
void rescue_server_add_digest(struct rescue_server *server, const struct rescue_digest *digest);

/*
 * Returns the friend with this VPN address, or NULL if it is unknown or blocked. Backups do not contain relay
 * pins, so we rely on the managed VPN to authenticate the address.
 */
const struct friend *rescue_server_find_friend(const struct settings *settings, const struct address *source);

/* Starts a session with an admitted relay. Its first step is the greeting. */
struct rescue_server_session *rescue_server_open(struct rescue_server *server, const uint8_t relay[KEY_SIZE]);

/* Frees a session, including any partial message. NULL is allowed. */
void rescue_server_close(struct rescue_server_session *session);

/* Consumes a command or some data from `*input`, which may be empty, and advances it. Time is monotonic. */
struct rescue_server_step rescue_server_step(
        struct rescue_server_session *session, int64_t now_ms, struct bytes *input);

/* Frees the message of the latest step, if it was complete, without waiting for the next step. */
void rescue_server_end_step(struct rescue_server_session *session);

/* Returns true while the session is receiving a message so large that it needs a turn (turns.h). */
bool rescue_server_needs_turn(const struct rescue_server_session *session);

/* Returns true if this queued mail was last deferred by a rescue server rather than the mail server. */
bool rescue_server_has_deferred(const struct queue_stats *queued);
