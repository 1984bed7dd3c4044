/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * What it takes to be reached by relays: a listening socket, and the server's side of their TLS (SPEC 9.1).
 */
#pragma once

#include <openssl/ssl.h>

#include "proto/wire/card.h"
#include "store/paths.h"

/*
 * Returns a non-blocking socket that listens, or -1 with errno. Binds with IP_FREEBIND, so it doesn't matter
 * whether the VPN is up.
 */
int listen_at(const struct endpoint *endpoint);

/*
 * Returns a new context that shows tls.pem and asks for any client certificate; the caller checks its pin.
 * Sets `pin` to our own. Returns NULL if the file cannot be read.
 */
SSL_CTX *listen_tls_new(const struct paths *paths, uint8_t pin[PIN_SIZE]);
