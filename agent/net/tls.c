/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "agent/net/tls.h"

#include <sodium.h>
#include <stdlib.h>

#include "proto/util/assert.h"
#include "store/os/file.h"

static bool use_certificate(SSL_CTX *context, const struct paths *paths, const char *name)
{
	struct path file = path_join(paths->etc, name);

	return SSL_CTX_use_certificate_chain_file(context, file.text) == 1 &&
	       SSL_CTX_use_PrivateKey_file(context, file.text, SSL_FILETYPE_PEM) == 1;
}

bool tls_use_own_certificate(SSL_CTX *context, const struct paths *paths)
{
	return use_certificate(context, paths, TLS_KEY_FILE);
}

bool tls_pin_of(X509 *certificate, uint8_t pin[PIN_SIZE])
{
	unsigned char *der = NULL;
	int length = certificate != NULL ? i2d_X509_PUBKEY(X509_get_X509_PUBKEY(certificate), &der) : 0;
	bool is_done = length > 0 && EVP_Digest(der, (size_t)length, pin, NULL, EVP_sha256(), NULL) == 1;

	OPENSSL_free(der);
	return is_done;
}

bool tls_read_pin(const struct paths *paths, const char *name, uint8_t pin[PIN_SIZE])
{
	SSL_CTX *context = SSL_CTX_new(TLS_client_method());
	bool has_pin;

	MEMORY(context != NULL);
	has_pin = use_certificate(context, paths, name) && tls_pin_of(SSL_CTX_get0_certificate(context), pin);
	SSL_CTX_free(context);
	return has_pin;
}

bool tls_derive_canary_secret(const struct paths *paths, uint8_t secret[CANARY_SECRET_SIZE])
{
	static const uint8_t purpose[] = "correomesh canary";
	char *pem = file_read(path_join(paths->etc, TLS_KEY_FILE).text);

	if (pem == NULL)
		return false;
	crypto_generichash(
	        secret, CANARY_SECRET_SIZE, (const uint8_t *)pem, strlen(pem), purpose, sizeof purpose - 1);
	sodium_memzero(pem, strlen(pem));
	free(pem);
	return true;
}

/* A BIO callback that reports an empty socket after every READS_MAX reads. */
static long limit_reads(BIO *bio, int operation, const char *data, size_t size, int int_argument,
        long long_argument, int result,
        size_t *processed) /* NOLINT(readability-non-const-parameter): OpenSSL's signature */
{
	enum { READS_MAX = 64 }; /* each TLS record takes two reads: header and body */
	unsigned *read_count = (void *)BIO_get_callback_arg(bio);

	(void)data, (void)size, (void)int_argument, (void)long_argument, (void)processed;
	if (operation != BIO_CB_READ || ++*read_count <= READS_MAX)
		return result;
	*read_count = 0;
	BIO_clear_retry_flags(bio);
	BIO_set_retry_read(bio);
	return -1;
}

void tls_attach(SSL *tls, int fd, unsigned *read_count)
{
	MEMORY(tls != NULL && SSL_set_fd(tls, fd) == 1);
	*read_count = 0;
	SSL_set_read_ahead(tls, 0); /* otherwise one read could fetch hundreds of records */
	BIO_set_callback_arg(SSL_get_rbio(tls), (void *)read_count);
	BIO_set_callback_ex(SSL_get_rbio(tls), limit_reads);
}
