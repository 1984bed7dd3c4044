/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "agent/ingress/outbound/smarthost.h"

#include <errno.h>
#include <stdlib.h>
#include <unistd.h>

#include "agent/ingress/listen.h"
#include "agent/ingress/outbound/smarthost_client.h"
#include "agent/net/sockaddr.h"
#include "agent/net/tls.h"
#include "proto/outbound/exit_selection.h"
#include "proto/util/alloc.h"
#include "proto/util/assert.h"
#include "proto/util/token_bucket.h"
#include "store/codec/lines.h"
#include "store/os/file.h"

/*
 * Each listener accepts 500 connections per second; the rest wait in the listen backlog. This keeps a flood
 * from evicting clients before they can log in (smarthost_client.h) and from starving inbound mail with TLS
 * handshakes.
 */
enum {
	ACCEPT_COST_MS = 2,
	ACCEPT_BURST_MS = 32,
};

static const struct address addresses[] = {
        {ADDRESS_V4_BYTES, {127, 0, 0, 1}},
        {ADDRESS_V4_BYTES, {127, 0, 0, 25}},
        {ADDRESS_V4_BYTES, {169, 254, 25, 25}}, /* added to `lo` by ingress-rules.sh */
};

struct smarthost_listener {
	struct ingress *ingress;
	int fd;
	uv_poll_t poll;
	uv_timer_t pause;
	struct token_bucket accepts;
};

_Static_assert(ARRAY_COUNT(addresses) == SMARTHOST_ADDRESSES, "one listener for each address");

/* --- The listeners --- */

static void on_listener(uv_poll_t *poll, int status, int events);

static void on_pause_ended(uv_timer_t *timer)
{
	struct smarthost_listener *listener = timer->data;

	uv_poll_start(&listener->poll, UV_READABLE, on_listener);
}

static void on_listener(uv_poll_t *poll, int status, int events)
{
	struct smarthost_listener *listener = poll->data;
	struct ingress *ingress = listener->ingress;

	(void)status;
	(void)events;
	while (token_bucket_admit(
	        &listener->accepts, ingress_now_ms(ingress), ACCEPT_COST_MS, ACCEPT_BURST_MS)) {
		struct address source;
		int fd = listen_accept(listener->fd, &source);

		if (fd < 0 && errno == EAGAIN)
			return;
		if (fd < 0)
			break; /* for example, out of descriptors */
		INVARIANT(source.length > 0);
		ingress->reload(ingress); /* meshd flushes the queue right after it stops skipping an exit */
		smarthost_client_accept(ingress, fd, &source);
	}
	uv_poll_stop(poll);
	uv_timer_start(&listener->pause, on_pause_ended, ACCEPT_BURST_MS, 0);
}

/* Returns NULL and sets errno on failure. */
static struct smarthost_listener *open_listener(struct ingress *ingress, const struct address *address)
{
	int fd = listen_at(&(struct endpoint){*address, SMARTHOST_PORT});
	struct smarthost_listener *listener;

	if (fd < 0)
		return NULL;
	listen(fd, SOMAXCONN); /* larger backlog, since accepts are throttled */
	listener = allocate(1, sizeof *listener);
	*listener = (struct smarthost_listener){.ingress = ingress, .fd = fd};
	INVARIANT(uv_poll_init_socket(&ingress->loop, &listener->poll, fd) == 0);
	uv_timer_init(&ingress->loop, &listener->pause);
	listener->poll.data = listener->pause.data = listener;
	uv_poll_start(&listener->poll, UV_READABLE, on_listener);
	return listener;
}

static void on_pause_closed(uv_handle_t *handle)
{
	free(handle->data);
}

static void on_poll_closed(uv_handle_t *handle)
{
	struct smarthost_listener *listener = handle->data;

	uv_close((uv_handle_t *)&listener->pause, on_pause_closed);
}

static void close_listener(struct smarthost_listener *listener)
{
	uv_timer_stop(&listener->pause);
	uv_close((uv_handle_t *)&listener->poll, on_poll_closed);
	close(listener->fd);
}

/* Opens any missing listeners, or closes all of them. Returns the reason if one fails to open. */
static struct reason update_listeners(struct ingress *ingress, bool is_open)
{
	struct reason failure = NO_REASON;

	for (unsigned i = 0; i < SMARTHOST_ADDRESSES; i++) {
		struct smarthost_listener **listener = &ingress->smarthost.listeners[i];

		if (!is_open && *listener != NULL) {
			close_listener(*listener);
			*listener = NULL;
		} else if (is_open && *listener == NULL) {
			*listener = open_listener(ingress, &addresses[i]);
			if (*listener == NULL) {
				struct reason error = text_reason(strerror(errno));

				failure = reason_about(
				        endpoint_text(&addresses[i], SMARTHOST_PORT).text, error);
			}
		}
	}
	return failure;
}

/* --- The secrets --- */

/* Returns the first line of `text` without a byte order mark or the blanks around it. */
static const char *trim_first_line(char *text)
{
	struct lines lines = lines_of(text_bytes(text));
	struct bytes line;

	if (!lines_next_raw(&lines, &line))
		return text;
	char *start = text + (line.data - (const uint8_t *)text), *end = start + line.length;

	while (end > start && (end[-1] == ' ' || end[-1] == '\t'))
		end--;
	*end = '\0';
	return start + strspn(start, " \t");
}

/* Reads the password. Returns the reason if the file is unusable; a missing file is not an error. */
static struct reason read_password(const struct paths *paths, struct smarthost_password *password)
{
	struct path path = path_join(paths->etc, SMARTHOST_PASSWORD_FILE);
	char *text = file_read(path.text);
	bool is_valid;

	*password = (struct smarthost_password){""};
	if (text == NULL)
		return errno == ENOENT ? NO_REASON : reason_about(path.text, text_reason(strerror(errno)));
	is_valid = smarthost_password_parse(trim_first_line(text), password);
	free(text);
	return is_valid ? NO_REASON : reason_about(path.text, text_reason("malformed"));
}

/* Reloads tls.pem if it changed, keeping the previous key on error. Returns false if no key is loaded. */
static bool update_tls(struct ingress *ingress)
{
	struct smarthost *smarthost = &ingress->smarthost;
	uint64_t stamp = file_stamp(path_join(ingress->paths.etc, TLS_KEY_FILE).text);
	SSL_CTX *context;

	if (smarthost->tls != NULL && smarthost->tls_stamp == stamp)
		return true;
	context = SSL_CTX_new(TLS_method());
	MEMORY(context != NULL);
	SSL_CTX_set_min_proto_version(context, TLS1_2_VERSION);
	SSL_CTX_set_mode(context, SSL_MODE_NO_AUTO_CHAIN);
	SSL_CTX_set_options(context, SSL_OP_NO_RENEGOTIATION);
	SSL_CTX_set_session_cache_mode(context, SSL_SESS_CACHE_OFF); /* any client could fill the cache */
	if (!tls_use_own_certificate(context, &ingress->paths)) {
		SSL_CTX_free(context);
		return smarthost->tls != NULL;
	}
	SSL_CTX_free(smarthost->tls);
	smarthost->tls = context;
	smarthost->tls_stamp = stamp;
	return true;
}

/* --- The port --- */

static void set_status(struct ingress *ingress, bool is_open, const struct reason *failure)
{
	struct smarthost_status *status = &ingress->status.smarthost;
	enum event_code code = is_open ? EVENT_SMARTHOST_OPEN : EVENT_SMARTHOST_CLOSED;

	if (status->is_open == is_open && reason_equal(&status->listen_reason, failure))
		return;
	status->is_open = is_open;
	status->listen_reason = *failure;
	ingress->is_status_dirty = true;
	ingress_log(ingress, &(struct event){.code = reason_is_set(failure) ? EVENT_SMARTHOST_FAILED : code,
	                             .reason = *failure});
}

void smarthost_update(struct ingress *ingress)
{
	struct smarthost *smarthost = &ingress->smarthost;
	struct exit_list exits = exits_list(ingress->settings, &ingress->roster);
	struct smarthost_password password;
	struct reason failure = read_password(&ingress->paths, &password), listen_failure;
	bool has_password = password.text[0] != '\0';

	if (strcmp(password.text, smarthost->password.text) != 0)
		smarthost_clients_close_all(ingress);
	smarthost->password = password;
	if (has_password && !update_tls(ingress))
		failure = failure_reason(FAILURE_NO_OWN_TLS_KEY);
	listen_failure = update_listeners(ingress, has_password && !reason_is_set(&failure));
	if (reason_is_set(&listen_failure))
		failure = listen_failure;
	set_status(ingress, has_password || reason_is_set(&failure), &failure);
	ingress->is_status_dirty |= exits_sync_status(&ingress->status.smarthost, &exits);
}
