/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Creates /etc/meshd/NET/tls.pem: this member's one TLS key, with a self-signed certificate. The ingress
 * presents it to relays, and a relay presents it to its friends' ingresses. They verify it against the pin
 * (the hash of the public key) in our card.
 */
#pragma once

#include <stdbool.h>
#include <sys/types.h>

/*
 * Creates tls.pem in `directory`, unless it exists. The file is readable by `group`; (gid_t)-1 means the
 * group of this process. On failure, returns false and sets errno.
 */
bool tls_key_create(int directory, gid_t group);
