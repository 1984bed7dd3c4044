/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * meshd-milter NET [MASTER...]: passes the home's verdict back to the relay's SMTP client (proto/milter/).
 *
 * Root starts it with the command line for Postfix's master (launch.h). It then drops to a user that can read
 * only its table and a copy of the TLS key. Without MASTER, standard input must be the listening socket.
 */
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <unistd.h>

#include "agent/milter/launch.h"
#include "agent/milter/serve.h"
#include "agent/milter/workers.h"

enum {
	EXIT_USAGE = 2,
	WORKERS_MAX = 512, /* above the relay's smtpd limit of 100 on each of three ports */
	/* Same as Postfix's max_use and max_idle. */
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

static bool is_listener(int fd)
{
	int is_listening = 0;
	socklen_t size = sizeof is_listening;

	return getsockopt(fd, SOL_SOCKET, SO_ACCEPTCONN, &is_listening, &size) == 0 && is_listening;
}

int main(int argc, char **argv)
{
	static struct milter milter;
	static const struct worker_plan plan = {
	        &milter, prepare_worker, serve_connection, WORKERS_MAX, USES_MAX, IDLE_MS};
	bool has_master = argc > 2;

	if (argc < 2 || !net_name_is_valid(argv[1]) || (!has_master && !is_listener(STDIN_FILENO))) {
		fputs("usage: meshd-milter NET [MASTER...]\nThe relay runs this program. See meshd(8).\n",
		        stderr);
		return EXIT_USAGE;
	}
	paths_init(&milter.paths, "", argv[1]);
	int listener = has_master ? launch_with_master(&milter.paths, argv + 2) : STDIN_FILENO;

	signal(SIGPIPE, SIG_IGN);
	workers_run(listener, &plan);
}
