/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * SMTP client (RFC 5321) shared by all jobs: probes, canaries, alert mail and smtp-check. The ingress cannot
 * block, so it uses proto/smtp/exchange.h instead. Both use proto/smtp/reply_reader.h.
 *
 * Blocking, for worker processes. A server cannot stall us: each step and the whole session have a deadline,
 * and lines and replies are bounded. TLS certificates are not verified; the caller must check `pin`.
 */
#pragma once

#include <openssl/types.h>

#include "agent/net/sockaddr.h"
#include "proto/settings.h"
#include "proto/wire/smtp_reply.h"
#include "store/os/paths.h"

/* The first digit of a reply. */
enum smtp_status {
	SMTP_FAILED = 0, /* no reply and the session is dead; see smtp_reply_reason() */
	SMTP_OK = 2,
	SMTP_CONTINUE = 3,
	SMTP_TEMPFAIL = 4,
	SMTP_PERMFAIL = 5,
};

struct smtp_session {
	struct smtp_reply reply; /* most recent reply */
	bool offers_starttls, offers_8bitmime;
	uint8_t pin[PIN_SIZE]; /* after a TLS handshake: SHA-256 of the server's SubjectPublicKeyInfo */
	SSL *tls;              /* likewise, for reading the certificates; NULL before it */

	/* Private. */
	int socket_fd;
	unsigned tls_reads; /* for tls_attach() */
	bool is_broken, has_padded;
	int64_t deadline_ms, step_deadline_ms;
	uint8_t input[2048];
	struct bytes unread; /* the rest of `input` */
};

/*
 * Connects from `from` (NULL: any address) and reads the greeting. `timeout_ms` limits the whole session. The
 * caller must call smtp_close() even on failure.
 */
enum smtp_status smtp_open(struct smtp_session *session, const struct address *from,
        const struct endpoint *to, int64_t timeout_ms);

/* Like smtp_open(), but does not read the greeting. Returns false and sets `reply` on failure. */
bool smtp_connect(struct smtp_session *session, const struct address *from, const struct endpoint *to,
        int64_t timeout_ms);

/*
 * Starts implicit TLS (RFC 8314 3) after smtp_connect(), presenting our client certificate, and sets `pin`.
 * Returns false and sets `reply` on failure.
 */
bool smtp_implicit_tls(struct smtp_session *session, const struct paths *paths);

/* Reads the greeting, after smtp_connect() or smtp_implicit_tls(). */
enum smtp_status smtp_read_greeting(struct smtp_session *session);

/* Like smtp_open(), but first sends a PROXY header with our own address as the client. */
enum smtp_status smtp_open_with_proxy_header(
        struct smtp_session *session, const struct endpoint *to, int64_t timeout_ms);

/* Sends a command and reads the reply. Fails without sending if it is too long or has control characters. */
enum smtp_status smtp_command(struct smtp_session *session, const char *format, ...)
        __attribute__((format(printf, 2, 3)));

/* Sends EHLO and records the server's extensions. */
enum smtp_status smtp_hello(struct smtp_session *session, const char *own_name);

/*
 * Sends STARTTLS and does the handshake (RFC 3207), with `server_name` as SNI (NULL: none). After SMTP_OK
 * `pin` is set, and the caller must send EHLO again.
 */
enum smtp_status smtp_starttls(struct smtp_session *session, const char *server_name);

/* Like smtp_starttls(), but presents our client certificate and omits SNI. */
enum smtp_status smtp_starttls_as_member(struct smtp_session *session, const struct paths *paths);

/*
 * Acts like a DANE sender after EHLO (RFC 7672): sends STARTTLS with SNI, checks the key against `pins` and
 * repeats EHLO. If such a sender would not deliver, returns false with the reason in `reply`. The session
 * stays open if possible, so that the caller can still identify the server.
 */
bool smtp_starttls_pinned(struct smtp_session *session, const char *own_name, const char *server_name,
        const struct mx_pins *pins);

/* Sends DATA and `message`, with dot-stuffing. Returns the final status. */
enum smtp_status smtp_send_message(struct smtp_session *session, struct bytes message);

/* Sends QUIT if still connected and releases the session. Preserves `reply`. */
void smtp_close(struct smtp_session *session);
