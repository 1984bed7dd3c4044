/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * `meshctl trace`: finds messages and tells their fate. Merges the queues (local and at our relays) with the
 * ingress's records by time. A relay's own log is listed separately.
 *
 * The queues are read first, so a message delivered in the meantime appears twice instead of being missed.
 */
#include <errno.h>
#include <string.h>
#include <strings.h>
#include <time.h>
#include <unistd.h>

#include "cli/commands/query.h"
#include "cli/commands/queue_client.h"
#include "cli/commands/trace_ingress.h"
#include "cli/commands/trace_relay_log.h"
#include "cli/render/text.h"
#include "store/config/config_files.h"
#include "store/state/message_log.h"

struct trace {
	struct trace_query query;
	json_t *queues;  /* from queue_client_query(), plus "is_filtered" if only the address was listed */
	time_t listed_s; /* when we asked for them */
	bool has_cut_queue;
	json_t *messages;    /* an entry for each recipient and outcome */
	json_t *unanswered;  /* the relays that did not list their queue, and why */
	int64_t log_start_s; /* how far back the ingress's log goes (Unix time); 0 without an ingress */
};

/* --- The queues --- */

static bool is_cut(const json_t *queue)
{
	return field_integer(queue, "total") > (long long)json_array_size(json_object_get(queue, "messages"));
}

static json_t *find_queue(const json_t *queues, const char *relay_key)
{
	for (size_t i = 0; i < json_array_size(queues); i++) {
		if (field_equals(field_object(json_array_get(queues, i), "relay"), "key", relay_key))
			return json_array_get(queues, i);
	}
	return NULL;
}

/*
 * Lists the whole queues, because a relay can filter only by a complete envelope address. Where a queue is
 * too long for one listing, asks again with that filter.
 */
static enum exit_status list_queues(const struct cli *cli, struct trace *trace)
{
	json_t *filtered = NULL;
	enum exit_status status;

	trace->listed_s = time(NULL);
	status = queue_client_query(cli, NULL, &trace->queues);
	for (size_t i = 0; i < json_array_size(trace->queues) && status == EXIT_OK; i++) {
		const json_t *queue = json_array_get(trace->queues, i);

		if (!is_cut(queue) || trace->query.search.kind == SEARCH_FRAGMENT)
			continue;
		if (filtered == NULL)
			status = queue_client_query(cli, trace->query.search.address, &filtered);
		json_t *narrower = find_queue(filtered, field_text(field_object(queue, "relay"), "key"));

		if (field_equals(narrower, "state", "listed")) {
			json_object_set_new(narrower, "is_filtered", json_true());
			json_array_set(trace->queues, i, narrower);
		}
	}
	json_decref(filtered);
	return status;
}

static const char *queued_state(const json_t *message)
{
	if (field_flag(message, "on_hold"))
		return "on_hold";
	return field_flag(message, "is_outbound") ? "queued_outbound" : "queued";
}

/* Returns the entry in `messages` that handed the queued message to `relay`, or NULL. */
static json_t *find_handover(const json_t *messages, const json_t *relay, const json_t *queued)
{
	for (size_t i = json_array_size(messages); i-- > 0;) {
		json_t *message = json_array_get(messages, i);

		if (field_equals(message, "state", "handed_over") &&
		        field_equals(message, "queue_id", field_text(queued, "id")) &&
		        field_equals(message, "relay_key", field_text(relay, "key")) &&
		        strcasecmp(field_text(message, "recipient"), field_text(queued, "recipient")) == 0)
			return message;
	}
	return NULL;
}

static bool is_queued_match(const struct trace_query *query, const json_t *queued)
{
	const char *sender = field_text(queued, "sender"), *recipient = field_text(queued, "recipient");
	const struct search *search = &query->search;
	long long time_s = field_integer(queued, "time");

	return time_s >= search->since && trace_query_admits(query, time_s) && !is_test_message(recipient) &&
	       (search_matches_address(search, sender) || search_matches_address(search, recipient) ||
	               search_matches_id(search, field_text(queued, "id")));
}

/* Returns the number of the message for a new entry. The entries from index `first` are of this queue. */
static long long message_number(
        const json_t *messages, size_t first, const json_t *queued, const json_t *handover)
{
	if (handover != nullptr)
		return field_integer(handover, "message");
	for (size_t i = first; i < json_array_size(messages); i++) {
		if (field_equals(json_array_get(messages, i), "id", field_text(queued, "id")))
			return field_integer(json_array_get(messages, i), "message");
	}
	return (long long)json_array_size(messages);
}

static void add_queue(struct trace *trace, const json_t *queue)
{
	const json_t *listed = json_object_get(queue, "messages");
	const json_t *relay = field_object(queue, "relay");
	const char *state = field_text(queue, "state");
	size_t first = json_array_size(trace->messages);

	if (strcmp(state, "listed") != 0)
		json_array_append_new(trace->unanswered,
		        json_pack("{s:s, s:s}", "relay", field_text(relay, "name"), "state", state));
	trace->has_cut_queue |= is_cut(queue);
	for (size_t i = 0; i < json_array_size(listed); i++) {
		const json_t *queued = json_array_get(listed, i);
		json_t *handover = find_handover(trace->messages, relay, queued);

		if (handover == NULL && !is_queued_match(&trace->query, queued))
			continue;
		json_t *message = json_pack("{s:I, s:s, s:s, s:s, s:s, s:s, s:b, s:s}", "time",
		        field_integer(queued, "time"), "state", queued_state(queued), "id",
		        field_text(queued, "id"), "sender", field_text(queued, "sender"), "recipient",
		        field_text(queued, "recipient"), "relay", field_text(relay, "name"), "is_here",
		        field_flag(relay, "is_self"), "reply", field_text(queued, "reason"));

		if (field_equals(handover, "fate", "unknown"))
			json_object_set_new(handover, "fate", json_string("queued"));
		if (handover != NULL)
			trace_copy_identity(message, handover);
		json_object_set_new(message, "message",
		        json_integer(message_number(trace->messages, first, queued, handover)));
		json_object_set(message, TRACE_BEGAN,
		        handover != nullptr ? json_object_get(handover, TRACE_BEGAN)
		                            : json_object_get(message, "time"));
		json_array_append_new(trace->messages, message);
	}
}

/* --- Outbound mail that is not listed --- */

/* Returns true if `queue` has the message under another spelling of its recipient, or maybe its bounce. */
static bool may_hold(const json_t *queue, const json_t *handover)
{
	const json_t *listed = json_object_get(queue, "messages");
	bool is_respelled = !is_printable_ascii(field_text(handover, "recipient"));
	bool is_rewritten = field_equals(handover, "cause", MESSAGE_REWRITTEN); /* it bounces to postmaster */

	for (size_t i = 0; i < json_array_size(listed); i++) {
		const json_t *queued = json_array_get(listed, i);

		if (is_respelled && field_equals(queued, "id", field_text(handover, "queue_id")))
			return true;
		if (field_equals(queued, "sender", "") &&
		        (is_rewritten || strcasecmp(field_text(queued, "recipient"),
		                                 field_text(handover, "sender")) == 0))
			return true;
	}
	return false;
}

/* Returns true if the exit's listing would have shown the message, were it still queued. */
static bool has_left_queue(const struct trace *trace, const json_t *handover)
{
	const json_t *queue = find_queue(trace->queues, field_text(handover, "relay_key"));
	const char *sender = field_text(handover, "sender"), *address = trace->query.search.address;

	/* An exit lists no mail with a null sender for us. */
	if (sender[0] == '\0' || field_equals(handover, "queue_id", "") ||
	        field_integer(handover, "time") >= trace->listed_s)
		return false;
	if (!field_equals(queue, "state", "listed") || is_cut(queue) || may_hold(queue, handover))
		return false;
	return !field_flag(queue, "is_filtered") ||
	       queue_address_matches(address, field_text(handover, "recipient")) ||
	       (queue_address_matches(address, sender) &&
	               !field_equals(handover, "cause", MESSAGE_REWRITTEN));
}

/* --- The command --- */

static enum exit_status collect(const struct cli *cli, struct trace *trace)
{
	enum exit_status status = EXIT_OK;

	if (access(cli->paths.ingress, F_OK) == 0 || errno != ENOENT)
		status = trace_ingress(cli, &trace->query, trace->messages, &trace->log_start_s);
	for (size_t i = 0; i < json_array_size(trace->queues); i++)
		add_queue(trace, json_array_get(trace->queues, i));
	for (size_t i = 0; i < json_array_size(trace->messages); i++) {
		json_t *message = json_array_get(trace->messages, i);

		if (field_equals(message, "fate", "unknown") && has_left_queue(trace, message))
			json_object_set_new(message, "fate", json_string("left_queue"));
	}
	trace_sort(trace->messages);
	return status;
}

/* Returns false on a relay without mailboxes, whose ingress runs but logs nothing. True if unsure. */
static bool may_be_home(const struct cli *cli)
{
	struct config config;
	struct config_error error;
	bool is_home =
	        config_load(cli->paths.etc, &config, &error) != RESULT_OK || config.settings.domain_count > 0;

	config_fini(&config);
	return is_home;
}

static bool read_query(const struct cli *cli, struct trace_query *query)
{
	const char *until = cli_option(cli, "--until");
	time_t until_s = 0;

	if (!search_read(cli, &query->search) || (until != nullptr && !read_time(until, &until_s)))
		return false;
	query->until_s = until_s;
	return true;
}

static void add_results(const struct trace *trace, bool is_home, json_t *view)
{
	const struct search *search = &trace->query.search;
	int64_t omitted_s = trace->query.omitted_s;

	trace_end_page(&trace->query, trace->messages);
	trace_end_page(&trace->query, json_object_get(view, "relay_log"));
	json_object_update_new(view, json_pack("{s:s, s:O, s:O, s:b}", "address",
	                                     search->kind == SEARCH_FRAGMENT ? search->text : search->address,
	                                     "messages", trace->messages, "unanswered", trace->unanswered,
	                                     "is_cut", trace->has_cut_queue || omitted_s != 0));
	if (omitted_s != 0)
		json_object_set_new(view, "until_time", json_integer(omitted_s + 1));
	if (is_home && trace->log_start_s > search->since)
		json_object_set_new(view, "log_start_time", json_integer(trace->log_start_s));
}

enum exit_status command_trace(struct cli *cli)
{
	struct trace trace = {.queues = NULL};

	if (!read_query(cli, &trace.query))
		return EXIT_USAGE;
	enum exit_status status = list_queues(cli, &trace);
	bool is_home = may_be_home(cli);
	json_t *view = json_object();

	if (status == EXIT_OK && config_has_relay_queue(&cli->paths)) /* before collect() gives up root */
		trace_relay_log(&cli->paths, &trace.query, view);
	trace.messages = json_array();
	trace.unanswered = json_array();
	if (status == EXIT_OK)
		status = collect(cli, &trace);
	if (status == EXIT_OK) {
		add_results(&trace, is_home, view);
		query_print(cli, render_trace, json_incref(view));
	}
	json_decref(view);
	json_decref(trace.queues);
	json_decref(trace.messages);
	json_decref(trace.unanswered);
	return status;
}
