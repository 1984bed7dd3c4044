/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "agent/jobs/dns/exit_dane.h"

#include "agent/dns/lookup.h"
#include "agent/jobs/blocking_io.h"
#include "agent/jobs/job.h"

enum { RESOLVER_TIMEOUT_MS = 12000 }; /* for each of at most three, which stays below WORKER_TIMEOUT_MS */

enum outcome { NO_ANSWER, NOT_VALIDATED, PASSED };

static const struct question {
	const char *name;
	ldns_rr_type type;
	bool is_signed;
} questions[] = {
        {".", LDNS_RR_TYPE_SOA, true},
        /*
         * A denial. The root zone has no opt-out, so it is authenticated. Resolvers answer for reserved names
         * such as "invalid" themselves, and systemd-resolved treats a single label as local.
         */
        {"_25._tcp.correomesh-no-such-name", LDNS_RR_TYPE_TLSA, true},
        /* An unsigned zone below a signed one, which a validator must prove to be unsigned. */
        {"a.root-servers.net", LDNS_RR_TYPE_A, false},
};

static enum outcome test_resolver(struct dns_client client, struct dns_resolver resolver)
{
	enum outcome outcome = PASSED;

	client.resolvers[0] = resolver;
	client.resolver_count = 1;
	client.deadline_ms = blocking_now_ms() + RESOLVER_TIMEOUT_MS;
	client.wants_validation = true;
	for (size_t i = 0; i < ARRAY_COUNT(questions); i++) {
		DNS_ANSWER answer = dns_lookup(&client, DNS_LOCAL, questions[i].name, questions[i].type);

		if (answer.source == DNS_NO_ANSWER)
			outcome = NO_ANSWER;
		else if (questions[i].is_signed && !answer.is_signed)
			return NOT_VALIDATED;
	}
	return outcome;
}

bool exit_dane_test_resolvers(const struct address *only, struct address *unvalidating)
{
	const struct config config = {.resolvers = {*only}, .resolver_count = only->length != 0};
	struct dns_client client;
	bool has_passed = false;

	*unvalidating = (struct address){};
	dns_client_init(&client, &config, RESOLVER_TIMEOUT_MS);
	for (unsigned i = 0; i < client.resolver_count; i++) {
		enum outcome outcome = test_resolver(client, client.resolvers[i]);

		if (outcome == NOT_VALIDATED) {
			*unvalidating = client.resolvers[i].address;
			return true;
		}
		has_passed |= outcome == PASSED;
	}
	return has_passed;
}

void job_exit_dane(const struct worker *worker, const struct job_request *request, struct job_result *result)
{
	(void)worker;
	(void)request;
	if (!exit_dane_test_resolvers(&(struct address){}, &result->exit_dane.unvalidating))
		job_result_fail(result, JOB_ERROR_FAILED, failure_reason(FAILURE_NO_SYSTEM_RESOLVER));
}
