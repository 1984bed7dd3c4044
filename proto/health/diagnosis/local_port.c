/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/health/diagnosis/local_port.h"

static bool is_relay_setup_unfinished(const struct settings *settings)
{
	return settings->has_asked_for_port25 && !settings_has_relay_mta(settings) &&
	       settings->domain_count > 0;
}

static bool has_only_local_mx(const struct domain_audit *audit)
{
	for (unsigned i = 0; i < audit->server_count; i++) {
		for (unsigned k = 0; k < audit->servers[i].record_count; k++) {
			const struct audited_host *host =
			        audit_find_host(audit, audit->servers[i].records[k].host);

			if (host == NULL || host->status != MX_HOST_OURS || host->has_other_ipv4)
				return false;
		}
	}
	return audit->host_count > 0;
}

/* Returns a domain whose mail can only arrive at the mail server's own port 25, or NULL. */
static const char *find_direct_domain(const struct settings *settings, const struct domain_auditor *auditor)
{
	uint16_t port = settings->home_server.port;

	/* A router may forward port 25 to a server on any other port. */
	if (settings_has_relay_mta(settings) || !settings_home_is_local(settings) ||
	        (port != 0 && port != RELAY_PORT))
		return NULL;
	for (unsigned i = 0; i < auditor->count; i++) {
		if (has_only_local_mx(&auditor->list[i].audit))
			return auditor->list[i].domain;
	}
	return NULL;
}

static struct local_port_result latest_probe(const struct context *ctx)
{
	const struct local_port_result *probe = task_get(ctx, JOB_LOCAL_PORT, NO_SUBJECT)->value;

	return probe != NULL ? *probe : (struct local_port_result){0};
}

bool local_port_is_needed(const struct settings *settings, const struct domain_auditor *auditor)
{
	return is_relay_setup_unfinished(settings) || find_direct_domain(settings, auditor) != NULL;
}

struct finding local_port_diagnose(const struct context *ctx)
{
	bool is_closed = is_relay_setup_unfinished(ctx->settings) && latest_probe(ctx).is_closed;

	return plain_finding(is_closed ? FINDING_PORT25_CLOSED : FINDING_NONE);
}

void local_port_warnings_add(struct warning_scan *scan)
{
	const char *domain = find_direct_domain(scan->settings, scan->inputs->auditor);
	struct finding *finding;

	if (domain == NULL || !latest_probe(scan->ctx).is_loopback_only ||
	        is_relay_setup_unfinished(scan->settings))
		return;
	if (scan->inputs->ingress->status.visibility != CLIENT_VISIBLE)
		return; /* a port proxy or firewall is in the way, which has its own finding */
	finding = warning_add(scan, FINDING_PORT25_CLOSED, NULL, NULL);
	finding->detail = "loopback_only";
	finding_set_name(finding->domain, domain);
}
