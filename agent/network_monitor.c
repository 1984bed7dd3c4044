/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "agent/network_monitor.h"

#include "store/local_addresses.h"
#include "store/vpn_config.h"

void network_monitor_poll(struct network_view *last, struct agent *agent)
{
	const struct settings *settings = &agent->config.settings;
	struct network_view view = {.local4.length = 0};
	unsigned count = 0;

	if (settings->public_source == ADDRESS_AUTO) {
		view.local4 = local_public_address(settings, ADDRESS_V4_BYTES);
		view.local6 = local_public_address(settings, ADDRESS_V6_BYTES);
	}
	for (unsigned i = 0; i < settings->friend_count && count < CARD_FRIENDS_MAX; i++) {
		const struct friend *friend = &settings->friends[i];
		struct address seen = vpn_config_read_sighting(&agent->paths, &friend->endpoint.address);

		if (!settings_is_public(settings, &seen))
			continue;
		memcpy(view.sightings[count].friend, friend->key, KEY_SIZE);
		view.sightings[count++].address = seen;
	}
	if (memcmp(&view, last, sizeof view) == 0)
		return;
	*last = view;
	core_set_network(agent->core, agent_now(), &view);
}
