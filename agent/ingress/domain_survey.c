/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "agent/ingress/domain_survey.h"

#include <stdlib.h>

#include <sodium.h>

#include "agent/ingress/upstream.h"
#include "proto/util/alloc.h"

struct domain_survey {
	struct ingress *ingress;
	domain_survey_done_fn *done;
	struct upstream *upstream; /* one connection for each client */
	struct address client;     /* first the foreign one; then length 0, for this machine */
	struct domain_name domain; /* being asked for; a copy, since the settings may be reloaded */
	unsigned next;             /* index of the next domain */
};

static void finish(struct domain_survey *survey, const struct lacking_domain *lacking)
{
	survey->ingress->status.lacking = *lacking;
	upstream_close(survey->upstream);
	survey->done(survey->ingress);
	free(survey);
}

static void on_result(void *context, const struct exchange_result *result);

static void ask_next(struct domain_survey *survey)
{
	const struct settings *settings = survey->ingress->settings;
	struct upstream_request request;

	if (survey->next >= settings->domain_count && survey->client.length > 0) {
		upstream_close(survey->upstream);
		survey->upstream = upstream_open(survey->ingress);
		survey->client.length = 0;
		survey->next = 1;
	}
	if (survey->next >= settings->domain_count) {
		finish(survey, &(struct lacking_domain){.reason = NO_REASON});
		return;
	}
	survey->domain = settings->domains[survey->next++];
	request = upstream_probe_of(survey->domain.text);
	request.client = survey->client;
	upstream_ask(survey->upstream, &request, on_result, survey);
}

static void on_result(void *context, const struct exchange_result *result)
{
	struct domain_survey *survey = context;
	struct lacking_domain lacking = {.domain = survey->domain};

	if (verdict_lacks_domain(result, survey->client.length > 0)) {
		lacking.reason = exchange_reason(result);
		finish(survey, &lacking);
		return;
	}
	if (result->code == 0 || result->step != STEP_RCPT)
		survey->next = survey->ingress->settings->domain_count; /* this client gets no answers */
	ask_next(survey);
}

void domain_survey_start(struct ingress *ingress, domain_survey_done_fn *done)
{
	struct domain_survey *survey = allocate(1, sizeof *survey);

	*survey = (struct domain_survey){
	        .ingress = ingress,
	        .done = done,
	        .upstream = upstream_open(ingress),
	        .client = way_stranger(WAY_IPV4, randombytes_random()),
	};
	ask_next(survey);
}
