/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "cli/commands/trace_relay_log.h"

#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "cli/render/text.h"
#include "store/os/process.h"

enum { DAY_S = 86400, PROGRAM_SIZE = 64 };

struct log_reader {
	struct search *search;
	json_t *senders, *message_ids; /* by queue ID, since Postfix logs these on lines of their own */
	json_t *entries;
};

/* What one line says about one recipient. The strings point into the line. */
struct log_line {
	const char *stamp; /* "Jan 05 14:00:00" */
	char id[QUEUE_ID_SIZE];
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

static void add_if_match(struct log_reader *reader, const struct log_line *line)
{
	struct search *search = reader->search;
	const char *message_id = field_text(reader->message_ids, line->id);
	bool is_match = search_matches_address(search, line->sender) ||
	                search_matches_address(search, line->recipient) ||
	                search_matches_id(search, line->id) || search_matches_id(search, message_id);
	time_t time_s = is_match ? time_of(line->stamp) : 0;

	if (!is_match || time_s < search->since || is_test_message(line->sender, line->recipient))
		return;
	remove_earlier_deferral(reader->entries, line);
	search_append(search, reader->entries,
	        json_pack("{s:I, s:s, s:s, s:o, s:o, s:s, s:o}", "time", (json_int_t)time_s, "state",
	                line->state, "id", line->id, "sender", text_value(line->sender), "recipient",
	                text_value(line->recipient), "message_id", message_id, "reply",
	                text_value(line->reply)));
}

/* Reads "[, orig_to=<A>], relay=HOST, delay=N, ..., status=STATE (REPLY)". */
static void read_delivery(struct log_reader *reader, struct log_line *line, char *text)
{
	static const char *const states[] = {"sent", "deferred", "bounced", NULL};

	take_address(&text, ", orig_to=<", true);
	char *state = after(strstr(text, ", status="), ", status=");
	char *reply = state != NULL ? strstr(state, " (") : NULL;

	if (reply == NULL || reply[strlen(reply) - 1] != ')')
		return;
	reply[strlen(reply) - 1] = '\0';
	*reply = '\0';
	line->state = state;
	line->reply = reply + strlen(" (");
	if (words_contain(states, state))
		add_if_match(reader, line);
}

/* Reads "STEP from CLIENT: REPLY; from=<A> to=<B> ...". */
static void read_rejection(struct log_reader *reader, struct log_line *line, char *text)
{
	char *reply = after(strstr(text, "]: "), "]: ");
	char *rest = reply != NULL ? strstr(reply, "; from=<") : NULL;

	if (rest == NULL)
		return;
	*rest++ = '\0';
	line->state = reply[0] == '4' ? "not_accepted" : "rejected";
	line->reply = reply;
	line->sender = take_address(&rest, " from=<", true);
	line->recipient = take_address(&rest, " to=<", true);
	if (line->recipient == NULL)
		line->recipient = "";
	if (line->sender != NULL)
		add_if_match(reader, line);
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
	char program[PROGRAM_SIZE], *value;
	int used = 0;

	for (char *at = text; *at != '\0'; at++) {
		if ((unsigned char)*at < ' ')
			*at = '?';
	}
	if (sscanf(text, "%*s %*s %*s %*s %63[^[ ][%*[0-9]]: %32[0-9A-Za-z]: %n", program, line.id, &used) !=
	                2 ||
	        used == 0)
		return;
	bool has_quoting = strcmp(program, "meshd-relay/milter") != 0;
	char *event = text + used;

	if ((value = take_address(&event, "from=<", has_quoting)) != NULL)
		json_object_set_new(reader->senders, line.id, text_value(value));
	line.sender = field_text(reader->senders, line.id);
	if ((line.recipient = take_address(&event, value != NULL ? ", to=<" : "to=<", has_quoting)) != NULL) {
		read_delivery(reader, &line, event);
	} else if (after(event, ", status=expired") != NULL ||
	           after(event, ", status=force-expired") != NULL) {
		mark_expired(reader, line.id);
	} else if ((value = take_address(&event, "message-id=<", false)) != NULL) {
		json_object_set_new(reader->message_ids, line.id, text_value(value));
	} else if (after(event, "reject: ") != NULL || after(event, "milter-reject: ") != NULL) {
		read_rejection(reader, &line, event);
	} else if (strcmp(event, "removed") == 0) {
		json_object_del(reader->senders, line.id);
		json_object_del(reader->message_ids, line.id);
	}
}

json_t *trace_relay_log(const struct paths *paths, struct search *search)
{
	char unit[sizeof "meshd-relay@" + NET_NAME_MAX], *rest;
	const char *const argv[] = {
	        "journalctl", "--namespace=meshd-relay", "-q", "-o", "cat", "-u", unit, NULL};
	struct log_reader reader = {search, json_object(), json_object(), NULL};
	struct process_result result;

	snprintf(unit, sizeof unit, "meshd-relay@%s", paths->net);
	if (process_run(&(struct process_options){.argv = argv}, &result)) {
		reader.entries = json_array();
		for (char *line = strtok_r(result.output, "\n", &rest); line != NULL;
		        line = strtok_r(NULL, "\n", &rest))
			read_line(&reader, line);
	}
	free(result.output);
	json_decref(reader.senders);
	json_decref(reader.message_ids);
	return reader.entries;
}
