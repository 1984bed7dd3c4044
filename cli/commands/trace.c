/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * `meshctl trace ADDRESS`: finds messages to or from an address. Merges three sources by time: the queues
 * (local and at our relays), the ingress log and the quarantine.
 *
 * The queues are read first, so a message delivered in the meantime appears twice instead of being missed.
 */
#include <ctype.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <unistd.h>

#include "cli/commands/query.h"
#include "cli/commands/queue_client.h"
#include "cli/render/text.h"
#include "proto/ingress/verdict.h"
#include "proto/util/alloc.h"
#include "proto/wire/queued_message.h"
#include "store/config/config_files.h"
#include "store/state/message_log.h"

enum { SHOWN_MAX = 100 }; /* only this many of the newest messages are kept per source */

struct trace {
	const struct paths *paths;
	char address[QUEUED_ADDRESS_SIZE]; /* the address to look for, or "@DOMAIN" */
	time_t since;
	json_t *messages;
	json_t *unanswered; /* the relays that did not list their queue, and why */
	bool is_truncated;  /* older messages were omitted */
};

/* Appends `message` to `list`, which takes ownership. Drops the oldest entry if there are over SHOWN_MAX. */
static void append_bounded(struct trace *trace, json_t *list, json_t *message)
{
	json_array_append_new(list, message);
	if (json_array_size(list) > SHOWN_MAX) {
		json_array_remove(list, 0);
		trace->is_truncated = true;
	}
}

/* --- The queues --- */

static const char *queued_state(const json_t *message)
{
	if (field_flag(message, "on_hold"))
		return "on_hold";
	return field_flag(message, "is_outbound") ? "queued_outbound" : "queued";
}

static void add_queue(struct trace *trace, const json_t *queue)
{
	const json_t *listed = json_object_get(queue, "messages");
	const json_t *relay = field_object(queue, "relay");
	const char *state = field_text(queue, "state");

	if (strcmp(state, "listed") != 0)
		json_array_append_new(trace->unanswered,
		        json_pack("{s:s, s:s}", "relay", field_text(relay, "name"), "state", state));
	trace->is_truncated |= field_integer(queue, "total") > (long long)json_array_size(listed);
	for (size_t i = 0; i < json_array_size(listed); i++) {
		const json_t *message = json_array_get(listed, i);

		if (field_integer(message, "time") < trace->since)
			continue;
		json_array_append_new(trace->messages,
		        json_pack("{s:I, s:s, s:s, s:s, s:s, s:s, s:b, s:s}", "time",
		                field_integer(message, "time"), "state", queued_state(message), "id",
		                field_text(message, "id"), "sender", field_text(message, "sender"),
		                "recipient", field_text(message, "recipient"), "relay",
		                field_text(relay, "name"), "is_here", field_flag(relay, "is_self"), "reply",
		                field_text(message, "reason")));
	}
}

/* --- The ingress --- */

/* Collects matching messages from the ingress log or the quarantine. */
struct collector {
	struct trace *trace;
	json_t *list;
};

static bool is_traced(const struct trace *trace, const struct message_record *record)
{
	return record->time_s >= trace->since &&
	       (queue_address_matches(trace->address, record->sender) ||
	               queue_address_matches(trace->address, record->recipient));
}

static json_t *message_of(const struct message_record *record, const char *state)
{
	json_t *message = record_to_json_value(&message_record_schema, record);

	json_object_del(message, "outcome");
	json_object_set_new(message, "state", json_string(state));
	return message;
}

static void on_quarantined(void *context, struct quarantine_envelope envelope, bool has_content)
{
	struct collector *collector = context;

	for (unsigned i = 0; i < envelope.count; i++) {
		const struct message_record *record = &envelope.records[i];

		if (is_traced(collector->trace, record))
			append_bounded(collector->trace, collector->list,
			        message_of(record, has_content ? "quarantined" : "envelope_only"));
	}
}

/* Removes from `list` an earlier deferral of the same message and returns its number of attempts, or 0. */
static long long take_earlier_attempts(json_t *list, const json_t *message)
{
	static const char *const names[] = {"state", "sender", "recipient", "relay_key", "size"};

	for (size_t i = json_array_size(list); i-- > 0;) {
		const json_t *earlier = json_array_get(list, i);
		long long attempts = field_integer(earlier, "attempts");
		bool is_same = true;

		for (size_t k = 0; k < ARRAY_COUNT(names); k++)
			is_same &= json_equal(json_object_get(earlier, names[k]),
			                   json_object_get(message, names[k])) != 0;
		if (is_same) {
			json_array_remove(list, i);
			return attempts;
		}
	}
	return 0;
}

static bool has_outcome(const struct message_record *record, enum outcome outcome)
{
	return strcmp(record->outcome, outcome_name(outcome)) == 0;
}

static bool is_in_quarantine(const struct paths *paths, const struct message_record *record)
{
	struct quarantine_envelope envelope = quarantine_read_envelope(paths, record->id);
	bool is_kept = false;

	for (unsigned i = 0; i < envelope.count; i++)
		is_kept |= strcmp(envelope.records[i].recipient, record->recipient) == 0;
	free(envelope.records);
	return is_kept;
}

static void on_logged(void *context, const struct message_record *record)
{
	struct collector *collector = context;
	json_t *message;

	if (!is_traced(collector->trace, record))
		return;
	if (has_outcome(record, OUTCOME_DEFERRED) || strcmp(record->outcome, MESSAGE_SEND_DEFERRED) == 0) {
		message = message_of(record, record->outcome);
		json_object_set_new(message, "attempts",
		        json_integer(take_earlier_attempts(collector->list, message) + 1));
	} else if (has_outcome(record, OUTCOME_DELIVERED) || has_outcome(record, OUTCOME_REFUSED) ||
	           strcmp(record->outcome, MESSAGE_SEND_BOUNCED) == 0 ||
	           strcmp(record->outcome, MESSAGE_SEND_REFUSED) == 0) {
		message = message_of(record, record->outcome);
	} else if (strcmp(record->outcome, MESSAGE_SENT) == 0) {
		message = message_of(record, "handed_over");
	} else if (has_outcome(record, OUTCOME_QUARANTINED) &&
	           !is_in_quarantine(collector->trace->paths, record)) {
		message = message_of(record, "left_quarantine");
	} else {
		return; /* a canary, or a message still in quarantine, which on_quarantined() adds */
	}
	append_bounded(collector->trace, collector->list, message);
}

static enum exit_status add_ingress(const struct cli *cli, struct trace *trace)
{
	struct collector logged = {trace, json_array()}, quarantined = {trace, json_array()};
	enum exit_status status = become_ingress_user(cli);

	if (status == EXIT_OK && !message_log_read(&cli->paths, on_logged, &logged))
		status = fail_file(cli->paths.ingress);
	if (status == EXIT_OK && !quarantine_list(&cli->paths, on_quarantined, &quarantined) &&
	        errno != ENOENT)
		status = fail_file(cli->paths.ingress);
	json_array_extend(trace->messages, logged.list);
	json_array_extend(trace->messages, quarantined.list);
	json_decref(logged.list);
	json_decref(quarantined.list);
	return status;
}

/* --- The command --- */

/* Sorts oldest first. Uses insertion sort, since that is stable and the list is short. */
static void sort_by_time(json_t *list)
{
	for (size_t i = 1; i < json_array_size(list); i++) {
		json_t *message = json_array_get(list, i);
		size_t place = i;

		while (place > 0 && field_integer(json_array_get(list, place - 1), "time") >
		                            field_integer(message, "time"))
			place--;
		json_array_insert(list, place, message);
		json_array_remove(list, i + 1);
	}
}

static enum exit_status collect(const struct cli *cli, struct trace *trace)
{
	json_t *queues = NULL;
	enum exit_status status = queue_client_query(cli, trace->address, &queues);

	for (size_t i = 0; i < json_array_size(queues); i++)
		add_queue(trace, json_array_get(queues, i));
	json_decref(queues);
	if (status == EXIT_OK && (access(cli->paths.ingress, F_OK) == 0 || errno != ENOENT))
		status = add_ingress(cli, trace);
	sort_by_time(trace->messages);
	return status;
}

/* Prints a command that finds the mail that this relay forwarded without queuing it. */
static void print_log_search(const struct trace *trace)
{
	char pattern[QUEUED_ADDRESS_SIZE] = "";

	/* A wildcard replaces each character that the shell or grep might interpret. */
	for (size_t i = 0; trace->address[i] != '\0'; i++) {
		char c = trace->address[i];

		pattern[i] = (char)(isalnum((unsigned char)c) || strchr("@+-_", c) != NULL ? c : '.');
	}
	print_wrapped(
	        stdout, 0, _("To search this relay's log for mail that it forwarded or rejected, run:"));
	printf("  journalctl --namespace=meshd-relay -u meshd-relay@%s | grep -ie %s\n", trace->paths->net,
	        pattern);
}

enum exit_status command_trace(struct cli *cli)
{
	const char *since = cli_option(cli, "--since");
	bool is_relay = config_has_relay_queue(&cli->paths); /* before collect() drops privileges */
	struct trace trace = {.paths = &cli->paths};
	enum exit_status status;

	if (!queue_read_address(cli->argv[0], trace.address))
		return EXIT_USAGE;
	if (since != NULL && !read_time(since, &trace.since))
		return EXIT_USAGE;
	trace.messages = json_array();
	trace.unanswered = json_array();
	status = collect(cli, &trace);
	if (status == EXIT_OK)
		query_print(cli, render_trace,
		        json_pack("{s:s, s:O, s:O, s:b}", "address", trace.address, "messages",
		                trace.messages, "unanswered", trace.unanswered, "is_cut",
		                trace.is_truncated));
	if (status == EXIT_OK && is_relay && !cli->is_json)
		print_log_search(&trace);
	json_decref(trace.messages);
	json_decref(trace.unanswered);
	return status;
}
