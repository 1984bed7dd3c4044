/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * meshd-ingress: the SMTP proxy through which a home receives the mail that its relays bring (SPEC 9).
 * This is the state that its parts share.
 *
 *   main.c            configuration, the listeners, timers and signals
 *   connection.c      one relay's connection: TLS, admission, and the bytes of the session
 *   transaction.c     one transaction of that session: the spool file, and the way to each verdict
 *   upstream.c        one connection to the home's server
 *   server_monitor.c  probes that server, for the relays and for `meshctl status`
 *   address_finder.c      finds the address at which that server sees the original client
 *   open_relay_check.c      asks that server whether it relays for strangers
 *   server_test.c     runs those tests once, for `meshctl setup` and `meshctl doctor`
 *   domain_scan.c   asks that server whether it has each claimed domain
 *   nat_check.c       notices a firewall that rewrites the client's address
 *   proxy_check.c     notices a container's port proxy, which hides the client from that server
 *   release.c         submits a quarantined message, for `meshctl quarantine release`
 *   records.c         the quarantine, messages.log and the counts for each relay
 *   smarthost.c       outbound mail: the port through which the home's server sends
 *
 * Below these are listen.c and stream.c (sockets and TLS), transparent.c (connections from the client's
 * address) and confine.c (seccomp). All decisions are made in proto/ingress.
 */
#pragma once

#include <openssl/ssl.h>
#include <uv.h>

#include "agent/log.h"
#include "proto/event_limit.h"
#include "proto/ingress/admission.h"
#include "proto/ingress/eviction.h"
#include "proto/ingress/verdict.h"
#include "proto/jobs/ingress_status.h"
#include "proto/outbound/submission.h"
#include "proto/upstream/probe_identity.h"
#include "proto/upstream/probe_schedule.h"
#include "proto/upstream/upstream_addr.h"
#include "store/paths.h"

enum { SMARTHOST_ADDRESSES = 3 };

/* See smarthost.h. */
struct smarthost {
	struct smarthost_password password;
	SSL_CTX *tls;       /* has tls.pem, for both clients and exits; NULL until the port first opens */
	uint64_t tls_stamp; /* of that file, when it was read */
	struct smarthost_listener *listeners[SMARTHOST_ADDRESSES]; /* NULL: not listening */
	struct smarthost_client *clients;                          /* linked, newest first */
};

struct ingress {
	uv_loop_t loop;
	struct paths paths;
	struct settings *settings;
	uint16_t port;                /* the setting ingress_port */
	struct roster_request roster; /* from meshd */

	SSL_CTX *relay_tls, *server_tls;
	uint8_t own_pin[PIN_SIZE];                 /* of tls.pem */
	char loop_header[64];                      /* the line that is added to each message, with its LF */
	uint8_t canary_secret[CANARY_SECRET_SIZE]; /* derived from tls.pem */
	struct connection *connections;            /* linked, newest first */
	uv_timer_t idle_timer;                     /* for connection.c, while many of them use the server */
	int64_t occupied_ms;                       /* monotonic: when `status.occupant` was last seen */

	struct upstream_addr upstream_addrs[UPSTREAM_FAMILIES]; /* to a server on this machine */
	uint32_t direct_listeners[UPSTREAM_FAMILIES]; /* the last that were no proxy (proxy_check.h) */
	struct domain_name helo_name;                 /* of this machine; a literal or "" if it has none */
	struct identity_history identities;           /* of this machine's probes */

	struct smarthost smarthost;

	struct deferrals deferrals;
	struct quarantine_index quarantine;
	uint64_t quarantine_stamp; /* quarantine_stamp() when the index was last up to date */
	bool is_index_stale;       /* listing the quarantine failed, so it is repeated */
	uint64_t summary_stamp;    /* likewise, when the summary was last written */
	struct ingress_status status;
	bool is_status_dirty;
	int64_t disk_test_ms; /* monotonic: from then on a canary is spooled to the disk (transaction.c) */
	bool is_monitor_busy;
	bool is_quick_round; /* all is calm, so this round only asks for postmaster */
	struct probe_schedule schedule;
	int64_t round_started_ms; /* wall clock: when server_monitor.c began its latest probes */
	bool is_block_suspected;  /* at the last probe the server has greeted us, but no foreign client */
	bool is_blocked;          /* and a second search has confirmed it */
	bool wants_domain_scan;   /* the next round of probes is to include domain_scan.c */
	int64_t scanned_ms;       /* monotonic: when the round of the last survey began */
	int64_t scan_backoff_ms;  /* until the next one, while a domain is lacking; else 0 */

	struct event_limit event_limit;
};

/* Returns the loop's monotonic time in ms. */
static inline int64_t ingress_now_ms(const struct ingress *ingress)
{
	return (int64_t)uv_now(&ingress->loop);
}

/* Logs an event, unless too many with its code have just been logged. */
static inline void ingress_log(struct ingress *ingress, const struct event *event)
{
	if (event_limit_admit(
	            &ingress->event_limit, ingress_now_ms(ingress), event->code, EVENT_SOURCE_LOCAL, NULL))
		log_event(event);
}
