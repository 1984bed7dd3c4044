/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "cli/commands/trace_relay_log.h"

#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include "cli/commands/trace_log_line.h"
#include "cli/render/text.h"
#include "store/os/process.h"

enum { DAY_S = 86400, KEY_SIZE_MAX = 2048 };

struct log_reader {
	struct trace_query *query;
	struct trace_list list; /* linked by queue ID, or by process until a message has one */

	/*
	 * By queue ID, what other lines have said about each message in progress: its "sender", "message_id",
	 * the milter's "refusal", Postfix's "abort_reply", and the "early" entries that await the Message-ID.
	 */
	json_t *facts;

	char stamp[sizeof "Jan 05 14:00:00"]; /* of the latest line */
	int64_t time_s;                       /* `stamp` as Unix time; 0 until it is needed */
	int64_t start_s;                      /* of the first line */
	bool is_in_gap;
	int64_t gap_start_s, gap_end_s; /* from the first to the last gap that concerns the search */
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

static int64_t line_time(struct log_reader *reader)
{
	if (reader->time_s == 0)
		reader->time_s = time_of(reader->stamp);
	return reader->time_s;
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

/* --- Messages in progress --- */

static json_t *get_fact(const struct log_reader *reader, const char *id, const char *name)
{
	return json_object_get(json_object_get(reader->facts, id), name);
}

/* Takes ownership of `value`. */
static void set_fact(struct log_reader *reader, const char *id, const char *name, json_t *value)
{
	if (json_object_get(reader->facts, id) == nullptr)
		json_object_set_new(reader->facts, id, json_object());
	json_object_set_new(json_object_get(reader->facts, id), name, value);
}

static void end_message(struct log_reader *reader, const char *id)
{
	json_object_del(reader->facts, id);
	trace_list_link(&reader->list, id, nullptr);
}

/* Changes the entries of message `id` from `state` to `new_state`, and sets their reply unless it is NULL. */
static void change_state(struct log_reader *reader, const char *id, const char *state, const char *new_state,
        const char *reply)
{
	json_t *entries = trace_entries(trace_list_find(&reader->list, id)), *entry;
	const char *key;

	json_object_foreach(entries, key, entry) {
		if (!field_equals(entry, "state", state))
			continue;
		json_object_set_new(entry, "state", json_string(new_state));
		if (reply != nullptr)
			json_object_set_new(entry, "reply", json_string(reply));
	}
}

/* The milter logs only that a message was aborted. Postfix logs why, just before or after that. */
static void explain_abort(struct log_reader *reader, const char *id)
{
	const char *reply = json_string_value(get_fact(reader, id, "abort_reply"));

	if (reply != nullptr)
		change_state(reader, id, "declined", "rejected", reply);
}

/* --- Entries --- */

static json_t *entry_of(struct log_reader *reader, const struct log_line *line)
{
	const json_t *facts = json_object_get(reader->facts, line->id);
	bool is_sender_known = line->sender != nullptr || json_object_get(facts, "sender") != nullptr;

	return json_pack("{s:I, s:s, s:s, s:o, s:o, s:s, s:o, s:o*}", "time", (json_int_t)line_time(reader),
	        "state", line->state, "id", line->id, "sender",
	        text_value(line->sender != nullptr ? line->sender : field_text(facts, "sender")), "recipient",
	        text_value(line->recipient), "message_id", field_text(facts, "message_id"), "reply",
	        text_value(line->text), "is_sender_unknown", is_sender_known ? nullptr : json_true());
}

/* Adds `entry` to the message that `link` refers to, or to a new one. It replaces an earlier deferral. */
static void add_entry(struct log_reader *reader, const char *link, json_t *entry)
{
	json_t *message = trace_list_find(&reader->list, link);
	const char *recipient = field_text(entry, "recipient");
	char key[KEY_SIZE_MAX];

	if (field_integer(entry, "time") < reader->query->search.since)
		return;
	if (message == nullptr)
		message = trace_list_add(&reader->list, field_integer(entry, "time"));
	if (message == nullptr)
		return;
	trace_list_link(&reader->list, link, message);
	snprintf(key, sizeof key, "deferred %s", recipient);
	json_object_del(trace_entries(message), key);
	snprintf(key, sizeof key, "%s %s", field_text(entry, "state"), recipient);
	json_object_set_nocheck(trace_entries(message), key, entry);
}

static bool is_match(const struct log_reader *reader, const struct log_line *line)
{
	const struct search *search = &reader->query->search;
	const json_t *facts = json_object_get(reader->facts, line->id);
	const char *sender = line->sender != nullptr ? line->sender : field_text(facts, "sender");

	return search_matches_address(search, sender) || search_matches_address(search, line->recipient) ||
	       search_matches_id(search, line->id) ||
	       search_matches_id(search, field_text(facts, "message_id"));
}

/* Returns the link for the message of `line`. Before it has a queue ID, that is its session and sender. */
static const char *link_of(struct log_reader *reader, const struct log_line *line)
{
	if (line->event != LOG_REJECTION || strcmp(line->id, "NOQUEUE") != 0)
		return line->id;
	json_t *entries = trace_entries(trace_list_find(&reader->list, line->process));

	if (!field_equals(json_object_iter_value(json_object_iter(entries)), "sender", line->sender))
		trace_list_link(&reader->list, line->process, nullptr);
	return line->process;
}

/*
 * A rejected recipient is logged before the Message-ID. The milter writes to the log itself, so its line can
 * come first too.
 */
static bool may_precede_message_id(const struct log_line *line)
{
	return line->event == LOG_LIVE || (line->event == LOG_REJECTION && strcmp(line->id, "NOQUEUE") != 0);
}

static void read_result(struct log_reader *reader, const struct log_line *line)
{
	if (is_test_message(line->recipient))
		return;
	if (is_match(reader, line)) {
		json_t *entry = entry_of(reader, line);

		add_entry(reader, link_of(reader, line), entry);
		json_decref(entry);
	} else if (may_precede_message_id(line) && get_fact(reader, line->id, "message_id") == nullptr) {
		if (get_fact(reader, line->id, "early") == nullptr)
			set_fact(reader, line->id, "early", json_array());
		json_array_append_new(get_fact(reader, line->id, "early"), entry_of(reader, line));
	}
}

/* Like the ingress, this takes only the first Message-ID of a message. */
static void read_message_id(struct log_reader *reader, const struct log_line *line)
{
	if (get_fact(reader, line->id, "message_id") != nullptr)
		return;
	json_t *message_id = text_value(line->text), *early = get_fact(reader, line->id, "early"), *entry;
	const char *key;

	set_fact(reader, line->id, "message_id", message_id);
	if (search_matches_id(&reader->query->search, line->text)) {
		for (size_t i = 0; i < json_array_size(early); i++)
			add_entry(reader, line->id, json_array_get(early, i));
	}
	json_object_del(json_object_get(reader->facts, line->id), "early");
	json_t *entries = trace_entries(trace_list_find(&reader->list, line->id));

	json_object_foreach(entries, key, entry)
		json_object_set(entry, "message_id", message_id);
}

static void read_live(struct log_reader *reader, const struct log_line *line)
{
	if (strcmp(line->state, "sent") != 0)
		set_fact(reader, line->id, "refusal", text_value(line->text));
	read_result(reader, line);
	explain_abort(reader, line->id);
}

/* Postfix's line follows the milter's, which have the whole reply. 2.8's milter logged no refusals. */
static void read_refusal(struct log_reader *reader, struct log_line *line)
{
	const char *reply = json_string_value(get_fact(reader, line->id, "refusal"));

	if (reply != nullptr) {
		line->state = reply[0] == '4' ? "not_accepted" : "rejected";
		line->text = reply;
	}
	if (reply == nullptr || trace_list_find(&reader->list, line->id) == nullptr)
		read_result(reader, line);
	end_message(reader, line->id);
}

/* --- The log --- */

/* Moves on to the time of a new line, which ends any gap. */
static void advance(struct log_reader *reader, const char *stamp)
{
	int64_t previous_s = reader->is_in_gap ? line_time(reader) : 0;

	if (strcmp(stamp, reader->stamp) != 0) {
		snprintf(reader->stamp, sizeof reader->stamp, "%s", stamp);
		reader->time_s = 0;
	}
	if (reader->start_s == 0)
		reader->start_s = line_time(reader);
	reader->is_in_gap = false;
	if (previous_s == 0 || line_time(reader) < reader->query->search.since ||
	        !trace_query_admits(reader->query, previous_s))
		return;
	if (reader->gap_start_s == 0)
		reader->gap_start_s = previous_s;
	reader->gap_end_s = line_time(reader);
}

static void read_line(struct log_reader *reader, char *text)
{
	struct log_line line = log_line_parse(text);

	if (line.stamp != nullptr)
		advance(reader, line.stamp);
	switch (line.event) {
	case LOG_SENDER:
		set_fact(reader, line.id, "sender", text_value(line.sender));
		break;
	case LOG_MESSAGE_ID:
		read_message_id(reader, &line);
		break;
	case LOG_DELIVERY:
	case LOG_REJECTION:
		read_result(reader, &line);
		break;
	case LOG_LIVE:
		read_live(reader, &line);
		break;
	case LOG_REFUSAL:
		read_refusal(reader, &line);
		break;
	case LOG_ABORT:
		set_fact(reader, line.id, "abort_reply", json_string(line.text));
		explain_abort(reader, line.id);
		break;
	case LOG_EXPIRY:
		change_state(reader, line.id, "deferred", "bounced", nullptr);
		break;
	case LOG_END:
		end_message(reader, line.id);
		break;
	case LOG_DISCONNECT:
		trace_list_link(&reader->list, line.process, nullptr);
		break;
	case LOG_GAP:
		reader->is_in_gap = true;
		break;
	case LOG_NOTHING:
		break;
	}
}

void trace_relay_log_read(FILE *log, struct trace_query *query, json_t *view)
{
	struct log_reader reader = {.query = query, .list = trace_list_create(query), .facts = json_object()};
	json_t *entries = json_array();
	char *line = nullptr;
	size_t size = 0;

	while (getline(&line, &size, log) > 0) {
		line[strcspn(line, "\n")] = '\0';
		read_line(&reader, line);
	}
	free(line);
	json_decref(reader.facts);
	trace_list_finish(&reader.list, entries);
	trace_sort(entries);
	json_object_set_new(view, "relay_log", entries);
	if (reader.start_s == 0)
		reader.start_s = time(nullptr);
	if (reader.start_s > query->search.since)
		json_object_set_new(view, "relay_log_start_time", json_integer(reader.start_s));
	if (reader.gap_start_s != 0)
		json_object_set_new(view, "relay_log_gap",
		        json_pack("{s:I, s:I}", "start_time", (json_int_t)reader.gap_start_s, "end_time",
		                (json_int_t)reader.gap_end_s));
}

void trace_relay_log(const struct paths *paths, struct trace_query *query, json_t *view)
{
	char unit[sizeof "meshd-relay@" + NET_NAME_MAX];
	const char *const argv[] = {
	        "journalctl", "--namespace=meshd-relay", "-q", "-o", "cat", "-u", unit, NULL};
	int fd = -1, status = -1;

	snprintf(unit, sizeof unit, "meshd-relay@%s", paths->net);
	pid_t pid = process_attach(argv, false, &fd);
	FILE *log = pid != 0 ? fdopen(fd, "r") : nullptr;

	if (log != nullptr) {
		trace_relay_log_read(log, query, view);
		fclose(log);
		waitpid(pid, &status, 0);
	}
	if (status == 0)
		return;
	json_object_set_new(view, "relay_log", json_null());
	json_object_del(view, "relay_log_start_time");
}
