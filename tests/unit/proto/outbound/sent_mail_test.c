/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * What the ingress notes about signatures and rewritten senders (SPEC 9.11).
 */
#include "tests/unit/support/unit.h"

#include <stdio.h>

#include "proto/outbound/sent_mail.h"

enum { NOW_S = 1800000000, LATER_S = NOW_S + SENT_MAIL_RECENT_S + 1 };

static const struct domain_name domains[] = {{"luz.test"}};
static const struct settings settings = {.domains = domains, .domain_count = 1};

static const struct message_origin own_unsigned = {.author = {"luz.test"}};
static const struct message_origin own_signed = {
        .author = {"luz.test"}, .signers = {{"list.test"}, {"mail.luz.test"}}, .signer_count = 2};

static void record(
        struct sent_mail *sent, const char *sender, const struct message_origin *origin, int64_t now_s)
{
	struct submission session = {.client_name = {"Box.Provider.test"}};

	assert_in_range(snprintf(session.original_sender, MAILBOX_SIZE, "%s", sender), 0, MAILBOX_SIZE - 1);
	sent_mail_record(sent, &settings, &session, origin, now_s);
}

static void follows_the_latest_message_and_expires(void **state)
{
	struct sent_mail sent = {};

	(void)state;
	record(&sent, "", &own_unsigned, NOW_S);
	assert_int_equal(signing_state(&sent.null_sender, NOW_S), SIGNING_NONE);
	assert_int_equal(signing_state(&sent.ordinary, NOW_S), SIGNING_UNKNOWN);
	record(&sent, "", &own_signed, NOW_S);
	assert_int_equal(signing_state(&sent.null_sender, NOW_S), SIGNING_LATEST);
	assert_false(sent_mail_has_unsigned_bounces(&sent, NOW_S));
	record(&sent, "", &own_unsigned, NOW_S);
	assert_int_equal(signing_state(&sent.null_sender, NOW_S), SIGNING_SOME);
	assert_true(sent_mail_has_unsigned_bounces(&sent, NOW_S));
	assert_false(sent_mail_has_unsigned_bounces(&sent, LATER_S));
}

static void infers_unsigned_bounces_only_if_nothing_is_signed(void **state)
{
	struct sent_mail sent = {};

	(void)state;
	assert_false(sent_mail_has_unsigned_bounces(&sent, NOW_S));
	record(&sent, "a@luz.test", &own_unsigned, NOW_S);
	assert_true(sent_mail_has_unsigned_bounces(&sent, NOW_S));
	record(&sent, "a@luz.test", &own_signed, NOW_S);
	record(&sent, "cron@luz.test", &own_unsigned, NOW_S);
	assert_false(sent_mail_has_unsigned_bounces(&sent, NOW_S));
}

static void ignores_signatures_of_other_domains(void **state)
{
	const struct message_origin origin = {
	        .signers = {{"notluz.test"}, {"luz.test.evil"}}, .signer_count = 2};
	struct sent_mail sent = {};

	(void)state;
	record(&sent, "a@luz.test", &origin, NOW_S);
	assert_int_equal(signing_state(&sent.ordinary, NOW_S), SIGNING_NONE);
}

static void forwarded_mail_is_no_evidence(void **state)
{
	struct sent_mail sent = {};

	(void)state;
	record(&sent, "", &(struct message_origin){.author = {"far.test"}}, NOW_S);
	record(&sent, "", &(struct message_origin){.author = {"luz.test"}, .is_forwarded = true}, NOW_S);
	record(&sent, "a@far.test", &(struct message_origin){.is_forwarded = true}, NOW_S);
	assert_int_equal(signing_state(&sent.null_sender, NOW_S), SIGNING_UNKNOWN);
	assert_int_equal(signing_state(&sent.ordinary, NOW_S), SIGNING_UNKNOWN);
	assert_int_equal(sent.rewritten_count, 0);
}

static void host_name_counts_for_bounces_but_is_no_missing_domain(void **state)
{
	const struct message_origin origin = {.author = {"box.provider.test"}};
	struct sent_mail sent = {};

	(void)state;
	record(&sent, "root@box.provider.test", &origin, NOW_S);
	record(&sent, "", &origin, NOW_S);
	assert_int_equal(sent.rewritten_count, 0);
	assert_int_equal(signing_state(&sent.null_sender, NOW_S), SIGNING_NONE);
}

static void remembers_a_rewritten_domain_until_it_is_added(void **state)
{
	static const struct domain_name both[] = {{"club.test"}, {"luz.test"}};
	static const char *const senders[] = {
	        "a@Club.test", "b@club.test", "a%b@luz.test", "root", "a@$(x).test"};
	struct sent_mail sent = {};

	(void)state;
	for (size_t i = 0; i < ARRAY_COUNT(senders); i++)
		record(&sent, senders[i], &own_unsigned, NOW_S);
	assert_int_equal(sent.rewritten_count, 1);
	assert_string_equal(sent.rewritten[0].domain, "club.test");
	assert_true(rewritten_domain_is_current(&sent.rewritten[0], &settings, NOW_S));
	assert_false(rewritten_domain_is_current(&sent.rewritten[0], &settings, LATER_S));
	assert_false(rewritten_domain_is_current(
	        &sent.rewritten[0], &(struct settings){.domains = both, .domain_count = 2}, NOW_S));
}

static void full_list_drops_its_oldest_domain(void **state)
{
	struct sent_mail sent = {};
	char sender[] = "a@?.test";

	(void)state;
	for (int i = 0; i < REWRITTEN_DOMAINS_MAX; i++) {
		sender[2] = (char)('a' + i);
		record(&sent, sender, &own_unsigned, NOW_S + i);
	}
	record(&sent, "a@a.test", &own_unsigned, NOW_S + 100);
	record(&sent, "a@new.test", &own_unsigned, NOW_S + 101);
	assert_int_equal(sent.rewritten_count, REWRITTEN_DOMAINS_MAX);
	assert_string_equal(sent.rewritten[0].domain, "a.test");
	assert_string_equal(sent.rewritten[1].domain, "new.test");
}

UNIT_MAIN(T(follows_the_latest_message_and_expires), T(infers_unsigned_bounces_only_if_nothing_is_signed),
        T(ignores_signatures_of_other_domains), T(forwarded_mail_is_no_evidence),
        T(host_name_counts_for_bounces_but_is_no_missing_domain),
        T(remembers_a_rewritten_domain_until_it_is_added), T(full_list_drops_its_oldest_domain))
