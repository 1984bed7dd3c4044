/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * What the relay's tables contain. Routes and lists are written as in the stored files.
 */
#include "tests/unit/support/unit.h"

#include <stdlib.h>

#include "proto/relay/lookup_tables.h"
#include "proto/util/alloc.h"
#include "store/codec/route_lines.h"

#define TIMES_4(text) text text text text
#define TIMES_31(text) TIMES_4(text text text text text text text) text text text
#define AB "ab" TIMES_31("ab")
#define CD "cd" TIMES_31("cd")
#define AB_POLICY "AB" TIMES_31(":AB")
#define CD_POLICY "CD" TIMES_31(":CD")
#define HOP " 10.66.0.21 25 " AB
#define OTHER_HOP " fd00::5 2525 " CD
#define KEY "aoqqpp7tzyil4hlq3umoos6atft6jvrqtosq2xy53sdgiesvgg4insunsq"
#define MILTER "# Written by meshd.\n"
#define CONFLICT "retry:4.7.5 route on hold: the routes to its next hop disagree about the TLS key"

static struct buffer text;
static struct stored_routes routes;
static struct route_maps_result result;
static struct lookup_tables tables;

static void load(const char *lines)
{
	stored_routes_fini(&routes);
	buffer_fini(&text);
	text.max = SIZE_MAX;
	buffer_append_texts(&text, lines);
	routes = route_lines_parse(&text);
}

static void assert_stored(const char *expected)
{
	char *lines = route_lines_render(&routes);

	assert_string_equal(lines, expected);
	free(lines);
}

/* Returns a route to OTHER_HOP. */
static struct route_entry route(const char *domain, enum route_state state)
{
	struct route_entry entry = {
	        .domain = unconst(domain), .state = state, .next_hop.home = {.port = 2525, .pin_count = 1}};

	assert_int_equal(address_parse("fd00::5", 7, &entry.next_hop.address), RESULT_OK);
	memset(entry.next_hop.home.pins[0], 0xcd, PIN_SIZE);
	return entry;
}

static void merge(struct route_entry *wanted, unsigned count)
{
	while (result.count > 0)
		free(result.unlisted[--result.count].domain);
	stored_routes_merge(&routes, &(struct route_maps_request){.routes = wanted, .count = count}, &result);
}

static void derive(const char *route_lines, const char *list_lines)
{
	struct recipient_lists lists = route_lines_parse_recipients(text_bytes(list_lines));

	load(route_lines);
	lookup_tables_fini(&tables);
	tables = lookup_tables_derive(&routes, &lists);
	recipient_lists_fini(&lists);
}

static void assert_table(const struct lookup_table *table, const char *expected)
{
	struct buffer out = {.max = SIZE_MAX};

	for (unsigned i = 0; i < table->count; i++)
		buffer_append_texts(&out, table->entries[i].key, " ", table->entries[i].value, "\n");
	char *lines = buffer_take_text(&out);

	assert_string_equal(lines, expected);
	free(lines);
}

static void request_adds_replaces_and_deletes_routes(void **state)
{
	struct route_entry wanted[] = {route("z.test", ROUTE_ACTIVE), route("a.test", ROUTE_EXPIRED),
	        route("b.test", ROUTE_DELETED), route("c.test", ROUTE_ON_HOLD),
	        route("y.test", ROUTE_DELETED)};

	(void)state;
	wanted[0].size_limit = 1000;
	load("c.test active" HOP "\nb.test active" HOP "\na.test active" HOP " 5\nold.test probe " KEY "\n");
	merge(wanted, ARRAY_COUNT(wanted));
	assert_stored("a.test expired" OTHER_HOP "\nc.test on-hold\nz.test active" OTHER_HOP " 1000\n");
	assert_int_equal(result.count, 0);
}

static void omitted_routes_are_kept_and_reported(void **state)
{
	const char *lines =
	        "a.test over-quota" HOP "," CD " 5\nb.test on-hold\nunder_score.test active" HOP "\n";

	(void)state;
	load(lines);
	merge(NULL, 0);
	assert_stored(lines);
	assert_int_equal(result.count, 3);
	assert_string_equal(result.unlisted[0].domain, "a.test");
	assert_int_equal(result.unlisted[0].state, ROUTE_OVER_QUOTA);
	assert_true(next_hop_equal(&result.unlisted[0].next_hop, &routes.list[0].next_hop));
}

static void route_without_pins_changes_only_the_state_of_a_stored_next_hop(void **state)
{
	struct route_entry wanted[] = {
	        route("a.test", ROUTE_EXPIRED), route("b.test", ROUTE_ACTIVE), route("c.test", ROUTE_ACTIVE)};

	(void)state;
	for (size_t i = 0; i < ARRAY_COUNT(wanted); i++)
		wanted[i].next_hop.home.pin_count = 0;
	load("a.test active" HOP " 5\nb.test on-hold\n");
	merge(wanted, ARRAY_COUNT(wanted));
	assert_stored("a.test expired" HOP " 5\nb.test on-hold\n");
	assert_int_equal(result.count, 2);
}

static void unusable_route_keeps_its_stored_entry(void **state)
{
	struct route_entry wanted[] = {route("a.test", ROUTE_EXPIRED), route("b.test", ROUTE_EXPIRED),
	        route("c.test", ROUTE_ACTIVE)};

	(void)state;
	wanted[0].next_hop.address.length = 0;
	wanted[1].next_hop.home.port = 0;
	load("a.test active" HOP "\nb.test active" HOP "\n");
	merge(wanted, ARRAY_COUNT(wanted));
	assert_stored("a.test active" HOP "\nb.test active" HOP "\nc.test active" OTHER_HOP "\n");
}

static void malformed_stored_line_does_not_affect_the_others(void **state)
{
	(void)state;
	load(".test active" HOP "\n* active" HOP "\nname\na.test future" HOP "\nb.test deleted" HOP "\n"
	     "c.test active mail.test 25 " AB "\nd.test active 10.66.0.21 0 " AB
	     "\ne.test probe x\n" TIMES_4(AB) " on-hold\ngood.test on-hold\ngood.test on-hold\ncut.test "
	                                      "active 10.66.0.21 25 abab");
	assert_stored("good.test on-hold\n");
}

static void state_decides_which_tables_list_a_route(void **state)
{
	(void)state;
	derive("a.test active" HOP "," CD " 5\nb.test over-quota" OTHER_HOP "\nc.test expired" OTHER_HOP
	       "\nd.test on-hold\n",
	        "");
	assert_table(&tables.relay_domains, "a.test relayed\nb.test relayed\nc.test closed\nd.test closed\n");
	assert_table(&tables.transport,
	        "[10.66.0.21]:25 fingerprint match=" AB_POLICY "|" CD_POLICY "\n"
	        "[fd00::5]:2525 fingerprint match=" CD_POLICY "\n"
	        "a.test mesh:[10.66.0.21]:25\n"
	        "b.test mesh:[fd00::5]:2525\n"
	        "c.test mesh:[fd00::5]:2525\n"
	        "d.test retry:4.3.0 route on hold: the domain's owner is not confirmed\n");
	assert_string_equal(tables.milter,
	        MILTER "a.test open any" HOP "," CD " 5\nb.test over-quota any" OTHER_HOP "\n");
}

static void conflicting_pins_defer_only_the_routes_to_that_port(void **state)
{
	(void)state;
	derive("1.test active 10.66.0.21 26 " CD "\na.test active" HOP "\nb.test expired" HOP "," CD
	       "\nc.test active" HOP "\n",
	        "@a.test\nana\n");
	assert_table(&tables.relay_domains, "1.test relayed\na.test closed\nb.test closed\nc.test closed\n");
	assert_table(&tables.transport, "1.test mesh:[10.66.0.21]:26\n"
	                                "[10.66.0.21]:26 fingerprint match=" CD_POLICY "\n"
	                                "a.test " CONFLICT "\nb.test " CONFLICT "\nc.test " CONFLICT "\n");
	assert_string_equal(tables.milter, MILTER "1.test open any 10.66.0.21 26 " CD "\n");
}

static void lists_limit_recipients_unless_they_have_a_catch_all(void **state)
{
	(void)state;
	derive("a.test active" HOP "\nb.test active" HOP "\nc.test active" HOP "\nd.test active" HOP
	       "\ne.test expired" HOP "\n",
	        "@d.test\n@b.test\nana\n*\n@a.test\nluz\nx*\n@c.test\n*\n@c.test\nana\n@e.test\nana\n@f."
	        "test\nana\n");
	assert_string_equal(tables.milter,
	        MILTER "a.test open listed" HOP "\nb.test open any" HOP "\nc.test open any" HOP
	               "\nd.test open listed" HOP "\nluz@a.test\nx*@a.test\n");
}

static void statements_are_stored_under_their_domain(void **state)
{
	(void)state;
	derive("a.test active" HOP "\n", "@a.test\n#delimiters=+\nluz\n#complete\n");
	assert_string_equal(tables.milter,
	        MILTER "a.test open listed" HOP "\na.test#delimiters=+\nluz@a.test\na.test#complete\n");
}

/* SPEC 11.2 */
static void probe_hosts_answer_with_the_key(void **state)
{
	(void)state;
	derive("b.test probe " KEY "\na.test probe " KEY "\n", "");
	assert_table(&tables.probe, "mesh-probe@a.test 550 5.1.1 carried by " KEY "\n"
	                            "mesh-probe@b.test 550 5.1.1 carried by " KEY "\n");
	assert_table(&tables.transport, "");
}

UNIT_MAIN(T(request_adds_replaces_and_deletes_routes), T(omitted_routes_are_kept_and_reported),
        T(route_without_pins_changes_only_the_state_of_a_stored_next_hop),
        T(unusable_route_keeps_its_stored_entry), T(malformed_stored_line_does_not_affect_the_others),
        T(state_decides_which_tables_list_a_route), T(conflicting_pins_defer_only_the_routes_to_that_port),
        T(lists_limit_recipients_unless_they_have_a_catch_all), T(statements_are_stored_under_their_domain),
        T(probe_hosts_answer_with_the_key))
