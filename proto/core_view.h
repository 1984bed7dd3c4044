/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Read-only queries of a core: the only way in which agent/ reads its state. No function here changes the
 * core or emits an effect. Call them only after the first core_settings().
 *
 * Pointers in the results are borrowed from the core, and valid until the next call of core.h. Functions
 * that return a list allocate it: they store it in `*list`, return its length, and the caller frees it.
 */
#pragma once

#include "proto/core.h"
#include "proto/health/check_round.h"
#include "proto/health/dnssec_findings.h"
#include "proto/health/outbound.h"
#include "proto/health/relay_health.h"
#include "proto/health/warnings.h"
#include "proto/reports/queue_query.h"

/* This server as a whole. */
struct node_view {
	const uint8_t *key;
	const struct settings *settings;
	struct timestamp now; /* the time of the core's last input */
	struct health_summary health;
	const struct path_check *domains; /* own domains, sorted */
	unsigned domain_count;
	const struct finding *warnings;
	unsigned warning_count;
	const struct check_round *check_round;

	struct relay_health relays[CARD_SELECTED_MAX]; /* relays that serve us, in DNS or not */
	unsigned relay_count;
	struct address mx_addresses[CARD_SELECTED_MAX]; /* that a static MX should have (static_mx.h) */
	unsigned mx_address_count;
	unsigned name_server_count; /* of our pools, those that answer */
	struct bytes publishers;    /* their keys, sorted */
	const uint8_t *only_link; /* key of the one friend through whom we reach them; NULL: no such friend */
	uint16_t ingress_port;    /* at which relays deliver to us; 0: none yet */
	const struct ingress_monitor *ingress; /* NULL: we claim no domain, or have no ingress status yet */
	bool is_publishing;                    /* the zone is being served */
	unsigned member_count;                 /* including this server */
	unsigned connected_count;
	unsigned route_count;
	uint64_t queued_messages;    /* in our MTA's queue, for friends */
	int64_t queued_oldest_age_s; /* age of the oldest such message; 0 if there is none */
};

struct member_view {
	const uint8_t *key;
	const char *name;    /* the operator's name for it if there is one, else its card's, else "-" */
	const char *sponsor; /* if the name is the card's: the friend through whom we know it. Else NULL */
	const struct card *card;        /* NULL: we hold none */
	const struct beacon *beacon;    /* NULL: we hold none, or the member is silent */
	const struct endpoint *listed;  /* its entry in the `friends` file; NULL: none */
	const struct exit_report *exit; /* what it reports as an exit; NULL: nothing */
	unsigned distance;              /* 0: this server; 1: a friend */
	int64_t heard_age_s; /* since its latest beacon or message; -1: there was none since our start */
	bool is_self, is_friend, is_connected, is_publisher;
	bool both_behind_nat; /* see health_both_behind_nat() */
	/* Its card lists us as a friend, but it is not and was not one of our friends. */
	bool requests_friendship;
	bool names_us;        /* its card lists us as a friend */
	bool in_grace_period; /* no longer admitted; its name is still in our zone */
	bool offers_exit;     /* it is a friend who may carry our mail, and its card offers to send it out */
	bool serves_us;       /* its card says that it relays for us */
	bool is_served;       /* we relay for it, and it claims a domain */
	const uint8_t *relays[CARD_SELECTED_MAX]; /* keys of the relays that it selects and that serve it */
	unsigned relay_count;
	/* It is in DNS as our relay, but real mail arrives only through other relays. */
	bool delivers_no_mail;
	uint64_t delivered_messages; /* messages it brought to our ingress in the last RELAY_COUNT_DAYS */
};

/* This publisher's decision on one relay of a member (SPEC 10.4). */
struct listing_view {
	const uint8_t *member, *relay;
	enum listing listing;
};

struct route_view {
	const char *domain;
	const uint8_t *member; /* NULL: the route was found in the MTA's tables, and has no known owner */
	enum route_state state;
	struct endpoint next_hop;
};

/* Mail that is queued for one domain. */
struct queue_view {
	/* The relay that holds this mail for one of our domains; NULL: it is queued here. */
	const uint8_t *relay;
	struct queue_stats stats;
	uint64_t lifetime_s; /* of that queue; 0: unknown */
};

/* A member's claim to a domain, and whether this relay accepts mail for that domain. */
struct claim_view {
	const uint8_t *member;
	bool is_served; /* false: we are not its relay; `status` is not set */
	enum accept_status status;
};

/* The MX of a domain, as last looked up. */
struct mx_view {
	struct mx_record record;           /* the one that decides who owns the domain; host "": none */
	char preferred_hosts[REASON_SIZE]; /* hosts that senders try before the member's name; "": none */
	const struct reason *error;        /* why the last lookup failed; else empty */
	uint32_t ttl_s; /* only of an own domain: the longest that a name server gives; 0: unknown */
};

/* Outbound mail. See health/outbound.h. */
struct outbound_view {
	bool is_set_up, is_listening;
	enum evidence_state state;
	struct exit_health exits[EXITS_MAX]; /* one for each in the settings */
};

/* Returns the settings in force, with the current public addresses. */
const struct settings *core_view_settings(const struct core *core);

/* Returns the state of this server. */
struct node_view core_view_node(const struct core *core);

/* Describes the holder of `key`, who need not be a member. The view borrows `key`. */
struct member_view core_view_member(const struct core *core, const uint8_t key[KEY_SIZE]);

/*
 * Lists members, sorted by key. With `word` NULL: all. Otherwise those that have `word` as their name in
 * the `friends` file or in their card, or as a prefix of their KEY of at least KEY_SHORT_LENGTH characters.
 */
unsigned core_view_members(const struct core *core, const char *word, struct member_view **list);

/*
 * Returns the word by which a command names this member without ambiguity: the operator's name for it; else
 * its card's name, if that resembles no other name; else KEY16 or, failing that too, its whole KEY.
 */
struct key_text core_view_member_handle(const struct core *core, const uint8_t key[KEY_SIZE]);

/* Returns this server's state as an exit, with the figures of one friend; with NULL, of all together. */
struct exit_report core_view_exit(const struct core *core, const uint8_t *friend);

/* Lists the routes, sorted by domain. */
unsigned core_view_routes(const struct core *core, struct route_view **list);

/* Lists the mail that is queued here, then the mail for our domains that relays report in their queues. */
unsigned core_view_queue(const struct core *core, struct queue_view **list);

/*
 * Returns the answers so far to a query of core_query_queues(), or NULL if newer queries have displaced it.
 */
const struct queue_query *core_view_queue_query(const struct core *core, uint32_t id);

/* Lists the members whose cards claim `domain`. */
unsigned core_view_claims(const struct core *core, const char *domain, struct claim_view **list);

/* Returns the MX of an own or relayed domain. All fields are empty if it is not monitored. */
struct mx_view core_view_mx(const struct core *core, const char *domain);

/* Return the state of outbound mail, and that of an own domain's SPF record. */
struct outbound_view core_view_outbound(const struct core *core);
struct spf_health core_view_spf(const struct core *core, const char *domain);

/*
 * Returns the DNSSEC state of one pool, as input for pool/ds_guard.h. `pool` is an index into settings.pools.
 */
struct guard_view core_view_dnssec(const struct core *core, unsigned pool);

/* Returns true until the lookups of core_check_dnssec() have ended. */
bool core_view_dnssec_is_pending(const struct core *core);

/*
 * Lists this publisher's decisions on the relays of each member that claims `domain`; with NULL, of each
 * member that claims any. Members with a greater share come first. Lists nothing unless we publish.
 */
unsigned core_view_listings(const struct core *core, const char *domain, struct listing_view **list);

/* An address record of one of our static MX hosts (SPEC 9.10). */
struct static_record_view {
	const char *host;
	struct address address;
	bool is_needed; /* the host has no IPv4 address of another server; without any, mail bounces */
};

/* Lists those records that have a public address of the member `key`. The caller frees the list. */
unsigned core_view_static_records(
        const struct core *core, const uint8_t key[KEY_SIZE], struct static_record_view **list);

/* Returns true if `key` is a former friend, and no mail needs the VPN's link to it any more (SPEC 7.6). */
bool core_friend_removal_is_over(const struct core *core, const uint8_t key[KEY_SIZE]);
