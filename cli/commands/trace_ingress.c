/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "cli/commands/trace_ingress.h"

#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <time.h>

#include "cli/commands/quarantine_selection.h"
#include "cli/render/text.h"
#include "proto/ingress/verdict.h"
#include "proto/util/alloc.h"
#include "store/state/message_log.h"

struct collector {
	const struct paths *paths;
	struct search *search;
	json_t *list;
	const json_t *logged; /* while listing the quarantine: the matches from the log */
	int64_t oldest_s;     /* Unix time of the oldest record of any message, or 0 */
};

static bool is_match(const struct search *search, const struct message_record *record)
{
	return search_matches_address(search, record->sender) ||
	       search_matches_address(search, record->recipient) ||
	       search_matches_address(search, record->identity.from) ||
	       search_matches_name(search, record->identity.from_name) ||
	       search_matches_id(search, record->identity.message_id) ||
	       search_matches_id(search, record->id);
}

static bool has_outcome(const struct message_record *record, const char *outcome)
{
	return strcmp(record->outcome, outcome) == 0;
}

static json_t *message_of(const struct message_record *record, const char *state)
{
	json_t *message = record_to_json_value(&message_record_schema, record);

	json_object_del(message, "outcome");
	if (record->queued_s == 0)
		json_object_del(message, "queued_time");
	json_object_set_new(message, "state", json_string(state));
	return message;
}

static void add(struct collector *collector, json_t *message)
{
	search_append(collector->search, collector->list, message);
}

static void set_fate(json_t *message, const char *fate, int64_t time_s)
{
	json_object_set_new(message, "fate", json_string(fate));
	json_object_set_new(message, "fate_time", json_integer(time_s));
}

void trace_copy_identity(json_t *to, const json_t *from)
{
	static const char *const names[] = {"from", "from_name", "message_id"};

	for (size_t i = 0; i < ARRAY_COUNT(names); i++)
		json_object_set_new(to, names[i], json_string(field_text(from, names[i])));
}

/* --- Deferrals --- */

/* Removes from `list` an earlier deferral of the same message and returns its number of attempts, or 0. */
static long long take_earlier_attempts(json_t *list, const json_t *message)
{
	static const char *const names[] = {
	        "state", "sender", "recipient", "relay_key", "size", "message_id"};

	for (size_t i = json_array_size(list); i-- > 0;) {
		const json_t *earlier = json_array_get(list, i);
		long long attempts = field_integer(earlier, "attempts");
		bool is_same = true;

		for (size_t k = 0; k < ARRAY_COUNT(names) && is_same; k++)
			is_same = json_equal(json_object_get(earlier, names[k]),
			                  json_object_get(message, names[k])) != 0;
		if (is_same) {
			json_array_remove(list, i);
			return attempts;
		}
	}
	return 0;
}

static void add_deferral(struct collector *collector, const struct message_record *record)
{
	json_t *message = message_of(record, record->outcome);

	json_object_set_new(
	        message, "attempts", json_integer(take_earlier_attempts(collector->list, message) + 1));
	add(collector, message);
}

/* --- Outbound mail --- */

static void add_handover(struct collector *collector, const struct message_record *record)
{
	const char *queued_as = strstr(record->reply, "queued as ");
	json_t *message = message_of(record, "handed_over");
	char queue_id[QUEUE_ID_SIZE] = "";

	if (queued_as != NULL)
		sscanf(queued_as, "queued as %32[0-9A-Za-z]", queue_id);
	json_object_set_new(message, "queue_id", json_string(queue_id));
	json_object_set_new(message, "fate", json_string("unknown"));
	add(collector, message);
}

/* Finds the message that bounced. A record from 2.7 has no queue ID, so it gets the latest candidate. */
static json_t *find_bounced(const json_t *list, const struct message_record *bounce)
{
	for (size_t i = json_array_size(list); i-- > 0;) {
		json_t *message = json_array_get(list, i);
		const char *recipient = field_text(message, "recipient");
		bool has_same_id = field_equals(message, "queue_id", bounce->queue_id);

		if (!field_equals(message, "fate", "unknown") ||
		        !field_equals(message, "relay", bounce->relay))
			continue;
		if (strcasecmp(recipient, bounce->recipient) == 0 &&
		        (has_same_id || bounce->queue_id[0] == '\0'))
			return message;
		if (has_same_id && !is_printable_ascii(recipient)) /* a bounce spells these differently */
			return message;
	}
	return NULL;
}

/* A bounce has none of the message's headers, so it also matches if the message did. */
static void add_bounce(struct collector *collector, const struct message_record *record)
{
	json_t *bounced = find_bounced(collector->list, record);

	if (bounced == NULL && !is_match(collector->search, record))
		return;
	json_t *message = message_of(record, record->outcome);

	if (bounced != NULL) {
		set_fate(bounced, "bounced", record->time_s);
		trace_copy_identity(message, bounced);
	}
	add(collector, message);
}

/* --- The quarantine --- */

static void on_quarantined(void *context, struct quarantine_envelope envelope, bool has_content)
{
	struct collector *collector = context;

	for (unsigned i = 0; i < envelope.count; i++) {
		const struct message_record *record = &envelope.records[i];

		if (record->time_s >= collector->search->since && is_match(collector->search, record))
			add(collector, message_of(record, has_content ? "quarantined" : "envelope_only"));
	}
}

/* Tests for `recipient`, or for anyone if it is NULL. A failed read is reported when the quarantine is
 * listed. */
static bool is_in_quarantine(const struct paths *paths, const char *id, const char *recipient)
{
	struct quarantine_envelope envelope;
	bool is_kept = !quarantine_read_envelope(paths, AREA_HELD, id, &envelope);

	for (unsigned i = 0; i < envelope.count; i++)
		is_kept |= recipient == nullptr || strcmp(envelope.records[i].recipient, recipient) == 0;
	free(envelope.records);
	return is_kept;
}

/* Finds the entry for a copy that has left the quarantine, or returns NULL. */
static json_t *find_removed(const json_t *list, const struct message_record *record)
{
	for (size_t i = json_array_size(list); i-- > 0;) {
		json_t *message = json_array_get(list, i);

		if (field_equals(message, "id", record->id) &&
		        field_equals(message, "state", "left_quarantine") &&
		        field_equals(message, "recipient", record->recipient))
			return message;
	}
	return nullptr;
}

/* Records how a copy left the quarantine. If its arrival is not listed, it is listed at this time instead. */
static void add_removal(struct collector *collector, const struct message_record *record)
{
	json_t *message = find_removed(collector->list, record);

	if (message == nullptr) {
		message = message_of(record, "left_quarantine");
		add(collector, message);
	}
	set_fate(message, record->outcome, record->time_s);
}

/* Marks the released messages that can be sent again, and adds those that the log no longer has. */
static void on_released(void *context, struct quarantine_envelope envelope, bool has_content)
{
	struct collector *collector = context;

	for (unsigned i = 0; i < envelope.count && has_content; i++) {
		const struct message_record *record = &envelope.records[i];

		if (record->time_s < collector->search->since || !is_match(collector->search, record))
			continue;
		json_t *message = find_removed(collector->logged, record);
		bool is_shared =
		        envelope.count > 1 || is_in_quarantine(collector->paths, record->id, nullptr);

		if (message == nullptr) {
			message = message_of(record, "left_quarantine");
			add(collector, message);
		}
		set_fate(message, MESSAGE_RELEASED, record->time_s);
		json_object_set_new(message, "copy", json_string(is_shared ? "shared" : "own"));
	}
}

/* --- The log --- */

/* Skips canaries, and mail that is still in quarantine, which on_quarantined() adds. */
static void add_match(struct collector *collector, const struct message_record *record)
{
	if (has_outcome(record, outcome_name(OUTCOME_DEFERRED)) || has_outcome(record, MESSAGE_SEND_DEFERRED))
		add_deferral(collector, record);
	else if (has_outcome(record, outcome_name(OUTCOME_DELIVERED)) ||
	         has_outcome(record, outcome_name(OUTCOME_REFUSED)) ||
	         has_outcome(record, MESSAGE_SEND_REFUSED))
		add(collector, message_of(record, record->outcome));
	else if (has_outcome(record, MESSAGE_SENT))
		add_handover(collector, record);
	else if (has_outcome(record, MESSAGE_RELEASED) || has_outcome(record, MESSAGE_DELETED) ||
	         has_outcome(record, MESSAGE_EXPIRED))
		add_removal(collector, record);
	else if (has_outcome(record, outcome_name(OUTCOME_QUARANTINED)) &&
	         !is_in_quarantine(collector->paths, record->id, record->recipient))
		add(collector, message_of(record, "left_quarantine"));
}

static void on_logged(void *context, const struct message_record *record)
{
	struct collector *collector = context;

	if (collector->oldest_s == 0 || record->time_s < collector->oldest_s)
		collector->oldest_s = record->time_s;
	/* An older message is collected if it was sent, since its bounce may be recent. */
	if (record->time_s < collector->search->since && !has_outcome(record, MESSAGE_SENT))
		return;
	if (has_outcome(record, MESSAGE_SEND_BOUNCED))
		add_bounce(collector, record);
	else if (is_match(collector->search, record))
		add_match(collector, record);
}

static enum exit_status search_quarantine(const struct cli *cli, struct collector *collector)
{
	int error = quarantine_list(&cli->paths, AREA_RELEASED, on_released, collector).error;

	if (error == 0)
		error = quarantine_list(&cli->paths, AREA_HELD, on_quarantined, collector).error;
	return error == 0 ? EXIT_OK : fail_quarantine(cli, error);
}

enum exit_status trace_ingress(
        const struct cli *cli, struct search *search, json_t *messages, int64_t *log_start_s)
{
	struct collector logged = {.paths = &cli->paths, .search = search, .list = json_array()};
	struct collector quarantined = {
	        .paths = &cli->paths, .search = search, .list = json_array(), .logged = logged.list};
	enum exit_status status = become_ingress_user(cli);

	if (status == EXIT_OK && !message_log_read(&cli->paths, on_logged, &logged))
		status = fail_file(cli->paths.ingress);
	if (status == EXIT_OK)
		status = search_quarantine(cli, &quarantined);
	for (size_t i = 0; i < json_array_size(logged.list); i++) {
		if (field_integer(json_array_get(logged.list, i), "time") >= search->since)
			json_array_append(messages, json_array_get(logged.list, i));
	}
	json_array_extend(messages, quarantined.list);
	*log_start_s = logged.oldest_s != 0 ? logged.oldest_s : time(NULL);
	json_decref(logged.list);
	json_decref(quarantined.list);
	return status;
}
