/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * JOB_EXIT_NAMES: checks an exit's DNS as strict receivers do (SPEC 8.15). Its address must have a PTR
 * record, and both the PTR name and the HELO name must resolve back to that address.
 */
#include <stdio.h>

#include "agent/dns/iterator.h"
#include "agent/dns/reverse.h"
#include "agent/jobs/job.h"

enum { LOOKUPS_TIMEOUT_MS = 20000 };

/* Returns EXIT_NAMES_OK if `name` resolves to us, `on_mismatch` if not, or EXIT_NAMES_UNTESTED on error. */
static enum exit_names test_name(struct dns_client client, const char *name, enum exit_names on_mismatch)
{
	struct dns_server host;

	if (!dns_name_is_host(name))
		return on_mismatch;
	host = dns_find_host(&client, name);
	if (addresses_contain(host.addresses, host.address_count, &client.settings->public4))
		return EXIT_NAMES_OK;
	return host.address_count > 0 || dns_has_no_address(client, name) ? on_mismatch : EXIT_NAMES_UNTESTED;
}

static enum exit_names test_names(struct dns_client client, const char *helo, struct domain_name *ptr)
{
	const struct address *address = &client.settings->public4;
	enum exit_names names;

	if (address->length == 0 || !dns_find_reverse_name(client, address, ptr))
		return EXIT_NAMES_UNTESTED;
	if (ptr->text[0] == '\0')
		return EXIT_NAMES_NO_PTR;
	names = test_name(client, ptr->text, EXIT_NAMES_PTR_ELSEWHERE);
	return names == EXIT_NAMES_OK ? test_name(client, helo, EXIT_NAMES_HELO_ELSEWHERE) : names;
}

void job_exit_names(const struct worker *worker, const struct job_request *request, struct job_result *result)
{
	struct exit_names_result *found = &result->exit_names;
	struct domain_name ptr = {""};
	struct dns_client client;

	(void)request;
	if (!dns_client_start(&client, worker->config, LOOKUPS_TIMEOUT_MS, result))
		return;
	found->names = test_names(client, worker->helo_name.text, &ptr);
	snprintf(found->helo, sizeof found->helo, "%s", worker->helo_name.text);
	if (dns_name_is_host(ptr.text))
		snprintf(found->ptr, sizeof found->ptr, "%s", ptr.text);
	if (found->names == EXIT_NAMES_UNTESTED)
		job_result_fail(result, JOB_ERROR_FAILED, failure_reason(FAILURE_TIMEOUT));
}
