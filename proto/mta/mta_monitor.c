/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/mta/mta_monitor.h"

#include <stdio.h>
#include <stdlib.h>

#include <sodium.h>

#include "proto/util/alloc.h"
#include "proto/util/sorted.h"

enum {
	PROBE_INTERVAL_MS = 60 * 1000,
	PROBE_RETRY_MS = 15 * 1000, /* while the MTA is down or the probe fails */
};

void mta_monitor_fini(struct mta_monitor *mta)
{
	free(mta->local);
	mta->local = NULL;
	mta->local_count = 0;
}

void mta_monitor_restore(struct mta_monitor *mta, const struct card *last)
{
	memcpy(mta->banner, last->banner, sizeof mta->banner);
	if (last->mx_pins.count > 0)
		mx_pins_add(&mta->default_key, last->mx_pins.pins[last->mx_pins.count - 1]);
}

bool mta_shows_mx_key(const struct mta_monitor *mta, const struct settings *settings)
{
	return mta->pool_key.count > 0 && mx_pins_contain(&settings->mx_pins, mta->pool_key.pins[0]);
}

struct mx_pins mta_announced_pins(const struct mta_monitor *mta, const struct settings *settings)
{
	struct mx_pins pins = settings->mx_pins;

	if (settings->relay && mta->default_key.count > 0)
		mx_pins_add(&pins, mta->default_key.pins[0]);
	return pins;
}

bool mta_has_domain(const struct mta_monitor *mta, const char *domain)
{
	return sorted_find(mta->local, mta->local_count, sizeof *mta->local, domain, by_name) != NULL;
}

void mta_monitor_refresh(struct mta_monitor *mta)
{
	mta->next_probe_ms = 0;
}

int64_t mta_monitor_deadline(const struct mta_monitor *mta)
{
	return mta->job_id != 0 ? NEVER_MS : mta->next_probe_ms;
}

static bool asks_us_to_relay(const struct members *members, const struct member *member)
{
	return member_is_friend(member) && member_selects(member, members->self);
}

/* Hashes the domains that start_probe() would list. */
static void hash_domains(const struct context *ctx, const struct members *members, uint8_t hash[HASH_SIZE])
{
	crypto_generichash_state state;

	crypto_generichash_init(&state, NULL, 0, HASH_SIZE);
	for (unsigned i = 0; i < ctx->settings->domain_count; i++) {
		const char *domain = ctx->settings->domains[i].text;

		crypto_generichash_update(&state, (const uint8_t *)domain, strlen(domain) + 1);
	}
	for (unsigned i = 0; i < members->count; i++) {
		struct bytes domains = members->list[i]->card.domains;

		if (asks_us_to_relay(members, members->list[i]) && domains.length > 0)
			crypto_generichash_update(&state, domains.data, domains.length);
	}
	crypto_generichash_final(&state, hash, HASH_SIZE);
}

/*
 * Starts a probe that asks which of these domains are local to the MTA: our own, and those of the friends
 * that select us as a relay.
 */
static void start_probe(struct mta_monitor *mta, struct context *ctx, const struct members *members)
{
	struct job_request request = {.type = JOB_MTA_PROBE};

	for (unsigned i = 0; i < ctx->settings->domain_count; i++)
		domain_list_add(&request.domains, text_bytes(ctx->settings->domains[i].text));
	for (unsigned i = 0; i < members->count; i++) {
		struct bytes domains = members->list[i]->card.domains, domain;

		if (!asks_us_to_relay(members, members->list[i]))
			continue;
		while (domains_next(&domains, &domain))
			domain_list_add(&request.domains, domain);
	}
	mta->job_id = context_start_job(ctx, &request);
	mta->next_probe_ms = NEVER_MS; /* the job's result sets it, unless a refresh comes first */
}

void mta_monitor_run(struct mta_monitor *mta, struct context *ctx, const struct members *members)
{
	bool is_due = ctx->now.mono_ms >= mta->next_probe_ms;

	if (mta->job_id != 0)
		return;
	if (mta->members_generation != members->generation) {
		uint8_t hash[HASH_SIZE];

		mta->members_generation = members->generation;
		hash_domains(ctx, members, hash);
		is_due |= memcmp(hash, mta->request_hash, HASH_SIZE) != 0; /* most cards change no domain */
		memcpy(mta->request_hash, hash, HASH_SIZE);
	}
	if (is_due)
		start_probe(mta, ctx, members);
}

static void update_banner(struct mta_monitor *mta, const char *banner)
{
	if (banner[0] == '\0' || strcmp(banner, mta->banner) == 0)
		return;
	snprintf(mta->banner, sizeof mta->banner, "%s", banner);
	mta->generation++;
}

static void update_tls_keys(struct mta_monitor *mta, const struct mta_probe_result *probe)
{
	mta->pool_key = probe->pool_key;
	if (probe->default_key.count == 0 || mx_pins_contain(&mta->default_key, probe->default_key.pins[0]))
		return;
	mta->default_key = probe->default_key;
	mta->generation++;
}

static bool has_same_local_domains(
        const struct mta_monitor *mta, const struct domain_name *local, unsigned count)
{
	if (count != mta->local_count)
		return false;
	for (unsigned i = 0; i < count; i++) {
		if (!mta_has_domain(mta, local[i].text))
			return false;
	}
	return true;
}

static void update_local_domains(struct mta_monitor *mta, const struct domain_list *domains)
{
	struct domain_name *local = allocate(domains->count + 1, sizeof *local);
	unsigned count;

	for (unsigned i = 0; i < domains->count; i++)
		snprintf(local[i].text, sizeof local[i].text, "%s", domains->names[i]);
	count = sorted_dedupe(local, domains->count, sizeof *local, by_name);

	if (!has_same_local_domains(mta, local, count))
		mta->generation++;
	free(mta->local);
	mta->local = local;
	mta->local_count = count;
}

static void set_up(struct mta_monitor *mta, struct context *ctx, bool is_up)
{
	mta->is_up = is_up;
	mta->since_ms = ctx->now.mono_ms;
	mta->generation++;
	/*
	 * Log only at a relay. The MTA of a home that does not relay need not listen at the VPN address, and
	 * the ingress logs that MTA's state.
	 */
	if (ctx->settings->relay)
		context_event(ctx, &(struct event){.code = is_up ? EVENT_MTA_UP : EVENT_MTA_DOWN,
		                           .reason = mta->reason});
}

static void on_complete_probe(
        struct mta_monitor *mta, struct context *ctx, const struct mta_probe_result *probe)
{
	snprintf(mta->reason, sizeof mta->reason, "%s", probe->is_up ? "" : probe->reason);
	if (!mta->is_known || mta->is_up != probe->is_up)
		set_up(mta, ctx, probe->is_up);
	mta->is_known = true;
	mta->has_driver_failed = false;
	update_banner(mta, probe->banner);
	update_local_domains(mta, &probe->local);
}

/* Handles a probe that could not list the local domains. At most it shows whether the MTA is up. */
static void on_incomplete_probe(struct mta_monitor *mta, struct context *ctx, const struct job_result *result)
{
	const struct mta_probe_result *probe = &result->mta_probe;
	bool has_run = result->error == JOB_OK;
	const char *failure = has_run ? probe->driver_reason : result->reason;

	if (!mta->has_driver_failed)
		context_event(ctx, &(struct event){.code = EVENT_MTA_DRIVER_FAILED, .reason = failure});
	mta->has_driver_failed = true;

	if (has_run && !probe->is_up)
		snprintf(mta->reason, sizeof mta->reason, "%s", probe->reason);
	else if (!mta->is_known)
		snprintf(mta->reason, sizeof mta->reason, "%s", failure);
	else if (has_run)
		mta->reason[0] = '\0';

	if (has_run && mta->is_known && mta->is_up != probe->is_up)
		set_up(mta, ctx, probe->is_up);
}

void mta_monitor_on_result(struct mta_monitor *mta, struct context *ctx, const struct job_result *result)
{
	bool is_complete = result->error == JOB_OK && !result->mta_probe.driver_failed;
	int64_t interval_ms;

	if (!claim_pending(&mta->job_id, result->id))
		return;
	if (result->mta_probe.is_up)
		update_tls_keys(mta, &result->mta_probe);
	if (result->error == JOB_OK)
		mta->is_deferring = result->mta_probe.is_deferring;
	if (is_complete)
		on_complete_probe(mta, ctx, &result->mta_probe);
	else
		on_incomplete_probe(mta, ctx, result);

	interval_ms = is_complete && mta->is_up ? PROBE_INTERVAL_MS : PROBE_RETRY_MS;
	mta->next_probe_ms = min_ms(mta->next_probe_ms, ctx->now.mono_ms + interval_ms);
}
