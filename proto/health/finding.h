/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Findings: what the health checks report, as a code with typed fields.
 *
 * A diagnosis is the finding that explains why a stage of an own domain's mail path fails (path_check.h).
 * A warning is any other finding (warnings.h). The wording is meshctl's; see cli/render/messages.h.
 *
 * To add one: a code here, an entry in finding.c, a template in cli/render/, and a golden screen (tests/cli).
 * No I/O, clock or global state.
 */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "proto/event.h"
#include "proto/types/address.h"
#include "proto/types/domain.h"
#include "proto/types/evidence.h"
#include "proto/util/reason.h"

/* The conditions for mail to reach an own domain, in the order in which an operator establishes them. */
enum stage {
	STAGE_MTA,          /* the ingress runs, and the server behind it accepts the domain */
	STAGE_RELAYS,       /* a friend relays for us */
	STAGE_DNS,          /* the name servers of the domain and of the pool answer correctly */
	STAGE_MX,           /* the domain's MX names us */
	STAGE_REACHABILITY, /* real messages come through each relay that is in DNS */
	STAGE_HOME,         /* the relays reach the ingress */
	STAGE_NONE,         /* for warnings, which belong to no stage */
};
enum { STAGES = STAGE_NONE };

/* A diagnosis of SEVERITY_ACTION marks its stage as broken; any other diagnosis marks it as untested. */
enum severity {
	SEVERITY_INFO,   /* has no remedy: the operator can only wait */
	SEVERITY_ADVICE, /* has a remedy, but nothing is known to be broken */
	SEVERITY_ACTION, /* has a remedy, which the operator should apply */
};

/*
 * Each comment names the fields of struct finding that the code sets, alone or within a sentence: "member
 * refuses our key" means that the field `member` is set. Each diagnosis also sets `domain`.
 */
enum finding_code {
	FINDING_NONE,

	/* Diagnoses of STAGE_MTA */
	FINDING_MTA_PENDING,          /* the first probe has not ended */
	FINDING_MTA_DOWN,             /* reason */
	FINDING_MTA_DEFERS,           /* the home's server answers the probe with 4xx; reason */
	FINDING_MTA_DEFERS_MESSAGES,  /* the server has deferred the last real messages; count, reason */
	FINDING_MTA_REFUSES_MESSAGES, /* count, reason */
	FINDING_MTA_QUEUE_STUCK,      /* mail is stuck in the home server's own queue; count, reason */
	FINDING_MTA_QUEUE_HELD,       /* count */
	FINDING_MTA_QUEUE_UNKNOWN,    /* reason */
	FINDING_DISK_FULL,            /* the disk on which the ingress spools is full */
	FINDING_MTA_NO_POSTMASTER,    /* the server refuses postmaster at the domain in `host`; reason */
	FINDING_OWN_RELAY_STUCK,      /* our own relay does not deliver to our ingress; count, reason */
	FINDING_NO_TLS_KEY,           /* tls.pem cannot be read */
	FINDING_INGRESS_DOWN,         /* reason */
	FINDING_INGRESS_RULE_MISSING,
	FINDING_CLIENT_REWRITTEN, /* by source NAT on this machine */
	FINDING_IDENTITY_CLONED,  /* another machine signs with our key */
	FINDING_VPN_DOWN,         /* this machine lacks its VPN address */

	/* Diagnoses of STAGE_RELAYS */
	FINDING_NO_FRIENDS,
	FINDING_RELAYS_PENDING,
	FINDING_KEY_NOT_ACCEPTED,    /* member refuses our key */
	FINDING_RELAY_NOT_CONNECTED, /* member, detail */
	FINDING_NO_RELAY_OFFERED,

	/* Diagnoses of STAGE_DNS */
	FINDING_DNS_NO_ANSWER,          /* reason */
	FINDING_DNS_PENDING,            /* reason, if a lookup has failed here */
	FINDING_DNS_ONLY_BY_RESOLVER,   /* no name server answers us, but our resolver does; reason */
	FINDING_DNS_INSIDE_VIEW,        /* split horizon: we see a different MX than our relays do */
	FINDING_DNS_SERVERS_DISAGREE,   /* host; reason is its MX set */
	FINDING_DNS_EXPIRED_SIGNATURES, /* host, expired_s */
	FINDING_DNS_BAD_SIGNATURES,     /* host */
	FINDING_DOMAIN_NS_DOWN,         /* host, reason. Once relays know our MX, it is only a warning */
	FINDING_POOL_NOT_CONFIGURED,
	FINDING_POOL_NOT_DELEGATED,
	FINDING_POOL_PUBLISHER_DOWN,  /* no name server of the pool answers; member runs one; reason */
	FINDING_POOL_NO_ANSWER,       /* no name server answers, and no publisher is known; reason */
	FINDING_POOL_BOGUS,           /* all responding name servers of pool fail DNSSEC validation */
	FINDING_POOL_NAME_MISSING,    /* host has no address for our name */
	FINDING_POOL_FOREIGN_ADDRESS, /* host gives an unexpected address for our name (address_audit.h) */

	/*
	 * Diagnoses of STAGE_MX. Those about one MX record set its preference and host. MX_ABSENT,
	 * MX_ELSEWHERE and MX_STS_POLICY set detail if it is unknown whether the domain uses DANE.
	 */
	FINDING_MX_PENDING,
	FINDING_MX_ABSENT,             /* the domain has no MX record */
	FINDING_MX_ELSEWHERE,          /* the MX names a host outside the pool */
	FINDING_MX_MISSING_DOT,        /* the only MX is KEY16.POOL.DOMAIN */
	FINDING_MX_BACKUP_MISSING_DOT, /* one of several MX hosts is KEY16.POOL.DOMAIN */
	FINDING_MX_UNKNOWN_MEMBER,
	FINDING_MX_OLD_SERVER,       /* the MX names member, which is called like us but has another key */
	FINDING_MX_OTHER_MEMBER,     /* member */
	FINDING_MX_FORMER_RELAY,     /* host is a relay that is not a friend, or that we withdrew */
	FINDING_MX_WOULD_LOSE_DANE,  /* adding our name to the MX would end DANE protection (mx_guard.h) */
	FINDING_MX_STS_POLICY,       /* the MX does not name us yet, and an MTA-STS policy may forbid that */
	FINDING_MX_STS_UNCOVERED,    /* the MX names only us, which no MTA-STS policy can permit */
	FINDING_MX_HOST_REFUSES,     /* another MX host beside ours answers 5xx; reason */
	FINDING_MX_HOST_UNKNOWN,     /* another MX host is a KEY16.POOL whose key has no card */
	FINDING_MX_HOST_FOREIGN,     /* another MX host takes mail that would else come to us; reason */
	FINDING_MX_HOST_UNREACHABLE, /* reason */

	/* Diagnoses of STAGE_REACHABILITY */
	FINDING_CANARY_PENDING, /* no verdict yet; may set the fields of FINDING_RELAY_FAILS */
	/*
	 * Canaries fail through member, which is in DNS. detail is the canary's outcome; witness is its
	 * sender, who got the reply in `reason`.
	 */
	FINDING_RELAY_FAILS,
	FINDING_CANARY_UNSENT,       /* member */
	FINDING_RELAY_UNREACHABLE,   /* member, reason */
	FINDING_RELAY_WRONG_HOST,    /* member; reason is the greeting's host name */
	FINDING_RELAY_NOT_ACCEPTING, /* member; detail names the enum accept_status that it reports */
	FINDING_QUOTA_USED_UP,       /* member, count */

	/* Diagnoses of STAGE_HOME */
	FINDING_HOME_UNREACHABLE, /* member, reason, detail */

	/* Warnings about this server */
	FINDING_CLOCK_SKEW, /* friends_time_s */
	FINDING_NO_ROLE,
	FINDING_NO_DOMAINS,
	FINDING_CONFIG_INVALID,
	FINDING_LISTEN_FAILED, /* reason */
	FINDING_RESOLVER_DOWN,
	FINDING_RELAY_MTA_DOWN,   /* reason */
	FINDING_RELAY_MTA_DEFERS, /* reason */
	FINDING_MAILBOX_DEFERS,   /* domain, count, reason: mail waits in our own queue */
	FINDING_OBSERVE_MODE,
	FINDING_DRAINING,
	FINDING_QUEUE_LISTING_FAILED,   /* reason */
	FINDING_MAPS_WRITE_FAILED,      /* reason */
	FINDING_ZONE_UPDATE_FAILED,     /* reason */
	FINDING_PUBLIC_ADDRESS_CHANGED, /* address is the new one */
	FINDING_PUBLIC_ADDRESS_UNKNOWN, /* `public_address auto` has found no address */
	FINDING_PUBLIC_HOST_UNRESOLVED, /* host, reason */
	FINDING_PORT25_PENDING,
	FINDING_PORT25_UNREACHABLE,
	FINDING_PORT25_REFUSES,      /* our MTA answers canaries with 4xx or 5xx; witness, detail, reason */
	FINDING_ROSTER_WRITE_FAILED, /* reason */
	FINDING_CLIENT_HIDDEN_BY_PROXY, /* the home's server sees a local proxy's address */
	FINDING_CLIENT_HIDDEN_REMOTE,   /* the home's server is on another machine, and sees our address */

	/* Warnings about the DNS of own domains */
	FINDING_DNS_SELF_HOSTED_ONLY, /* domain: mail arrives, but only while we are up */
	FINDING_DOMAIN_UNCLAIMED,     /* domain: its MX leads here, and our relay defers its mail */

	/* Warnings about the pool's name servers */
	FINDING_ZONE_TRANSFER_PENDING, /* pool */
	FINDING_OWN_NS_NOT_DELEGATED,  /* pool */
	FINDING_SINGLE_NAME_SERVER,    /* pool; member could run another */
	FINDING_OWN_NS_DOWN,           /* pool, host, member, reason; the next three set these too */
	FINDING_NS_DOWN,
	FINDING_NS_ABANDONED, /* the name server is down, and its publisher has left */
	FINDING_NS_STALE,
	FINDING_PUBLISHER_SILENT,          /* pool, host, member */
	FINDING_SINGLE_PATH_TO_PUBLISHERS, /* member */

	/* Warnings about DNSSEC and DANE. All but the last set pool */
	FINDING_DNSSEC_READY,
	FINDING_DS_NOT_VALIDATED,     /* reason */
	FINDING_PUBLISHER_WITHOUT_DS, /* host, member */
	FINDING_NS_BOGUS,             /* host fails DNSSEC validation; member; detail says why */
	FINDING_SIGNATURES_EXPIRING,  /* host, member; count is the days that are left */
	FINDING_DS_WITHOUT_KEY,
	FINDING_DS_UNUSED,       /* a DS record should be removed; member owns its key */
	FINDING_MX_WITHOUT_TLSA, /* domain, host */

	/* Warnings about friends and their mail */
	FINDING_FRIEND_LEFT,             /* member */
	FINDING_FRIEND_ADDRESS_CHANGED,  /* member, address in its card */
	FINDING_FRIEND_BEHIND_NAT,       /* both member and this server are behind NAT */
	FINDING_RELAY_WITHDRAWN,         /* as FINDING_RELAY_FAILS, but the relay is out of DNS */
	FINDING_RELAY_BRINGS_NO_MAIL,    /* member brought no mail while other relays brought count */
	FINDING_CANARIES_FAIL_HERE,      /* member's canaries fail at our MTA; witness, detail, reason */
	FINDING_CANARIES_CANNOT_CONNECT, /* same fields, but the canaries do not reach our MTA */
	FINDING_RELAY_CANNOT_DELIVER,    /* member cannot deliver to us, but other relays can; reason */
	FINDING_OWN_QUOTA_USED_UP,       /* member, domain, count */
	FINDING_MESSAGES_REFUSED,        /* member, domain, reason */
	FINDING_MESSAGES_ON_HOLD,        /* member, domain */
	FINDING_FRIEND_HOME_DOWN,        /* member, reason */
	FINDING_FRIEND_QUOTA_USED_UP,    /* member, count */
	FINDING_BLOCKED_MAIL_ON_HOLD,    /* member, domain, count */

	/* Warnings about non-friends who ask for friendship or try to connect */
	FINDING_FRIEND_REQUEST, /* member */
	FINDING_UNKNOWN_PEER,   /* address */

	FINDING_CODES
};

struct finding_type {
	const char *name; /* stable: appears in JSON, metrics and the log */
	enum stage stage;
	enum severity severity;
};

/* Fields that the code does not set are zero. */
struct finding {
	enum finding_code code;
	int64_t since_ms; /* monotonic: when the condition began, or was first seen */
	bool has_member;
	uint8_t member[KEY_SIZE]; /* whom it concerns; also the source of `reason`, if remote */
	bool has_witness;
	uint8_t witness[KEY_SIZE];          /* who sent the canary that got `reason` */
	char domain[DOMAIN_LENGTH_MAX + 1]; /* a mail domain */
	char pool[DOMAIN_LENGTH_MAX + 1];
	char host[DOMAIN_LENGTH_MAX + 1]; /* a name server or an MX host */
	uint16_t preference;              /* of the MX `host` */
	struct address address;
	uint64_t count;           /* messages */
	int64_t friends_time_s;   /* wall clock */
	int64_t expired_s;        /* wall clock */
	const char *detail;       /* the name of a code of ours, such as "no-route"; static storage */
	char reason[REASON_SIZE]; /* text of another party or of a tool: quoted, never matched */
};

/* Returns the properties of a code below FINDING_CODES. Static storage. */
const struct finding_type *finding_type(enum finding_code code);

/* Returns the state that a diagnosis with `code` gives its stage; EVIDENCE_PROVEN for FINDING_NONE. */
enum evidence_state finding_state(enum finding_code code);

/* Returns the stable name of a stage other than STAGE_NONE, such as "mx". Static storage. */
const char *stage_name(enum stage stage);

/* Returns a finding with `code`, about `member` (a key, or NULL), with a copy of `reason` (or NULL). */
struct finding finding_make(enum finding_code code, const uint8_t *member, const char *reason);

/* Returns the diagnosis whose state is worse: broken, then untested. If they are equal, returns `first`. */
struct finding finding_worse(struct finding first, struct finding second);

/* Copies `name` into the field `domain`, `pool` or `host` of a finding. */
void finding_set_name(char field[DOMAIN_LENGTH_MAX + 1], const char *name);

/* Tests whether two findings are the same condition. Details that vary (reason, count, times) are ignored. */
bool finding_is_same(const struct finding *a, const struct finding *b);

/* Returns a log event with `code` that describes `finding`. The event borrows from the finding. */
struct event finding_event(const struct finding *finding, enum event_code code);
