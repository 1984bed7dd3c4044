/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "agent/control/json_outbound.h"

#include "agent/control/json_fields.h"
#include "proto/outbound/bounces.h"
#include "proto/outbound/sent_mail.h"

/* Sets a field to the age of the Unix time `time_s`, unless `time_s` is 0. */
static void set_age(json_t *object, const char *name, const struct node_view *node, int64_t time_s)
{
	if (time_s != 0)
		set_integer(object, name, max_ms(node->now.wall_ms / 1000 - time_s, 0));
}

/* Returns a new object with an event count and the age of `time_s`. */
static json_t *events_object(const struct node_view *node, uint64_t count, int64_t time_s)
{
	json_t *object = json_object();

	set_count(object, "count", count);
	set_age(object, "age_s", node, time_s);
	return object;
}

static json_t *report_object(const struct node_view *node, const struct exit_report *report)
{
	json_t *object = json_object(), *stuck = events_object(node, report->stuck, report->stuck_oldest_s);

	set_text(object, "port", exit_port_keywords[report->port < EXIT_PORTS ? report->port : 0]);
	set_text(object, "names", exit_names_keywords[report->names < EXIT_NAMES_STATES ? report->names : 0]);
	set_address(object, "address", &report->source);
	set_optional_text(object, "helo", report->helo.text);
	set_optional_text(object, "ptr", report->ptr.text);
	set_flag(object, "carries_bounces", report->carries_bounces);
	set_text(object, "bounce_helo", bounce_helo_keywords[report->bounce_helo]);
	set_count(object, "limit", report->limit);
	set_count(object, "used", report->used);
	set_count(object, "forward_limit", exit_provoked_limit(report->limit));
	set_count(object, "forward_used", report->provoked);
	set_reason(stuck, &report->stuck_reason);
	set(object, "stuck", stuck);
	return object;
}

static json_t *answer_object(int64_t age_s, bool is_accepted, const struct reason *reply)
{
	json_t *object = json_object();

	set_integer(object, "age_s", max_ms(age_s, 0));
	set_flag(object, "is_accepted", is_accepted);
	set_reason(object, reply);
	return object;
}

static void add_last_message(json_t *object, const struct node_view *node, const uint8_t key[KEY_SIZE])
{
	for (unsigned i = 0; node->ingress != NULL && i < node->ingress->status.smarthost.exit_count; i++) {
		const struct exit_contact *contact = &node->ingress->status.smarthost.exits[i];

		if (contact->answered_s != 0 && memcmp(contact->key, key, KEY_SIZE) == 0)
			set(object, "last_message",
			        answer_object(node->now.wall_ms / 1000 - contact->answered_s,
			                contact->has_accepted, &contact->answer));
	}
}

static json_t *exit_object(const struct node_view *node, const struct exit_health *exit)
{
	json_t *object = json_object();

	set_text(object, "name", exit->name);
	set_text(object, "state", evidence_state_name(exit->state));
	set_flag(object, "is_skipped", exit->is_skipped);
	if (exit->problem != VARIANT_NONE)
		set_text(object, "problem", finding_variant_names[exit->problem]);
	if (exit->probe != NULL)
		set(object, "probe",
		        answer_object((node->now.mono_ms - exit->probed_ms) / 1000, exit->probe->is_accepted,
		                &exit->probe->reply));
	if (exit->key != NULL)
		add_last_message(object, node, exit->key);
	if (exit->report != NULL)
		set(object, "report", report_object(node, exit->report));
	return object;
}

static json_t *spf_object(const struct core *core, const char *domain)
{
	const struct spf_health spf = core_view_spf(core, domain);
	json_t *object = json_object();

	set_text(object, "domain", domain);
	set_text(object, "state", evidence_state_name(spf.state));
	if (spf.found != NULL)
		set_text(object, "wanted", spf.found->wanted);
	set_reason(object, spf.reason);
	return object;
}

static void add_recent_mail(json_t *object, const struct node_view *node, const struct bounces *bounces)
{
	struct outbound_day recent = bounces_recent(bounces, node->now.wall_ms / 1000);
	json_t *bounced = events_object(node, recent.bounces, bounces->last_s);

	set_count(object, "recent_messages", recent.messages);
	set_reason(bounced, &bounces->reason);
	set(object, "recent_bounces", bounced);
}

static json_t *signing_object(const struct node_view *node, const struct signing *signing)
{
	json_t *object = json_object();

	set_text(object, "state", signing_state_names[signing_state(signing, node->now.wall_ms / 1000)]);
	set_age(object, "age_s", node, signing->last_s);
	return object;
}

static void add_sent_mail(json_t *object, const struct node_view *node, const struct sent_mail *sent)
{
	json_t *dkim = json_object(), *domains = json_array();

	set(dkim, "ordinary", signing_object(node, &sent->ordinary));
	set(dkim, "null_sender", signing_object(node, &sent->null_sender));
	set(object, "dkim", dkim);
	for (unsigned i = 0; i < sent->rewritten_count; i++) {
		if (rewritten_domain_is_current(
		            &sent->rewritten[i], node->settings, node->now.wall_ms / 1000))
			append(domains, json_pack("{s:s}", "domain", sent->rewritten[i].domain));
	}
	set(object, "rewritten_domains", domains);
}

static void add_server(json_t *object, const struct node_view *node, const struct smarthost_status *port)
{
	json_t *failed = events_object(node, port->failed_logins, port->failed_login_s);
	json_t *deferred = events_object(node, port->deferrals, port->deferred_s);

	set_age(object, "login_age_s", node, port->login_s);
	set_age(object, "sent_age_s", node, port->sent_s);
	set_address(failed, "address", &port->failed_client);
	set(object, "failed_logins", failed);
	set_reason(deferred, &port->deferred_reason);
	set(object, "deferrals", deferred);
	add_recent_mail(object, node, &port->bounces);
	add_sent_mail(object, node, &port->sent_mail);
}

/* Adds a field for mail that is deferred in the mail server's queue, unless `mail` is NULL. */
static void add_waiting_mail(
        json_t *object, const char *name, const struct node_view *node, const struct queue_stats *mail)
{
	if (mail == NULL)
		return;
	json_t *waiting = events_object(node, mail->count, mail->oldest_s);

	set_count(waiting, "size_kib", mail->kib);
	set_reason(waiting, &mail->reason);
	set(object, name, waiting);
}

static void add_automatic_deferral(
        json_t *object, const struct node_view *node, const struct smarthost_status *port)
{
	json_t *deferral = json_object();

	set_age(deferral, "age_s", node, port->automatic_deferred_s);
	set_reason(deferral, &port->automatic_deferred_reason);
	set(object, "automatic_deferral", deferral);
}

void json_add_outbound(json_t *status, const struct core *core)
{
	const struct outbound_view view = core_view_outbound(core);
	const struct node_view node = core_view_node(core);
	json_t *object, *exits, *records;

	if (!view.is_set_up)
		return;
	object = json_object();
	exits = json_array();
	records = json_array();
	for (unsigned i = 0; i < node.settings->exit_count; i++)
		append(exits, exit_object(&node, &view.exits[i]));
	for (unsigned i = 0; i < node.settings->domain_count; i++)
		append(records, spf_object(core, node.settings->domains[i].text));
	set_text(object, "state", evidence_state_name(view.state));
	set_flag(object, "is_listening", view.is_listening);
	set_count(object, "queued", view.queued != NULL ? view.queued->count : 0);
	add_waiting_mail(object, "waiting", &node, view.queued);
	add_waiting_mail(object, "waiting_automatic", &node, view.queued_automatic);
	if (node.ingress != NULL && view.defers_automatic_mail)
		add_automatic_deferral(object, &node, &node.ingress->status.smarthost);
	if (node.ingress != NULL)
		add_server(object, &node, &node.ingress->status.smarthost);
	set(object, "exits", exits);
	set(object, "spf", records);
	set(status, "outbound", object);
}
