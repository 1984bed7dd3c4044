/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "cli/commands/queue_client.h"

#include <ctype.h>
#include <string.h>
#include <time.h>

#include "cli/commands/query.h"
#include "cli/render/text.h"
#include "proto/types/idn.h"

enum {
	POLL_INTERVAL_MS = 200,
	POLLS_MAX = 100, /* 20 s in total: relays rate-limit listings, and long queues are slow to list */
};

bool queue_read_address(const char *typed, char out[QUEUED_ADDRESS_SIZE])
{
	size_t length = strlen(typed);
	char domain[DOMAIN_LENGTH_MAX + 1];
	const char *at_sign;

	if (length > 2 && typed[0] == '<' && typed[length - 1] == '>') {
		typed++;
		length -= 2;
	}
	if (length >= QUEUED_ADDRESS_SIZE - 1)
		length = 0;
	snprintf(out, QUEUED_ADDRESS_SIZE, "%s%.*s", strchr(typed, '@') == NULL ? "@" : "", (int)length,
	        typed);
	idn_to_ascii(out, QUEUED_ADDRESS_SIZE);
	at_sign = strrchr(out, '@');
	if (at_sign != NULL && strchr(at_sign, '.') != NULL) {
		if (!read_domain(at_sign + 1, domain))
			return false;
		if (out[strlen(out) - 1] == '.')
			out[strlen(out) - 1] = '\0';
		if (listing_address_is_valid(text_bytes(out)))
			return true;
	}
	fail_as(ERROR_INVALID_VALUE, "", _("\"%s\" is not an email address or a domain"), typed);
	return false;
}

bool queue_address_matches(const char *wanted, const char *address)
{
	const char *wanted_domain = strrchr(wanted, '@'), *at_sign = strrchr(address, '@');
	size_t wanted_length = (size_t)(wanted_domain - wanted);
	char domain[QUEUED_ADDRESS_SIZE];

	if (at_sign == NULL)
		return false;
	snprintf(domain, sizeof domain, "%s", at_sign);
	idn_to_ascii(domain, sizeof domain);
	if (strcasecmp(domain, wanted_domain) != 0)
		return false;
	if (wanted_length == 0)
		return true;
	return strncasecmp(address, wanted, wanted_length) == 0 &&
	       (address + wanted_length == at_sign ||
	               (address[wanted_length] == '+' && !strchr(wanted, '+')));
}

static bool is_pending(const json_t *queues)
{
	return find_by_field(queues, "state", "pending") != NULL;
}

enum exit_status queue_client_query(const struct cli *cli, char *address, json_t **queues)
{
	char id[sizeof "-9223372036854775808"], *arguments[] = {id};
	json_t *query;
	enum exit_status status = query_fetch(cli, "ask-queues", address != NULL, &address, &query);

	for (unsigned polls = 0; status == EXIT_OK; polls++) {
		if (polls == POLLS_MAX || !is_pending(json_object_get(query, "queues"))) {
			*queues = json_incref(json_object_get(query, "queues"));
			json_decref(query);
			break;
		}
		snprintf(id, sizeof id, "%lld", field_integer(query, "id"));
		json_decref(query);
		nanosleep(&(struct timespec){.tv_nsec = POLL_INTERVAL_MS * 1000000L}, NULL);
		status = query_fetch(cli, "queue-answers", 1, arguments, &query);
	}
	return status;
}

/* --- The summary --- */

/* Tests whether a summary entry is about the queue at `relay`. Entries for our own queue have no "relay". */
static bool is_entry_for_relay(const json_t *entry, const json_t *relay)
{
	const char *key = field_flag(relay, "is_self") ? "" : field_text(relay, "key");

	return strcmp(field_text(field_object(entry, "relay"), "key"), key) == 0;
}

/*
 * Finds or adds the entry for `message` at `relay`. Entries are keyed by recipient domain, or by sender
 * domain for outbound mail.
 */
static json_t *get_entry(json_t *summary, json_t *relay, const json_t *message)
{
	bool is_outbound = field_flag(message, "is_outbound");
	const char *at_sign = strrchr(field_text(message, is_outbound ? "sender" : "recipient"), '@');
	char domain[QUEUED_ADDRESS_SIZE];
	json_t *entry;

	snprintf(domain, sizeof domain, "%s", at_sign != NULL ? at_sign + 1 : "");
	for (char *at = domain; *at != '\0'; at++)
		*at = (char)(isgraph(*at & 0x7f) ? tolower(*at & 0x7f) : '?'); /* keep it ASCII */
	for (size_t i = 0; i < json_array_size(summary); i++) {
		entry = json_array_get(summary, i);
		if (is_entry_for_relay(entry, relay) && field_equals(entry, "domain", domain) &&
		        field_flag(entry, "is_outbound") == is_outbound)
			return entry;
	}
	entry = json_pack("{s:s, s:O?, s:i, s:i, s:i, s:b}", "domain", domain, "relay",
	        field_flag(relay, "is_self") ? NULL : relay, "count", 0, "size_kib", 0, "oldest_age_s", 0,
	        "on_hold", false);
	if (is_outbound)
		json_object_set_new(entry, "is_outbound", json_true());
	json_array_append_new(summary, entry);
	return entry;
}

/*
 * Recomputes an entry's count, age and hold flag from `messages`. These are sorted oldest first, and a
 * message appears once for each of its recipients.
 */
static void recount(json_t *entry, const json_t *messages)
{
	long long count = 0, age_s = field_integer(json_array_get(messages, 0), "age_s");
	const char *previous_id = "";
	bool is_held = false;

	for (size_t i = 0; i < json_array_size(messages); i++) {
		const json_t *message = json_array_get(messages, i);

		count += strcmp(field_text(message, "id"), previous_id) != 0;
		previous_id = field_text(message, "id");
		is_held |= field_flag(message, "on_hold");
	}
	json_object_set_new(entry, "count", json_integer(count));
	json_object_set_new(entry, "oldest_age_s", json_integer(age_s));
	json_object_set_new(entry, "on_hold", json_boolean(is_held));
}

static void merge_queue(json_t *summary, const json_t *queue)
{
	const json_t *messages = json_object_get(queue, "messages");
	json_t *relay = field_object(queue, "relay");
	bool is_complete = field_equals(queue, "state", "listed") &&
	                   field_integer(queue, "total") <= (long long)json_array_size(messages);

	for (size_t i = 0; i < json_array_size(messages); i++) {
		json_t *message = json_array_get(messages, i);
		json_t *entry = get_entry(summary, relay, message);

		if (json_object_get(entry, "messages") == NULL)
			json_object_set_new(entry, "messages", json_array());
		json_array_append(json_object_get(entry, "messages"), message);
	}
	for (size_t i = json_array_size(summary); i-- > 0;) {
		json_t *entry = json_array_get(summary, i);
		const json_t *listed = json_object_get(entry, "messages");
		/*
		 * An entry has no message count if the loop above created it, or if it exists only to report
		 * that the relay's probe of our mail server failed.
		 */
		bool has_count = field_integer(entry, "count") > 0;

		if (!is_entry_for_relay(entry, relay))
			continue;
		if (listed != NULL && !is_complete && !has_count)
			json_object_set_new(entry, "is_partial", json_true());
		if (listed != NULL && (is_complete || !has_count))
			recount(entry, listed);
		else if (listed == NULL && is_complete && has_count)
			json_array_remove(summary, i);
	}
}

void queue_summary_merge(json_t *summary, const json_t *queues)
{
	for (size_t i = 0; json_is_array(summary) && i < json_array_size(queues); i++)
		merge_queue(summary, json_array_get(queues, i));
}
