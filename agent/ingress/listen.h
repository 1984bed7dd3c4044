/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Listening socket and server-side TLS context for relay connections (SPEC 9.1).
 */
#pragma once

#include <openssl/ssl.h>

#include "proto/wire/card.h"
#include "store/os/paths.h"

/*
 * Returns a non-blocking listening socket, or -1 with errno set. Uses IP_FREEBIND, so the VPN need not be up.
 */
int listen_at(const struct endpoint *endpoint);

/*
 * Accepts a connection on a socket from listen_at() and stores the client's address. Returns a non-blocking
 * socket, or -1 with errno set.
 */
int listen_accept(int listener, struct address *source);

/*
 * Returns a new context that presents tls.pem and requires a client certificate, whose pin the caller must
 * check. Stores our own pin in `pin`. Returns NULL if the file is unreadable.
 */
SSL_CTX *listen_tls_new(const struct paths *paths, uint8_t pin[PIN_SIZE]);
