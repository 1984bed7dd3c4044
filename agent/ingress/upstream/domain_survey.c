/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "agent/ingress/upstream/domain_survey.h"

#include <stdlib.h>

#include <sodium.h>

#include "agent/ingress/upstream/upstream.h"
#include "proto/util/alloc.h"

struct domain_survey {
	struct ingress *ingress;
	domain_survey_done_fn *done;
	struct upstream *upstream;      /* one connection for each client */
	struct address client;          /* first the foreign one; then length 0, for this machine */
	struct domain_name probed;      /* already accepted from this machine; "": none */
	struct checked_domain *domains; /* a copy, since the settings may be reloaded */
	unsigned count;
	unsigned index; /* of the domain that is being asked for */
};

const char *domain_survey_probe_domain(const struct ingress *ingress)
{
	const struct settings *settings = ingress->settings;

	for (unsigned i = 0; i < settings->domain_count; i++) {
		const struct checked_domain *entry =
		        ingress_status_domain(&ingress->status, settings->domains[i].text);

		if (entry != NULL && !entry->is_rejected)
			return settings->domains[i].text;
	}
	return settings->domains[0].text;
}

static void finish(struct domain_survey *survey)
{
	struct ingress_status *status = &survey->ingress->status;

	free(status->domains);
	status->domains = survey->domains;
	status->domain_count = survey->count;
	upstream_close(survey->upstream);
	survey->done(survey->ingress);
	free(survey);
}

static void on_result(void *context, const struct exchange_result *result);

static bool is_settled(const struct domain_survey *survey, const struct checked_domain *entry)
{
	return entry->is_rejected ||
	       (survey->client.length == 0 && strcmp(entry->domain.text, survey->probed.text) == 0);
}

static void ask_next(struct domain_survey *survey)
{
	struct upstream_request request;

	if (survey->index == survey->count && survey->client.length > 0) {
		upstream_close(survey->upstream);
		survey->upstream = upstream_open(survey->ingress);
		survey->client.length = 0;
		survey->index = 0;
	}
	while (survey->index < survey->count && is_settled(survey, &survey->domains[survey->index]))
		survey->index++;
	if (survey->index == survey->count) {
		finish(survey);
		return;
	}
	request = upstream_probe_of(survey->domains[survey->index].domain.text);
	request.client = survey->client;
	upstream_ask(survey->upstream, &request, on_result, survey);
}

static void on_result(void *context, const struct exchange_result *result)
{
	struct domain_survey *survey = context;
	struct checked_domain *entry = &survey->domains[survey->index++];

	entry->is_rejected = verdict_lacks_domain(result, survey->client.length > 0);
	if (entry->is_rejected)
		entry->reason = exchange_reason(result);
	if (result->code == 0 || result->step != STEP_RCPT)
		survey->index = survey->count; /* this client gets no answers */
	ask_next(survey);
}

void domain_survey_start(struct ingress *ingress, domain_survey_done_fn *done)
{
	struct domain_survey *survey = allocate(1, sizeof *survey);

	*survey = (struct domain_survey){
	        .ingress = ingress,
	        .done = done,
	        .upstream = upstream_open(ingress),
	        .client = upstream_probe_source(UPSTREAM_ADDR_IPV4, randombytes_random()),
	        .domains = allocate(ingress->settings->domain_count, sizeof *survey->domains),
	        .count = ingress->settings->domain_count,
	};
	for (unsigned i = 0; i < survey->count; i++)
		survey->domains[i].domain = ingress->settings->domains[i];
	if (ingress->status.server == SERVER_STATE_OK)
		survey->probed = domain_name_of(text_bytes(domain_survey_probe_domain(ingress)));
	ask_next(survey);
}
