/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "tests/simulation/network.h"

#include <stdlib.h>
#include <string.h>

#include "proto/util/alloc.h"
#include "tests/simulation/node.h"

#define INCOMING_BIT 0x80000000u /* of a session number, see core_opened() */

enum {
	LATENCY_MS = 20,
	RETRANSMIT_MS = 3 * SECOND,
	CONNECT_TIMEOUT_MS = 20 * SECOND,
	CLIENT_PORT = 40000,
};

/* One end of a connection. */
struct socket {
	struct connection *connection;
	struct node *node; /* NULL on the server side if no node has the dialed endpoint */
	uint32_t session;
	bool is_open;
	int64_t last_arrival_ms; /* of the latest segment sent to this socket */
	uint32_t sent, received; /* counts of segments addressed to this socket */
};

struct connection {
	struct socket client, server;
	unsigned in_flight; /* timers that refer to this connection */
};

struct segment {
	struct socket *to;
	uint32_t number;
	size_t length; /* 0: FIN or RST */
	uint8_t data[];
};

/* Returns true if the managed VPN of `node` has `other` as a peer. */
static bool has_vpn_peer(const struct node *node, const struct node *other)
{
	return (node->friends[other->index] || node->former[other->index].has_link) &&
	       !node->blocks[other->index];
}

bool network_has_link(const struct world *world, const struct node *a, const struct node *b)
{
	return !world->vpn_links_friends_only || a == b || (has_vpn_peer(a, b) && has_vpn_peer(b, a));
}

bool network_reaches(const struct world *world, const struct node *a, const struct node *b)
{
	if (!network_has_link(world, a, b))
		return false;
	if (a != b && max_ms(a->stalled_until_ms, b->stalled_until_ms) > world->now_ms)
		return false;
	return !node_has_fault(world, a, FAULT_VPN_DOWN) && !node_has_fault(world, b, FAULT_VPN_DOWN) &&
	       world->cut_until_ms[a->index][b->index] <= world->now_ms;
}

/* --- Sockets --- */

static struct socket *socket_find(const struct node *node, uint32_t session)
{
	for (unsigned i = 0; i < node->socket_count; i++) {
		if (node->sockets[i]->session == session)
			return node->sockets[i];
	}
	return NULL;
}

static struct socket *socket_peer(struct socket *socket)
{
	struct connection *connection = socket->connection;

	return socket == &connection->client ? &connection->server : &connection->client;
}

static void socket_open(struct world *world, struct socket *socket)
{
	struct node *node = socket->node;

	if (rule_fails(world, RULE_FEW_SOCKETS, node->socket_count < NODE_SOCKETS_MAX)) {
		violation(world, RULE_FEW_SOCKETS, "%s has %u connections", node->name, node->socket_count);
		return;
	}
	socket->is_open = true;
	node->sockets[node->socket_count++] = socket;
}

static void socket_close(struct socket *socket)
{
	struct node *node = socket->node;
	unsigned slot = 0;

	while (node->sockets[slot] != socket)
		slot++;
	node->sockets[slot] = node->sockets[--node->socket_count];
	socket->is_open = false;
}

static void connection_free_if_unused(struct connection *connection)
{
	if (connection->in_flight == 0 && !connection->client.is_open && !connection->server.is_open)
		free(connection);
}

/* --- Segments --- */

static timer_fn on_segment;

static void send_segment(struct world *world, struct socket *to, struct bytes bytes)
{
	struct segment *segment = allocate(1, sizeof *segment + bytes.length);

	segment->to = to;
	segment->number = to->sent++;
	segment->length = bytes.length;
	if (bytes.length > 0)
		memcpy(segment->data, bytes.data, bytes.length);
	to->last_arrival_ms = max_ms(to->last_arrival_ms, world->now_ms + LATENCY_MS);
	to->connection->in_flight++;
	schedule_at(world, to->last_arrival_ms, on_segment, segment, 0);
}

static void send_fin(struct world *world, struct socket *to)
{
	send_segment(world, to, bytes_of(NULL, 0));
}

static void on_segment(struct world *world, void *subject, uint64_t unused)
{
	struct segment *segment = subject;
	struct socket *to = segment->to;
	struct socket *from = socket_peer(to);

	(void)unused;
	if (to->is_open &&
	        (segment->number != to->received || !network_reaches(world, from->node, to->node))) {
		schedule_in(world, RETRANSMIT_MS, on_segment, segment, 0);
		return;
	}
	to->received++;
	if (to->is_open && segment->length > 0) {
		node_on_received(world, to->node, to->session, bytes_of(segment->data, segment->length));
	} else if (to->is_open) {
		socket_close(to);
		node_on_closed(world, to->node, to->session, DISCONNECT_CLOSED);
	} else if (segment->length > 0 && from->is_open && network_reaches(world, from->node, to->node)) {
		send_fin(world, from); /* data for a closed socket draws a reset */
	}
	to->connection->in_flight--;
	connection_free_if_unused(to->connection);
	free(segment);
}

void network_send(struct world *world, struct node *node, uint32_t session, struct bytes bytes)
{
	struct socket *socket = socket_find(node, session);

	if (socket != NULL)
		send_segment(world, socket_peer(socket), bytes);
}

void network_close(struct world *world, struct node *node, uint32_t session)
{
	struct socket *socket = socket_find(node, session);

	if (socket == NULL)
		return;
	send_fin(world, socket_peer(socket));
	socket_close(socket);
}

void network_abort_all(struct world *world, struct node *node)
{
	enum stream before = random_switch(world, STREAM_REACTIONS);

	while (node->socket_count > 0) {
		struct socket *socket = node->sockets[0];

		socket_close(socket);
		if (!node_has_fault(world, node, FAULT_POWER_OFF) && socket_peer(socket)->is_open)
			send_fin(world, socket_peer(socket));
		connection_free_if_unused(socket->connection);
	}
	random_switch(world, before);
}

/* --- Connecting --- */

/* Reports the result of connect() to the client. `cause` is used on failure. */
static void on_connect_result(struct world *world, void *subject, uint64_t cause)
{
	struct connection *connection = subject;
	struct socket *client = &connection->client;

	if (client->is_open && connection->server.is_open) {
		struct endpoint server = {.address = connection->server.node->vpn, .port = MESH_PORT};

		node_on_opened(world, client->node, client->session, &server);
	} else if (client->is_open) {
		socket_close(client);
		node_on_closed(world, client->node, client->session, (enum disconnect)cause);
	}
	connection->in_flight--;
	connection_free_if_unused(connection);
}

/* Delivers the SYN. A machine without meshd refuses immediately; if it is unreachable, the dial times out. */
static void on_syn(struct world *world, void *subject, uint64_t unused)
{
	struct connection *connection = subject;
	struct socket *client = &connection->client;
	struct socket *server = &connection->server;
	bool is_reachable = server->node != NULL && network_reaches(world, client->node, server->node);
	struct endpoint from = {.address = client->node->vpn, .port = CLIENT_PORT};

	(void)unused;
	if (is_reachable)
		schedule_in(world, LATENCY_MS, on_connect_result, connection, DISCONNECT_NO_LISTENER);
	else
		schedule_in(world, CONNECT_TIMEOUT_MS, on_connect_result, connection, DISCONNECT_TIMEOUT);
	if (!client->is_open || !is_reachable || !node_is_listening(server->node))
		return;
	server->session = INCOMING_BIT | (uint32_t)++world->sequence;
	socket_open(world, server);
	node_on_opened(world, server->node, server->session, &from);
}

void network_dial(struct world *world, struct node *node, uint32_t session, const struct endpoint *to)
{
	struct connection *connection = allocate(1, sizeof *connection);
	struct node *server = to->port == MESH_PORT ? node_at_vpn(world, &to->address) : NULL;

	connection->client = (struct socket){.connection = connection, .node = node, .session = session};
	connection->server = (struct socket){.connection = connection, .node = server};
	connection->in_flight = 1;
	socket_open(world, &connection->client);
	schedule_in(world, LATENCY_MS, on_syn, connection, 0);
}
