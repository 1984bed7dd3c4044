/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "agent/milter/tls_client.h"

#include <string.h>

#include <openssl/err.h>

#include "proto/util/assert.h"

/* The relay's unit bind-mounts the relay configuration here. */
static const char key_file[] = POSTFIX_CONFIG_DIR "/tls.pem";

static void forget_session(struct tls_client *client, unsigned index)
{
	struct saved_session *saved = &client->saved[index];

	SSL_SESSION_free(saved->session);
	client->saved_count--;
	memmove(saved, saved + 1, (client->saved_count - index) * sizeof *saved);
}

/* Returns NULL if the key cannot be read. */
static SSL_CTX *create_context(void)
{
	SSL_CTX *context;

	OPENSSL_init_ssl(OPENSSL_INIT_NO_LOAD_CONFIG | OPENSSL_INIT_NO_LOAD_SSL_STRINGS |
	                         OPENSSL_INIT_NO_LOAD_CRYPTO_STRINGS | OPENSSL_INIT_NO_ATEXIT,
	        NULL);
	context = SSL_CTX_new(TLS_client_method());
	MEMORY(context != NULL);
	SSL_CTX_set_min_proto_version(context, TLS1_2_VERSION);
	SSL_CTX_set_mode(context, SSL_MODE_NO_AUTO_CHAIN);
	SSL_CTX_set_options(context, SSL_OP_CLEANSE_PLAINTEXT); /* replies contain recipient addresses */
	if (SSL_CTX_use_certificate_file(context, key_file, SSL_FILETYPE_PEM) == 1 &&
	        SSL_CTX_use_PrivateKey_file(context, key_file, SSL_FILETYPE_PEM) == 1)
		return context;
	ERR_clear_error();
	SSL_CTX_free(context);
	return NULL;
}

static bool is_unchanged(const struct stat *before, const struct stat *now)
{
	return before->st_ino == now->st_ino && before->st_ctim.tv_sec == now->st_ctim.tv_sec &&
	       before->st_ctim.tv_nsec == now->st_ctim.tv_nsec;
}

bool tls_client_load_key(struct tls_client *client)
{
	struct stat status;

	if (stat(key_file, &status) != 0)
		return false;
	if (client->context != NULL && is_unchanged(&client->key_file, &status))
		return true;
	while (client->saved_count > 0)
		forget_session(client, 0);
	SSL_CTX_free(client->context);
	client->context = create_context();
	client->key_file = status;
	return client->context != NULL;
}

SSL *tls_client_open(struct tls_client *client, const struct endpoint *ingress)
{
	SSL *tls = SSL_new(client->context);

	MEMORY(tls != NULL);
	for (unsigned i = 0; i < client->saved_count; i++) {
		const struct saved_session *saved = &client->saved[i];

		if (saved->ingress.port == ingress->port &&
		        address_compare(&saved->ingress.address, &ingress->address) == 0) {
			SSL_set_session(tls, saved->session);
			forget_session(client, i);
			break;
		}
	}
	return tls;
}

void tls_client_save(struct tls_client *client, const struct endpoint *ingress, SSL *tls)
{
	SSL_shutdown(tls); /* without it, OpenSSL discards the session on both sides */
	ERR_clear_error();
	if (client->saved_count == TLS_CLIENT_SESSIONS_MAX)
		forget_session(client, 0);
	client->saved[client->saved_count++] = (struct saved_session){*ingress, SSL_get1_session(tls)};
}
