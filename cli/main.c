/* SPDX-License-Identifier: GPL-3.0-or-later */
#include <dirent.h>
#include <sodium.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "cli/cli.h"
#include "proto/util/spelling.h"

/* --- the table -------------------------------------------------------------------------------------------
 */

enum group { LOOK, BEGIN, DECIDE, GO, GROUPS, FOR_PROGRAMS = GROUPS };

/* clang-format off */
static const struct command {
	const char *name;
	const char *words_english, *words_spanish; /* what may follow it */
	unsigned least, most;                      /* so many words */
	enum status (*run)(struct cli *cli);
	enum group group;
	const char *english, *spanish;
} commands[] = {
        {"status", "[--watch]", "[--watch]", 0, 1, command_status, LOOK, "does mail arrive? If not: why, and what to do", "¿llega el correo? Si no: por qué, y qué hacer"},
        {"why", "DOMAIN", "DOMINIO", 1, 1, command_ask, LOOK, "the way of this domain's mail, step by step", "el camino del correo de ese dominio, paso a paso"},
        {"check", "[DOMAIN]", "[DOMINIO]", 0, 1, command_ask, LOOK, "tests it now", "lo prueba ahora"},
        {"members", "[--page]", "[--page]", 0, 1, command_members, LOOK, "who is in the mesh, and who brings your mail; as a page for friends", "quién está en la malla, y quién trae tu correo; como página para amigos"},
        {"domains", "", "", 0, 0, command_ask, LOOK, "for which domains this server takes friends' mail", "para qué dominios este servidor recibe correo de amigos"},
        {"queue", "[hold|release|flush NAME]", "[hold|release|flush NOMBRE]", 0, 2, command_queue, LOOK, "mail that waits; of a member or domain: keep it, let it go, try it now", "correo que espera; de un miembro o dominio: guardarlo, soltarlo, intentarlo ahora"},
        {"log", "[WORD]", "[PALABRA]", 0, 1, command_ask, LOOK, "what has happened", "qué pasó"},
        {"metrics", "", "", 0, 0, command_ask, LOOK, "numbers for Prometheus", "números para Prometheus"},
        {"init", "[--yes] [--SETTING VALUE]...", "[--yes] [--AJUSTE VALOR]...", 0, 60, command_init, BEGIN, "makes this server's key and its files", "crea la clave de este servidor y sus archivos"},
        {"key", "", "", 0, 0, command_key, BEGIN, "the line that you give to a friend", "la línea que le das a un amigo"},
        {"friend", "[LINE]", "[LÍNEA]", 0, 60, command_friend, BEGIN, "takes the line of a friend", "recibe la línea de un amigo"},
        {"setup", "relay|home|out|dns|tinc", "relay|home|out|dns|tinc", 1, 1, command_setup, BEGIN, "prints a script that prepares this machine; | sh runs it", "muestra un script que prepara esta máquina; | sh lo ejecuta"},
        {"doctor", "", "", 0, 0, command_doctor, BEGIN, "looks for what is wrong on this machine", "busca qué está mal en esta máquina"},
        {"copy", "FILE", "ARCHIVO", 1, 1, command_copy, BEGIN, "saves what brings this server back", "guarda lo que hace volver a este servidor"},
        {"undo", "[PART]", "[PARTE]", 0, 1, command_undo, BEGIN, "gives the mail server its old settings back", "le devuelve al servidor de correo sus ajustes de antes"},
        {"claim", "DOMAIN", "DOMINIO", 1, 60, command_claim, DECIDE, "its mailboxes are here", "sus buzones están aquí"},
        {"release", "DOMAIN", "DOMINIO", 1, 60, command_release, DECIDE, "they aren't any more", "ya no están"},
        {"accept", "DOMAIN from NAME", "DOMINIO from NOMBRE", 3, 3, command_accept, DECIDE, "a domain is a friend's, though public DNS doesn't know it", "un dominio es de un amigo, aunque el DNS público no lo sepa"},
        {"deny", "NAME|KEY", "NOMBRE|CLAVE", 1, 1, command_deny, DECIDE, "nothing more for this member", "nada más para ese miembro"},
        {"drain", "[off]", "[off]", 0, 1, command_drain, GO, "take no friends' mail for a while", "no recibir correo de amigos por un rato"},
        {"leave", "", "", 0, 0, command_leave, GO, "takes no more friends' mail, and says how to leave", "ya no recibe correo de amigos, y dice cómo salir"},
        {"let-out", "KEY [SENDER]", "", 1, 2, command_ask, FOR_PROGRAMS, "", ""},
        {"exits", "", "", 0, 0, command_ask, FOR_PROGRAMS, "", ""},
};
/* clang-format on */
enum { COMMANDS = sizeof commands / sizeof *commands };

static enum status help(void)
{
	const char *const titles[GROUPS] = {
	        SAY("look", "mirar"), SAY("begin", "empezar"), SAY("decide", "decidir"), SAY("go", "irse")};

	printf("%s", SAY("usage: meshctl [--net NET] [--json] COMMAND\n",
	                     "uso: meshctl [--net RED] [--json] COMANDO\n"));
	for (unsigned group = 0; group < GROUPS; group++) {
		printf("\n%s\n", titles[group]);
		for (unsigned i = 0; i < COMMANDS; i++) {
			if (commands[i].group == group)
				printf("  %s %s\n        %s\n", commands[i].name,
				        SAY(commands[i].words_english, commands[i].words_spanish),
				        SAY(commands[i].english, commands[i].spanish));
		}
	}
	return GOOD;
}

static const struct command *find(const char *name)
{
	const char *near = NULL;
	char remedy[64] = "meshctl --help";

	for (unsigned i = 0; i < COMMANDS; i++) {
		if (strcmp(commands[i].name, name) == 0)
			return &commands[i];
		if (spelling_is_near(name, commands[i].name))
			near = commands[i].name;
	}
	if (near != NULL)
		snprintf(remedy, sizeof remedy, "meshctl %s", near);
	fail(remedy, SAY("there is no command \"%s\"", "no hay ningún comando \"%s\""), name);
	return NULL;
}

/* --- which net -------------------------------------------------------------------------------------------
 */

/* The only one that is there; false: there is none or several, and that was said. */
static bool find_net(struct cli *cli, const char *prefix)
{
	char path[PATH_SIZE], names[512] = "", found[33] = "";
	unsigned count = 0;
	struct dirent *entry;
	DIR *directory;

	snprintf(path, sizeof path, "%s/etc/meshd", prefix);
	directory = opendir(path);
	while (directory != NULL && (entry = readdir(directory)) != NULL) {
		size_t used = strlen(names);
		char conf[PATH_SIZE + 300];

		snprintf(conf, sizeof conf, "%s/%s/meshd.conf", path, entry->d_name);
		if (!net_name_is_good(entry->d_name) || access(conf, F_OK) != 0)
			continue;
		snprintf(found, sizeof found, "%.32s", entry->d_name);
		snprintf(names + used, sizeof names - used, " %s", found);
		count++;
	}
	if (directory != NULL)
		closedir(directory);
	if (count == 1)
		paths_init(&cli->paths, prefix, found);
	else if (count == 0)
		fail(SAY("as root: meshctl init", "como root: meshctl init"), "%s",
		        SAY("this server is in no mesh yet",
		                "este servidor todavía no está en ninguna malla"));
	else
		fail("meshctl --net NET ...",
		        SAY("this server is in several nets. Say which one:%s",
		                "este servidor está en varias redes. Di en cuál:%s"),
		        names);
	return count == 1;
}

/* Its options may stand anywhere; what follows `init` may have others. */
static int take_options(
        int argc, char **argv, struct cli *cli, const char **net, const char **prefix, const char **name)
{
	cli->words = argv; /* is filled from its start, behind where we read */
	for (int i = 1; i < argc; i++) {
		const char **value = strcmp(argv[i], "--net") == 0      ? net
		                     : strcmp(argv[i], "--prefix") == 0 ? prefix
		                                                        : NULL;

		if (value != NULL && i + 1 < argc)
			*value = argv[++i];
		else if (strcmp(argv[i], "--json") == 0)
			cli->is_json = true;
		else if (strcmp(argv[i], "--help") == 0 || strcmp(argv[i], "-h") == 0)
			return (int)help();
		else if (strcmp(argv[i], "--version") == 0)
			return puts("meshctl " CORREOMESH_VERSION) < 0;
		else if (*name == NULL)
			*name = argv[i];
		else
			cli->words[cli->count++] = argv[i];
	}
	return -1;
}

static const char *machine_language(void)
{
	static const char *const names[] = {"LC_ALL", "LC_MESSAGES", "LANG"};

	for (unsigned i = 0; i < 3; i++) {
		const char *value = getenv(names[i]);

		if (value != NULL && value[0] != '\0')
			return value;
	}
	return "C";
}

static int usage(const struct command *command)
{
	fail("", "%s meshctl %s %s", SAY("it is:", "es:"), command->name,
	        SAY(command->words_english, command->words_spanish));
	return USAGE;
}

int main(int argc, char **argv)
{
	struct cli cli = {.language = machine_language()};
	const char *net = NULL, *prefix = "", *name = NULL;
	const struct command *command;
	int done;

	tongue_choose(cli.language);
	if (sodium_init() < 0)
		return FAILED;
	done = take_options(argc, argv, &cli, &net, &prefix, &name);
	if (done >= 0)
		return done;
	command = find(name != NULL ? name : "status");
	if (command == NULL)
		return USAGE;
	cli.command = command->name;
	if (cli.count < command->least || cli.count > command->most)
		return usage(command);
	if (net != NULL && !net_name_is_good(net)) {
		fail("",
		        SAY("\"%s\" is no name of a net. It has a to z, 0 to 9, - and _",
		                "\"%s\" no es el nombre de una red. Tiene de la a a la z, 0 a 9, - y _"),
		        net);
		return USAGE;
	}
	if (net != NULL || command->run == command_init)
		paths_init(&cli.paths, prefix, net != NULL ? net : "");
	else if (!find_net(&cli, prefix))
		return FAILED;
	done = (int)command->run(&cli);
	return done == USAGE ? usage(command) : done;
}
