/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Who this machine says it is when it asks the home's server for postmaster. No I/O, clock or global state.
 *
 * A server that doesn't trust the probe's address applies its usual tests of HELO and PTR. A probe that fails
 * those would make `status` red although mail arrives. No identity passes at every server, so a probe that is
 * turned away is repeated with the next, and the one that passes is kept.
 */
#pragma once

#include "proto/smtp/exchange.h"

enum probe_identity {
	IDENTITY_LITERAL, /* HELO is an address literal: it has no SPF record, and is not the server's name */
	IDENTITY_NAME,    /* HELO is this machine's name, for a server that refuses literals */
	IDENTITY_PUBLIC,  /* from the public address, which unlike a container's gateway has a PTR record */
	IDENTITIES
};

/* What is known of one server. Zeroed, nothing is. */
struct identity_history {
	enum probe_identity last_good; /* the last that has passed; each probe begins with it */
	bool is_public_rejected;       /* at its first try. More tries would get the public address banned */
};

/* Which identities there are, beside the literal. */
struct identity_options {
	bool has_name, has_public_address;
};

/*
 * Records the `result` of a probe with `*identity`. Returns true, and sets `*identity`, if it is to be
 * repeated. `*tried` has a bit for each identity that this probe has had; it starts as 0.
 */
bool probe_identity_next(struct identity_history *history, unsigned *tried, enum probe_identity *identity,
        struct identity_options options, const struct exchange_result *result);
