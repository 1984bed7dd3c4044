/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The Byzantine members' state and protocol implementation: sessions, signed documents and gossip. Used only
 * by byzantine.c, which decides what they do.
 */
#pragma once

#include "proto/peer/session.h"
#include "tests/simulation/byzantine.h"
#include "tests/simulation/generator.h"
#include "tests/simulation/node.h"

enum {
	KEEPALIVE_MS = 20 * SECOND, /* SPEC 5.5 */
	BEACON_MS = 2 * MINUTE,
	PERSONAS_MAX = 1500, /* more than a core can store */
	LINKS_MAX = 48,
	KEY_GRINDING_BYTES = 5, /* matching this key prefix takes a feasible 2^40 tries */
	ATTEMPTS_MAX = 32,      /* to generate something that the decoder accepts */
	BURST_MAX = 2048,       /* messages in one step */
	BULK_MESSAGES_MAX = 100000,
	DELAY_MAX_MS = 20 * MINUTE,
	FREEZE_MAX_MS = 12 * HOUR,
	BULK_KIB_MAX = 10240, /* Postfix's message_size_limit */
};

enum document_kind { CARD, BEACON, DOCUMENT_KINDS };

/* A signed card or beacon. */
struct document {
	uint8_t *data; /* owned; NULL: none */
	size_t length;
	uint64_t seq;
};

/* A decoded card or beacon. */
union fields {
	struct card card;
	struct beacon beacon;
};

/* A member whose key the adversary owns: one of the two real ones, or an invented one. */
struct persona {
	uint8_t secret[SECRET_KEY_BYTES];
	uint8_t key[KEY_SIZE];
	char name[MEMBER_NAME_BYTES];
	struct node *host;
	struct persona *sponsor; /* whose card introduced it; NULL: it is a real member */
	struct address public;
	struct identity identity;
	struct document documents[DOCUMENT_KINDS];
};

/* A session with an honest member. */
struct link {
	uint32_t id;
	struct persona *persona;
	struct node *dialed; /* NULL: incoming */
	bool is_connected;
	struct session session; /* if `is_connected` */
};

/* How the adversary forwards one honest member's cards or beacons. */
struct channel {
	struct document latest;    /* newest received */
	struct document forwarded; /* newest forwarded */
	int64_t delay_ms;          /* forwarding delay */
	int64_t frozen_until_ms;   /* nothing newer is passed on before then */
	bool freezes_on_bad_news;  /* see is_bad_news() */
};

enum mta_policy { MTA_DISCARDS, MTA_REJECTS, MTA_DEFERS, MTA_POLICIES };

struct adversary {
	struct generator generator;
	struct persona *personas[PERSONAS_MAX]; /* the real members first */
	unsigned persona_count;
	unsigned persona_limit; /* varies by seed */
	struct link *links[LINKS_MAX];
	unsigned link_count;
	uint32_t last_link_id;

	struct channel channels[WORLD_NODES_MAX][DOCUMENT_KINDS];

	struct machine {
		enum mta_policy policy;       /* for other members' mail */
		bool passes_canaries;         /* regardless of `policy` */
		enum home_status home_status; /* what relays' probes find; real mail is never accepted */
	} machines[WORLD_NODES_MAX];

	uint32_t enabled_steps; /* bitmask of indexes into steps[] */
	int64_t mean_gap_ms;
};

/* Returns one of the nodes that run a core. */
struct node *random_honest_node(struct world *world);

/* Starts a session of `persona` with an honest node, unless LINKS_MAX are open. */
void link_dial(struct world *world, struct persona *persona, struct node *to);

/* Ends the session, and frees `link`. */
void link_close(struct world *world, struct link *link);

/* Sends any bytes as one message. Does nothing until the session is authenticated. */
void link_send_encoded(struct world *world, struct link *link, struct bytes encoded);

/* Like link_send_encoded(), for a message that can be encoded. */
void link_send(struct world *world, struct link *link, const struct message *message);

/* Sends a signed card or beacon, sometimes with a random age. */
void link_send_document(struct world *world, struct link *link, enum document_kind kind, struct bytes bytes);

/* Sends HAVE messages listing the personas' current cards. */
void link_send_have(struct world *world, struct link *link);

/* Decodes a signed card or beacon. `out` has views into `bytes`. Returns false if it is malformed. */
bool document_decode(enum document_kind kind, struct bytes bytes, union fields *out);

/* Returns the persona's current document, as a draft of the next one. It has views into the current one. */
union fields persona_next_draft(struct world *world, const struct persona *persona, enum document_kind kind);

/* Makes `draft` the persona's current document, if it is well-formed, and sends it out. */
void persona_publish(
        struct world *world, struct persona *persona, enum document_kind kind, union fields *draft);

/* Adds an entry that begins with `key` to a list of a draft card. */
void card_list_add(struct world *world, struct bytes *list, const uint8_t *key, size_t entry_size);

/* Publishes the document that an honest member in the persona's place would sign. */
void persona_publish_plausible(struct world *world, struct persona *persona, enum document_kind kind);

/* Publishes the persona's current document, with a few fields changed at random. */
void persona_publish_mutated(struct world *world, struct persona *persona, enum document_kind kind);
