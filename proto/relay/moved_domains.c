/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/relay/moved_domains.h"

#include <stdlib.h>

#include "proto/util/alloc.h"
#include "proto/util/sorted.h"

void moved_domains_fini(struct moved_domains *moved)
{
	for (unsigned i = 0; i < moved->count; i++)
		record_fini(&moved_domain_schema, &moved->list[i]);
	free(moved->list);
	*moved = (struct moved_domains){.count = 0};
}

static struct moved_domain *insert(struct moved_domains *moved, const char *domain)
{
	struct moved_domain *entry =
	        sorted_insert(&moved->list, &moved->count, sizeof *moved->list, domain, by_name_at);

	text_set(&entry->domain, text_bytes(domain));
	return entry;
}

void moved_domains_restore(struct moved_domains *moved, const char *domain)
{
	insert(moved, domain);
}

static bool has_moved(const struct moved_domains *before, const struct context *ctx,
        const struct mx_monitor *monitor, const char *domain)
{
	const struct mx_status *mx = mx_monitor_get(monitor, domain);

	if (mx == NULL || mx->verdict == MX_VERDICT_UNKNOWN)
		return sorted_find(before->list, before->count, sizeof *before->list, domain, by_name_at) !=
		       NULL;
	return mx->verdict == MX_VERDICT_MEMBER && !mx_points_to_member(mx, ctx->key);
}

/* `relay` is NULL if we don't have its card. */
static bool may_have_static_route(const struct member *relay, const char *domain)
{
	return relay == NULL || !relay->card.lists_static_routes ||
	       domains_contain(relay->card.static_routes, domain);
}

static void add_exempt_relays(
        struct moved_domain *entry, const struct members *members, const struct relay_roster *roster)
{
	for (unsigned i = 0; i < roster->count; i++) {
		const uint8_t *key = roster->list[i].key;

		if (may_have_static_route(members_find(members, key), entry->domain))
			memcpy(array_add(&entry->exempt, &entry->exempt_count, KEY_SIZE), key, KEY_SIZE);
	}
}

static bool is_same(const struct moved_domains *a, const struct moved_domains *b)
{
	if (a->count != b->count)
		return false;
	for (unsigned i = 0; i < a->count; i++) {
		if (!record_equal(&moved_domain_schema, &a->list[i], &b->list[i]))
			return false;
	}
	return true;
}

void moved_domains_run(struct moved_domains *moved, const struct context *ctx, const struct members *members,
        const struct relay_roster *roster, const struct mx_monitor *mx)
{
	const struct settings *settings = ctx->settings;
	struct moved_domains now = {.inputs_generation = roster->inputs_generation + mx->generation};

	if (now.inputs_generation == moved->inputs_generation)
		return;
	for (unsigned i = 0; i < settings->domain_count; i++) {
		const char *domain = settings->domains[i].text;

		if (has_moved(moved, ctx, mx, domain))
			add_exempt_relays(insert(&now, domain), members, roster);
	}
	if (!is_same(&now, moved))
		task_schedule(ctx, JOB_RELAY_ROSTER, NO_SUBJECT, 0);
	moved_domains_fini(moved);
	*moved = now;
}

void moved_domains_prepare(const struct moved_domains *moved, struct roster_request *request)
{
	for (unsigned i = 0; i < moved->count; i++) {
		struct moved_domain *copy = array_add(&request->moved, &request->moved_count, sizeof *copy);

		record_copy(&moved_domain_schema, copy, &moved->list[i]);
	}
}
