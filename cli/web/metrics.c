/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The table below maps fields of meshd's responses to metrics. New findings need no entry, because their code
 * is a label. A missing field produces no sample, so "unknown" is never reported as 0.
 */
#include "cli/web/metrics.h"

#include <stdlib.h>
#include <string.h>

#include "cli/render/headline.h"
#include "cli/render/text.h"
#include "proto/util/alloc.h"
#include "proto/util/assert.h"

/* The kinds of object that a metric can describe. The metric has one time series for each such object. */
enum subject {
	SERVER,
	DOMAIN,    /* a local domain */
	STAGE,     /* a stage in a local domain's mail path */
	DIAGNOSIS, /* a local domain's current problem */
	WARNING,
	RELAY,  /* one of our relays */
	EXIT,   /* one of our exits */
	SENDER, /* a friend for which we are an exit */
	QUEUE,  /* the mail for one domain at one server */
	ROUTE,  /* our route to a friend's domain */
	POOL,   /* a pool zone that has a DS record */
	SUBJECTS
};

static const char *const evidence_states[] = {"verified", "untested", "broken", NULL};
static const char *const severities[] = {"ok", "warning", "critical", NULL};
static const char *const current_state_only[] = {NULL};

static const struct metric {
	enum subject subject;
	const char *name;  /* without the prefix "meshd_" */
	const char *field; /* JSON field ("a.b" if nested); arrays are reported as their length */

	/*
	 * For a state field: the states to report as 0 when not current. The current state is always reported
	 * as 1. NULL for other fields.
	 */
	const char *const *states;
	const char *help;
} metrics[] = {
        {SERVER, "state", "state", current_state_only, "Overall status."},
        {SERVER, "severity", "severity", severities, "Verdict on all mail, including outbound mail."},
        {SERVER, "members", "member_count", NULL, "Known members, including this server."},
        {SERVER, "name_servers", "name_server_count", NULL, "Responding name servers in the pool."},
        {SERVER, "friends", "friend_count", NULL, "Friends in the friends file."},
        {SERVER, "friends_connected", "friends_connected", NULL, "Friends with an established session."},
        {SERVER, "friends_served", "serves", NULL, "Friends that this server relays for."},
        {SERVER, "offers_relay", "offers_relay", NULL, "1 if this server offers to relay."},
        {SERVER, "publishing", "is_publishing", NULL, "1 if this server publishes the pool."},
        {SERVER, "routes", "route_count", NULL, "Domains that this server relays for."},
        {SERVER, "queued_messages", "queued_messages", NULL, "Messages queued here for friends."},
        {SERVER, "queued_oldest_age_seconds", "queued_oldest_age_s", NULL,
                "Age of the oldest message queued here for friends."},
        {SERVER, "queue_listed_age_seconds", "queue_listed_age_s", NULL,
                "Time since this relay's queue was last counted."},
        {SERVER, "queued_outbound_recipients", "queued_outbound", NULL,
                "Recipients of outbound mail deferred or held in this relay's queue."},
        {SERVER, "smarthost_waiting_messages", "outbound.queued", NULL,
                "Outbound messages waiting in the mail server's queue."},
        {SERVER, "waiting_messages", "waiting.messages", NULL, "Messages queued at relays for this server."},
        {SERVER, "kept_messages", "kept.messages", NULL,
                "Backlog received from relays after the last outage; reported for one day."},
        {SERVER, "kept_quarantined_messages", "kept.quarantined", NULL,
                "The part of that backlog that was quarantined, if any."},
        {SERVER, "kept_newest_age_seconds", "kept.age_s", NULL,
                "Time since the last backlog message arrived."},
        {SERVER, "ingress_up", "ingress.running", NULL, "1 if the ingress is running and listening."},
        {SERVER, "ingress_server_state", "ingress.server", current_state_only,
                "Result of the last mail server probe."},
        {SERVER, "ingress_client_state", "ingress.client", current_state_only,
                "Whether the mail server sees the original client address."},
        {SERVER, "ingress_ipv6", "ingress.ipv6", NULL, "1 if the mail server can see an IPv6 client."},
        {SERVER, "quarantine_messages", "quarantine_messages", NULL, "Messages in quarantine."},
        {SERVER, "quarantine_bytes", "quarantine_bytes", NULL, "Size of the messages in quarantine."},
        {SERVER, "quarantine_newest_age_seconds", "quarantine_newest_age_s", NULL,
                "Age of the newest message in quarantine."},

        {DOMAIN, "domain_state", "state", evidence_states, "Whether mail for a local domain is arriving."},
        {DOMAIN, "domain_in_setup", "in_setup", NULL, "1 if the domain is new and its setup is unfinished."},
        {STAGE, "stage_state", "state", evidence_states,
                "State of each stage in a local domain's mail path."},
        {STAGE, "stage_evidence_age_seconds", "age_s", NULL, "Time since the stage was last tested."},
        {DIAGNOSIS, "diagnosis_age_seconds", "age_s", NULL, "Age of a local domain's current problem."},
        {WARNING, "warning_age_seconds", "age_s", NULL, "Age of an active warning."},

        {RELAY, "relay_state", "state", evidence_states, "Whether mail is arriving via the relay."},
        {RELAY, "relay_in_dns", "in_dns", NULL, "1 if this server's MX host resolves to the relay."},
        {RELAY, "relay_name_servers", "name_servers", NULL, "Name servers listing the relay."},
        {RELAY, "relay_left_out", "is_left_out", NULL, "1 if this server has withdrawn the relay from DNS."},
        {RELAY, "relay_canary_age_seconds", "canary_age_s", NULL,
                "Time since a test message last arrived via the relay."},
        {RELAY, "relay_outside_mail_age_seconds", "outside_mail_age_s", NULL,
                "Time since external mail last arrived via a relay that cannot be probed."},
        {RELAY, "relay_messages", "messages", NULL,
                "Real messages delivered by the relay in the last 30 days."},
        {RELAY, "relay_queue_lifetime_seconds", "queue_lifetime_s", NULL,
                "Queue lifetime reported by the relay."},
        {RELAY, "relay_delivers_no_mail", "delivers_no_mail", NULL,
                "1 if real mail is arriving only via other relays."},
        {RELAY, "relay_failure_state", "failure.outcome", current_state_only,
                "Why the last test message via the relay failed."},
        {RELAY, "relay_failure_age_seconds", "failure.age_s", NULL, "Time since a test message last failed."},

        {SERVER, "outbound_state", "outbound.state", evidence_states, "Whether outbound mail is working."},
        {SERVER, "outbound_sent_age_seconds", "outbound.sent_age_s", NULL,
                "Time since an exit last accepted a message."},
        {SERVER, "outbound_recent_messages", "outbound.recent_messages", NULL,
                "Messages accepted by exits in the last 7 days."},
        {SERVER, "outbound_recent_bounces", "outbound.recent_bounces.count", NULL,
                "Bounces returned by exits in the last 7 days."},
        {SERVER, "outbound_bounce_age_seconds", "outbound.recent_bounces.age_s", NULL,
                "Time since an exit last returned a bounce."},
        {SERVER, "smarthost_up", "outbound.is_listening", NULL, "1 if the smarthost port is open."},
        {SERVER, "smarthost_login_age_seconds", "outbound.login_age_s", NULL,
                "Time since the mail server last logged in to the smarthost."},
        {SERVER, "smarthost_failed_logins", "outbound.failed_logins.count", NULL,
                "Failed smarthost logins since the last successful one."},
        {SERVER, "smarthost_failed_login_age_seconds", "outbound.failed_logins.age_s", NULL,
                "Time since the last failed smarthost login."},
        {SERVER, "smarthost_deferrals", "outbound.deferrals.count", NULL,
                "Outbound deferrals since an exit last accepted a message."},
        {SERVER, "smarthost_deferral_age_seconds", "outbound.deferrals.age_s", NULL,
                "Time since the last outbound deferral."},

        {EXIT, "exit_state", "state", evidence_states, "Whether the exit is accepting this server's mail."},
        {EXIT, "exit_skipped", "is_skipped", NULL, "1 if the exit gets no mail because of SPF."},
        {EXIT, "exit_probe_accepted", "probe.is_accepted", NULL, "1 if the exit accepted the last probe."},
        {EXIT, "exit_probe_age_seconds", "probe.age_s", NULL, "Time since the exit was last probed."},
        {EXIT, "exit_message_accepted", "last_message.is_accepted", NULL,
                "1 if the exit accepted the last message submitted to it."},
        {EXIT, "exit_message_age_seconds", "last_message.age_s", NULL,
                "Time since a message was last submitted to the exit."},
        {EXIT, "exit_carries_bounces", "report.carries_bounces", NULL,
                "1 if the exit accepts bounces (the null sender)."},
        {EXIT, "exit_used_recipients", "report.used", NULL,
                "Recipients counted toward the exit's daily limit."},
        {EXIT, "exit_limit_recipients", "report.limit", NULL, "The exit's daily recipient limit."},
        {EXIT, "exit_stuck_recipients", "report.stuck.count", NULL,
                "Recipients of this server's mail deferred in the exit's queue."},
        {EXIT, "exit_stuck_oldest_age_seconds", "report.stuck.age_s", NULL,
                "Age of this server's oldest deferred message at the exit."},

        {SERVER, "outbound_limit_recipients", "exit.limit", NULL,
                "This exit's daily recipient limit per friend."},
        {SERVER, "outbound_carries_bounces", "exit.carries_bounces", NULL,
                "1 if this exit accepts bounces (the null sender)."},
        {SENDER, "outbound_used_recipients", "used", NULL,
                "Recipients counted toward a friend's daily limit."},
        {SENDER, "outbound_stuck_recipients", "stuck", NULL,
                "Recipients of a friend's mail deferred in this exit's queue."},
        {SENDER, "outbound_stuck_oldest_age_seconds", "stuck_oldest_age_s", NULL,
                "Age of a friend's oldest deferred message at this exit."},

        {QUEUE, "queue_messages", "count", NULL,
                "Messages queued for a domain at a relay, or locally if there is no relay label."},
        {QUEUE, "queue_oldest_age_seconds", "oldest_age_s", NULL, "Age of the oldest queued message."},
        {QUEUE, "queue_lifetime_seconds", "lifetime_s", NULL, "Age at which queued messages expire."},
        {QUEUE, "queue_on_hold", "on_hold", NULL, "1 if the domain's queued messages are on hold."},
        {ROUTE, "route_state", "state", current_state_only, "State of the route to a friend's domain."},
        {POOL, "signatures_remaining_seconds", "days_left", NULL,
                "Time until DNSSEC signatures first expire on any pool name server, rounded to days."},
};

/* --- Labels --- */

/* Writes ,NAME="VALUE". Quotes, backslashes and bytes that are not printable ASCII become "?". */
static void write_label(FILE *out, const char *name, const char *value)
{
	fprintf(out, ",%s=\"", name);
	for (; *value != '\0'; value++)
		fputc(*value < ' ' || *value > '~' || *value == '"' || *value == '\\' ? '?' : *value, out);
	fputc('"', out);
}

/*
 * Adds `object` to `series`, keyed by its formatted labels. `labels` is a NULL-terminated list of alternating
 * names and values. Empty labels are omitted.
 */
static void add_series(json_t *series, json_t *object, const char *const *labels)
{
	char *key = NULL;
	size_t length = 0;
	FILE *out;

	if (!json_is_object(object))
		return;
	out = open_memstream(&key, &length);
	MEMORY(out != NULL);
	for (; labels[0] != NULL; labels += 2) {
		if (labels[1][0] != '\0')
			write_label(out, labels[0], labels[1]);
	}
	MEMORY(fclose(out) == 0 && json_object_set(series, key, object) == 0);
	free(key);
}

#define LABELS(...) ((const char *const[]){__VA_ARGS__, NULL})

static void add_finding(json_t *series, json_t *finding)
{
	add_series(series, finding,
	        LABELS("code", field_text(finding, "code"), "needs_action",
	                field_flag(finding, "needs_action") ? "true" : "false", "domain",
	                field_text(finding, "domain"), "member",
	                field_text(field_object(finding, "member"), "handle"), "host",
	                field_text(finding, "host")));
}

static void add_domain(json_t *series[SUBJECTS], json_t *domain)
{
	const char *name = field_text(domain, "domain");
	json_t *stage;
	size_t i;

	add_series(series[DOMAIN], domain, LABELS("domain", name));
	add_finding(series[DIAGNOSIS], field_object(domain, "diagnosis"));
	json_array_foreach(json_object_get(domain, "stages"), i, stage)
		add_series(series[STAGE], stage, LABELS("domain", name, "stage", field_text(stage, "stage")));
}

/*
 * Fills series[SUBJECT] with a map from formatted labels to the JSON object that they identify. Since the
 * labels are the key, no time series can appear twice.
 */
static void collect_series(json_t *series[SUBJECTS], const json_t *answers)
{
	json_t *status = json_object_get(answers, "status");
	json_t *entry;
	size_t i;

	status_add_severity(status);
	add_series(series[SERVER], status, (const char *const[]){NULL});
	json_array_foreach(json_object_get(status, "domains"), i, entry)
		add_domain(series, entry);
	json_array_foreach(json_object_get(status, "warnings"), i, entry)
		add_finding(series[WARNING], entry);
	json_array_foreach(json_object_get(status, "relay_paths"), i, entry)
		add_series(series[RELAY], entry, LABELS("relay", field_text(entry, "name")));
	json_array_foreach(json_object_get(field_object(status, "outbound"), "exits"), i, entry)
		add_series(series[EXIT], entry, LABELS("exit", field_text(entry, "name")));
	json_array_foreach(json_object_get(field_object(status, "exit"), "senders"), i, entry)
		add_series(series[SENDER], entry,
		        LABELS("friend", field_text(field_object(entry, "member"), "name")));
	json_array_foreach(json_object_get(answers, "queue"), i, entry)
		add_series(series[QUEUE], entry,
		        LABELS("domain", field_text(entry, "domain"), "relay",
		                field_text(field_object(entry, "relay"), "name")));
	json_array_foreach(json_object_get(answers, "routes"), i, entry)
		add_series(series[ROUTE], entry, LABELS("domain", field_text(entry, "domain")));
	json_array_foreach(json_object_get(status, "signed_pools"), i, entry)
		add_series(series[POOL], entry, LABELS("pool", field_text(entry, "pool")));
}

/* --- Samples --- */

/* Identifies one time series, apart from its "state" label. */
struct sample {
	const char *name;
	const char *net;
	const char *labels;
};

/* Writes one sample line. `state` is the value of the label "state", or NULL for a metric without it. */
static void write_sample(FILE *out, const struct sample *sample, const char *state, double value)
{
	fprintf(out, "meshd_%s{net=\"%s\"%s", sample->name, sample->net, sample->labels);
	if (state != NULL)
		write_label(out, "state", state);
	fprintf(out, "} %.0f\n", value);
}

static void write_value(
        FILE *out, const struct metric *metric, const struct sample *sample, const json_t *value)
{
	enum { DAY_S = 86400 };
	bool is_in_days =
	        strncmp(metric->field, "days_", strlen("days_")) == 0; /* Prometheus wants seconds */

	if (json_is_integer(value)) {
		write_sample(out, sample, NULL, json_number_value(value) * (is_in_days ? DAY_S : 1));
	} else if (json_is_boolean(value)) {
		write_sample(out, sample, NULL, json_is_true(value));
	} else if (json_is_array(value)) {
		write_sample(out, sample, NULL, (double)json_array_size(value));
	} else if (json_is_string(value) && metric->states != NULL) {
		write_sample(out, sample, json_string_value(value), 1);
		for (const char *const *state = metric->states; *state != NULL; state++) {
			if (strcmp(*state, json_string_value(value)) != 0)
				write_sample(out, sample, *state, 0);
		}
	}
}

/* Returns the value at a path such as "ingress.running", or NULL. */
static const json_t *field_at(const json_t *object, const char *path)
{
	for (const char *dot = strchr(path, '.'); dot != NULL; dot = strchr(path, '.')) {
		object = json_object_getn(object, path, (size_t)(dot - path));
		path = dot + 1;
	}
	return json_object_get(object, path);
}

static void write_header(FILE *out, const char *name, const char *help)
{
	fprintf(out, "# HELP meshd_%s %s\n# TYPE meshd_%s gauge\n", name, help, name);
}

static void write_metric(FILE *out, const char *net, const struct metric *metric, json_t *series)
{
	struct sample sample = {.name = metric->name, .net = net};
	json_t *object;

	write_header(out, metric->name, metric->help);
	json_object_foreach(series, sample.labels, object)
		write_value(out, metric, &sample, field_at(object, metric->field));
}

void metrics_write(FILE *out, const char *net, const json_t *answers)
{
	json_t *series[SUBJECTS];

	write_header(out, "up", "1 if meshd responds on its control socket.");
	write_sample(out, &(struct sample){"up", net, ""}, NULL, answers != NULL);
	if (answers == NULL)
		return;
	for (enum subject subject = SERVER; subject < SUBJECTS; subject++)
		series[subject] = json_object();
	collect_series(series, answers);
	for (size_t i = 0; i < ARRAY_COUNT(metrics); i++)
		write_metric(out, net, &metrics[i], series[metrics[i].subject]);
	for (enum subject subject = SERVER; subject < SUBJECTS; subject++)
		json_decref(series[subject]);
}
