/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "agent/agent.h"

#include "agent/control/json.h"
#include "agent/log.h"
#include "agent/net/tls.h"
#include "proto/context.h"
#include "store/config/config_limits.h"
#include "store/config/vpn_config.h"
#include "store/os/file.h"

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

void agent_log_now(struct agent *agent, const struct event *event)
{
	struct event_record record = event_record_of(event);

	agent_write_log(agent, &record);
}

void agent_write_log(struct agent *agent, const struct event_record *record)
{
	log_write(record);
	event_history_add(&agent->history, json_log_entry(record, agent_now().wall_ms / 1000));
}

static bool read_pin(struct agent *agent, const char *name, uint8_t pin[PIN_SIZE])
{
	if (tls_read_pin(&agent->paths, name, pin))
		return true;
	if (agent->unreadable_key_file == NULL && file_stamp(path_join(agent->paths.etc, name).text) != 0)
		agent->unreadable_key_file = name;
	return false;
}

/* Reads the pins (public key hashes) of the ingress TLS key and the current and next MX keys. */
static void read_pins(struct agent *agent, struct settings *settings)
{
	uint8_t pin[PIN_SIZE];

	settings->ingress.pin_count = read_pin(agent, TLS_KEY_FILE, settings->ingress.pins[0]) ? 1 : 0;
	if (read_pin(agent, MX_KEY_FILE, pin))
		mx_pins_add(&settings->mx_pins, pin);
	if (read_pin(agent, NEXT_MX_KEY_FILE, pin))
		mx_pins_add(&settings->mx_pins, pin);
}

/* Takes ownership of `config`, adds the settings derived from other local files and applies it. */
static void apply_config(struct agent *agent, struct config *config)
{
	struct settings *settings = &agent->config.settings;

	config_fini(&agent->config);
	agent->config = *config;
	agent->has_config = true;
	agent->debug_log.is_enabled = config->has_debug_log;
	settings->vpn_key = vpn_config_read_key(&agent->paths, &settings->vpn.address);
	settings->has_relay_queue = config_has_relay_queue(&agent->paths);
	settings->has_asked_for_port25 = config_has_asked_for_port25(&agent->paths);
	settings->ingress.port = config->ingress_port;
	memcpy(settings->dnskey, agent->dnskey, DNSKEY_SIZE);
	read_pins(agent, settings);
	if (!tls_derive_canary_secret(&agent->paths, settings->canary_secret) &&
	        settings->ingress.pin_count > 0)
		agent->unreadable_key_file = TLS_KEY_FILE;
	core_settings(agent->core, agent_now(), settings);
}

bool agent_reload(struct agent *agent)
{
	const struct paths *paths = &agent->paths;
	uint64_t stamp = config_stamp(paths);
	/* tinc's hooks send SIGHUP whenever a host comes or goes, so log a reload only if a file has
	 * changed. */
	bool has_changed = !agent->has_config || stamp != agent->config_stamp;
	bool is_first = !agent->has_config;
	enum config_error_code last_error = agent->config_error.code;
	struct config config;
	enum config_source source =
	        config_load_effective(paths, CONFIG_FOR_MESHD, &config, &agent->config_error);
	bool is_valid = source == CONFIG_FROM_FILES;

	agent->host.is_over_limit = is_valid && config_exceeds_limit(&config, NULL, &agent->config_error);
	has_changed |= agent->config_error.code != last_error;
	agent->config_stamp = stamp;
	agent->unreadable_key_file = NULL;
	/* Use the saved copy only at startup: it may be out of date if the disk was full. */
	if (is_valid || (is_first && source == CONFIG_FROM_COPY))
		apply_config(agent, &config);
	else
		config_fini(&config);
	agent->host.has_config_error = !is_valid;
	core_set_host_status(agent->core, &agent->host);

	/* These two events bypass the log's rate limit, because only the operator can cause them. */
	if (has_changed && !is_valid)
		agent_log_now(agent,
		        &(struct event){.code = EVENT_CONFIG_ERROR,
		                .cause = config_error_name(agent->config_error.code),
		                .reason = text_reason(config_error_text(paths, &agent->config_error).text)});
	else if (has_changed && !is_first)
		agent_log_now(agent, &(struct event){.code = EVENT_CONFIG_RELOADED});
	return is_valid;
}
