/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The SMTP client (RFC 5321) of all jobs: probes, canaries, alert mail and smtp-check. The ingress cannot
 * block, so it uses proto/smtp/exchange.h; both parse replies with proto/wire/smtp_reply.h.
 *
 * Blocking, for worker processes. A server cannot stall us: each step and the whole
 * session have a deadline, and lines and replies are bounded. TLS authenticates
 * nothing by itself; the caller compares `pin`.
 */
#pragma once

#include <openssl/types.h>

#include "agent/net/sockaddr.h"
#include "proto/settings.h"
#include "proto/wire/smtp_reply.h"
#include "store/paths.h"

/* RFC 5321 4.5.3.1.5 allows 512 bytes, but replies that quote others are longer. */
enum { SMTP_LINE_SIZE = 2048 };

/* The first digit of a reply. */
enum smtp_status {
	SMTP_FAILED = 0, /* no reply, and the session is over; smtp_reply_reason() says why */
	SMTP_OK = 2,
	SMTP_CONTINUE = 3,
	SMTP_TEMPFAIL = 4,
	SMTP_PERMFAIL = 5,
};

struct smtp_session {
	struct smtp_reply reply; /* the last one */
	bool offers_starttls, offers_8bitmime;
	uint8_t pin[PIN_SIZE]; /* after a TLS handshake: SHA-256 of the server's SubjectPublicKeyInfo */

	/* Private. */
	int socket_fd;
	SSL *tls;
	unsigned tls_reads; /* for tls_attach() */
	bool is_broken;
	int64_t deadline_ms, step_deadline_ms;
	uint8_t input[SMTP_LINE_SIZE];
	size_t input_length;
};

/*
 * Connects from the address `from` (NULL: any) and reads the greeting. The session fails `timeout_ms` from
 * now at the latest. The caller calls smtp_close() whatever the result.
 */
enum smtp_status smtp_open(struct smtp_session *session, const struct address *from,
        const struct endpoint *to, int64_t timeout_ms);

/* Works like smtp_open(), but reads no greeting. Returns false, and sets `reply`, if it fails. */
bool smtp_connect(struct smtp_session *session, const struct address *from, const struct endpoint *to,
        int64_t timeout_ms);

/*
 * Begins TLS after smtp_connect() (RFC 8314 3), presents our client certificate (found through `paths`), and
 * sets `pin`. Returns false, and sets `reply`, if it fails.
 */
bool smtp_implicit_tls(struct smtp_session *session, const struct paths *paths);

/* Reads the greeting, after smtp_connect() or smtp_implicit_tls(). */
enum smtp_status smtp_read_greeting(struct smtp_session *session);

/* Works like smtp_open(), for a server that expects the PROXY protocol. It names us as the client. */
enum smtp_status smtp_open_with_proxy_header(
        struct smtp_session *session, const struct endpoint *to, int64_t timeout_ms);

/* Gets the address and the port from which we have connected. Returns false if that fails. */
bool smtp_get_local_endpoint(const struct smtp_session *session, struct endpoint *own);

/* Sends one command and reads the reply. A command with a control character, or too long, fails unsent. */
enum smtp_status smtp_command(struct smtp_session *session, const char *format, ...)
        __attribute__((format(printf, 2, 3)));

/* Sends EHLO, and notes the extensions that the server offers. */
enum smtp_status smtp_hello(struct smtp_session *session, const char *own_name);

/*
 * Sends STARTTLS and does the handshake (RFC 3207), with `server_name` as SNI (NULL: none). After SMTP_OK
 * `pin` is set, and the caller must send EHLO again.
 */
enum smtp_status smtp_starttls(struct smtp_session *session, const char *server_name);

/* Works like smtp_starttls(), without SNI, and presents our client certificate (found through `paths`). */
enum smtp_status smtp_starttls_as_member(struct smtp_session *session, const struct paths *paths);

/*
 * Does what a sender that checks DANE does after EHLO (RFC 7672): STARTTLS with SNI, a check of the key
 * against `pins`, and EHLO again. Returns false, and says why in `reply`, if that sender would not
 * deliver. The session then goes on if it can, so that the caller can find out whose server it is.
 */
bool smtp_starttls_pinned(struct smtp_session *session, const char *own_name, const char *server_name,
        const struct mx_pins *pins);

/* Sends DATA and `message`, whose lines all end in CRLF. Does the dot-stuffing. Returns the final status. */
enum smtp_status smtp_send_message(struct smtp_session *session, struct bytes message);

/* Sends QUIT if the session works, and releases it. `reply` stays as it is. */
void smtp_close(struct smtp_session *session);
