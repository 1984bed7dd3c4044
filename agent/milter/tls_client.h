/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * What a worker of the milter keeps between links: this member's TLS key, and a TLS session for each of the
 * last few ingresses. A resumed session saves both sides the certificates and their signatures.
 *
 * A session remembers the certificate that the ingress showed, so the caller checks the pin after a resumed
 * handshake as after a full one. The ingress does the same with ours (agent/ingress/connection.c).
 */
#pragma once

#include <sys/stat.h>

#include <openssl/ssl.h>

#include "proto/types/address.h"

enum { TLS_CLIENT_SESSIONS_MAX = 8 };

/* All zeroes has no key yet. */
struct tls_client {
	SSL_CTX *context;
	struct stat key_file; /* as it was when `context` was made */
	struct saved_session {
		struct endpoint ingress;
		SSL_SESSION *session;
	} saved[TLS_CLIENT_SESSIONS_MAX]; /* the oldest first */
	unsigned saved_count;
};

/*
 * Loads the key, unless its file is unchanged. A new key ends the sessions of the old one. Returns false if
 * the file cannot be used; then tls_client_open() must not be called.
 */
bool tls_client_load_key(struct tls_client *client);

/* Returns a new connection, ready for tls_attach(). It takes the session of `ingress`, if any. */
SSL *tls_client_open(struct tls_client *client, const struct endpoint *ingress);

/* Ends `tls` in good order, and saves its session for the next tls_client_open(). The caller frees `tls`. */
void tls_client_save(struct tls_client *client, const struct endpoint *ingress, SSL *tls);
