/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "agent/control/json_dns.h"

#include "agent/control/json_fields.h"

static const char *const state_names[DNS_STATES] = {
        [DNS_STATE_OK] = "ok",
        [DNS_STATE_MISSING] = "missing",
        [DNS_STATE_CHANGE] = "change",
        [DNS_STATE_LATER] = "later",
        [DNS_STATE_KEEP] = "keep",
        [DNS_STATE_REMOVE] = "remove",
        [DNS_STATE_UNTESTED] = "untested",
        [DNS_STATE_OPTIONAL] = "optional",
};

static const char *const purpose_names[DNS_PURPOSES] = {
        [DNS_FOR_INBOUND] = "inbound",
        [DNS_FOR_SPF] = "spf",
        [DNS_FOR_EXIT_NAME] = "exit_name",
        [DNS_FOR_DELEGATION] = "delegation",
};

static json_t *record_object(const struct core *core, const struct dns_record *record)
{
	json_t *object = json_object();

	set_text(object, "zone", record->zone);
	set_text(object, "origin", record->origin);
	set_text(object, "name", record->name);
	set_text(object, "type", record->type);
	set_text(object, "value", record->value);
	set_text(object, "state", state_names[record->state]);
	set_text(object, "purpose", purpose_names[record->purpose]);
	if (record->note != NULL)
		set_text(object, "note", record->note);
	if (record->is_other_server)
		set_flag(object, "is_other_server", true);
	if (record->wait_s > 0)
		set(object, "wait_s", json_integer(record->wait_s));
	if (record->reason != NULL)
		set_reason(object, record->reason);
	if (record->member != NULL)
		set(object, "member", key_reference(core, record->member));
	return object;
}

json_t *json_add_dns_records(json_t *object, const struct core *core, const struct dns_options *options)
{
	static const struct dns_options none;
	struct dns_records records = core_view_dns_records(core, options != NULL ? options : &none);
	json_t *list = json_array();

	for (unsigned i = 0; i < records.count; i++)
		append(list, record_object(core, &records.list[i]));
	dns_records_fini(&records);
	set(object, "dns_records", list);
	return object;
}
