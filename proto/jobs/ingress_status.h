/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The state of the ingress as it reports it to meshd, which shows it in `status` and `members`.
 */
#pragma once

#include <stdbool.h>

#include "proto/jobs/smarthost_status.h"
#include "proto/types/domain.h"
#include "proto/types/key.h"
#include "proto/util/reason.h"
#include "proto/wire/canary.h"
#include "proto/wire/record.h"

enum {
	INGRESS_STATUS_INTERVAL_S = 60, /* between reports; a much older one shows that the ingress died */
	RELAY_COUNT_DAYS = 30,
	CANARY_ARRIVALS_PER_RELAY = 16, /* capped, so one relay's flood cannot evict the others' canaries */
	CANARY_ARRIVALS_MAX = 256,
	PROXY_REFUSALS_MAX = 32,
	MESSAGE_TIMES_MAX = 32,
	PUBLIC_CLIENTS_PER_RELAY = 4, /* several, so that mail from members does not displace a stranger's */
	PUBLIC_CLIENTS_MAX = 32,      /* for eight relays */
};

/* The result of the last probe for postmaster. */
enum server_state {
	SERVER_STATE_UNKNOWN, /* not probed yet, or no domain is claimed */
	SERVER_STATE_OK,
	SERVER_STATE_NO_POSTMASTER, /* it refuses even postmaster, so its 5xx replies count as temporary */
	SERVER_STATE_DOWN,          /* no connection, reply or verified TLS: relays get 421 */
	SERVER_STATE_DEFERS,        /* it answers 4xx, or ends the session with a reply before MAIL */
	SERVER_STATES
};

/* Whether the home's server sees the original client's address. */
enum client_visibility {
	CLIENT_VISIBLE,
	CLIENT_NO_RULE,   /* the routing rule or a capability is missing: relays get 421 */
	CLIENT_REWRITTEN, /* the firewall gives each client an address of this machine: relays get 421 */
	CLIENT_PROXIED,   /* only a port proxy, such as docker-proxy, reaches the server: relays get 421 */
	CLIENT_REMOTE,    /* the server is on another machine, without the PROXY protocol */
	CLIENT_HIDDEN,    /* a port proxy hides it, and the setting `home` allows that */
	CLIENT_BLOCKED,   /* the server greets this machine, but no foreign client: relays get 421 */
	CLIENT_VISIBILITIES
};

/* Returns true if no message can be passed to the server. */
static inline bool visibility_stops_mail(enum client_visibility visibility)
{
	return visibility == CLIENT_NO_RULE || visibility == CLIENT_REWRITTEN ||
	       visibility == CLIENT_PROXIED || visibility == CLIENT_BLOCKED;
}

/* How the server has answered for postmaster at one claimed domain. */
struct checked_domain {
	struct domain_name domain;
	bool is_rejected;
	struct reason reason; /* the server's reply, if it rejected the domain */
};

/* Messages that one relay has brought on one day, delivered or quarantined. A transaction counts once. */
struct relay_count {
	uint8_t key[KEY_SIZE]; /* the ingress writes own_relay_key for the own relay */
	int64_t day;           /* days since 1970 */
	uint64_t messages;
	uint64_t kept;         /* recipients in the latest run from the queues (backlog.h) */
	uint32_t canary_hours; /* bit N: it has brought a canary in hour N (UTC); for display only */
};

/*
 * A canary that was delivered with the client certificate of `relay`. The ingress records it unchecked; only
 * meshd knows which tokens it is waiting for.
 */
struct canary_arrival {
	uint8_t relay[KEY_SIZE];
	uint8_t token[CANARY_TOKEN_SIZE];
};

/* A run of deferrals, or of refusals, with which the home's server has answered real messages. */
struct streak {
	uint64_t count;       /* 0: there is none, and the rest means nothing */
	int64_t last_s;       /* since 1970 */
	struct reason reason; /* the last reply */
};

/* The times of the latest messages, oldest first. */
struct message_times {
	int64_t times_s[MESSAGE_TIMES_MAX]; /* since 1970 */
	unsigned count;
};

/* What the server has answered since it last accepted a message (proto/ingress/failure_streaks.h). */
struct streaks {
	struct streak deferred, refused;
	struct message_times accepted;
};

/* The times at which the server has refused to relay through a port proxy (proto/upstream/open_relay.h). */
struct proxy_refusals {
	struct proxy_refusal {
		uint32_t listener; /* the id of the proxy's listening socket; a new container has a new one */
		bool is_ipv6;
		int64_t time_s;        /* since 1970 */
	} entries[PROXY_REFUSALS_MAX]; /* oldest first */
	unsigned count;
};

/* The latest senders in the Internet whose mail has come through each relay (public_clients.h). */
struct public_clients {
	struct public_client {
		uint8_t relay[KEY_SIZE];      /* the ingress writes own_relay_key for the own relay */
		struct address relay_address; /* its public IPv4 address at that time; length 0: unknown */
		struct address address;
		int64_t time_s;        /* since 1970: of its latest message */
	} entries[PUBLIC_CLIENTS_MAX]; /* oldest first */
	unsigned count;
};

/* The relay that has most of many connections to the server (proto/upstream/connection_usage.h). */
struct occupant {
	uint8_t relay[KEY_SIZE]; /* the ingress writes own_relay_key for the own relay */
	unsigned connections;    /* open or awaited; 0: there is no such relay */
};

struct ingress_status {
	int64_t time_s; /* since 1970: when it was written */
	bool is_listening;
	struct reason listen_reason; /* why the ingress is not listening */
	enum server_state server;
	struct reason server_reason;    /* its reply, or why there is none; "" if SERVER_STATE_OK */
	int64_t probed_ms;              /* wall clock: start of the last finished round of probes; 0: none */
	struct checked_domain *domains; /* of the latest survey, sorted by name; owned */
	unsigned domain_count;
	struct checked_domain lacking; /* unused, but present in files from version 1.1 */
	struct streaks streaks;
	struct occupant occupant;
	enum client_visibility visibility;
	uint32_t size_limit; /* in bytes: the SIZE that the server has last announced; 0: none */
	bool accepts_ipv6;   /* the server can see an IPv6 client */
	uint64_t quarantine_count, quarantine_bytes;
	int64_t quarantine_newest_s; /* since 1970; 0: it is empty */
	int64_t kept_last_s;         /* since 1970: when a message last came from a queue; 0: never */
	struct relay_count *counts;  /* of the last RELAY_COUNT_DAYS; grown by array_add() */
	unsigned count_count;
	struct canary_arrival *canaries; /* the latest, in no order; grown by array_add() */
	unsigned canary_count;
	struct reason blocked_reason; /* for CLIENT_BLOCKED: what the foreign client has met */
	struct address open_relay; /* at which a port proxy lets strangers relay; length 0: none is known */
	struct proxy_refusals proxy_refusals;
	struct smarthost_status smarthost;
	struct public_clients public_clients;
};

/* Returns the latest survey's result for `domain`, or NULL if that survey didn't include it. */
const struct checked_domain *ingress_status_domain(const struct ingress_status *status, const char *domain);

/* Tests whether the server rejected `domain` in the latest survey; with NULL, any domain. */
bool ingress_status_rejects(const struct ingress_status *status, const char *domain);

/* The stable names of the states, also in `meshctl --json status`. */
extern const char *const server_state_names[SERVER_STATES];
extern const char *const client_visibility_names[CLIENT_VISIBILITIES];

extern const struct schema ingress_status_schema, message_times_schema, proxy_refusals_schema;
