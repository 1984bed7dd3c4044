/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "agent/net/xfr_server.h"

#include <stdio.h>
#include <stdlib.h>
#include <time.h>

#include "agent/net/sockaddr.h"
#include "agent/net/xfr_response.h"
#include "agent/net/zone_rr.h"
#include "proto/util/alloc.h"
#include "proto/util/assert.h"

enum {
	/* Any local user can connect, so reserve most of our 1024 descriptors for peers and jobs. */
	CONNECTIONS_MAX = 64,
	CONNECTION_TIMEOUT_MS = 30000, /* for a query and its response */
	QUERY_SIZE_MAX = 1232,
	LENGTH_PREFIX_SIZE = 2,

	/* While the secondary lags, its serial is polled at each of the first FAST_POLL_TICKS timer ticks,
	 * and then at every fifth. Once it is current, it is polled once a minute. */
	TICK_MS = 2000,
	FAST_POLL_TICKS = 5,
	MINUTE_TICKS = 60000 / TICK_MS,

	SECONDARY_PORT = 53,
};

struct served_zone {
	struct xfr_server *server;
	char name[DOMAIN_LENGTH_MAX + 1]; /* "": the slot is free */
	struct xfr_zone current;
	uint32_t serial;
	int64_t expires_s; /* signature expiry for `current`, as Unix time */
	bool is_in_sync;   /* the secondary serves `serial` */
	unsigned ticks;    /* timer ticks since is_in_sync changed, or `current` was replaced */
	bool is_polling;   /* a routine JOB_SOA_SERIAL is in flight */

	struct buffer records; /* latest unsigned records, in wire format */
	uint64_t effect_id;    /* the EFFECT_ZONE that set `records`; 0 after on_done */
	uint64_t version;      /* counts the signing jobs; only the result of the latest is used */
	bool is_signing;
};

struct connection {
	struct xfr_server *server;
	uv_tcp_t tcp;
	uv_timer_t timer;
	unsigned open_handles;
	uint8_t input[LENGTH_PREFIX_SIZE + QUERY_SIZE_MAX];
	size_t input_length;
	uv_write_t write;
	struct buffer response; /* empty unless it is being sent */
};

struct xfr_server {
	struct job_runner *jobs;
	const struct settings *settings;
	struct xfr_callbacks callbacks;
	uv_udp_t udp;
	uv_tcp_t listener;
	uv_timer_t timer;
	unsigned open_handles;
	struct served_zone zones[POOLS_MAX];
	struct connection *connections[CONNECTIONS_MAX]; /* oldest first */
	unsigned connection_count;
	uint8_t datagram[QUERY_SIZE_MAX];
};

/* Returns true if we are still configured to publish `pool`. */
static bool is_configured(const struct settings *settings, const char *pool)
{
	return settings->publish && domain_names_contain(settings->pools, settings->pool_count, pool);
}

static void respond(const struct xfr_server *server, struct buffer *out, struct bytes query, bool is_tcp)
{
	const struct xfr_zone *zones[POOLS_MAX];
	unsigned count = 0;

	for (unsigned i = 0; i < POOLS_MAX; i++) {
		/*
		 * Each answer extends the secondary's copy by ZONE_EXPIRE_S, so answer only if the signatures
		 * outlast that.
		 */
		if (time(NULL) + ZONE_EXPIRE_S < server->zones[i].expires_s &&
		        is_configured(server->settings, server->zones[i].name))
			zones[count++] = &server->zones[i].current;
	}
	*out = (struct buffer){.max = SIZE_MAX};
	xfr_respond(out, zones, count, query, is_tcp);
}

/* --- UDP --- */

/* Drops the datagram instead of queuing it if the socket is busy. The client will retry. */
static void send_datagram(struct xfr_server *server, const struct buffer *message, const struct sockaddr *to)
{
	uv_buf_t buffer = uv_buf_init((char *)message->data, (unsigned)message->length);

	if (message->length > 0)
		uv_udp_try_send(&server->udp, &buffer, 1, to);
}

static void provide_datagram_buffer(uv_handle_t *handle, size_t suggested_size, uv_buf_t *buffer)
{
	struct xfr_server *server = handle->data;

	(void)suggested_size;
	*buffer = uv_buf_init((char *)server->datagram, sizeof server->datagram);
}

static void on_datagram(
        uv_udp_t *udp, ssize_t length, const uv_buf_t *buffer, const struct sockaddr *from, unsigned flags)
{
	struct buffer response;

	if (length <= 0 || from == NULL || (flags & UV_UDP_PARTIAL) != 0)
		return;
	respond(udp->data, &response, bytes_of(buffer->base, (size_t)length), false);
	send_datagram(udp->data, &response, from);
	buffer_fini(&response);
}

/* --- TCP --- */

static void on_connection_handle_closed(uv_handle_t *handle)
{
	struct connection *connection = handle->data;

	if (--connection->open_handles > 0)
		return;
	buffer_fini(&connection->response);
	free(connection);
}

static void close_connection(struct connection *connection)
{
	struct xfr_server *server = connection->server;
	unsigned remaining = 0;

	if (uv_is_closing((uv_handle_t *)&connection->tcp))
		return;
	for (unsigned i = 0; i < server->connection_count; i++) {
		if (server->connections[i] != connection)
			server->connections[remaining++] = server->connections[i];
	}
	server->connection_count = remaining;
	uv_close((uv_handle_t *)&connection->tcp, on_connection_handle_closed);
	uv_close((uv_handle_t *)&connection->timer, on_connection_handle_closed);
}

static void on_connection_timeout(uv_timer_t *timer)
{
	close_connection(timer->data);
}

static void provide_stream_buffer(uv_handle_t *handle, size_t suggested_size, uv_buf_t *buffer)
{
	struct connection *connection = handle->data;

	/* If the input is full, libuv reports UV_ENOBUFS, and the connection is closed. */
	(void)suggested_size;
	*buffer = uv_buf_init((char *)connection->input + connection->input_length,
	        (unsigned)(sizeof connection->input - connection->input_length));
}

static void on_response_sent(uv_write_t *write, int status);

/* Answers the first query in the input, if it is complete and no response is being sent. */
static void serve_next_query(struct connection *connection)
{
	size_t length, used;
	uv_buf_t buffer;

	if (connection->response.length > 0 || connection->input_length < LENGTH_PREFIX_SIZE)
		return;
	length = (size_t)connection->input[0] << 8 | connection->input[1];
	used = LENGTH_PREFIX_SIZE + length;
	if (connection->input_length < used)
		return;
	respond(connection->server, &connection->response,
	        bytes_of(connection->input + LENGTH_PREFIX_SIZE, length), true);
	connection->input_length -= used;
	memmove(connection->input, connection->input + used, connection->input_length);

	buffer = uv_buf_init((char *)connection->response.data, (unsigned)connection->response.length);
	uv_timer_start(&connection->timer, on_connection_timeout, CONNECTION_TIMEOUT_MS, 0);
	if (buffer.len == 0 || uv_write(&connection->write, (uv_stream_t *)&connection->tcp, &buffer, 1,
	                               on_response_sent) != 0)
		close_connection(connection);
}

static void on_response_sent(uv_write_t *write, int status)
{
	struct connection *connection = write->data;

	buffer_fini(&connection->response);
	if (status < 0 || uv_is_closing((uv_handle_t *)&connection->tcp))
		close_connection(connection);
	else
		serve_next_query(connection);
}

static void on_stream_input(uv_stream_t *stream, ssize_t length, const uv_buf_t *buffer)
{
	struct connection *connection = stream->data;

	(void)buffer;
	if (length < 0) {
		close_connection(connection);
		return;
	}
	connection->input_length += (size_t)length;
	serve_next_query(connection);
}

/*
 * Closes the oldest idle connection, or else the oldest. Refusing the new one instead would let a local user
 * shut out the secondary, which needs its connection only for a moment.
 */
static void evict_connection(struct xfr_server *server)
{
	for (unsigned i = 0; i < server->connection_count; i++) {
		if (server->connections[i]->response.length == 0) {
			close_connection(server->connections[i]);
			return;
		}
	}
	close_connection(server->connections[0]);
}

static void accept_connection(uv_timer_t *timer)
{
	struct connection *connection = timer->data;

	uv_timer_start(&connection->timer, on_connection_timeout, CONNECTION_TIMEOUT_MS, 0);
	if (uv_accept((uv_stream_t *)&connection->server->listener, (uv_stream_t *)&connection->tcp) != 0 ||
	        uv_read_start((uv_stream_t *)&connection->tcp, provide_stream_buffer, on_stream_input) != 0)
		close_connection(connection);
}

/* Defers uv_accept() to the next loop iteration; before libuv 1.45, a flood would stall the loop. */
static void on_connection(uv_stream_t *listener, int status)
{
	struct xfr_server *server = listener->data;
	struct connection *connection;

	if (status < 0)
		return;
	if (server->connection_count == CONNECTIONS_MAX)
		evict_connection(server);
	connection = allocate(1, sizeof *connection);
	server->connections[server->connection_count++] = connection;
	connection->server = server;
	connection->open_handles = 2;
	uv_tcp_init(listener->loop, &connection->tcp);
	uv_timer_init(listener->loop, &connection->timer);
	connection->tcp.data = connection->timer.data = connection->write.data = connection;
	uv_timer_start(&connection->timer, accept_connection, 0, 0);
}

/* --- Keeping the secondary current --- */

/* Sends NOTIFY to loopback and to our public address, since the secondary may listen on either. */
static void notify_secondary(const struct served_zone *zone)
{
	struct address outer = sockaddr_behind_nat(&zone->server->settings->public4);
	const struct address *targets[] = {&loopback_address, &outer};
	struct buffer message = {.max = SIZE_MAX};

	xfr_notify(&message, &zone->current);
	for (unsigned i = 0; i < ARRAY_COUNT(targets); i++) {
		struct sockaddr_storage to;

		if (targets[i]->length == 0)
			continue;
		sockaddr_of(targets[i], SECONDARY_PORT, &to);
		send_datagram(zone->server, &message, (struct sockaddr *)&to);
	}
	buffer_fini(&message);
}

/* Serves `signed_zone` from now on. Returns false if it is malformed. */
static bool install(struct served_zone *zone, const struct wire_zone *signed_zone)
{
	ldns_rr_list *records = ldns_rr_list_new();
	ldns_rr *soa;

	MEMORY(records != NULL);
	if (!zone_rr_list_decode(buffer_bytes(&signed_zone->records), records) ||
	        ldns_rr_get_type(ldns_rr_list_rr(records, ldns_rr_list_rr_count(records) - 1)) !=
	                LDNS_RR_TYPE_SOA) {
		ldns_rr_list_deep_free(records);
		return false;
	}
	soa = ldns_rr_list_pop_rr(records);
	ldns_rr_free(zone->current.soa);
	ldns_rr_list_deep_free(zone->current.records);
	zone->current = (struct xfr_zone){soa, records};
	zone->serial = signed_zone->serial;
	zone->expires_s = signed_zone->expires_s;
	zone->is_in_sync = false;
	zone->ticks = 0;
	notify_secondary(zone);
	return true;
}

static void on_signed(void *context, const struct job_result *result)
{
	struct served_zone *zone = context;
	const struct xfr_callbacks *callbacks = &zone->server->callbacks;
	uint64_t effect_id = zone->effect_id;
	const char *reason = NULL;

	if (result->id != zone->version)
		return;
	zone->is_signing = false;
	zone->effect_id = 0;
	if (result->error != JOB_OK)
		reason = result->reason.text;
	else if (!install(zone, &result->signed_zone))
		reason = "the signer's output is malformed";
	if (effect_id != 0)
		callbacks->on_done(callbacks->context, effect_id, reason);
}

/* Starts a job that signs the latest records, with a serial above our last one and the secondary's. */
static void start_signing(struct served_zone *zone)
{
	/* The request borrows the records, so it is not freed. */
	struct job_request request = {
	        .type = JOB_SIGN_ZONE, .unsigned_zone = {.serial = zone->serial, .records = zone->records}};

	memcpy(request.zone, zone->name, sizeof request.zone);
	zone->is_signing = true;
	job_runner_start(zone->server->jobs, &request, ++zone->version, on_signed, zone);
}

/*
 * Compares the secondary's serial with ours. Re-signs the zone if the secondary is ahead, and repeats NOTIFY
 * if it is behind. We poll because a secondary that is ahead completes a transfer but then discards it.
 */
static void on_polled_serial(void *context, const struct job_result *result)
{
	struct served_zone *zone = context;
	bool is_in_sync = result->soa_serial == zone->serial;

	zone->is_polling = false;
	if (zone->current.soa == NULL || zone->is_signing)
		return;
	if (zone->is_in_sync != is_in_sync)
		zone->ticks = 0;
	zone->is_in_sync = is_in_sync;
	if (result->soa_serial > zone->serial)
		start_signing(zone);
	else if (!is_in_sync)
		notify_secondary(zone);
}

static void poll_serial(struct served_zone *zone)
{
	struct job_request request = {.type = JOB_SOA_SERIAL};

	memcpy(request.zone, zone->name, sizeof request.zone);
	zone->is_polling = true;
	job_runner_start(zone->server->jobs, &request, 0, on_polled_serial, zone);
}

static bool is_poll_due(const struct served_zone *zone)
{
	if (zone->is_in_sync)
		return zone->ticks % MINUTE_TICKS == 0;
	return zone->ticks < FAST_POLL_TICKS || zone->ticks % FAST_POLL_TICKS == 0;
}

static void on_tick(uv_timer_t *timer)
{
	struct xfr_server *server = timer->data;

	for (unsigned i = 0; i < POOLS_MAX; i++) {
		struct served_zone *zone = &server->zones[i];

		if (zone->current.soa == NULL || zone->is_signing ||
		        !is_configured(server->settings, zone->name))
			continue;
		zone->ticks++;
		if (!zone->is_polling && is_poll_due(zone))
			poll_serial(zone);
	}
}

const char *xfr_server_pending_zone(const struct xfr_server *server)
{
	for (unsigned i = 0; server != NULL && i < POOLS_MAX; i++) {
		const struct served_zone *zone = &server->zones[i];

		if (zone->current.soa != NULL && !zone->is_in_sync && zone->ticks > MINUTE_TICKS &&
		        is_configured(server->settings, zone->name))
			return zone->name;
	}
	return NULL;
}

const struct xfr_zone *xfr_server_get_zone(const struct xfr_server *server, const char *pool)
{
	for (unsigned i = 0; server != NULL && i < POOLS_MAX; i++) {
		if (server->zones[i].current.soa != NULL && strcmp(server->zones[i].name, pool) == 0)
			return &server->zones[i].current;
	}
	return NULL;
}

/* --- New records --- */

/* Finds or allocates the slot for `pool`, reusing slots of unconfigured zones. Returns NULL if full. */
static struct served_zone *get_zone(struct xfr_server *server, const char *pool)
{
	struct served_zone *unused = NULL;

	for (unsigned i = 0; i < POOLS_MAX; i++) {
		if (strcmp(server->zones[i].name, pool) == 0)
			return &server->zones[i];
		if (unused == NULL && !is_configured(server->settings, server->zones[i].name))
			unused = &server->zones[i];
	}
	if (unused == NULL)
		return NULL;
	ldns_rr_free(unused->current.soa);
	unused->current.soa = NULL;
	snprintf(unused->name, sizeof unused->name, "%s", pool);
	return unused;
}

void xfr_server_set_zone(struct xfr_server *server, const struct effect *effect)
{
	struct served_zone *zone = get_zone(server, effect->name);
	ldns_rr_list *records;

	if (zone == NULL)
		return;
	records = zone_rr_list_new(effect, server->callbacks.on_bad_record, server->callbacks.context);
	buffer_fini(&zone->records);
	zone->records = zone_rr_list_encode(records);
	ldns_rr_list_deep_free(records);
	zone->effect_id = effect->id;
	start_signing(zone);
}

/* --- Start and stop --- */

/* Returns 0 or a libuv error. */
static int start_listening(struct xfr_server *server)
{
	struct sockaddr_storage local;
	int status;

	sockaddr_of(&loopback_address, XFR_PORT, &local);
	status = uv_udp_bind(&server->udp, (struct sockaddr *)&local, 0);
	if (status == 0)
		status = uv_udp_recv_start(&server->udp, provide_datagram_buffer, on_datagram);
	if (status == 0)
		status = uv_tcp_bind(&server->listener, (struct sockaddr *)&local, 0);
	if (status == 0)
		status = uv_listen((uv_stream_t *)&server->listener, CONNECTIONS_MAX, on_connection);
	return status;
}

struct xfr_server *xfr_server_create(uv_loop_t *loop, struct job_runner *jobs,
        const struct settings *settings, const struct xfr_callbacks *callbacks, char error[REASON_SIZE])
{
	struct xfr_server *server = allocate(1, sizeof *server);
	int status;

	server->jobs = jobs;
	server->settings = settings;
	server->callbacks = *callbacks;
	for (unsigned i = 0; i < POOLS_MAX; i++)
		server->zones[i].server = server;
	server->open_handles = 3;
	uv_udp_init(loop, &server->udp);
	uv_tcp_init(loop, &server->listener);
	uv_timer_init(loop, &server->timer);
	server->udp.data = server->listener.data = server->timer.data = server;

	status = start_listening(server);
	if (status != 0) {
		snprintf(error, REASON_SIZE, "127.0.0.1, port %d: %s", XFR_PORT, uv_strerror(status));
		xfr_server_destroy(server);
		return NULL;
	}
	uv_timer_start(&server->timer, on_tick, TICK_MS, TICK_MS);
	return server;
}

static void on_server_handle_closed(uv_handle_t *handle)
{
	struct xfr_server *server = handle->data;

	if (--server->open_handles > 0)
		return;
	for (unsigned i = 0; i < POOLS_MAX; i++) {
		ldns_rr_free(server->zones[i].current.soa);
		ldns_rr_list_deep_free(server->zones[i].current.records);
		buffer_fini(&server->zones[i].records);
	}
	free(server);
}

void xfr_server_destroy(struct xfr_server *server)
{
	if (server == NULL)
		return;
	while (server->connection_count > 0)
		close_connection(server->connections[0]);
	uv_close((uv_handle_t *)&server->udp, on_server_handle_closed);
	uv_close((uv_handle_t *)&server->listener, on_server_handle_closed);
	uv_close((uv_handle_t *)&server->timer, on_server_handle_closed);
}
