/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * JOB_HELO_LOOKUP: finds and stores a name for this machine that exists in public DNS (SPEC 8.16).
 *
 * Names are checked against their authoritative servers. The resolver is unreliable here: systemd-resolved
 * synthesizes records for the local host, and cloud resolvers serve internal names.
 */
#include <ctype.h>
#include <errno.h>
#include <netdb.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "agent/dns/iterator.h"
#include "agent/dns/reverse.h"
#include "agent/jobs/blocking_io.h"
#include "agent/jobs/job.h"
#include "store/ipc/helo_name.h"

/* Per lookup (at most nine), so that one lame zone cannot use up the time for the other candidates. */
enum { LOOKUP_TIMEOUT_MS = 5000 };

/* How suitable a candidate name is, from worst to best. */
enum fit {
	FIT_NONE,
	FIT_EXISTS,           /* resolves to a public address, which satisfies receivers */
	FIT_POINTS_HERE,      /* resolves to this machine */
	FIT_IN_FRIEND_DOMAIN, /* and is below one of `friend_domains`, so it can have an SPF record */
};

struct search {
	struct dns_client client;
	const struct domain_list *friend_domains; /* empty unless this is an exit without domains */
	struct domain_name stored;                /* result of the previous search */
	struct domain_name best;
	enum fit best_fit;
	bool is_stored_unconfirmed; /* the lookup of `stored` was inconclusive */
};

static struct dns_client client_for_lookup(const struct search *search)
{
	struct dns_client client = search->client;

	client.deadline_ms = blocking_now_ms() + LOOKUP_TIMEOUT_MS;
	return client;
}

/* --- Candidates --- */

/* Returns what `hostname -f` prints, in lower case; "" if that is not known. */
static struct domain_name machine_name(void)
{
	struct domain_name name = {""};
	struct addrinfo *found;

	if (gethostname(name.text, sizeof name.text - 1) != 0)
		return (struct domain_name){""};
	if (strchr(name.text, '.') == NULL &&
	        getaddrinfo(name.text, NULL, &(struct addrinfo){.ai_flags = AI_CANONNAME}, &found) == 0) {
		snprintf(name.text, sizeof name.text, "%s", found->ai_canonname);
		freeaddrinfo(found);
	}
	for (char *next = name.text; *next != '\0'; next++)
		*next = (char)tolower((unsigned char)*next);
	return name;
}

/* --- Choosing --- */

static enum fit fit_of(const struct settings *settings, const struct dns_server *host)
{
	enum fit fit = FIT_NONE;

	for (unsigned i = 0; i < host->address_count; i++) {
		if (!settings_is_public(settings, &host->addresses[i]))
			continue;
		if (dns_address_is_ours(settings, &host->addresses[i]))
			return FIT_POINTS_HERE;
		fit = FIT_EXISTS;
	}
	return fit;
}

static bool is_in_friend_domain(const struct search *search, const char *name)
{
	for (const char *dot = strchr(name, '.'); dot != NULL; dot = strchr(dot + 1, '.')) {
		if (domain_list_contains(search->friend_domains, dot + 1))
			return true;
	}
	return false;
}

/* Selects `name` if its fit is at least `least` and better than every earlier candidate. */
static void select_if_better(struct search *search, struct domain_name name, enum fit least)
{
	enum fit most = is_in_friend_domain(search, name.text) ? FIT_IN_FRIEND_DOMAIN : FIT_POINTS_HERE;
	struct dns_client client = client_for_lookup(search);
	struct dns_server host;
	enum fit fit;

	if (search->best_fit >= most || domain_check(name.text, strlen(name.text)) != RESULT_OK)
		return;
	host = dns_find_host(&client, name.text);
	if (host.address_count == 0 && strcmp(name.text, search->stored.text) == 0)
		search->is_stored_unconfirmed = !dns_has_no_address(client_for_lookup(search), name.text);
	fit = fit_of(search->client.settings, &host);
	if (fit == FIT_POINTS_HERE)
		fit = most;
	if (fit >= least && fit > search->best_fit) {
		search->best = name;
		search->best_fit = fit;
	}
}

static void consider_reverse_name(struct search *search)
{
	const struct address *address = &search->client.settings->public4;
	enum fit most = search->friend_domains->count > 0 ? FIT_IN_FRIEND_DOMAIN : FIT_POINTS_HERE;
	struct domain_name name;

	if (search->best_fit >= most || address->length == 0)
		return;
	if (!dns_find_reverse_name(client_for_lookup(search), address, &name))
		name = search->stored;
	select_if_better(search, name, FIT_POINTS_HERE);
}

/* Considers our pool names or, without a pool, our static MX name (SPEC 3.4, 9.10). */
static void consider_community_names(struct search *search, const uint8_t key[KEY_SIZE])
{
	const struct settings *settings = search->client.settings;

	if (settings->pool_count > 0) {
		if (settings->relay)
			select_if_better(search, host_in_pool(settings->name, key, settings->pools[0].text),
			        FIT_POINTS_HERE);
		select_if_better(
		        search, domain_below(key16_text(key).text, settings->pools[0].text), FIT_EXISTS);
	} else if (settings->domain_count > 0) {
		select_if_better(
		        search, domain_below(key16_text(key).text, settings->domains[0].text), FIT_EXISTS);
	}
}

void job_helo_lookup(
        const struct worker *worker, const struct job_request *request, struct job_result *result)
{
	struct search search = {.friend_domains = &request->domains, .stored = helo_name_load(worker->paths)};

	if (!dns_client_start(&search.client, worker->config, 2 * LOOKUP_TIMEOUT_MS, result))
		return;
	select_if_better(&search, machine_name(), FIT_EXISTS);
	consider_reverse_name(&search);
	select_if_better(&search, worker->config->settings.public_host, FIT_EXISTS);
	consider_community_names(&search, request->own_key);

	if (search.is_stored_unconfirmed)
		job_result_fail(result, JOB_ERROR_FAILED, failure_reason(FAILURE_TIMEOUT));
	else if (strcmp(search.best.text, search.stored.text) != 0 &&
	         !helo_name_save(worker->paths, search.best.text))
		job_result_fail(result, JOB_ERROR_FAILED, text_reason(strerror(errno)));
	else if (search.best_fit == FIT_NONE)
		job_result_fail(result, JOB_ERROR_FAILED, failure_reason(FAILURE_NO_ADDRESS));
}
