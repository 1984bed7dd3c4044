/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Models mail delivery. External senders write to the honest members' domains every few minutes. All MTAs
 * resolve, retry and expire mail as Postfix does. Each message records its history and final outcome, which
 * outcomes.c checks.
 *
 * An email is a `struct mail`, because `struct message` belongs to the mesh protocol.
 */
#pragma once

#include "tests/simulation/world.h"

enum outcome {
	OUTCOME_PENDING,
	OUTCOME_DELIVERED,
	OUTCOME_AT_PROVIDER,  /* delivered to the owner's previous mail provider */
	OUTCOME_UNKNOWN_USER, /* correctly rejected */
	OUTCOME_DISK_LOST,

	/* Lost at a misconfigured honest relay, within (EARLY) or after (LATE) the first 15 minutes. */
	OUTCOME_REJECTED_EARLY,
	OUTCOME_REJECTED_LATE,
	OUTCOME_DISCARDED_EARLY,
	OUTCOME_DISCARDED_LATE,

	/* Delivered at the old home after a domain has moved, because */
	OUTCOME_OLD_HOME_UNAWARE,   /* it could not look up the MX or update its ingress */
	OUTCOME_OLD_HOME_UNCLAIMED, /* the new home did not claim the domain yet */
	OUTCOME_OLD_HOME_STALE_MX,  /* the sender's resolver ignores TTLs */
	OUTCOME_OLD_HOME_OTHER,

	/* Lost at a Byzantine relay of the recipient. */
	OUTCOME_BYZANTINE_DISCARD,
	OUTCOME_BYZANTINE_BOUNCE,

	/* Bounced by an unrelated MTA at a relay's former address, which was still in DNS because */
	OUTCOME_REASSIGNED_RECENT,     /* it changed hands only minutes ago */
	OUTCOME_REASSIGNED_STALE_DNS,  /* the sender's resolver ignores TTLs */
	OUTCOME_REASSIGNED_FROZEN,     /* the publisher could not change its zone */
	OUTCOME_REASSIGNED_UNPROBED,   /* the publisher could not probe it */
	OUTCOME_REASSIGNED_STATIC,     /* there is no pool, and the owner had not deleted it */
	OUTCOME_REASSIGNED_OVERLOOKED, /* none of these: a bug */

	OUTCOME_MISTYPED_MX,     /* bounced, since a static MX has no wildcard fallback */
	OUTCOME_OUTLASTED_QUEUE, /* expired at a relay, with --short-queue */

	/* Bugs. */
	OUTCOME_MISROUTED,
	OUTCOME_NO_ADDRESS,
	OUTCOME_EXPIRED,
	OUTCOME_COUNT
};

enum smtp_reply {
	SMTP_NO_ANSWER,
	SMTP_ACCEPTED, /* 2xx */
	SMTP_DEFERRED, /* 4xx */
	SMTP_REJECTED, /* 5xx */
};

/* How long a member's MTA keeps a message (SPEC 8.11). */
#define RELAY_QUEUE_LIFETIME_MS (INT64_C(30) * DAY)

/* The queue lifetime with --short-queue, short enough for ordinary faults to exceed. */
enum { SHORT_QUEUE_LIFETIME_MS = 20 * MINUTE };

struct mail {
	unsigned number;
	unsigned pending_slot; /* its index in `pending` of the mail log */
	struct domain *domain;
	unsigned user;     /* below WORLD_USERS */
	unsigned resolver; /* the sender's resolver */
	bool was_routable; /* when it was sent, setup was complete and a known relay was up */
	int64_t written_ms, ended_ms;
	enum outcome outcome;
	bool ended_unclaimed; /* at `ended_ms`, its home did not claim the domain */

	struct node *holder;           /* the relay that has it queued; NULL: still at the sender */
	int64_t accepted_ms;           /* by `holder` */
	int64_t backoff_ms;            /* before the next attempt */
	uint64_t timer;                /* generation counter that cancels superseded attempts */
	unsigned attempts;             /* by the sender, while DNS worked */
	enum deferral deferral;        /* why the last attempt by `holder` failed */
	bool is_held;                  /* by `meshctl queue hold` */
	bool was_held;                 /* `holder` held its route or lost track of the route's owner */
	bool was_maliciously_deferred; /* deliberately deferred by one of the recipient's relays */

	struct history_entry {
		int64_t at_ms;
		const struct node *node; /* may be NULL */
		const char *text;        /* static */
	} *history;
	unsigned history_count;
};

struct mail_log {
	struct mail **all;
	unsigned count;
	struct mail **pending; /* those without an outcome, in no order */
	unsigned pending_count;

	/* For each node: its card as of the last time that its gossip could reach a publisher. */
	struct known_card {
		struct address relay_address;     /* length 0: not a relay */
		bool may_select[WORLD_NODES_MAX]; /* itself and its friends */
	} known_cards[WORLD_NODES_MAX];
};

/* Creates the mail log and starts the senders. */
void mail_init(struct world *world);

/* Returns true if the owner has installed meshd, claimed the domain, made its mailboxes and set its MX. */
bool domain_is_set_up(const struct world *world, const struct domain *domain);

/* Returns true if the message is still with a sender whose resolver ignores TTLs. */
bool mail_has_stale_dns(const struct world *world, const struct mail *mail);

/* Adds a line to the message's history. `node` may be NULL; `text` must be static. */
void mail_record(struct world *world, struct mail *mail, const struct node *node, const char *text);

/* Gives a pending message its outcome. `node` is where that happened, or NULL. */
void mail_finish(struct world *world, struct mail *mail, const struct node *node, enum outcome outcome);

/* Reschedules the next delivery attempt. */
void mail_retry_in(struct world *world, struct mail *mail, int64_t delay_ms);

/* Makes the node's MTA retry the domain's queued mail within seconds. */
void mail_flush(struct world *world, const struct node *node, const struct domain *domain);

/* Counts the messages in the queue of `node`. */
unsigned mail_count_queued(const struct world *world, const struct node *node);

/* Prints the message's history. */
void mail_print_history(const struct mail *mail);
