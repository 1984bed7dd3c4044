/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "agent/control/json_dnssec.h"

#include "agent/control/json_fields.h"

/* Returns NULL for "", so that the format "s*" leaves the field out. */
static const char *optional(const char *text)
{
	return text[0] != '\0' ? text : NULL;
}

static json_t *reference(const struct core *core, const struct member *member)
{
	return key_reference(core, member != NULL ? member->key : NULL);
}

static json_t *server_object(
        const struct core *core, const struct guard_view *view, const struct name_server *server)
{
	const struct zone_copy *copy = pool_find_copy(view->pool, &server->address);
	bool is_valid = copy != NULL && copy->status == SIGNATURE_VALID;

	return json_pack("{s:s*, s:s*, s:o, s:s, s:o*}", "host", optional(server->name), "address",
	        server->address.length > 0 ? address_text(&server->address).text : NULL, "member",
	        reference(core, members_find(view->members, server->key)), "verdict",
	        copy_verdict_name(ds_guard_verdict(view, &server->address)), "days_left",
	        is_valid ? json_integer(copy_days_left(view->ctx, copy)) : NULL);
}

/* Lists the delegated name servers, and ours if it is not one of them. */
static json_t *server_list(const struct core *core, const struct guard_view *view)
{
	struct name_server own = {.address = view->ctx->settings->public4};
	json_t *list = json_array();

	for (unsigned i = 0; i < view->delegation->count; i++) {
		if (ds_guard_server(view, i) != NULL)
			append(list, server_object(core, view, ds_guard_server(view, i)));
	}
	memcpy(own.key, view->ctx->key, KEY_SIZE);
	if (view->ctx->settings->publish && !pool_is_delegated_to(view->pool, view->delegation, &own.address))
		append(list, server_object(core, view, &own));
	return list;
}

static json_t *ds_list(const struct core *core, const struct guard_view *view)
{
	json_t *list = json_array();

	for (unsigned i = 0; i < view->pool->key_count; i++) {
		const struct pool_key *key = &view->pool->keys[i];

		append(list, json_pack("{s:i, s:o, s:s}", "key_tag", key->ds.key_tag, "member",
		                     reference(core, ds_guard_publisher(view, key)), "role",
		                     ds_role_name(ds_guard_role(view, key))));
	}
	return list;
}

static json_t *pool_object(const struct core *core, const struct guard_view *view)
{
	struct guard_advice advice = ds_guard_advice(view);
	json_t *object = json_pack("{s:s, s:o, s:o, s:s, s:I}", "pool", view->pool->pool, "servers",
	        server_list(core, view), "ds", ds_list(core, view), "step", guard_step_name(advice.step),
	        "wait_s", (json_int_t)((advice.wait_ms + 999) / 1000));

	set_reason(object, &view->pool->reason);
	return object;
}

json_t *json_dnssec(const struct core *core)
{
	unsigned count = core_view_node(core).settings->pool_count;
	json_t *pools = json_array();

	for (unsigned i = 0; i < count; i++) {
		struct guard_view view = core_view_dnssec(core, i);

		append(pools, pool_object(core, &view));
	}
	return json_pack("{s:o, s:b}", "pools", pools, "is_pending", core_view_dnssec_is_pending(core));
}

json_t *json_signed_pools(const struct core *core)
{
	unsigned count = core_view_node(core).settings->pool_count;
	json_t *list = json_array();

	for (unsigned i = 0; i < count; i++) {
		struct guard_view view = core_view_dnssec(core, i);
		int64_t days = ds_guard_days_left(&view);

		if (pool_has_ds(view.pool) && days != INT64_MAX)
			append(list, json_pack("{s:s, s:I}", "pool", view.pool->pool, "days_left",
			                     (json_int_t)days));
	}
	return list;
}
