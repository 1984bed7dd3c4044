/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * OpenSSL helpers for meshd and the ingress: this node's certificate, SPKI pins and bounded reads.
 */
#pragma once

#include <openssl/ssl.h>

#include "proto/wire/canary.h"
#include "proto/wire/card.h"
#include "store/os/paths.h"

/* Makes `context` present the certificate in /etc/meshd/NET/tls.pem. Returns false if it can't be read. */
bool tls_use_own_certificate(SSL_CTX *context, const struct paths *paths);

/* Computes the SHA-256 of the certificate's public key in DER. Returns false if `certificate` is NULL. */
bool tls_pin_of(X509 *certificate, uint8_t pin[PIN_SIZE]);

/* Computes the pin of the file `name` in /etc/meshd/NET. Returns false unless it holds a certificate and
 * its key. */
bool tls_read_pin(const struct paths *paths, const char *name, uint8_t pin[PIN_SIZE]);

/*
 * Derives the secret for the tokens that authenticate canaries (test messages). It comes from tls.pem, the
 * only secret that meshd and the ingress share. Returns false if the file can't be read.
 */
bool tls_derive_canary_secret(const struct paths *paths, uint8_t secret[CANARY_SECRET_SIZE]);

/*
 * Attaches `tls` to a non-blocking socket. Use this instead of SSL_set_fd().
 *
 * OpenSSL does not return while a peer keeps sending records without data, such as KeyUpdate or HelloRequest,
 * even with SSL_MODE_AUTO_RETRY cleared. This function makes it return SSL_ERROR_WANT_READ every few dozen
 * records, so that the caller can check its deadline or serve other connections.
 *
 * `*read_count` counts the reads since that last happened, and must outlive `tls`. The caller may reset it to
 * 0.
 */
void tls_attach(SSL *tls, int fd, unsigned *read_count);
