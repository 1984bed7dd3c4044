/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * What luz reads about the MX of luz.test, whatever she has typed at her registrar's.
 */
#include "tests/unit/unit.h"

#include <stdio.h>
#include <stdlib.h>

#include "proto/core_state.h"
#include "tests/unit/fixtures.h"

static struct person luz, ana, old;
static struct core *core;
static struct timestamp now = {.mono_ms = 1000000, .wall_ms = INT64_C(1800000000000)};

static int begin(void **state)
{
	static const uint8_t seed[32] = {1};
	static const struct domain_name domain = {"luz.test"};
	struct settings settings;

	(void)state;
	person_init(&luz, 'l', "luz");
	person_init(&ana, 'a', "ana");
	person_init(&old, 'o', "luz");
	persons_befriend(&luz, &ana);
	persons_befriend(&luz, &old);
	settings = settings_of(&luz);
	settings.domains = &domain;
	settings.domain_count = 1;
	core = core_create(luz.secret, seed);
	core_settings(core, now, &settings);
	assert_int_equal(person_tell(&ana, 1, &core->members, &core->ctx), RESULT_OK);
	assert_int_equal(person_tell(&old, 1, &core->members, &core->ctx), RESULT_OK);
	return 0;
}

static int end(void **state)
{
	(void)state;
	core_destroy(core);
	return 0;
}

/* Her name servers say this from now on: lines behind "luz.test", with {l}, {a} and {o} (luz's old server)
 * for members' names, {x} for one that nobody has. */
static void expect(const char *said, enum stage link, enum diagnosis diagnosis)
{
	char lines[1024] = "luz.test ";
	struct effect effect;

	for (const char *at = said; *at != '\0'; at++) {
		size_t length = strlen(lines);
		struct key16_text name = key16_text(at[0] == '{' && at[1] == 'a'   ? ana.key
		                                    : at[0] == '{' && at[1] == 'o' ? old.key
		                                                                   : luz.key);

		if (at[0] == '{' && at[1] == 'x')
			name.text[5] = name.text[5] == 'a' ? 'b' : 'a';
		if (at[0] == '{')
			at += 2;
		snprintf(lines + length, sizeof lines - length,
		        *at == '}'    ? "%s.mx.libre.test"
		        : *at == '\n' ? "\nluz.test "
		                      : "%.1s",
		        *at == '}' ? name.text : at);
	}
	core_check(core, now);
	for (unsigned i = 0; i < 5; i++) {
		while (core_effect_next(core, &effect)) {
			bool is_mx = effect_is_job(&effect, JOB_MX_LOOKUP);

			if (effect.type == EFFECT_JOB)
				core_job_done(core, now,
				        result_from_text(effect.request->type, effect.id, is_mx,
				                is_mx ? lines : "no"));
			effect_fini(&effect);
		}
		now.mono_ms += 1000;
		core_tick(core, now);
	}
	core_refresh_health(core, now);
	assert_int_equal(core->path_checks.count, 1);
	assert_int_equal(core->path_checks.list[0].links[link].diagnosis, diagnosis);
}

static void each_mistake_has_its_own_words(void **state)
{
	(void)state;
	expect("none", STAGE_MX, MX_NONE);
	expect("mx 10 mail.luz.test", STAGE_MX, MX_ELSEWHERE);
	expect("mx 10 {l}.luz.test", STAGE_MX, MX_NO_DOT);
	expect("mx 10 mail.luz.test\nmx 50 {l}.luz.test", STAGE_MX, MX_NO_DOT_YET);
	expect("mx 10 {x}", STAGE_MX, MX_MISSPELT);
	expect("mx 10 {a}", STAGE_MX, MX_OTHER_MEMBER);
	expect("mx 10 {o}", STAGE_MX, MX_OLD_SERVER);
	expect("mx 10 {a}\nmx 50 {l}", STAGE_MX, MX_OTHER_MEMBER);
	expect("mx 10 mail.luz.test\nmx 50 {l}", STAGE_MX, DIAGNOSIS_OK);
	expect("mx 10 {l}\nmx 50 {a}", STAGE_MX, DIAGNOSIS_OK);
}

static void name_servers_that_dont_agree_change_nothing(void **state)
{
	(void)state;
	expect("mx 10 {l}", STAGE_MX, DIAGNOSIS_OK);
	expect("no-quorum its name servers don't agree", STAGE_MX, DIAGNOSIS_OK);
	expect("no-quorum its name servers don't agree", STAGE_DNS, DIAGNOSIS_OK);
}

/* That they have answered once doesn't make it well. */
static void name_servers_that_fail_later_are_told(void **state)
{
	(void)state;
	expect("mx 10 {l}", STAGE_DNS, DIAGNOSIS_OK);
	expect("no-answer ns.luz.test: no answer", STAGE_DNS, DNS_SILENT);
	expect("mx 10 mail.luz.test", STAGE_DNS, DIAGNOSIS_OK);
	expect("no-quorum its name servers don't agree", STAGE_DNS, DNS_NOT_AGREED);
	assert_string_equal(core->path_checks.list[0].links[STAGE_MX].reason, "10 mail.luz.test");
}

#define EACH(test) cmocka_unit_test_setup_teardown(test, begin, end)
UNIT_MAIN(EACH(each_mistake_has_its_own_words), EACH(name_servers_that_dont_agree_change_nothing),
        EACH(name_servers_that_fail_later_are_told))
