/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Looks up this machine's addresses without blocking or sending packets.
 */
#pragma once

#include "proto/ingress/admission.h"

/* Returns the source address of the route to `to`; length 0 if there is no route. */
struct address local_source_address(const struct address *to);

/*
 * Returns this machine's public IPv4 or IPv6 address (`length` 4 or 16): the source address of the default
 * route if that is public, or else the first public address of an interface. For the route, a stable IPv6
 * address is preferred to a temporary one (RFC 8981). Addresses on the interface that has the VPN address
 * never count, since some VPNs use a global prefix. The result has length 0 if there is none, as behind NAT.
 */
struct address local_public_address(const struct settings *settings, unsigned length);

/* Returns true if `address` is local or is on a bridge for local containers or virtual machines. */
bool local_is_own_host(const struct address *address);

/* Returns the addresses and prefix lengths of all interfaces. The caller frees `prefixes`. */
struct local_networks local_networks_read(void);

/* Converts a struct sockaddr. The result has length 0 if it is NULL or neither IPv4 nor IPv6. */
struct address local_address_of(const void *sockaddr);
