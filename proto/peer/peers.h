/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Peers: the connections to other members, their admission and their keepalives (SPEC 5).
 *
 * We keep one session with each friend, and refuse everybody else. Other members are known by gossip only, so
 * nobody can make us connect to an address of its choice, or use up our sessions, by inventing members.
 *
 * Effects: EFFECT_DIAL, EFFECT_SEND, EFFECT_CLOSE.
 * Log events: EVENT_PEER_UP, EVENT_PEER_DOWN, EVENT_PEER_REFUSED, EVENT_DIAL_FAILED, EVENT_MESSAGE_REJECTED,
 * EVENT_ERROR_REPORTED.
 * No I/O, clock or global state. Aborts when out of memory.
 */
#pragma once

#include "proto/peer/dialer.h"
#include "proto/peer/session.h"
#include "proto/wire/message.h"

enum {
	KEEPALIVE_MS = 20000,              /* send PING after this long without sending (SPEC 5.5) */
	SILENCE_MAX_MS = 2 * KEEPALIVE_MS, /* close the session after this long without receiving */
	HANDSHAKE_TIMEOUT_MS = 10000,
	HANDSHAKES_MAX = 64, /* concurrent incoming handshakes; a further one evicts the oldest */
	UNKNOWN_PEERS_MAX = 16,
};

/* One connection. Pointers to it are valid until the next peers_run() or peers_on_opened(). */
struct peer {
	uint32_t id; /* of the connection, as in core_opened() */
	struct session session;
	uint8_t key[KEY_SIZE]; /* whom we dialled, or who has authenticated; else zeroes */
	struct endpoint endpoint;
	bool is_outgoing;
	bool is_up;                  /* both sides have accepted the session */
	bool is_closed;              /* closed, but not freed yet */
	int64_t opened_ms;           /* monotonic */
	int64_t received_ms;         /* monotonic: when we last received bytes */
	int64_t sent_ms;             /* monotonic: when we last sent a message */
	uint64_t reads;              /* number of calls of peers_on_bytes() */
	bool wants_refresh;          /* it has sent REFRESH, which is not carried out yet */
	int64_t refresh_allowed_ms;  /* monotonic: the earliest time to carry out the next REFRESH */
	struct address sees_us_at;   /* our public address, from the peer's latest SEEN_AT; length 0: none */
	struct address sent_seen_at; /* the peer's public address, as we last sent it in SEEN_AT */
};

/* A key that has authenticated and was refused. One entry for each source address. */
struct unknown_peer {
	uint8_t key[KEY_SIZE];
	struct endpoint endpoint;
	int64_t seen_ms; /* monotonic */
};

/* Zero it, then set `identity`. */
struct peers {
	struct identity identity;
	struct peer **list;
	unsigned count;
	uint64_t generation; /* changes when a session comes up or ends */
	struct friend_removals friend_removals;
	struct dialer dialer;
	uint64_t settings_generation; /* of the settings against which the sessions were last checked */
	uint32_t last_id;             /* id of the newest outgoing connection */
	struct unknown_peer unknown_peers[UNKNOWN_PEERS_MAX];
	unsigned unknown_peer_count;
};

/* What peers_next() has found. */
enum peer_input {
	PEER_INPUT_NONE,    /* nothing is left, or the connection was closed */
	PEER_INPUT_UP,      /* the session has just come up */
	PEER_INPUT_MESSAGE, /* any message but PING, REFUSE and ERROR, which are handled here */
};

/*
 * What a function that MESSAGES (message.h) names is given, after the state of its module. All is borrowed
 * for the call. The function returns false if it has changed nothing, so that the modules need not run.
 */
struct received {
	const struct message *message;
	struct peer *peer;           /* who has sent it: a friend, whose session is up */
	const struct member *sender; /* the same as a member; may be NULL */
	struct context *ctx;
	struct peers *peers;
	struct members *members;
};

/* Frees all connections without emitting effects, and wipes the secrets. */
void peers_fini(struct peers *peers);

/* Starts the handshake on connection `id`: one that we dialled, or an incoming one from `from`. */
void peers_on_opened(struct peers *peers, struct context *ctx, uint32_t id, const struct endpoint *from);

/* Notes that the transport has lost connection `id`. Returns the peer if its session was up, else NULL. */
const struct peer *peers_on_closed(
        struct peers *peers, struct context *ctx, uint32_t id, enum disconnect cause);

/* Buffers `bytes` from connection `id`. Returns its peer, or NULL. Then call peers_next() until NONE. */
struct peer *peers_on_bytes(struct peers *peers, struct context *ctx, uint32_t id, struct bytes bytes);

/* Processes buffered bytes of `peer`. A `*message` is borrowed until the next call. */
enum peer_input peers_next(
        struct peers *peers, struct context *ctx, struct peer *peer, struct message *message);

/* Notes a REFRESH or a SEEN_AT in its peer. peers_next() has already handled PING, REFUSE and ERROR. */
bool peers_on_message(struct peers *peers, const struct received *received);

/* Sends keepalives, ends sessions that are silent or no longer allowed, and dials the friends that are due.
 */
void peers_run(struct peers *peers, struct context *ctx, const struct members *members);

/* Returns the monotonic time (ms) at which peers_run() next has work, or NEVER_MS. */
int64_t peers_deadline(const struct peers *peers);

/* Returns the peer whose session with `key` is up, or NULL. */
struct peer *peers_up(const struct peers *peers, const uint8_t key[KEY_SIZE]);

/* Returns true if every member handles this type, or the peer's hello says that it does (SPEC 5.3). */
bool peer_handles(const struct peer *peer, enum message_type type);

/*
 * Sends `message`, which is borrowed. Does nothing before the handshake is complete, after a close, or if the
 * peer does not handle its type.
 */
void peer_send(struct peer *peer, struct context *ctx, const struct message *message);

/* Sends ERROR: the `subject` that the peer has sent, such as "card", was rejected with `error`. */
void peer_report_error(struct peer *peer, struct context *ctx, const char *subject, enum result error);

/* Tells all peers that we are shutting down. They close the sessions. */
void peers_announce_stop(struct peers *peers, struct context *ctx);

/* Closes the connection because the input of `peer` has caused `error`. Tells the peer, and logs it. */
void peers_reject(struct peers *peers, struct context *ctx, struct peer *peer, enum result error);
