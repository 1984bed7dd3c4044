/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "agent/debug_log.h"

#include <inttypes.h>
#include <syslog.h>

#include "agent/log.h"
#include "proto/util/alloc.h"
#include "proto/wire/beacon.h"
#include "proto/wire/message.h"
#include "proto/wire/record.h"

enum {
	LINE_COST_MS = 100, /* ten lines a second */
	BURST_MS = 1000 * LINE_COST_MS,
	DOMAINS_SHOWN_MAX = 8,
	CHANGES_SHOWN_MAX = 3, /* added or removed domains */
};

#define AS_NAME(name, number, ...) [number] = #name,
static const char *const message_names[MESSAGE_TYPES] = {MESSAGES(AS_NAME)};

/* Returns true if a line may be written now, and charges it to the rate limit. */
static bool admit(struct debug_log *log, int64_t now_ms)
{
	if (!log->is_enabled)
		return false;
	if (token_bucket_admit(&log->limit, now_ms, LINE_COST_MS, BURST_MS))
		return true;
	log->dropped++;
	return false;
}

void debug_log_report_dropped(struct debug_log *log)
{
	if (log->dropped > 0)
		log_printf(LOG_DEBUG, "debug lines dropped count=%" PRIu64, log->dropped);
	log->dropped = 0;
}

/* Uses our name for the member, or else `card_name`, which may be NULL. */
static void append_member(struct buffer *line, const struct context *ctx, const char *role,
        const uint8_t *key, const char *card_name)
{
	const char *name = context_name_of(ctx, key);

	if (name == NULL)
		name = card_name;
	if (name != NULL && member_name_check(name, strlen(name)) == RESULT_OK)
		buffer_printf(line, " %s=%s", role, name);
	buffer_printf(line, " %s_key=%s", role, key16_text(key).text);
}

static void log_message(void *state, const struct context *ctx, const uint8_t peer[KEY_SIZE], bool is_sent,
        const struct message *message)
{
	if (!admit(state, ctx->now.mono_ms))
		return;
	struct buffer fields = {.max = SIZE_MAX};
	const uint8_t *author =
	        message != NULL && message->document.length > 0 ? signed_doc_author(message->document) : NULL;

	append_member(&fields, ctx, "peer", peer, NULL);
	buffer_printf(&fields, " type=%s", message != NULL ? message_names[message->type] : "unknown");
	if (author != NULL) {
		append_member(&fields, ctx, "author", author, NULL);
		buffer_printf(&fields, " version=%" PRIu64, signed_doc_seq(message->document));
	}
	log_printf(LOG_DEBUG, "message %s%.*s", is_sent ? "sent" : "received", (int)fields.length,
	        (const char *)fields.data);
	buffer_fini(&fields);
}

/* Names the fields that differ, but not their values, which the author chose. `previous` may be NULL. */
static void append_changed_fields(
        struct buffer *line, const struct schema *schema, const void *previous, const void *current)
{
	unsigned count = 0;

	for (unsigned i = 0; previous != NULL && i < schema->count; i++) {
		const struct field *field = &schema->fields[i];

		if (strcmp(field->name, "seq") != 0 && !field_equal(field, previous, current))
			buffer_append_texts(line, count++ == 0 ? " changed=" : ",", field->name);
	}
	if (count == 0)
		buffer_append_texts(line, " changed=", previous != NULL ? "none" : "all");
}

/* Counts the `domains` that are not in `others`, and appends them until `*count` reaches the limit. */
static void append_difference(
        struct buffer *line, const char *label, struct bytes domains, struct bytes others, unsigned *count)
{
	struct domain_name domain;

	while (domains_next_name(&domains, &domain)) {
		if (!domains_contain(others, domain.text) && ++*count <= CHANGES_SHOWN_MAX)
			buffer_printf(line, " %s=%s", label, domain.text);
	}
}

static void log_card(
        void *state, const struct context *ctx, const struct card *previous, const struct card *card)
{
	if (!admit(state, ctx->now.mono_ms))
		return;
	struct buffer fields = {.max = SIZE_MAX};
	unsigned count = 0;

	append_member(&fields, ctx, "author", card->key, card->name);
	buffer_printf(&fields, " version=%" PRIu64, card->seq);
	append_changed_fields(&fields, &card_schema, previous->key != NULL ? previous : NULL, card);
	append_difference(&fields, "added", card->domains, previous->domains, &count);
	append_difference(&fields, "removed", previous->domains, card->domains, &count);
	if (count > CHANGES_SHOWN_MAX)
		buffer_printf(&fields, " more=%u", count - CHANGES_SHOWN_MAX);
	log_printf(LOG_DEBUG, "card accepted%.*s", (int)fields.length, (const char *)fields.data);
	buffer_fini(&fields);
}

static void log_beacon(
        void *state, const struct context *ctx, const struct beacon *previous, const struct beacon *beacon)
{
	if (!admit(state, ctx->now.mono_ms))
		return;
	struct buffer fields = {.max = SIZE_MAX};

	append_member(&fields, ctx, "author", beacon->key, NULL);
	buffer_printf(&fields, " version=%" PRIu64, beacon->seq);
	append_changed_fields(&fields, &beacon_schema, previous->key != NULL ? previous : NULL, beacon);
	log_printf(LOG_DEBUG, "beacon accepted%.*s", (int)fields.length, (const char *)fields.data);
	buffer_fini(&fields);
}

struct tap debug_log_tap(struct debug_log *log)
{
	return (struct tap){
	        .on_message = log_message, .on_card = log_card, .on_beacon = log_beacon, .state = log};
}

static void append_subject(struct buffer *fields, const char *subject)
{
	if (subject[0] != '\0')
		buffer_printf(fields, " subject=%s", subject);
}

/* Requests also hold mail addresses and tokens, so the safe fields are listed here. Unused ones are zero. */
char *debug_log_describe_job(const struct job_request *request)
{
	const struct address *addresses[] = {&request->relay_probe.address, &request->canary.address,
	        &request->home_probe.next_hop.address, &request->exit_probe.next_hop.address};
	struct buffer fields = {.max = SIZE_MAX};

	buffer_printf(&fields, "job=%s", job_types[request->type].name);
	append_subject(&fields, request->zone);
	append_subject(&fields, request->spf.domain);
	append_subject(&fields, request->outage.name);
	append_subject(&fields, request->dns_update.name.text);
	for (size_t i = 0; i < ARRAY_COUNT(addresses); i++) {
		if (addresses[i]->length > 0)
			append_subject(&fields, address_text(addresses[i]).text);
	}
	for (unsigned i = 0; i < request->delegation.count; i++)
		append_subject(&fields, request->delegation.pools[i].pool);
	for (unsigned i = 0; i < request->domains.count && i < DOMAINS_SHOWN_MAX; i++)
		append_subject(&fields, request->domains.names[i]);
	if (request->domains.count > DOMAINS_SHOWN_MAX)
		buffer_printf(&fields, " more=%u", request->domains.count - DOMAINS_SHOWN_MAX);
	return buffer_take_text(&fields);
}

void debug_log_job(
        struct debug_log *log, const char *description, int64_t started_ms, int64_t now_ms, bool is_ok)
{
	if (admit(log, now_ms))
		log_printf(LOG_DEBUG, "job finished %s duration_ms=%" PRId64 " result=%s", description,
		        now_ms - started_ms, is_ok ? "ok" : "failed");
}
