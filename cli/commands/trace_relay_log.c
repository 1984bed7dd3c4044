/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "cli/commands/trace_relay_log.h"

#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "cli/render/text.h"
#include "store/os/process.h"

enum { DAY_S = 86400, PROGRAM_SIZE = 64, LOG_LINE_SIZE = 4096 };

struct log_reader {
	struct search *search;
	json_t *senders, *message_ids; /* by queue ID, since Postfix logs these on lines of their own */
	json_t *early;                 /* by queue ID: live deliveries logged before their Message-ID */
	json_t *entries;
};

/* What one line says about one recipient. The strings point into the line. */
struct log_line {
	const char *stamp; /* "Jan 05 14:00:00" */
	char program[PROGRAM_SIZE], id[QUEUE_ID_SIZE];
	const char *state, *sender, *recipient, *reply;
};

/* Returns the time of a stamp. It has no year, so this takes the latest that is not in the future. */
static time_t time_of(const char *stamp)
{
	time_t now = time(NULL), result;
	struct tm local;

	localtime_r(&now, &local);
	if (strptime(stamp, "%b %d %H:%M:%S", &local) == NULL)
		return 0;
	for (;; local.tm_year--) {
		struct tm copy = local;

		copy.tm_isdst = -1;
		result = mktime(&copy);
		if (result <= now + DAY_S)
			return result;
	}
}

/* Returns what follows `prefix` at the start of `text`, or NULL if `text` is NULL or lacks it. */
static char *after(char *text, const char *prefix)
{
	return text != NULL && strncmp(text, prefix, strlen(prefix)) == 0 ? text + strlen(prefix) : NULL;
}

/*
 * If `*text` begins with `prefix`, which ends in "<", terminates and returns the address after it, and
 * advances past the ">". Postfix quotes a local part that contains ">", whereas the milter replaces it.
 */
static char *take_address(char **text, const char *prefix, bool has_quoting)
{
	char *address = after(*text, prefix);
	bool is_quoted = false;

	for (char *at = address; at != NULL && *at != '\0'; at++) {
		if (*at == '>' && !is_quoted) {
			*at = '\0';
			*text = at + 1;
			return address;
		}
		if (is_quoted && *at == '\\' && at[1] != '\0')
			at++;
		else if (*at == '"' && has_quoting)
			is_quoted = !is_quoted;
	}
	return NULL;
}

static json_t *text_value(const char *text)
{
	json_t *value = json_string(text);
	char printable[REASON_SIZE];

	if (value != NULL)
		return value;
	sanitize_text(text_bytes(text), printable); /* it is not UTF-8 */
	return json_string(printable);
}

static void remove_earlier_deferral(json_t *entries, const struct log_line *line)
{
	for (size_t i = json_array_size(entries); i-- > 0;) {
		const json_t *entry = json_array_get(entries, i);

		if (field_equals(entry, "id", line->id) && field_equals(entry, "state", "deferred") &&
		        field_equals(entry, "recipient", line->recipient))
			json_array_remove(entries, i);
	}
}

static json_t *entry_of(const struct log_line *line, const char *message_id)
{
	return json_pack("{s:I, s:s, s:s, s:o, s:o, s:s, s:o}", "time", (json_int_t)time_of(line->stamp),
	        "state", line->state, "id", line->id, "sender", text_value(line->sender), "recipient",
	        text_value(line->recipient), "message_id", message_id, "reply", text_value(line->reply));
}

static bool is_match(const struct log_reader *reader, const struct log_line *line)
{
	struct search *search = reader->search;

	return search_matches_address(search, line->sender) ||
	       search_matches_address(search, line->recipient) || search_matches_id(search, line->id) ||
	       search_matches_id(search, field_text(reader->message_ids, line->id));
}

static void add_if_match(struct log_reader *reader, const struct log_line *line)
{
	if (!is_match(reader, line) || time_of(line->stamp) < reader->search->since ||
	        is_test_message(line->recipient))
		return;
	remove_earlier_deferral(reader->entries, line);
	search_append(
	        reader->search, reader->entries, entry_of(line, field_text(reader->message_ids, line->id)));
}

/* The milter writes to the log itself, so its line can overtake one that is on its way to postlogd(8). */
static void keep_for_message_id(struct log_reader *reader, const struct log_line *line)
{
	if (is_test_message(line->recipient))
		return;
	if (json_object_get(reader->early, line->id) == NULL)
		json_object_set_new(reader->early, line->id, json_array());
	json_array_append_new(json_object_get(reader->early, line->id), entry_of(line, ""));
}

static void read_message_id(struct log_reader *reader, const char *id, const char *text)
{
	const json_t *early = json_object_get(reader->early, id);
	json_t *message_id = text_value(text);

	json_object_set_new(reader->message_ids, id, message_id);
	for (size_t i = 0; i < json_array_size(early); i++) {
		json_t *entry = json_array_get(early, i);

		json_object_set(entry, "message_id", message_id);
		if (search_matches_id(reader->search, json_string_value(message_id)) &&
		        field_integer(entry, "time") >= reader->search->since)
			search_append(reader->search, reader->entries, json_incref(entry));
	}
	json_object_del(reader->early, id);
}

/* Tests the last part of a name such as "meshd-relay/outbound/smtp". */
static bool is_logged_by(const struct log_line *line, const char *program)
{
	const char *slash = strrchr(line->program, '/');

	return slash != NULL && strcmp(slash + 1, program) == 0;
}

/*
 * Returns the first state in `text`, unless that is "sent" and a failure follows. Postfix quotes only the
 * local part of an address, so the first may be the sender's own text.
 */
static char *find_state(char *text)
{
	char *status = strstr(text, ", status="), *failure = NULL;

	if (after(status, ", status=sent") != NULL) {
		failure = strstr(status, ", status=deferred (");
		if (failure == NULL)
			failure = strstr(status, ", status=bounced (");
	}
	return after(failure != NULL ? failure : status, ", status=");
}

/* Reads "[, orig_to=<A>], relay=HOST, delay=N, ..., status=STATE (REPLY)". */
static void read_delivery(struct log_reader *reader, struct log_line *line, char *text)
{
	static const char *const states[] = {"sent", "deferred", "bounced", NULL};

	take_address(&text, ", orig_to=<", true);
	char *state = find_state(text);
	char *reply = state != NULL ? strstr(state, " (") : NULL;

	if (reply == NULL || reply[strlen(reply) - 1] != ')')
		return;
	reply[strlen(reply) - 1] = '\0';
	*reply = '\0';
	line->state = state;
	line->reply = reply + strlen(" (");
	if (!words_contain(states, state))
		return;
	/* discard(8) also logs "sent". */
	if (strcmp(state, "sent") == 0 && !is_logged_by(line, "smtp") && !is_logged_by(line, "milter"))
		return;
	if (is_logged_by(line, "milter") && json_object_get(reader->message_ids, line->id) == NULL &&
	        !is_match(reader, line))
		keep_for_message_id(reader, line);
	else
		add_if_match(reader, line);
}

/* Tests for the end of a rejection: " proto=NAME helo=<NAME>". Postfix removes ">" from both names. */
static bool is_rejection_end(char *text)
{
	const char *bracket = strchr(text, '>');

	return after(text, " proto=") != NULL && (bracket == NULL || bracket[1] == '\0');
}

/* Reads "STEP from CLIENT: REPLY; from=<A> to=<B> ...". REPLY may quote an address that imitates the rest. */
static void read_rejection(struct log_reader *reader, struct log_line *line, char *text)
{
	char *reply = after(strstr(text, "]: "), "]: "), envelope[LOG_LINE_SIZE];

	if (reply == NULL)
		return;
	for (char *end = strstr(reply, "; from=<"); end != NULL; end = strstr(end + 1, "; from=<")) {
		char *rest = envelope;

		snprintf(envelope, sizeof envelope, "%s", end);
		line->sender = take_address(&rest, "; from=<", true);
		line->recipient = take_address(&rest, " to=<", true);
		if (!is_rejection_end(rest))
			continue;
		*end = '\0';
		line->state = reply[0] == '4' ? "not_accepted" : "rejected";
		line->reply = reply;
		if (line->recipient == NULL)
			line->recipient = "";
		add_if_match(reader, line);
		return;
	}
}

/* Postfix logs the last deferral of an expired message, and then this event, which names no recipient. */
static void mark_expired(struct log_reader *reader, const char *id)
{
	for (size_t i = 0; i < json_array_size(reader->entries); i++) {
		json_t *entry = json_array_get(reader->entries, i);

		if (field_equals(entry, "id", id) && field_equals(entry, "state", "deferred"))
			json_object_set_new(entry, "state", json_string("bounced"));
	}
}

/* Reads "STAMP HOST PROGRAM[PID]: QUEUE-ID: EVENT". */
static void read_line(struct log_reader *reader, char *text)
{
	struct log_line line = {.stamp = text};
	char *value;
	int used = 0;

	for (char *at = text; *at != '\0'; at++) {
		if ((unsigned char)*at < ' ')
			*at = '?';
	}
	int fields = sscanf(
	        text, "%*s %*s %*s %*s %63[^[ ][%*[0-9]]: %32[0-9A-Za-z]: %n", line.program, line.id, &used);

	/* pipe(8) only passes a bounce to the filter, which submits it again under a new queue ID. */
	if (fields != 2 || used == 0 || is_logged_by(&line, "pipe"))
		return;
	bool has_quoting = !is_logged_by(&line, "milter");
	char *event = text + used;

	if ((value = take_address(&event, "from=<", has_quoting)) != NULL)
		json_object_set_new(reader->senders, line.id, text_value(value));
	line.sender = field_text(reader->senders, line.id);
	/* Only the milter logs both addresses on one line. */
	line.recipient = take_address(&event, has_quoting ? "to=<" : ", to=<", has_quoting);
	if (line.recipient != NULL && (value == NULL || !has_quoting)) {
		read_delivery(reader, &line, event);
	} else if (after(event, ", status=expired") != NULL ||
	           after(event, ", status=force-expired") != NULL) {
		mark_expired(reader, line.id);
	} else if ((value = take_address(&event, "message-id=<", false)) != NULL) {
		read_message_id(reader, line.id, value);
	} else if (after(event, "reject: ") != NULL || after(event, "milter-reject: ") != NULL) {
		read_rejection(reader, &line, event);
	} else if (strcmp(event, "removed") == 0) {
		json_object_del(reader->senders, line.id);
		json_object_del(reader->message_ids, line.id);
	}
}

json_t *trace_relay_log_text(char *log, struct search *search)
{
	struct log_reader reader = {search, json_object(), json_object(), json_object(), json_array()};
	char *rest;

	for (char *line = strtok_r(log, "\n", &rest); line != NULL; line = strtok_r(NULL, "\n", &rest))
		read_line(&reader, line);
	json_decref(reader.senders);
	json_decref(reader.message_ids);
	json_decref(reader.early);
	return reader.entries;
}

json_t *trace_relay_log(const struct paths *paths, struct search *search)
{
	char unit[sizeof "meshd-relay@" + NET_NAME_MAX];
	const char *const argv[] = {
	        "journalctl", "--namespace=meshd-relay", "-q", "-o", "cat", "-u", unit, NULL};
	struct process_result result;
	json_t *entries = NULL;

	snprintf(unit, sizeof unit, "meshd-relay@%s", paths->net);
	if (process_run(&(struct process_options){.argv = argv}, &result))
		entries = trace_relay_log_text(result.output, search);
	free(result.output);
	return entries;
}
