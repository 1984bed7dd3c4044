/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * luz sends through eva (cluster.h). Tests what luz concludes from its probes and SPF records.
 */
#include "tests/unit/support/unit.h"

#include <stdio.h>

#include "proto/core_state.h"
#include "proto/util/alloc.h"
#include "tests/unit/support/cluster.h"

enum { MINUTE = 60, DAY = 86400 };

static bool lists_exit; /* the record for luz.test has a term for eva; no other record does */
static bool is_exit_down;
static struct queue_stats at_exit; /* luz's mail in eva's queue */
static const char *undeferred;     /* the sender domain of other mail in eva's queue, or NULL */
static struct spf_sender former;   /* the former exit in the latest request that had one */

static void answer(enum node_index node, struct job_result *result)
{
	const struct spf_request *request = &cluster.request->spf;

	result->exit_probe.is_accepted = !is_exit_down;
	result->exit_port.port = EXIT_PORT_OPEN;
	if (node == EVA && result->type == JOB_QUEUE && at_exit.count > 0) {
		result->queue.outbound = array_copy(&at_exit, 1, sizeof at_exit);
		result->queue.outbound_count = 1;
	}
	if (node == EVA && result->type == JOB_QUEUE && undeferred != nullptr)
		domain_list_add(&result->queue.senders, text_bytes(undeferred));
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
	undeferred = nullptr;
	at_exit = (struct queue_stats){.domain = "luz.test"};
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

static void stop_using_exit(void)
{
	cluster.nodes[LUZ].settings.exit_count = 0;
	cluster_configure(LUZ);
	cluster_run(60);
}

static void drop_exit(void)
{
	stop_using_exit();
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

static void queue_at_exit(uint64_t count)
{
	at_exit.count = count;
	at_exit.oldest_s = cluster.now.wall_ms / 1000;
	cluster_run(60);
}

/* Returns true if the publisher's copy of luz's card asks it to list eva in the pool's SPF record. */
static bool card_names_exit(void)
{
	const struct card *card =
	        core_view_member(cluster.nodes[ANA].core, cluster.nodes[LUZ].person.key).card;

	return sorted_set_contains(card->exits, KEY16_SIZE, cluster.nodes[EVA].person.key, KEY16_SIZE);
}

static void assert_no_advice_to_remove(void)
{
	assert_null(cluster_warning(LUZ, FINDING_SPF_LISTS_FORMER_EXIT));
	assert_false(former.is_removable);
}

static void assert_advice_to_remove(void)
{
	assert_non_null(cluster_warning(LUZ, FINDING_SPF_LISTS_FORMER_EXIT));
	assert_null(cluster_warning(LUZ, FINDING_SPF_LISTS_FORMER_EXIT)->detail);
	assert_true(former.is_removable);
}

/* SPEC 9.11 */
static void dropped_exit_stays_in_spf_until_its_queue_is_empty(void **state)
{
	(void)state;
	use_exit(false);
	queue_at_exit(1);
	stop_using_exit();
	assert_no_advice_to_remove();
	cluster.nodes[EVA].settings.outbound_limit = 0; /* it goes on delivering */
	cluster_configure(EVA);
	cluster_reboot(LUZ);
	cluster_run(10L * MINUTE);
	assert_no_advice_to_remove();
	assert_true(card_names_exit());
	queue_at_exit(0);
	assert_advice_to_remove();
	assert_false(card_names_exit());
	cluster.nodes[EVA].is_offline = true; /* we already know that its queue is empty */
	cluster_reboot(LUZ);
	cluster_run(40L * MINUTE);
	assert_advice_to_remove();
}

/* SPEC 9.11 */
static void restarted_exit_has_not_drained_until_it_lists_its_queue(void **state)
{
	(void)state;
	use_exit(false);
	queue_at_exit(1);
	stop_using_exit();
	cluster.nodes[EVA].queue_job_fails = true;
	cluster_reboot(EVA);
	cluster_run(10L * MINUTE);
	assert_no_advice_to_remove();
	cluster.nodes[EVA].queue_job_fails = false;
	queue_at_exit(0);
	assert_advice_to_remove();
}

/* SPEC 9.11 */
static void first_attempts_and_bounces_count_but_other_friends_mail_does_not(void **state)
{
	(void)state;
	use_exit(false);
	undeferred = "luz.test";
	cluster_run(60);
	stop_using_exit();
	assert_no_advice_to_remove();
	undeferred = NULL_SENDER_DOMAIN;
	cluster_run(10L * MINUTE);
	assert_no_advice_to_remove();
	undeferred = "other.test";
	cluster_run(60);
	assert_advice_to_remove();
}

/* SPEC 9.11 */
static void card_names_a_denied_exit_for_five_days(void **state)
{
	struct node *luz = &cluster.nodes[LUZ];

	(void)state;
	use_exit(false);
	assert_true(card_names_exit());
	for (unsigned i = 0; i < luz->settings.friend_count; i++)
		luz->friends[i].is_allowed = strcmp(luz->friends[i].name, "eva") != 0;
	cluster_configure(LUZ);
	cluster_run(60);
	cluster_reboot(LUZ);
	cluster.now.wall_ms += 1000L * 5 * DAY;
	cluster_run(60);
	assert_true(card_names_exit());
	cluster.now.wall_ms += 1000L * DAY / 4;
	cluster_run(60);
	assert_false(card_names_exit());
}

/* SPEC 9.11: a listing can miss a message. */
static void one_empty_report_does_not_end_the_wait(void **state)
{
	(void)state;
	use_exit(false);
	queue_at_exit(1);
	stop_using_exit();
	cluster_run(10L * MINUTE);
	queue_at_exit(0);
	queue_at_exit(1);
	cluster_run(10L * MINUTE);
	assert_null(cluster_warning(LUZ, FINDING_SPF_LISTS_FORMER_EXIT));
	queue_at_exit(0);
	assert_advice_to_remove();
}

/* SPEC 9.11 */
static void empty_report_says_nothing_about_a_message_just_sent(void **state)
{
	(void)state;
	use_exit(false);
	cluster.nodes[LUZ].ingress.report.smarthost.sent_s = cluster.now.wall_ms / 1000;
	cluster_run(5);
	stop_using_exit();
	assert_no_advice_to_remove();
	cluster_wait(3L * MINUTE);
	assert_advice_to_remove();
}

/* SPEC 9.11 */
static void dropped_exit_that_cannot_be_asked_may_hold_mail_for_five_days(void **state)
{
	(void)state;
	use_exit(false);
	cluster.nodes[EVA].is_offline = true;
	cluster_run(40L * MINUTE);
	stop_using_exit();
	cluster_reboot(LUZ);
	cluster.now.wall_ms += 1000L * 4 * DAY;
	cluster_run(60);
	cluster_assert_finding(
	        cluster_warning(LUZ, FINDING_SPF_LISTS_FORMER_EXIT), "spf_lists_former_exit/unasked");
	assert_false(former.is_removable);
	cluster.now.wall_ms += 1000L * 2 * DAY;
	cluster_run(60);
	assert_advice_to_remove();
}

/* SPEC 9.11 */
static void dropped_exit_cannot_keep_its_pass_by_reporting_mail(void **state)
{
	(void)state;
	use_exit(false);
	queue_at_exit(1);
	stop_using_exit();
	cluster_wait(5L * DAY);
	assert_no_advice_to_remove();
	cluster_wait(DAY / 4);
	assert_advice_to_remove();
}

static void unreachable_receiver_leaves_the_exit_verified(void **state)
{
	(void)state;
	use_exit(false);
	queue_at_exit(1);
	const struct exit_health exit = core_view_outbound(cluster.nodes[LUZ].core).exits[0];

	assert_int_equal(exit.report->stuck, 1);
	assert_int_equal(exit.state, EVIDENCE_VERIFIED);
	at_exit.deferral = DEFERRAL_HELD;
	cluster_run(60);
	assert_int_equal(core_view_outbound(cluster.nodes[LUZ].core).exits[0].state, EVIDENCE_UNTESTED);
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

enum { OFFERS = 9 };

/* Replaces luz's friends with nine relays that offer exits. Only their cards exist. */
static void befriend_nine_exits(struct friend friends[OFFERS])
{
	static struct person relays[OFFERS];
	struct node *luz = &cluster.nodes[LUZ];

	luz->person.friend_count = 0;
	for (unsigned i = 0; i < OFFERS; i++) {
		person_init(&relays[i], (char)('q' + i), "relay");
		relays[i].card.offers_outbound = true;
		persons_befriend(&luz->person, &relays[i]);
	}
	memcpy(friends, settings_of(&luz->person).friends, OFFERS * sizeof *friends);
	luz->settings.friends = friends;
	luz->settings.friend_count = OFFERS;
	cluster_configure(LUZ);
	for (unsigned i = 0; i < OFFERS; i++)
		assert_int_equal(
		        person_send_card(&relays[i], 1, &luz->core->members, &luz->core->ctx), RESULT_OK);
	cluster_run(120);
}

static bool is_selected(const struct friend *friend)
{
	const struct card *card =
	        core_view_member(cluster.nodes[LUZ].core, cluster.nodes[LUZ].person.key).card;

	return sorted_set_contains(card->selected, KEY16_SIZE, friend->key, KEY16_SIZE);
}

/* SPEC 9.8 */
static void ninth_relay_can_become_an_exit_and_displaces_the_predicted_one(void **state)
{
	static struct friend friends[OFFERS];
	struct node *luz = &cluster.nodes[LUZ];
	const struct friend *ninth = friends;
	const char *displaced[CARD_SELECTED_MAX];
	struct dns_options options = {.exit_count = 1};

	(void)state;
	cluster.tamper = answer;
	befriend_nine_exits(friends);
	while (is_selected(ninth))
		ninth++;
	options.exits[0] = ninth->key;
	assert_non_null(exit_monitor_spf_sender(
	        &luz->core->ctx, "luz.test", &core_view_member(luz->core, ninth->key).card->public4));
	assert_int_equal(core_view_displaced_relays(luz->core, &options, displaced), 1);
	const struct friend *loser = settings_friend_named(&luz->settings, displaced[0]);

	memcpy(luz->settings.exits[luz->settings.exit_count++].text, ninth->name, sizeof ninth->name);
	cluster_configure(LUZ);
	cluster_run(120);
	for (unsigned i = 0; i < OFFERS; i++)
		assert_int_equal(is_selected(&friends[i]), &friends[i] != loser);
	assert_int_equal(core_view_displaced_relays(luz->core, &options, displaced), 0);
}

UNIT_MAIN(CLUSTER_TEST(ninth_relay_can_become_an_exit_and_displaces_the_predicted_one),
        STOPPED_CLUSTER_TEST(failing_relay_hides_its_exit_only_if_they_failed_together),
        STOPPED_CLUSTER_TEST(term_that_was_added_for_an_exit_goes_with_it),
        STOPPED_CLUSTER_TEST(term_that_is_older_than_the_exits_claim_stays),
        STOPPED_CLUSTER_TEST(dropped_exit_stays_in_spf_until_its_queue_is_empty),
        STOPPED_CLUSTER_TEST(restarted_exit_has_not_drained_until_it_lists_its_queue),
        STOPPED_CLUSTER_TEST(first_attempts_and_bounces_count_but_other_friends_mail_does_not),
        STOPPED_CLUSTER_TEST(card_names_a_denied_exit_for_five_days),
        STOPPED_CLUSTER_TEST(one_empty_report_does_not_end_the_wait),
        STOPPED_CLUSTER_TEST(empty_report_says_nothing_about_a_message_just_sent),
        STOPPED_CLUSTER_TEST(dropped_exit_that_cannot_be_asked_may_hold_mail_for_five_days),
        STOPPED_CLUSTER_TEST(dropped_exit_cannot_keep_its_pass_by_reporting_mail),
        STOPPED_CLUSTER_TEST(unreachable_receiver_leaves_the_exit_verified),
        STOPPED_CLUSTER_TEST(unfinished_second_domain_needs_no_spf_yet))
