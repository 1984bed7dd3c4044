/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Fuzzes the path of other parties' text through a core: from a friend's card and from the results of jobs,
 * into the requests of jobs, the zone, the log and the control socket. Each of those is read back.
 *
 * The input is sections separated by "~": the friend's name, its banner and its domains, then steps. A step
 * is a job's name, a newline, and the output with which all pending jobs of that type are answered. In the
 * output, "$" stands for the friend's KEY16 and "%" for our own KEY. Before each step 20 s pass.
 */
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>

#include "agent/agent.h"
#include "agent/control/commands.h"
#include "agent/net/zone_rr.h"
#include "proto/util/alloc.h"
#include "tests/fuzz/fuzz.h"
#include "tests/unit/fixtures.h"

enum { SECTION_END = '~', STEP_MS = 20000, PENDING_MAX = 64 };

static struct person self, friend;

struct run {
	struct agent agent;
	struct timestamp now;
	struct pending {
		enum job type;
		uint64_t id; /* 0: the slot is free */
	} pending[PENDING_MAX];
};

static void check_request(struct run *run, const struct effect *effect)
{
	struct job_request decoded = {.type = effect->request->type};
	char *lines = codec_encode_request(effect->request);

	INVARIANT(fuzz_is_printable(lines, "\n") && codec_decode_request(text_bytes(lines), &decoded));
	job_request_fini(&decoded);
	free(lines);
	for (unsigned i = 0; i < PENDING_MAX; i++) {
		if (run->pending[i].id == 0) {
			run->pending[i] = (struct pending){decoded.type, effect->id};
			return;
		}
	}
}

static void on_skipped_record(void *context, const char *zone, const char *owner)
{
	(void)context;
	fprintf(stderr, "%s has a bad record at %s\n", zone, owner);
	abort();
}

static void check_effects(struct run *run)
{
	char line[LOG_LINE_SIZE];
	struct effect effect;

	while (core_effect_next(run->agent.core, &effect)) {
		if (effect.type == EFFECT_JOB) {
			check_request(run, &effect);
		} else if (effect.type == EFFECT_ZONE) {
			ldns_rr_list_deep_free(zone_rr_list_new(&effect, on_skipped_record, NULL));
			core_zone_done(run->agent.core, run->now, effect.id, true, bytes_of(NULL, 0));
		} else if (effect.type == EFFECT_LOG) {
			log_format((const void *)effect.data, line);
			INVARIANT(fuzz_is_printable(line, ""));
		}
		effect_fini(&effect);
	}
}

/* Checks that no response of the control socket has a control character, escaped or not. */
static void check_control(struct run *run)
{
	static const char *const commands[] = {"status", "members", "routes", "queue", "outbound-pins"};

	for (size_t i = 0; i < ARRAY_COUNT(commands); i++) {
		json_t *request = json_pack("{s:s}", "command", commands[i]);
		json_t *response = control_execute(&run->agent, run->now, request);
		char *text = json_dumps(response, JSON_ENSURE_ASCII);

		INVARIANT(json_object_get(response, "result") != NULL && text != NULL);
		for (const char *escape = text; (escape = strchr(escape, '\\')) != NULL; escape += 2)
			INVARIANT(escape[1] == '\\' || escape[1] == '"');
		free(text);
		json_decref(response);
		json_decref(request);
	}
}

static void restore_card(struct run *run, struct bytes *input)
{
	struct card card = friend.card;
	uint8_t *document;
	size_t length;

	fuzz_copy(fuzz_take(input, SECTION_END), card.name, sizeof card.name);
	fuzz_copy(fuzz_take(input, SECTION_END), card.banner, sizeof card.banner);
	card.domains = fuzz_take(input, SECTION_END);
	card.seq = 1;
	card.friends = bytes_of(self.key, KEY_SIZE);
	card.published = card.selected = card.serves = bytes_of(self.key, KEY16_SIZE);
	if (card_sign(&card, friend.secret, &document, &length) != RESULT_OK)
		return;
	core_restore(run->agent.core, "card of the friend", bytes_of(document, length));
	free(document);
}

static void expand_keys(struct buffer *out, struct bytes text)
{
	for (size_t i = 0; i < text.length; i++) {
		if (text.data[i] == '$')
			buffer_printf(out, "%s", key16_text(friend.key).text);
		else if (text.data[i] == '%')
			buffer_printf(out, "%s", key_text(self.key).text);
		else
			buffer_append(out, &text.data[i], 1);
	}
}

static void answer_jobs(struct run *run, struct bytes step)
{
	struct buffer output = {.max = SIZE_MAX};
	enum job type;
	char name[32];

	fuzz_copy(fuzz_take(&step, '\n'), name, sizeof name);
	if (!codec_find_job(name, &type))
		return;
	expand_keys(&output, step);
	for (unsigned i = 0; i < PENDING_MAX; i++) {
		struct job_result result = {.type = type, .id = run->pending[i].id};

		if (result.id == 0 || run->pending[i].type != type)
			continue;
		run->pending[i].id = 0;
		codec_decode_result(buffer_bytes(&output), &result);
		core_job_done(run->agent.core, run->now, &result);
		job_result_fini(&result);
	}
	buffer_fini(&output);
}

static void start(struct run *run, struct bytes *input)
{
	static const struct domain_name own_domain = {"luz.test"};
	static const uint8_t seed[32] = {1};
	struct settings settings;

	if (self.card.key == NULL) {
		INVARIANT(sodium_init() >= 0);
		person_init(&self, 'l', "luz");
		person_init(&friend, 'a', "ana");
		persons_befriend(&self, &friend);
	}
	settings = settings_of(&self);
	settings.publish = true;
	settings.domains = &own_domain;
	settings.domain_count = 1;
	run->now = (struct timestamp){.mono_ms = 1000000, .wall_ms = INT64_C(1800000000000)};
	run->agent.core = core_create(self.secret, seed);
	restore_card(run, input);
	core_settings(run->agent.core, run->now, &settings);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct run *run = allocate(1, sizeof *run);
	struct bytes input = bytes_of(data, size);

	start(run, &input);
	while (input.length > 0) {
		run->now.mono_ms += STEP_MS;
		run->now.wall_ms += STEP_MS;
		core_tick(run->agent.core, run->now);
		check_effects(run);
		answer_jobs(run, fuzz_take(&input, SECTION_END));
	}
	check_control(run);
	check_effects(run);
	core_destroy(run->agent.core);
	free(run);
	return 0;
}
