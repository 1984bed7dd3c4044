/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/outbound/exit_port.h"

static bool has_fresh_result(const struct exit_port_test *test, const struct context *ctx, const char *domain)
{
	if (test->tested_ms == 0 || ctx->now.mono_ms > test->tested_ms + EXIT_PORT_FRESH_MS)
		return false;
	return test->state == EXIT_PORT_OPEN || strcmp(domain, test->recipient.text) == 0;
}

bool exit_port_test_if_needed(struct exit_port_test *test, const struct context *ctx, const char *domain)
{
	if (test->waiting_ms == 0 && !has_fresh_result(test, ctx, domain)) {
		test->recipient = domain_name_of(text_bytes(domain));
		test->waiting_ms = ctx->now.mono_ms;
		task_restart(ctx, JOB_EXIT_PORT, NO_SUBJECT);
	}
	return test->waiting_ms != 0 && ctx->now.mono_ms < test->waiting_ms + EXIT_PORT_WAIT_MS;
}

static void add_domain(struct domain_list *domains, const char *domain)
{
	if (domain_check(domain, strlen(domain)) == RESULT_OK && !domain_list_contains(domains, domain))
		domain_list_add(domains, text_bytes(domain));
}

void exit_port_prepare(const struct exit_port_test *test, const struct context *ctx,
        const char *notice_address, struct exit_port_request *request)
{
	if (test->waiting_ms != 0)
		add_domain(&request->domains, test->recipient.text);
	add_domain(&request->domains, test->known.text);
	add_domain(&request->domains, mail_address_domain(ctx->settings->alert_to).text);
	add_domain(&request->domains, mail_address_domain(notice_address).text);
}

bool exit_port_on_result(
        struct exit_port_test *test, const struct context *ctx, const struct job_result *result)
{
	const struct exit_port_result *found = &result->exit_port;

	test->tested_ms = ctx->now.mono_ms;
	test->waiting_ms = 0;
	if (found->port == EXIT_PORT_UNTESTED)
		return test->state == EXIT_PORT_OPEN;

	if (found->domain[0] != '\0' && (found->port == EXIT_PORT_OPEN || test->known.text[0] == '\0'))
		test->known = domain_name_of(text_bytes(found->domain));
	test->generation += found->port != test->state;
	test->state = found->port;
	test->reason = found->reason;
	return test->state == EXIT_PORT_OPEN;
}
