/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "cli/commands/trace_log_line.h"

#include <stdio.h>
#include <string.h>

#include "cli/render/fields.h"
#include "proto/util/alloc.h"
#include "proto/wire/queued_message.h"

enum { POSTFIX_TEXT_MAX = 2000 }; /* Postfix silently cuts what follows "PROGRAM[PID]: " to this length */

/* --- Fields --- */

/* Returns what follows `prefix` at the start of `text`, or NULL if `text` is NULL or lacks it. */
static char *after(char *text, const char *prefix)
{
	return text != nullptr && strncmp(text, prefix, strlen(prefix)) == 0 ? text + strlen(prefix)
	                                                                     : nullptr;
}

/* Terminates `text` at the first `separator` and returns what follows. Returns NULL if there is none. */
static char *split(char *text, const char *separator)
{
	char *at = text != nullptr ? strstr(text, separator) : nullptr;

	if (at == nullptr)
		return nullptr;
	*at = '\0';
	return at + strlen(separator);
}

static char *find_last(char *text, const char *wanted)
{
	char *last = nullptr;

	for (char *at = strstr(text, wanted); at != nullptr; at = strstr(at + 1, wanted))
		last = at;
	return last;
}

/*
 * Returns the ">" that ends the address at `text`, or NULL if that is uncertain. Postfix quotes a local part,
 * but not a source route before it or a comment after the domain, and both of those may contain ">".
 */
static char *address_end(char *text)
{
	if (text == nullptr || *text == '@')
		return nullptr;
	if (*text == '"') {
		for (text++; *text != '"'; text++) {
			text += *text == '\\';
			if (*text == '\0')
				return nullptr;
		}
		text++;
	}
	text += strcspn(text, "<>(\" ");
	return *text == '>' ? text : nullptr;
}

/* Tests the last part of a name such as "meshd-relay/outbound/smtp[812]" for `program`, such as "smtp[". */
static bool is_logged_by(const struct log_line *line, const char *program)
{
	const char *slash = strrchr(line->process, '/');

	return slash != nullptr && strncmp(slash + 1, program, strlen(program)) == 0;
}

/* --- Deliveries --- */

/* Reads "HOST, delay=N, ..., status=STATE (REPLY)". Only the reply is other people's text. */
static bool read_status(struct log_line *line, char *text, bool is_cut)
{
	char *state = split(text, ", status="), *reply = split(state, " (");

	if (reply == nullptr)
		return false;
	size_t length = strlen(reply);

	if (is_cut && length >= strlen("..."))
		memcpy(reply + length - strlen("..."), "...", sizeof "...");
	else if (length > 0 && reply[length - 1] == ')')
		reply[length - 1] = '\0';
	line->state = state;
	line->text = reply;
	return true;
}

/* Reads "RECIPIENT>[, orig_to=<ADDRESS>], relay=...". Postfix has removed any comment from RECIPIENT. */
static enum log_event read_delivery(struct log_line *line, char *text, bool is_cut)
{
	static const char *const failures[] = {"deferred", "bounced", nullptr};
	char *end = address_end(text), *original = after(end, ">, orig_to=<");
	char *rest = original != nullptr ? address_end(original) : end;

	/* Whoever wrote such an address can add fields before the real ones, but not after them. */
	if (original != nullptr && rest == nullptr && !is_cut)
		rest = find_last(original, ">, relay=");
	if (!read_status(line, after(rest, ">, relay="), is_cut))
		return LOG_NOTHING;
	*end = '\0';
	line->recipient = text;
	/* discard(8) also logs "sent". */
	if (strcmp(line->state, "sent") == 0)
		return is_logged_by(line, "smtp[") ? LOG_DELIVERY : LOG_NOTHING;
	return words_contain(failures, line->state) ? LOG_DELIVERY : LOG_NOTHING;
}

/* Reads "SENDER>, size=N, ..." or "SENDER>, status=expired, ...". Only Postfix's text follows the address. */
static enum log_event read_sender(struct log_line *line, char *text)
{
	char *end = strrchr(text, '>');

	if (after(end, ">, status=expired") != nullptr || after(end, ">, status=force-expired") != nullptr)
		return LOG_EXPIRY;
	if (after(end, ">, size=") == nullptr)
		return LOG_NOTHING;
	*end = '\0';
	line->sender = text;
	return LOG_SENDER;
}

/* --- Rejections --- */

/* For a refused message, Postfix logs the reply without its code. A leading digit has the same class. */
static const char *rejection_state(const char *reply)
{
	if (reply[0] == '4')
		return "not_accepted";
	return reply[0] == '5' ? "rejected" : "declined";
}

/* Tests for the end of a rejection: " proto=NAME helo=<NAME>". Postfix removes ">" from both names. */
static bool is_rejection_end(char *text)
{
	const char *bracket = after(text, " proto=") != nullptr ? strchr(text, '>') : "";

	return bracket == nullptr || strcmp(bracket, ">") == 0;
}

/* Reads "; from=<SENDER>[ to=<RECIPIENT>] proto=...", but only if that is all that remains of the line. */
static bool read_envelope(struct log_line *line, char *text)
{
	char *sender = after(text, "; from=<"), *sender_end = address_end(sender);
	char *recipient = after(sender_end, "> to=<");
	char *end = recipient != nullptr ? address_end(recipient) : sender_end;

	if (!is_rejection_end(after(end, ">")))
		return false;
	*text = *sender_end = *end = '\0';
	line->sender = sender;
	line->recipient = recipient != nullptr ? recipient : "";
	return true;
}

/*
 * Reads "STEP from CLIENT: REPLY; from=<A> to=<B> ...". The reply may quote an address that imitates an
 * envelope, so the real one is recognized by ending the line. In a cut line it cannot be recognized.
 */
static enum log_event read_rejection(struct log_line *line, char *text)
{
	char *reply = split(text, "]: ");

	for (char *at = reply; at != nullptr && *at != '\0'; at = strchr(at + 1, ';')) {
		if (read_envelope(line, at)) {
			line->state = rejection_state(reply);
			line->text = reply;
			return is_logged_by(line, "cleanup[") ? LOG_REFUSAL : LOG_REJECTION;
		}
	}
	return LOG_NOTHING;
}

/* Reads "QUEUE-ID: TEXT". Postfix logs these rejections without their replies or addresses. */
static enum log_event read_warning(struct log_line *line, char *text)
{
	static const char *const replies[][2] = {
	        {"message rejected: hopcount exceeded", "554 5.4.0 Error: too many hops"},
	        {"queue file size limit exceeded", "552 5.3.4 Error: message file too big"},
	};
	const char *warning = split(text, ": ");

	line->id = text;
	for (size_t i = 0; i < ARRAY_COUNT(replies) && warning != nullptr; i++) {
		if (strcmp(warning, replies[i][0]) == 0) {
			line->text = replies[i][1];
			return LOG_ABORT;
		}
	}
	return LOG_NOTHING;
}

/* --- Lines --- */

/* Reads "from=<A>, to=<B>, relay=...". The milter replaces spaces and angle brackets in the addresses. */
static enum log_event read_live(struct log_line *line, char *text)
{
	char *sender = after(text, "from=<"), *recipient = split(sender, ">, to=<");

	if (!read_status(line, split(recipient, ">, relay="), false))
		return LOG_NOTHING;
	line->sender = sender;
	line->recipient = recipient;
	if (strcmp(line->state, "refused") == 0) {
		line->state = rejection_state(line->text);
	} else if (strcmp(line->state, "aborted") == 0) {
		line->state = "declined";
		line->text = "";
	} else if (strcmp(line->state, "sent") != 0) {
		return LOG_NOTHING;
	}
	return LOG_LIVE;
}

/* Reads the value of a Message-ID header, whose angle brackets some senders omit. */
static enum log_event read_message_id(struct log_line *line, char *text)
{
	char *bracketed = split(text, "<"), *id = bracketed != nullptr ? bracketed : text;

	id[strcspn(id, bracketed != nullptr ? ">" : " ")] = '\0';
	id[strnlen(id, QUEUED_ADDRESS_SIZE - 1)] = '\0'; /* longer than any search */
	line->text = id;
	return LOG_MESSAGE_ID;
}

static enum log_event read_event(struct log_line *line, char *event, bool is_cut)
{
	if (is_logged_by(line, "milter["))
		return read_live(line, event);
	/* pipe(8) only passes a bounce to the filter, which submits it again under a new queue ID. */
	if (after(event, "to=<") != nullptr && !is_logged_by(line, "pipe["))
		return read_delivery(line, after(event, "to=<"), is_cut);
	if (after(event, "message-id=") != nullptr)
		return read_message_id(line, after(event, "message-id="));
	if (strcmp(event, "removed") == 0 || after(event, "milter-discard: END-OF-MESSAGE ") != nullptr)
		return LOG_END;
	if (is_cut)
		return LOG_NOTHING;
	if (after(event, "from=<") != nullptr)
		return read_sender(line, after(event, "from=<"));
	if (after(event, "reject: ") != nullptr || after(event, "milter-reject: ") != nullptr)
		return read_rejection(line, event);
	return LOG_NOTHING;
}

/* Reads what follows "PROGRAM[PID]: ", which is usually "QUEUE-ID: EVENT". */
static enum log_event read_text(struct log_line *line, char *text)
{
	bool is_cut = strlen(text) >= POSTFIX_TEXT_MAX;
	int used = 0;

	if (after(text, "disconnect from ") != nullptr)
		return LOG_DISCONNECT;
	if (after(text, "warning: ") != nullptr)
		return read_warning(line, after(text, "warning: "));
	sscanf(text, "%*1[0-9A-Z]%*31[0-9A-Za-z]:%n", &used);
	if (used == 0 || text[used] != ' ')
		return LOG_NOTHING;
	line->id = text;
	return read_event(line, split(text, ": "), is_cut);
}

struct log_line log_line_parse(char *text)
{
	struct log_line line = {};
	int stamp_end = 0, process_start = 0, used = 0;

	for (char *at = text; *at != '\0'; at++) {
		if ((unsigned char)*at < ' ')
			*at = '?';
	}
	if (after(text, "Suppressed ") != nullptr)
		return (struct log_line){.event = LOG_GAP};
	sscanf(text, "%*3s %*2[0-9] %*8[0-9:]%n %*s %n%*[^[ ][%*[0-9]]:%n", &stamp_end, &process_start,
	        &used);
	if (used == 0 || text[stamp_end] != ' ' || text[used] != ' ')
		return line;
	text[stamp_end] = text[used - 1] = '\0';
	line.stamp = text;
	line.process = text + process_start;
	line.event = read_text(&line, text + used + 1);
	return line;
}
