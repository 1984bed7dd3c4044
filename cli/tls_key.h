/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Creates /etc/meshd/NET/tls.pem: this member's one TLS key, with a self-signed certificate. The ingress
 * shows it to relays, and a relay shows it to its friends' ingresses. Others know it by the pin in our card.
 */
#pragma once

#include <stdbool.h>
#include <sys/types.h>

/*
 * Creates the file in an open directory, unless it exists. `group` may read it; (gid_t)-1: that of this
 * process. Returns false and sets errno.
 */
bool tls_key_create(int directory, gid_t group);
