/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "agent/host_monitor.h"

#include <stdio.h>

#include "agent/net/sockaddr.h"
#include "agent/net/socket_table.h"
#include "agent/net/tls.h"
#include "agent/net/transport.h"
#include "agent/net/xfr_server.h"
#include "store/config/vpn_config.h"
#include "store/os/file.h"
#include "store/os/local_addresses.h"
#include "store/state/state_db.h"

/* Returns true if the last reload failed to read a file, and another attempt may succeed. */
static bool should_retry(const struct agent *agent)
{
	uint8_t pin[PIN_SIZE];

	return agent->config_error.code == CONFIG_UNREADABLE ||
	       (agent->unreadable_key_file != NULL &&
	               tls_read_pin(&agent->paths, agent->unreadable_key_file, pin));
}

/* Reloads changed files once they have been stable for one interval: an editor may still be writing. */
static void poll_config(struct host_monitor *monitor, struct agent *agent)
{
	uint64_t stamp = config_stamp(&agent->paths);

	if (stamp == monitor->polled_config_stamp && (stamp != agent->config_stamp || should_retry(agent)))
		agent_reload(agent);
	monitor->polled_config_stamp = stamp;
}

static void poll_vpn_address(struct agent *agent)
{
	const struct address *address = &agent->config.settings.vpn.address;
	bool is_missing = !sockaddr_is_local(address);

	if (is_missing != agent->host.lacks_vpn_address)
		agent_log(agent, &(struct event){.code = is_missing ? EVENT_VPN_ADDRESS_LOST
		                                                    : EVENT_VPN_ADDRESS_RESTORED,
		                         .address = address});
	agent->host.lacks_vpn_address = is_missing;
	if (is_missing)
		transport_drop_all(agent->transport);
}

/* Listens for peers on the VPN address if it is assigned. Logs only the first of repeated failures. */
static void poll_listener(struct host_monitor *monitor, struct agent *agent)
{
	static const struct address any_address;
	const struct endpoint *vpn = &agent->config.settings.vpn;
	int error = agent->host.lacks_vpn_address ? 0 : transport_listen(agent->transport, vpn);
	struct reason reason = error != 0 ? sockaddr_error(error) : NO_REASON;
	bool is_listening = !agent->host.lacks_vpn_address && error == 0;

	if (error != 0 && !reason_is_set(&agent->host.listen_error))
		agent_log(agent,
		        &(struct event){
		                .code = EVENT_LISTEN_FAILED, .address = &vpn->address, .reason = reason});
	agent->host.listen_error = reason;
	/* When the VPN comes back, retry all peers and homes immediately. */
	if (is_listening != monitor->is_listening)
		core_route_hint(agent->core, agent_now(), &any_address);
	monitor->is_listening = is_listening;
}

/*
 * Detects a stale public_address in meshd.conf, by asking the kernel which source address it would use to
 * reach that address. Another public address means that ours has changed, unless ours is a secondary
 * address of an interface. Behind NAT the answer is a private address, and we learn nothing.
 */
static void poll_public_address(struct agent *agent)
{
	const struct settings *settings = &agent->config.settings;
	struct address found = {.length = 0};

	if (settings->public4.length > 0)
		found = local_source_address(&settings->public4);
	if (address_compare(&found, &settings->public4) == 0 || !settings_is_public(settings, &found) ||
	        local_is_own_host(&settings->public4))
		found = (struct address){.length = 0};
	if (found.length > 0 && address_compare(&found, &agent->host.new_public_address) != 0)
		agent_log(agent, &(struct event){.code = EVENT_PUBLIC_ADDRESS_CHANGED, .address = &found});
	agent->host.new_public_address = found;
}

/*
 * Notifies the core when the relay, ingress or mail server starts or stops listening; probes could take a
 * minute to notice. Does not connect, so nothing appears in the MTA's log.
 */
static void poll_servers(struct host_monitor *monitor, struct agent *agent)
{
	const struct settings *settings = &agent->config.settings;
	uint16_t home_port = home_server_port(&settings->home_server);
	const struct endpoint servers[WATCHED_SERVERS] = {{settings->vpn.address, SMTP_PORT},
	        {settings->vpn.address, settings->ingress.port}, {loopback_address, home_port}};
	bool has_changed = false, has_started = false;

	if (!settings_has_relay_mta(settings) && settings->domain_count == 0)
		return;
	for (unsigned i = 0; i < WATCHED_SERVERS; i++) {
		bool is_down = !socket_table_has_listener(&servers[i]);

		has_changed |= is_down != monitor->is_server_down[i];
		has_started |= !is_down && monitor->is_server_down[i];
		monitor->is_server_down[i] = is_down;
	}
	if (has_changed)
		core_server_hint(agent->core, agent_now(), has_started);
}

/*
 * Only Postfix may read the queue's directories, but their times are visible. Mail that stays must enter
 * "active" or "hold". We ignore "incoming", which also changes with each live message.
 */
static void poll_queue(struct agent *agent)
{
	const char *queue = agent->paths.relay_queue;

	core_set_queue_stamp(agent->core, agent_now(),
	        file_stamp(path_join(queue, "active").text) + file_stamp(path_join(queue, "hold").text));
}

/* Passes our public addresses, and friends' addresses as seen by the managed VPN, to the core. */
static void poll_network(struct network_view *last, struct agent *agent)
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
		struct address seen =
		        vpn_config_read_observed_address(&agent->paths, &friend->endpoint.address);

		if (!settings_is_public(settings, &seen))
			continue;
		memcpy(view.observed_sources[count].friend, friend->key, KEY_SIZE);
		view.observed_sources[count++].address = seen;
	}
	if (memcmp(&view, last, sizeof view) == 0)
		return;
	*last = view;
	core_set_network(agent->core, agent_now(), &view);
}

/* Records which zone, if any, the name server has failed to update. */
static void poll_name_server(struct agent *agent)
{
	const char *zone = xfr_server_pending_zone(agent->xfr_server);

	snprintf(agent->host.pending_zone, sizeof agent->host.pending_zone, "%s", zone != NULL ? zone : "");
}

static void flush_state_db(struct host_monitor *monitor, struct agent *agent)
{
	bool fails = !state_db_flush(agent->state_db);

	if (fails != monitor->is_state_db_failing)
		agent_log(agent,
		        &(struct event){.code = fails ? EVENT_STATE_DB_FAILED : EVENT_STATE_DB_RECOVERED});
	monitor->is_state_db_failing = fails;
}

void host_monitor_poll(struct host_monitor *monitor, struct agent *agent)
{
	poll_config(monitor, agent);
	poll_vpn_address(agent);
	poll_listener(monitor, agent);
	poll_public_address(agent);
	poll_servers(monitor, agent);
	poll_queue(agent);
	poll_network(&monitor->network, agent);
	poll_name_server(agent);
	core_set_host_status(agent->core, &agent->host);
	flush_state_db(monitor, agent);
}
