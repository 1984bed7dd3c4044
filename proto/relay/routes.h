/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Rows: where the mail of each domain goes that this relay takes for members. One row a domain; all rows
 * together are the mail server's tables.
 *
 * A domain comes in when three things are true. A member's card claims it. That member has chosen this relay.
 * And the domain's own MX names that member, or the operator has accepted the domain for it. Each friend has
 * room for so many.
 *
 * Nobody takes a domain out: a row has a lease of two days. It is renewed while the three things are true. It
 * is also renewed, for 30 days at most, while public DNS doesn't answer, or still sends the mail here though
 * the card has lost the domain. When the lease is over, new mail gets 4xx, and what waits is still handed on.
 * When nothing waits any more, the row goes. After a restart a row stays as it was until DNS answers. Rows
 * that are found in the tables without a lease are looked at like new ones.
 *
 * An MX that names another member ends a lease at once. What waits is held for some hours before it goes to
 * the new one, so that ten minutes of forged DNS don't give away two weeks of waiting mail. Postfix can't
 * tell new mail from old when it chooses the way, so new mail gets 4xx meanwhile, at the relays where mail
 * waits. Pure.
 */
#pragma once

#include "proto/mta/mta_monitor.h"
#include "proto/mta/queue_monitor.h"
#include "proto/relay/mx_monitor.h"

struct home_monitor;

/* All are gone through at each change. So they are small. */
struct route {
	char *domain;                  /* its own */
	struct next_hop next_hop;      /* where its mail goes */
	uint64_t card_counter;         /* of the card by which it was wanted in the last plan; 0: it wasn't */
	unsigned mx_status;            /* its place among the looks, */
	unsigned home_at;              /* and that of its member among the homes, as it was last */
	enum route_state state, next;  /* as the tables are to say, and as the plan that is being made says */
	uint8_t member[KEY_SIZE];      /* whose; zeroes: nobody knows yet, it was found in the tables */
	int64_t until_s;               /* wall: when the lease is over */
	int64_t wanted_s;              /* wall: when it was wanted last */
	int64_t moved_ms;              /* since then another member is to have it; 0: none is */
	uint8_t new_owner[KEY16_SIZE]; /* that one */
	int64_t closed_ms;             /* since then no new mail is taken; 0: it is */
};

struct routes {
	struct route *list; /* in order of domain */
	unsigned count;
	uint8_t (*serves)[KEY16_SIZE]; /* members for whom mail is taken here, in order */
	unsigned serves_count;
	struct wish *wishes; /* domains of these members and of this node, in order. They point into cards and
	                        settings, */
	unsigned wish_count;
	size_t wish_bytes;   /* room for them */
	uint64_t wished;     /* whose generations were these */
	uint64_t looked;     /* generation of the looks in the last plan, */
	uint64_t seen;       /* and of all else that rows follow from */
	int64_t plan_ms;     /* when all are planned again */
	uint64_t generation; /* moves when the tables are to say something else */
	uint64_t writing;    /* id of the effect that writes them */
	uint64_t written;    /* the generation that was last written well */
	uint64_t sent;       /* the one that is being written */
	int64_t retry_ms, retry_wait_ms;
	char reason[REASON_SIZE]; /* why they couldn't be written; "": they could */
};

void routes_fini(struct routes *routes);
struct route *routes_find(const struct routes *routes, const char *domain);

/* What was kept of a row: "row DOMAIN". */
void routes_restore(struct routes *routes, const char *domain, struct bytes value);

/* The next hop for a member (SPEC 8.10). False: it is no friend, or has no usable home. */
bool route_policy_next_hop(const struct context *ctx, const struct member *member, struct next_hop *out);

/* Where the route is to lead once the home has answered there. A former friend keeps its last address. */
struct next_hop routes_wanted_next_hop(
        const struct context *ctx, const struct route *route, const struct member *member);

/* Whether this relay serves a member, and why not: ACCEPT_OK, ACCEPT_LOCAL_DOMAIN or ACCEPT_NO_HOME. Who
 * isn't asked to, or is too far away, gets ACCEPT_MX_ELSEWHERE. */
enum accept_status route_policy_check_member(
        const struct context *ctx, const struct mta_monitor *server, const struct member *member);

/* Whether a domain of a member that is served comes here. `look` is what its MX says; NULL: nobody has
 * looked. */
enum accept_status route_policy_check_domain(const struct context *ctx, const struct mx_status *mx_status,
        const struct member *member, const char *domain);

void routes_run(struct routes *routes, struct context *ctx, const struct members *members,
        const struct mta_monitor *server, struct mx_monitor *mx_monitor, const struct queue *queue,
        const struct home_monitor *home_monitor);
void routes_on_maps_written(struct routes *routes, struct context *ctx, const struct job_result *result);
