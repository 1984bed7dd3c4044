/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The stand-in: what answers in the ingress' place during `meshctl rescue` (SPEC 9.12). It takes a copy of
 * each queued message that a relay offers, and defers the message, so that the original stays queued.
 *
 * It runs the ingress' own SMTP machine, but hides it: a session is opaque, and no function here takes a
 * verdict or a reply. So a caller has no way to accept or refuse a message. Whatever becomes of a copy, the
 * relay hears the same 451.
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
	/* For so long NOOP gets 250. A relay counts one recovery in 20 s, and then probes again (SPEC 8.11).
	 */
	RESCUE_UP_WINDOW_MS = 25 * 1000,
};

/* A hash that stands for a message, or for one recipient of a queue entry, of which there is a copy. */
struct rescue_digest {
	uint8_t bytes[RESCUE_DIGEST_SIZE];
};

/* A whole message, with the recipients that had no copy of it. */
struct rescue_copy {
	uint8_t relay[KEY_SIZE];
	struct mailbox sender;
	struct mailbox recipients[RECIPIENTS_MAX];
	unsigned recipient_count;                         /* at least 1 */
	struct rescue_digest digests[1 + RECIPIENTS_MAX]; /* first that of the message */
	unsigned digest_count;                            /* at least 1 */
	struct bytes content;                             /* as data_decode() writes it */
};

/* What the sessions share. Set the first two fields, and zero the rest. */
struct rescue_server {
	const struct settings *settings; /* borrowed */
	const char *only_recipient;      /* borrowed; also stands for its "+" extensions. NULL: all */
	struct rescue_digest *digests;   /* sorted */
	unsigned digest_count;
	struct rescue_server_relay *relays; /* sorted by key */
	unsigned relay_count;
};

struct rescue_server_session;

/* The result of one step. Its pointers are valid until the session's next step. */
struct rescue_server_step {
	const char *reply;              /* to be sent; NULL: none */
	const struct rescue_copy *copy; /* to be stored; NULL: none */
	const char *skipped; /* a recipient that was deferred because its domain is not ours; or NULL */
	bool is_closed;      /* close the connection after the reply */
};

/* Frees the state. Close all sessions first. */
void rescue_server_fini(struct rescue_server *server);

/* Notes that there is a copy for this mark, such as from an earlier run. */
void rescue_server_add_digest(struct rescue_server *server, const struct rescue_digest *digest);

/*
 * Returns the friend with this VPN address, or NULL if there is none or it is blocked. A backup has no pins
 * of relays, so the managed VPN has to vouch for the address.
 */
const struct friend *rescue_server_find_friend(const struct settings *settings, const struct address *source);

/* Starts a session with an admitted relay. Its first step is the greeting. */
struct rescue_server_session *rescue_server_open(struct rescue_server *server, const uint8_t relay[KEY_SIZE]);

/* Frees a session, and the part of a message that it has got. NULL is allowed. */
void rescue_server_close(struct rescue_server_session *session);

/* Consumes a command or some data from `*input`, which may be empty, and advances it. Time is monotonic. */
struct rescue_server_step rescue_server_step(
        struct rescue_server_session *session, int64_t now_ms, struct bytes *input);

/* Returns true if it was a stand-in, and not the home's server, that has last deferred this queued mail. */
bool rescue_server_has_deferred(const struct queue_stats *queued);
