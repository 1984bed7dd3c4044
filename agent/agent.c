/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "agent/agent.h"

#include <stdio.h>
#include <stdlib.h>
#include <time.h>

#include "proto/util/say.h"

struct moment agent_now(void)
{
	uv_timeval64_t wall;

	uv_gettimeofday(&wall);
	return (struct moment){.mono_ms = (int64_t)(uv_hrtime() / 1000000),
	        .wall_ms = wall.tv_sec * 1000 + wall.tv_usec / 1000};
}

void agent_log(struct agent *agent, const char *text)
{
	char stamp[32];
	time_t now = time(NULL);
	struct tm tm;
	char **line = &agent->log.lines[agent->log.next];

	fprintf(stderr, "%s\n", text);
	strftime(stamp, sizeof stamp, "%Y-%m-%d %H:%M:%S", localtime_r(&now, &tm));
	free(*line);
	if (asprintf(line, "%s  %s", stamp, text) < 0)
		*line = NULL;
	agent->log.next = (agent->log.next + 1) % (sizeof agent->log.lines / sizeof *agent->log.lines);
}

void agent_speak(const struct agent *agent, const char *language)
{
	tongue_choose(agent->decisions.language[0] != '\0' ? agent->decisions.language : language);
}

bool agent_reload(struct agent *agent)
{
	struct decisions decisions;
	struct fault older;
	bool good;

	agent->files_stamp = files_stamp(&agent->paths);
	good = files_read(agent->paths.etc, agent->paths.last, &decisions, &agent->files_fault) == RESULT_OK;
	if (!good) {
		decisions_fini(&decisions);
		if (agent->decisions.settings.name[0] != '\0' || files_read(agent->paths.last, NULL, &decisions, &older) != RESULT_OK) {
			decisions_fini(&decisions);
			return false;
		}
	}
	decisions_fini(&agent->decisions);
	agent->decisions = decisions;
	agent->decisions.settings.test_networks = agent->decisions.test_networks;
	agent_speak(agent, getenv("LANG"));
	core_settings(agent->core, agent_now(), &agent->decisions.settings);
	return good;
}
