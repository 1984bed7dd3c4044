/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Peers: connections to other members, who may have one, whom to dial and when. While there are few members
 * everybody is everybody's neighbour; then friends, one's own relays, and some by chance. Pure.
 */
#pragma once

#include "proto/membership/members.h"
#include "proto/peer/session.h"
#include "proto/wire/message.h"

struct peer {
	uint32_t id; /* of the connection */
	struct session session;
	bool outgoing;
	bool is_up;            /* both sides have accepted it */
	bool is_closed;        /* it was closed; it is freed at the next step */
	uint8_t key[KEY_SIZE]; /* who was dialled; who answered, once it is known */
	struct endpoint endpoint;
	int64_t opened_ms, up_ms, heard_ms, sent_ms;
	uint8_t (*wanted)[KEY_SIZE]; /* cards that are still to be asked of it */
	unsigned wanted_count;
	unsigned asked;     /* the first of them, which it owes us */
	unsigned given;     /* cards, since it sent something the last time */
	bool wants_refresh; /* it has said LOOK. That is done */
	int64_t look_ms;    /* then, or later */
	int64_t list_ms;    /* when it is told again which cards are held here */
	uint64_t told;      /* it has heard of those up to this one: `nth` of a member */
};

/* With whom a session is wanted. */
struct dial_target {
	uint8_t key[KEY_SIZE];
	int64_t next_ms, wait_ms;    /* the next dial, and the wait after that */
	int64_t since_ms;            /* up, or not, since then */
	unsigned tries;              /* since the last session */
	char diagnosis[REASON_SIZE]; /* why there is no session; "": not known yet */
	bool is_unknown;             /* because the other one doesn't know this node's key */
};

/* Who came, and isn't known here. */
enum { UNKNOWN_PEERS_MAX = 16 };
struct unknown_peer {
	uint8_t key[KEY_SIZE];
	struct endpoint endpoint;
	int64_t seen_ms;
};

struct peers {
	struct identity identity;
	struct peer **list;
	unsigned count;
	struct dial_target *links; /* in order of key */
	unsigned link_count;
	uint64_t chosen_generation; /* of members, and how many publish, when the links were chosen */
	uint8_t drawn[16];          /* for whom chance brings */
	int64_t draw_ms;
	uint32_t last_id;
	struct unknown_peer unknown_peers[UNKNOWN_PEERS_MAX];
	unsigned unknown_peer_count;
};

void peers_fini(struct peers *peers);

void peers_opened(struct peers *peers, struct context *ctx, uint32_t id, const struct endpoint *from);
/* The peer, if its session was up; valid until the next step. */
const struct peer *peers_closed(struct peers *peers, struct context *ctx, uint32_t id, const char *text);
/* The peer who has sent this; NULL: it is gone. */
struct peer *peers_recv(struct peers *peers, struct context *ctx, uint32_t id, struct bytes bytes);

/* The next thing that this peer has sent: a message, borrowed until the next call; or, with type 0, that its
 * session is up. False: nothing is left. */
bool peers_next(struct peers *peers, struct context *ctx, const struct members *members, struct peer *peer,
        struct message *message);

/* Chooses neighbours, dials, pings, and gives up who is silent. `publishers`: keys in order. */
void peers_run(
        struct peers *peers, struct context *ctx, const struct members *members, struct bytes publishers);

/* The VPN has found the way to this address (length 0: to any): who is there is dialled at once. */
void peers_hint(struct peers *peers, struct context *ctx, const struct members *members,
        const struct address *address);

void peer_send(struct peer *peer, struct context *ctx, const struct message *message);
void peer_close(struct peer *peer, struct context *ctx);

/* The session that is up with a member; NULL: none. */
struct peer *peers_up(const struct peers *peers, const uint8_t key[KEY_SIZE]);
