/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "agent/ingress/outbound/exit_link.h"

#include <errno.h>
#include <stdlib.h>
#include <time.h>

#include <sodium.h>

#include "agent/ingress/outbound/exit_cache.h"
#include "agent/ingress/stream.h"
#include "agent/ingress/upstream/transparent.h"
#include "agent/net/sockaddr.h"
#include "agent/net/tls.h"
#include "proto/outbound/exit_batch.h"
#include "proto/util/alloc.h"
#include "proto/util/assert.h"

/* Shorter than the mail server's timeouts (RFC 5321 4.5.3.2), so that it receives our deferral reason. */
enum {
	STEP_TIMEOUT_MS = 5000,        /* for each step up to MAIL, while another exit is left to try */
	LONG_STEP_TIMEOUT_MS = 15000,  /* for the last exit, and for RCPT, where an exit may test port 25 */
	TRANSFER_TIMEOUT_MS = 100000,  /* per reply or write, once an exit has accepted a recipient */
	FINAL_DOT_TIMEOUT_MS = 240000, /* giving up here may cause a duplicate */
	READS_PER_TURN = 16,           /* before yielding to other connections */
};

enum phase {
	PHASE_IDLE, /* waiting for the next request or write */
	PHASE_CONNECTING,
	PHASE_HANDSHAKE,
	PHASE_DIALOGUE,
	PHASE_WRITING, /* sending message data */
};

struct exit_link {
	struct ingress *ingress;
	exit_link_fn *callback;
	void *context;
	uv_timer_t start_timer;
	enum submission_request request;
	struct exchange_plan plan;
	struct exit_batch batch;

	struct exit_list exits; /* in the order to try for this batch */
	unsigned tried;
	struct exit_answer answer; /* best answer so far to the batch's last entry */
	bool has_exit;             /* an exit accepted a recipient and now owns the transaction */
	bool is_lost;              /* no usable exit: fail the rest of the transaction with `answer` */

	struct stream *stream;
	bool is_cached; /* `stream` has carried an earlier message */
	enum phase phase;
	struct exchange exchange;
	struct data_encoder encoder;
	struct buffer commands;
	struct bytes pending; /* unsent output; flushed before the next step */
	struct bytes unread;  /* replies to pipelined commands, in `buffer` */
	uint8_t buffer[2 * EXIT_CHUNK_MAX];
};

static void on_stream(void *owner, bool has_timed_out);
static bool perform_action(struct exit_link *link, enum exchange_action action);

/* --- Results --- */

/* Closes the connection, sending QUIT first if the exit expects a command. Does not wait for the reply. */
static void disconnect(struct exit_link *link)
{
	struct bytes quit = text_bytes("QUIT\r\n");

	if (link->stream != NULL && link->exchange.result.code != 0)
		(void)stream_write(link->stream, &quit);
	stream_close(link->stream);
	link->stream = NULL;
	link->pending.length = link->unread.length = 0;
}

static void report(struct exit_link *link)
{
	link->phase = PHASE_IDLE;
	if (link->stream != NULL)
		stream_set_timeout(link->stream, 0);
	link->callback(link->context);
}

static const struct exit *current_exit(const struct exit_link *link)
{
	return &link->exits.list[link->tried - 1];
}

/* Gives `answer` to the whole batch, replacing any earlier ones. */
static void answer_all(struct exit_link *link, struct exit_answer answer)
{
	link->batch.position = 0;
	link->answer = exit_batch_settle(&link->batch, &answer, true);
}

/* Ends the current exit's turn with the exchange result. Disconnects unless the session can continue. */
static void record_result(struct exit_link *link)
{
	const struct exchange_result *result = &link->exchange.result;
	const struct exit_answer last = {.exit = *current_exit(link), .result = *result};

	if (link->is_cached && !link->has_exit) {
		/* The exit may have restarted or reloaded, so only a new connection gives its answer. */
		disconnect(link);
		link->tried--;
		return;
	}
	exits_record_reply(&link->ingress->status.smarthost, current_exit(link)->key, result, time(NULL));
	link->answer = exit_batch_settle(&link->batch, &last, link->has_exit || link->tried == 1);
	if (link->has_exit && exchange_can_continue(&link->exchange))
		return;
	if (exit_has_taken_message(result)) {
		exit_cache_put(link->ingress, current_exit(link), link->stream, &link->exchange);
		link->stream = NULL;
	}
	disconnect(link);
	link->is_lost = link->has_exit;
}

static void record_failure(struct exit_link *link, struct reason reason)
{
	struct exchange_result *result = &link->exchange.result;

	*result = (struct exchange_result){.step = result->step, .failure = reason.failure};
	memcpy(result->text, reason.text, sizeof reason.text);
	record_result(link);
}

/* --- Trying the exits --- */

/*
 * Returns true if a responsive exit may be checking recipients. Postfix holds back its reply to a pipelined
 * MAIL until it has checked them all, or for 10 s. A cached connection is more likely dead, and a slow exit
 * gets its time on the new connection that follows.
 */
static bool is_checking_recipients(const struct exit_link *link)
{
	const struct exchange *exchange = &link->exchange;

	if (exchange->result.step == STEP_MAIL)
		return exchange->offers_pipelining && !link->is_cached;
	return exchange->result.step == STEP_RCPT;
}

static void restart_timeout(struct exit_link *link)
{
	uint64_t timeout_ms = STEP_TIMEOUT_MS;

	if (link->request == SUBMIT_END)
		timeout_ms = FINAL_DOT_TIMEOUT_MS;
	else if (link->has_exit)
		timeout_ms = TRANSFER_TIMEOUT_MS;
	else if (is_checking_recipients(link) || (link->tried == link->exits.count && !link->is_cached))
		timeout_ms = LONG_STEP_TIMEOUT_MS;
	stream_set_timeout(link->stream, timeout_ms);
}

/* Returns the plan for the batch's current entry. */
static const struct exchange_plan *current_plan(struct exit_link *link)
{
	const struct exit_batch *batch = &link->batch;

	if (link->request == SUBMIT_RECIPIENT)
		memcpy(link->plan.envelope.recipient, batch->group.recipients[batch->position].text,
		        MAILBOX_SIZE);
	return &link->plan;
}

/* Starts connecting to the current exit. Returns false on immediate failure. */
static bool open_connection(struct exit_link *link)
{
	const struct address *own = &link->ingress->settings->vpn.address;
	const struct address *address = &current_exit(link)->address;
	const struct address any = {.length = 0};
	int fd;

	exchange_init(&link->exchange, current_plan(link));
	fd = plain_connect(own->length == address->length ? own : &any, address, RELAY_OUTBOUND_PORT);
	if (fd < 0) {
		record_failure(link, sockaddr_error(errno));
		return false;
	}
	link->stream = stream_open(&link->ingress->loop, fd, on_stream, link);
	link->phase = PHASE_CONNECTING;
	restart_timeout(link);
	stream_wait_writable(link->stream);
	return true;
}

/* Starts the transaction at the next exit, or repeats it where a cached connection has just failed. */
static bool connect_next(struct exit_link *link)
{
	bool has_cached_failed = link->is_cached;

	link->tried++;
	link->batch.position = 0;
	if (!has_cached_failed)
		link->stream = exit_cache_take(link->ingress, current_exit(link), &link->exchange);
	link->is_cached = link->stream != NULL;
	if (!link->is_cached)
		return open_connection(link);
	stream_set_owner(link->stream, on_stream, link);
	stream_wait_writable(link->stream);
	return perform_action(link, exchange_restart(&link->exchange, current_plan(link)));
}

/* Tries the next exit if needed; otherwise reports the answers. */
static void proceed(struct exit_link *link)
{
	while (!link->has_exit && link->tried < link->exits.count) {
		if (connect_next(link))
			return;
	}
	/* If no exit replied, fail later recipients immediately instead of timing out again. */
	link->is_lost |= link->answer.result.code == 0;
	report(link);
}

static void try_exits(struct exit_link *link)
{
	struct ingress *ingress = link->ingress;
	uint8_t seed[RNG_SEED_SIZE];
	struct rng rng;

	randombytes_buf(seed, sizeof seed);
	rng_init(&rng, seed);
	link->exits = exits_list(ingress->settings, &ingress->roster);
	exits_shuffle(&link->exits, &ingress->status.smarthost, time(NULL), &rng);
	link->tried = 0;
	answer_all(link, (struct exit_answer){
	                         .are_all_skipped = link->exits.count == 0 && link->exits.skipped_count > 0});
	proceed(link);
}

/* --- SMTP dialog. Each step returns true if the next can run immediately --- */

static bool fail(struct exit_link *link, struct reason reason)
{
	bool was_writing = link->phase == PHASE_WRITING;

	record_failure(link, reason);
	if (was_writing)
		report(link);
	else
		proceed(link);
	return false;
}

static void send_command(struct exit_link *link)
{
	link->commands.length = 0;
	exchange_write(&link->exchange, &link->batch.group, &link->commands);
	link->pending = buffer_bytes(&link->commands);
	link->phase = PHASE_DIALOGUE;
}

/* Moves on to the batch's next recipient. Returns false if the current exit's turn is over. */
static bool continue_batch(struct exit_link *link)
{
	struct exchange *exchange = &link->exchange;

	link->has_exit |= exit_reply_code(&exchange->result) == EXIT_ACCEPTED;
	if (!exchange_can_continue(exchange) || !exit_batch_advance(&link->batch, &exchange->result))
		return false;
	exchange_continue(exchange, current_plan(link));
	send_command(link);
	return true;
}

static bool perform_action(struct exit_link *link, enum exchange_action action)
{
	switch (action) {
	case ACTION_READ:
		return true;
	case ACTION_SEND_COMMAND:
		send_command(link);
		break;
	case ACTION_START_TLS:
		stream_start_tls(link->stream, SSL_new(link->ingress->smarthost.tls));
		SSL_set_connect_state(stream_tls(link->stream));
		link->phase = PHASE_HANDSHAKE;
		break;
	case ACTION_SEND_MESSAGE:
		stream_set_cork(link->stream, true); /* full segments fit more into the congestion window */
		link->answer.result = (struct exchange_result){.step = STEP_DATA, .code = EXIT_ACCEPTED};
		answer_all(link, link->answer);
		report(link);
		return false;
	case ACTION_DONE:
		if (continue_batch(link))
			break;
		record_result(link);
		proceed(link);
		return false;
	}
	restart_timeout(link);
	return true;
}

static bool step_connect(struct exit_link *link)
{
	int error = stream_connect_error(link->stream);

	if (error != 0)
		return fail(link, sockaddr_error(error));
	link->phase = PHASE_DIALOGUE;
	return true;
}

static bool step_handshake(struct exit_link *link)
{
	int result = stream_handshake(link->stream);
	uint8_t pin[PIN_SIZE];

	if (result == STREAM_AGAIN)
		return false;
	if (result == STREAM_FAILED)
		return fail(link, failure_reason(FAILURE_TLS_FAILED));
	if (!tls_pin_of(SSL_get0_peer_certificate(stream_tls(link->stream)), pin) ||
	        memcmp(pin, current_exit(link)->pin, PIN_SIZE) != 0)
		return fail(link, failure_reason(FAILURE_WRONG_TLS_KEY));
	return perform_action(link, exchange_tls_ready(&link->exchange));
}

/* Writes pending output, then reads the reply if the output was a command. */
static bool step_transfer(struct exit_link *link)
{
	int result = stream_write(link->stream, &link->pending);

	if (result == 0 && link->phase == PHASE_WRITING) {
		report(link);
		return false;
	}
	if (result == 0 && link->request == SUBMIT_END)
		stream_set_cork(link->stream, false);
	if (result == 0 && link->unread.length == 0)
		result = stream_read(link->stream, link->buffer, sizeof link->buffer);
	if (result == STREAM_AGAIN)
		return false;
	if (result == STREAM_FAILED)
		return fail(link, failure_reason(FAILURE_CLOSED));
	if (result > 0)
		link->unread = bytes_of(link->buffer, (size_t)result);
	return perform_action(link, exchange_read(&link->exchange, &link->unread));
}

static bool step(struct exit_link *link)
{
	if (link->phase == PHASE_CONNECTING)
		return step_connect(link);
	if (link->phase == PHASE_HANDSHAKE)
		return step_handshake(link);
	return link->phase != PHASE_IDLE && step_transfer(link);
}

static void on_stream(void *owner, bool has_timed_out)
{
	struct exit_link *link = owner;

	if (has_timed_out) {
		fail(link,
		        failure_reason(link->phase == PHASE_CONNECTING ? FAILURE_TIMEOUT : FAILURE_SILENT));
		return;
	}
	for (unsigned i = 0; i < READS_PER_TURN; i++) {
		if (!step(link))
			return;
	}
	stream_wait_writable(link->stream);
}

/* --- Public interface --- */

/*
 * Withholds the final dot from an exit that was dropped or skipped during the transaction. It may have
 * reported that it has drained, and would then send the message without an SPF pass.
 */
static void abandon_if_exit_is_dropped(struct exit_link *link)
{
	struct ingress *ingress = link->ingress;

	ingress->reload(ingress);
	const struct exit_list exits = exits_list(ingress->settings, &ingress->roster);

	if (!exits_include(&exits, current_exit(link)->key))
		record_failure(link, text_reason("no longer in use"));
}

static void on_start(uv_timer_t *timer)
{
	struct exit_link *link = timer->data;

	if (link->request == SUBMIT_END && !link->is_lost)
		abandon_if_exit_is_dropped(link);
	if (link->is_lost) {
		link->answer.result.code = 0; /* do not reuse another recipient's rejection */
		answer_all(link, link->answer);
		report(link);
		return;
	}
	if (!link->has_exit) {
		try_exits(link);
		return;
	}
	if (link->request == SUBMIT_END) {
		link->pending = data_encode_end(&link->encoder);
		link->phase = PHASE_DIALOGUE;
		restart_timeout(link);
	} else {
		perform_action(link, exchange_continue(&link->exchange, &link->plan));
	}
	stream_wait_writable(link->stream);
}

struct exit_link *exit_link_open(struct ingress *ingress, exit_link_fn *callback, void *context)
{
	struct exit_link *link = allocate(1, sizeof *link);

	link->ingress = ingress;
	link->callback = callback;
	link->context = context;
	link->plan = (struct exchange_plan){.helo = EXIT_HELO_NAME, .needs_tls = true};
	link->commands.max = SIZE_MAX;
	uv_timer_init(&ingress->loop, &link->start_timer);
	link->start_timer.data = link;
	return link;
}

void exit_link_request(struct exit_link *link, enum submission_request request,
        const struct envelope *envelope, struct command_group group)
{
	INVARIANT(link->phase == PHASE_IDLE && (request == SUBMIT_RECIPIENT || link->has_exit));
	exit_batch_reset(&link->batch, group);
	link->request = request;
	link->plan.envelope = *envelope;
	link->plan.has_message = request != SUBMIT_RECIPIENT;
	uv_timer_start(&link->start_timer, on_start, 0, 0);
}

const struct exit_answer *exit_link_take_answer(struct exit_link *link)
{
	return exit_batch_take(&link->batch);
}

bool exit_link_write(struct exit_link *link, struct bytes chunk)
{
	int result;

	INVARIANT(link->phase == PHASE_IDLE && chunk.length <= EXIT_CHUNK_MAX);
	if (link->is_lost)
		return true;
	link->pending = bytes_of(link->buffer, data_encode(&link->encoder, chunk, link->buffer));
	result = stream_write(link->stream, &link->pending);
	if (result == STREAM_FAILED)
		record_failure(link, failure_reason(FAILURE_CLOSED));
	if (result != STREAM_AGAIN)
		return true;
	link->phase = PHASE_WRITING;
	restart_timeout(link);
	return false;
}

static void on_timer_closed(uv_handle_t *handle)
{
	free(handle->data);
}

void exit_link_close(struct exit_link *link)
{
	if (link == NULL)
		return;
	disconnect(link);
	exit_batch_fini(&link->batch);
	buffer_fini(&link->commands);
	uv_close((uv_handle_t *)&link->start_timer, on_timer_closed);
}
