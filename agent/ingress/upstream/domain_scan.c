/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "agent/ingress/upstream/domain_scan.h"

#include <stdlib.h>

#include <sodium.h>

#include "agent/ingress/upstream/upstream.h"
#include "proto/util/alloc.h"

struct domain_scan {
	struct ingress *ingress;
	domain_scan_done_fn *done;
	struct upstream *upstream;      /* one connection per client address */
	struct address client;          /* probe source: external on pass 1, local (length 0) on pass 2 */
	struct domain_name probed;      /* domain that already passed a local probe, or "" */
	struct checked_domain *domains; /* a copy, since the settings may be reloaded */
	unsigned count;
	unsigned index; /* current entry in `domains` */
};

const char *domain_scan_probe_domain(const struct ingress *ingress)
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

static void finish(struct domain_scan *scan)
{
	struct ingress_status *status = &scan->ingress->status;

	free(status->domains);
	status->domains = scan->domains;
	status->domain_count = scan->count;
	upstream_close(scan->upstream);
	scan->done(scan->ingress);
	free(scan);
}

static void on_result(void *context, const struct exchange_result *result);

static bool can_skip_probe(const struct domain_scan *scan, const struct checked_domain *entry)
{
	return entry->is_rejected ||
	       (scan->client.length == 0 && strcmp(entry->domain.text, scan->probed.text) == 0);
}

static void probe_next(struct domain_scan *scan)
{
	struct upstream_request request;

	if (scan->index == scan->count && scan->client.length > 0) {
		upstream_close(scan->upstream);
		scan->upstream = upstream_open(scan->ingress);
		scan->client.length = 0;
		scan->index = 0;
	}
	while (scan->index < scan->count && can_skip_probe(scan, &scan->domains[scan->index]))
		scan->index++;
	if (scan->index == scan->count) {
		finish(scan);
		return;
	}
	request = upstream_probe_of(scan->domains[scan->index].domain.text);
	request.client = scan->client;
	upstream_send(scan->upstream, &request, on_result, scan);
}

static void on_result(void *context, const struct exchange_result *result)
{
	struct domain_scan *scan = context;
	struct checked_domain *entry = &scan->domains[scan->index++];

	entry->is_rejected = verdict_is_unknown_domain(result, scan->client.length > 0);
	if (entry->is_rejected)
		entry->reason = exchange_reason(result);
	if (result->code == 0 || result->step != STEP_RCPT)
		scan->index = scan->count; /* no RCPT reply: end this pass */
	probe_next(scan);
}

void domain_scan_start(struct ingress *ingress, domain_scan_done_fn *done)
{
	struct domain_scan *scan = allocate(1, sizeof *scan);

	*scan = (struct domain_scan){
	        .ingress = ingress,
	        .done = done,
	        .upstream = upstream_open(ingress),
	        .client = upstream_probe_source(UPSTREAM_IPV4, randombytes_random()),
	        .domains = allocate(ingress->settings->domain_count, sizeof *scan->domains),
	        .count = ingress->settings->domain_count,
	};
	for (unsigned i = 0; i < scan->count; i++)
		scan->domains[i].domain = ingress->settings->domains[i];
	if (ingress->status.server == SERVER_STATE_OK)
		scan->probed = domain_name_of(text_bytes(domain_scan_probe_domain(ingress)));
	probe_next(scan);
}
