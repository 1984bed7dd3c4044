/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "cli/commands/trace_ingress.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <time.h>

#include "cli/commands/quarantine_selection.h"
#include "cli/render/text.h"
#include "proto/ingress/verdict.h"
#include "proto/util/alloc.h"
#include "store/state/message_log.h"

enum {
	TRANSACTION_S = 5, /* at most this long between two records of one transaction */
	EARLY_MAX = 256,
};

struct collector {
	const struct paths *paths;
	const struct search *search;
	struct trace_list logged;
	struct trace_list quarantined; /* the messages that `logged` lacks */
	int64_t oldest_s;              /* Unix time of the oldest record of any message, or 0 */

	/* A ring of EARLY_MAX verdicts before DATA, which match if the headers of their message do. */
	struct message_record *early;
	size_t early_count; /* including those that were overwritten */
};

/* Names an entry within its message, or links to a message. */
struct list_key {
	char text[sizeof(struct message_record)];
};

static bool matches_headers(const struct search *search, const struct message_record *record)
{
	return search_matches_address(search, record->identity.from) ||
	       search_matches_name(search, record->identity.from_name) ||
	       search_matches_id(search, record->identity.message_id);
}

static bool is_match(const struct search *search, const struct message_record *record)
{
	return search_matches_address(search, record->sender) ||
	       search_matches_address(search, record->recipient) || matches_headers(search, record) ||
	       search_matches_id(search, record->id);
}

static bool has_outcome(const struct message_record *record, const char *outcome)
{
	return strcmp(record->outcome, outcome) == 0;
}

static json_t *entry_of(const struct message_record *record, const char *state)
{
	json_t *entry = record_to_json_value(&message_record_schema, record);

	json_object_del(entry, "outcome");
	if (record->queued_s == 0)
		json_object_del(entry, "queued_time");
	json_object_set_new(entry, "state", json_string(state));
	return entry;
}

static void set_fate(json_t *entry, const char *fate, int64_t time_s)
{
	json_object_set_new(entry, "fate", json_string(fate));
	json_object_set_new(entry, "fate_time", json_integer(time_s));
}

void trace_copy_identity(json_t *to, const json_t *from)
{
	static const char *const names[] = {"from", "from_name", "message_id"};

	for (size_t i = 0; i < ARRAY_COUNT(names); i++)
		json_object_set_new(to, names[i], json_string(field_text(from, names[i])));
}

/* --- Which records belong to one message --- */

/* Joins a short word of our own with an address or an ID. */
static struct list_key key_of(const char *first, const char *second)
{
	struct list_key key;

	snprintf(key.text, sizeof key.text, "%.255s\n%s", first, second);
	return key;
}

static json_t *get_entry(const json_t *message, const char *outcome, const char *recipient)
{
	return json_object_get(trace_entries(message), key_of(outcome, recipient).text);
}

/* Stores `entry` in `message`, which takes ownership. Returns `entry`, or NULL if `message` is. */
static json_t *put_entry(json_t *message, const char *outcome, json_t *entry)
{
	struct list_key key = key_of(outcome, field_text(entry, "recipient"));

	return json_object_set_new_nocheck(trace_entries(message), key.text, entry) == 0 ? entry : nullptr;
}

/* A bounce is also logged as inbound mail, with the same ID. */
static const char *direction_of(const struct message_record *record)
{
	return has_outcome(record, MESSAGE_SENT) || strncmp(record->outcome, "send-", strlen("send-")) == 0
	               ? "out"
	               : "in";
}

/* Describes a message by what stays the same between attempts. With a Message-ID, any relay may retry. */
static struct list_key content_key(const struct message_record *record)
{
	const struct message_identity *identity = &record->identity;
	bool has_id = identity->message_id[0] != '\0';
	struct list_key key;

	snprintf(key.text, sizeof key.text, "%s\n%s\n%s\n%s\n%s\n%s\n%s\n%" PRIu64, direction_of(record),
	        record->sender, identity->from, identity->from_name, identity->message_id, record->queue_id,
	        has_id ? "" : record->relay_key, has_id ? 0 : record->size);
	return key;
}

/*
 * Finds the message of `record`, or returns NULL. The records of a transaction share an ID, except for
 * inbound mail in 2.8's logs. Those, and further attempts, are recognized by their content.
 *
 * A verdict before DATA has no content. Such verdicts for one sender are listed together, but then not with
 * the headers of any message, since they may concern several.
 */
static json_t *find_message(const struct trace_list *list, const struct message_record *record)
{
	json_t *message = trace_list_find(list, key_of(direction_of(record), record->id).text);

	if (message != nullptr && !(record->size > 0 && field_flag(message, "is_mixed")))
		return message;
	message = trace_list_find(list, content_key(record).text);
	if (record->identity.message_id[0] != '\0')
		return message;
	if (record->time_s > field_integer(message, "latest_time") + TRANSACTION_S ||
	        (record->size == 0 && field_flag(message, "has_content")))
		return nullptr;
	return message;
}

/* Returns the message for `record`, or NULL if it is not to be listed. */
static json_t *find_or_add(struct trace_list *list, const struct message_record *record)
{
	const struct list_key id = key_of(direction_of(record), record->id);
	json_t *message = find_message(list, record);
	const json_t *earlier = get_entry(message, record->outcome, record->recipient); /* never a deferral */
	bool is_sent_again = earlier != nullptr && !field_equals(earlier, "id", record->id);

	if (message == nullptr || is_sent_again)
		message = trace_list_add(list, record->time_s);
	else if (record->size == 0 && trace_list_find(list, id.text) != message)
		json_object_set_new(message, "is_mixed", json_true());
	if (message == nullptr)
		return nullptr;
	if (record->size > 0)
		json_object_set_new(message, "has_content", json_true());
	json_object_set_new(message, "latest_time", json_integer(record->time_s));
	trace_list_link(list, id.text, message);
	trace_list_link(list, content_key(record).text, message);
	return message;
}

/* --- Deferrals --- */

/* Replaces an earlier deferral of the same message and recipient at the same relay, and counts attempts. */
static void add_deferral(struct trace_list *list, const struct message_record *record)
{
	const struct list_key outcome = key_of(record->outcome, record->relay_key);
	json_t *message = find_or_add(list, record);
	struct list_key retry;

	if (message == nullptr)
		return;
	snprintf(retry.text, sizeof retry.text, "%s\n%s\n%s\n%s\n%s\n%" PRIu64, record->outcome,
	        record->relay_key, record->sender, record->recipient, record->identity.message_id,
	        record->size);
	json_t *earlier = trace_list_find(list, retry.text), *entry = entry_of(record, record->outcome);
	long long attempts = field_integer(get_entry(earlier, outcome.text, record->recipient), "attempts");

	json_object_set_new(entry, "attempts", json_integer(attempts + 1));
	put_entry(message, outcome.text, entry);
	trace_list_link(list, retry.text, message);
	if (earlier != nullptr && earlier != message)
		trace_list_remove_entry(list, earlier, key_of(outcome.text, record->recipient).text);
}

/* --- Outbound mail --- */

static void add_handover(struct trace_list *list, const struct message_record *record)
{
	const char *queued_as = strstr(record->reply, "queued as ");
	json_t *message = find_or_add(list, record);
	char queue_id[QUEUE_ID_SIZE] = "";

	if (message == nullptr)
		return;
	json_t *entry = entry_of(record, "handed_over");

	if (queued_as != NULL)
		sscanf(queued_as, "queued as %32[0-9A-Za-z]", queue_id);
	json_object_set_new(entry, "queue_id", json_string(queue_id));
	json_object_set_new(entry, "fate", json_string("unknown"));
	put_entry(message, MESSAGE_SENT, entry);
	trace_list_link(list, key_of(record->relay, queue_id).text, message);
}

static bool is_bounced_by(const json_t *entry, const struct message_record *bounce)
{
	const char *recipient = field_text(entry, "recipient");
	bool has_same_id = field_equals(entry, "queue_id", bounce->queue_id);

	if (!field_equals(entry, "fate", "unknown") || !field_equals(entry, "relay", bounce->relay))
		return false;
	if (strcasecmp(recipient, bounce->recipient) == 0)
		return has_same_id || bounce->queue_id[0] == '\0';
	return has_same_id && !is_printable_ascii(recipient); /* a bounce spells these differently */
}

/* Returns the entry in `message` for the recipient that bounced, or NULL. */
static json_t *find_bounced(const json_t *message, const struct message_record *bounce)
{
	json_t *entries = trace_entries(message),
	       *entry = get_entry(message, MESSAGE_SENT, bounce->recipient);
	const char *key;

	if (is_bounced_by(entry, bounce))
		return entry;
	json_object_foreach(entries, key, entry) {
		if (is_bounced_by(entry, bounce))
			return entry;
	}
	return nullptr;
}

/*
 * A bounce has none of the message's headers, so it also matches if the message did. A record from 2.7 has no
 * queue ID, so it belongs to the latest candidate.
 */
static void add_bounce(struct collector *collector, const struct message_record *record)
{
	struct trace_list *list = &collector->logged;
	json_t *message = trace_list_find(list, key_of(record->relay, record->queue_id).text);
	json_t *bounced = find_bounced(message, record);

	for (size_t i = json_array_size(list->messages);
	        record->queue_id[0] == '\0' && bounced == nullptr && i-- > 0;) {
		message = json_array_get(list->messages, i);
		bounced = find_bounced(message, record);
	}
	if (bounced == nullptr && !is_match(collector->search, record))
		return;
	if (bounced == nullptr)
		message = find_or_add(list, record);
	json_t *entry = put_entry(message, record->outcome, entry_of(record, record->outcome));

	if (bounced != nullptr) {
		set_fate(bounced, "bounced", record->time_s);
		trace_copy_identity(entry, bounced);
	}
}

/* --- The quarantine --- */

/*
 * Returns the entry for the quarantined copy that `record` is about. If the arrival of the copy is not
 * listed, adds an entry to `list`, and returns NULL if that does not fit.
 */
static json_t *find_copy(
        struct collector *collector, struct trace_list *list, const struct message_record *record)
{
	const struct list_key copy = key_of(record->id, record->recipient);
	json_t *message = trace_list_find(&collector->logged, copy.text);
	struct message_record arrival = *record;

	snprintf(arrival.outcome, sizeof arrival.outcome, "%s", outcome_name(OUTCOME_QUARANTINED));
	if (message != nullptr)
		return get_entry(message, arrival.outcome, record->recipient);
	message = find_or_add(list, &arrival);
	if (message == nullptr)
		return nullptr;
	trace_list_link(list, copy.text, message);
	return put_entry(message, arrival.outcome, entry_of(record, "left_quarantine"));
}

/* Returns the entry for a record of an envelope, or NULL if that is not to be listed. */
static json_t *find_stored_copy(struct collector *collector, const struct message_record *record)
{
	if (record->time_s < collector->search->since || !is_match(collector->search, record))
		return nullptr;
	return find_copy(collector, &collector->quarantined, record);
}

static void on_quarantined(void *context, struct quarantine_envelope envelope, bool has_content)
{
	for (unsigned i = 0; i < envelope.count; i++) {
		json_t *entry = find_stored_copy(context, &envelope.records[i]);

		json_object_set_new(
		        entry, "state", json_string(has_content ? "quarantined" : "envelope_only"));
		json_object_del(entry, "fate");
		json_object_del(entry, "fate_time");
		json_object_del(entry, "copy");
	}
}

/* A failed read is reported when the quarantine is listed. */
static bool is_in_quarantine(const struct paths *paths, const char *id)
{
	struct quarantine_envelope envelope;
	bool is_kept = !quarantine_read_envelope(paths, AREA_HELD, id, &envelope) || envelope.count > 0;

	free(envelope.records);
	return is_kept;
}

/* Marks the released messages that can be sent again, and adds those that the log no longer has. */
static void on_released(void *context, struct quarantine_envelope envelope, bool has_content)
{
	struct collector *collector = context;

	for (unsigned i = 0; i < envelope.count && has_content; i++) {
		const struct message_record *record = &envelope.records[i];
		json_t *entry = find_stored_copy(collector, record);

		if (entry == nullptr)
			continue;
		bool is_shared = envelope.count > 1 || is_in_quarantine(collector->paths, record->id);

		set_fate(entry, MESSAGE_RELEASED, record->time_s);
		json_object_set_new(entry, "copy", json_string(is_shared ? "shared" : "own"));
	}
}

/* --- The log --- */

/* Skips canaries. A quarantined copy counts as gone until on_quarantined() finds it. */
static void add_match(struct collector *collector, const struct message_record *record)
{
	struct trace_list *list = &collector->logged;

	if (has_outcome(record, outcome_name(OUTCOME_DEFERRED)) || has_outcome(record, MESSAGE_SEND_DEFERRED))
		add_deferral(list, record);
	else if (has_outcome(record, outcome_name(OUTCOME_DELIVERED)) ||
	         has_outcome(record, outcome_name(OUTCOME_REFUSED)) ||
	         has_outcome(record, MESSAGE_SEND_REFUSED))
		put_entry(find_or_add(list, record), record->outcome, entry_of(record, record->outcome));
	else if (has_outcome(record, MESSAGE_SENT))
		add_handover(list, record);
	else if (has_outcome(record, MESSAGE_RELEASED) || has_outcome(record, MESSAGE_DELETED) ||
	         has_outcome(record, MESSAGE_EXPIRED))
		set_fate(find_copy(collector, list, record), record->outcome, record->time_s);
	else if (has_outcome(record, outcome_name(OUTCOME_QUARANTINED)))
		find_copy(collector, list, record);
}

/* Adds the recipients that the transaction of `record` lost before DATA. */
static void add_early_verdicts(struct collector *collector, const struct message_record *record)
{
	size_t count = collector->early_count;

	for (size_t i = count > EARLY_MAX ? count - EARLY_MAX : 0; i < count; i++) {
		struct message_record *early = &collector->early[i % EARLY_MAX];

		if (early->id[0] == '\0' || strcmp(early->id, record->id) != 0)
			continue;
		add_match(collector, early);
		early->id[0] = '\0';
	}
}

static void on_logged(void *context, const struct message_record *record)
{
	struct collector *collector = context;

	if (collector->oldest_s == 0 || record->time_s < collector->oldest_s)
		collector->oldest_s = record->time_s;
	/* An older message is collected if it was sent, since its bounce may be recent. */
	if (record->time_s < collector->search->since && !has_outcome(record, MESSAGE_SENT))
		return;
	if (has_outcome(record, MESSAGE_SEND_BOUNCED)) {
		add_bounce(collector, record);
	} else if (is_match(collector->search, record)) {
		if (matches_headers(collector->search, record))
			add_early_verdicts(collector, record);
		add_match(collector, record);
	} else if (record->size == 0) {
		collector->early[collector->early_count++ % EARLY_MAX] = *record;
	}
}

static enum exit_status search_quarantine(const struct cli *cli, struct collector *collector)
{
	int error = quarantine_list(&cli->paths, AREA_RELEASED, on_released, collector).error;

	if (error == 0)
		error = quarantine_list(&cli->paths, AREA_HELD, on_quarantined, collector).error;
	return error == 0 ? EXIT_OK : fail_quarantine(cli, error);
}

enum exit_status trace_ingress(
        const struct cli *cli, struct trace_query *query, json_t *entries, int64_t *log_start_s)
{
	struct collector collector = {.paths = &cli->paths,
	        .search = &query->search,
	        .logged = trace_list_create(query),
	        .quarantined = trace_list_create(query),
	        .early = allocate(EARLY_MAX, sizeof *collector.early)};
	enum exit_status status = become_ingress_user(cli);

	if (status == EXIT_OK && !message_log_read(&cli->paths, on_logged, &collector))
		status = fail_file(cli->paths.ingress);
	if (status == EXIT_OK)
		status = search_quarantine(cli, &collector);
	free(collector.early);
	trace_list_finish(&collector.logged, entries);
	trace_list_finish(&collector.quarantined, entries);
	*log_start_s = collector.oldest_s != 0 ? collector.oldest_s : time(NULL);
	return status;
}
