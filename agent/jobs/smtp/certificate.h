/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Verifies the certificates that an SMTP server presented in the handshake `tls`.
 */
#pragma once

#include <openssl/types.h>

#include "agent/dns/client.h"

/* Returns true if a CA that this machine trusts has certified `host`, as MTA-STS requires (RFC 8461 4.2). */
bool certificate_is_trusted(const SSL *tls, const char *host);

/* Stores up to `max` of the certificate's valid host names, without wildcards. Returns the count. */
unsigned certificate_names(const SSL *tls, struct domain_name *names, unsigned max);

/*
 * Checks `host`, an MX host of `domain`, against the TLSA records among `records` (RFC 7672 3). Sets `reason`
 * if it fails. Returns DANE_CHECK_NOT_RUN if senders can use none of the records.
 */
enum dane_check certificate_check_dane(const SSL *tls, const char *host, const char *domain,
        const ldns_rr_list *records, struct reason *reason);
