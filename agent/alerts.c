/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "agent/alerts.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "agent/jobs/pool.h"
#include "agent/report/report.h"
#include "proto/util/alloc.h"

enum { LOOK_MS = 30000, LASTS_MS = 600000, MAIL_MAX = 8192 };

/* A domain of this node's. */
struct watched {
	char domain[DOMAIN_LENGTH_MAX + 1];
	bool was_whole; /* its mail has come this way */
	bool is_told;   /* the operator was told that it doesn't */
};

struct alarms {
	struct agent *agent;
	uv_timer_t timer;
	struct watched *list;
	unsigned count;
};

static struct watched *find(struct alarms *alarms, const char *domain)
{
	struct watched *added;

	for (unsigned i = 0; i < alarms->count; i++) {
		if (strcmp(alarms->list[i].domain, domain) == 0)
			return &alarms->list[i];
	}
	added = array_add(&alarms->list, &alarms->count, sizeof *added);
	snprintf(added->domain, sizeof added->domain, "%s", domain);
	return added;
}

static void on_mailed(void *context, uint64_t id, bool ok, struct bytes answer)
{
	struct alarms *alarms = context;
	char text[256];

	(void)id;
	if (ok)
		return;
	snprintf(text, sizeof text, "no mail could be sent to %.100s: %.*s", alarms->agent->config.alert_to,
	        (int)(answer.length < 100 ? answer.length : 100), (const char *)answer.data);
	agent_log(alarms->agent, text);
}

/* The first line is the subject. */
static void tell(struct alarms *alarms, const char *text)
{
	struct agent *agent = alarms->agent;
	char *mail;

	agent_log(agent, text);
	if (agent->config.alert_to[0] == '\0' ||
	        asprintf(&mail, "%s\n%s\n", agent->config.alert_to, text) < 0)
		return;
	jobs_start(agent->jobs, "alarm", (uint8_t *)mail, strlen(mail), on_mailed, alarms, 0);
}

static void tell_broken(struct alarms *alarms, const struct path_check *path_check)
{
	struct trouble_text text;
	char mail[MAIL_MAX];

	trouble_tell(alarms->agent, path_check, path_check_failed_stage(path_check), &text);
	snprintf(mail, sizeof mail, "%s\n\n%s: %s\n\nTo do: %s\n\nTo see more, type: meshctl status",
	        text.headline, path_check->domain, text.sentence,
	        text.remedy[0] != '\0' ? text.remedy : "meshctl status");
	tell(alarms, mail);
}

static void on_look(uv_timer_t *timer)
{
	struct alarms *alarms = timer->data;
	const struct path_checks *path_checks = &alarms->agent->core->path_checks;
	char mail[512];

	for (unsigned i = 0; i < path_checks->count; i++) {
		const struct path_check *path_check = &path_checks->list[i];
		struct watched *watched = find(alarms, path_check->domain);
		enum stage broken = path_check_failed_stage(path_check);
		bool arrives = broken == STAGES || path_check->links[broken].diagnosis == DNS_ONLY_HERE;

		if (arrives && watched->is_told) {
			snprintf(mail, sizeof mail, "MAIL ARRIVES AGAIN\n\nMail for %s comes again.",
			        path_check->domain);
			tell(alarms, mail);
			watched->is_told = false;
		}
		watched->was_whole |= arrives;
		if (arrives || !watched->was_whole || watched->is_told ||
		        agent_now().mono_ms < path_check->links[broken].since_ms + LASTS_MS)
			continue;
		watched->is_told = true;
		tell_broken(alarms, path_check);
	}
}

struct alarms *alarms_create(struct agent *agent)
{
	struct alarms *alarms = allocate(1, sizeof *alarms);

	alarms->agent = agent;
	uv_timer_init(&agent->loop, &alarms->timer);
	alarms->timer.data = alarms;
	uv_timer_start(&alarms->timer, on_look, LOOK_MS, LOOK_MS);
	return alarms;
}

static void on_closed(uv_handle_t *handle)
{
	struct alarms *alarms = handle->data;

	free(alarms->list);
	free(alarms);
}

void alarms_destroy(struct alarms *alarms)
{
	uv_close((uv_handle_t *)&alarms->timer, on_closed);
}
