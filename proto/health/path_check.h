/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Chain: how mail comes to this node's own domains, a link each step, from the domain's name servers to strangers and back to
 * this server. `status` shows the first link that is broken, `why` all of them, an alarm is one that stays broken. On the
 * first evening they are what is still to be done. Each is worked out from what the other rooms hold. Pure.
 */
#pragma once

#include "proto/relay/relay_status.h"
#include "proto/pool/zone_builder.h"

enum link_name {
	CHAIN_SERVER,    /* this mail server takes the domain, and shows a TLS key */
	CHAIN_RELAYS,    /* friends relay for this node */
	CHAIN_DNS,       /* the domain's name servers answer, and those of the pool zone */
	CHAIN_MX,        /* the domain's MX names this node */
	CHAIN_STRANGERS, /* strangers reach the relays, and these take the domain's mail */
	CHAIN_HOME,      /* the relays reach this server, and it takes their mail */
	CHAIN_LINKS
};

/* What is wrong. Each has its sentence and its cure where it is told. */
enum trouble {
	TROUBLE_NONE,
	/* CHAIN_SERVER */
	SERVER_UNKNOWN, SERVER_DOWN, SERVER_LACKS_DOMAIN, SERVER_LACKS_KEY, SERVER_IS_OPEN, SERVER_IS_COPIED,
	/* CHAIN_RELAYS */
	RELAYS_NO_FRIEND, RELAYS_NOT_CALLED, RELAYS_KEY_UNKNOWN, RELAYS_NOT_CONNECTED, RELAYS_NONE_OFFERS, RELAYS_LOCAL,
	/* CHAIN_DNS */
	DNS_SILENT, DNS_NOT_AGREED, DNS_NO_POOL, DNS_POOL_NOT_NAMED, DNS_POOL_SILENT, DNS_POOL_LOST, DNS_POOL_LACKS_US, DNS_ONLY_HERE,
	/* CHAIN_MX */
	MX_NOT_LOOKED, MX_NONE, MX_ELSEWHERE, MX_NO_DOT, MX_NO_DOT_YET, MX_MISSPELT, MX_OLD_SERVER, MX_OTHER_MEMBER,
	/* CHAIN_STRANGERS */
	STRANGERS_NOT_ASKED, STRANGERS_SHUT_OUT, STRANGERS_OTHER_SERVER, STRANGERS_NOT_TAKEN,
	/* CHAIN_HOME */
	HOME_IS_SILENT, HOME_REFUSES,
	/* For whoever tells it: SERVER_DOWN or RELAYS_NOT_CONNECTED, since this machine has no VPN. */
	RELAYS_NO_VPN,
	TROUBLES
};

struct chain_link {
	enum trouble trouble;
	uint8_t at[KEY_SIZE];    /* whose server it is about; zeroes: the owner's own, or nobody's */
	char words[WORDS_SIZE];  /* what was said there, as it was said; "": nothing */
	int64_t since_ms;        /* when it was first seen so */
};

struct chain {
	char domain[DOMAIN_LENGTH_MAX + 1];
	struct chain_link links[CHAIN_LINKS];
	uint8_t mx_seen[HASH_SIZE]; /* what its MX said last: relays are told when it changes */
};

struct chains {
	struct chain *list; /* in the order of the settings */
	unsigned count;
	int64_t look_ms;
};

void chains_fini(struct chains *chains);

/* The first link that is broken; CHAIN_LINKS: none is. */
enum link_name chain_broken(const struct chain *chain);

struct chain_view {
	struct zone_view zone;
	const struct looks *looks;
	const struct clients *clients;
	bool is_copied; /* another machine has this node's key */
};

/* Works out all chains anew, every few seconds. */
void chains_step(struct chains *chains, struct node *node, const struct chain_view *view);
