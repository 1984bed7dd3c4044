/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Chain: how mail comes to this node's own domains, a link each step, from the domain's name servers to
 * strangers and back to this server. `status` shows the first link that is broken, `why` all of them, an
 * alarm is one that stays broken. On the first evening they are what is still to be done. Each is worked out
 * from what the other rooms hold. Pure.
 */
#pragma once

#include "proto/pool/zone_builder.h"
#include "proto/relay/relay_status.h"

enum stage {
	STAGE_MTA,          /* this mail server takes the domain, and shows a TLS key */
	STAGE_RELAYS,       /* friends relay for this node */
	STAGE_DNS,          /* the domain's name servers answer, and those of the pool zone */
	STAGE_MX,           /* the domain's MX names this node */
	STAGE_REACHABILITY, /* strangers reach the relays, and these take the domain's mail */
	STAGE_HOME,         /* the relays reach this server, and it takes their mail */
	STAGES
};

/* What is wrong. Each has its sentence and its cure where it is told. */
enum diagnosis {
	DIAGNOSIS_OK,
	/* STAGE_MTA */
	SERVER_UNKNOWN,
	SERVER_DOWN,
	SERVER_LACKS_DOMAIN,
	SERVER_LACKS_KEY,
	SERVER_IS_OPEN,
	SERVER_IS_COPIED,
	/* STAGE_RELAYS */
	RELAYS_NO_FRIEND,
	RELAYS_NOT_CALLED,
	RELAYS_KEY_UNKNOWN,
	RELAYS_NOT_CONNECTED,
	RELAYS_NONE_OFFERS,
	RELAYS_LOCAL,
	/* STAGE_DNS */
	DNS_SILENT,
	DNS_NOT_AGREED,
	DNS_NO_POOL,
	DNS_POOL_NOT_NAMED,
	DNS_POOL_SILENT,
	DNS_POOL_LOST,
	DNS_POOL_LACKS_US,
	DNS_ONLY_HERE,
	/* STAGE_MX */
	MX_NOT_LOOKED,
	MX_NONE,
	MX_ELSEWHERE,
	MX_NO_DOT,
	MX_NO_DOT_YET,
	MX_MISSPELT,
	MX_OLD_SERVER,
	MX_OTHER_MEMBER,
	/* STAGE_REACHABILITY */
	STRANGERS_NOT_ASKED,
	STRANGERS_SHUT_OUT,
	STRANGERS_OTHER_SERVER,
	STRANGERS_NOT_TAKEN,
	/* STAGE_HOME */
	HOME_IS_SILENT,
	HOME_REFUSES,
	/* For whoever tells it: SERVER_DOWN or RELAYS_NOT_CONNECTED, since this machine has no VPN. */
	RELAYS_NO_VPN,
	DIAGNOSES
};

struct stage_result {
	enum diagnosis diagnosis;
	uint8_t at[KEY_SIZE];     /* whose server it is about; zeroes: the owner's own, or nobody's */
	char reason[REASON_SIZE]; /* what was said there, as it was said; "": nothing */
	int64_t since_ms;         /* when it was first seen so */
};

struct path_check {
	char domain[DOMAIN_LENGTH_MAX + 1];
	struct stage_result links[STAGES];
	uint8_t mx_seen[HASH_SIZE]; /* what its MX said last: relays are told when it changes */
};

struct path_checks {
	struct path_check *list; /* in the order of the settings */
	unsigned count;
	int64_t look_ms;
};

void path_checks_fini(struct path_checks *path_checks);

/* The first link that is broken; STAGES: none is. */
enum stage path_check_failed_stage(const struct path_check *path_check);

struct path_view {
	struct zone_view zone;
	const struct mx_monitor *mx_monitor;
	const struct relay_status *relay_status;
	bool is_cloned; /* another machine has this node's key */
};

/* Works out all chains anew, every few seconds. */
void path_checks_run(struct path_checks *path_checks, struct context *ctx, const struct path_view *view);
