/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Parses DNS messages from the network.
 *
 * ldns_wire2pkt() leaks every TSIG record of a message except the last
 * (https://github.com/NLnetLabs/ldns/issues/317), so it must not see untrusted bytes. These functions use it
 * only for the header. Both return a packet for ldns_pkt_free(), or NULL if the message is malformed.
 */
#pragma once

#include <stdbool.h> /* before ldns, which would define its own bool */

#include <ldns/ldns.h>

#include "proto/util/bytes.h"

/* Parses the header and the question section, and ignores the rest. */
ldns_pkt *dns_parse_question(struct bytes wire);

/* Parses all sections. OPT and TSIG records stay in the additional section and are not interpreted. */
ldns_pkt *dns_parse_message(struct bytes wire);
