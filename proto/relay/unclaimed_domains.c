/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/relay/unclaimed_domains.h"

#include <stdlib.h>

#include "proto/relay/mx_monitor.h"
#include "proto/relay/persist.h"
#include "proto/util/sorted.h"

void unclaimed_domains_fini(struct unclaimed_domains *unclaimed)
{
	free(unclaimed->removed);
	*unclaimed = (struct unclaimed_domains){.found_count = 0};
}

/* Returns true unless the domain is ours already, is assigned to a friend, or is a name in the pool. */
static bool could_be_claimed(const struct settings *settings, const char *domain)
{
	uint8_t key16[KEY16_SIZE];

	if (domain_names_contain(settings->pools, settings->pool_count, domain))
		return false;
	return !settings_claims(settings, domain) && settings_static_route(settings, domain) == NULL &&
	       !settings_member_name(settings, domain, key16) && !settings_is_pool_host(settings, domain);
}

/* --- Domains that our operator removed --- */

static const struct field removed_fields[] = {DOMAIN_FIELD(struct domain_name, text)};
static const struct schema removed_schema = {SCHEMA(struct domain_name, removed_fields)};

bool unclaimed_domains_may_be_forgotten(
        const struct unclaimed_domains *unclaimed, const struct settings *settings, const char *domain)
{
	return could_be_claimed(settings, domain) &&
	       sorted_find(unclaimed->removed, unclaimed->removed_count, sizeof *unclaimed->removed, domain,
	               by_name) == NULL;
}

/* Leaves the list unsorted until update_removed() ends. */
static void add_removed(struct unclaimed_domains *unclaimed, const struct domain_name *domain)
{
	*(struct domain_name *)array_add(&unclaimed->removed, &unclaimed->removed_count, sizeof *domain) =
	        *domain;
}

void unclaimed_domains_restore(struct unclaimed_domains *unclaimed, struct bytes value)
{
	struct domain_name domain = {""};

	if (persist_decode(value, &removed_schema, &domain))
		add_removed(unclaimed, &domain);
}

/* The card is persisted, so this also catches removals made while meshd was stopped. */
static void update_removed(
        struct unclaimed_domains *unclaimed, struct context *ctx, struct bytes domains_in_card)
{
	struct bytes name;
	unsigned count = 0;

	while (domains_next(&domains_in_card, &name)) {
		struct domain_name domain = domain_name_of(name);

		if (settings_claims(ctx->settings, domain.text))
			continue;
		add_removed(unclaimed, &domain);
		persist_put(ctx, PERSIST_REMOVED_DOMAIN, name, &removed_schema, &domain);
	}
	for (unsigned i = 0; i < unclaimed->removed_count; i++) {
		if (settings_claims(ctx->settings, unclaimed->removed[i].text))
			persist_delete(ctx, PERSIST_REMOVED_DOMAIN, text_bytes(unclaimed->removed[i].text));
		else
			unclaimed->removed[count++] = unclaimed->removed[i];
	}
	unclaimed->removed_count =
	        sorted_dedupe(unclaimed->removed, count, sizeof *unclaimed->removed, by_name);
	unclaimed->settings_generation = ctx->settings_generation;
}

/* --- Domains that our relay defers --- */

bool unclaimed_domain_points_to(const struct unclaimed_domain *entry, const uint8_t key[KEY16_SIZE])
{
	return entry->has_owner && memcmp(entry->owner, key, KEY16_SIZE) == 0;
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
	unclaimed->generation++;
}

/* Adds `domain` by reservoir sampling, so that each report has the same chance. */
static void add_to_sample(struct unclaimed_domains *unclaimed, struct context *ctx, const char *domain)
{
	uint32_t place;

	if (domain_names_contain(unclaimed->sample, unclaimed->sample_count, domain))
		return;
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

/* Returns true if a friend claims `domain`. Its own status then tells it to publish the new MX. */
static bool is_claimed_by_friend(const struct members *members, const char *domain)
{
	for (unsigned i = 0; i < members->count; i++) {
		if (member_is_friend(members->list[i]) &&
		        domains_contain(members->list[i]->card.domains, domain))
			return true;
	}
	return false;
}

void unclaimed_domains_run(
        struct unclaimed_domains *unclaimed, struct context *ctx, const struct members *members)
{
	if (unclaimed->settings_generation != ctx->settings_generation)
		update_removed(unclaimed, ctx, members->self->card.domains);
	for (unsigned i = unclaimed->found_count; i-- > 0;) {
		struct unclaimed_domain *entry = &unclaimed->found[i];

		if (ctx->now.mono_ms >= entry->deferred_ms + UNCLAIMED_MEMORY_MS ||
		        !could_be_claimed(ctx->settings, entry->name.text) ||
		        (!entry->has_owner && is_claimed_by_friend(members, entry->name.text)))
			forget(unclaimed, entry);
	}
	if (unclaimed->sample_count > 0)
		task_want(ctx, JOB_MX_HERE, NO_SUBJECT);
}

/* Returns true unless the MX names a member that is neither this one nor a friend. */
static bool concerns_us(const struct unclaimed_domain *entry, const struct context *ctx)
{
	for (unsigned i = 0; i < ctx->settings->friend_count; i++) {
		if (unclaimed_domain_points_to(entry, ctx->settings->friends[i].key))
			return true;
	}
	return !entry->has_owner || unclaimed_domain_points_to(entry, ctx->key);
}

/* Like mx_find_owner(), but for a host in a domain that we route to a friend, such as its old MX name. */
static const struct mx_record *find_friends_host(const struct context *ctx, const struct routes *routes,
        const struct mx_answer *answer, uint8_t owner[KEY16_SIZE])
{
	for (unsigned i = 0; i < answer->record_count; i++) {
		const char *host = answer->records[i].host;
		const struct route *route = routes_find(routes, host);

		for (const char *dot = strchr(host, '.'); route == NULL && dot != NULL;
		        dot = strchr(dot + 1, '.'))
			route = routes_find(routes, dot + 1);
		if (route != NULL && !route_is_owned_by(route, ctx->key)) {
			memcpy(owner, route->member, KEY16_SIZE);
			return &answer->records[i];
		}
	}
	return NULL;
}

static void store_answer(struct unclaimed_domains *unclaimed, struct context *ctx,
        const struct members *members, const struct routes *routes, const struct mx_answer *answer)
{
	struct unclaimed_domain *previous = find(unclaimed, answer->domain);
	struct unclaimed_domain entry = {.name = domain_name_of(text_bytes(answer->domain)),
	        .deferred_ms = previous != NULL ? previous->deferred_ms : ctx->now.mono_ms};
	const struct mx_record *mx = mx_find_owner(ctx, members, answer, entry.owner);

	if (mx == NULL)
		mx = find_friends_host(ctx, routes, answer, entry.owner);
	entry.has_owner = mx != NULL;
	/* Nobody published an MX for an alias such as www, or for an MX host itself (RFC 5321 5.1). */
	bool is_implicit = answer->is_alias ||
	                   (mx != NULL && mx->preference == 0 && strcmp(mx->host, answer->domain) == 0);

	if (answer->record_count == 0 || is_implicit || !concerns_us(&entry, ctx)) {
		if (previous != NULL)
			forget(unclaimed, previous);
		return;
	}
	if (previous != NULL)
		*previous = entry;
	else if (unclaimed->found_count < UNCLAIMED_FOUND_MAX)
		unclaimed->found[unclaimed->found_count++] = entry;
	else
		unclaimed->found[rng_uniform(&ctx->rng, UNCLAIMED_FOUND_MAX)] = entry;
	unclaimed->generation++;
}

void unclaimed_domains_on_result(struct unclaimed_domains *unclaimed, struct context *ctx,
        const struct members *members, const struct routes *routes, const struct job_result *result)
{
	for (unsigned i = 0; i < result->mx.count; i++) {
		if (result->mx.answers[i].status == MX_LOOKUP_OK)
			store_answer(unclaimed, ctx, members, routes, &result->mx.answers[i]);
	}
}
