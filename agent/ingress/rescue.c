/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "agent/ingress/rescue.h"

#include <errno.h>
#include <fcntl.h>
#include <grp.h>
#include <pwd.h>
#include <stdlib.h>
#include <sys/prctl.h>
#include <time.h>
#include <unistd.h>

#include "agent/ingress/listen.h"
#include "agent/ingress/stream.h"
#include "agent/net/sockaddr.h"
#include "agent/net/tls.h"
#include "proto/ingress/admission.h"
#include "proto/ingress/turns.h"
#include "proto/relay/queue_connections.h"
#include "proto/util/alloc.h"
#include "proto/util/assert.h"
#include "store/codec/lines.h"
#include "store/config/config_files.h"
#include "store/ipc/ingress_relays.h"
#include "store/ipc/rescue.h"

enum {
	MESHCTL = STDIN_FILENO,
	GRACE_S = 10,     /* extra time for meshctl to stop us first */
	BIND_TRIES = 100, /* the ingress may take a second to release the port */
	BIND_PAUSE_US = 100 * 1000,
	CONNECTIONS_PER_SOURCE_MAX = QUEUE_CONNECTIONS_MAX + 64, /* live sessions end at RCPT */
	HANDSHAKES_MAX = 256,
	IDLE_TIMEOUT_MS = 120 * 1000,
	INPUT_SIZE = 16 * 1024, /* maximum TLS record size */
	STEPS_PER_TURN = 64,    /* before yielding to other connections */
};

struct rescue {
	uv_loop_t loop;
	uv_poll_t meshctl, vpn_listener, loopback_listener;
	bool is_at_home;
	SSL_CTX *tls;
	uint8_t own_pin[PIN_SIZE];
	struct roster_request roster; /* loaded only if is_at_home */
	struct rescue_server rescue_server;
	struct link *links;
	struct turns upload_turns;
};

/* A connection from a relay. */
struct link {
	struct link *next;
	struct rescue *rescue;
	struct stream *stream;
	struct address source;
	uint8_t relay[KEY_SIZE];
	struct rescue_server_session *session; /* NULL during the handshake */
	struct turn upload_turn;
	bool has_sent_data, is_closed;
	struct bytes input, output; /* input not yet consumed; output not yet sent */
	uint8_t buffer[INPUT_SIZE];
};

/* Sends a report to meshctl. Exits if meshctl is gone. */
static void report(const struct rescue_report *report)
{
	if (!rescue_send_report(MESHCTL, report))
		_exit(EXIT_SUCCESS);
}

static int report_failure(enum rescue_report_kind kind)
{
	report(&(struct rescue_report){.kind = kind, .error = errno});
	return EXIT_FAILURE;
}

/* --- A connection --- */

/* Returns the member key of the relay that presented `pin`, or NULL if it is not admitted. */
static const uint8_t *admit(const struct link *link, const uint8_t pin[PIN_SIZE])
{
	const struct rescue *rescue = link->rescue;
	const struct settings *settings = rescue->rescue_server.settings;
	const struct admitted_relay *relay = admission_find_local(rescue->own_pin, pin, &link->source);

	if (!rescue->is_at_home) {
		const struct friend *friend = rescue_server_find_friend(settings, &link->source);

		return friend != NULL ? friend->key : NULL;
	}
	if (relay == NULL)
		relay = admission_find(rescue->roster.relays, rescue->roster.count, settings, pin,
		        &link->source, time(NULL));
	return relay != NULL ? relay->key : NULL;
}

static bool has_room_for(const struct rescue *rescue, const struct address *source)
{
	unsigned count = 0;

	for (const struct link *link = rescue->links; link != NULL; link = link->next)
		count += link->session != NULL && address_compare(&link->source, source) == 0;
	return count < CONNECTIONS_PER_SOURCE_MAX;
}

/* Like all step functions, returns 0 on progress, STREAM_AGAIN or STREAM_FAILED. */
static int step_handshake(struct link *link)
{
	int result = stream_handshake(link->stream);
	uint8_t pin[PIN_SIZE];
	const uint8_t *relay;

	if (result != 0)
		return result;
	if (!tls_pin_of(SSL_get0_peer_certificate(stream_tls(link->stream)), pin) ||
	        (relay = admit(link, pin)) == NULL || !has_room_for(link->rescue, &link->source))
		return STREAM_FAILED;
	memcpy(link->relay, relay, KEY_SIZE);
	link->session = rescue_server_open(&link->rescue->rescue_server, relay);
	link->output = text_bytes(rescue_server_step(link->session, 0, &link->input).reply);
	return 0;
}

/* Reports the relay as connected. Called on its first data, since a relay that rejects our key sends none. */
static void report_connected(struct link *link)
{
	struct rescue_report heard = {.kind = RESCUE_CONNECTED};

	memcpy(heard.copy.relay, link->relay, KEY_SIZE);
	report(&heard);
	link->has_sent_data = true;
}

static void report_skipped(const struct link *link, const char *recipient)
{
	struct rescue_report skipped = {.kind = RESCUE_SKIPPED, .copy.recipient_count = 1};

	memcpy(skipped.copy.relay, link->relay, KEY_SIZE);
	snprintf(skipped.copy.recipients[0].text, MAILBOX_SIZE, "%s", recipient);
	report(&skipped);
}

static int step_read(struct link *link)
{
	int count = stream_read(link->stream, link->buffer, sizeof link->buffer);

	if (count < 0)
		return count;
	link->input = bytes_of(link->buffer, (size_t)count);
	stream_set_timeout(link->stream, IDLE_TIMEOUT_MS);
	if (!link->has_sent_data)
		report_connected(link);
	return 0;
}

/* Resumes the links whose turn has come. */
static void grant_turns(struct rescue *rescue)
{
	struct link *next;

	while ((next = turns_grant(&rescue->upload_turns, (int64_t)uv_now(&rescue->loop))) != nullptr) {
		stream_set_timeout(next->stream, IDLE_TIMEOUT_MS);
		stream_wait_writable(next->stream);
	}
}

/* Takes a turn for as long as a large message arrives, since all of them together would overflow the spool.
 */
static void update_turn(struct link *link)
{
	struct turns *turns = &link->rescue->upload_turns;
	bool needs_turn = rescue_server_needs_turn(link->session);

	if (needs_turn == (link->upload_turn.state != TURN_NONE))
		return;
	if (needs_turn) {
		turns_join(
		        turns, &link->upload_turn, link->relay, link, (int64_t)uv_now(&link->rescue->loop));
		stream_set_timeout(link->stream, 0);
	} else {
		turns_leave(turns, &link->upload_turn);
	}
	grant_turns(link->rescue);
}

/*
 * Sends the SMTP reply before passing the copied message to meshctl, which may block. If the real home came
 * back online before the reply went out, the relay would wait ten minutes for it.
 */
static int step_session(struct link *link)
{
	struct rescue_server_step step =
	        rescue_server_step(link->session, (int64_t)uv_now(&link->rescue->loop), &link->input);
	int result;

	link->is_closed = step.is_closed;
	link->output = text_bytes(step.reply != NULL ? step.reply : "");
	result = stream_write(link->stream, &link->output);
	if (step.skipped != NULL)
		report_skipped(link, step.skipped);
	if (step.copy != NULL)
		report(&(struct rescue_report){.kind = RESCUE_COPY, .copy = *step.copy});
	rescue_server_end_step(link->session);
	update_turn(link);
	return result;
}

static int step(struct link *link)
{
	if (link->session == NULL)
		return step_handshake(link);
	if (link->output.length > 0)
		return stream_write(link->stream, &link->output);
	if (link->is_closed)
		return STREAM_FAILED;
	if (link->upload_turn.state == TURN_WAITING)
		return STREAM_AGAIN;
	return link->input.length == 0 ? step_read(link) : step_session(link);
}

static void close_link(struct link *link)
{
	struct link **at = &link->rescue->links;

	while (*at != link)
		at = &(*at)->next;
	*at = link->next;
	turns_leave(&link->rescue->upload_turns, &link->upload_turn);
	grant_turns(link->rescue);
	rescue_server_close(link->session);
	stream_close(link->stream);
	free(link);
}

static void on_stream(void *owner, bool has_timed_out)
{
	struct link *link = owner;
	int result = has_timed_out ? STREAM_FAILED : 0;

	for (unsigned i = 0; i < STEPS_PER_TURN && result == 0; i++)
		result = step(link);
	if (result == STREAM_FAILED)
		close_link(link);
	else if (result == 0)
		stream_wait_writable(link->stream);
}

/* Closes the oldest unfinished handshake if there are too many. */
static void make_space_for_handshake(const struct rescue *rescue)
{
	struct link *oldest = NULL;
	unsigned count = 0;

	for (struct link *link = rescue->links; link != NULL; link = link->next) {
		if (link->session == NULL) {
			oldest = link; /* the newest is first in the list */
			count++;
		}
	}
	if (count >= HANDSHAKES_MAX)
		close_link(oldest);
}

static void open_link(struct rescue *rescue, int fd, const struct address *source)
{
	struct link *link = allocate(1, sizeof *link);

	make_space_for_handshake(rescue);
	link->next = rescue->links;
	rescue->links = link;
	link->rescue = rescue;
	link->source = *source;
	link->stream = stream_open(&rescue->loop, fd, on_stream, link);
	stream_start_tls(link->stream, SSL_new(rescue->tls));
	SSL_set_accept_state(stream_tls(link->stream));
	stream_set_timeout(link->stream, IDLE_TIMEOUT_MS);
	stream_wait_writable(link->stream);
}

static void on_listener(uv_poll_t *poll, int status, int events)
{
	struct address source;
	int listener, fd;

	(void)status;
	(void)events;
	INVARIANT(uv_fileno((uv_handle_t *)poll, &listener) == 0);
	fd = listen_accept(listener, &source);
	if (fd < 0)
		return;
	if (source.length > 0)
		open_link(poll->data, fd, &source);
	else
		close(fd);
}

/* --- Startup --- */

/* Retries while the port is in use. Returns false and sets errno on failure. */
static bool listen_for_relays(struct rescue *rescue, uv_poll_t *poll, const struct endpoint *endpoint)
{
	int fd = listen_at(endpoint);

	for (unsigned i = 0; fd < 0 && errno == EADDRINUSE && i < BIND_TRIES; i++) {
		usleep(BIND_PAUSE_US);
		fd = listen_at(endpoint);
	}
	if (fd < 0)
		return false;
	INVARIANT(uv_poll_init_socket(&rescue->loop, poll, fd) == 0);
	poll->data = rescue;
	uv_poll_start(poll, UV_READABLE, on_listener);
	return true;
}

static bool open_listeners(struct rescue *rescue, uint16_t port)
{
	const struct settings *settings = rescue->rescue_server.settings;

	if (!listen_for_relays(
	            rescue, &rescue->vpn_listener, &(struct endpoint){settings->vpn.address, port}))
		return false;
	return !rescue->is_at_home || !settings_has_relay_mta(settings) ||
	       listen_for_relays(
	               rescue, &rescue->loopback_listener, &(struct endpoint){loopback_address, port});
}

/* Loads the settings and TLS key. Returns the ingress port, or 0 on failure. */
static uint16_t load(struct rescue *rescue, const struct paths *paths)
{
	struct config config;
	struct config_error error;
	uint16_t port = 0;

	rescue->tls = listen_tls_new(paths, rescue->own_pin);
	if (config_load_effective(paths, CONFIG_FOR_ROOT, &config, &error) != CONFIG_FROM_NOWHERE &&
	        rescue->tls != NULL) {
		config.settings.has_relay_queue = config_has_relay_queue(paths);
		rescue->rescue_server.settings = settings_copy(&config.settings);
		port = config.ingress_port;
	}
	config_fini(&config);
	return port;
}

/* Returns the unprivileged user to run as. Source installs may not have a meshd-ingress user. */
static const struct passwd *find_user(void)
{
	const struct passwd *user = getpwnam("meshd-ingress");

	if (user == NULL && (user = getpwnam("nobody")) == NULL)
		errno = ENOENT;
	return user;
}

static bool drop_privileges(uid_t user, gid_t group)
{
	if (geteuid() == 0 && (setgroups(0, NULL) != 0 || setgid(group) != 0 || setuid(user) != 0))
		return false;
	return prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) == 0 && chdir("/") == 0;
}

/* meshctl sends nothing after startup, so a readable socket means EOF. */
static void on_meshctl(uv_poll_t *poll, int status, int events)
{
	(void)status;
	(void)events;
	uv_stop(poll->loop);
}

static int serve(struct rescue *rescue)
{
	INVARIANT(uv_poll_init(&rescue->loop, &rescue->meshctl, MESHCTL) == 0);
	/* Undo libuv's O_NONBLOCK, so that a slow disk applies backpressure to the relays. */
	fcntl(MESHCTL, F_SETFL, fcntl(MESHCTL, F_GETFL) & ~O_NONBLOCK);
	uv_poll_start(&rescue->meshctl, UV_READABLE, on_meshctl);
	report(&(struct rescue_report){.kind = RESCUE_LISTENING});
	uv_run(&rescue->loop, UV_RUN_DEFAULT);
	return EXIT_SUCCESS;
}

int rescue_main(const struct paths *paths, const char *place, const char *minutes, const char *recipient)
{
	static struct rescue rescue = {.upload_turns.is_per_relay = true};
	uid_t uid = geteuid();
	gid_t gid = getegid();
	uint64_t limit;
	uint16_t port;

	if (!field_number(text_bytes(minutes), RESCUE_MINUTES_MAX, &limit) ||
	        uv_loop_init(&rescue.loop) != 0 || !rescue_receive_digests(MESHCTL, &rescue.rescue_server))
		return EXIT_FAILURE;
	alarm((unsigned)limit * 60 + GRACE_S);
	rescue.is_at_home = strcmp(place, "home") == 0;
	rescue.rescue_server.only_recipient = recipient[0] != '\0' ? recipient : NULL;
	if (uid == 0) {
		const struct passwd *user = find_user();

		if (user == NULL)
			return report_failure(RESCUE_FAILED);
		uid = user->pw_uid;
		gid = user->pw_gid;
	}
	if ((port = load(&rescue, paths)) == 0)
		return report_failure(RESCUE_NO_KEY);
	if (rescue.is_at_home && !rescue_lock_take(paths, gid))
		return report_failure(errno == EAGAIN ? RESCUE_RUNNING : RESCUE_FAILED);
	if (!open_listeners(&rescue, port) || !drop_privileges(uid, gid))
		return report_failure(RESCUE_FAILED);
	/* meshd writes the roster, so it is unsafe to parse as root. Without it, no relay is admitted. */
	if (rescue.is_at_home)
		(void)ingress_relays_read(paths, &rescue.roster);
	return serve(&rescue);
}
