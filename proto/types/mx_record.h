/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * An MX record as returned by a name server (RFC 1035 3.3.9).
 */
#pragma once

#include <stdint.h>

#include "proto/types/domain.h"

/* A larger RRset fails the lookup, since a truncated one could give the domain to the wrong member. */
enum { MX_RECORDS_MAX = 64 };

struct mx_record {
	uint16_t preference;
	/*
	 * Lowercase and printable, without spaces or a trailing dot. May fail domain_check(): "." is a null
	 * MX.
	 */
	char host[DOMAIN_LENGTH_MAX + 1];
};
