/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * TLS session resumption with a mail server on this machine. A resumed handshake presents no certificate, so
 * it is not used for a remote server, whose certificate is verified on every connection.
 */
#pragma once

#include <stdbool.h>

#include <openssl/ssl.h>

/* A zeroed struct is valid and has no session. */
struct resumption {
	SSL_SESSION *session; /* the latest that the server has issued, or NULL */
	bool is_disabled;
};

/* Prepares a client context for resumption_offer(). Its other connections are not affected. */
void resumption_init_context(SSL_CTX *context);

/*
 * Makes a new connection offer the saved session and save the next one. Returns false if it offers none.
 * `resumption` must outlive `tls`.
 */
bool resumption_offer(struct resumption *resumption, SSL *tls);

/*
 * Stops offering sessions until the ingress restarts. Some servers issue tickets but abort every handshake
 * that uses one, and they log each failure against the sender's address.
 */
void resumption_disable(struct resumption *resumption);
