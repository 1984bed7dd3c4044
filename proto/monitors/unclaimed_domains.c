/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/monitors/unclaimed_domains.h"

#include "proto/relay/mx_monitor.h"

/* Returns true unless the domain is ours already, is assigned to a friend, or is a name in the pool. */
static bool could_be_claimed(const struct settings *settings, const char *domain)
{
	uint8_t key16[KEY16_SIZE];

	for (unsigned i = 0; i < settings->pool_count; i++) {
		if (strcmp(domain, settings->pools[i].text) == 0)
			return false;
	}
	return !settings_claims(settings, domain) && settings_static_route(settings, domain) == NULL &&
	       !settings_member_name(settings, domain, key16) && !settings_is_pool_host(settings, domain);
}

static struct unclaimed_domain *find(struct unclaimed_domains *unclaimed, const char *domain)
{
	for (unsigned i = 0; i < unclaimed->found_count; i++) {
		if (strcmp(unclaimed->found[i].name.text, domain) == 0)
			return &unclaimed->found[i];
	}
	return NULL;
}

static void forget(struct unclaimed_domains *unclaimed, struct unclaimed_domain *entry)
{
	*entry = unclaimed->found[--unclaimed->found_count];
}

/* Adds `domain` by reservoir sampling, so that each report has the same chance. */
static void add_to_sample(struct unclaimed_domains *unclaimed, struct context *ctx, const char *domain)
{
	uint32_t place;

	for (unsigned i = 0; i < unclaimed->sample_count; i++) {
		if (strcmp(unclaimed->sample[i].text, domain) == 0)
			return;
	}
	unclaimed->report_count++;
	if (unclaimed->sample_count < UNCLAIMED_SAMPLE_MAX)
		place = unclaimed->sample_count++;
	else
		place = rng_uniform(&ctx->rng, unclaimed->report_count);
	if (place < UNCLAIMED_SAMPLE_MAX)
		unclaimed->sample[place] = domain_name_of(text_bytes(domain));
}

void unclaimed_domains_report(struct unclaimed_domains *unclaimed, struct context *ctx, const char *domain)
{
	struct unclaimed_domain *entry = find(unclaimed, domain);

	if (entry != NULL)
		entry->deferred_ms = ctx->now.mono_ms;
	if (could_be_claimed(ctx->settings, domain))
		add_to_sample(unclaimed, ctx, domain);
}

int64_t unclaimed_domains_deadline(const struct unclaimed_domains *unclaimed)
{
	int64_t deadline_ms = NEVER_MS;

	for (unsigned i = 0; i < unclaimed->found_count; i++)
		deadline_ms = min_ms(deadline_ms, unclaimed->found[i].deferred_ms + UNCLAIMED_MEMORY_MS);
	return deadline_ms;
}

bool unclaimed_domains_prepare(struct unclaimed_domains *unclaimed, struct job_request *request)
{
	for (unsigned i = 0; i < unclaimed->sample_count; i++)
		domain_list_add(&request->domains, text_bytes(unclaimed->sample[i].text));
	unclaimed->sample_count = 0;
	unclaimed->report_count = 0;
	return true;
}

void unclaimed_domains_run(struct unclaimed_domains *unclaimed, struct context *ctx)
{
	for (unsigned i = unclaimed->found_count; i-- > 0;) {
		struct unclaimed_domain *entry = &unclaimed->found[i];

		if (ctx->now.mono_ms >= entry->deferred_ms + UNCLAIMED_MEMORY_MS ||
		        !could_be_claimed(ctx->settings, entry->name.text))
			forget(unclaimed, entry);
	}
	if (unclaimed->sample_count > 0)
		task_want(ctx, JOB_MX_HERE, NO_SUBJECT);
}

/* Returns true if the MX has our member name, or has no member name but resolves to our address. */
static bool points_to_us(
        const struct context *ctx, const struct members *members, const struct mx_answer *answer)
{
	bool names_another = false;

	for (unsigned i = 0; i < answer->record_count; i++) {
		uint8_t key16[KEY16_SIZE];

		if (!mx_host_is_member_name(ctx, members, answer->records[i].host, key16))
			continue;
		if (memcmp(key16, ctx->key, KEY16_SIZE) == 0)
			return true;
		names_another = true;
	}
	return answer->record_count > 0 && !names_another;
}

static void remember(struct unclaimed_domains *unclaimed, struct context *ctx, const char *domain)
{
	if (unclaimed->found_count == UNCLAIMED_FOUND_MAX)
		forget(unclaimed, &unclaimed->found[rng_uniform(&ctx->rng, UNCLAIMED_FOUND_MAX)]);
	unclaimed->found[unclaimed->found_count++] = (struct unclaimed_domain){
	        .name = domain_name_of(text_bytes(domain)), .deferred_ms = ctx->now.mono_ms};
}

void unclaimed_domains_on_result(struct unclaimed_domains *unclaimed, struct context *ctx,
        const struct members *members, const struct job_result *result)
{
	for (unsigned i = 0; i < result->mx.count; i++) {
		const struct mx_answer *answer = &result->mx.answers[i];
		struct unclaimed_domain *entry = find(unclaimed, answer->domain);
		bool is_ours = points_to_us(ctx, members, answer);

		if (answer->status != MX_LOOKUP_OK)
			continue;
		if (is_ours && entry == NULL)
			remember(unclaimed, ctx, answer->domain);
		else if (!is_ours && entry != NULL)
			forget(unclaimed, entry);
	}
}
