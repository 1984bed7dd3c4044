/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "agent/agent.h"

#include <stdio.h>
#include <stdlib.h>
#include <time.h>

#include "store/tinc_config.h"

#include "proto/util/say.h"

struct timestamp agent_now(void)
{
	uv_timeval64_t wall;

	uv_gettimeofday(&wall);
	return (struct timestamp){.mono_ms = (int64_t)(uv_hrtime() / 1000000),
	        .wall_ms = wall.tv_sec * 1000 + wall.tv_usec / 1000};
}

void agent_log(struct agent *agent, const char *text)
{
	log_event(&agent->log, &(struct event){.code = EVENT_AGENT_NOTICE, .reason = text});
}

bool agent_reload(struct agent *agent)
{
	struct config config;
	struct config_error older;
	bool good;

	agent->config_stamp = config_stamp(&agent->paths);
	good = config_load(agent->paths.etc, agent->paths.last, &config, &agent->files_fault) == RESULT_OK;
	agent->host.has_config_error = !good;
	core_set_host_status(agent->core, &agent->host);
	if (!good) {
		config_fini(&config);
		if (agent->config.settings.name[0] != '\0' ||
		        config_load(agent->paths.last, NULL, &config, &older) != RESULT_OK) {
			config_fini(&config);
			return false;
		}
	}
	config_fini(&agent->config);
	agent->config = config;
	tinc_config_read_key(&agent->paths, &config.settings.vpn.address, &agent->config.settings.tinc_key);
	core_settings(agent->core, agent_now(), &agent->config.settings);
	return good;
}
