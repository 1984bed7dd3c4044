/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * What can be wrong on the way from strangers to the mailbox, in words, and what to do about it. One row each.
 * {domain}, {mx} (this node's name in DNS), {at} (the friend whose server it is about), {words} (what was said there),
 * {pool}, {port} and {count} are filled in. {ask} is "ask rosa to type: ", or nothing if it is this server itself.
 */
#include "agent/report/report.h"
#include "agent/report/sentence.h"

#include "proto/util/say.h"

/* The person at the registrar's web page, who comes back then. */
#define ADD_RECORD(record)                                                                                   \
	{                                                                                                    \
		"add in the DNS of {domain}:\n" record "\nThen type: meshctl check",                         \
		        "agrega en el DNS de {domain}:\n" record "\nDespués escribe: meshctl check"          \
	}
#define CHANGE_RECORD                                                                                        \
	{                                                                                                    \
		"in the DNS of {domain} change this MX to:\n{domain}. MX {count} {mx}.\nThen type: meshctl check",  \
		        "en el DNS de {domain} cambia ese MX a:\n{domain}. MX {count} {mx}.\nDespués escribe: meshctl check" \
	}

static const struct trouble_row {
	struct sentence headline, sentence, remedy;
} table[DIAGNOSES] = {
        [SERVER_UNKNOWN] = {{"YOUR MAIL SERVER IS BEING ASKED", "SE LE PREGUNTA A TU SERVIDOR DE CORREO"},
                {"meshd asks your mail server. This takes some seconds.", "meshd le pregunta a tu servidor de correo. Tarda unos segundos."},
                {"", ""}},
        [SERVER_DOWN] = {{"YOUR MAIL SERVER DOESN'T ANSWER", "TU SERVIDOR DE CORREO NO RESPONDE"},
                {"Mail for {domain} can't arrive. Your mail server doesn't answer{why}", "El correo de {domain} no puede llegar. Tu servidor de correo no responde{why}"},
                {"meshctl doctor", "meshctl doctor"}},
        [SERVER_LACKS_DOMAIN] = {{"YOUR MAIL SERVER DOESN'T TAKE {domain}", "TU SERVIDOR NO RECIBE {domain}"},
                {"Your mail server has no mailboxes for {domain}.", "Tu servidor de correo no tiene buzones para {domain}."},
                {"add {domain} to your mail server's own domains. With Postfix these are in mydestination or "
                 "virtual_mailbox_domains. Then type: meshctl check\nIf it isn't yours, type: meshctl release {domain}",
                        "agrega {domain} a los dominios propios de tu servidor de correo. En Postfix están en mydestination "
                        "o virtual_mailbox_domains. Después escribe: meshctl check\nSi no es tuyo, escribe: meshctl release {domain}"}},
        [SERVER_LACKS_KEY] = {{"YOUR MAIL SERVER ISN'T READY FOR MAIL THAT FRIENDS BRING", "TU SERVIDOR TODAVÍA NO PUEDE RECIBIR DE TUS AMIGOS"},
                {"Friends' servers know yours by a TLS certificate that is made for this. It has none yet.", "Los servidores de tus amigos reconocen el tuyo por un certificado TLS hecho para eso. Todavía no lo tiene."},
                {"meshctl setup home | sh", "meshctl setup home | sh"}},
        [SERVER_IS_COPIED] = {{"A COPY OF THIS SERVER RUNS SOMEWHERE", "EN OTRO LADO CORRE UNA COPIA DE ESTE SERVIDOR"},
                {"Another machine has the same key as this one. Some of your mail may go there.", "Otra máquina tiene la misma clave que esta. Parte de tu correo puede ir allí."},
                {"on the other machine type: systemctl disable --now meshd@{port}; systemctl disable --now tinc@{port}",
                        "en la otra máquina escribe: systemctl disable --now meshd@{port}; systemctl disable --now tinc@{port}"}},
        [SERVER_IS_OPEN] = {{"YOUR MAIL SERVER RELAYS FOR THE WHOLE WORLD", "TU SERVIDOR REENVÍA CORREO DE CUALQUIERA"},
                {"{at} could have written to a stranger through your mail server. It said: \"{words}\". Often the reason is that the address of your "
                 "router is in mynetworks.",
                        "{at} habría podido escribirle a un desconocido por tu servidor, que dijo: \"{words}\". Muchas veces es "
                        "porque la dirección de tu router está en mynetworks."},
                {"take your router's address out of mynetworks. Then type: meshctl check", "saca la dirección de tu router de mynetworks. Después escribe: meshctl check"}},
        [RELAYS_NO_FRIEND] = {{"YOU HAVE NO FRIEND YET", "TODAVÍA NO TIENES AMIGOS"},
                {"You and a friend give each other the line that meshctl key prints.", "Tú y un amigo intercambian la línea que muestra meshctl key."},
                {"meshctl friend 'LINE'    with the line of your friend", "meshctl friend 'LÍNEA'    con la línea de tu amigo"}},
        [RELAYS_NOT_CALLED] = {{"YOUR FRIENDS ARE BEING ASKED", "SE LES PREGUNTA A TUS AMIGOS"},
                {"meshd asks your friends to take your mail. This takes some seconds.", "meshd les pide a tus amigos que reciban tu correo. Tarda unos segundos."},
                {"", ""}},
        [RELAYS_NOT_CONNECTED] = {{"NO FRIEND WHO RELAYS IS CONNECTED", "NO HAY CONEXIÓN CON NINGÚN RELAY"},
                {"{at} can't be reached{why} Friends who take your mail keep it meanwhile.", "No se llega a {at}{why} Los amigos que reciben tu correo lo guardan mientras tanto."},
                {"meshctl doctor\nIf nothing is wrong here, ask your friends to type the same.\nIf that doesn't help, {at} may not have your line yet. There type: meshctl friend",
                        "meshctl doctor\nSi aquí no hay nada mal, pídeles a tus amigos que escriban lo mismo.\nSi eso no ayuda, quizás {at} todavía no tiene tu línea. Allí escriban: meshctl friend"}},
        [RELAYS_NO_VPN] = {{"YOUR VPN IS DOWN", "TU VPN NO FUNCIONA"},
                {"This machine doesn't have its address in the VPN, {port}. Friends who take your mail keep it meanwhile.",
                        "Esta máquina no tiene su dirección en la VPN, {port}. Los amigos que reciben tu correo lo guardan mientras tanto."},
                {"meshctl doctor", "meshctl doctor"}},
        [RELAYS_KEY_UNKNOWN] = {{"{at} DOESN'T KNOW YOUR KEY YET", "{at} TODAVÍA NO CONOCE TU CLAVE"},
                {"Friends exchange keys: {at} needs yours, too.", "Los amigos intercambian claves: {at} también necesita la tuya."},
                {"give {at} the line that meshctl key prints. Ask {at} to type: meshctl friend 'LINE'", "dale a {at} la línea que muestra meshctl key. Pídele que escriba: meshctl friend 'LÍNEA'"}},
        [RELAYS_NONE_OFFERS] = {{"NO FRIEND RELAYS YET", "NINGÚN AMIGO HACE DE RELAY TODAVÍA"},
                {"Your friends are connected, but none of them takes mail for others.", "Tus amigos están conectados, pero ninguno recibe correo para otros."},
                {"ask a friend with a public address to type: meshctl setup relay | sh", "pídele a un amigo con dirección pública que escriba: meshctl setup relay | sh"}},
        [RELAYS_LOCAL] = {{"{at} DOESN'T RELAY FOR YOU", "{at} NO HACE DE RELAY PARA TI"},
                {"The mail server of {at} has mailboxes or an old entry for one of your domains.",
                        "El servidor de correo de {at} tiene buzones o una entrada vieja para uno de tus dominios."},
                {"{ask}meshctl why {domain}", "{ask}meshctl why {domain}"}},
        [DNS_SILENT] = {{"THE NAME SERVERS OF {domain} DON'T ANSWER", "LOS SERVIDORES DE NOMBRES DE {domain} NO RESPONDEN"},
                {"The DNS of {domain} is down{why} No mail comes to you. Senders try again for some days.",
                        "El DNS de {domain} está caído{why} No te llega correo. Los remitentes lo intentan de nuevo por unos días."},
                {"report this to the provider where you edit the DNS of {domain}. Are the name servers your own? Then start them.\nThen type: meshctl check",
                        "avisa al proveedor donde editas el DNS de {domain}. ¿Los servidores de nombres son tuyos? Entonces arráncalos.\nDespués escribe: meshctl check"}},
        [DNS_NOT_AGREED] = {{"NO TWO NAME SERVERS OF {domain} SAY THE SAME", "NO HAY DOS SERVIDORES DE NOMBRES DE {domain} QUE DIGAN LO MISMO"},
                {"Your friends believe an MX when two name servers say the same. Now this isn't so{why}",
                        "Tus amigos creen un MX cuando dos servidores de nombres dicen lo mismo. Ahora no es así{why}"},
                {"after a change wait some minutes. If it stays so, report this to the provider where you edit the DNS of {domain}",
                        "después de un cambio espera unos minutos. Si sigue así, avisa al proveedor donde editas el DNS de {domain}"}},
        [DNS_NO_POOL] = {{"THE NAME OF YOUR COMMUNITY'S ZONE IS MISSING", "FALTA EL NOMBRE DE LA ZONA DE TU COMUNIDAD"},
                {"meshd.conf doesn't name the zone with the names of all members. Your friends know it.",
                        "meshd.conf no dice cuál es la zona con los nombres de todos los miembros. Tus amigos lo saben."},
                {"write into meshd.conf: pool mx.example.org", "escribe en meshd.conf: pool mx.example.org"}},
        [DNS_POOL_NOT_NAMED] = {{"NOBODY FINDS {pool}", "NADIE ENCUENTRA {pool}"},
                {"Nobody has added the NS records of {pool} yet. Don't use a name of {pool} as an MX before that. The mail would bounce.",
                        "Nadie agregó todavía los registros NS de {pool}. Antes de eso no uses un nombre de {pool} "
                        "como MX. El correo se devolvería."},
                {"look whether your friends have the same name in meshd.conf. If so, on a server that publishes it: meshctl setup dns | sh",
                        "mira si tus amigos tienen el mismo nombre en meshd.conf. Si es así, en un servidor que la publica: meshctl setup dns | sh"}},
        [DNS_POOL_SILENT] = {{"THE NAME SERVERS OF {pool} DON'T ANSWER", "LOS SERVIDORES DE NOMBRES DE {pool} NO RESPONDEN"},
                {"Mail for all of you waits at the senders{why}",
                        "El correo de todos ustedes espera en los servidores que lo mandan{why}"},
                {"{ask}meshctl doctor", "{ask}meshctl doctor"}},
        [DNS_POOL_LOST] = {{"THE NAME SERVERS OF {pool} DON'T ANSWER", "LOS SERVIDORES DE NOMBRES DE {pool} NO RESPONDEN"},
                {"Mail for all of you waits at the senders{why}",
                        "El correo de todos ustedes espera en los servidores que lo mandan{why}"},
                {"meshctl doctor\nIf nothing is wrong here, ask the friends who publish {pool} to type the same.",
                        "meshctl doctor\nSi aquí no hay nada mal, pídeles a los amigos que publican {pool} que escriban lo mismo."}},
        [DNS_POOL_LACKS_US] = {{"A NAME SERVER DOESN'T KNOW YOUR MX", "UN SERVIDOR DE NOMBRES NO CONOCE TU MX"},
                {"The name server {words} says that there is no host {mx}. Mail bounces when its sender asks there.",
                        "El servidor de nombres {words} dice que no existe {mx}. El correo se devuelve cuando el remitente pregunta ahí."},
                {"ask who runs {words} to type: meshctl doctor\nUntil then take {mx} out of your MX",
                        "pídele a quien tiene {words} que escriba: meshctl doctor\nMientras tanto saca {mx} de tu MX"}},
        [DNS_ONLY_HERE] = {{"MAIL ARRIVES ONLY WHILE THIS MACHINE RUNS", "EL CORREO LLEGA SOLO MIENTRAS ESTA MÁQUINA FUNCIONA"},
                {"Only this machine answers for {domain} in DNS. While it is away nobody can write to you, and your friends can't keep your mail.",
                        "Solo esta máquina responde por {domain} en el DNS. Mientras falta, nadie puede escribirte, y tus amigos no pueden guardar tu correo."},
                {"let a friend's name server copy the zone {domain}. Then add it to the name servers at your registrar.\nThen type: meshctl check",
                        "haz que el servidor de nombres de un amigo copie la zona {domain}. Después agrégalo a los servidores de nombres en tu registrador.\nDespués escribe: meshctl check"}},
        [MX_NOT_LOOKED] = {{"PUBLIC DNS IS BEING ASKED", "SE LE PREGUNTA AL DNS"},
                {"meshd asks the name servers of {domain}.", "meshd les pregunta a los servidores de nombres de {domain}."},
                {"", ""}},
        [MX_NONE] = {{"{domain} HAS NO MX YET", "{domain} TODAVÍA NO TIENE MX"},
                {"Without an MX, mail goes to the address of {domain} itself. That ends with the first MX. So set these two together.",
                        "Sin MX, el correo va a la dirección misma de {domain}. Eso termina con el primer MX. Por eso pon estos dos juntos."},
                ADD_RECORD("{domain}. MX 10 {domain}.\n{domain}. MX 50 {mx}.")},
        [MX_ELSEWHERE] = {{"THE MX OF {domain} DOESN'T NAME YOUR FRIENDS YET", "EL MX DE {domain} TODAVÍA NO NOMBRA A TUS AMIGOS"},
                {"The MX is {words}, and mail comes as before. Leave that record, and add one more.",
                        "El MX es {words}, y el correo llega como antes. Deja ese registro, y agrega uno más."},
                ADD_RECORD("{domain}. MX 50 {mx}.")},
        [MX_NO_DOT] = {{"YOUR MAIL BOUNCES NOW. END THE NAME WITH A DOT", "TU CORREO REBOTA. AL MX LE FALTA EL PUNTO FINAL"},
                {"The MX is {words}. The name had no dot at its end, so {domain} was added to it.",
                        "El MX es {words}. Al nombre le faltó el punto final, así que se le agregó {domain}."},
                CHANGE_RECORD},
        [MX_NO_DOT_YET] = {{"THE MX OF {domain} LACKS ITS FINAL DOT", "AL MX DE {domain} LE FALTA EL PUNTO FINAL"},
                {"The MX is {words}. The name had no dot at its end, so {domain} was added to it. Mail still comes by the other MX.",
                        "El MX es {words}. Al nombre le faltó el punto final, así que se le agregó {domain}. El correo todavía llega por el otro MX."},
                CHANGE_RECORD},
        [MX_MISSPELT] = {{"THE MX OF {domain} NAMES NOBODY", "EL MX DE {domain} NO NOMBRA A NADIE"},
                {"The MX is {words}. Nobody in your community has this name. What is sent there waits, and goes back to its senders after some days.",
                        "El MX es {words}. Nadie en tu comunidad tiene ese nombre. Lo que se manda ahí espera, y después de unos días se devuelve."},
                CHANGE_RECORD},
        [MX_OLD_SERVER] = {{"YOUR MAIL STILL GOES TO YOUR OLD SERVER", "TU CORREO TODAVÍA VA A TU SERVIDOR ANTERIOR"},
                {"The MX of {domain} is {words}. That name belongs to another server, probably your old one. Whoever has that server gets your mail.",
                        "El MX de {domain} es {words}. Ese nombre es de otro servidor, probablemente el que tenías antes. Quien tiene ese servidor recibe tu correo."},
                CHANGE_RECORD},
        [MX_OTHER_MEMBER] = {{"YOUR MX NAMES {at}, NOT YOU", "TU MX NOMBRA A {at}, NO A TI"},
                {"The MX of {domain} is {words}. That is the name of another server. Mail that goes there doesn't reach you.",
                        "El MX de {domain} es {words}. Es el nombre de otro servidor. El correo que va a ese no te llega."},
                CHANGE_RECORD},
        [STRANGERS_NOT_ASKED] = {{"YOUR RELAYS ARE BEING TESTED", "SE PRUEBAN TUS RELAYS"},
                {"meshd writes to your relays as a stranger would. This takes some minutes.", "meshd les escribe a tus relays como lo haría un desconocido. Tarda unos minutos."},
                {"", ""}},
        [STRANGERS_SHUT_OUT] = {{"NOBODY ON THE INTERNET REACHES {at}", "DESDE INTERNET NO SE LLEGA A {at}"},
                {"Strangers can't write to its mail server, at port 25{why}",
                        "Los desconocidos no pueden escribirle a su servidor de correo, en el puerto 25{why}"},
                {"{ask}meshctl doctor", "{ask}meshctl doctor"}},
        [STRANGERS_OTHER_SERVER] = {{"{at} HAS A WRONG PUBLIC ADDRESS", "{at} TIENE MAL SU DIRECCIÓN PÚBLICA"},
                {"Another mail server answers there: {words}. So the zone leaves {at} out, and your mail comes by the others.",
                        "Allí responde otro servidor de correo: {words}. Por eso la zona no nombra a {at}, y tu correo llega por los otros."},
                {"ask {at} to write the right public_address into meshd.conf there",
                        "pídele a {at} que escriba la public_address correcta en su meshd.conf"}},
        [STRANGERS_NOT_TAKEN] = {{"{at} DOESN'T TAKE MAIL FOR {domain} YET", "{at} TODAVÍA NO RECIBE CORREO PARA {domain}"},
                {"{at} looks at your MX every two minutes. Until then senders try again.", "{at} mira tu MX cada dos minutos. Mientras tanto los remitentes vuelven a intentarlo."},
                {"meshctl check\nIf it stays so, {ask}meshctl why {domain}",
                        "meshctl check\nSi sigue así, {ask}meshctl why {domain}"}},
        [HOME_IS_SILENT] = {{"{at} CAN'T HAND YOUR MAIL TO YOUR SERVER", "{at} NO PUEDE ENTREGAR TU CORREO"},
                {"{at} keeps your mail until your mail server takes it in the VPN, at port {port}. Have you changed "
                 "the port? Then {at} uses the new one once it answers.",
                        "{at} guarda tu correo hasta que tu servidor de correo lo reciba en la VPN, en el puerto {port}. "
                        "¿Cambiaste el puerto? Entonces {at} usa el nuevo cuando responde."},
                {"meshctl doctor", "meshctl doctor"}},
        [HOME_REFUSES] = {{"YOUR SERVER REFUSES MAIL THAT {at} BRINGS YOU", "TU SERVIDOR RECHAZA EL CORREO QUE TE TRAE {at}"},
                {"Your mail server said to {at}: \"{words}\". {at} keeps your mail, and tries again.", "Tu servidor de correo le dijo a {at}: \"{words}\". {at} guarda tu correo, y vuelve a intentar."},
                {"meshctl doctor", "meshctl doctor"}},
};

const char *link_good(enum stage link)
{
	static const struct sentence good[STAGES] = {
	        [STAGE_MTA] = {"your mail server has this domain", "tu servidor de correo tiene este dominio"},
	        [STAGE_RELAYS] = {"friends offer to take your mail", "tus amigos ofrecen recibir tu correo"},
	        [STAGE_DNS] = {"the name servers answer", "los servidores de nombres responden"},
	        [STAGE_MX] = {"the MX names your friends", "el MX nombra a tus amigos"},
	        [STAGE_REACHABILITY] = {"your friends are reached from the Internet", "desde Internet se llega a tus amigos"},
	        [STAGE_HOME] = {"your friends reach your server", "tus amigos llegan a tu servidor"},
	};

	return SAY(good[link].english, good[link].spanish);
}

void trouble_tell(const struct agent *agent, const struct path_check *path_check, enum stage link, struct trouble_text *out)
{
	const struct core *core = agent->core;
	const struct stage_result *broken = &path_check->links[link];
	const struct member *at = members_find(&core->members, broken->at);
	struct member_display_name word = {""};
	struct mx_text mx = own_mx(agent);
	char port[64], ask[128] = "", preference[8];
	enum diagnosis diagnosis = broken->diagnosis;
	struct values values = {.domain = path_check->domain, .mx = mx.text, .ask = ask, .reason = broken->reason, .port = port, .count = preference,
	        .pool = core->ctx.settings->pool_count > 0 ? core->ctx.settings->pools[0].text : ""};

	if (at != NULL)
		word = member_display_name(&core->ctx, at);
	values.at = word.text[0] != '\0' ? word.text : SAY("a friend", "un amigo");
	if (at != core->members.self)
		snprintf(ask, sizeof ask, SAY("ask %s to type: ", "pídele a %s que escriba: "), values.at);
	snprintf(port, sizeof port, "%u", core->members.self->card.home.port);
	snprintf(preference, sizeof preference, "%.*s", (int)strspn(broken->reason, "0123456789"), broken->reason); /* of an MX: it stays */
	if (diagnosis == SERVER_IS_COPIED)
		snprintf(port, sizeof port, "%s", agent->paths.net);
	if ((diagnosis == RELAYS_NOT_CONNECTED || diagnosis == SERVER_DOWN) && !agent->has_vpn) { /* the mail server is asked at that address */
		diagnosis = RELAYS_NO_VPN;
		snprintf(port, sizeof port, "%s", address_text(&core->ctx.settings->vpn.address).text);
	}
	sentence_fill(&table[diagnosis].headline, &values, out->headline, sizeof out->headline);
	sentence_fill(&table[diagnosis].sentence, &values, out->sentence, sizeof out->sentence);
	sentence_fill(&table[diagnosis].remedy, &values, out->remedy, sizeof out->remedy);
}
