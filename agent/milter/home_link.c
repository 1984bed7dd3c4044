/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "agent/milter/home_link.h"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <unistd.h>

#include <openssl/err.h>

#include "agent/jobs/blocking_io.h"
#include "agent/net/tls.h"
#include "proto/util/assert.h"

enum {
	CONNECT_TIMEOUT_MS = 3500, /* short because the SMTP client is waiting; allows two lost SYNs */
	HANDSHAKE_TIMEOUT_MS = 20000,
};

/* Waits until an OpenSSL call that returned `status` can be retried. */
static enum link_result wait_for_tls(const struct home_link *link, int status)
{
	int error = SSL_get_error(link->tls, status);

	ERR_clear_error();
	if (error != SSL_ERROR_WANT_READ && error != SSL_ERROR_WANT_WRITE)
		return LINK_CLOSED;
	return blocking_wait(
	               link->socket_fd, error == SSL_ERROR_WANT_READ ? POLLIN : POLLOUT, link->deadline_ms)
	               ? LINK_OK
	               : LINK_TIMEOUT;
}

bool home_link_connect(struct home_link *link, const struct next_hop *next_hop)
{
	uint8_t pin[PIN_SIZE];
	int status;

	link->ingress = (struct endpoint){next_hop->address, next_hop->home.port};
	link->is_pinned = false;
	link->socket_fd =
	        blocking_connect(SOCK_STREAM, NULL, &link->ingress, blocking_now_ms() + CONNECT_TIMEOUT_MS);
	if (link->socket_fd < 0)
		return false;
	setsockopt(link->socket_fd, IPPROTO_TCP, TCP_NODELAY, &(int){1}, sizeof(int));
	link->tls = tls_client_open(link->client, &link->ingress);
	tls_attach(link->tls, link->socket_fd, &link->tls_reads);
	link->output_length = link->input_length = 0;
	home_link_set_timeout(link, HANDSHAKE_TIMEOUT_MS);
	while ((status = SSL_connect(link->tls)) != 1) {
		if (wait_for_tls(link, status) != LINK_OK)
			return false;
	}
	link->is_pinned =
	        tls_pin_of(SSL_get0_peer_certificate(link->tls), pin) && home_has_pin(&next_hop->home, pin);
	return link->is_pinned;
}

void home_link_set_timeout(struct home_link *link, int64_t timeout_ms)
{
	link->deadline_ms = blocking_now_ms() + timeout_ms;
}

static enum link_result flush(struct home_link *link)
{
	enum link_result result = LINK_OK;

	while (link->output_length > 0 && result == LINK_OK) {
		int status = SSL_write(link->tls, link->output, (int)link->output_length);

		if (status > 0)
			link->output_length = 0;
		else
			result = wait_for_tls(link, status);
	}
	return result;
}

enum link_result home_link_send(struct home_link *link, struct bytes data)
{
	bool is_full = data.length > sizeof link->output - link->output_length;
	enum link_result result = is_full || data.length == 0 ? flush(link) : LINK_OK;

	INVARIANT(data.length <= sizeof link->output);
	if (result == LINK_OK) {
		memcpy(link->output + link->output_length, data.data, data.length);
		link->output_length += data.length;
	}
	return result;
}

/* Reads until `input` holds a complete line. Sets `*length` to the line's length, including the LF. */
static enum link_result read_line(struct home_link *link, size_t *length)
{
	enum link_result result = LINK_OK;
	const uint8_t *end;

	while ((end = memchr(link->input, '\n', link->input_length)) == NULL && result == LINK_OK) {
		size_t space = sizeof link->input - link->input_length;
		int status;

		if (space == 0)
			return LINK_CLOSED;
		status = SSL_read(link->tls, link->input + link->input_length, (int)space);
		if (status > 0)
			link->input_length += (size_t)status;
		else
			result = wait_for_tls(link, status);
	}
	*length = end != NULL ? (size_t)(end - link->input) + 1 : 0;
	return result;
}

enum link_result home_link_receive(struct home_link *link, struct smtp_reply *out)
{
	enum link_result result = flush(link);
	enum smtp_line kind = SMTP_LINE_MORE;
	size_t length;

	while (result == LINK_OK && kind == SMTP_LINE_MORE &&
	        (result = read_line(link, &length)) == LINK_OK) {
		size_t line_end = length >= 2 && link->input[length - 2] == '\r' ? 2 : 1;

		kind = smtp_reply_add_line(out, bytes_of(link->input, length - line_end));
		link->input_length -= length;
		memmove(link->input, link->input + length, link->input_length);
	}
	return kind == SMTP_LINE_MALFORMED ? LINK_CLOSED : result;
}

void home_link_disconnect(struct home_link *link)
{
	if (link->tls == NULL)
		return;
	if (link->is_pinned)
		tls_client_save(link->client, &link->ingress, link->tls);
	SSL_free(link->tls);
	close(link->socket_fd);
	link->tls = NULL;
}
