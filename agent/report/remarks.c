/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "agent/report/remarks.h"

#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "agent/net/xfr_server.h"
#include "agent/report/sentence.h"
#include "proto/util/say.h"

enum { STRANGER_MS = 3600000, OLD_MS = 180000, REFUSED_MS = 180000, DEAF_MS = 30000, CLOCK_S = 1800, BEACON_EACH_S = 7 };

/* --- the sentences --------------------------------------------------------------------------------------- */

enum remark_name {
	CLOCK_IS_WRONG, DOES_NOTHING_YET, ONLY_RELAYS, FILE_IS_WRONG, DOESNT_LISTEN, RESOLVER_IS_SILENT, ADDRESS_HAS_CHANGED,
	SERVER_IS_SILENT, ONLY_OBSERVES, DRAINS, TABLES_FAIL, ZONE_FAILS, NOT_REACHED_YET, STRANGERS_DONT_REACH, ZONE_ISNT_COPIED, ZONE_ISNT_NAMED, ONE_NAME_SERVER, OWN_NAME_SERVER_IS_SILENT,
	NAME_SERVER_IS_SILENT, NAME_SERVER_HAS_LEFT, NAME_SERVER_IS_OLD, PUBLISHER_IS_SILENT, FRIEND_HAS_LEFT, RELAY_REFUSES, LETTERS_ARE_REFUSED, LETTERS_ARE_HELD, KEEPS_MAIL, KEEPS_FOR_DENIED,
	STRANGER_KNOCKS, REMARKS
};

static const struct {
	struct sentence text, remedy;
} table[REMARKS] = {
        [DOES_NOTHING_YET] = {{"This server has no task yet. It can have one of these, or both.", "Todavía no elegiste qué hace este servidor. Puede hacer una de estas cosas, o las dos."},
                {"meshctl claim DOMAIN         if there are mailboxes here\n"
                 "meshctl setup relay | sh     if the Internet reaches port 25 here: it takes mail for friends",
                        "meshctl claim DOMINIO        si aquí hay buzones\n"
                        "meshctl setup relay | sh     si Internet llega a su puerto 25: recibe correo para tus amigos"}},
        [ONLY_RELAYS] = {{"No mail comes to this server by friends yet.", "Todavía no llega correo a este servidor por amigos."},
                {"meshctl claim DOMAIN    if there are mailboxes here", "meshctl claim DOMINIO    si aquí hay buzones"}},
        [FILE_IS_WRONG] = {{"meshd can't use a file. It goes on with what it had read before. {words}",
                                   "meshd no puede usar un archivo. Sigue con lo que había leído antes. {words}"},
                {"{ask}", "{ask}"}},
        [DOESNT_LISTEN] = {{"Friends don't reach meshd: {words}", "Los amigos no llegan a meshd: {words}"}, {"meshctl doctor", "meshctl doctor"}},
        [RESOLVER_IS_SILENT] = {{"This machine can't ask DNS. So your own letters can't leave.",
                                        "Esta máquina no puede preguntarle al DNS. Por eso tus propios mensajes no salen."},
                {"meshctl doctor", "meshctl doctor"}},
        [ADDRESS_HAS_CHANGED] = {{"The public address of this server has changed. It was {at}, and is {words} now. Until your DNS says so, others may refuse what you send.",
                                         "La dirección pública de este servidor cambió. Era {at}, y ahora es {words}. Hasta que tu DNS lo diga, otros pueden rechazar lo que envías."},
                {"1. In your DNS, write {words} wherever {at} stands, such as in A and SPF records.\n"
                 "2. Ask your provider for the same reverse name (PTR) as before.\n"
                 "3. If you use tinc, all your friends and you type: sed -i 's/\\b{at}\\b/{words}/' {domain}\n"
                 "4. Tell meshd the new address. Only you type: sed -i 's/\\b{at}\\b/{words}/' {port}",
                        "1. En tu DNS, escribe {words} donde dice {at}, por ejemplo en registros A y SPF.\n"
                        "2. Pídele a tu proveedor el mismo nombre inverso (PTR) que antes.\n"
                        "3. Si usas tinc, todos tus amigos y tú escriben: sed -i 's/\\b{at}\\b/{words}/' {domain}\n"
                        "4. Dile a meshd la dirección nueva. Solo tú escribes: sed -i 's/\\b{at}\\b/{words}/' {port}"}},
        [SERVER_IS_SILENT] = {{"Your mail server doesn't answer{why} Meanwhile friends' mail goes by others.",
                                      "Tu servidor de correo no responde{why} Mientras tanto, el correo de tus amigos va por otros."},
                {"meshctl doctor", "meshctl doctor"}},
        [ONLY_OBSERVES] = {{"meshd only observes. It writes nothing.", "meshd solo observa. No escribe nada."},
                {"write into meshd.conf: observe no", "escribe en meshd.conf: observe no"}},
        [DRAINS] = {{"This server takes no mail for friends now.", "Este servidor no recibe ahora correo para tus amigos."},
                {"meshctl drain off    if it is to take mail again", "meshctl drain off    si tiene que recibirlo de nuevo"}},
        [TABLES_FAIL] = {{"The mail server's tables can't be written: {words}",
                                 "No se pueden escribir las tablas del servidor de correo: {words}"},
                {"meshctl doctor", "meshctl doctor"}},
        [ZONE_FAILS] = {{"meshd can't change the zone, which stays as it was. Please report this: {words}",
                                "meshd no puede cambiar la zona, que queda como estaba. Por favor, avisa a quienes hacen meshd: {words}"},
                {"", ""}},
        [NOT_REACHED_YET] = {{"Friends test now whether the Internet reaches this server. This takes some minutes.",
                                     "Tus amigos prueban ahora si desde Internet se llega a este servidor. Tarda unos minutos."},
                {"", ""}},
        [STRANGERS_DONT_REACH] = {{"Nobody on the Internet reaches your mail server at {at}, port 25.",
                                          "Desde Internet no se llega a tu servidor de correo en {at}, puerto 25."},
                {"meshctl doctor", "meshctl doctor"}},
        [CLOCK_IS_WRONG] = {{"The clock of this machine says {at}. Your friends' clocks say {since}.",
                                    "El reloj de esta máquina dice {at}. Los relojes de tus amigos dicen {since}."},
                {"timedatectl set-ntp true\nIf that doesn't help, type: date -s '{since}'",
                        "timedatectl set-ntp true\nSi eso no ayuda, escribe: date -s '{since}'"}},
        [ZONE_ISNT_COPIED] = {{"Your name server doesn't copy {pool} from meshd.", "Tu servidor de nombres no copia {pool} de meshd."},
                {"meshctl doctor", "meshctl doctor"}},
        [ZONE_ISNT_NAMED] = {{"{pool} has no NS record for your name server yet.",
                                     "{pool} todavía no tiene un registro NS para tu servidor de nombres."},
                {"meshctl setup dns | sh", "meshctl setup dns | sh"}},
        [ONE_NAME_SERVER] = {{"{pool}, the zone of your community, has one name server only. If that stops, mail to all of you is late, and bounces after some days.",
                                     "{pool}, la zona de tu comunidad, tiene un solo servidor de nombres. Si se detiene, el correo de todos ustedes se "
                                     "atrasa, y después de unos días se devuelve."},
                {"ask {at} to type: meshctl setup dns | sh", "pídele a {at} que escriba: meshctl setup dns | sh"}},
        [OWN_NAME_SERVER_IS_SILENT] = {{"Your name server doesn't answer{why}", "Tu servidor de nombres no responde{why}"},
                {"meshctl doctor", "meshctl doctor"}},
        [NAME_SERVER_IS_SILENT] = {{"The name server {domain} doesn't answer{why}", "El servidor de nombres {domain} no responde{why}"},
                {"ask {at} to type: meshctl doctor\nIs that server gone for good? Then ask the friend who has the domain {ask} to delete this DNS record: {pool}. NS {domain}.",
                        "pídele a {at} que escriba: meshctl doctor\n¿Ese servidor ya no existe? Entonces pídele al amigo que tiene el dominio {ask} que borre este registro DNS: {pool}. NS {domain}."}},
        [NAME_SERVER_HAS_LEFT] = {{"The name server {domain} doesn't answer any more. It was run by {at}.", "El servidor de nombres {domain} ya no responde. Era de {at}."},
                {"ask the friend who has the domain {ask} to delete this DNS record: {pool}. NS {domain}.",
                        "pídele al amigo que tiene el dominio {ask} que borre este registro DNS: {pool}. NS {domain}."}},
        [NAME_SERVER_IS_OLD] = {{"The name server {domain} has an old copy of {pool}. This began {since}.",
                                        "El servidor de nombres {domain} tiene una copia vieja de {pool}. Empezó {since}."},
                {"ask who runs {domain} to let it copy the zone from the name server of {at} again",
                        "pídele a quien tiene {domain} que vuelva a copiar la zona del servidor de nombres de {at}"}},
        [PUBLISHER_IS_SILENT] = {{"The name server {domain} answers, but meshd of {at} is silent. So its copy of {pool} gets old. Mail can be late, or bounce.",
                                         "El servidor de nombres {domain} responde, pero meshd de {at} no. Por eso su copia de {pool} envejece. El correo puede atrasarse, o devolverse."},
                {"ask {at} to type: meshctl doctor", "pídele a {at} que escriba: meshctl doctor"}},
        [FRIEND_HAS_LEFT] = {{"{at} has left the community, and takes no more mail for you. You don't have to change your MX.",
                                     "{at} dejó la comunidad, y ya no recibe correo para ti. No hace falta cambiar tu MX."},
                {"meshctl deny {at}    to take {at} off your list of friends", "meshctl deny {at}    para sacar a {at} de tu lista de amigos"}},
        [RELAY_REFUSES] = {{"{at} takes none of your mail. Senders lose a try there. Its server said: \"{words}\"",
                                   "{at} no recibe tu correo. Los remitentes pierden un intento ahí. Su servidor dijo: \"{words}\""},
                {"ask {at} to type: meshctl doctor\nThen type: meshctl check\nIf nothing helps, type here: meshctl deny {domain}",
                        "pídele a {at} que escriba: meshctl doctor\nDespués escribe: meshctl check\nSi nada ayuda, escribe aquí: meshctl deny {domain}"}},
        [LETTERS_ARE_REFUSED] = {{"Letters for {domain} wait at {at}, and go back after 14 days. Your mail server said: \"{words}\"",
                                         "Mensajes para {domain} esperan en {at}, y se devuelven después de 14 días. Tu servidor de correo dijo: \"{words}\""},
                {"let your mail server take them. A filter may mark letters, but not refuse them.\nThen type: meshctl check",
                        "haz que tu servidor de correo los reciba. Un filtro puede marcar mensajes, pero no rechazarlos.\nDespués escribe: meshctl check"}},
        [LETTERS_ARE_HELD] = {{"Letters for {domain} are on hold at {at}. A filter does this there, or a person.",
                                      "Mensajes para {domain} están retenidos en {at}. Lo hace un filtro ahí, o una persona."},
                {"ask {at} to type: meshctl queue release {domain}", "pídele a {at} que escriba: meshctl queue release {domain}"}},
        [KEEPS_MAIL] = {{"The server of {at} takes no mail from here. This began {since}{why}",
                                "El servidor de {at} no recibe correo de aquí. Empezó {since}{why}"},
                {"", ""}},
        [KEEPS_FOR_DENIED] = {{"You have denied {at}, and take no new mail for it. Letters for {domain} that came before: {count}. They stay here until you let them go.",
                                      "Bloqueaste a {at}, y no recibes correo nuevo para él. Mensajes para {domain} que llegaron antes: {count}. Se quedan aquí hasta que los sueltes."},
                {"meshctl queue release {at}    gives them to its server. It stays denied", "meshctl queue release {at}    los entrega a su servidor, que sigue bloqueado"}},
        [STRANGER_KNOCKS] = {{"Somebody whom you don't know wants to connect, from {at}.", "Alguien que no conoces quiere conectarse, desde {at}."},
                {"ask for the line that meshctl key prints there. Then type: meshctl friend",
                        "pide la línea que muestra meshctl key allí. Después escribe: meshctl friend"}},
};

struct list {
	struct remark *remarks;
	unsigned count, most;
};

static void add(struct list *list, enum remark_name name, const struct values *values)
{
	struct remark *remark = &list->remarks[list->count];

	if (list->count == list->most)
		return;
	list->count++;
	remark->is_outside = name == STRANGERS_DONT_REACH || name == OWN_NAME_SERVER_IS_SILENT;
	sentence_fill(&table[name].text, values, remark->text, sizeof remark->text);
	sentence_fill(&table[name].remedy, values, remark->remedy, sizeof remark->remedy);
}

/* What a chain would tell, on a server that has no domain. */
static void add_trouble(struct list *list, const struct agent *agent, enum diagnosis diagnosis, const struct relay_report *report)
{
	struct path_check path_check = {.links = {{.diagnosis = diagnosis}}};
	struct trouble_text text;

	if (agent->core->path_checks.count > 0 || list->count == list->most)
		return;
	if (report != NULL) {
		memcpy(path_check.links[0].at, report->relay, KEY_SIZE);
		memcpy(path_check.links[0].reason, report->open, REASON_SIZE);
	}
	trouble_tell(agent, &path_check, 0, &text);
	memcpy(list->remarks[list->count].text, text.sentence, sizeof text.sentence);
	memcpy(list->remarks[list->count++].remedy, text.remedy, sizeof text.remedy);
}

/* --- when they are true ---------------------------------------------------------------------------------- */

/* Else nobody tells whether strangers reach this server. */
static bool hears_publisher(const struct core *core)
{
	bool is = false;

	for (unsigned i = 0; i < core->delegation.publisher_count; i++)
		is |= peers_up(&core->peers, core->delegation.publishers[i]) != NULL;
	return is;
}

/* Two friends say so, and most of all do. A beacon has the time of its signature, which can be long ago where there are many members. */
static void look_at_clock(const struct core *core, struct list *list)
{
	const struct settings *settings = core->ctx.settings;
	const struct timestamp now = core->ctx.now;
	time_t here_s = (time_t)(now.wall_ms / 1000), there_s = 0;
	int64_t most_s = CLOCK_S + (int64_t)core->members.count * BEACON_EACH_S;
	unsigned count = 0, others = 0;
	char here[32], there[32];

	for (unsigned i = 0; i < settings->friend_count; i++) {
		const struct member *friend = members_find(&core->members, settings->friends[i].key);
		time_t its_s;

		if (friend == NULL || friend->beacon.key == NULL)
			continue;
		its_s = (time_t)(friend->beacon.seq / 1000) + (now.mono_ms - friend->beacon_ms) / 1000;
		count++;
		if (llabs(its_s - here_s) <= most_s)
			continue;
		others++;
		there_s = its_s;
	}
	strftime(here, sizeof here, "%Y-%m-%d %H:%M", localtime(&here_s));
	strftime(there, sizeof there, "%Y-%m-%d %H:%M", localtime(&there_s));
	if (others > 1 && 2 * others > count)
		add(list, CLOCK_IS_WRONG, &(struct values){.at = here, .since = there});
}

static void look_here(const struct agent *agent, struct list *list)
{
	const struct core *core = agent->core;
	const struct settings *settings = core->ctx.settings;
	const struct relay_report *open = relay_status_open_relay(&core->relay_status, &core->members);
	char tinc[128], conf[128];
	bool is_reached = relay_is_reachable(&core->ctx, &core->members, &core->delegation, core->members.self, 0);

	if (announce_is_cloned(&core->announce, &core->ctx))
		add_trouble(list, agent, SERVER_IS_COPIED, NULL);
	look_at_clock(core, list);
	if (settings->friend_count == 0)
		add_trouble(list, agent, RELAYS_NO_FRIEND, NULL);
	if (core->path_checks.count + core->routes.count == 0 && !settings->publish && !settings->drain)
		add(list, settings->relay ? ONLY_RELAYS : DOES_NOTHING_YET, &(struct values){.at = NULL});
	snprintf(tinc, sizeof tinc, "/etc/tinc/%s/hosts/*", agent->paths.net);
	snprintf(conf, sizeof conf, "/etc/meshd/%s/meshd.conf", agent->paths.net);
	if (open != NULL)
		add_trouble(list, agent, SERVER_IS_OPEN, open);
	if (agent->files_fault.text[0] != '\0')
		add(list, FILE_IS_WRONG, &(struct values){.reason = fault_text(&agent->paths, &agent->files_fault).text, .ask = agent->files_fault.remedy});
	if (agent->listen_words[0] != '\0' && (agent->has_vpn || core->path_checks.count == 0))
		add(list, DOESNT_LISTEN, &(struct values){.reason = agent->listen_words});
	if (core->delegation.resolver_down_ms != 0 && core->ctx.now.mono_ms > core->delegation.resolver_down_ms + DEAF_MS)
		add(list, RESOLVER_IS_SILENT, &(struct values){.at = NULL});
	if (settings->relay && core->path_checks.count == 0 && core->mta.is_known && !core->mta.is_up && agent->has_vpn)
		add(list, SERVER_IS_SILENT, &(struct values){.reason = core->mta.reason});
	if (settings->observe)
		add(list, ONLY_OBSERVES, &(struct values){.at = NULL});
	if (settings->relay && settings->drain)
		add(list, DRAINS, &(struct values){.at = NULL});
	if (core->routes.reason[0] != '\0')
		add(list, TABLES_FAIL, &(struct values){.reason = core->routes.reason});
	if (core->zone.reason[0] != '\0')
		add(list, ZONE_FAILS, &(struct values){.reason = core->zone.reason});
	if (agent->new_address.length > 0 && !(settings->relay && is_reached))
		add(list, ADDRESS_HAS_CHANGED, &(struct values){.at = address_text(&settings->public4).text, .reason = address_text(&agent->new_address).text, .domain = tinc, .port = conf});
	else if (core->announce.offers_ms != 0 && core->mta.is_up && !settings->drain && hears_publisher(core) && !is_reached)
		add(list, core->ctx.now.mono_ms > max_ms(core->announce.offers_ms, core->mta.since_ms) + PROBE_VALID_MS ? STRANGERS_DONT_REACH : NOT_REACHED_YET, &(struct values){.at = address_text(&settings->public4).text});
}

/* The zone above names this machine's name server. */
static bool names_us(const struct core *core)
{
	for (unsigned i = 0; i < core->delegation.count; i++) {
		const struct name_server *server = &core->delegation.list[i];

		if (address_compare(&server->address, &core->ctx.settings->public4) == 0 ||
		        memcmp(server->key, core->ctx.key, KEY_SIZE) == 0)
			return true;
	}
	return false;
}

/* What it said last is what `meshctl leave` lets it say. */
static bool has_left(const struct core *core, const struct member *member)
{
	return member->card.key != NULL && !member->card.relays && member->card.domains.length == 0 && member->beacon.key != NULL &&
	       member->beacon.draining && peers_up(&core->peers, member->key) == NULL;
}

/* Its beacon is late, while this node hears others. */
static bool is_silent(const struct core *core, const struct member *member)
{
	int64_t late_ms = max_ms(member->heard_ms, core->ctx.started_ms) + OLD_MS + core->members.count * BEACON_EACH_S * INT64_C(1000);

	return member->is_member && member->distance > 0 && core->ctx.now.mono_ms > late_ms && count_connected(core) > 0;
}

/* Who could run another name server. */
static const char *second_publisher(const struct core *core)
{
	const struct settings *settings = core->ctx.settings;

	for (unsigned i = 0; i < settings->friend_count; i++) {
		const struct member *friend = members_find(&core->members, settings->friends[i].key);

		if (friend != NULL && friend->public[0].length > 0 && friend->card.relays && memcmp(core->delegation.list[0].key, friend->key, KEY_SIZE) != 0)
			return settings->friends[i].name;
	}
	return SAY("a friend whose server has a public address", "un amigo cuyo servidor tiene una dirección pública");
}

static void look_at_name_servers(const struct agent *agent, struct list *list)
{
	const struct core *core = agent->core;
	const struct settings *settings = core->ctx.settings;
	const char *waits = settings->publish ? xfr_server_pending_zone(agent->xfr_server) : NULL;
	bool needs_them = core->path_checks.count + core->routes.count > 0 || settings->publish;

	for (unsigned i = 0; i < core->delegation.count; i++) {
		if (!core->delegation.list[i].answers && memcmp(core->delegation.list[i].key, core->ctx.key, KEY_SIZE) == 0)
			waits = NULL; /* since it doesn't answer at all, which is told below */
	}
	if (waits != NULL)
		add(list, ZONE_ISNT_COPIED, &(struct values){.pool = waits});
	if (settings->publish && core->delegation.seen_ms != 0 && !names_us(core))
		add(list, ZONE_ISNT_NAMED, &(struct values){.pool = settings->pools[0].text});
	if (delegation_address_count(&core->delegation) == 1 && needs_them)
		add(list, ONE_NAME_SERVER, &(struct values){.pool = core->delegation.list[0].pool, .at = second_publisher(core)});
	for (unsigned i = 0; i < core->delegation.count && needs_them; i++) {
		const struct name_server *server = &core->delegation.list[i];
		const struct member *member = members_find(&core->members, server->key);
		const struct member_display_name who = member != NULL ? member_display_name(&core->ctx, member) : (struct member_display_name){""};
		struct ago_text since = ago(agent, server->stale_ms);
		const struct values values = {.domain = server->name, .pool = server->pool, .ask = server->pool + strcspn(server->pool, ".") + 1, .reason = server->reason, .since = since.text,
		        .at = member != NULL ? who.text : SAY("who runs it", "quien lo tiene")};

		if (!server->answers && member == core->members.self)
			add(list, OWN_NAME_SERVER_IS_SILENT, &values);
		else if (!server->answers && delegation_address_count(&core->delegation) > 1)
			add(list, member != NULL && has_left(core, member) ? NAME_SERVER_HAS_LEFT : NAME_SERVER_IS_SILENT, &values);
		if (server->stale_ms != 0 && core->ctx.now.mono_ms > server->stale_ms + OLD_MS)
			add(list, NAME_SERVER_IS_OLD, &values);
		else if (server->answers && member != NULL && is_silent(core, member))
			add(list, PUBLISHER_IS_SILENT, &values);
	}
}

/* When the last link became good; never, while one is broken. */
static int64_t well_since_ms(const struct path_checks *path_checks)
{
	int64_t since_ms = 0;

	for (unsigned i = 0; i < path_checks->count; i++) {
		if (path_check_failed_stage(&path_checks->list[i]) != STAGES)
			return INT64_MAX - REFUSED_MS;
		for (unsigned k = 0; k < STAGES; k++)
			since_ms = path_checks->list[i].links[k].since_ms > since_ms ? path_checks->list[i].links[k].since_ms : since_ms;
	}
	return since_ms;
}

/* This server answers, but refuses single letters: a filter does, or a mailbox is full. Or a relay keeps them to itself. */
static void look_at_letters(const struct agent *agent, const struct relay_report *report, struct list *list)
{
	const struct member *relay = members_find(&agent->core->members, report->relay);
	struct lines lines = lines_of(text_bytes(report->waiting != NULL ? report->waiting : ""));
	struct line line;

	while (relay != NULL && lines_next(&lines, &line)) {
		char domain[DOMAIN_LENGTH_MAX + 1], reason[REASON_SIZE];
		enum remark_name name;

		if (line.count < 5 || field_is(line.fields[1], "0"))
			continue;
		snprintf(domain, sizeof domain, "%.*s", (int)line.fields[0].length, (const char *)line.fields[0].data);
		sanitize_text(line_rest(&line, 4), reason);
		name = strcmp(reason, "on hold") == 0 ? LETTERS_ARE_HELD : LETTERS_ARE_REFUSED;
		if (name == LETTERS_ARE_REFUSED && reason[0] != '4' && reason[0] != '5') /* an answer begins with its code; else it wasn't reached */
			continue;
		add(list, name, &(struct values){.at = member_display_name(&agent->core->ctx, relay).text, .domain = domain, .reason = reason});
		return;
	}
}

static void look_at_friends(const struct agent *agent, struct list *list)
{
	const struct core *core = agent->core;
	int64_t well_ms = well_since_ms(&core->path_checks);
	const struct settings *settings = core->ctx.settings;

	for (unsigned i = 0; i < settings->friend_count; i++) {
		const struct member *friend = members_find(&core->members, settings->friends[i].key);

		if (friend != NULL && has_left(core, friend))
			add(list, FRIEND_HAS_LEFT, &(struct values){.at = settings->friends[i].name});
	}
	for (unsigned i = 0; i < core->members.count; i++) {
		const struct member *relay = core->members.list[i];
		const struct probe_result *found = &relay->found[0];
		const struct friend *friend = settings_friend(core->ctx.settings, relay->key);

		/* Its last answer counts, if it had time to hear of the MX before. */
		if (found->refused_ms != 0 && found->mail_ms > found->refused_ms + REFUSED_MS && found->mail_ms > well_ms + REFUSED_MS &&
		        sorted_set_contains(core->members.self->card.selected, KEY16_SIZE, relay->key, KEY16_SIZE))
			/* Others may call themselves like a friend. */
			add(list, RELAY_REFUSES, &(struct values){.at = member_display_name(&core->ctx, relay).text, .reason = found->mail_words,
			        .domain = friend != NULL ? friend->name : key_text(relay->key).text});
	}
	for (unsigned i = 0; i < core->relay_status.report_count && well_ms <= core->ctx.now.mono_ms; i++)
		look_at_letters(agent, &core->relay_status.reports[i], list);
	for (unsigned i = 0; i < core->home_monitor.count; i++) {
		const struct home_state *home = &core->home_monitor.list[i];
		const struct member *member = members_find(&core->members, home->member);

		if (home->word > HOME_GOOD && member != NULL && agent->listen_words[0] == '\0')
			add(list, KEEPS_MAIL, &(struct values){.at = member_display_name(&core->ctx, member).text, .since = ago(agent, home->since_ms).text,
			        .reason = home->reason});
	}
}

static void look_at_others(const struct agent *agent, struct list *list)
{
	const struct core *core = agent->core;
	const struct settings *settings = core->ctx.settings;

	for (unsigned i = 0; i < core->routes.count; i++) {
		const struct route *route = &core->routes.list[i];
		const struct denied *denied = settings_denied(settings, route->member);
		const struct queue_stats *waiting = queue_find(&core->queue, route->domain);
		char count[24];

		if (route->state != ROUTE_ON_HOLD || denied == NULL || waiting == NULL)
			continue;
		snprintf(count, sizeof count, "%llu", (unsigned long long)waiting->count);
		add(list, KEEPS_FOR_DENIED, &(struct values){.at = denied->name, .domain = route->domain, .count = count});
	}
	for (unsigned i = 0; i < core->peers.unknown_peer_count; i++) {
		const struct unknown_peer *unknown_peer = &core->peers.unknown_peers[i];
		const struct member *member = members_find(&core->members, unknown_peer->key);

		if ((member == NULL || !member->is_member) && settings_denied(settings, unknown_peer->key) == NULL &&
		        core->ctx.now.mono_ms <= unknown_peer->seen_ms + STRANGER_MS)
			add(list, STRANGER_KNOCKS, &(struct values){.at = address_text(&unknown_peer->endpoint.address).text});
	}
}

unsigned remarks_collect(const struct agent *agent, struct remark *remarks, unsigned most)
{
	struct list list = {.remarks = remarks, .most = most};

	look_here(agent, &list);
	look_at_name_servers(agent, &list);
	look_at_friends(agent, &list);
	look_at_others(agent, &list);
	return list.count;
}
