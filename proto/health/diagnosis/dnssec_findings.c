/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/health/diagnosis/dnssec_findings.h"

#include "proto/health/diagnosis/mx_tls.h"
#include "proto/health/scan.h"

enum {
	/* Time allowed for all publishers to pick up a new key. They poll the DS set every minute. */
	KEY_EXCHANGE_GRACE_MS = 180000,
	VALIDATION_GRACE_MS = 30000, /* warn only after several lookups have failed */
};

struct guard_view dnssec_guard_view(
        const struct context *ctx, const struct health_inputs *inputs, unsigned pool)
{
	return (struct guard_view){ctx, inputs->members, inputs->delegation,
	        dnssec_monitor_get(inputs->dnssec, ctx->settings->pools[pool].text)};
}

static bool is_validated_with_ds(const struct pool_dnssec *pool)
{
	return pool->status == DS_VALIDATED && pool_has_ds(pool);
}

/* --- The diagnosis --- */

/* Returns true if some name server of the pool answers, and all that answer fail DNSSEC validation. */
static bool is_bogus_everywhere(const struct guard_view *view)
{
	bool is_any_bogus = false;

	for (unsigned i = 0; i < view->delegation->count; i++) {
		const struct name_server *server = ds_guard_server(view, i);
		enum copy_verdict verdict =
		        server != NULL ? ds_guard_verdict(view, &server->address) : COPY_NO_ANSWER;

		if (verdict != COPY_NO_ANSWER && !copy_is_bogus(verdict))
			return false;
		is_any_bogus |= copy_is_bogus(verdict);
	}
	return is_any_bogus;
}

struct finding dnssec_diagnose(const struct context *ctx, const struct health_inputs *inputs)
{
	struct finding finding = {.code = FINDING_NONE};

	for (unsigned i = 0; i < ctx->settings->pool_count && finding.code == FINDING_NONE; i++) {
		struct guard_view view = dnssec_guard_view(ctx, inputs, i);

		if (is_validated_with_ds(view.pool) && is_bogus_everywhere(&view)) {
			finding.code = FINDING_DS_WRONG;
			finding_set_name(finding.pool, view.pool->pool);
		}
	}
	return finding;
}

/* --- Warnings about a pool --- */

static struct finding *add(struct warning_scan *scan, const struct guard_view *view, enum finding_code code,
        const struct member *member)
{
	struct finding *finding = warning_add(scan, code, member != NULL ? member->key : NULL, NULL);

	finding_set_name(finding->pool, view->pool->pool);
	return finding;
}

static struct finding *add_server(struct warning_scan *scan, const struct guard_view *view,
        enum finding_code code, const struct name_server *server)
{
	struct finding *finding = add(scan, view, code, members_find(view->members, server->key));

	finding_set_name(finding->host, server->name);
	return finding;
}

static void add_expiring(struct warning_scan *scan, const struct guard_view *view,
        const struct name_server *server, int64_t days_left)
{
	struct finding *finding = add_server(scan, view, FINDING_NS_FAULTY, server);

	finding->detail = "expiring";
	finding->count = (uint64_t)days_left;
}

static bool is_key_exchange_overdue(const struct guard_view *view)
{
	for (unsigned i = 0; i < view->pool->key_count; i++) {
		int64_t since_ms = view->pool->keys[i].missing_since_ms;

		if (since_ms != 0 && view->ctx->now.mono_ms > since_ms + KEY_EXCHANGE_GRACE_MS)
			return true;
	}
	return false;
}

static void check_server(
        struct warning_scan *scan, const struct guard_view *view, const struct name_server *server)
{
	enum copy_verdict verdict = ds_guard_verdict(view, &server->address);
	const struct zone_copy *copy = pool_find_copy(view->pool, &server->address);

	if (verdict == COPY_NO_DS)
		add_server(scan, view, FINDING_DS_WRONG, server)->detail = "missing";
	else if (copy_is_bogus(verdict) || (verdict == COPY_MISSING_KEY && is_key_exchange_overdue(view)))
		add_server(scan, view, FINDING_NS_FAULTY, server)->detail = copy_verdict_name(verdict);
	else if (verdict != COPY_NO_ANSWER && copy_days_left(view->ctx, copy) < COPY_DAYS_LEFT_MIN)
		add_expiring(scan, view, server, copy_days_left(view->ctx, copy));
}

static void check_ds_set(struct warning_scan *scan, const struct guard_view *view)
{
	struct guard_advice advice = ds_guard_advice(view);

	for (unsigned i = 0; i < view->pool->key_count; i++) {
		if (!view->pool->keys[i].is_known) {
			add(scan, view, FINDING_DS_WRONG, NULL)->detail = "unknown_key";
			return;
		}
	}
	for (unsigned i = 0; i < advice.record_count && advice.step == STEP_REMOVE_DS; i++)
		add(scan, view, FINDING_DS_WRONG, advice.records[i].publisher)->detail = "unused";
}

/*
 * Warns a publisher that cannot validate the DS set, and so can neither add new keys to its DNSKEY set nor
 * remove stolen ones. Also warns if signing is suspended because the parent zone has been unreachable since
 * startup.
 */
static void check_publisher(struct warning_scan *scan, const struct guard_view *view)
{
	const struct pool_dnssec *pool = view->pool;

	if (pool->status == DS_NOT_VALIDATED && (pool_has_ds(pool) || pool->seems_to_have_ds) &&
	        pool->checked_ms >= pool->failing_ms + VALIDATION_GRACE_MS)
		add(scan, view, FINDING_DS_NOT_VALIDATED, NULL)->reason = pool->reason;
	else if (pool->status == DS_UNKNOWN && pool_clock_is_suspect(pool, view->ctx->now) &&
	         view->ctx->now.mono_ms >= view->ctx->started_ms + VALIDATION_GRACE_MS)
		add(scan, view, FINDING_DS_NOT_VALIDATED, NULL)->reason =
		        pool->checked_ms != 0 ? pool->reason : view->delegation->reason;
}

static void check_pool(struct warning_scan *scan, const struct guard_view *view)
{
	if (view->ctx->settings->publish)
		check_publisher(scan, view);
	if (!is_validated_with_ds(view->pool))
		return;
	for (unsigned i = 0; i < view->delegation->count; i++) {
		if (ds_guard_server(view, i) != NULL)
			check_server(scan, view, ds_guard_server(view, i));
	}
	check_ds_set(scan, view);
}

/* --- Warnings about local domains --- */

/* Returns true if a pool has had a DS long enough for caches to expire and the audit to run again. */
static bool has_settled_ds(const struct context *ctx, const struct health_inputs *inputs)
{
	for (unsigned i = 0; i < ctx->settings->pool_count; i++) {
		const struct pool_dnssec *pool = dnssec_guard_view(ctx, inputs, i).pool;
		int64_t delay_ms =
		        (int64_t)pool->ds_ttl_s * 1000 + 2 * job_types[JOB_DOMAIN_AUDIT].task.steady_ms;

		for (unsigned k = 0; k < pool->key_count && is_validated_with_ds(pool); k++) {
			if (ctx->now.mono_ms > pool->keys[k].seen_ms + delay_ms)
				return true;
		}
	}
	return false;
}

/* Returns an MX host without TLSA records, or NULL. The audit sees new records before our resolver does. */
static const struct dane_host *find_unprotected_host(const struct domain_audit *audit)
{
	for (unsigned i = 0; i < audit->dane.host_count; i++) {
		const struct dane_host *host = &audit->dane.hosts[i];
		const struct audited_host *audited = audit_find_host(audit, host->name);

		if (!host->has_tlsa && (audited == NULL || audited->tlsa.status == TLSA_NONE))
			return host;
	}
	return NULL;
}

/*
 * Warns if an MX host of a local domain lacks TLSA records, but only if the operator can expect DANE: another
 * MX host has TLSA records, or the pool is signed.
 */
static void check_domain(struct warning_scan *scan, const struct context *ctx,
        const struct health_inputs *inputs, const struct audited_domain *entry)
{
	const struct mx_status *mx = mx_monitor_get(inputs->mx_monitor, entry->domain);
	const struct dane_host *unprotected = find_unprotected_host(&entry->audit);

	if (unprotected == NULL || mx == NULL || !mx_points_to_member(mx, ctx->key) ||
	        (!mx_tls_uses_dane(inputs, entry->domain) && !has_settled_ds(ctx, inputs)))
		return;
	warn_of_host(scan, FINDING_MX_WITHOUT_TLSA, entry->domain, unprotected->name);
}

void dnssec_warnings_add(struct warning_scan *scan)
{
	const struct context *ctx = scan->ctx;
	const struct health_inputs *inputs = scan->inputs;
	const struct settings *settings = ctx->settings;
	bool depends_on_pool = settings->publish || settings->domain_count > 0 || inputs->routes->count > 0;

	for (unsigned i = 0; i < settings->pool_count && depends_on_pool; i++) {
		struct guard_view view = dnssec_guard_view(ctx, inputs, i);

		check_pool(scan, &view);
	}
	for (unsigned i = 0; i < inputs->auditor->count; i++)
		check_domain(scan, ctx, inputs, &inputs->auditor->list[i]);
}
