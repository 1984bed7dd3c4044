/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * `status`: the first link that is broken, for each domain, and what to do. `why`: all links of one domain.
 */
#include "agent/report/report.h"

#include <string.h>

#include "agent/report/remarks.h"
#include "agent/report/sentence.h"
#include "proto/util/say.h"

enum { WIDTH = 78, NAMES_SHOWN = 6 };

/* Columns on the screen: of UTF-8 each first byte counts. */
static int width_of(const char *text, size_t length)
{
	int width = 0;

	for (size_t i = 0; i < length; i++)
		width += ((unsigned char)text[i] & 0xc0) != 0x80;
	return width;
}

static void put_head(const struct agent *agent, FILE *out, const char *headline)
{
	const char *name = agent->core->ctx.settings->name;
	int room = WIDTH - 14 - width_of(headline, strlen(headline)) - (int)strlen(name);

	fprintf(out, SAY("%s%*s%s in %s\n", "%s%*s%s en %s\n"), headline, room > 0 ? room : 2, "", name,
	        agent->paths.net);
}

/* A sentence from this column on, where its next lines begin, too. */
static void put_sentence(FILE *out, int column, const char *text)
{
	int at = column;

	while (*text != '\0') {
		size_t length = strcspn(text, " ");
		int width = width_of(text, length);

		if (at > column && at + 1 + width > WIDTH) {
			fprintf(out, "\n%*s", column, "");
			at = column;
		} else if (at > column) {
			fputc(' ', out);
			at++;
		}
		fwrite(text, 1, length, out);
		at += width;
		text += length + (text[length] == ' ');
	}
	fputc('\n', out);
}

/* What is to be typed stays in one line each. */
static void print_remedy(FILE *out, int column, const char *remedy)
{
	const char *title = SAY("To do: ", "Por hacer: ");

	for (const char *at = remedy; *at != '\0';) {
		size_t length = strcspn(at, "\n");

		fprintf(out, "%*s%*s%.*s\n", column, "", (int)strlen(title), at == remedy ? title : "",
		        (int)length, at);
		at += length + (at[length] == '\n');
	}
}

/* Relays that take this node's mail now, as strangers find them. */
static void put_relays(const struct agent *agent, FILE *out)
{
	const struct core *core = agent->core;
	const struct zone_view view = core_zone_view(core);
	struct candidate candidates[CARD_SELECTED_MAX];
	const struct member *relays[CARD_SELECTED_MAX];
	unsigned count = zone_relays(&core->ctx, &view, core->members.self, candidates, relays), shown = 0;

	for (unsigned i = 0; i < count; i++) {
		if (candidates[i].is_published)
			fprintf(out, "%s%s", shown++ > 0 ? ", " : "",
			        member_display_name(&core->ctx, relays[i]).text);
	}
	if (shown == 0)
		fputs(SAY("nobody", "nadie"), out);
}

/* Where the domain's mail goes before it goes to friends: often this is the old MX. "": nowhere. */
static const char *first_hosts(const struct agent *agent, const struct path_check *path_check)
{
	const struct mx_status *mx_status = mx_monitor_get(&agent->core->mx_monitor, path_check->domain);

	return mx_status != NULL ? mx_status->first : "";
}

/* Domains whose chain is broken at the same place and in the same way are told once. */
static bool is_same(const struct agent *agent, const struct path_check *a, const struct path_check *b)
{
	enum stage link = path_check_failed_stage(a);

	return path_check_failed_stage(b) == link &&
	       (link == STAGES ? strcmp(first_hosts(agent, a), first_hosts(agent, b)) == 0
	                       : a->links[link].diagnosis == b->links[link].diagnosis);
}

static void put_names(const struct agent *agent, unsigned from, FILE *out)
{
	const struct path_checks *path_checks = &agent->core->path_checks;
	unsigned count = 0;

	for (unsigned i = from; i < path_checks->count; i++) {
		if (!is_same(agent, &path_checks->list[from], &path_checks->list[i]))
			continue;
		if (count < NAMES_SHOWN)
			fprintf(out, "%s%s", count > 0 ? ", " : "", path_checks->list[i].domain);
		count++;
	}
	if (count > NAMES_SHOWN)
		fprintf(out, SAY(", and %u more", " y %u más"), count - NAMES_SHOWN);
	fputc('\n', out);
}

static void put_group(const struct agent *agent, unsigned from, FILE *out)
{
	const struct path_checks *path_checks = &agent->core->path_checks;
	const struct path_check *path_check = &path_checks->list[from];
	enum stage broken = path_check_failed_stage(path_check);
	struct trouble_text text;

	put_names(agent, from, out);
	if (broken == STAGES) {
		const char *first = first_hosts(agent, path_check);

		fputs("  Internet -> ", out);
		put_relays(agent, out);
		fputs(SAY(" -> your mailboxes\n", " -> tus buzones\n"), out);
		if (first[0] != '\0')
			fprintf(out,
			        SAY("  Mail takes this way only while %s doesn't answer.\n  That name stands "
			            "first in the MX. Is it the old MX? You can delete it when\n  meshctl "
			            "doctor finds nothing wrong.\n",
			                "  El correo toma este camino solo mientras no responde %s.\n  Ese "
			                "nombre está primero en el MX. ¿Es el MX viejo? Puedes borrarlo "
			                "cuando\n  meshctl doctor no encuentre nada mal.\n"),
			        first);
		return;
	}
	for (unsigned link = 0; link < broken; link++)
		fprintf(out, SAY("  %u done  %s\n", "  %u listo %s\n"), link + 1,
		        link_good((enum stage)link));
	trouble_tell(agent, path_check, broken, &text);
	fprintf(out, SAY("  %u now   ", "  %u ahora "), broken + 1);
	put_sentence(out, 10, text.sentence);
	print_remedy(out, 10, text.remedy);
	if (broken == STAGE_MX && path_checks->count > 1)
		fputs(SAY("          Each of your domains has an MX of its own.\n",
		              "          Cada uno de tus dominios tiene su propio MX.\n"),
		        out);
	if (broken < STAGE_MX && path_check->links[STAGE_MX].diagnosis != DIAGNOSIS_OK)
		fputs(SAY("  After that you change the MX in DNS. This screen will say how.\n",
		              "  Después cambias el MX en el DNS. Esta pantalla te dirá cómo.\n"),
		        out);
}

/* What this node does for others. */
static void put_service(const struct agent *agent, FILE *out)
{
	const struct core *core = agent->core;
	const struct settings *settings = core->ctx.settings;
	unsigned shown = 0;

	for (unsigned i = 0; i < core->routes.serves_count && settings->relay; i++) {
		const struct member *member = members_find16(&core->members, core->routes.serves[i]);

		if (member == NULL || member->card.domains.length == 0 ||
		        settings_denied(settings, member->key) != NULL)
			continue;
		if (shown < NAMES_SHOWN)
			fprintf(out, "%s%s", shown > 0 ? ", " : SAY("You relay for ", "Haces de relay para "),
			        member_display_name(&core->ctx, member).text);
		shown++;
	}
	if (shown > NAMES_SHOWN)
		fprintf(out, SAY(", and %u more", " y %u más"), shown - NAMES_SHOWN);
	if (shown > 0)
		fprintf(out, SAY(". Letters that wait here: %u\n", ". Mensajes que esperan aquí: %u\n"),
		        count_waiting(core));
	else if (settings->relay)
		fputs(SAY("You offer to relay. Nobody needs it yet.\n",
		              "Ofreces hacer de relay. Nadie lo necesita todavía.\n"),
		        out);
	if (settings->publish && core->zone.reason[0] == '\0' && core->zone.is_ready)
		fprintf(out,
		        SAY("You publish %s, the zone of your community.\n",
		                "Publicas %s, la zona de tu comunidad.\n"),
		        settings->pools[0].text);
}

static void put_status_json(const struct agent *agent, FILE *out, const char *headline,
        const struct remark *remarks, unsigned remark_count)
{
	const struct core *core = agent->core;

	put_json(out, "{\"name\":", core->ctx.settings->name);
	fprintf(out, ",\"net\":\"%s\",", agent->paths.net);
	put_json(out, "\"headline\":", headline);
	fprintf(out, ",\"connected\":%u,\"mx\":\"%s\",\"domains\":[", count_connected(core),
	        own_mx(agent).text);
	for (unsigned i = 0; i < core->path_checks.count; i++) {
		const struct path_check *path_check = &core->path_checks.list[i];
		enum stage broken = path_check_failed_stage(path_check);
		struct trouble_text text = {.headline = ""};

		if (broken < STAGES)
			trouble_tell(agent, path_check, broken, &text);
		fprintf(out, "%s{\"domain\":\"%s\",\"broken\":%d,\"trouble\":%d,", i > 0 ? "," : "",
		        path_check->domain, broken < STAGES ? (int)broken + 1 : 0,
		        broken < STAGES ? (int)path_check->links[broken].diagnosis : 0);
		put_json(out, "\"text\":", text.sentence);
		put_json(out, ",\"cure\":", text.remedy);
		fputc('}', out);
	}
	fprintf(out, "],\"serves\":%u,\"rows\":%u,\"waiting\":%u,\"remarks\":[", core->routes.serves_count,
	        core->routes.count, count_waiting(core));
	for (unsigned i = 0; i < remark_count; i++) {
		put_json(out, i > 0 ? ",{\"text\":" : "{\"text\":", remarks[i].text);
		put_json(out, ",\"cure\":", remarks[i].remedy);
		fprintf(out, ",\"outside\":%s}", remarks[i].is_outside ? "true" : "false");
	}
	fputs("]}\n", out);
}

/* Of several broken chains the one that is broken last: its mail is already on this way. */
static void find_headline(const struct agent *agent, const struct remark *remarks, unsigned remark_count,
        char *out, size_t size)
{
	const struct path_checks *path_checks = &agent->core->path_checks;
	const struct settings *settings = agent->core->ctx.settings;
	const struct path_check *worst = NULL;
	struct trouble_text text;
	bool has_task = false;

	for (unsigned i = 0; i < remark_count; i++)
		has_task |= remarks[i].remedy[0] != '\0';
	for (unsigned i = 0; i < path_checks->count; i++) {
		const struct path_check *path_check = &path_checks->list[i];

		if (path_check_failed_stage(path_check) < STAGES &&
		        (worst == NULL ||
		                path_check_failed_stage(path_check) > path_check_failed_stage(worst)))
			worst = path_check;
	}
	if (worst != NULL) {
		trouble_tell(agent, worst, path_check_failed_stage(worst), &text);
		snprintf(out, size, "%s", text.headline);
	} else if (relay_status_open_relay(&agent->core->relay_status, &agent->core->members) != NULL) {
		snprintf(out, size, "%s",
		        SAY("YOUR MAIL SERVER RELAYS FOR THE WHOLE WORLD",
		                "TU SERVIDOR REENVÍA CORREO DE CUALQUIERA"));
	} else if (agent->core->mta.is_known && !agent->core->mta.is_up && settings->relay &&
	           agent->has_vpn) {
		snprintf(out, size, "%s",
		        SAY("YOUR MAIL SERVER DOESN'T ANSWER", "TU SERVIDOR DE CORREO NO RESPONDE"));
	} else if (path_checks->count > 0) {
		snprintf(out, size, "%s", SAY("MAIL ARRIVES", "EL CORREO LLEGA"));
	} else if (has_task && agent->core->routes.count + settings->publish > 0) {
		snprintf(out, size, "%s", SAY("THIS SERVER NEEDS YOU", "ESTE SERVIDOR TE NECESITA"));
	} else {
		snprintf(out, size, "%s",
		        settings->relay && agent->core->routes.count > 0
		                ? SAY("YOU RELAY FOR FRIENDS", "HACES DE RELAY PARA TUS AMIGOS")
		        : settings->publish ? SAY("YOU PUBLISH THE ZONE", "PUBLICAS LA ZONA")
		                            : SAY("NOT SET UP YET", "TODAVÍA SIN PREPARAR"));
	}
}

bool report_status(struct agent *agent, const struct request *request, FILE *out)
{
	const struct path_checks *path_checks = &agent->core->path_checks;
	struct remark remarks[16] = {{.is_outside = false}};
	unsigned count = remarks_collect(agent, remarks, sizeof remarks / sizeof *remarks);
	char headline[160];
	bool is_well = count == 0;

	find_headline(agent, remarks, count, headline, sizeof headline);
	if (request->is_json) {
		put_status_json(agent, out, headline, remarks, count);
		return true;
	}
	put_head(agent, out, headline);
	for (unsigned i = 0; i < path_checks->count; i++) {
		bool is_first = true;

		for (unsigned k = 0; k < i; k++)
			is_first &= !is_same(agent, &path_checks->list[k], &path_checks->list[i]);
		if (is_first)
			put_group(agent, i, out);
		is_well &= path_check_failed_stage(&path_checks->list[i]) == STAGES;
	}
	put_service(agent, out);
	for (unsigned i = 0; i < count; i++) {
		put_sentence(out, 0, remarks[i].text);
		print_remedy(out, 2, remarks[i].remedy);
	}
	if (is_well)
		fputs(SAY("To do: nothing\n", "Por hacer: nada\n"), out);
	return true;
}

/* --- why -------------------------------------------------------------------------------------------------
 */

static const struct sentence takes_texts[ACCEPT_STATUSES] = {
        [ACCEPT_OK] = {"its mail is taken here", "aquí se recibe su correo"},
        [ACCEPT_MX_UNKNOWN] = {"its name servers haven't answered yet",
                "sus servidores de nombres todavía no respondieron"},
        [ACCEPT_MX_ELSEWHERE] = {"its MX doesn't name its member", "su MX no nombra a su miembro"},
        [ACCEPT_MX_OTHER_MEMBER] = {"its MX names another member", "su MX nombra a otro miembro"},
        [ACCEPT_LOCAL_DOMAIN] = {"this mail server has mailboxes, an alias or a transport entry for one of "
                                 "the member's domains",
                "este servidor tiene buzones, un alias o una entrada de transporte para uno de los dominios "
                "del miembro"},
        [ACCEPT_OVER_QUOTA] = {"too much of its mail waits already", "ya espera demasiado correo suyo"},
        [ACCEPT_NO_HOME] = {"its member doesn't say where its mailboxes are",
                "su miembro no dice dónde están sus buzones"},
};

static bool put_relayed(struct agent *agent, const char *domain, FILE *out)
{
	static const char *const english[ROUTE_STATES] = {"mail is taken and handed on",
	        "mail is taken and kept, since the home is away", "so much waits that no more is taken",
	        "no new mail is taken; what waits is handed on", "what waits is kept here",
	        "it leaves the tables"};
	static const char *const spanish[ROUTE_STATES] = {"el correo se recibe y se entrega",
	        "el correo se recibe y se guarda, porque la casa no está",
	        "espera tanto que no se recibe más", "no se recibe correo nuevo; lo que espera se entrega",
	        "lo que espera se guarda aquí", "sale de las tablas"};
	const struct core *core = agent->core;
	const struct route *route = routes_find(&core->routes, domain);
	const struct mx_status *mx_status = mx_monitor_get(&core->mx_monitor, domain);
	bool is_known = route != NULL;

	for (unsigned i = 0; i < core->members.count; i++) {
		const struct member *member = core->members.list[i];
		enum accept_status accept_status, all;

		if (!member->is_member || member->card.key == NULL ||
		        !domains_contain(member->card.domains, domain))
			continue;
		is_known = true;
		accept_status = all = route_policy_check_member(&core->ctx, &core->mta, member);
		if (accept_status == ACCEPT_OK)
			accept_status = route_policy_check_domain(&core->ctx, mx_status, member, domain);
		fprintf(out, SAY("%s says that %s is hers: %s\n", "%s dice que %s es suyo: %s\n"),
		        member_display_name(&core->ctx, member).text, domain,
		        all == ACCEPT_MX_ELSEWHERE ? SAY("this server isn't one of her relays",
		                                             "este servidor no es uno de sus relays")
		                                   : SAY(takes_texts[accept_status].english,
		                                             takes_texts[accept_status].spanish));
		for (struct bytes domains = member->card.domains, name;
		        accept_status == ACCEPT_LOCAL_DOMAIN && domains_next(&domains, &name);) {
			char text[DOMAIN_LENGTH_MAX + 1] = "", remedy[3 * DOMAIN_LENGTH_MAX];

			memcpy(text, name.data, name.length);
			if (!mta_has_domain(&core->mta, text) && !settings_claims(core->ctx.settings, text))
				continue;
			snprintf(remedy, sizeof remedy,
			        SAY("take %s out of the settings of your mail server. To find it, type: grep "
			            "-rIl %s /etc",
			                "saca %s de la configuración de tu servidor de correo. Para "
			                "encontrarlo, escribe: grep -rIl %s /etc"),
			        text, text);
			print_remedy(out, 2, remedy);
		}
	}
	if (mx_status != NULL && mx_status->reason[0] != '\0')
		fprintf(out,
		        SAY("Its MX, as its name servers say: %s\n",
		                "Su MX, según sus servidores de nombres: %s\n"),
		        mx_status->reason);
	if (mx_status != NULL && mx_status->fault[0] != '\0')
		fprintf(out,
		        SAY("The last look at its MX has failed: %s\n",
		                "La última consulta de su MX falló: %s\n"),
		        mx_status->fault);
	if (route != NULL)
		fprintf(out, SAY("Here: %s\n", "Aquí: %s\n"),
		        SAY(english[route->state], spanish[route->state]));
	return is_known;
}

bool report_why(struct agent *agent, const struct request *request, FILE *out)
{
	const struct path_checks *path_checks = &agent->core->path_checks;

	if (request->count < 2) {
		fputs(SAY("Of which domain? meshctl why DOMAIN\n", "¿De qué dominio? meshctl why DOMINIO\n"),
		        out);
		return false;
	}
	for (unsigned i = 0; i < path_checks->count; i++) {
		const struct path_check *path_check = &path_checks->list[i];

		if (strcmp(path_check->domain, request->words[1]) != 0)
			continue;
		for (unsigned link = 0; link < STAGES; link++) {
			struct trouble_text text;

			if (link != path_check_failed_stage(path_check)) {
				fprintf(out, "%s %s\n",
				        path_check->links[link].diagnosis == DIAGNOSIS_OK
				                ? SAY("good   ", "bien   ")
				                : SAY("later  ", "después"),
				        link_good((enum stage)link));
				continue;
			}
			trouble_tell(agent, path_check, (enum stage)link, &text);
			/* Without a cure it is still being found out. */
			fputs(text.remedy[0] == '\0' ? SAY("wait    ", "espera  ")
			                             : SAY("now     ", "ahora   "),
			        out);
			put_sentence(out, 8, text.sentence);
			fprintf(out,
			        SAY("        This was first seen %s.\n",
			                "        Se vio por primera vez %s.\n"),
			        ago(agent, path_check->links[link].since_ms).text);
			print_remedy(out, 8, text.remedy);
		}
		return true;
	}
	if (put_relayed(agent, request->words[1], out))
		return true;
	fprintf(out,
	        SAY("No member claims %s. Is it yours? Then type: meshctl claim %s\n",
	                "Ningún miembro dice que %s es suyo. ¿Es tuyo? Entonces escribe: meshctl claim %s\n"),
	        request->words[1], request->words[1]);
	return false;
}

/* Once everything was looked at; control.c waits for that. */
bool report_check(struct agent *agent, const struct request *request, FILE *out)
{
	return request->count > 1 ? report_why(agent, request, out) : report_status(agent, request, out);
}
