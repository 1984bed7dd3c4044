/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * What others say ends in tables, in a zone, in the input of jobs, in logs and on screens. Here three friends
 * sign whatever the fuzzer likes, and mail servers and name servers answer so. Each place is read back: a
 * line holds what it may, a record is one for the library that name servers' tools use, and no screen gets a
 * control character.
 */
#include <ctype.h>
#include <ldns/ldns.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>

#include "agent/control/server.h"
#include "proto/util/alloc.h"
#include "proto/util/say.h"
#include "tests/unit/fixtures.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);
int LLVMFuzzerInitialize(int *argc, char ***argv);

enum { FRIENDS = 3, ASKED_MAX = 64, TEXT_MAX = 2000 };

static struct person self, friends[FRIENDS];

/* What answers are made of: a byte below 33 stands for one of these. */
static const char *const reason[33] = {"", "\n", " ", "met\n", "other ", "silent ", "barred ", "asked ",
        "taken ", "refused ", "later ", "good\n", "key ", "luz.test", "ana.test", "paz.test", "eva.test", "*",
        " mx 10 ", " error ", " none\n", "up\ngreets ", "port 25\n", "local ",
        " server ns.libre.test 198.51.100.2 7 ", "mx.libre.test", " 3 40 7200 ", "lifetime 432000\n",
        "@luz.test\n", "@ana.test\n", ".", "down ", "\x1b[2J"};

struct input {
	const uint8_t *at, *end;
};

/* What is to be answered, the oldest first. */
static struct asked {
	uint64_t id;
	enum effect_type type;
	enum job job;
	char data[TEXT_MAX];
} asked[ASKED_MAX];
static unsigned asked_count;

static uint8_t next(struct input *input)
{
	return input->at < input->end ? *input->at++ : 0;
}

/* Up to a byte of 0, or so many characters. Nothing: it stays as it was. */
static void text(struct input *input, char *out, size_t size)
{
	uint8_t byte;
	size_t length = 0;

	if (input->at == input->end || *input->at == 0) {
		next(input);
		return;
	}

	while (length + 80 < size + 40 && (byte = next(input)) != 0) {
		const char one[2] = {(char)byte, '\0'}, *word = byte < 33 ? reason[byte] : one;
		size_t more = strlen(word);

		if (length + more + 1 > size)
			break;
		memcpy(out + length, word, more);
		length += more;
	}
	out[length] = '\0';
}

static void wrong(const char *what, const char *text)
{
	fprintf(stderr, "%s: \"%s\"\n", what, text);
	abort();
}

static void check_plain(const char *what, const char *text, const char *also)
{
	for (const char *at = text; *at != '\0'; at++) {
		if (((unsigned char)*at < ' ' && strchr(also, *at) == NULL) || *at == 0x7f)
			wrong(what, text);
	}
}

static void check_rows(char *text)
{
	for (char *line = strtok(text, "\n"); line != NULL; line = strtok(NULL, "\n")) {
		char domain[300], state[20], host[300], port[20], keys[300], more[2];
		int count = sscanf(
		        line, "%299s %19s %299s %19s %299s %1s", domain, state, host, port, keys, more);

		if (domain_check(domain, strlen(domain)) != RESULT_OK || count < 2 || count > 5 ||
		        strstr("relayed open full ended kept gone probe", state) == NULL)
			wrong("a row", line);
		if (count > 2 && strcmp(state, "probe") != 0 &&
		        strspn(host, "abcdefghijklmnopqrstuvwxyz0123456789.:-") != strlen(host))
			wrong("a host in a row", line);
	}
}

static void check_records(char *text)
{
	for (char *line = strtok(text, "\n"); line != NULL; line = strtok(NULL, "\n")) {
		ldns_rr *record = NULL;

		if (ldns_rr_new_frm_str(&record, line, 0, NULL, NULL) != LDNS_STATUS_OK)
			wrong("a record", line);
		ldns_rr_free(record);
	}
}

/* What is answered when all is well, but for these words of others. */
static void put_good(const struct asked *question, const char *words_of_others, char *out, size_t size)
{
	char first[300] = "";

	sscanf(question->data, "%299s", first);
	*out = '\0';
	if (question->type != EFFECT_JOB)
		return;
	if (question->job == JOB_MX_LOOKUP) {
		for (int i = -1; i < FRIENDS; i++)
			snprintf(out + strlen(out), size - strlen(out), "%s.test mx 10 %s.mx.libre.test\n",
			        i < 0 ? "luz" : friends[i].card.name,
			        key16_text(i < 0 ? self.key : friends[i].key).text);
		snprintf(out + strlen(out), size - strlen(out), "%s\n", words_of_others);
	}
	if (question->job == JOB_RELAY_PROBE)
		snprintf(out, size, "met\n* refused %s\nluz.test later %s\n", words_of_others,
		        words_of_others);
	else if (question->job == JOB_HOME_PROBE)
		snprintf(out, size, "later %s\n", words_of_others);
	else if (question->job == JOB_MTA_PROBE)
		snprintf(
		        out, size, "up\ngreets %s\nport 25\nkey %064d\nlocal luz.test\n", words_of_others, 7);
	else if (question->job == JOB_QUEUE)
		snprintf(out, size, "lifetime 432000\n%s 3 40 7200 %s\n", first, words_of_others);
	else if (question->job == JOB_DELEGATION)
		snprintf(out, size,
		        "mx.libre.test server ns.libre.test 198.51.100.12 7 %s\nmx.libre.test silent %s\n",
		        key_text(self.key).text, words_of_others);
	else if (question->job == JOB_RECIPIENTS)
		snprintf(out, size, "@luz.test\n%s\n", words_of_others);
}

/* Takes all effects. */
static void drain(struct core *core)
{
	struct effect effect;

	while (core_effect_next(core, &effect)) {
		char *bytes = (char *)effect.data;

		if (effect.id != 0 && asked_count < ASKED_MAX) {
			asked[asked_count] =
			        (struct asked){.id = effect.id, .type = effect.type, .job = effect.job};
			snprintf(asked[asked_count++].data, TEXT_MAX, "%s", bytes != NULL ? bytes : "");
		}
		if (bytes != NULL && effect.type != EFFECT_SEND && effect.type != EFFECT_PERSIST) {
			check_plain("an effect", bytes, "\n");
			if (effect.type == EFFECT_LOG && strchr(bytes, '\n') != NULL)
				wrong("two lines in the log", bytes);
			if (effect.type == EFFECT_MAPS)
				check_rows(bytes);
			else if (effect.type == EFFECT_ZONE)
				check_records(bytes);
		}
		free(effect.data);
	}
}

static void sign(struct input *input, struct core *core, uint64_t seq)
{
	struct person *friend = &friends[next(input) % FRIENDS];
	char domains[TEXT_MAX] = "", name[100];
	struct card card = friend->card;
	uint8_t *document;
	size_t length;

	text(input, domains, sizeof domains);
	text(input, card.banner, sizeof card.banner);
	text(input, card.name, sizeof card.name);
	card.seq = seq;
	card.friends = bytes_of(self.key, KEY_SIZE);
	card.selected = bytes_of(self.key, KEY16_SIZE);
	card.domains = text_bytes(domains);
	if (card_sign(&card, friend->secret, &document, &length) != RESULT_OK)
		return;
	snprintf(name, sizeof name, "card %s", key_text(friend->key).text);
	core_restore(core, name, bytes_of(document, length));
	free(document);
}

static void mx_status(struct core *core, const struct settings *settings)
{
	static const char *const commands[] = {
	        "status", "members", "domains", "queue", "why", "metrics", "exits"};
	struct agent agent = {.core = core};

	agent.config.settings = *settings;
	for (unsigned i = 0; i < 2 * sizeof commands / sizeof *commands; i++) {
		struct request request = {.language = i % 2 != 0 ? "es" : "en",
		        .reason = {commands[i / 2], "luz.test"},
		        .count = i / 2 == 4 ? 2 : 1};
		char *answer = NULL;
		size_t length;
		FILE *out = open_memstream(&answer, &length);

		tongue_choose(request.language);
		control_answer(&agent, &request, out);
		fclose(out);
		check_plain(request.words[0], answer, "\n");
		free(answer);
	}
}

int LLVMFuzzerInitialize(int *argc, char ***argv)
{
	(void)argc;
	(void)argv;
	if (sodium_init() < 0)
		return 1;
	person_init(&self, 'l', "luz");
	for (unsigned i = 0; i < FRIENDS; i++) {
		person_init(
		        &friends[i], "ape" [i], (const char *const[]) { "ana", "paz", "eva" }[i]);
		persons_befriend(&self, &friends[i]);
	}
	return 0;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	static const uint8_t seed[32] = {1};
	static const struct domain_name domain = {"luz.test"};
	struct settings settings = settings_of(&self);
	struct input input = {data, data + size};
	struct timestamp now = {.mono_ms = 1000000, .wall_ms = INT64_C(1800000000000)};
	struct core *core = core_create(self.secret, seed);
	char answer[2 * TEXT_MAX], said[TEXT_MAX] = "";

	asked_count = 0;
	settings.publish = true;
	settings.domains = &domain;
	settings.domain_count = 1;
	for (unsigned i = 0; i < FRIENDS; i++) {
		uint8_t first[] = {(uint8_t)i, 14 + (uint8_t)i, 1, 0, 0, 0, 0};
		struct input plain = {first, first + sizeof first};

		sign(&plain, core, 1);
	}
	core_settings(core, now, &settings);
	drain(core);
	for (uint64_t seq = 2; input.at < input.end; seq++) {
		uint8_t act = next(&input);

		now.mono_ms += act * 100;
		now.wall_ms += act * 100;
		if (act % 4 == 0) {
			sign(&input, core, seq);
			core_tick(core, now);
		} else if (act % 4 == 1) {
			core_check(core, now);
		} else if (asked_count > 0) {
			struct asked question = asked[0];

			memmove(asked, asked + 1, --asked_count * sizeof *asked);
			strcpy(said, "\x1b[2J");
			text(&input, said + 4, sizeof said - 4);
			put_good(&question, said, answer, sizeof answer);
			core_job_done(core, now, question.id, act % 8 != 3,
			        text_bytes(act % 4 == 2 ? answer : said));
		}
		drain(core);
	}
	mx_status(core, &settings);
	core_destroy(core);
	return 0;
}
