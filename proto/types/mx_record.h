/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * An MX record as returned by a name server (RFC 1035 3.3.9).
 */
#pragma once

#include <stdint.h>

#include "proto/types/domain.h"

enum { MX_RECORDS_MAX = 64 }; /* for one domain */

struct mx_record {
	uint16_t preference;
	/*
	 * Lowercase and printable, without spaces or a trailing dot. May fail domain_check(): "." is a null
	 * MX.
	 */
	char host[DOMAIN_LENGTH_MAX + 1];
};
