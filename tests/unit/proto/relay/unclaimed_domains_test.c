/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Which of the domains that the relay defers are reported to the operator (SPEC 8.7).
 */
#include "tests/unit/support/unit.h"

#include <stdio.h>

#include "proto/relay/unclaimed_domains.h"
#include "proto/util/alloc.h"
#include "tests/unit/support/fixtures.h"

static struct person luz, ana;
static struct members members;
static struct context ctx;
static struct unclaimed_domains unclaimed;
static unsigned lookups;

static bool prepare(struct core *core, struct bytes subject, struct job_request *request)
{
	(void)core;
	(void)subject;
	return unclaimed_domains_prepare(&unclaimed, request);
}

static bool finish(struct core *core, const struct observation *seen, const struct job_result *result)
{
	(void)core;
	(void)seen;
	unclaimed_domains_on_result(
	        &unclaimed, &ctx, &(struct members){.count = 0}, &(struct routes){.count = 0}, result);
	return true;
}

static int setup(void **state)
{
	struct settings settings;

	(void)state;
	person_init(&luz, 'l', "luz");
	person_init(&ana, 'a', "ana");
	settings = settings_of(&luz);
	settings.pools[0] = (struct domain_name){"pool.test"};
	settings.pool_count = 1;
	node_hooks[JOB_MX_HERE] = (struct task_hooks){prepare, finish};
	node_init(&ctx, &members, &luz, &settings);
	unclaimed = (struct unclaimed_domains){.sample_count = 0};
	lookups = 0;
	return 0;
}

static int teardown(void **state)
{
	(void)state;
	unclaimed_domains_fini(&unclaimed);
	node_fini(&ctx, &members);
	return 0;
}

static void add_record(struct mx_answer *answer, const char *host)
{
	struct mx_record *record = array_add(&answer->records, &answer->record_count, sizeof *record);

	snprintf(record->host, sizeof record->host, "%s", host);
}

/* Keywords in the domain name select its MX records: a host at our address, luz's name, or ana's. */
static void answer_lookup(const struct effect *effect)
{
	struct job_result result = {.type = JOB_MX_HERE, .id = effect->id};

	for (unsigned i = 0; i < effect->request->domains.count; i++, lookups++) {
		const char *domain = effect->request->domains.names[i];
		struct mx_answer *answer = array_add(&result.mx.answers, &result.mx.count, sizeof *answer);

		snprintf(answer->domain, sizeof answer->domain, "%s", domain);
		answer->is_alias = strstr(domain, "www") != NULL;
		if (strstr(domain, "here") != NULL)
			add_record(answer, "mail.luz.test");
		if (strstr(domain, "luz") != NULL)
			add_record(answer, name_in_pool(ctx.settings, luz.key).text);
		if (strstr(domain, "ana") != NULL)
			add_record(answer, name_in_pool(ctx.settings, ana.key).text);
	}
	tasks_on_result(&ctx, &result);
	job_result_fini(&result);
}

static void run_after(int64_t ms)
{
	struct effect effect;

	ctx.now.mono_ms += ms;
	unclaimed_domains_run(&unclaimed, &ctx, &members);
	tasks_run(&ctx);
	while (context_effect_next(&ctx, &effect)) {
		if (effect_is_job(&effect, JOB_MX_HERE))
			answer_lookup(&effect);
		effect_fini(&effect);
	}
}

static bool is_found(const char *domain)
{
	for (unsigned i = 0; i < unclaimed.found_count; i++) {
		if (strcmp(unclaimed.found[i].name.text, domain) == 0)
			return true;
	}
	return false;
}

static void reports_only_unowned_domains_that_point_here(void **state)
{
	static const char *const domains[] = {
	        "here.test", "luz.test", "far.test", "ana-here.test", "here.pool.test", "www.luz.test"};

	(void)state;
	for (size_t i = 0; i < ARRAY_COUNT(domains); i++)
		unclaimed_domains_report(&unclaimed, &ctx, domains[i]);
	run_after(0);
	assert_int_equal(unclaimed.found_count, 2);
	assert_true(is_found("here.test") && is_found("luz.test"));
}

static void forgets_a_domain_that_is_claimed_or_gets_no_more_mail(void **state)
{
	static const struct domain_name claim = {"luz.test"};
	struct settings *before = ctx.settings, claiming = *before;

	(void)state;
	unclaimed_domains_report(&unclaimed, &ctx, "here.test");
	unclaimed_domains_report(&unclaimed, &ctx, "luz.test");
	run_after(0);
	claiming.domains = &claim;
	claiming.domain_count = 1;
	ctx.settings = settings_copy(&claiming);
	settings_destroy(before);
	run_after(1000);
	assert_false(is_found("luz.test"));

	unclaimed_domains_report(&unclaimed, &ctx, "here.test");
	run_after(UNCLAIMED_MEMORY_MS - 1);
	assert_true(is_found("here.test"));
	run_after(1);
	assert_int_equal(unclaimed_domains_deadline(&unclaimed), NEVER_MS);
}

/* The real domain is always reported after the sample is full, and the junk domains point here too. */
static void a_flood_causes_few_lookups_and_only_delays_a_real_domain(void **state)
{
	unsigned rounds = 0;

	(void)state;
	while (!is_found("luz.test")) {
		assert_true(++rounds < 500);
		for (unsigned i = 0; i < 100; i++) {
			char junk[32];

			snprintf(junk, sizeof junk, "here%u-%u.test", rounds, i);
			unclaimed_domains_report(&unclaimed, &ctx, i == 50 ? "luz.test" : junk);
			run_after(job_types[JOB_MX_HERE].task.pause_ms / 100);
		}
	}
	assert_true(lookups <= (rounds + 1) * UNCLAIMED_SAMPLE_MAX);
}

#define TEST(test) cmocka_unit_test_setup_teardown(test, setup, teardown)

UNIT_MAIN(TEST(reports_only_unowned_domains_that_point_here),
        TEST(forgets_a_domain_that_is_claimed_or_gets_no_more_mail),
        TEST(a_flood_causes_few_lookups_and_only_delays_a_real_domain))
