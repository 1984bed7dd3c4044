/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "agent/jobs/smtp/client.h"

#include <errno.h>
#include <openssl/ssl.h>
#include <poll.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "agent/jobs/blocking_io.h"
#include "agent/net/sockaddr.h"
#include "agent/net/tls.h"
#include "proto/smtp/data_codec.h"
#include "proto/smtp/proxy_header.h"
#include "proto/smtp/reply_reader.h"
#include "proto/util/alloc.h"
#include "proto/util/assert.h"
#include "proto/util/clock.h"
#include "proto/util/reason.h"

enum {
	/* Postfix may delay the greeting (postscreen(8)) or the reply to RCPT (verify(8)) by 6 s. */
	STEP_TIMEOUT_MS = 10000,
	QUIT_TIMEOUT_MS = 1000,
	COMMAND_SIZE = 512, /* RFC 5321 4.5.3.1.4 */
	TLS_PADDING = 2048, /* more than any path MTU */
};

/* --- Bytes --- */

static enum smtp_status fail(struct smtp_session *session, struct reason reason)
{
	session->is_broken = true;
	session->reply = (struct smtp_reply){.failure = reason.failure};
	memcpy(session->reply.text, reason.text, sizeof reason.text);
	return SMTP_FAILED;
}

static void begin_step(struct smtp_session *session)
{
	session->step_deadline_ms = min_ms(session->deadline_ms, blocking_now_ms() + STEP_TIMEOUT_MS);
}

/*
 * Waits until a TLS call that returned `status` can be retried. Returns false and sets errno on a timeout or
 * a fatal error.
 */
static bool wait_for_tls(const struct smtp_session *session, int status)
{
	int error = SSL_get_error(session->tls, status);

	if (error == SSL_ERROR_WANT_READ || error == SSL_ERROR_WANT_WRITE)
		return blocking_wait(session->socket_fd, error == SSL_ERROR_WANT_READ ? POLLIN : POLLOUT,
		        session->step_deadline_ms);
	errno = ECONNRESET;
	return false;
}

static bool send_bytes(const struct smtp_session *session, struct bytes data)
{
	size_t written;
	int status;

	if (session->tls == NULL)
		return blocking_send(session->socket_fd, data, session->step_deadline_ms);
	while ((status = SSL_write_ex(session->tls, data.data, data.length, &written)) != 1) {
		if (!wait_for_tls(session, status))
			return false;
	}
	return true;
}

/* Refills the input buffer. Returns false and sets errno on failure. */
static bool receive_bytes(struct smtp_session *session)
{
	size_t length = 0;
	int status;

	if (session->tls == NULL) {
		ssize_t received = blocking_receive(
		        session->socket_fd, session->input, sizeof session->input, session->step_deadline_ms);

		if (received == 0)
			errno = ECONNRESET;
		length = received > 0 ? (size_t)received : 0;
	} else {
		do
			status = SSL_read_ex(session->tls, session->input, sizeof session->input, &length);
		while (status != 1 && wait_for_tls(session, status));
	}
	session->unread = bytes_of(session->input, length);
	return length > 0;
}

/* --- Commands and replies --- */

static enum smtp_status read_reply(struct smtp_session *session)
{
	struct reply_reader reader = {};
	enum smtp_line kind;

	session->reply = (struct smtp_reply){.code = 0};
	while ((kind = reply_read(&reader, &session->unread, &session->reply)) == SMTP_LINE_MORE) {
		if (!receive_bytes(session))
			return fail(session, errno == ETIMEDOUT ? failure_reason(FAILURE_SILENT)
			                                        : failure_reason(FAILURE_CLOSED));
	}
	if (kind == SMTP_LINE_MALFORMED)
		return fail(session, failure_reason(FAILURE_NOT_SMTP));
	return (enum smtp_status)(session->reply.code / 100);
}

static enum smtp_status send_and_read_reply(struct smtp_session *session, struct bytes data)
{
	if (session->is_broken)
		return SMTP_FAILED;
	begin_step(session);
	if (!send_bytes(session, data))
		return fail(session, sockaddr_error(errno));
	return read_reply(session);
}

bool smtp_connect(struct smtp_session *session, const struct address *from, const struct endpoint *to,
        int64_t timeout_ms)
{
	*session = (struct smtp_session){.deadline_ms = blocking_now_ms() + timeout_ms};
	begin_step(session);
	session->socket_fd = blocking_connect(SOCK_STREAM, from, to, session->step_deadline_ms);
	if (session->socket_fd < 0)
		fail(session, sockaddr_error(errno));
	return !session->is_broken;
}

enum smtp_status smtp_read_greeting(struct smtp_session *session)
{
	begin_step(session);
	return read_reply(session);
}

enum smtp_status smtp_open(struct smtp_session *session, const struct address *from,
        const struct endpoint *to, int64_t timeout_ms)
{
	return smtp_connect(session, from, to, timeout_ms) ? smtp_read_greeting(session) : SMTP_FAILED;
}

enum smtp_status smtp_command(struct smtp_session *session, const char *format, ...)
{
	char line[COMMAND_SIZE];
	va_list arguments;
	int length;

	va_start(arguments, format);
	length = vsnprintf(line, sizeof line, format, arguments);
	va_end(arguments);
	if (length < 0 || length > COMMAND_SIZE - 2)
		return fail(session, failure_reason(FAILURE_BAD_COMMAND));
	for (int i = 0; i < length; i++) {
		if ((unsigned char)line[i] < ' ')
			return fail(session, failure_reason(FAILURE_BAD_COMMAND));
	}
	line[length++] = '\r';
	line[length++] = '\n';
	return send_and_read_reply(session, bytes_of(line, (size_t)length));
}

enum smtp_status smtp_open_with_proxy_header(
        struct smtp_session *session, const struct endpoint *to, int64_t timeout_ms)
{
	char header[PROXY_HEADER_SIZE];
	struct endpoint own;

	if (!smtp_connect(session, NULL, to, timeout_ms))
		return SMTP_FAILED;
	if (!socket_local_endpoint(session->socket_fd, &own))
		return fail(session, sockaddr_error(errno));
	proxy_header_write(&own, to, header);
	return send_and_read_reply(session, text_bytes(header));
}

enum smtp_status smtp_hello(struct smtp_session *session, const char *own_name)
{
	enum smtp_status status = smtp_command(session, "EHLO %s", own_name);

	session->offers_starttls = status == SMTP_OK && session->reply.offers_starttls;
	session->offers_8bitmime = status == SMTP_OK && session->reply.offers_8bitmime;
	return status;
}

enum smtp_status smtp_send_message(struct smtp_session *session, struct bytes message)
{
	enum smtp_status status = smtp_command(session, "DATA");

	if (status == SMTP_OK)
		return fail(session, failure_reason(FAILURE_NOT_SMTP));
	if (status != SMTP_CONTINUE)
		return status;

	struct data_encoder encoder = {};
	uint8_t *encoded = allocate(2 * message.length + sizeof "\r\n.\r\n", 1);
	size_t length = data_encode(&encoder, message, encoded);
	struct bytes end = data_encode_end(&encoder);

	memcpy(encoded + length, end.data, end.length);
	status = send_and_read_reply(session, bytes_of(encoded, length + end.length));
	free(encoded);
	return status;
}

void smtp_close(struct smtp_session *session)
{
	struct smtp_reply last = session->reply;

	session->deadline_ms = blocking_now_ms() + QUIT_TIMEOUT_MS;
	smtp_command(session, "QUIT");
	SSL_free(session->tls);
	if (session->socket_fd >= 0)
		close(session->socket_fd);
	session->tls = NULL;
	session->socket_fd = -1;
	session->is_broken = true;
	session->reply = last;
}

/* --- TLS --- */

/*
 * Pads the first TLS data record to TLS_PADDING bytes. Some VPNs drop only large packets, so unpadded probes
 * would pass while real mail hangs. The handshake is not padded, which makes this failure recognizable as a
 * timeout on the first command.
 */
static size_t pad_record(SSL *tls, int type, size_t length, void *argument)
{
	struct smtp_session *session = argument;

	(void)tls;
	if (type != SSL3_RT_APPLICATION_DATA || session->has_padded)
		return 0;
	session->has_padded = true;
	return length < TLS_PADDING ? TLS_PADDING - length : 0;
}

static SSL_CTX *create_context(void)
{
	/* Omits the post-quantum groups of OpenSSL 3.5, which would make the ClientHello a large packet. */
	char groups[] = "X25519:P-256:P-384:P-521";
	SSL_CTX *context = SSL_CTX_new(TLS_client_method());

	MEMORY(context != NULL);
	SSL_CTX_set_verify(context, SSL_VERIFY_NONE, NULL);
	SSL_CTX_set_record_padding_callback(context, pad_record);
	SSL_CTX_set1_groups_list(context, groups);
	return context;
}

/* Does the TLS handshake and sets `pin`. Takes ownership of `context`. */
static enum smtp_status tls_handshake(struct smtp_session *session, SSL_CTX *context, const char *server_name)
{
	int connected;

	session->tls = SSL_new(context);
	SSL_CTX_free(context);
	SSL_set_record_padding_callback_arg(session->tls, session);
	tls_attach(session->tls, session->socket_fd, &session->tls_reads);
	if (server_name != NULL) {
		struct domain_name copy; /* OpenSSL's macro casts const away */

		snprintf(copy.text, sizeof copy.text, "%s", server_name);
		MEMORY(SSL_set_tlsext_host_name(session->tls, copy.text) == 1);
	}
	begin_step(session);
	do
		connected = SSL_connect(session->tls);
	while (connected != 1 && wait_for_tls(session, connected));
	if (connected != 1 || !tls_pin_of(SSL_get0_peer_certificate(session->tls), session->pin))
		return fail(session, failure_reason(FAILURE_TLS_FAILED));
	return SMTP_OK;
}

static enum smtp_status tls_handshake_as_member(struct smtp_session *session, const struct paths *paths)
{
	SSL_CTX *context = create_context();

	if (tls_use_own_certificate(context, paths))
		return tls_handshake(session, context, NULL);
	SSL_CTX_free(context);
	return fail(session, failure_reason(FAILURE_NO_OWN_TLS_KEY));
}

bool smtp_implicit_tls(struct smtp_session *session, const struct paths *paths)
{
	return tls_handshake_as_member(session, paths) == SMTP_OK;
}

static enum smtp_status request_tls(struct smtp_session *session)
{
	enum smtp_status status = smtp_command(session, "STARTTLS");

	/* Plain text that follows the reply to STARTTLS would later be read as if it had come over TLS
	 * (CVE-2011-0411). */
	if (status == SMTP_OK && session->unread.length > 0)
		return fail(session, failure_reason(FAILURE_TEXT_AFTER_STARTTLS));
	return status;
}

enum smtp_status smtp_starttls(struct smtp_session *session, const char *server_name)
{
	enum smtp_status status = request_tls(session);

	return status == SMTP_OK ? tls_handshake(session, create_context(), server_name) : status;
}

enum smtp_status smtp_starttls_as_member(struct smtp_session *session, const struct paths *paths)
{
	enum smtp_status status = request_tls(session);

	return status == SMTP_OK ? tls_handshake_as_member(session, paths) : status;
}

/* Records why the last reply is unacceptable. Returns false. */
static bool fail_on_reply(struct smtp_session *session, enum failure failure)
{
	session->reply.failure = failure;
	return false;
}

bool smtp_starttls_pinned(struct smtp_session *session, const char *own_name, const char *server_name,
        const struct mx_pins *pins)
{
	if (!session->offers_starttls)
		return fail_on_reply(session, FAILURE_NO_STARTTLS);
	if (smtp_starttls(session, server_name) != SMTP_OK || smtp_hello(session, own_name) != SMTP_OK)
		return false;
	return mx_pins_contain(pins, session->pin) || fail_on_reply(session, FAILURE_WRONG_TLS_KEY);
}
