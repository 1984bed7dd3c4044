/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "tests/unit/support/unit.h"

#include "proto/util/assert.h"
#include "tests/unit/support/cluster.h"

static struct queued_message queued[] = {
        {.id = "A", .recipient = "Marta@LUZ.test", .reason = {.text = "clear\033[2J"}},
        {.id = "B", .recipient = "pepe@other.test"},
};

static uint32_t ask(enum node_index node)
{
	cluster.nodes[ANA].messages = (struct message_listing){queued, 2, 2};
	return core_query_queues(cluster.nodes[node].core, cluster.now, "");
}

static const struct queue_answer *find_answer(enum node_index node, uint32_t id, enum node_index relay)
{
	const struct queue_query *query = core_view_queue_query(cluster.nodes[node].core, id);

	for (unsigned i = 0; i < query->count; i++) {
		if (memcmp(query->answers[i].relay, cluster.nodes[relay].person.key, KEY_SIZE) == 0)
			return &query->answers[i];
	}
	return NULL;
}

static const struct queue_answer *answer_of(enum node_index node, uint32_t id, enum node_index relay)
{
	const struct queue_answer *answer = find_answer(node, id, relay);

	INVARIANT(answer != NULL);
	return answer;
}

/* SPEC 8.13 */
static void member_sees_only_its_own_domains(void **state)
{
	uint32_t id = ask(LUZ);
	const struct queue_answer *answer;

	(void)state;
	assert_int_equal(answer_of(LUZ, id, ANA)->state, ANSWER_PENDING);
	cluster_wait(2);
	answer = answer_of(LUZ, id, ANA);
	assert_int_equal(answer->state, ANSWER_LISTED);
	assert_int_equal(answer->listing.count, 1);
	assert_string_equal(answer->listing.list[0].reason.text, "clear?[2J");
	assert_int_equal(answer_of(LUZ, id, EVA)->state, ANSWER_LISTED);
}

static void relay_operator_sees_all_messages(void **state)
{
	uint32_t id = ask(ANA);

	(void)state;
	cluster_wait(2);
	assert_int_equal(answer_of(ANA, id, ANA)->listing.count, 2);
}

/* SPEC 8.13 */
static void outbound_mail_is_listed_for_its_sender(void **state)
{
	static struct queued_message outbound[] = {
	        {.id = "A", .sender = "x@other.test", .recipient = "marta@luz.test", .is_outbound = true},
	        {.id = "B", .sender = "marta@luz.test", .recipient = "x@other.test", .is_outbound = true},
	        {.id = "C", .sender = "marta@luz.test", .recipient = "x@other.test"},
	};
	uint32_t id = ask(LUZ);
	const struct message_listing *listing;

	(void)state;
	cluster.nodes[ANA].messages = (struct message_listing){outbound, 3, 3};
	cluster_wait(2);
	listing = &answer_of(LUZ, id, ANA)->listing;
	assert_true(listing->count == 1 && listing->list[0].is_outbound);
	assert_string_equal(listing->list[0].id, "B");
}

static void coalesces_request_flood_and_answers_latest(void **state)
{
	uint32_t first = ask(LUZ), last = 0;

	(void)state;
	for (unsigned i = 0; i < 200; i++) {
		last = ask(LUZ);
		if (i % 20 == 0)
			cluster_wait(1);
	}
	cluster_wait(4);
	assert_in_range(cluster.nodes[ANA].listings, 2, 7);
	assert_int_equal(answer_of(LUZ, last, ANA)->state, ANSWER_LISTED);
	assert_null(core_view_queue_query(cluster.nodes[LUZ].core, first));
}

static void reports_offline_relay(void **state)
{
	(void)state;
	cluster.nodes[EVA].is_offline = true;
	cluster_wait(60);
	assert_int_equal(answer_of(LUZ, ask(LUZ), EVA)->state, ANSWER_NOT_CONNECTED);
}

static void rejects_newline_in_address(void **state)
{
	(void)state;
	assert_false(listing_address_is_valid(text_bytes("a@luz.test\nother.test")));
	assert_false(listing_address_is_valid(text_bytes("luz.test")));
	assert_true(listing_address_is_valid(text_bytes("@luz.test")));
}

UNIT_MAIN(CLUSTER_TEST(member_sees_only_its_own_domains), CLUSTER_TEST(relay_operator_sees_all_messages),
        CLUSTER_TEST(outbound_mail_is_listed_for_its_sender),
        CLUSTER_TEST(coalesces_request_flood_and_answers_latest), CLUSTER_TEST(reports_offline_relay),
        T(rejects_newline_in_address))
