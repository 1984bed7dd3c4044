/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Rows: where the mail of each domain goes that this relay takes for members. One row a domain; all rows together are the
 * mail server's tables.
 *
 * A domain comes in when three things are true. A member's card claims it. That member has chosen this relay. And the
 * domain's own MX names that member, or the operator has accepted the domain for it. Each friend has room for so many.
 *
 * Nobody takes a domain out: a row has a lease of two days. It is renewed while the three things are true. It is also renewed,
 * for 30 days at most, while public DNS doesn't answer, or still sends the mail here though the card has lost the domain. When
 * the lease is over, new mail gets 4xx, and what waits is still handed on. When nothing waits any more, the row goes.
 * After a restart a row stays as it was until DNS answers. Rows that are found in the tables without a lease are looked at like new ones.
 *
 * An MX that names another member ends a lease at once. What waits is held for some hours before it goes to the new one,
 * so that ten minutes of forged DNS don't give away two weeks of waiting mail. Postfix can't tell new mail from old when it
 * chooses the way, so new mail gets 4xx meanwhile, at the relays where mail waits. Pure.
 */
#pragma once

#include "proto/mta/mta_monitor.h"
#include "proto/relay/mx_monitor.h"
#include "proto/mta/queue_monitor.h"

struct homes;

enum row_state {
	ROW_RELAYED, /* takes new mail, after asking the home for the recipient, and hands it on */
	ROW_OPEN,    /* its home is away and can't be asked: takes it for any recipient, within the bound */
	ROW_FULL,    /* so much waits already; that is handed on */
	ROW_ENDED,   /* the lease is over; what waits is handed on */
	ROW_KEPT,    /* what waits stays here */
	ROW_GONE,    /* it leaves the tables */
	ROW_STATES
};

/* A home as the tables name it. Rows with the same home share one. */
struct way {
	char text[DOMAIN_LENGTH_MAX + 8 + HOME_KEYS_MAX * (2 * HOME_KEY_SIZE + 1)];
	struct home home;
	unsigned rows; /* that go this way */
};

/* All are gone through at each change. So they are small. */
struct row {
	char *domain; /* its own */
	struct way *way;      /* where its mail goes */
	uint64_t nth;         /* of the card by which it was wanted in the last plan; 0: it wasn't */
	unsigned look;        /* its place among the looks, */
	unsigned home_at;     /* and that of its member among the homes, as it was last */
	enum row_state state, next; /* as the tables are to say, and as the plan that is being made says */
	uint8_t member[KEY_SIZE]; /* whose; zeroes: nobody knows yet, it was found in the tables */
	uint8_t by[KEY_SIZE]; /* who has brought this member; zeroes: not known */
	int64_t until_s;  /* wall: when the lease is over */
	int64_t wanted_s; /* wall: when it was wanted last */
	int64_t moved_ms; /* since then another member is to have it; 0: none is */
	uint8_t heir[KEY16_SIZE]; /* that one */
	int64_t closed_ms; /* since then no new mail is taken; 0: it is */
};

struct rows {
	struct row *list; /* in order of domain */
	unsigned count;
	void *ways; /* a tree of tsearch(3) */
	uint8_t (*serves)[KEY16_SIZE]; /* members for whom mail is taken here, in order */
	unsigned serves_count;
	struct wish *wishes; /* domains of these members and of this node, in order. They point into cards and settings, */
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
	char words[WORDS_SIZE]; /* why they couldn't be written; "": they could */
};

void rows_fini(struct rows *rows);
struct row *rows_find(const struct rows *rows, const char *domain);

/* What was kept of a row: "row DOMAIN". */
void rows_restore(struct rows *rows, const char *domain, struct bytes value);

/* Whether this relay serves a member, and why not: TAKES_MAIL, TAKES_LOCAL or TAKES_HOME. Who isn't asked to, or is too far
 * away, gets TAKES_NOT_NAMED. */
enum takes rows_judge_member(const struct node *node, const struct server *server, const struct member *member);

/* Whether a domain of a member that is served comes here. `look` is what its MX says; NULL: nobody has looked. */
enum takes rows_judge(const struct node *node, const struct look *look, const struct member *member, const char *domain);

void rows_step(struct rows *rows, struct node *node, const struct members *members, const struct server *server,
        struct looks *looks, const struct queue *queue, const struct homes *homes);
bool rows_written(struct rows *rows, struct node *node, uint64_t id, bool ok, struct bytes data);
