/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Effects: all that a core wants of the world, in order. One with an id is answered by core_job_done(). All
 * data are lines of text with blanks between their fields, but for the bytes of sessions and of what is kept.
 * Pure data.
 */
#pragma once

#include "proto/util/lines.h"
#include "proto/wire/card.h"

enum effect_type {
	EFFECT_SEND,    /* data to a session */
	EFFECT_DIAL,    /* session: connect to `place`, from our VPN address */
	EFFECT_CLOSE,   /* session, after what was sent */
	EFFECT_PERSIST, /* data under `name` for the next start; empty: forget it. May be lost: then it is
	                   learned again */
	/* id: make the mail server's tables say this:
	 *	DOMAIN relayed|open|full|ended|kept|gone HOST PORT KEY,KEY,...	mail is handed to that host
	 *only if it shows such a TLS key
	 *	NAME probe KEY		mesh-probe@NAME is refused with "550 5.1.1 carried by KEY", before any
	 *other rule is asked relayed: takes new mail, after asking the home for the recipient. open: takes it
	 *without asking, since the home is away. full: takes none now (4xx), hands on what waits. ended: the
	 *same for good. kept: takes none and hands on none; gone: it leaves the tables. KEYs "-": as before.
	 *Other rows that are found in the tables stay, and the answer has them: DOMAIN HOST PORT */
	EFFECT_MAPS,
	EFFECT_ZONE, /* id: make the pool zone `name` hold these records: OWNER TTL IN TYPE DATA, names with a
	                final dot */
	EFFECT_JOB,  /* id: `job` with these lines */
	EFFECT_LOG,  /* data: a struct event_record (event.h) */
};

/* What a core asks the world. A job may be asked again at any time, and its answer may fail. The first ones
 * ask others' servers. */
enum job {
	/* DOMAIN, 32 at most -> what its own name servers say, asked by TCP, two of them at least or its only
	 *one: DOMAIN mx PREFERENCE HOST	for each MX DOMAIN none			it has none DOMAIN
	 *silent|error WORDS	none of them answers | no two say the same */
	JOB_MX_LOOKUP,
	/* ADDRESS HOST KEY GREETS (as its card says; "-": unknown), then DOMAINs of which a recipient that
	 *nobody has is asked for, "*": a foreign domain -> met				HOST answered for
	 *mesh-probe@HOST as only the member with this KEY does other NAME			another server
	 *greets there, with this name
	 *	silent WORDS | barred WORDS	nobody answers; or it doesn't let us ask, which proves nothing
	 *	DOMAIN asked|taken|refused|later WORDS	the home was asked | any recipient is taken | relaying
	 *is denied | 4xx */
	JOB_RELAY_PROBE,
	/* HOST PORT KEY,KEY DOMAIN, KEYs "-": unknown -> does the server there take postmaster@DOMAIN?
	 *	good | later WORDS | refused WORDS | key WORDS | silent WORDS */
	JOB_HOME_PROBE,
	/* names -> of this machine's mail server: up | down WORDS (also if the job fails); greets NAME; port
	 *NUMBER; key HEX; local DOMAIN of these names */
	JOB_MTA_PROBE,
	/* DOMAINs -> what waits here for them: DOMAIN COUNT KIB OLDEST_S WORDS (why, in the home's words),
	 *and lifetime SECONDS	for how long it is kept */
	JOB_QUEUE,
	JOB_FLUSH, /* DOMAINs: what waits for them is tried now */
	/* pool zones, POOL MX: a name that all have to know -> the name servers to which the zone above
	 *refers, and what they answer: POOL server NAME ADDRESS SERIAL KEY [lacks]	KEY: what stands at
	 *_by.POOL there; "-": nothing. lacks: it has no address for MX POOL silent NAME ADDRESS WORDS
	 *ADDRESS "-": it has none POOL hidden ADDRESS			this server holds the zone above, too,
	 *and shows only what POOL itself says
	 *	POOL none | POOL error WORDS		it refers to none; or this can't be found out */
	JOB_DELEGATION,
	JOB_RECIPIENTS,     /* DOMAINs -> "@DOMAIN", then its recipients' local parts, a line each; for each
	                       domain that lists them */
	JOB_RECIPIENT_MAPS, /* the same as lines: take mail for these at once, also while their home is away
	                     */
	JOBS
};

struct effect {
	enum effect_type type;
	uint64_t id; /* 0: it isn't answered */
	uint32_t session;
	enum job job;
	struct endpoint endpoint;
	char name[DOMAIN_LENGTH_MAX + 1];
	uint8_t *data; /* owned by the effect; a NUL stands behind it */
	size_t length;
};
