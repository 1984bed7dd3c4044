/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Socket table queries for a loopback connection.
 */
#include "tests/unit/support/unit.h"

#include <unistd.h>

#include "agent/net/sockaddr.h"
#include "agent/net/socket_table.h"
#include "tests/unit/support/loop.h"

static void distinguishes_connection_from_listener(void **state)
{
	struct endpoint server, client;
	struct sockaddr_storage address;
	int listener = listen_at_loopback(&server), fd = socket(AF_INET, SOCK_STREAM, 0);
	int next_fd = dup(fd);

	(void)state;
	close(next_fd);
	sockaddr_of(&server.address, server.port, &address);
	assert_int_equal(connect(fd, (struct sockaddr *)&address, sizeof address), 0);
	assert_true(socket_local_endpoint(fd, &client));
	assert_true(socket_table_has_listener(&server));
	assert_true(socket_table_find_connection(&client, &server, &(uid_t){0}));
	assert_false(socket_table_has_privileged_local_client(server.port));
	client.address.bytes[3]++;
	assert_false(socket_table_find_connection(&client, &server, &(uid_t){0}));
	server.address.bytes[3]++;
	assert_false(socket_table_has_listener(&server));
	assert_false(socket_table_find_connection(&client, &server, &(uid_t){0}));
	assert_int_equal(dup(listener), next_fd); /* no descriptor was left open */
}

UNIT_MAIN(T(distinguishes_connection_from_listener))
