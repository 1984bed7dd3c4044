/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * luz sends through eva (cluster.h). Tests what luz concludes from its probes and SPF records.
 */
#include "tests/unit/support/unit.h"

#include <stdio.h>

#include "tests/unit/support/cluster.h"

static bool lists_exit; /* the record for luz.test has a term for eva; no other record does */
static bool is_exit_down;
static struct spf_sender former; /* the former exit in the latest request that had one */

static void answer(enum node_index node, struct job_result *result)
{
	const struct spf_request *request = &cluster.request->spf;

	result->exit_probe.is_accepted = !is_exit_down;
	for (unsigned i = 0; i < result->mx.count; i++) {
		if (strcmp(result->mx.answers[i].domain, "new.test") == 0)
			result->mx.answers[i].record_count = 0;
	}
	for (unsigned i = 0; node == LUZ && result->type == JOB_SPF_LOOKUP && i < request->count; i++) {
		struct spf_sender *sender = &result->spf.senders[result->spf.count++];

		*sender = request->senders[i];
		sender->has_term = sender->is_listed = lists_exit && strcmp(request->domain, "luz.test") == 0;
		if (sender->is_former)
			former = *sender;
	}
}

static void use_exit(bool was_listed)
{
	struct settings *settings = &cluster.nodes[LUZ].settings;

	lists_exit = was_listed;
	is_exit_down = false;
	former = (struct spf_sender){.is_former = false};
	cluster.tamper = answer;
	cluster.nodes[EVA].settings.outbound_limit = 5;
	settings->first_domain = settings->domains[0];
	cluster_start();
	cluster_run(120);
	lists_exit = true;
	snprintf(settings->exits[settings->exit_count++].text, sizeof settings->exits->text, "eva");
	cluster_configure(LUZ);
	cluster_run(60);
}

static void drop_exit(void)
{
	cluster.nodes[LUZ].settings.exit_count = 0;
	cluster_configure(LUZ);
	cluster_run(60);
	assert_non_null(cluster_warning(LUZ, FINDING_SPF_LISTS_FORMER_EXIT));
}

static void term_that_was_added_for_an_exit_goes_with_it(void **state)
{
	(void)state;
	use_exit(false);
	drop_exit();
	assert_true(former.is_removable);
	lists_exit = false;
	cluster_run(60);
	lists_exit = true; /* for another sender that now has the address */
	cluster_run(60);
	assert_null(cluster_warning(LUZ, FINDING_SPF_LISTS_FORMER_EXIT));
}

static void term_that_is_older_than_the_exits_claim_stays(void **state)
{
	(void)state;
	use_exit(true);
	drop_exit();
	assert_false(former.is_removable);
}

static void unfinished_second_domain_needs_no_spf_yet(void **state)
{
	static const struct domain_name domains[] = {{"luz.test"}, {"new.test"}};

	(void)state;
	use_exit(false);
	cluster.nodes[LUZ].settings.domains = domains;
	cluster.nodes[LUZ].settings.domain_count = 2;
	cluster_configure(LUZ);
	cluster_run(120);
	assert_null(cluster_warning(LUZ, FINDING_SPF_LACKS_EXIT));
	lists_exit = false;
	cluster_run(60);
	assert_string_equal(cluster_warning(LUZ, FINDING_SPF_LACKS_EXIT)->domain, "luz.test");
}

static void failing_relay_hides_its_exit_only_if_they_failed_together(void **state)
{
	(void)state;
	use_exit(false);
	cluster.nodes[EVA].canary_fault = CANARY_DEFERRED;
	is_exit_down = true;
	cluster_wait(2L * 3600);
	assert_non_null(cluster_warning(LUZ, FINDING_RELAY_WITHDRAWN));
	assert_null(cluster_warning(LUZ, FINDING_EXIT_FAILS));
	is_exit_down = false;
	cluster_run(60);
	is_exit_down = true;
	cluster_run(60);
	assert_non_null(cluster_warning(LUZ, FINDING_EXIT_FAILS));
}

UNIT_MAIN(STOPPED_CLUSTER_TEST(failing_relay_hides_its_exit_only_if_they_failed_together),
        STOPPED_CLUSTER_TEST(term_that_was_added_for_an_exit_goes_with_it),
        STOPPED_CLUSTER_TEST(term_that_is_older_than_the_exits_claim_stays),
        STOPPED_CLUSTER_TEST(unfinished_second_domain_needs_no_spf_yet))
