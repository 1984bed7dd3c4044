/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "agent/control/json_exit.h"

#include "agent/control/json_fields.h"

static void add_usage(json_t *object, const struct exit_report *report, int64_t now_s)
{
	set_count(object, "used", report->used);
	set_count(object, "stuck", report->stuck);
	if (report->stuck == 0)
		return;
	set_integer(object, "stuck_oldest_age_s", max_ms(now_s - report->stuck_oldest_s, 0));
	set_reason(object, &report->stuck_reason);
}

/* Returns the friends that have sent something today, or whose mail is stuck. */
static json_t *senders(const struct core *core, const struct settings *settings, int64_t now_s)
{
	json_t *list = json_array();

	for (unsigned i = 0; i < settings->friend_count; i++) {
		const uint8_t *key = settings->friends[i].key;
		struct exit_report report = core_view_exit(core, key);
		json_t *entry;

		if (report.used == 0 && report.stuck == 0)
			continue;
		entry = json_object();
		set(entry, "member", key_reference(core, key));
		add_usage(entry, &report, now_s);
		append(list, entry);
	}
	return list;
}

void json_add_exit(json_t *status, const struct core *core)
{
	struct exit_report report = core_view_exit(core, NULL);
	struct node_view node;
	json_t *object;

	if (report.limit == 0)
		return;
	node = core_view_node(core);
	object = json_object();
	set_count(object, "limit", report.limit);
	set_flag(object, "carries_bounces", report.carries_bounces);
	set_text(object, "port", exit_port_keywords[report.port]);
	set_text(object, "names", exit_names_keywords[report.names]);
	set_text(object, "dane", exit_dane_keywords[core_view_exit_dane(core)]);
	set_address(object, "address", &report.source);
	set_optional_text(object, "helo", report.helo.text);
	set_optional_text(object, "ptr", report.ptr.text);
	set(object, "senders", senders(core, node.settings, node.now.wall_ms / 1000));
	set(status, "exit", object);
}
