/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * What this operator has decided: meshd.conf, friends, domains and denied as one value. A core copies it
 * whole, so that a reload is one step. Pure.
 */
#pragma once

#include "proto/wire/card.h"

/* How much mail a relay queues for one friend (SPEC 8.12). */
struct queue_quota {
	uint32_t messages; /* 0: not set */
	uint32_t mib;
};

/* Two weeks of about 700 messages and 290 MiB a day. */
enum { QUOTA_DEFAULT_MESSAGES = 10000, QUOTA_DEFAULT_MIB = 4096 };

/* The setting `home`: a server on another machine, to which the member's own MTA forwards. */
struct home_server {
	char host[DOMAIN_LENGTH_MAX + 1]; /* a name or an address */
	uint16_t port;                    /* 0: not set */
	uint8_t pins[PINS_MAX][PIN_SIZE];
	unsigned pin_count;
};

/* Somebody with whom this operator has exchanged keys. */
struct friend
{
	uint8_t key[KEY_SIZE];
	char name[MEMBER_NAME_BYTES];   /* what this operator calls him */
	struct endpoint endpoint;       /* where to dial it; the address is also its next hop */
	struct queue_quota queue_quota; /* zeroes: as in struct settings */
};

struct denied {
	uint8_t key[KEY_SIZE];
	char name[MEMBER_NAME_BYTES];
	int64_t since_s;  /* wall; 0: long ago */
	bool is_released; /* what waits for him is handed on */
};

/* "lan.example from ana": hers, though public DNS doesn't know it. */
struct accept {
	struct domain_name domain;
	uint8_t member[KEY_SIZE];
};

enum { POOLS_MAX = 2 };

struct settings {
	char name[MEMBER_NAME_BYTES];
	struct endpoint vpn;
	struct address public4, public6; /* length 0: none */
	struct tinc_key tinc_key;        /* of the managed VPN; goes into the card */
	struct domain_name pools[POOLS_MAX];
	unsigned pool_count;
	bool relay;              /* takes mail for friends */
	bool publish;            /* gives the zone to this machine's name server */
	bool observe;            /* writes nothing, offers nothing */
	bool drain;              /* about to stop relaying */
	unsigned outbound_limit; /* recipients on the Internet to whom each friend may write in a day; 0: none
	                          */
	struct home_server home_server; /* only for `meshctl setup home`; the core doesn't read it */
	struct queue_quota queue_quota; /* for each friend that has none of its own; zeroes: the default */
	const struct prefix *test_networks; /* whose addresses count as the Internet's */
	unsigned test_network_count;

	const struct friend *friends;
	unsigned friend_count;
	const struct denied *denied;
	unsigned denied_count;
	const struct domain_name *domains; /* whose mailboxes are at its home */
	unsigned domain_count;
	const struct accept *accepts;
	unsigned accept_count;
};

/* A copy that owns its lists, each in order and each entry once. */
struct settings *settings_copy(const struct settings *settings);
void settings_destroy(struct settings *settings);
void settings_free_lists(struct settings *settings);

const struct friend *settings_friend(const struct settings *settings, const uint8_t key[KEY_SIZE]);
const struct denied *settings_denied(const struct settings *settings, const uint8_t key[KEY_SIZE]);
/* Returns the queue quota for a member: its own, else the one for all friends, else the default. */
struct queue_quota settings_queue_quota(const struct settings *settings, const uint8_t key[KEY_SIZE]);
bool settings_claims(const struct settings *settings, const char *domain);
/* From whom the operator takes it, whatever public DNS says; NULL: he hasn't said. */
const uint8_t *settings_accepted(const struct settings *settings, const char *domain);

/* Whether strangers reach a host at it. */
bool settings_is_public(const struct settings *settings, const struct address *address);

/* Whose name in DNS it is: KEY16.POOL, for one of the pools. False: nobody's. */
bool settings_member_name(const struct settings *settings, const char *host, uint8_t key16[KEY16_SIZE]);
