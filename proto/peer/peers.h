/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Peers: manages connections to other members, including admission and keepalives (SPEC 5).
 *
 * We keep one session per friend and refuse everyone else. Other members are only known through gossip, so an
 * attacker cannot use fake members to exhaust our sessions or make us connect to arbitrary addresses.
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
	HANDSHAKES_MAX = 64, /* concurrent incoming handshakes; beyond this the oldest is evicted */
	UNKNOWN_PEERS_MAX = 16,
};

/* One connection. Pointers to it are valid until the next peers_run() or peers_on_opened(). */
struct peer {
	uint32_t id; /* connection ID, as in core_opened() */
	struct session session;
	uint8_t key[KEY_SIZE]; /* the key we dialed or that authenticated; otherwise zeros */
	struct endpoint endpoint;
	bool is_outgoing;
	bool is_up;                      /* both sides have accepted the session */
	bool is_closed;                  /* closed, but not freed yet */
	int64_t opened_ms;               /* when the connection was opened (monotonic) */
	int64_t received_ms;             /* when we last received bytes (monotonic) */
	int64_t sent_ms;                 /* when we last sent a message (monotonic) */
	uint64_t reads;                  /* number of peers_on_bytes() calls */
	bool wants_refresh;              /* a REFRESH from this peer is pending */
	int64_t refresh_allowed_ms;      /* earliest time to act on the next REFRESH (monotonic) */
	struct address observed_address; /* our public address per the peer's SEEN_AT, or empty */
	struct address sent_seen_at;     /* the peer's public address, as we last sent it in SEEN_AT */
};

/* A peer that authenticated but was refused. One entry per source address. */
struct unknown_peer {
	uint8_t key[KEY_SIZE];
	struct endpoint endpoint;
	int64_t seen_ms; /* when it was last refused (monotonic) */
};

/* Zero-initialize, then set `identity`. */
struct peers {
	struct identity identity;
	struct peer **list;
	unsigned count;
	uint64_t generation; /* changes when a session comes up or ends */
	struct friend_removals friend_removals;
	struct dialer dialer;
	uint64_t settings_generation; /* settings generation that the sessions were last checked against */
	uint32_t last_id;             /* id of the newest outgoing connection */
	struct unknown_peer unknown_peers[UNKNOWN_PEERS_MAX];
	unsigned unknown_peer_count;
};

/* Result of peers_next(). */
enum peer_input {
	PEER_INPUT_NONE,    /* nothing is left, or the connection was closed */
	PEER_INPUT_UP,      /* the session has just come up */
	PEER_INPUT_MESSAGE, /* a message other than PING, REFUSE, FAREWELL or ERROR */
};

/*
 * Second argument of the message handlers listed in MESSAGES (message.h). All pointers are borrowed for the
 * call. A handler returns false if nothing changed, so that the modules need not run.
 */
struct received {
	const struct message *message;
	struct peer *peer;           /* the sender: a friend with an established session */
	const struct member *sender; /* the sender's entry in the member table; may be NULL */
	struct context *ctx;
	struct peers *peers;
	struct members *members;
};

/* Frees all connections without emitting effects, and wipes the secrets. */
void peers_fini(struct peers *peers);

/* Starts the handshake on connection `id`: one that we dialed, or an incoming one from `from`. */
void peers_on_opened(struct peers *peers, struct context *ctx, uint32_t id, const struct endpoint *from);

/* Handles the loss of connection `id`. Returns the peer if its session was up, otherwise NULL. */
const struct peer *peers_on_closed(
        struct peers *peers, struct context *ctx, uint32_t id, enum disconnect cause);

/* Buffers `bytes` from connection `id`. Returns its peer, or NULL. Then call peers_next() until NONE. */
struct peer *peers_on_bytes(struct peers *peers, struct context *ctx, uint32_t id, struct bytes bytes);

/* Processes the peer's buffered input. `*message` remains valid until the next call. */
enum peer_input peers_next(
        struct peers *peers, struct context *ctx, struct peer *peer, struct message *message);

/* Records a REFRESH or SEEN_AT. peers_next() handles the other session-level messages. */
bool peers_on_message(struct peers *peers, const struct received *received);

/* Sends keepalives, closes silent or disallowed sessions, and dials the friends that are due. */
void peers_run(struct peers *peers, struct context *ctx, const struct members *members);

/* Returns the monotonic time (ms) at which peers_run() next has work, or NEVER_MS. */
int64_t peers_deadline(const struct peers *peers);

/* Returns the peer whose session with `key` is up, or NULL. */
struct peer *peers_up(const struct peers *peers, const uint8_t key[KEY_SIZE]);

/*
 * Sends `message`, which is borrowed. Does nothing before the handshake is complete, after a close, or if the
 * peer does not handle its type.
 */
void peer_send(struct peer *peer, struct context *ctx, const struct message *message);

/* Sends ERROR to report that the peer's `subject`, such as "card", was rejected with `error`. */
void peer_report_error(struct peer *peer, struct context *ctx, const char *subject, enum result error);

/* Tells all peers that we are shutting down. They close the sessions. */
void peers_announce_stop(struct peers *peers, struct context *ctx);

/* Handles invalid input: logs `error`, reports it to the peer and closes the connection. */
void peers_reject(struct peers *peers, struct context *ctx, struct peer *peer, enum result error);
