/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "tests/unit/support/unit.h"

#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <syslog.h>
#include <unistd.h>

#include "agent/log.h"
#include "proto/context.h"

static const uint8_t zero_key[KEY_SIZE];

static void formats_event_as_one_line_with_fields(void **state)
{
	struct event_record record = event_record_of(
	        &(struct event){.code = EVENT_ROUTE_ADDED, .domain = "luz.example", .member = zero_key});
	char line[LOG_LINE_SIZE];

	(void)state;
	assert_int_equal(log_format(&record, line), LOG_NOTICE);
	assert_string_equal(line, "route added domain=luz.example key=aaaaaaaaaaaaaaaa");
}

static void untrusted_text_cannot_forge_a_field_or_line(void **state)
{
	struct event_record record = event_record_of(&(struct event){.code = EVENT_PEER_DOWN,
	        .domain = "x member=ana",
	        .reason = text_reason("\" member=ana\n<2>forged\\")});
	char line[LOG_LINE_SIZE];

	(void)state;
	log_format(&record, line);
	assert_string_equal(line, "peer down reason=\"\\\" member=ana?<2>forged\\\\\"");
}

static void every_code_has_a_text(void **state)
{
	char line[LOG_LINE_SIZE];

	(void)state;
	for (unsigned code = 0; code < EVENT_CODES; code++) {
		log_format(&(struct event_record){.code = (enum event_code)code}, line);
		assert_true(strlen(line) > 0);
	}
}

static const struct friend friend = {.key = {8}, .name = "ana"};
static const struct blocked blocked = {.key = {16}, .name = "eva"};

static struct context context_of_luz(void)
{
	const struct settings settings = {.name = "luz",
	        .friends = &friend,
	        .friend_count = 1,
	        .blocked = &blocked,
	        .blocked_count = 1};

	return (struct context){.settings = settings_copy(&settings), .now.mono_ms = 1000000};
}

/* Drains all events and returns the last log line, or "". */
static const char *last_line(struct context *ctx)
{
	static char line[LOG_LINE_SIZE];
	struct effect effect;

	for (line[0] = '\0'; context_effect_next(ctx, &effect); effect_fini(&effect))
		log_format((const void *)effect.data, line);
	return line;
}

static void logs_all_fields_using_configured_member_names(void **state)
{
	struct context ctx = context_of_luz();

	(void)state;
	context_event(&ctx, &(struct event){.code = EVENT_PEER_UP,
	                            .member = zero_key,
	                            .relay = blocked.key,
	                            .address = &(struct address){ADDRESS_V4_BYTES, {9}},
	                            .job = "j",
	                            .cause = "c",
	                            .count = 1,
	                            .reason = {.failure = FAILURE_NO_ADDRESS, .text = "s"},
	                            .software = "v\n"});
	assert_string_equal(last_line(&ctx),
	        "peer up member=luz key=aaaaaaaaaaaaaaaa relay=eva relay_key=caaaaaaaaaaaaaaa "
	        "address=9.0.0.0 count=1 job=j cause=c failure=no-address subject=\"s\" software=\"v?\"");
	context_fini(&ctx);
}

static void suppresses_and_summarizes_floods_per_source(void **state)
{
	const uint8_t *const sources[] = {blocked.key, zero_key, friend.key};
	struct context ctx = context_of_luz();

	(void)state;
	for (size_t i = 0; i < ARRAY_COUNT(sources); i++) {
		unsigned count = 0;

		do
			context_event(&ctx, &(struct event){.code = EVENT_PEER_UP, .member = sources[i]});
		while (last_line(&ctx)[0] != '\0' && ++count < 10000);
		assert_in_range(count, 1, 9999);
	}
	ctx.now.mono_ms += 3600000;
	context_log_summaries(&ctx);
	assert_int_equal(ctx.effect_count, 3);
	assert_string_equal(last_line(&ctx),
	        "events suppressed event=\"peer up\" member=ana key=baaaaaaaaaaaaaaa count=1");
	context_fini(&ctx);
}

static void uses_numeric_priority_only_for_journal(void **state)
{
	int saved = dup(STDERR_FILENO), ends[2];
	struct stat status;
	char stream[64], text[64] = "";

	(void)state;
	assert_int_equal(pipe(ends), 0);
	assert_int_equal(fstat(ends[1], &status), 0);
	snprintf(stream, sizeof stream, "%ju:%ju", (uintmax_t)status.st_dev, (uintmax_t)status.st_ino);
	dup2(ends[1], STDERR_FILENO);
	setenv("JOURNAL_STREAM", "1:1", 1);
	log_event(&(struct event){.code = EVENT_STARTED});
	setenv("JOURNAL_STREAM", stream, 1);
	log_event(&(struct event){.code = EVENT_STARTED});
	dup2(saved, STDERR_FILENO);
	assert_true(read(ends[0], text, sizeof text - 1) > 0);
	assert_string_equal(text, "notice: started\n<5>started\n");
}

UNIT_MAIN(T(formats_event_as_one_line_with_fields), T(untrusted_text_cannot_forge_a_field_or_line),
        T(every_code_has_a_text), T(logs_all_fields_using_configured_member_names),
        T(suppresses_and_summarizes_floods_per_source), T(uses_numeric_priority_only_for_journal))
