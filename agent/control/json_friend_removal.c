/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "agent/control/json_friend_removal.h"

#include "agent/control/json_fields.h"

json_t *json_friend_removal(const struct core *core, const uint8_t key[KEY_SIZE])
{
	struct node_view node = core_view_node(core);
	bool is_our_relay = false;
	json_t *object = json_object();

	for (unsigned i = 0; i < node.relay_count; i++)
		is_our_relay |= memcmp(node.relays[i].relay->key, key, KEY_SIZE) == 0;
	set_flag(object, "is_over", core_friend_removal_is_over(core, key));
	set_flag(object, "is_only_relay", node.domain_count > 0 && is_our_relay && node.relay_count == 1);
	set_flag(
	        object, "is_only_link", node.only_link != NULL && memcmp(node.only_link, key, KEY_SIZE) == 0);
	set_flag(object, "is_in_static_mx", core_view_is_in_static_mx(core, key));
	return object;
}
