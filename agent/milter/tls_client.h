/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * TLS state that a milter worker reuses across connections: our key and cached sessions for the last few
 * ingresses. Resumption saves both sides the certificate and signature work.
 *
 * A session retains the peer's certificate, so the caller checks the pin after both full and resumed
 * handshakes. The ingress does the same (agent/ingress/connection.c).
 */
#pragma once

#include <sys/stat.h>

#include <openssl/ssl.h>

#include "proto/types/address.h"

enum { TLS_CLIENT_SESSIONS_MAX = 8 };

/* A zeroed struct is valid and has no key loaded. */
struct tls_client {
	SSL_CTX *context;
	struct stat key_file; /* stat() of the key file when it was loaded */
	struct saved_session {
		struct endpoint ingress;
		SSL_SESSION *session;
	} saved[TLS_CLIENT_SESSIONS_MAX]; /* oldest first */
	unsigned saved_count;
};

/*
 * Reloads the key if its file changed, discarding cached sessions. Returns false if the file is unusable, in
 * which case tls_client_open() must not be called.
 */
bool tls_client_load_key(struct tls_client *client);

/* Returns a new connection, ready for tls_attach(). Consumes the cached session for `ingress`, if any. */
SSL *tls_client_open(struct tls_client *client, const struct endpoint *ingress);

/* Shuts `tls` down cleanly and caches its session for tls_client_open(). The caller frees `tls`. */
void tls_client_save(struct tls_client *client, const struct endpoint *ingress, SSL *tls);
