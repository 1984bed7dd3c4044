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
	const char *name = agent->core->node.settings->name;
	int room = WIDTH - 14 - width_of(headline, strlen(headline)) - (int)strlen(name);

	fprintf(out, SAY("%s%*s%s in %s\n", "%s%*s%s en %s\n"), headline, room > 0 ? room : 2, "", name, agent->paths.net);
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
static void put_cure(FILE *out, int column, const char *cure)
{
	const char *title = SAY("To do: ", "Por hacer: ");

	for (const char *at = cure; *at != '\0';) {
		size_t length = strcspn(at, "\n");

		fprintf(out, "%*s%*s%.*s\n", column, "", (int)strlen(title), at == cure ? title : "", (int)length, at);
		at += length + (at[length] == '\n');
	}
}

/* Relays that take this node's mail now, as strangers find them. */
static void put_relays(const struct agent *agent, FILE *out)
{
	const struct core *core = agent->core;
	const struct zone_view view = core_zone_view(core);
	struct candidate candidates[CARD_CHOSEN_MAX];
	const struct member *relays[CARD_CHOSEN_MAX];
	unsigned count = zone_relays(&core->node, &view, core->members.self, candidates, relays), shown = 0;

	for (unsigned i = 0; i < count; i++) {
		if (candidates[i].stands)
			fprintf(out, "%s%s", shown++ > 0 ? ", " : "", member_word(&core->node, relays[i]).text);
	}
	if (shown == 0)
		fputs(SAY("nobody", "nadie"), out);
}

/* Where the domain's mail goes before it goes to friends: often this is the old MX. "": nowhere. */
static const char *first_hosts(const struct agent *agent, const struct chain *chain)
{
	const struct look *look = looks_find(&agent->core->looks, chain->domain);

	return look != NULL ? look->first : "";
}

/* Domains whose chain is broken at the same place and in the same way are told once. */
static bool is_same(const struct agent *agent, const struct chain *a, const struct chain *b)
{
	enum link_name link = chain_broken(a);

	return chain_broken(b) == link && (link == CHAIN_LINKS ? strcmp(first_hosts(agent, a), first_hosts(agent, b)) == 0
	                                                       : a->links[link].trouble == b->links[link].trouble);
}

static void put_names(const struct agent *agent, unsigned from, FILE *out)
{
	const struct chains *chains = &agent->core->chains;
	unsigned count = 0;

	for (unsigned i = from; i < chains->count; i++) {
		if (!is_same(agent, &chains->list[from], &chains->list[i]))
			continue;
		if (count < NAMES_SHOWN)
			fprintf(out, "%s%s", count > 0 ? ", " : "", chains->list[i].domain);
		count++;
	}
	if (count > NAMES_SHOWN)
		fprintf(out, SAY(", and %u more", " y %u más"), count - NAMES_SHOWN);
	fputc('\n', out);
}

static void put_group(const struct agent *agent, unsigned from, FILE *out)
{
	const struct chains *chains = &agent->core->chains;
	const struct chain *chain = &chains->list[from];
	enum link_name broken = chain_broken(chain);
	struct trouble_text text;

	put_names(agent, from, out);
	if (broken == CHAIN_LINKS) {
		const char *first = first_hosts(agent, chain);

		fputs("  Internet -> ", out);
		put_relays(agent, out);
		fputs(SAY(" -> your mailboxes\n", " -> tus buzones\n"), out);
		if (first[0] != '\0')
			fprintf(out, SAY("  Mail takes this way only while %s doesn't answer.\n  That name stands first in the MX. Is it the old MX? You can delete it when\n  meshctl doctor finds nothing wrong.\n",
			                     "  El correo toma este camino solo mientras no responde %s.\n  Ese nombre está primero en el MX. ¿Es el MX viejo? Puedes borrarlo cuando\n  meshctl doctor no encuentre nada mal.\n"), first);
		return;
	}
	for (unsigned link = 0; link < broken; link++)
		fprintf(out, SAY("  %u done  %s\n", "  %u listo %s\n"), link + 1, link_good((enum link_name)link));
	trouble_tell(agent, chain, broken, &text);
	fprintf(out, SAY("  %u now   ", "  %u ahora "), broken + 1);
	put_sentence(out, 10, text.sentence);
	put_cure(out, 10, text.cure);
	if (broken == CHAIN_MX && chains->count > 1)
		fputs(SAY("          Each of your domains has an MX of its own.\n", "          Cada uno de tus dominios tiene su propio MX.\n"), out);
	if (broken < CHAIN_MX && chain->links[CHAIN_MX].trouble != TROUBLE_NONE)
		fputs(SAY("  After that you change the MX in DNS. This screen will say how.\n",
		              "  Después cambias el MX en el DNS. Esta pantalla te dirá cómo.\n"), out);
}

/* What this node does for others. */
static void put_service(const struct agent *agent, FILE *out)
{
	const struct core *core = agent->core;
	const struct settings *settings = core->node.settings;
	unsigned shown = 0;

	for (unsigned i = 0; i < core->rows.serves_count && settings->relay; i++) {
		const struct member *member = members_find16(&core->members, core->rows.serves[i]);

		if (member == NULL || member->card.domains.length == 0 || settings_denied(settings, member->key) != NULL)
			continue;
		if (shown < NAMES_SHOWN)
			fprintf(out, "%s%s", shown > 0 ? ", " : SAY("You relay for ", "Haces de relay para "), member_word(&core->node, member).text);
		shown++;
	}
	if (shown > NAMES_SHOWN)
		fprintf(out, SAY(", and %u more", " y %u más"), shown - NAMES_SHOWN);
	if (shown > 0)
		fprintf(out, SAY(". Letters that wait here: %u\n", ". Mensajes que esperan aquí: %u\n"), count_waiting(core));
	else if (settings->relay)
		fputs(SAY("You offer to relay. Nobody needs it yet.\n", "Ofreces hacer de relay. Nadie lo necesita todavía.\n"), out);
	if (settings->publish && core->zone.words[0] == '\0' && core->zone.is_ready)
		fprintf(out, SAY("You publish %s, the zone of your community.\n", "Publicas %s, la zona de tu comunidad.\n"), settings->pools[0].text);
}

static void put_status_json(const struct agent *agent, FILE *out, const char *headline, const struct remark *remarks,
        unsigned remark_count)
{
	const struct core *core = agent->core;

	put_json(out, "{\"name\":", core->node.settings->name);
	fprintf(out, ",\"net\":\"%s\",", agent->paths.net);
	put_json(out, "\"headline\":", headline);
	fprintf(out, ",\"connected\":%u,\"mx\":\"%s\",\"domains\":[", count_connected(core), own_mx(agent).text);
	for (unsigned i = 0; i < core->chains.count; i++) {
		const struct chain *chain = &core->chains.list[i];
		enum link_name broken = chain_broken(chain);
		struct trouble_text text = {.headline = ""};

		if (broken < CHAIN_LINKS)
			trouble_tell(agent, chain, broken, &text);
		fprintf(out, "%s{\"domain\":\"%s\",\"broken\":%d,\"trouble\":%d,", i > 0 ? "," : "", chain->domain,
		        broken < CHAIN_LINKS ? (int)broken + 1 : 0, broken < CHAIN_LINKS ? (int)chain->links[broken].trouble : 0);
		put_json(out, "\"text\":", text.sentence);
		put_json(out, ",\"cure\":", text.cure);
		fputc('}', out);
	}
	fprintf(out, "],\"serves\":%u,\"rows\":%u,\"waiting\":%u,\"remarks\":[", core->rows.serves_count, core->rows.count,
	        count_waiting(core));
	for (unsigned i = 0; i < remark_count; i++) {
		put_json(out, i > 0 ? ",{\"text\":" : "{\"text\":", remarks[i].text);
		put_json(out, ",\"cure\":", remarks[i].cure);
		fprintf(out, ",\"outside\":%s}", remarks[i].is_outside ? "true" : "false");
	}
	fputs("]}\n", out);
}

/* Of several broken chains the one that is broken last: its mail is already on this way. */
static void find_headline(const struct agent *agent, const struct remark *remarks, unsigned remark_count, char *out, size_t size)
{
	const struct chains *chains = &agent->core->chains;
	const struct settings *settings = agent->core->node.settings;
	const struct chain *worst = NULL;
	struct trouble_text text;
	bool has_task = false;

	for (unsigned i = 0; i < remark_count; i++)
		has_task |= remarks[i].cure[0] != '\0';
	for (unsigned i = 0; i < chains->count; i++) {
		const struct chain *chain = &chains->list[i];

		if (chain_broken(chain) < CHAIN_LINKS && (worst == NULL || chain_broken(chain) > chain_broken(worst)))
			worst = chain;
	}
	if (worst != NULL) {
		trouble_tell(agent, worst, chain_broken(worst), &text);
		snprintf(out, size, "%s", text.headline);
	} else if (clients_open(&agent->core->clients, &agent->core->members) != NULL) {
		snprintf(out, size, "%s", SAY("YOUR MAIL SERVER RELAYS FOR THE WHOLE WORLD", "TU SERVIDOR REENVÍA CORREO DE CUALQUIERA"));
	} else if (agent->core->server.is_known && !agent->core->server.is_up && settings->relay && agent->has_vpn) {
		snprintf(out, size, "%s", SAY("YOUR MAIL SERVER DOESN'T ANSWER", "TU SERVIDOR DE CORREO NO RESPONDE"));
	} else if (chains->count > 0) {
		snprintf(out, size, "%s", SAY("MAIL ARRIVES", "EL CORREO LLEGA"));
	} else if (has_task && agent->core->rows.count + settings->publish > 0) {
		snprintf(out, size, "%s", SAY("THIS SERVER NEEDS YOU", "ESTE SERVIDOR TE NECESITA"));
	} else {
		snprintf(out, size, "%s", settings->relay && agent->core->rows.count > 0 ? SAY("YOU RELAY FOR FRIENDS", "HACES DE RELAY PARA TUS AMIGOS")
		                          : settings->publish                            ? SAY("YOU PUBLISH THE ZONE", "PUBLICAS LA ZONA")
		                                                                         : SAY("NOT SET UP YET", "TODAVÍA SIN PREPARAR"));
	}
}

bool report_status(struct agent *agent, const struct request *request, FILE *out)
{
	const struct chains *chains = &agent->core->chains;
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
	for (unsigned i = 0; i < chains->count; i++) {
		bool is_first = true;

		for (unsigned k = 0; k < i; k++)
			is_first &= !is_same(agent, &chains->list[k], &chains->list[i]);
		if (is_first)
			put_group(agent, i, out);
		is_well &= chain_broken(&chains->list[i]) == CHAIN_LINKS;
	}
	put_service(agent, out);
	for (unsigned i = 0; i < count; i++) {
		put_sentence(out, 0, remarks[i].text);
		put_cure(out, 2, remarks[i].cure);
	}
	if (is_well)
		fputs(SAY("To do: nothing\n", "Por hacer: nada\n"), out);
	return true;
}

/* --- why ------------------------------------------------------------------------------------------------- */

static const struct sentence takes_texts[TAKES_ANSWERS] = {
        [TAKES_MAIL] = {"its mail is taken here", "aquí se recibe su correo"},
        [TAKES_NOT_LOOKED] = {"its name servers haven't answered yet", "sus servidores de nombres todavía no respondieron"},
        [TAKES_NOT_NAMED] = {"its MX doesn't name its member", "su MX no nombra a su miembro"},
        [TAKES_OTHER] = {"its MX names another member", "su MX nombra a otro miembro"},
        [TAKES_LOCAL] = {"this mail server has mailboxes, an alias or a transport entry for one of the member's domains",
                "este servidor tiene buzones, un alias o una entrada de transporte para uno de los dominios del miembro"},
        [TAKES_FULL] = {"too much of its mail waits already", "ya espera demasiado correo suyo"},
        [TAKES_HOME] = {"its member doesn't say where its mailboxes are", "su miembro no dice dónde están sus buzones"},
};

static bool put_relayed(struct agent *agent, const char *domain, FILE *out)
{
	static const char *const english[ROW_STATES] = {"mail is taken and handed on", "mail is taken and kept, since the home is away", "so much waits that no more is taken",
	        "no new mail is taken; what waits is handed on", "what waits is kept here", "it leaves the tables"};
	static const char *const spanish[ROW_STATES] = {"el correo se recibe y se entrega", "el correo se recibe y se guarda, porque la casa no está", "espera tanto que no se recibe más",
	        "no se recibe correo nuevo; lo que espera se entrega", "lo que espera se guarda aquí", "sale de las tablas"};
	const struct core *core = agent->core;
	const struct row *row = rows_find(&core->rows, domain);
	const struct look *look = looks_find(&core->looks, domain);
	bool is_known = row != NULL;

	for (unsigned i = 0; i < core->members.count; i++) {
		const struct member *member = core->members.list[i];
		enum takes takes, all;

		if (!member->counts || member->card.key == NULL || !domains_have(member->card.domains, domain))
			continue;
		is_known = true;
		takes = all = rows_judge_member(&core->node, &core->server, member);
		if (takes == TAKES_MAIL)
			takes = rows_judge(&core->node, look, member, domain);
		fprintf(out, SAY("%s says that %s is hers: %s\n", "%s dice que %s es suyo: %s\n"),
		        member_word(&core->node, member).text, domain,
		        all == TAKES_NOT_NAMED ? SAY("this server isn't one of her relays", "este servidor no es uno de sus relays")
		                               : SAY(takes_texts[takes].english, takes_texts[takes].spanish));
		for (struct bytes domains = member->card.domains, name; takes == TAKES_LOCAL && domains_next(&domains, &name);) {
			char text[DOMAIN_LENGTH_MAX + 1] = "", cure[3 * DOMAIN_LENGTH_MAX];

			memcpy(text, name.data, name.length);
			if (!server_has(&core->server, text) && !settings_claims(core->node.settings, text))
				continue;
			snprintf(cure, sizeof cure, SAY("take %s out of the settings of your mail server. To find it, type: grep -rIl %s /etc",
			                                    "saca %s de la configuración de tu servidor de correo. Para encontrarlo, escribe: grep -rIl %s /etc"), text, text);
			put_cure(out, 2, cure);
		}
	}
	if (look != NULL && look->words[0] != '\0')
		fprintf(out, SAY("Its MX, as its name servers say: %s\n", "Su MX, según sus servidores de nombres: %s\n"), look->words);
	if (look != NULL && look->fault[0] != '\0')
		fprintf(out, SAY("The last look at its MX has failed: %s\n", "La última consulta de su MX falló: %s\n"), look->fault);
	if (row != NULL)
		fprintf(out, SAY("Here: %s\n", "Aquí: %s\n"), SAY(english[row->state], spanish[row->state]));
	return is_known;
}

bool report_why(struct agent *agent, const struct request *request, FILE *out)
{
	const struct chains *chains = &agent->core->chains;

	if (request->count < 2) {
		fputs(SAY("Of which domain? meshctl why DOMAIN\n", "¿De qué dominio? meshctl why DOMINIO\n"), out);
		return false;
	}
	for (unsigned i = 0; i < chains->count; i++) {
		const struct chain *chain = &chains->list[i];

		if (strcmp(chain->domain, request->words[1]) != 0)
			continue;
		for (unsigned link = 0; link < CHAIN_LINKS; link++) {
			struct trouble_text text;

			if (link != chain_broken(chain)) {
				fprintf(out, "%s %s\n", chain->links[link].trouble == TROUBLE_NONE ? SAY("good   ", "bien   ") : SAY("later  ", "después"),
				        link_good((enum link_name)link));
				continue;
			}
			trouble_tell(agent, chain, (enum link_name)link, &text);
			/* Without a cure it is still being found out. */
			fputs(text.cure[0] == '\0' ? SAY("wait    ", "espera  ") : SAY("now     ", "ahora   "), out);
			put_sentence(out, 8, text.sentence);
			fprintf(out, SAY("        This was first seen %s.\n", "        Se vio por primera vez %s.\n"),
			        ago(agent, chain->links[link].since_ms).text);
			put_cure(out, 8, text.cure);
		}
		return true;
	}
	if (put_relayed(agent, request->words[1], out))
		return true;
	fprintf(out, SAY("No member claims %s. Is it yours? Then type: meshctl claim %s\n", "Ningún miembro dice que %s es suyo. ¿Es tuyo? Entonces escribe: meshctl claim %s\n"),
	        request->words[1], request->words[1]);
	return false;
}

/* Once everything was looked at; control.c waits for that. */
bool report_check(struct agent *agent, const struct request *request, FILE *out)
{
	return request->count > 1 ? report_why(agent, request, out) : report_status(agent, request, out);
}
