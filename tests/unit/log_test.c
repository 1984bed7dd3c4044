/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "tests/unit/unit.h"

#include <syslog.h>

#include "agent/log.h"
#include "proto/context.h"

static const uint8_t zero_key[KEY_SIZE];

static void an_event_is_one_line_with_fields(void **state)
{
	struct event_record record = event_record_of(
	        &(struct event){.code = EVENT_ROUTE_ADDED, .domain = "luz.example", .member = zero_key});
	char line[LOG_LINE_SIZE];

	(void)state;
	assert_int_equal(log_format(&record, line), LOG_NOTICE);
	assert_string_equal(line, "route added domain=luz.example key=aaaaaaaaaaaaaaaa");
}

static void foreign_text_cannot_forge_a_field_or_a_line(void **state)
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

UNIT_MAIN(T(an_event_is_one_line_with_fields), T(foreign_text_cannot_forge_a_field_or_a_line),
        T(every_code_has_a_text))
