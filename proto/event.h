/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Log events: a code and typed fields for each state change that matters to an operator.
 *
 * The core emits them as EFFECT_LOG (see context_event()). agent/log.c maps each code to a priority and a
 * message and prints the fields that are set. Log only changes, not recurring conditions.
 */
#pragma once

#include <stdint.h>

#include "proto/types/address.h"
#include "proto/types/domain.h"
#include "proto/util/reason.h"

enum event_code {
	EVENT_SUPPRESSED, /* the rate limit has dropped `count` events with the code in `suppressed` */

	/* Sessions (SPEC 5) */
	EVENT_PEER_UP,
	EVENT_PEER_DOWN,
	EVENT_PEER_REFUSED, /* we rejected a peer's session */
	EVENT_DIAL_FAILED,
	EVENT_MESSAGE_REJECTED,
	EVENT_ERROR_REPORTED, /* the peer rejected something we sent */

	/* Membership (SPEC 4, 7) */
	EVENT_MEMBER_ADDED,
	EVENT_MEMBER_REMOVED,
	EVENT_DOCUMENT_REJECTED,
	EVENT_DOCUMENT_DEFERRED,
	EVENT_CLONE_DETECTED,
	EVENT_PUBLIC_ADDRESS_FOUND, /* our dynamic address changed to `address` (SPEC 4.6) */
	EVENT_CARD_TRUNCATED,       /* not all local domains fit in our card */

	/* Relaying (SPEC 8) */
	EVENT_ROUTE_ADDED,
	EVENT_ROUTE_HELD,
	EVENT_ROUTE_EXPIRED,
	EVENT_ROUTE_DELETED,
	EVENT_MAPS_WRITTEN,
	EVENT_MAPS_FAILED,
	EVENT_ROUTE_MOVED,   /* the domain now belongs to `member` */
	EVENT_ROUTE_RESUMED, /* the route is active again after a hold or an expiry */
	EVENT_NEXT_HOP_CHANGED,
	EVENT_QUOTA_EXCEEDED, /* `count` messages are queued for `member` */
	EVENT_QUOTA_OK,
	EVENT_HOME_UP,
	EVENT_HOME_DOWN,
	EVENT_QUEUE_FLUSHED,
	EVENT_MX_CHANGED,
	EVENT_MX_LOOKUP_FAILED,
	EVENT_OUTBOUND_DEFERRED,
	EVENT_OUTBOUND_FLUSHED,

	/* The local MTA */
	EVENT_MTA_UP,
	EVENT_MTA_DOWN,
	EVENT_QUEUE_LISTING_FAILED,
	EVENT_QUEUE_LISTING_OK,

	/* Publishing (SPEC 10, 11) */
	EVENT_RELAY_PUBLISHED, /* `relay` is published under the name of `member` */
	EVENT_RELAY_WITHDRAWN,
	EVENT_ZONE_WRITTEN,
	EVENT_ZONE_FAILED,
	EVENT_RECORD_SKIPPED, /* a record was omitted from zone `domain`; `reason` is its owner name */
	EVENT_DS_ADDED,       /* the parent zone has a new DS for `domain`; `reason` is the record */
	EVENT_DS_REMOVED,     /* a DS was removed from the parent zone; same fields */
	EVENT_DNSKEY_ADDED,   /* we have found the DNSKEY that a DS record refers to */
	EVENT_PROBE_CHANGED,  /* `cause` is the new status of the probes of `member` at `address` */

	/* Canaries (SPEC 11.4); `member` is our relay, `cause` an outcome and `reason` the reply */
	EVENT_CANARIES_ARRIVE,
	EVENT_CANARIES_FAIL,
	EVENT_RELAY_LISTED, /* our card now wants the relay in DNS; `cause` is its status */
	EVENT_RELAY_UNLISTED,

	/* dns_command (SPEC 9.10) */
	EVENT_DNS_UPDATED, /* the name in `domain` now has the addresses in `reason` */

	/* Health */
	EVENT_HEALTH_OK,
	EVENT_HEALTH_FAILED,
	EVENT_WARNING_RAISED,
	EVENT_WARNING_CLEARED,
	EVENT_ALERT_RAISED,  /* `reason` is the alert's subject */
	EVENT_ALERT_CLEARED, /* `reason` is the alert's subject */
	EVENT_ALERT_FAILED,
	EVENT_ALERT_ADDRESS_CHANGED, /* `member` set or cleared its address for outage notices */
	EVENT_OUTAGE_NOTICE,         /* we notified `member` that its home is down (SPEC 8.14) */
	EVENT_QUARANTINE_NOTICE,

	/* The ingress (SPEC 9) */
	EVENT_INGRESS_LISTENING,
	EVENT_INGRESS_LISTEN_FAILED,
	EVENT_INGRESS_CONFIG_INVALID,
	EVENT_RELAY_REFUSED,
	EVENT_SERVER_OK,
	EVENT_SERVER_FAILED,
	EVENT_ROUTING_RULE_MISSING,
	EVENT_SPOOL_FAILED,
	EVENT_SMARTHOST_OPEN,
	EVENT_SMARTHOST_CLOSED,
	EVENT_SMARTHOST_FAILED,
	EVENT_LOGIN_FAILED, /* a smarthost login from `address` failed */

	/* The daemon around the core */
	EVENT_STARTED,
	EVENT_STOPPED,
	EVENT_CONFIG_RELOADED,
	EVENT_CONFIG_ERROR,
	EVENT_VPN_ADDRESS_LOST,
	EVENT_VPN_ADDRESS_RESTORED,
	EVENT_LISTEN_FAILED,
	EVENT_PUBLIC_ADDRESS_CHANGED,
	EVENT_STATE_DB_DAMAGED, /* the state DB could not be read at startup */
	EVENT_STATE_DB_FAILED,  /* the state DB cannot be written */
	EVENT_STATE_DB_RECOVERED,
	EVENT_JOB_FAILED,
	EVENT_JOB_TIMED_OUT,
	EVENT_JOB_MALFORMED, /* `reason` is the first line of the job's output that could not be parsed */
	EVENT_JOB_RECOVERED,

	EVENT_CODES
};

/* An event to be logged. Pointers are borrowed for the call; NULL and 0 mean unset. */
struct event {
	enum event_code code;
	const uint8_t *member;         /* KEY_SIZE bytes: the member or peer concerned */
	const uint8_t *relay;          /* KEY_SIZE bytes: a relay of that member */
	const char *domain;            /* a domain, zone or host name */
	const struct address *address; /* length 0 also means "not set" */
	const char *job;               /* the name of a job; static storage */
	const char *cause;             /* a keyword such as "timeout"; static storage */
	const char *detail;            /* the finding's detail, if `cause` is a finding; static storage */
	struct reason reason;
	const char *software; /* name and version reported by a peer; unsanitized */
	uint64_t count;
};

/* Identifies a member in the log. */
struct event_party {
	char name[MEMBER_NAME_BYTES];  /* locally configured name, or "" if there is none */
	char key[KEY_POOL_LENGTH + 1]; /* KEY16; "" if the field is not set */
};

/* The payload of EFFECT_LOG: a self-contained copy of a struct event. Unset fields are zero. */
struct event_record {
	enum event_code code;
	enum event_code suppressed; /* only for EVENT_SUPPRESSED */
	struct event_party member, relay;
	char domain[DOMAIN_LENGTH_MAX + 1];
	struct address address;
	const char *job, *cause, *detail;
	struct reason reason;       /* printable ASCII */
	char software[REASON_SIZE]; /* printable ASCII */
	uint64_t count;
};
