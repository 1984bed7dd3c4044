/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * `meshctl metrics`: the answer to `status` in Prometheus' text exposition format, version 0.0.4.
 * Never translated. doc/alerts.yml has rules for these metrics.
 */
#include <string.h>

#include "cli/render/render.h"
#include "cli/render/text.h"
#include "proto/health/finding.h"
#include "proto/util/alloc.h"

/* The gauges that are one integer field of `status`. */
static const struct {
	const char *name, *field, *help;
} plain_gauges[] = {
        {"meshd_friends", "friend_count", "Friends in the friends file."},
        {"meshd_friends_connected", "friends_connected", "Friends with an established session."},
        {"meshd_members", "member_count", "Known members, including this server."},
        {"meshd_routes", "route_count", "Domains that this server relays for."},
        {"meshd_queued_messages", "queued_messages", "Messages queued here for friends."},
        {"meshd_queued_oldest_age_seconds", "queued_oldest_age_s",
                "Age of the oldest message queued here for friends."},
        {"meshd_quarantine_messages", "quarantine_messages", "Messages in the quarantine of the ingress."},
        {"meshd_quarantine_bytes", "quarantine_bytes", "Size of the messages in quarantine."},
};

static void print_header(FILE *out, const char *name, const char *help)
{
	fprintf(out, "# HELP %s %s\n# TYPE %s gauge\n", name, help, name);
}

static void print_domain_metrics(FILE *out, const char *net, const json_t *domains)
{
	print_header(
	        out, "meshd_domain_healthy", "1 if all stages of an own domain's mail path are in order.");
	for (size_t i = 0; i < json_array_size(domains); i++) {
		const json_t *domain = json_array_get(domains, i);

		fprintf(out, "meshd_domain_healthy{net=\"%s\",domain=\"%s\"} %d\n", net,
		        field_text(domain, "domain"), field_object(domain, "diagnosis") == NULL);
	}
	print_header(out, "meshd_domain_diagnosis_info",
	        "The first failed stage of an own domain, and why it fails.");
	for (size_t i = 0; i < json_array_size(domains); i++) {
		const json_t *domain = json_array_get(domains, i);
		const json_t *diagnosis = field_object(domain, "diagnosis");

		if (diagnosis != NULL)
			fprintf(out,
			        "meshd_domain_diagnosis_info{net=\"%s\",domain=\"%s\",stage=\"%s\",code=\"%"
			        "s\"} 1\n",
			        net, field_text(domain, "domain"), field_text(diagnosis, "stage"),
			        field_text(diagnosis, "code"));
	}
}

static void print_warning_metrics(FILE *out, const char *net, const json_t *warnings)
{
	print_header(out, "meshd_warnings", "Active warnings, by code.");
	for (enum finding_code code = FINDING_NONE + 1; code < FINDING_CODES; code++) {
		const char *name = finding_type(code)->name;
		unsigned count = 0;

		for (size_t i = 0; i < json_array_size(warnings); i++)
			count += strcmp(field_text(json_array_get(warnings, i), "code"), name) == 0;
		if (count > 0)
			fprintf(out, "meshd_warnings{net=\"%s\",code=\"%s\"} %u\n", net, name, count);
	}
}

void render_metrics(FILE *out, const json_t *view)
{
	const char *net = field_text(view, "net");

	print_header(out, "meshd_up", "1 if meshd answers on its control socket.");
	fprintf(out, "meshd_up{net=\"%s\"} 1\n", net);
	for (size_t i = 0; i < ARRAY_COUNT(plain_gauges); i++) {
		print_header(out, plain_gauges[i].name, plain_gauges[i].help);
		fprintf(out, "%s{net=\"%s\"} %lld\n", plain_gauges[i].name, net,
		        field_integer(view, plain_gauges[i].field));
	}
	print_domain_metrics(out, net, json_object_get(view, "domains"));
	print_warning_metrics(out, net, json_object_get(view, "warnings"));
}
