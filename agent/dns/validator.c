/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "agent/dns/validator.h"

#include <poll.h>
#include <stdio.h>
#include <unbound.h>
#include <unistd.h>

#include "agent/jobs/blocking_io.h"
#include "agent/net/dns_message.h"
#include "proto/util/assert.h"
#include "proto/util/reason.h"

/* Returns true if the resolver's response, positive or negative, includes an RRSIG. */
static bool is_answered_with_signature(struct dns_client client, const char *name, ldns_rr_type type)
{
	client.wants_dnssec = true;
	DNS_ANSWER answer = dns_query_resolver(&client, name, type);

	return dns_find_record(answer.records, NULL, LDNS_RR_TYPE_RRSIG) != NULL ||
	       dns_find_record(answer.authority, NULL, LDNS_RR_TYPE_RRSIG) != NULL;
}

/*
 * Returns true if the local resolvers return DNSSEC signatures for the root and a top-level domain. Many
 * routers strip signatures, and systemd-resolved refuses all queries for a top-level domain.
 */
static bool resolvers_pass_signatures(const struct dns_client *client)
{
	return is_answered_with_signature(*client, ".", LDNS_RR_TYPE_SOA) &&
	       is_answered_with_signature(*client, "net", LDNS_RR_TYPE_DS);
}

static void add_forwarder(struct dns_validator *validator, const struct dns_resolver *resolver)
{
	char text[ADDRESS_TEXT_BYTES + sizeof "%4294967295"];

	snprintf(text, sizeof text, resolver->interface != 0 ? "%s%%%u" : "%s",
	        address_text(&resolver->address).text, resolver->interface);
	ub_ctx_set_fwd(validator->unbound, text);
}

/* Makes libunbound send queries for names in `zone` to the public addresses of that zone's servers. */
static void add_stub_zone(struct dns_validator *validator, struct dns_zone *zone)
{
	for (unsigned i = 0; i < zone->server_count; i++) {
		const struct dns_server *server = dns_zone_server(validator->client, zone, i);

		for (unsigned k = 0; k < server->address_count; k++) {
			const struct address *address = &server->addresses[k];

			if (settings_is_public(validator->client->settings, address))
				ub_ctx_set_stub(
				        validator->unbound, zone->name, address_text(address).text, 0);
		}
	}
}

/*
 * Ignores the results of the calls that configure libunbound: they only store strings, and a bad value makes
 * the first lookup fail.
 */
static void configure(struct dns_validator *validator, struct dns_client *client, bool may_forward)
{
	*validator = (struct dns_validator){.client = client, .unbound = ub_ctx_create()};
	MEMORY(validator->unbound != NULL);
	ub_ctx_debugout(validator->unbound, NULL);
	/* Resolve in a thread, because libunbound's blocking call has no time limit. */
	ub_ctx_async(validator->unbound, true);
	ub_ctx_add_ta_file(validator->unbound, DNS_ROOT_KEY_PATH);
	ub_ctx_set_option(validator->unbound, "trust-anchor-signaling:", "no");
	ub_ctx_set_option(validator->unbound, "root-hints:", DNS_ROOT_HINTS_PATH);
	validator->has_forwarders = may_forward && resolvers_pass_signatures(client);
	if (validator->has_forwarders) {
		for (unsigned i = 0; i < client->resolver_count; i++)
			add_forwarder(validator, &client->resolvers[i]);
	} else {
		/* libunbound will follow referrals itself, so stop hostile ones from pointing to loopback. */
		ub_ctx_set_option(validator->unbound, "do-not-query-localhost:", "yes");
	}
}

void dns_validator_init(struct dns_validator *validator, struct dns_client *client, struct dns_zone *uncached)
{
	configure(validator, client, dns_has_prompt_resolver(client) || dns_needs_resolver(client));
	if (uncached != NULL && !dns_needs_resolver(client))
		add_stub_zone(validator, uncached);
}

void dns_validator_fini(struct dns_validator *validator)
{
	ub_ctx_delete(validator->unbound);
	validator->unbound = NULL;
}

struct lookup {
	bool is_done;
	int error; /* libunbound error code */
	struct ub_result *result;
};

static void on_result(void *context, int error, struct ub_result *result)
{
	*(struct lookup *)context = (struct lookup){true, error, result};
}

/* Runs one query and waits for its result. If the client's deadline passes first, `is_done` is false. */
static struct lookup resolve(const struct dns_validator *validator, const char *name, ldns_rr_type type)
{
	struct pollfd results = {.fd = ub_fd(validator->unbound), .events = POLLIN};
	struct lookup lookup = {.is_done = false};
	int id = 0;

	lookup.error = ub_resolve_async(
	        validator->unbound, name, (int)type, LDNS_RR_CLASS_IN, &lookup, on_result, &id);
	while (lookup.error == UB_NOERROR && !lookup.is_done) {
		int64_t left_ms = validator->client->deadline_ms - blocking_now_ms();

		if (left_ms <= 0 || (poll(&results, 1, (int)left_ms) > 0 &&
		                            ub_process(validator->unbound) != UB_NOERROR)) {
			ub_cancel(validator->unbound, id);
			break;
		}
	}
	return lookup;
}

static struct dns_answer fail(struct dns_validator *validator, struct reason reason)
{
	validator->reason = reason;
	return dns_answer_of(NULL, DNS_NO_ANSWER);
}

static struct dns_answer read_result(struct dns_validator *validator, const struct ub_result *result)
{
	if (result->bogus)
		return fail(validator, text_reason(result->why_bogus != NULL ? result->why_bogus : "bogus"));
	if (result->rcode != LDNS_RCODE_NOERROR && result->rcode != LDNS_RCODE_NXDOMAIN)
		return fail(validator, text_reason("SERVFAIL"));
	struct dns_answer answer =
	        dns_answer_of(dns_parse_message(bytes_of(result->answer_packet, (size_t)result->answer_len)),
	                DNS_FROM_RESOLVER);

	answer.is_signed = result->secure;
	return answer.packet != NULL ? answer : fail(validator, failure_reason(FAILURE_BAD_RESPONSE));
}

static struct dns_answer validate(struct dns_validator *validator, const char *name, ldns_rr_type type)
{
	struct dns_answer answer;
	struct lookup lookup;

	if (access(DNS_ROOT_KEY_PATH, R_OK) != 0)
		return fail(validator, failure_reason(FAILURE_NO_ROOT_KEY));
	lookup = resolve(validator, name, type);
	if (lookup.error != UB_NOERROR)
		answer = fail(validator, text_reason(ub_strerror(lookup.error)));
	else if (!lookup.is_done)
		answer = fail(validator, failure_reason(FAILURE_TIMEOUT));
	else
		answer = read_result(validator, lookup.result);
	ub_resolve_free(lookup.result);
	return answer;
}

struct dns_answer dns_validate(struct dns_validator *validator, const char *name, ldns_rr_type type)
{
	struct dns_answer answer = validate(validator, name, type);
	struct dns_validator direct;

	if (answer.source != DNS_NO_ANSWER || !validator->has_forwarders)
		return answer;
	/* The resolver may have answered for a local domain itself, which looks bogus. */
	configure(&direct, validator->client, false);
	answer = validate(&direct, name, type);
	dns_validator_fini(&direct);
	return answer;
}
