/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Chooses the HELO name and source address for postmaster probes of the mail server. No I/O, clock or global
 * state.
 *
 * A server that doesn't trust the probe's address applies its usual HELO and PTR checks. Failing those would
 * make `status` report a problem even though mail is arriving. No single identity works with every server, so
 * a rejected probe is retried with the next identity, and the one that succeeds is remembered.
 */
#pragma once

#include "proto/smtp/exchange.h"

enum probe_identity {
	IDENTITY_LITERAL, /* HELO with an address literal: no SPF record, no clash with the server's name */
	IDENTITY_NAME,    /* HELO with our host name, for servers that reject literals */
	IDENTITY_PUBLIC,  /* from the public address, which unlike a container's gateway has a PTR record */
	IDENTITIES
};

/* Results of earlier probes of one server. Zero-initialize before use. */
struct identity_history {
	enum probe_identity last_good; /* the last identity that succeeded; tried first */
	bool is_public_rejected; /* rejected on first use; retrying could get the public address banned */
};

/* The identities available in addition to IDENTITY_LITERAL. */
struct identity_options {
	bool has_name, has_public_address;
};

/*
 * Records the `result` of a probe that used `*identity`. If the probe should be retried, updates `*identity`
 * and returns true. `*tried` is a bitmask of the identities used so far; initialize it to 0.
 */
bool probe_identity_next(struct identity_history *history, unsigned *tried, enum probe_identity *identity,
        struct identity_options options, const struct exchange_result *result);
