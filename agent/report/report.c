/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "agent/report/report.h"

#include <stdlib.h>
#include <string.h>

#include "proto/util/age.h"
#include "proto/util/say.h"

/* --- small things ----------------------------------------------------------------------------------------
 */

struct mx_text own_mx(const struct agent *agent)
{
	const struct core *core = agent->core;
	struct mx_text mx;

	snprintf(mx.text, sizeof mx.text, "%s.%.230s", key16_text(core->ctx.key).text,
	        core->ctx.settings->pool_count > 0 ? core->ctx.settings->pools[0].text : "POOL");
	return mx;
}

struct ago_text ago(const struct agent *agent, int64_t at_ms)
{
	struct ago_text text;
	struct age_text age = age_text((agent->core->ctx.now.mono_ms - at_ms) / 1000);

	if (at_ms == 0)
		snprintf(text.text, sizeof text.text, "%s", SAY("never", "nunca"));
	else
		snprintf(text.text, sizeof text.text, SAY("%s ago", "hace %s"), age.text);
	return text;
}

unsigned count_connected(const struct core *core)
{
	unsigned count = 0;

	for (unsigned i = 0; i < core->peers.count; i++)
		count += core->peers.list[i]->is_up;
	return count;
}

unsigned count_waiting(const struct core *core)
{
	uint64_t count = 0;

	for (unsigned i = 0; i < core->queue.count; i++)
		count += core->queue.list[i].count;
	return (unsigned)count;
}

void put_json(FILE *out, const char *before, const char *text)
{
	fprintf(out, "%s\"", before);
	for (; *text != '\0'; text++) {
		if (*text == '"' || *text == '\\')
			fprintf(out, "\\%c", *text);
		else if ((unsigned char)*text < ' ')
			fprintf(out, "\\u%04x", (unsigned char)*text);
		else
			fputc(*text, out);
	}
	fputc('"', out);
}

bool report_is_checked(const struct agent *agent)
{
	const struct core *core = agent->core;
	bool is = core->mta.asked == 0 && core->delegation.asked == 0 && core->queue.asked == 0;

	for (unsigned i = 0; is && i < MX_JOBS_MAX; i++)
		is = core->mx_monitor.jobs[i] == 0;
	for (unsigned i = 0; is && i < PROBES_MAX; i++)
		is = core->reachability.probes[i].id == 0;
	for (unsigned i = 0; is && i < core->home_monitor.count; i++)
		is = core->home_monitor.list[i].asked == 0;
	/* Relays were told to look, too. What they find comes a moment later. */
	for (unsigned i = 0; is && i < core->path_checks.count; i++)
		is = core->path_checks.list[i].links[STAGE_REACHABILITY].diagnosis != STRANGERS_NOT_TAKEN;
	return is;
}

/* --- log -------------------------------------------------------------------------------------------------
 */

bool report_log(struct agent *agent, const struct request *request, FILE *out)
{
	int shown = 0;

	for (size_t i = 0; i < log_count(&agent->log); i++) {
		const char *line = log_get(&agent->log, i)->line;

		if (line != NULL && (request->count < 2 || strstr(line, request->words[1]) != NULL))
			shown += fprintf(out, "%s\n", line);
	}
	if (shown == 0)
		fputs(SAY("Nothing was found in the log.\n", "No se encontró nada en el registro.\n"), out);
	return true;
}

bool report_reload(struct agent *agent, const struct request *request, FILE *out)
{
	(void)request;
	if (agent_reload(agent)) {
		fputs(SAY("meshd has read its files again.\n", "meshd leyó sus archivos de nuevo.\n"), out);
		return true;
	}
	fprintf(out,
	        SAY("%s\nmeshd goes on with what it had read before.\n",
	                "%s\nmeshd sigue con lo que había leído antes.\n"),
	        fault_text(&agent->paths, &agent->files_fault).text);
	return false;
}

/* For meshctl: who is it, and which domains are theirs? "KEY NAME", then a domain a line. A member is named
 * by its friend's name here, by KEY or the start of it; a domain stands for its member, and then only it is
 * told. */
bool report_find(struct agent *agent, const struct request *request, FILE *out)
{
	const struct core *core = agent->core;
	const char *word = request->count > 1 ? request->words[1] : "";
	const struct route *route = routes_find(&core->routes, word);
	const struct member *found = route != NULL ? members_find(&core->members, route->member) : NULL;

	for (unsigned i = 0; i < core->members.count && route == NULL; i++) {
		const struct member *member = core->members.list[i];
		const struct friend *friend = settings_friend(core->ctx.settings, member->key);

		if ((friend == NULL || strcmp(friend->name, word) != 0) &&
		        (strlen(word) < KEY_SHORT_LENGTH ||
		                strncmp(key_text(member->key).text, word, strlen(word)) != 0))
			continue;
		/* Somebody can make a key that begins like another's. Then nobody is meant. */
		if (found != NULL)
			return false;
		found = member;
	}
	if (found == NULL)
		return false;
	fprintf(out, "%s %s\n", key_text(found->key).text, found->card.key != NULL ? found->card.name : "-");
	for (unsigned i = 0; i < core->routes.count; i++) {
		if (route == NULL ? memcmp(core->routes.list[i].member, found->key, KEY_SIZE) == 0
		                  : &core->routes.list[i] == route)
			fprintf(out, "%s\n", core->routes.list[i].domain);
	}
	return true;
}
