/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/smtp/exchange.h"

#include <inttypes.h>
#include <stdio.h>

#include "proto/util/alloc.h"

enum {
	SMTP_READY = 220,
	SMTP_SEND_DATA = 354,
	SMTP_CLOSING = 421,
};

static bool is_unverified(const struct exchange *exchange)
{
	return exchange->plan.needs_tls && !exchange->is_tls_ready;
}

/* Returns true while replaying recipients that the server accepted on an earlier connection. */
static bool is_replaying(const struct exchange *exchange)
{
	return exchange->recipient_count < exchange->plan.accepted_count;
}

/*
 * Returns true if the reply means that the recipient does not exist. Exim sends no enhanced status codes, so
 * as an exception we match the reply text from its default Debian and upstream configurations.
 */
static bool reports_unknown_user(const struct smtp_reply *reply)
{
	if (reply->has_enhanced_code)
		return reply->subject == SMTP_SUBJECT_ADDRESSING && reply->detail == 1;
	return strcmp(reply->text, "550 Unrouteable address") == 0 ||
	       strcmp(reply->text, "550 Unknown user") == 0;
}

static bool reports_full_mailbox(const struct smtp_reply *reply)
{
	return reply->has_enhanced_code && reply->subject == SMTP_SUBJECT_MAILBOX && reply->detail == 2;
}

/*
 * Returns true if the reply denies relaying. The codes are the same as for other policy rejections, so we
 * match the text used by Postfix, Exim, Sendmail, Courier and chasquid.
 */
static bool denies_relay(const struct smtp_reply *reply)
{
	static const char *const texts[] = {
	        "Relay access denied", "relay not permitted", "Relaying denied", "Relay not allowed"};

	for (size_t i = 0; i < ARRAY_COUNT(texts); i++) {
		if (reply->code >= 400 && strstr(reply->text, texts[i]) != NULL)
			return true;
	}
	return false;
}

/*
 * Returns true for a permanent failure of the server itself: 5.3.0, 5.3.5 (RFC 3463), or 554 5.0.0. Filters
 * use 5.7.x or no enhanced code, except that Sendmail's access rules reply 550 5.0.0 or 553 5.3.0 before
 * DATA.
 */
static bool reports_server_error(const struct smtp_reply *reply, enum exchange_step step)
{
	if (reply->code < 500 || !reply->has_enhanced_code)
		return false;
	if (reply->subject == SMTP_SUBJECT_SYSTEM && (reply->detail == 0 || reply->detail == 5))
		return reply->code == 554 || step >= STEP_DATA;
	return reply->code == 554 && reply->subject == 0 && reply->detail == 0;
}

/* Returns true for Stalwart's 452 4.4.5 at RCPT. At MAIL, Sendmail uses that code for a full disk. */
static bool reports_rate_limit(const struct smtp_reply *reply, enum exchange_step step)
{
	return step == STEP_RCPT && reply->code == 452 && reply->has_enhanced_code &&
	       reply->subject == SMTP_SUBJECT_NETWORK && reply->detail == 5;
}

bool exchange_probe_has_passed(const struct exchange_result *probe)
{
	return probe->code / 100 == 2 || probe->is_rate_limited;
}

bool exchange_reply_blames_recipient(const struct smtp_reply *reply)
{
	return reports_unknown_user(reply) || denies_relay(reply);
}

/* Ends the exchange without setting a result code. The text of the last reply is kept as the explanation. */
static enum exchange_action finish_without_reply(struct exchange *exchange)
{
	memcpy(exchange->result.text, exchange->reply.text, sizeof exchange->result.text);
	return ACTION_DONE;
}

/*
 * Ends the exchange, with the last reply as its result if that is 4xx or 5xx, or a 2xx to the final step. If
 * TLS is required and the server is not yet verified, the result code stays 0.
 */
static enum exchange_action finish(struct exchange *exchange)
{
	const struct smtp_reply *reply = &exchange->reply;
	struct exchange_result *result = &exchange->result;
	bool is_last_step = exchange->plan.is_greeting_only ||
	                    result->step == (exchange->plan.has_message ? STEP_MESSAGE : STEP_RCPT);
	bool is_negative = reply->code >= 400, is_complete = is_last_step && reply->code / 100 == 2;

	if (!is_unverified(exchange) && !is_replaying(exchange) && (is_negative || is_complete)) {
		result->code = reply->code;
		result->is_unknown_user = reports_unknown_user(reply);
		result->is_mailbox_full = is_negative && reports_full_mailbox(reply);
		result->is_relay_denied = denies_relay(reply);
		result->is_server_error = reports_server_error(reply, result->step);
		result->is_rate_limited = reports_rate_limit(reply, result->step);
	}
	return finish_without_reply(exchange);
}

static enum exchange_action send_command(
        struct exchange *exchange, enum exchange_step step, const char *verb, const char *argument)
{
	snprintf(exchange->line, sizeof exchange->line, "%s%s\r\n", verb, argument);
	exchange->result.step = step;
	return ACTION_SEND_COMMAND;
}

static enum exchange_action send_mail(struct exchange *exchange)
{
	const struct envelope *envelope = &exchange->plan.envelope;
	char size[sizeof " SIZE=18446744073709551615"] = "", argument[MAILBOX_SIZE + 64];

	if (exchange->offers_size && envelope->size > 0)
		snprintf(size, sizeof size, " SIZE=%" PRIu64, envelope->size);
	snprintf(argument, sizeof argument, "<%s>%s%s%s", envelope->sender, size,
	        envelope->is_8bit && exchange->offers_8bitmime ? " BODY=8BITMIME" : "",
	        envelope->is_utf8 && exchange->offers_smtputf8 ? " SMTPUTF8" : "");
	return send_command(exchange, STEP_MAIL, "MAIL FROM:", argument);
}

/* Sends the next RCPT, or DATA. */
static enum exchange_action send_next(struct exchange *exchange)
{
	const struct exchange_plan *plan = &exchange->plan;
	char path[MAILBOX_SIZE + 2];

	if (!is_replaying(exchange) && plan->has_message)
		return send_command(exchange, STEP_DATA, "DATA", "");
	snprintf(path, sizeof path, "<%s>",
	        is_replaying(exchange) ? plan->accepted[exchange->recipient_count].text
	                               : plan->envelope.recipient);
	return send_command(exchange, STEP_RCPT, "RCPT TO:", path);
}

static enum exchange_action on_rcpt_reply(struct exchange *exchange)
{
	bool is_positive = exchange->reply.code / 100 == 2;
	enum exchange_action action = is_positive && is_replaying(exchange) ? ACTION_READ : finish(exchange);

	exchange->recipient_count += is_positive;
	return action == ACTION_DONE ? action : send_next(exchange);
}

static enum exchange_action on_ehlo_reply(struct exchange *exchange)
{
	const struct smtp_reply *reply = &exchange->reply;

	if (reply->code / 100 == 5 && !exchange->plan.needs_tls)
		return send_command(exchange, STEP_HELO, "HELO ", exchange->plan.helo);
	if (reply->code / 100 != 2)
		return finish(exchange);
	exchange->offers_8bitmime = reply->offers_8bitmime;
	exchange->offers_smtputf8 = reply->offers_smtputf8;
	exchange->offers_size = reply->offers_size;
	exchange->offers_pipelining = reply->offers_pipelining;
	exchange->result.size_limit = reply->size_limit;
	if (!exchange->is_tls_ready &&
	        (exchange->plan.needs_tls || (exchange->plan.wants_tls && reply->offers_starttls)))
		return send_command(exchange, STEP_STARTTLS, "STARTTLS", "");
	return send_mail(exchange);
}

static enum exchange_action on_reply(struct exchange *exchange)
{
	unsigned code = exchange->reply.code;
	bool is_positive = code / 100 == 2;

	switch (exchange->result.step) {
	case STEP_GREETING:
		if (!is_positive || exchange->plan.is_greeting_only)
			break;
		return send_command(exchange, STEP_EHLO, "EHLO ", exchange->plan.helo);
	case STEP_EHLO:
		return on_ehlo_reply(exchange);
	case STEP_HELO:
		return is_positive ? send_mail(exchange) : finish(exchange);
	case STEP_STARTTLS:
		if (code == SMTP_READY)
			return ACTION_START_TLS;
		return exchange->plan.needs_tls ? finish(exchange) : send_mail(exchange);
	case STEP_MAIL:
		return is_positive ? send_next(exchange) : finish(exchange);
	case STEP_RCPT:
		return on_rcpt_reply(exchange);
	case STEP_DATA:
		if (code != SMTP_SEND_DATA)
			break;
		exchange->result.step = STEP_MESSAGE;
		return ACTION_SEND_MESSAGE;
	case STEP_MESSAGE:
		break;
	}
	return finish(exchange);
}

void exchange_init(struct exchange *exchange, const struct exchange_plan *plan)
{
	*exchange = (struct exchange){.plan = *plan, .result.step = STEP_GREETING};
}

bool exchange_can_continue(const struct exchange *exchange)
{
	const struct exchange_result *result = &exchange->result;

	return result->step == STEP_RCPT && result->code != 0 && result->code != SMTP_CLOSING;
}

enum exchange_action exchange_continue(struct exchange *exchange, const struct exchange_plan *plan)
{
	exchange->plan = *plan;
	exchange->result = (struct exchange_result){
	        .used_fallback = exchange->result.used_fallback, .local_path = exchange->result.local_path};
	return send_next(exchange);
}

enum exchange_action exchange_restart(struct exchange *exchange, const struct exchange_plan *plan)
{
	exchange->plan = *plan;
	exchange->result = (struct exchange_result){.code = 0};
	exchange->recipient_count = 0;
	return send_mail(exchange);
}

void exchange_write(struct exchange *exchange, const struct command_group *group, struct buffer *out)
{
	enum exchange_step step = exchange->result.step;

	if (exchange->sent_ahead > 0) {
		exchange->sent_ahead--;
		return;
	}
	buffer_append_texts(out, exchange->line);
	if (!exchange->offers_pipelining || (step != STEP_MAIL && step != STEP_RCPT))
		return;
	for (unsigned i = step == STEP_MAIL ? 0 : 1; i < group->count; i++) {
		buffer_append_texts(out, "RCPT TO:<", group->recipients[i].text, ">\r\n");
		exchange->sent_ahead++;
	}
	if (group->has_data) {
		buffer_append_texts(out, "DATA\r\n");
		exchange->sent_ahead++;
	}
}

enum exchange_action exchange_read(struct exchange *exchange, struct bytes *input)
{
	enum smtp_line kind = reply_read(&exchange->reader, input, &exchange->reply);
	enum exchange_action action;

	if (kind == SMTP_LINE_MORE)
		return ACTION_READ;
	if (exchange->sent_ahead == 0)
		input->length = 0; /* also prevents plaintext injection after STARTTLS (RFC 3207 6) */
	action = kind == SMTP_LINE_LAST ? on_reply(exchange) : finish_without_reply(exchange);
	exchange->reply = (struct smtp_reply){.code = 0};
	return action;
}

enum exchange_action exchange_feed(struct exchange *exchange, struct bytes input)
{
	return exchange_read(exchange, &input);
}

enum exchange_action exchange_tls_ready(struct exchange *exchange)
{
	exchange->is_tls_ready = true;
	return send_command(exchange, STEP_EHLO, "EHLO ", exchange->plan.helo);
}

struct reason exchange_reason(const struct exchange_result *result)
{
	return result->failure != FAILURE_NONE ? failure_reason(result->failure) : text_reason(result->text);
}
