/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * meshd-milter NET: lets a relay's client hear the verdict of the recipient's home (proto/milter/).
 *
 * Its standard input is the socket at which Postfix connects for each SMTP session. The relay's start script
 * opens that, and keeps this program running (cli/scripts/instance/run.sh). It runs as a user that can read
 * its table and a copy of the TLS key, and nothing else.
 */
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <unistd.h>

#include "agent/milter/serve.h"
#include "agent/milter/workers.h"

enum {
	EXIT_USAGE = 2,
	WORKERS_MAX = 512, /* more than the relay has smtpd processes: 100 at each of three ports */
	/* Postfix's own max_use and max_idle. */
	USES_MAX = 100,
	IDLE_MS = 100000,
};

static void prepare_worker(void *context)
{
	tls_client_load_key(&((struct milter *)context)->tls); /* after a failure, the worker tries again */
}

static void serve_connection(void *context, int fd)
{
	milter_serve(context, fd);
}

int main(int argc, char **argv)
{
	static struct milter milter;
	static const struct worker_plan plan = {
	        &milter, prepare_worker, serve_connection, WORKERS_MAX, USES_MAX, IDLE_MS};
	int is_listening = 0;
	socklen_t size = sizeof is_listening;

	if (argc != 2 || !net_name_is_valid(argv[1]) ||
	        getsockopt(STDIN_FILENO, SOL_SOCKET, SO_ACCEPTCONN, &is_listening, &size) != 0 ||
	        !is_listening) {
		fputs("usage: meshd-milter NET\nThe relay runs this program. See meshd(8).\n", stderr);
		return EXIT_USAGE;
	}
	signal(SIGPIPE, SIG_IGN);
	paths_init(&milter.paths, "", argv[1]);
	workers_run(STDIN_FILENO, &plan);
}
