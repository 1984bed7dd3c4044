/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Fuzzes a complete core through a friend's session, job results, the control socket and the state DB. All
 * output (messages, job requests, the zone, log lines and control responses) must be well-formed.
 *
 * The core is luz, a relay and publisher with the domain luz.test. Its friends are ana (connected) and rosa.
 * Each key is the name's initial repeated 32 times, and crypto is stubbed as in the simulator. Each input
 * section is one step, selected by its first byte; see steps[].
 */
#include <sodium.h>
#include <stdlib.h>

#include "agent/agent.h"
#include "agent/control/commands.h"
#include "agent/log.h"
#include "agent/net/zone_rr.h"
#include "proto/peer/session.h"
#include "store/codec/job_codec.h"
#include "store/codec/lines.h"
#include "tests/fuzz/fuzz.h"

enum {
	STEPS_MAX = 40,
	STEP_MS = 100, /* longer than the core's message batching delay */
	WAIT_MAX_S = 60 * 24 * 3600,
	PENDING_MAX = 64,
	STORED_MAX = 32,
	MESHD_PORT = 10655,
};

#define INCOMING_SESSION UINT32_C(0x80000000)

struct scenario {
	struct agent agent;
	uint8_t secret[SECRET_KEY_SIZE];
	struct timestamp now;

	struct identity friend;
	struct session session; /* the friend's end */
	uint32_t session_id;

	struct {
		enum job type;
		uint64_t id; /* 0: the slot is free */
	} pending[PENDING_MAX];
	struct effect stored[STORED_MAX]; /* the state DB: the last EFFECT_PERSIST of each name */
	unsigned stored_count;
	uint8_t token[CANARY_TOKEN_SIZE]; /* the last canary's token, which a fuzzer cannot guess */
};

/* --- Checking the core's output --- */

static void on_job(struct scenario *scenario, const struct effect *effect)
{
	struct job_request decoded = {.type = effect->request->type};
	char *lines = codec_encode_request(effect->request);

	INVARIANT(fuzz_is_printable(lines, "\n") && codec_decode_request(text_bytes(lines), &decoded));
	if (decoded.type == JOB_CANARY)
		memcpy(scenario->token, decoded.canary.token, CANARY_TOKEN_SIZE);
	job_request_fini(&decoded);
	free(lines);
	for (unsigned i = 0; i < PENDING_MAX; i++) {
		if (scenario->pending[i].id == 0) {
			scenario->pending[i].type = decoded.type;
			scenario->pending[i].id = effect->id;
			return;
		}
	}
}

/* No input from a peer may cause the core to send a malformed message. */
static void on_message(struct bytes bytes)
{
	struct message message;
	struct beacon beacon;
	struct card card;

	INVARIANT(message_read(bytes, &message) == RESULT_OK);
	if (message.type == MESSAGE_CARD && message.document.length > 0)
		INVARIANT(card_decode(message.document, false, &card) == RESULT_OK);
	if (message.type == MESSAGE_BEACON)
		INVARIANT(beacon_decode(message.document, false, &beacon) == RESULT_OK);
}

static void on_send(struct scenario *scenario, const struct effect *effect)
{
	struct bytes message;

	INVARIANT(session_feed(&scenario->session, bytes_of(effect->data, effect->length)) == RESULT_OK);
	INVARIANT(session_next(&scenario->session, &scenario->friend, &message) == RESULT_OK);
	if (message.length > 0)
		on_message(message);
}

static void on_skipped_record(void *context, const char *zone, const char *owner)
{
	(void)context, (void)zone;
	invariant_failed(owner, __FILE__, __LINE__);
}

static void on_log(const struct effect *effect)
{
	char line[LOG_LINE_SIZE];

	log_format((const void *)effect->data, line);
	INVARIANT(fuzz_is_printable(line, ""));
}

/* Saves an EFFECT_PERSIST, taking ownership of its data. */
static void store(struct scenario *scenario, struct effect *effect)
{
	unsigned index = 0;

	while (index < scenario->stored_count && strcmp(scenario->stored[index].name, effect->name) != 0)
		index++;
	if (index == STORED_MAX)
		return;
	if (index == scenario->stored_count)
		scenario->stored_count++;
	effect_fini(&scenario->stored[index]);
	scenario->stored[index] = *effect;
	effect->data = NULL;
}

static void apply_effects(struct scenario *scenario)
{
	struct effect effect;

	while (core_effect_next(scenario->agent.core, &effect)) {
		if (effect.type == EFFECT_JOB) {
			on_job(scenario, &effect);
		} else if (effect.type == EFFECT_SEND && effect.session == scenario->session_id) {
			on_send(scenario, &effect);
		} else if (effect.type == EFFECT_CLOSE && effect.session == scenario->session_id) {
			session_fini(&scenario->session);
		} else if (effect.type == EFFECT_ZONE) {
			ldns_rr_list_deep_free(zone_rr_list_new(&effect, on_skipped_record, NULL));
			core_zone_done(
			        scenario->agent.core, scenario->now, effect.id, true, bytes_of(NULL, 0));
		} else if (effect.type == EFFECT_LOG) {
			on_log(&effect);
		} else if (effect.type == EFFECT_PERSIST) {
			store(scenario, &effect);
		}
		effect_fini(&effect);
	}
}

/* Runs and frees `request`. The response must be ASCII with no control characters, even escaped. */
static bool execute(struct scenario *scenario, json_t *request)
{
	json_t *response = control_execute(&scenario->agent, scenario->now, request, true);
	char *text = json_dumps(response, JSON_ENSURE_ASCII);
	bool has_result = json_object_get(response, "result") != NULL;

	INVARIANT(text != NULL);
	for (const char *escape = text; (escape = strchr(escape, '\\')) != NULL; escape += 2)
		INVARIANT(escape[1] == '\\' || escape[1] == '"');
	free(text);
	json_decref(response);
	json_decref(request);
	return has_result;
}

/* --- The friend --- */

static struct endpoint vpn_endpoint(uint8_t number)
{
	return (struct endpoint){{ADDRESS_V4_BYTES, {10, 66, 0, number}}, MESHD_PORT};
}

static void flush_session(struct scenario *scenario)
{
	struct buffer *output = &scenario->session.output;

	while (output->length > 0) {
		core_recv(scenario->agent.core, scenario->now, scenario->session_id, buffer_bytes(output));
		output->length = 0;
		apply_effects(scenario);
	}
}

/* Sends a message from the friend, reconnecting first if the core closed the session. */
static void send_bytes(struct scenario *scenario, struct bytes message)
{
	static const uint8_t ephemeral[KEY_SIZE] = {2};
	const struct endpoint from = vpn_endpoint(1);

	if (scenario->session.state != SESSION_AUTHENTICATED) {
		session_fini(&scenario->session);
		INVARIANT(session_init(&scenario->session, true, &scenario->friend, ephemeral) == RESULT_OK);
		core_opened(scenario->agent.core, scenario->now, ++scenario->session_id, &from);
		flush_session(scenario);
	}
	INVARIANT(scenario->session.state == SESSION_AUTHENTICATED);
	INVARIANT(session_send(&scenario->session, message) == RESULT_OK);
	flush_session(scenario);
}

/* Signs `document` in place as its stated author. The Ed25519 stub needs no secret key. */
static void forge_signature(const char *context, struct bytes document)
{
	struct bytes body = fuzz_take(&document, document.length - SIGNATURE_SIZE);
	const uint8_t *author = signed_doc_author(body);
	struct buffer text = {.max = SIZE_MAX};
	uint8_t secret[SECRET_KEY_SIZE] = {0};

	if (author == NULL || document.length != SIGNATURE_SIZE)
		return;
	memcpy(secret + KEY_SIZE, author, KEY_SIZE);
	buffer_append(&text, context, strlen(context) + 1);
	buffer_append(&text, body.data, body.length);
	crypto_sign_detached(unconst(document.data), NULL, text.data, text.length, secret);
	buffer_fini(&text);
}

/* --- Steps --- */

static void step_message(struct scenario *scenario, struct bytes input)
{
	struct bytes copy = bytes_of(fuzz_string(input), input.length);
	struct message message;

	if (message_read(copy, &message) == RESULT_OK) {
		if (message.type == MESSAGE_CARD)
			forge_signature("correomesh card", message.document);
		if (message.type == MESSAGE_BEACON)
			forge_signature("correomesh beacon", message.document);
	}
	if (copy.length > 0)
		send_bytes(scenario, copy);
	free(unconst(copy.data));
}

/* Completes all pending jobs of the type given on the first line of `input`. */
static void answer_jobs(struct scenario *scenario, struct bytes input, bool has_failed)
{
	char *name = fuzz_string(fuzz_take_line(&input));
	enum job type = JOBS;

	job_find(name, &type);
	free(name);
	for (unsigned i = 0; i < PENDING_MAX; i++) {
		if (scenario->pending[i].id == 0 || scenario->pending[i].type != type)
			continue;
		struct job_result result = {.type = type, .id = scenario->pending[i].id};

		scenario->pending[i].id = 0;
		if (has_failed)
			job_result_fail(&result, JOB_ERROR_FAILED, codec_decode_reason(input, "failed"));
		else
			codec_decode_result(input, &result);
		for (unsigned k = 0; k < result.ingress.report.canary_count; k++)
			memcpy(result.ingress.report.canaries[k].token, scenario->token, CANARY_TOKEN_SIZE);
		core_job_done(scenario->agent.core, scenario->now, &result);
		job_result_fini(&result);
	}
}

static void step_result(struct scenario *scenario, struct bytes input)
{
	answer_jobs(scenario, input, false);
}

static void step_failure(struct scenario *scenario, struct bytes input)
{
	answer_jobs(scenario, input, true);
}

static void step_control(struct scenario *scenario, struct bytes input)
{
	json_t *request = json_loadb((const char *)input.data, input.length, JSON_REJECT_DUPLICATES, NULL);
	const char *command = json_string_value(json_object_get(request, "command"));

	if (command != NULL && strcmp(command, "reload") == 0) /* it would read this machine's files */
		json_object_del(request, "command");
	execute(scenario, request);
}

static void pass_time(struct scenario *scenario, int64_t duration_ms)
{
	scenario->now.mono_ms += duration_ms;
	scenario->now.wall_ms += duration_ms;
}

static void step_wait(struct scenario *scenario, struct bytes input)
{
	uint64_t seconds = 0;

	field_number(input, WAIT_MAX_S, &seconds);
	pass_time(scenario, (int64_t)seconds * 1000);
}

static void step_store(struct scenario *scenario, struct bytes input)
{
	struct bytes name = fuzz_take_line(&input);
	struct effect entry = {.data = (uint8_t *)fuzz_string(input), .length = input.length};

	memcpy(entry.name, name.data, name.length < sizeof entry.name ? name.length : 0);
	store(scenario, &entry);
	effect_fini(&entry);
}

static void step_corrupt(struct scenario *scenario, struct bytes input)
{
	while (input.length > 0 && scenario->stored_count > 0) {
		struct effect *entry = &scenario->stored[fuzz_take_byte(&input) % scenario->stored_count];
		size_t offset = fuzz_take_byte(&input);

		if (offset < entry->length)
			entry->data[offset] = fuzz_take_byte(&input);
	}
}

static void step_restart(struct scenario *scenario, struct bytes input)
{
	static const struct domain_name local_domain = {"luz.test"};
	static const struct prefix internet = {{ADDRESS_V4_BYTES, {198, 51, 100, 0}}, 24};
	static const uint8_t seed[32] = {1};
	struct friend friends[] = {{.name = "ana", .endpoint = vpn_endpoint(1), .is_allowed = true},
	        {.name = "rosa", .endpoint = vpn_endpoint(3), .is_allowed = true}};
	struct settings settings = {.name = "luz",
	        .vpn = vpn_endpoint(2),
	        .public4 = {ADDRESS_V4_BYTES, {198, 51, 100, 2}},
	        .public_source = fuzz_take_byte(&input) == 'a' ? ADDRESS_AUTO : ADDRESS_FIXED,
	        .ingress = {.port = 2525, .pin_count = 1},
	        .mx_pins = {.count = 1},
	        .pools = {{"mx.libre.test"}},
	        .pool_count = 1,
	        .relay = true,
	        .publish = true,
	        .outbound_limit = 2,
	        .alert_to = "luz@other.test",
	        .test_networks = &internet,
	        .test_network_count = 1,
	        .friends = friends,
	        .friend_count = ARRAY_COUNT(friends),
	        .domains = &local_domain,
	        .domain_count = 1,
	        .first_domain = local_domain};

	for (size_t i = 0; i < ARRAY_COUNT(friends); i++)
		memset(friends[i].key, friends[i].name[0], KEY_SIZE);
	core_destroy(scenario->agent.core);
	session_fini(&scenario->session);
	memset(scenario->pending, 0, sizeof scenario->pending);

	scenario->agent.core = core_create(scenario->secret, seed);
	for (const struct effect *entry = scenario->stored; entry < scenario->stored + scenario->stored_count;
	        entry++)
		core_restore(scenario->agent.core, entry->name, bytes_of(entry->data, entry->length));
	core_settings(scenario->agent.core, scenario->now, &settings);
}

static const struct {
	char key;
	void (*run)(struct scenario *scenario, struct bytes input);
} steps[] = {
        {'m', step_message}, /* a message from ana; documents get a valid signature */
        {'j', step_result},  /* a job's name, a newline, its output */
        {'f', step_failure}, /* a job's name, a newline, the failure reason */
        {'c', step_control}, /* a control socket request */
        {'w', step_wait},    /* seconds */
        {'s', step_store},   /* a name, a newline, a value for the state DB */
        {'d', step_corrupt}, /* corrupts the state DB; byte triples of entry, offset, value */
        {'r', step_restart}, /* "a": with public_address auto */
};

static void run_step(struct scenario *scenario, struct bytes step)
{
	uint8_t key = fuzz_take_byte(&step);

	for (size_t i = 0; i < ARRAY_COUNT(steps); i++) {
		if ((uint8_t)steps[i].key == key)
			steps[i].run(scenario, step);
	}
	apply_effects(scenario);
	pass_time(scenario, STEP_MS);
	core_tick(scenario->agent.core, scenario->now);
	apply_effects(scenario);
}

static void fuzz_scenario(struct bytes input)
{
	static const char *const views[] = {"status", "members", "routes", "queue", "dnssec"};
	static const uint8_t instance[KEY_SIZE] = {1};
	struct scenario *scenario = allocate(1, sizeof *scenario);
	uint8_t friend_secret[SECRET_KEY_SIZE];

	memset(scenario->secret, 'l', SECRET_KEY_SIZE);
	memset(friend_secret, 'a', SECRET_KEY_SIZE);
	identity_init(&scenario->friend, friend_secret, instance);
	scenario->session_id = INCOMING_SESSION;
	scenario->now = (struct timestamp){.mono_ms = 1000000, .wall_ms = INT64_C(1800000000000)};
	run_step(scenario, text_bytes("r"));
	for (unsigned i = 0; i < STEPS_MAX && input.length > 0; i++)
		run_step(scenario, fuzz_take_section(&input));
	for (size_t i = 0; i < ARRAY_COUNT(views); i++)
		INVARIANT(execute(scenario, json_pack("{s:s}", "command", views[i])));
	apply_effects(scenario);

	core_destroy(scenario->agent.core);
	session_fini(&scenario->session);
	for (unsigned i = 0; i < scenario->stored_count; i++)
		effect_fini(&scenario->stored[i]);
	free(scenario);
}

const struct fuzz_parser fuzz_parsers[] = {
        {'s', fuzz_scenario},
        {0, NULL},
};
