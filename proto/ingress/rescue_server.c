/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/ingress/rescue_server.h"

#include <stdlib.h>
#include <strings.h>

#include <sodium.h>

#include "proto/ingress/turns.h"
#include "proto/smtp/relay_session.h"
#include "proto/util/buffer.h"
#include "proto/util/sorted.h"

enum { CHUNK_SIZE = 4096, UP_WINDOWS_MAX = 2 };

_Static_assert((int)RESCUE_DIGEST_SIZE == (int)SORTED_KEY_SIZE, "digests are sorted with by_key()");

/* Never change this text: rescue_server_has_deferred() matches it in the relays' queue reports. */
#define DEFERRAL "451 4.3.2 Kept in the queue during meshctl rescue"

struct rescue_server_relay {
	uint8_t key[KEY_SIZE];
	unsigned up_windows;  /* number of periods in which we reported the home as up */
	bool is_reporting_up; /* no 421 has ended the current period yet */
	int64_t up_until_ms;  /* end of the current period */
	size_t spooled_bytes; /* total across this relay's sessions */
};

struct rescue_server_session {
	struct rescue_server *server;
	struct relay_session base;
	struct rescue_copy copy; /* message in the current transaction */
	struct buffer spool;     /* message content */
	bool is_too_large;       /* part of the content was dropped */
};

/* --- Digests --- */

static bool has_digest(const struct rescue_server *server, const struct rescue_digest *digest)
{
	return sorted_find(server->digests, server->digest_count, sizeof *digest, digest, by_key) != NULL;
}

void rescue_server_add_digest(struct rescue_server *server, const struct rescue_digest *digest)
{
	sorted_get_or_insert(&server->digests, &server->digest_count, sizeof *digest, digest->bytes);
}

/* Hashes `text`, including its NUL as a field separator. */
static void hash_text(crypto_generichash_state *state, const char *text)
{
	crypto_generichash_update(state, (const uint8_t *)text, strlen(text) + 1);
}

static void begin_digest(
        crypto_generichash_state *state, const struct rescue_server_session *session, const char *kind)
{
	crypto_generichash_init(state, NULL, 0, RESCUE_DIGEST_SIZE);
	hash_text(state, kind);
	crypto_generichash_update(state, session->copy.relay, KEY_SIZE);
	hash_text(state, session->base.smtp.envelope.sender);
}

/* Returns the current recipient's digest. Queue IDs are reused, so it also covers the sender and client. */
static struct rescue_digest recipient_digest(const struct rescue_server_session *session)
{
	const struct envelope *envelope = &session->base.smtp.envelope;
	crypto_generichash_state state;
	struct rescue_digest digest;

	begin_digest(&state, session, "recipient");
	hash_text(&state, envelope->origin.queue_id);
	hash_text(&state, envelope->recipient);
	crypto_generichash_update(&state, envelope->origin.address.bytes, envelope->origin.address.length);
	crypto_generichash_final(&state, digest.bytes, RESCUE_DIGEST_SIZE);
	return digest;
}

static struct rescue_digest message_digest(const struct rescue_server_session *session)
{
	const struct rescue_copy *copy = &session->copy;
	crypto_generichash_state state;
	struct rescue_digest digest;

	begin_digest(&state, session, "message");
	for (unsigned i = 0; i < copy->recipient_count; i++)
		hash_text(&state, copy->recipients[i].text);
	hash_text(&state, "");
	crypto_generichash_update(&state, copy->content.data, copy->content.length);
	crypto_generichash_final(&state, digest.bytes, RESCUE_DIGEST_SIZE);
	return digest;
}

/* --- The spool --- */

static struct rescue_server_relay *relay_of(const struct rescue_server_session *session)
{
	struct rescue_server *server = session->server;

	return sorted_get_or_insert(
	        &server->relays, &server->relay_count, sizeof *server->relays, session->copy.relay);
}

static void clear_spool(struct rescue_server_session *session)
{
	relay_of(session)->spooled_bytes -= session->spool.length;
	buffer_fini(&session->spool);
	session->spool = (struct buffer){.max = SIZE_MAX};
	session->is_too_large = false;
}

static void spool(struct rescue_server_session *session, struct bytes data)
{
	struct rescue_server_relay *relay = relay_of(session);

	session->is_too_large |= session->spool.length + data.length > COPY_SIZE_MAX ||
	                         relay->spooled_bytes + data.length > RESCUE_SERVER_SPOOL_MAX;
	if (session->is_too_large)
		return;
	buffer_append(&session->spool, data.data, data.length);
	relay->spooled_bytes += data.length;
}

/* --- Decisions --- */

/* Possible replies to a command; none is 5xx. The message itself is always deferred. */
enum decision {
	PROCEED,     /* 250, or 354 to DATA */
	DEFER,       /* 451 */
	REPORT_DOWN, /* 421: the relay queues a live message and immediately retries it */
};

/*
 * Answers a relay's health probe. A relay flushes its queue when it sees the home recover, so we first reply
 * 250. If the relay already considered the home up, that is not a recovery, so we follow with one 421 and a
 * second period of 250s. From then on we report the home as down, so that the relay flushes again when it
 * really comes back.
 */
static enum decision decide_on_probe(struct rescue_server_relay *relay, int64_t now_ms)
{
	if (relay->is_reporting_up) {
		relay->is_reporting_up = now_ms < relay->up_until_ms;
	} else if (relay->up_windows < UP_WINDOWS_MAX) {
		relay->up_windows++;
		relay->is_reporting_up = true;
		relay->up_until_ms = now_ms + RESCUE_UP_WINDOW_MS;
	}
	return relay->is_reporting_up ? PROCEED : REPORT_DOWN;
}

/* Returns true if `recipient` is `wanted`, or that address with an extension. Ignores case. */
static bool is_wanted(const char *wanted, const char *recipient)
{
	const char *domain = strrchr(wanted, '@');
	size_t length = domain != NULL ? (size_t)(domain - wanted) : 0;

	if (domain == NULL || strncasecmp(wanted, recipient, length) != 0)
		return false;
	return (recipient[length] == '@' || recipient[length] == '+') &&
	       strcasecmp(strrchr(recipient, '@'), domain) == 0;
}

static enum decision decide_on_recipient(struct rescue_server_session *session)
{
	const struct envelope *envelope = &session->base.smtp.envelope;
	const char *wanted = session->server->only_recipient;
	struct rescue_digest digest = recipient_digest(session);
	struct rescue_copy *copy = &session->copy;

	/* Relays pipeline DATA even if all recipients are deferred; don't count that as an error. */
	session->base.errors = 0;
	if (envelope->origin.is_live)
		return REPORT_DOWN;
	if ((wanted != NULL && !is_wanted(wanted, envelope->recipient)) ||
	        has_digest(session->server, &digest))
		return DEFER;
	if (session->base.smtp.recipient_count == 0) {
		copy->recipient_count = 0;
		copy->digest_count = 1;
	}
	memcpy(copy->recipients[copy->recipient_count++].text, envelope->recipient, MAILBOX_SIZE);
	if (envelope->origin.queue_id[0] != '\0')
		copy->digests[copy->digest_count++] = digest;
	return PROCEED;
}

static enum decision decide_on_data(const struct rescue_server_session *session)
{
	if (session->base.smtp.envelope.origin.is_live)
		return REPORT_DOWN;
	return session->base.is_canary ? DEFER : PROCEED;
}

static void answer_command(struct relay_session *base, enum decision decision)
{
	INVARIANT(base->request != REQUEST_DELIVERY);
	if (decision == DEFER)
		relay_session_forward_reply(base, DEFERRAL);
	else
		relay_session_answer(base, decision == PROCEED ? ANSWER_OK : ANSWER_SERVER_DOWN);
}

/* Returns the message just received, or NULL if it is incomplete or was already copied. */
static const struct rescue_copy *finish_copy(struct rescue_server_session *session)
{
	struct rescue_copy *copy = &session->copy;
	bool is_new;

	if (session->is_too_large)
		return NULL;
	memcpy(copy->sender.text, session->base.smtp.envelope.sender, MAILBOX_SIZE);
	copy->content = buffer_bytes(&session->spool);
	copy->digests[0] = message_digest(session);
	is_new = !has_digest(session->server, &copy->digests[0]);
	for (unsigned i = 0; i < copy->digest_count; i++)
		rescue_server_add_digest(session->server, &copy->digests[i]);
	return is_new ? copy : NULL;
}

/* --- Sessions --- */

static void feed(struct rescue_server_session *session, struct bytes *input)
{
	size_t offered = input->length < CHUNK_SIZE ? input->length : CHUNK_SIZE;
	struct bytes chunk = bytes_of(input->data, offered);
	uint8_t data[CHUNK_SIZE + 1];
	size_t length = relay_session_feed(&session->base, session->server->settings, &chunk, data);

	*input = bytes_of(chunk.data, input->length - (offered - chunk.length));
	spool(session, bytes_of(data, length));
}

void rescue_server_end_step(struct rescue_server_session *session)
{
	if (session->base.smtp.state != SMTP_IN_DATA)
		clear_spool(session);
}

struct rescue_server_step rescue_server_step(
        struct rescue_server_session *session, int64_t now_ms, struct bytes *input)
{
	struct relay_session *base = &session->base;
	struct rescue_server_step step = {.reply = NULL};

	rescue_server_end_step(session);
	if (base->smtp.output == NULL)
		feed(session, input);
	switch (base->request) {
	case REQUEST_HEALTH:
		answer_command(base, decide_on_probe(relay_of(session), now_ms));
		break;
	case REQUEST_RECIPIENT:
		answer_command(base, decide_on_recipient(session));
		break;
	case REQUEST_SPOOL:
		answer_command(base, decide_on_data(session));
		break;
	case REQUEST_DELIVERY:
		step.copy = finish_copy(session);
		relay_session_forward_reply(base, DEFERRAL);
		break;
	case REQUEST_NONE:
		if (base->smtp.envelope.domain[0] != '\0' &&
		        !settings_claims(session->server->settings, base->smtp.envelope.domain)) {
			step.skipped = base->smtp.envelope.recipient;
			base->smtp.envelope.domain[0] = '\0'; /* report this recipient only once */
			base->errors = 0;                     /* as in decide_on_recipient() */
			base->smtp.output = DEFERRAL "\r\n";  /* so that status won't blame the mail server */
		}
		break;
	}
	step.reply = base->smtp.output;
	step.is_closed = base->smtp.state == SMTP_CLOSED;
	base->smtp.output = NULL;
	return step;
}

bool rescue_server_needs_turn(const struct rescue_server_session *session)
{
	return turns_apply_to_upload(&session->base, session->spool.length);
}

struct rescue_server_session *rescue_server_open(struct rescue_server *server, const uint8_t relay[KEY_SIZE])
{
	struct rescue_server_session *session = allocate(1, sizeof *session);

	session->server = server;
	memcpy(session->copy.relay, relay, KEY_SIZE);
	relay_session_init(&session->base);
	session->base.is_rescue = true;
	return session;
}

void rescue_server_close(struct rescue_server_session *session)
{
	if (session != NULL)
		clear_spool(session);
	free(session);
}

const struct friend *rescue_server_find_friend(const struct settings *settings, const struct address *source)
{
	for (unsigned i = 0; i < settings->friend_count; i++) {
		const struct friend *friend = &settings->friends[i];

		if (address_compare(&friend->endpoint.address, source) == 0 &&
		        settings_blocked(settings, friend->key) == NULL)
			return friend;
	}
	return NULL;
}

bool rescue_server_has_deferred(const struct queue_stats *queued)
{
	return queued->deferral == DEFERRAL_REPLY && strcmp(queued->reason.text, DEFERRAL) == 0;
}
