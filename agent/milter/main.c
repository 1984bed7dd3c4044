/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * meshd-milter NET: lets a relay's client hear the verdict of the recipient's home (proto/milter/).
 *
 * The relay's Postfix starts one for each SMTP session, by spawn(8), with the session's socket as standard
 * input and output. So blocking calls serve, and a crash costs one client a retry. It runs as a user that can
 * read its table and a copy of the TLS key, and nothing else.
 */
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>

#include <openssl/ssl.h>

#include "agent/milter/home_link.h"
#include "agent/milter/route_file.h"
#include "store/local_addresses.h"

enum { EXIT_USAGE = 2 };

/* The relay's unit shows its own configuration at this place. */
static const char key_file[] = "/etc/postfix/tls.pem";

struct milter {
	struct paths paths;
	struct home_link link;
};

static bool find_route(void *context, const char *local_part, const char *domain, struct milter_route *out)
{
	return route_file_find(&((struct milter *)context)->paths, local_part, domain, out);
}

static bool is_own_host(void *context, const struct address *client)
{
	(void)context;
	return local_is_own_host(client);
}

/* Loads the key on first use: many sessions end before a recipient. Exits if it cannot. */
static void load_key(struct home_link *link)
{
	if (link->context != NULL)
		return;
	OPENSSL_init_ssl(OPENSSL_INIT_NO_LOAD_CONFIG | OPENSSL_INIT_NO_LOAD_SSL_STRINGS |
	                         OPENSSL_INIT_NO_LOAD_CRYPTO_STRINGS | OPENSSL_INIT_NO_ATEXIT,
	        NULL);
	link->context = SSL_CTX_new(TLS_client_method());
	if (link->context == NULL ||
	        SSL_CTX_use_certificate_file(link->context, key_file, SSL_FILETYPE_PEM) != 1 ||
	        SSL_CTX_use_PrivateKey_file(link->context, key_file, SSL_FILETYPE_PEM) != 1)
		exit(EXIT_FAILURE); /* Postfix logs that, and answers 451 */
	SSL_CTX_set_min_proto_version(link->context, TLS1_2_VERSION);
	SSL_CTX_set_mode(link->context, SSL_MODE_NO_AUTO_CHAIN);
}

static bool connect_home(void *context, const struct next_hop *next_hop)
{
	struct home_link *link = &((struct milter *)context)->link;

	load_key(link);
	return home_link_connect(link, next_hop);
}

static void set_timeout(void *context, int64_t timeout_ms)
{
	home_link_set_timeout(&((struct milter *)context)->link, timeout_ms);
}

static enum link_result send_to_home(void *context, struct bytes data)
{
	return home_link_send(&((struct milter *)context)->link, data);
}

static enum link_result receive_from_home(void *context, struct smtp_reply *out)
{
	return home_link_receive(&((struct milter *)context)->link, out);
}

static void disconnect_home(void *context)
{
	home_link_disconnect(&((struct milter *)context)->link);
}

/* Serves Postfix until it closes the socket. Returns the exit status. */
static int serve(struct milter_session *session)
{
	static uint8_t packet[MILTER_PACKET_MAX];
	uint8_t start[MILTER_LENGTH_SIZE];

	while (fread(start, sizeof start, 1, stdin) == 1) {
		size_t length = milter_packet_length(start);
		struct milter_reply reply;

		if (length == 0 || fread(packet, length, 1, stdin) != 1)
			return EXIT_FAILURE;
		reply = milter_session_feed(session, bytes_of(packet, length));
		if (fwrite(reply.data, 1, reply.length, stdout) != reply.length || fflush(stdout) != 0)
			return EXIT_FAILURE;
	}
	return EXIT_SUCCESS;
}

int main(int argc, char **argv)
{
	static struct milter milter;
	static struct milter_session session;
	static const struct milter_io io = {&milter, find_route, is_own_host, connect_home, set_timeout,
	        send_to_home, receive_from_home, disconnect_home};

	if (argc != 2 || !net_name_is_valid(argv[1])) {
		fputs("usage: meshd-milter NET\nThe relay's Postfix runs this program. See meshd(8).\n",
		        stderr);
		return EXIT_USAGE;
	}
	signal(SIGPIPE, SIG_IGN);
	paths_init(&milter.paths, "", argv[1]);
	milter_session_init(&session, &io);
	return serve(&session);
}
