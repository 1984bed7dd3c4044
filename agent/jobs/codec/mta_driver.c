/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The line formats of the MTA driver's verbs, whose other end doc/new-mail-server.md describes.
 * format.h explains the notation.
 */
#include <inttypes.h>

#include "agent/jobs/codec/format.h"
#include "proto/util/alloc.h"
#include "store/lines.h"

/* --- list-queue, list-home-queue ---
 *
 * Request:	DOMAIN ...
 * Result:	DOMAIN MESSAGES KIB OLDEST_S none|held|reply|connection|local [REASON] ...
 *		lifetime SECONDS
 *		[free KIB]
 *
 * After "reply", REASON begins with the reply code.
 */

static const char *const deferrals[] = {
        [DEFERRAL_NONE] = "none",
        [DEFERRAL_HELD] = "held",
        [DEFERRAL_REPLY] = "reply",
        [DEFERRAL_CONNECTION] = "connection",
        [DEFERRAL_LOCAL] = "local",
};

static void encode_queue_result(struct buffer *w, const struct job_result *result)
{
	for (unsigned i = 0; i < result->queue.count; i++) {
		const struct queue_stats *stats = &result->queue.domains[i];

		buffer_printf(w, "%s %" PRIu64 " %" PRIu64 " %" PRId64 " ", stats->domain, stats->count,
		        stats->kib, stats->oldest_s);
		put_status(w, deferrals[stats->deferral], stats->reason);
	}
	buffer_printf(w, "lifetime %" PRIu64 "\n", result->queue.lifetime_s);
	if (result->queue.has_free_kib)
		buffer_printf(w, "free %" PRIu64 "\n", result->queue.free_kib);
}

static void take_deferral(struct fields *fields, struct queue_stats *stats)
{
	enum { REPLY_CODE_DIGITS = 3, REPLY_CODE_MIN = 400, REPLY_CODE_MAX = 599 };
	uint64_t code = 0;

	stats->deferral = fields_keyword(fields, deferrals, ARRAY_COUNT(deferrals));
	fields_reason(fields, stats->reason);
	if (stats->deferral != DEFERRAL_REPLY)
		return;
	if (!field_number(bytes_of(stats->reason, REPLY_CODE_DIGITS), REPLY_CODE_MAX, &code) ||
	        code < REPLY_CODE_MIN)
		fields->failed = true;
	stats->reply_code = (uint16_t)code;
}

static void take_queue_stats(struct fields *fields, struct queue_result *queue)
{
	struct queue_stats stats = {.count = 0};

	fields_domain(fields, stats.domain);
	stats.count = fields_number(fields, UINT32_MAX);
	stats.kib = fields_number(fields, UINT32_MAX);
	stats.oldest_s = (int64_t)fields_number(fields, UINT32_MAX);
	take_deferral(fields, &stats);
	if (fields_end(fields) && stats.count > 0)
		*(struct queue_stats *)array_add(&queue->domains, &queue->count, sizeof stats) = stats;
}

static void take_queue_line(struct fields *fields, struct queue_result *queue)
{
	if (fields_accept(fields, "lifetime")) {
		queue->lifetime_s = fields_number(fields, UINT32_MAX);
	} else if (fields_accept(fields, "free")) {
		queue->free_kib = fields_number(fields, INT64_MAX);
		queue->has_free_kib = fields_end(fields);
	} else {
		take_queue_stats(fields, queue);
	}
}

static void decode_queue_result(struct bytes text, struct job_result *result)
{
	struct fields fields;

	while (fields_next_line(&text, &fields)) {
		take_queue_line(&fields, &result->queue);
		if (!fields_end(&fields))
			reject_entry(result, &fields);
	}
}

const struct job_format queue_format = {
        .name = "list-queue",
        .encode_request = encode_domains,
        .decode_request = decode_domains,
        .encode_result = encode_queue_result,
        .decode_result = decode_queue_result,
};

const struct job_format home_queue_format = {
        .name = "list-home-queue",
        .encode_request = encode_domains,
        .decode_request = decode_domains,
        .encode_result = encode_queue_result,
        .decode_result = decode_queue_result,
};

/* --- list-messages ---
 *
 * Request:	[address ADDRESS]
 *		DOMAIN ...
 * Result:	total MESSAGES
 *		ARRIVAL_S ID <SENDER> RECIPIENT none|held|reply|connection|local [REASON] ...
 */

static void encode_listing_request(struct buffer *w, const struct job_request *request)
{
	if (request->listed_address[0] != '\0')
		buffer_printf(w, "address %s\n", request->listed_address);
	encode_domains(w, request);
}

static bool decode_listing_request(struct bytes text, struct job_request *request)
{
	struct bytes rest = text;
	struct fields fields;

	if (!fields_next_line(&rest, &fields) || !fields_accept(&fields, "address"))
		return decode_domains(text, request);
	fields_string(&fields, request->listed_address, sizeof request->listed_address);
	return fields_end(&fields) && decode_domains(rest, request);
}

static void encode_listing_result(struct buffer *w, const struct job_result *result)
{
	buffer_printf(w, "total %" PRIu32 "\n", result->messages.total);
	for (unsigned i = 0; i < result->messages.count; i++) {
		const struct queued_message *message = &result->messages.list[i];

		buffer_printf(w, "%" PRIu32 " %s <%s> %s ", message->arrival_s, message->id, message->sender,
		        message->recipient);
		put_status(w, deferrals[message->deferral], message->reason);
	}
}

static void take_queued_message(struct fields *fields, struct queued_message *message)
{
	char path[QUEUED_ADDRESS_SIZE + 2] = "";
	size_t length;

	message->arrival_s = (uint32_t)fields_number(fields, UINT32_MAX);
	fields_string(fields, message->id, sizeof message->id);
	fields_string(fields, path, sizeof path);
	length = strlen(path);
	if (length >= 2 && path[0] == '<' && path[length - 1] == '>')
		memcpy(message->sender, path + 1, length - 2);
	else
		fields->failed = true;
	fields_string(fields, message->recipient, sizeof message->recipient);
	message->deferral = (uint8_t)fields_keyword(fields, deferrals, ARRAY_COUNT(deferrals));
	fields_reason(fields, message->reason);
}

static void decode_listing_result(struct bytes text, struct job_result *result)
{
	struct message_listing *listing = &result->messages;
	struct fields fields = {.failed = true};

	if (fields_next_line(&text, &fields)) {
		fields.failed = !fields_accept(&fields, "total");
		listing->total = (uint32_t)fields_number(&fields, UINT32_MAX);
	}
	while (fields_end(&fields) && listing->count < QUEUED_MESSAGES_MAX &&
	        fields_next_line(&text, &fields))
		take_queued_message(
		        &fields, array_add(&listing->list, &listing->count, sizeof *listing->list));
	if (!fields_end(&fields))
		reject_result(result, &fields);
}

const struct job_format list_messages_format = {
        .name = "list-messages",
        .encode_request = encode_listing_request,
        .decode_request = decode_listing_request,
        .encode_result = encode_listing_result,
        .decode_result = decode_listing_result,
};

/* --- flush ---
 *
 * Request:	DOMAIN ...
 */

const struct job_format flush_format = {
        .name = "flush",
        .encode_request = encode_domains,
        .decode_request = decode_domains,
};

/* --- list-recipients (result), set-recipients (request) ---
 *
 *	@DOMAIN
 *	LOCAL_PART|* ...		one a line
 */

static void put_recipient_lists(struct buffer *w, const struct recipient_lists *recipients)
{
	for (unsigned i = 0; i < recipients->count; i++) {
		buffer_append_texts(w, "@", recipients->lists[i].domain, "\n");
		buffer_append(w, recipients->lists[i].local_parts, recipients->lists[i].length);
	}
}

/* Moves the lines before the next "@DOMAIN" from `text` to `local_parts`. */
static void take_local_parts(struct bytes *text, struct buffer *local_parts, struct job_result *result)
{
	struct bytes rest = *text;
	struct fields fields;

	while (fields_next_line(&rest, &fields) && fields.rest.data[0] != '@') {
		struct bytes part = fields_take(&fields);

		*text = rest;
		if (!fields_end(&fields) ||
		        local_part_check((const char *)part.data, part.length) != RESULT_OK) {
			reject_entry(result, &fields);
			continue;
		}
		buffer_append(local_parts, part.data, part.length);
		buffer_append_texts(local_parts, "\n");
	}
}

static void decode_recipients_result(struct bytes text, struct job_result *result)
{
	struct fields fields;

	while (fields_next_line(&text, &fields)) {
		struct buffer local_parts = {.max = SIZE_MAX};
		char heading[1 + DOMAIN_LENGTH_MAX + 1] = "";
		const char *domain = heading + 1;

		fields_string(&fields, heading, sizeof heading);
		take_local_parts(&text, &local_parts, result);
		if (fields_end(&fields) && heading[0] == '@' &&
		        domain_check(domain, strlen(domain)) == RESULT_OK)
			recipient_lists_add(&result->recipients, domain, buffer_bytes(&local_parts));
		else
			reject_entry(result, &fields);
		buffer_fini(&local_parts);
	}
}

static void encode_recipients_result(struct buffer *w, const struct job_result *result)
{
	put_recipient_lists(w, &result->recipients);
}

static void encode_recipient_maps_request(struct buffer *w, const struct job_request *request)
{
	put_recipient_lists(w, &request->recipients);
}

static bool decode_recipient_maps_request(struct bytes text, struct job_request *request)
{
	struct job_result decoded = {.type = JOB_RECIPIENTS};

	decode_recipients_result(text, &decoded);
	request->recipients = decoded.recipients;
	return decoded.rejected == 0;
}

const struct job_format recipients_format = {
        .name = "list-recipients",
        .encode_request = encode_domains,
        .decode_request = decode_domains,
        .encode_result = encode_recipients_result,
        .decode_result = decode_recipients_result,
};

const struct job_format recipient_maps_format = {
        .name = "set-recipients",
        .encode_request = encode_recipient_maps_request,
        .decode_request = decode_recipient_maps_request,
};

/* --- set-routes ---
 *
 * Request:	HOST probe KEY ...
 *		DOMAIN STATE ADDRESS PORT PIN,PIN ...
 * Result:	DOMAIN ADDRESS PORT ...		routes in the tables that the request does not name
 */

static const char *const route_states[ROUTE_STATES] = {
        [ROUTE_ACTIVE] = "active",
        [ROUTE_OVER_QUOTA] = "over-quota",
        [ROUTE_EXPIRED] = "expired",
        [ROUTE_ON_HOLD] = "on-hold",
        [ROUTE_DELETED] = "deleted",
};

/*
 * Formatted next hops are cached, by the last byte of their address. Thousands of routes share a few next
 * hops, and formatting each anew would dominate the time to encode a request.
 */
enum { HOP_CACHE_SLOTS = 256 };

struct formatted_hop {
	const struct next_hop *next_hop; /* NULL: the slot is empty */
	struct buffer text;
};

static void put_cached_next_hop(
        struct buffer *w, struct formatted_hop cache[HOP_CACHE_SLOTS], const struct next_hop *next_hop)
{
	const struct address *address = &next_hop->address;
	struct formatted_hop *slot = &cache[address->length > 0 ? address->bytes[address->length - 1] : 0];

	if (slot->next_hop == NULL || !next_hop_equal(slot->next_hop, next_hop)) {
		buffer_fini(&slot->text);
		*slot = (struct formatted_hop){.next_hop = next_hop, .text.max = w->max};
		put_next_hop(&slot->text, next_hop);
	}
	buffer_append(w, slot->text.data, slot->text.length);
}

static void encode_route_maps_request(struct buffer *w, const struct job_request *request)
{
	const struct route_maps_request *maps = &request->route_maps;
	struct formatted_hop cache[HOP_CACHE_SLOTS] = {0};

	for (unsigned i = 0; i < maps->probe_hosts.count; i++)
		buffer_printf(w, "%s probe %s\n", maps->probe_hosts.names[i], key_text(maps->key).text);
	for (unsigned i = 0; i < maps->count; i++) {
		buffer_append_texts(w, maps->routes[i].domain, " ", route_states[maps->routes[i].state], " ");
		put_cached_next_hop(w, cache, &maps->routes[i].next_hop);
		buffer_append_texts(w, "\n");
	}
	for (unsigned i = 0; i < HOP_CACHE_SLOTS; i++)
		buffer_fini(&cache[i].text);
}

static bool decode_route_maps_request(struct bytes text, struct job_request *request)
{
	struct route_maps_request *maps = &request->route_maps;
	struct fields fields;

	while (fields_next_line(&text, &fields)) {
		char name[DOMAIN_LENGTH_MAX + 1];

		fields_domain(&fields, name);
		if (fields_accept(&fields, "probe")) {
			domain_list_add(&maps->probe_hosts, text_bytes(name));
			fields_key(&fields, maps->key);
		} else {
			struct route_entry *route = array_add(&maps->routes, &maps->count, sizeof *route);

			text_set(&route->domain, text_bytes(name));
			route->state = fields_keyword(&fields, route_states, ROUTE_STATES);
			take_next_hop(&fields, &route->next_hop);
		}
		if (!fields_end(&fields))
			return false;
	}
	return true;
}

static void encode_route_maps_result(struct buffer *w, const struct job_result *result)
{
	for (unsigned i = 0; i < result->route_maps.count; i++) {
		const struct route_entry *route = &result->route_maps.unlisted[i];

		buffer_append_texts(w, route->domain, " ");
		put_address_and_port(w, &route->next_hop);
		buffer_append_texts(w, "\n");
	}
}

static void decode_route_maps_result(struct bytes text, struct job_result *result)
{
	struct route_maps_result *maps = &result->route_maps;
	struct fields fields;

	while (fields_next_line(&text, &fields)) {
		char domain[DOMAIN_LENGTH_MAX + 1];
		struct route_entry route = {.state = ROUTE_ACTIVE};

		fields_domain(&fields, domain);
		take_address_and_port(&fields, &route.next_hop);
		if (!fields_end(&fields)) {
			reject_entry(result, &fields);
			continue;
		}
		text_set(&route.domain, text_bytes(domain));
		*(struct route_entry *)array_add(&maps->unlisted, &maps->count, sizeof route) = route;
	}
}

const struct job_format route_maps_format = {
        .name = "set-routes",
        .encode_request = encode_route_maps_request,
        .decode_request = decode_route_maps_request,
        .encode_result = encode_route_maps_result,
        .decode_result = decode_route_maps_result,
};
