/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "agent/agent.h"

#include "agent/net/tls.h"
#include "store/vpn_config.h"

struct timestamp agent_now(void)
{
	uv_timeval64_t wall;

	uv_gettimeofday(&wall);
	return (struct timestamp){
	        .mono_ms = (int64_t)(uv_hrtime() / 1000000),
	        .wall_ms = wall.tv_sec * 1000 + wall.tv_usec / 1000,
	};
}

void agent_log(struct agent *agent, const struct event *event)
{
	core_log(agent->core, agent_now(), event);
}

/*
 * Reads the pins (public key hashes) of our TLS keys: that of the ingress, and the current and next MX key.
 */
static void read_pins(const struct paths *paths, struct settings *settings)
{
	uint8_t pin[PIN_SIZE];

	settings->ingress.pin_count = tls_read_pin(paths, TLS_KEY_FILE, settings->ingress.pins[0]) ? 1 : 0;
	if (tls_read_pin(paths, MX_KEY_FILE, pin))
		mx_pins_add(&settings->mx_pins, pin);
	if (tls_read_pin(paths, NEXT_MX_KEY_FILE, pin))
		mx_pins_add(&settings->mx_pins, pin);
}

/* Loads the files in `directory` and, if they are valid, puts them into force. */
static bool apply_config(
        struct agent *agent, const char *directory, const char *backup_directory, struct config_error *error)
{
	struct config config;

	if (config_load(directory, backup_directory, &config, error) != RESULT_OK) {
		config_fini(&config);
		return false;
	}
	config.settings.vpn_key = vpn_config_read_key(&agent->paths, &config.settings.vpn.address);
	config.settings.has_relay_queue = config_has_relay_queue(&agent->paths);
	config.settings.ingress.port = config.ingress_port;
	memcpy(config.settings.dnskey, agent->dnskey, DNSKEY_SIZE);
	read_pins(&agent->paths, &config.settings);
	tls_derive_canary_secret(&agent->paths, config.settings.canary_secret);
	config_fini(&agent->config);
	agent->config = config;
	agent->has_config = true;
	core_settings(agent->core, agent_now(), &agent->config.settings);
	return true;
}

bool agent_reload(struct agent *agent)
{
	const struct paths *paths = &agent->paths;
	uint64_t stamp = config_stamp(paths);
	/* tinc's hooks send SIGHUP whenever a host comes or goes, so log a reload only if a file has
	 * changed. */
	bool has_changed = !agent->has_config || stamp != agent->config_stamp;
	bool is_first = !agent->has_config;
	struct config_error error_in_backup;
	bool is_valid;

	agent->config_stamp = stamp;
	is_valid = apply_config(agent, paths->etc, paths->last, &agent->config_error);
	if (!is_valid && is_first)
		apply_config(agent, paths->last, NULL, &error_in_backup);
	agent->host.has_config_error = !is_valid;
	core_set_host_status(agent->core, &agent->host);

	/* These two events bypass the log's rate limit, because only the operator can cause them. */
	if (has_changed && !is_valid)
		log_event(
		        &agent->log, &(struct event){.code = EVENT_CONFIG_ERROR,
		                             .cause = config_error_name(agent->config_error.code),
		                             .reason = config_error_text(paths, &agent->config_error).text});
	else if (has_changed && !is_first)
		log_event(&agent->log, &(struct event){.code = EVENT_CONFIG_RELOADED});
	return is_valid;
}
