/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Creates /etc/meshd/NET/tls.pem: the key and self-signed certificate for TLS between members. The ingress
 * presents it to relays, and a relay presents it to its friends' ingresses. Peers verify it against the pin
 * (public key hash) in our card.
 */
#pragma once

#include <stdbool.h>
#include <sys/types.h>

/*
 * Creates tls.pem in `directory`, unless it exists. The file is readable by `group`; (gid_t)-1 means the
 * group of this process. On failure, returns false and sets errno.
 */
bool tls_key_create(int directory, gid_t group);
