/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Connections only ever hold copies of the saved session. OpenSSL invalidates a TLS 1.3 session after one
 * use, but Postfix expects its ticket to be reused and does not issue another.
 */
#include "agent/ingress/upstream/resumption.h"

#include "proto/util/assert.h"

static int on_new_session(SSL *tls, SSL_SESSION *session)
{
	struct resumption *resumption = SSL_get_app_data(tls);

	if (resumption != NULL) {
		SSL_SESSION_free(resumption->session);
		resumption->session = SSL_SESSION_dup(session);
	}
	return 0; /* OpenSSL still owns `session` */
}

void resumption_init_context(SSL_CTX *context)
{
	SSL_CTX_set_session_cache_mode(context, SSL_SESS_CACHE_CLIENT | SSL_SESS_CACHE_NO_INTERNAL);
	SSL_CTX_sess_set_new_cb(context, on_new_session);
}

bool resumption_offer(struct resumption *resumption, SSL *tls)
{
	SSL_SESSION *copy;

	if (resumption->is_disabled)
		return false;
	MEMORY(SSL_set_app_data(tls, resumption) == 1);
	if (resumption->session == NULL)
		return false;
	copy = SSL_SESSION_dup(resumption->session);
	MEMORY(copy != NULL && SSL_set_session(tls, copy) == 1);
	SSL_SESSION_free(copy);
	return true;
}

void resumption_disable(struct resumption *resumption)
{
	resumption->is_disabled = true;
}
