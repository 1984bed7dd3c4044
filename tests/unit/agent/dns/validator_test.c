/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The validator's choice of forwarders. A resolver that strips signatures would make every signed zone look
 * bogus.
 *
 * The DNS client talks to the fake resolver below, and wrappers record the libunbound configuration calls.
 */
#include "tests/unit/support/unit.h"

#include <stdlib.h>
#include <sys/socket.h>
#include <unbound.h>
#include <unistd.h>

#include "agent/dns/validator.h"
#include "agent/jobs/blocking_io.h"

enum resolver_kind { PASSES_SIGNATURES, STRIPS_SIGNATURES, REFUSES, REFUSES_DS };

static enum resolver_kind resolver_kind;
static int resolver_fd;
static unsigned forwarders;
static bool avoids_loopback;

typeof(blocking_connect) __wrap_blocking_connect;
typeof(blocking_send) __wrap_blocking_send;
typeof(ub_ctx_set_fwd) __wrap_ub_ctx_set_fwd, __real_ub_ctx_set_fwd;
typeof(ub_ctx_set_option) __wrap_ub_ctx_set_option, __real_ub_ctx_set_option;

int __wrap_blocking_connect(
        int type, const struct address *from, const struct endpoint *to, int64_t deadline_ms)
{
	int ends[2];

	(void)from, (void)to, (void)deadline_ms;
	assert_int_equal(socketpair(AF_UNIX, type | SOCK_NONBLOCK, 0, ends), 0);
	resolver_fd = ends[1];
	return ends[0];
}

static void add_answer(ldns_pkt *response, const char *text)
{
	ldns_rr *record;

	assert_int_equal(ldns_rr_new_frm_str(&record, text, 0, NULL, NULL), LDNS_STATUS_OK);
	ldns_pkt_push_rr(response, LDNS_SECTION_ANSWER, record);
}

/* Answers any query with the root's SOA record. Signatures go only to a client that sets DO (RFC 3225). */
bool __wrap_blocking_send(int socket_fd, struct bytes data, int64_t deadline_ms)
{
	ldns_pkt *packet;
	uint8_t *wire;
	size_t length;
	bool is_for_ds;

	(void)socket_fd, (void)deadline_ms;
	assert_int_equal(ldns_wire2pkt(&packet, data.data, data.length), LDNS_STATUS_OK);
	ldns_pkt_set_qr(packet, true);
	is_for_ds = dns_find_record(ldns_pkt_question(packet), NULL, LDNS_RR_TYPE_DS) != NULL;
	if (resolver_kind == REFUSES || (resolver_kind == REFUSES_DS && is_for_ds))
		ldns_pkt_set_rcode(packet, LDNS_RCODE_REFUSED);
	else
		add_answer(packet, ". 60 IN SOA ns.test. hostmaster.test. 1 60 60 60 60");
	if (resolver_kind != STRIPS_SIGNATURES && ldns_pkt_edns_do(packet))
		add_answer(packet, ". 60 IN RRSIG SOA 8 0 60 20300101000000 20200101000000 1 . AAAA");
	assert_int_equal(ldns_pkt2wire(&wire, packet, &length), LDNS_STATUS_OK);
	assert_int_equal(write(resolver_fd, wire, length), length);
	close(resolver_fd);
	free(wire);
	ldns_pkt_free(packet);
	return true;
}

int __wrap_ub_ctx_set_fwd(struct ub_ctx *unbound, const char *address)
{
	assert_string_equal(address, "127.0.0.1");
	forwarders++;
	return __real_ub_ctx_set_fwd(unbound, address);
}

int __wrap_ub_ctx_set_option(struct ub_ctx *unbound, const char *option, const char *value)
{
	if (strcmp(option, "do-not-query-localhost:") == 0)
		avoids_loopback = strcmp(value, "yes") == 0;
	assert_int_equal(__real_ub_ctx_set_option(unbound, option, value), UB_NOERROR);
	return UB_NOERROR;
}

static void start_validator(enum resolver_kind kind)
{
	static struct config config;
	struct dns_validator validator;
	struct dns_client client;

	resolver_kind = kind;
	forwarders = 0;
	avoids_loopback = false;
	config.resolvers[0] = (struct address){.length = ADDRESS_V4_BYTES, .bytes = {127, 0, 0, 1}};
	config.resolver_count = 1;
	dns_client_init(&client, &config, 60000);
	dns_validator_init(&validator, &client, NULL);
	dns_validator_fini(&validator);
}

static void forwards_to_resolver_that_returns_signatures(void **state)
{
	(void)state;
	start_validator(PASSES_SIGNATURES);
	assert_int_equal(forwarders, 1);
	assert_false(avoids_loopback);
}

static void a_resolver_that_strips_signatures_is_bypassed(void **state)
{
	(void)state;
	start_validator(STRIPS_SIGNATURES);
	assert_int_equal(forwarders, 0);
	assert_true(avoids_loopback);
}

static void a_resolver_that_refuses_the_root_is_bypassed(void **state)
{
	(void)state;
	start_validator(REFUSES);
	assert_int_equal(forwarders, 0);
	assert_true(avoids_loopback);
}

/* As systemd-resolved does. */
static void a_resolver_that_refuses_top_level_domains_is_bypassed(void **state)
{
	(void)state;
	start_validator(REFUSES_DS);
	assert_int_equal(forwarders, 0);
}

UNIT_MAIN(T(a_resolver_that_refuses_top_level_domains_is_bypassed),
        T(forwards_to_resolver_that_returns_signatures), T(a_resolver_that_strips_signatures_is_bypassed),
        T(a_resolver_that_refuses_the_root_is_bypassed))
