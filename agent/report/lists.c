/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * `members`, `domains`, `queue`, and the figures for Prometheus.
 */
#include "agent/report/report.h"

#include <stdlib.h>
#include <string.h>

#include "proto/util/say.h"

/* `members list|page ADDRESS COUNT ADDRESS COUNT...`: root has counted them in the mail server's log. */
uint64_t letters_by(const struct request *request, const struct member *member)
{
	const char *at = request->count > 2 ? request->words[2] : "";
	struct address_text address = member->card.key != NULL ? address_text(&member->card.vpn.address)
	                                                       : (struct address_text){"-"};
	size_t length = strlen(address.text);

	while ((at = strstr(at, address.text)) != NULL) {
		if ((at == request->words[2] || at[-1] == ' ') && at[length] == ' ')
			return strtoull(at + length, NULL, 10);
		at += length;
	}
	return 0;
}

void put_powers(const struct agent *agent, bool is_page, FILE *out)
{
	const struct core *core = agent->core;
	struct bytes publishers = delegation_publishers(&core->delegation);
	unsigned shown = 0;

	fputs(SAY("Two kinds of people could lead all mail of a domain elsewhere: who holds the domain at "
	          "its registrar, and who publishes ",
	              "Dos clases de personas podrían llevar todo el correo de un dominio a otro lado: quien "
	              "tiene el dominio en su registrador, y quien publica "),
	        out);
	fputs(core->ctx.settings->pool_count > 0 ? core->ctx.settings->pools[0].text : "-", out);
	for (unsigned i = 0; i < core->members.count; i++) {
		const struct member *member = core->members.list[i];

		if (sorted_set_contains(publishers, KEY_SIZE, member->key, KEY_SIZE))
			fprintf(out, "%s%s", shown++ > 0 ? ", " : ": ",
			        is_page && member->card.key != NULL ? member->card.name
			        : member->distance == 0             ? core->ctx.settings->name
			                                : member_display_name(&core->ctx, member).text);
	}
	fputs(".\n", out);
}

static void put_member(const struct agent *agent, const struct request *request, const struct member *member,
        uint64_t all, FILE *out)
{
	const struct core *core = agent->core;
	bool is_up = member->distance == 0 || peers_up(&core->peers, member->key) != NULL;
	bool relays = member->card.key != NULL && member->card.relays;
	bool publishes = sorted_set_contains(
	        delegation_publishers(&core->delegation), KEY_SIZE, member->key, KEY_SIZE);
	const struct member_display_name word = member_display_name(&core->ctx, member);
	const char *name = member->distance == 0 ? core->ctx.settings->name : word.text;
	uint64_t letters = letters_by(request, member);

	if (request->is_json) {
		put_json(out, "{\"name\":", name);
		fprintf(out,
		        ",\"key\":\"%s\",\"steps\":%u,\"connected\":%s,\"relays\":%s,\"publishes\":%s,\"has_"
		        "card\":%s,\"serves_me\":%s,\"letters\":%llu}",
		        key_text(member->key).text, member->distance, is_up ? "true" : "false",
		        relays ? "true" : "false", publishes ? "true" : "false",
		        member->card.key != NULL ? "true" : "false",
		        member->card.key != NULL && sorted_set_contains(member->card.serves, KEY16_SIZE,
		                                            core->ctx.key, KEY16_SIZE)
		                ? "true"
		                : "false",
		        (unsigned long long)letters);
		return;
	}
	fprintf(out, "%-24s ", name);
	if (letters > 0)
		fprintf(out, "%9llu %3llu %%  ", (unsigned long long)letters,
		        (unsigned long long)((100 * letters + all / 2) / all));
	else if (all > 0)
		fprintf(out, "%17s", "");
	fprintf(out, "%s%s%s%s%s%s\n",
	        member->distance == 0   ? SAY("you", "tú")
	        : is_up                 ? SAY("connected", "conectado")
	        : member->distance == 1 ? SAY("not connected", "sin conexión")
	                                : SAY("through friends", "por amigos"),
	        relays ? SAY(", relays", ", relay") : "", publishes ? SAY(", publishes", ", publica") : "",
	        member->in_grace_period
	                ? SAY(", brought only by somebody whom you deny", ", solo por alguien a quien niegas")
	                : "",
	        member->distance > 1 ? SAY(", key ", ", clave ") : "",
	        member->distance > 1              ? key_short_text(member->key).text
	        : member->distance == 1 && !is_up ? SAY(". Your line may be missing there. If not, type at "
	                                                "both servers: meshctl doctor",
	                                                    ". Quizás allí falta tu línea. Si no, escriban "
	                                                    "en los dos servidores: meshctl doctor")
	                                          : "");
}

bool report_members(struct agent *agent, const struct request *request, FILE *out)
{
	const struct members *members = &agent->core->members;
	const char *before = "";
	uint64_t all = 0;

	if (request->count > 1 && strcmp(request->words[1], "page") == 0) {
		put_page(agent, request, out);
		return true;
	}
	for (unsigned i = 0; i < members->count; i++)
		all += members->list[i]->is_member ? letters_by(request, members->list[i]) : 0;
	if (request->is_json)
		fputs("[", out);
	else if (all > 0)
		fprintf(out, "%-24s %s\n", "", SAY("brought you", "te trajo"));
	for (unsigned i = 0; i < members->count; i++) {
		if (!members->list[i]->is_member)
			continue;
		fputs(request->is_json ? before : "", out);
		put_member(agent, request, members->list[i], all, out);
		before = ",";
	}
	if (request->is_json)
		fputs("]\n", out);
	else if (agent->core->path_checks.count > 0)
		put_powers(agent, false, out);
	return true;
}

bool report_domains(struct agent *agent, const struct request *request, FILE *out)
{
	static const char *const reason[ROUTE_STATES] = {"relayed", "open", "full", "ended", "kept", "gone"};
	const struct core *core = agent->core;

	if (request->is_json)
		fputs("[", out);
	for (unsigned i = 0; i < core->routes.count; i++) {
		const struct route *route = &core->routes.list[i];
		const struct member *member = members_find(&core->members, route->member);
		const struct member_display_name whose = member != NULL
		                                                 ? member_display_name(&core->ctx, member)
		                                                 : (struct member_display_name){"?"};

		if (request->is_json)
			fprintf(out,
			        "%s{\"domain\":\"%s\",\"member\":\"%s\",\"state\":\"%s\",\"home\":\"%s\","
			        "\"port\":%u}",
			        i > 0 ? "," : "", route->domain, key_text(route->member).text,
			        reason[route->state],
			        route->next_hop.address.length > 0
			                ? address_text(&route->next_hop.address).text
			                : "",
			        route->next_hop.home.port);
		else
			fprintf(out, "%-32s %-16s %s\n", route->domain, whose.text, reason[route->state]);
	}
	if (request->is_json)
		fputs("]\n", out);
	else if (core->routes.count == 0)
		fputs(SAY("This server takes mail for no friend's domain.\n",
		              "Este servidor no recibe correo para el dominio de ningún amigo.\n"),
		        out);
	return true;
}

/* This node's own mail, as a relay has told it: DOMAIN COUNT KIB OLDEST_S WORDS. */
static void put_kept(const struct agent *agent, const struct relay_report *report, FILE *out)
{
	const struct member *relay = members_find(&agent->core->members, report->relay);
	struct lines lines =
	        lines_of(text_bytes(relay != NULL && report->waiting != NULL ? report->waiting : ""));
	struct line line;

	while (lines_next(&lines, &line)) {
		char reason[REASON_SIZE];

		if (line.count < 4 || field_is(line.fields[1], "0"))
			continue;
		sanitize_text(line_rest(&line, 4), reason);
		fprintf(out, SAY("Yours: %.*s for %.*s at %s. %s\n", "Tuyos: %.*s para %.*s en %s. %s\n"),
		        (int)line.fields[1].length, (const char *)line.fields[1].data,
		        (int)line.fields[0].length, (const char *)line.fields[0].data,
		        member_display_name(&agent->core->ctx, relay).text, reason);
	}
}

bool report_queue(struct agent *agent, const struct request *request, FILE *out)
{
	const struct core *core = agent->core;

	if (request->is_json)
		fputs("[", out);
	for (unsigned i = 0; i < core->queue.count; i++) {
		const struct queue_stats *waiting = &core->queue.list[i];

		if (request->is_json) {
			fprintf(out, "%s{\"domain\":\"%s\",\"count\":%llu,", i > 0 ? "," : "",
			        waiting->domain, (unsigned long long)waiting->count);
			put_json(out, "\"words\":", waiting->reason);
			fputs("}", out);
		} else {
			fprintf(out, SAY("Here: %llu for %s. %s\n", "Aquí: %llu para %s. %s\n"),
			        (unsigned long long)waiting->count, waiting->domain, waiting->reason);
		}
	}
	for (unsigned i = 0; i < core->relay_status.report_count && !request->is_json; i++)
		put_kept(agent, &core->relay_status.reports[i], out);
	if (request->is_json)
		fputs("]\n", out);
	else if (core->queue.count == 0)
		fputs(SAY("No friend's mail waits here.\n", "Aquí no espera correo de ningún amigo.\n"), out);
	return true;
}

bool report_metrics(struct agent *agent, const struct request *request, FILE *out)
{
	const struct core *core = agent->core;
	unsigned whole = 0;

	(void)request;
	for (unsigned i = 0; i < core->path_checks.count; i++)
		whole += path_check_failed_stage(&core->path_checks.list[i]) == STAGES;
	fprintf(out, "meshd_up{net=\"%s\"} 1\n", agent->paths.net);
	fprintf(out, "meshd_connected{net=\"%s\"} %u\n", agent->paths.net, count_connected(core));
	fprintf(out, "meshd_members{net=\"%s\"} %u\n", agent->paths.net, core->members.count);
	fprintf(out, "meshd_own_domains{net=\"%s\"} %u\n", agent->paths.net, core->path_checks.count);
	fprintf(out, "meshd_own_domains_arriving{net=\"%s\"} %u\n", agent->paths.net, whole);
	fprintf(out, "meshd_relayed_domains{net=\"%s\"} %u\n", agent->paths.net, core->routes.count);
	fprintf(out, "meshd_waiting_letters{net=\"%s\"} %u\n", agent->paths.net, count_waiting(core));
	for (unsigned i = 0; i < core->path_checks.count; i++) {
		const struct path_check *path_check = &core->path_checks.list[i];

		fprintf(out, "meshd_broken_link{net=\"%s\",domain=\"%s\"} %d\n", agent->paths.net,
		        path_check->domain,
		        path_check_failed_stage(path_check) == STAGES
		                ? 0
		                : (int)path_check_failed_stage(path_check) + 1);
	}
	return true;
}
