/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Finding and using the upstream address of a mail server on this machine (SPEC 9.4).
 */
#include "tests/unit/support/unit.h"

#include <stdio.h>

#include "proto/upstream/upstream_addr.h"
#include "proto/util/alloc.h"

#define TARGET "169.254.25.25"
#define PUBLIC "203.0.113.5"
#define EXTERNAL "192.0.2.9"
#define CLIENT "198.51.100.7"

static const struct exchange_result refused = {.failure = FAILURE_CONNECTION_REFUSED};
static const struct exchange_result dropped = {.failure = FAILURE_TIMEOUT};
static const struct exchange_result hung = {.failure = FAILURE_SILENT, .timed_out = true};
static const struct exchange_result no_rule = {.failure = FAILURE_NO_ROUTING_RULE};
static const struct exchange_result rewritten = {.failure = FAILURE_SOURCE_REWRITTEN};
static const struct exchange_result on_host = {.code = 220, .local_path = LOCAL_PATH_HOST, .text = "220 Hi"};
static const struct exchange_result forwarded = {.code = 220, .local_path = LOCAL_PATH_FORWARDED};
static const struct exchange_result proxied = {.code = 220, .local_path = LOCAL_PATH_PROXY};

static struct settings settings;
static struct upstream_addr upstream_addr;
static char tried[512]; /* addresses tried by the last search; "+" marks the use of last_good_client */

static struct address address_of(const char *text)
{
	struct address address = {.length = 0};

	assert_int_equal(address_parse(text, strlen(text), &address), RESULT_OK);
	return address;
}

static void assert_address(struct address address, const char *expected)
{
	assert_string_equal(address.length > 0 ? address_text(&address).text : "", expected);
}

/* Runs a search whose attempts return `results`. The last result repeats. */
static void search_with(enum upstream_family family, const struct exchange_result *const *results)
{
	static const char *const own[] = {"127.0.0.1", "::1", "10.0.0.5", "fe80::1", "fd00::5", PUBLIC,
	        "2001:db8::5", "10.0.0.5", TARGET, "fd42:6d65:7368:ffff::25"};
	const struct address external = address_of(EXTERNAL);
	struct prefix prefixes[ARRAY_COUNT(own)];
	struct upstream_addr_search search;
	struct upstream_route route;
	int length = 0;

	for (size_t i = 0; i < ARRAY_COUNT(own); i++)
		prefixes[i].address = address_of(own[i]);
	tried[0] = '\0';
	upstream_addr_search_init(&search, &upstream_addr, family, &settings,
	        (struct local_networks){prefixes, ARRAY_COUNT(own)});
	while (upstream_addr_search_next(&search, &external, &route)) {
		length += snprintf(tried + length, sizeof tried - (size_t)length, "%s%s ",
		        address_compare(&route.source, &external) == 0 ? "" : "+",
		        address_text(&route.server).text);
		upstream_addr_search_record(&search, &route, *results);
		results += results[1] != NULL;
	}
	upstream_addr = search.best;
	upstream_addr_search_fini(&search);
}
#define SEARCH(family, ...) search_with(family, (const struct exchange_result *[]){__VA_ARGS__, NULL})

static void learn_from_client(const struct exchange_result *result)
{
	upstream_addr_learn(&upstream_addr,
	        &(struct upstream_route){
	                address_of(CLIENT), upstream_addr_for_message(&upstream_addr, UPSTREAM_IPV4, false)},
	        result);
}

static void assert_local_route(bool at_loopback, bool at_target, const char *source, const char *server)
{
	struct upstream_route route =
	        upstream_local_route(&upstream_addr, (struct upstream_listeners){at_loopback, at_target});

	assert_address(route.source, source);
	assert_address(route.server, server);
}

static int setup(void **state)
{
	(void)state;
	settings = (struct settings){.public4 = address_of(PUBLIC), .public6 = address_of("2001:db8::5")};
	upstream_addr = (struct upstream_addr){.state = UPSTREAM_ADDR_UNTESTED};
	return 0;
}

static void each_address_is_tried_once_and_loopback_last(void **state)
{
	(void)state;
	assert_address(upstream_addr_for_message(&upstream_addr, UPSTREAM_IPV4, false), TARGET);
	assert_local_route(false, false, "", "127.0.0.1");
	SEARCH(UPSTREAM_IPV4, &refused);
	assert_string_equal(tried, TARGET " " PUBLIC " 10.0.0.5 127.0.0.1 ");
	assert_int_equal(upstream_addr.state, UPSTREAM_ADDR_REFUSED);
	assert_int_equal(upstream_addr.reason.failure, FAILURE_CONNECTION_REFUSED);
	assert_address(upstream_addr.address, TARGET);
	SEARCH(UPSTREAM_IPV6, &refused);
	assert_string_equal(tried, "fd42:6d65:7368:ffff::25 2001:db8::5 fd00::5 ::1 ");
}

static void keeps_first_working_address_through_outage(void **state)
{
	(void)state;
	SEARCH(UPSTREAM_IPV4, &dropped, &proxied, &on_host);
	assert_string_equal(tried, TARGET " " PUBLIC " 10.0.0.5 ");
	assert_true(upstream_addr_is_usable(&upstream_addr, false));
	assert_false(reason_is_set(&upstream_addr.reason));
	assert_int_equal(upstream_addr_visibility(&upstream_addr, true, true), CLIENT_VISIBLE);
	assert_address(upstream_addr_for_message(&upstream_addr, UPSTREAM_IPV4, true), "10.0.0.5");
	assert_local_route(true, true, "127.0.0.1", "10.0.0.5");
	SEARCH(UPSTREAM_IPV4, &refused);
	assert_false(upstream_addr_is_usable(&upstream_addr, true));
	assert_address(upstream_addr_for_message(&upstream_addr, UPSTREAM_IPV4, false), "10.0.0.5");
	assert_local_route(false, false, "", "10.0.0.5");
	assert_local_route(true, false, "", "127.0.0.1");
}

static void port_proxy_is_unusable_unless_allowed(void **state)
{
	(void)state;
	SEARCH(UPSTREAM_IPV4, &proxied);
	assert_string_equal(tried, TARGET " " PUBLIC " ");
	SEARCH(UPSTREAM_IPV4, &refused, &rewritten, &proxied);
	assert_false(upstream_addr_is_usable(&upstream_addr, false));
	assert_true(upstream_addr_is_usable(&upstream_addr, true));
	assert_int_equal(upstream_addr_visibility(&upstream_addr, false, true), CLIENT_PROXIED);
	assert_int_equal(upstream_addr_visibility(&upstream_addr, true, true), CLIENT_HIDDEN);
	assert_address(upstream_addr_for_message(&upstream_addr, UPSTREAM_IPV4, false), TARGET);
	assert_address(upstream_addr_for_message(&upstream_addr, UPSTREAM_IPV4, true), "10.0.0.5");
	assert_local_route(true, true, "", "10.0.0.5");
}

static void local_route_uses_proxy_only_if_it_reaches_same_container(void **state)
{
	(void)state;
	SEARCH(UPSTREAM_IPV4, &forwarded);
	assert_local_route(true, true, "", "127.0.0.1");
	assert_local_route(false, true, "", TARGET);
	SEARCH(UPSTREAM_IPV4, &refused, &forwarded);
	assert_local_route(true, false, "", PUBLIC);
}

static void search_without_greeting_fails(void **state)
{
	(void)state;
	SEARCH(UPSTREAM_IPV4, &refused, &dropped, &refused);
	assert_int_equal(upstream_addr.state, UPSTREAM_ADDR_TIMEOUT);
	assert_int_equal(upstream_addr.reason.failure, FAILURE_TIMEOUT);
	assert_int_equal(upstream_addr_visibility(&upstream_addr, false, true), CLIENT_BLOCKED);
	assert_int_equal(upstream_addr_visibility(&upstream_addr, false, false),
	        CLIENT_VISIBLE); /* the server is down */
	SEARCH(UPSTREAM_IPV4, &hung);
	assert_string_equal(tried, TARGET " ");
	assert_int_equal(upstream_addr.state, UPSTREAM_ADDR_TIMEOUT);
	SEARCH(UPSTREAM_IPV4, &no_rule);
	assert_string_equal(tried, TARGET " ");
	assert_false(upstream_addr_is_unreachable(&upstream_addr));
}

static void learns_from_real_clients_but_ignores_bans(void **state)
{
	(void)state;
	SEARCH(UPSTREAM_IPV4, &forwarded);
	learn_from_client(&dropped);
	learn_from_client(&no_rule);
	assert_int_equal(upstream_addr.state, UPSTREAM_ADDR_DIRECT);
	learn_from_client(&proxied);
	assert_int_equal(upstream_addr.state, UPSTREAM_ADDR_PROXY);
	learn_from_client(&rewritten);
	assert_int_equal(upstream_addr_visibility(&upstream_addr, true, false), CLIENT_REWRITTEN);
	assert_address(upstream_addr.last_good_client, "");
	learn_from_client(&on_host);
	assert_true(upstream_addr_is_usable(&upstream_addr, false) && !upstream_addr.is_forwarded);
}

static void falls_back_to_real_client_if_probe_sources_are_dropped(void **state)
{
	(void)state;
	learn_from_client(&on_host);
	SEARCH(UPSTREAM_IPV4, &dropped, &dropped, &dropped, &dropped, &on_host);
	assert_int_equal(upstream_addr.state, UPSTREAM_ADDR_DIRECT);
	SEARCH(UPSTREAM_IPV4, &dropped);
	assert_string_equal(tried, TARGET " " PUBLIC " 10.0.0.5 127.0.0.1 +" TARGET " ");
}

static void configured_address_is_the_only_candidate(void **state)
{
	(void)state;
	learn_from_client(&on_host);
	settings.home_server = (struct home_server){.host = "fd00::9"};
	SEARCH(UPSTREAM_IPV4, &on_host);
	assert_string_equal(tried, "");
	assert_int_equal(upstream_addr.reason.failure, FAILURE_NO_ROUTE);
	assert_address(upstream_addr.address, "");
	settings.home_server.uses_proxy = true;
	SEARCH(UPSTREAM_IPV4, &on_host);
	assert_local_route(true, true, "", "fd00::9");
}

static void probe_sources_are_in_documentation_ranges(void **state)
{
	(void)state;
	assert_address(upstream_probe_source(UPSTREAM_IPV4, 253), "192.0.2.254");
	assert_address(upstream_probe_source(UPSTREAM_IPV4, 254), "192.0.2.1");
	assert_address(upstream_probe_source(UPSTREAM_IPV6, 0x07070707), "2001:db8:707:707::1");
}

static void only_a_server_on_the_host_itself_is_known_to_have_no_proxy(void **state)
{
	const struct upstream_addr direct = {.state = UPSTREAM_ADDR_DIRECT},
	                           container = {.state = UPSTREAM_ADDR_DIRECT, .is_forwarded = true},
	                           proxy = {.state = UPSTREAM_ADDR_PROXY},
	                           none = {.state = UPSTREAM_ADDR_REFUSED};

	(void)state;
	assert_false(upstream_may_be_proxied((struct upstream_addr[]){direct, none}, false));
	assert_true(upstream_may_be_proxied((struct upstream_addr[]){direct, none}, true));
	assert_true(upstream_may_be_proxied((struct upstream_addr[]){direct, proxy}, false));
	assert_true(upstream_may_be_proxied((struct upstream_addr[]){proxy, none}, false));
	assert_true(upstream_may_be_proxied((struct upstream_addr[]){container, none}, false));
}

#define CASE(test) cmocka_unit_test_setup(test, setup)
UNIT_MAIN(CASE(each_address_is_tried_once_and_loopback_last),
        CASE(keeps_first_working_address_through_outage), CASE(port_proxy_is_unusable_unless_allowed),
        CASE(local_route_uses_proxy_only_if_it_reaches_same_container), CASE(search_without_greeting_fails),
        CASE(learns_from_real_clients_but_ignores_bans),
        CASE(falls_back_to_real_client_if_probe_sources_are_dropped),
        CASE(configured_address_is_the_only_candidate), CASE(probe_sources_are_in_documentation_ranges),
        CASE(only_a_server_on_the_host_itself_is_known_to_have_no_proxy))
