/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "agent/net/xfr_server.h"

#include <ldns/ldns.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "agent/jobs/pool.h"
#include "agent/net/sockaddr.h"
#include "proto/util/alloc.h"
#include "proto/util/lines.h"

enum {
	MESSAGE_RECORDS = 200, /* of a transfer: well below 64 KiB */
	QUERY_MAX = 512,
	NOTIFY_MS = 2000,
	NOTIFY_TRIES = 5,   /* in a row, then each fifth time, */
	NOTIFY_RARELY = 30, /* and once a minute when the zone is served */
	CLIENT_MS = 30000,
	TTL_S = 60,
};

/* A zone as it is given. */
struct given {
	struct xfr_server *xfr_server;
	char name[DOMAIN_LENGTH_MAX + 1];
	ldns_rr *soa;
	ldns_rr_list *records;
	uint32_t serial;
	bool is_served; /* by the name server */
	unsigned tries; /* since that has changed */
	/* What waits for the serial that the name server has. */
	uint64_t id;
	uint8_t *next;
};

struct xfr_server {
	struct agent *agent;
	uv_udp_t udp;
	uv_tcp_t tcp;
	uv_timer_t timer; /* asks whether the zones are served */
	struct given zones[POOLS_MAX];
	int open;
};

static struct given *find(struct xfr_server *xfr_server, const char *name)
{
	for (unsigned i = 0; i < POOLS_MAX; i++) {
		if (strcmp(xfr_server->zones[i].name, name) == 0)
			return &xfr_server->zones[i];
	}
	return NULL;
}

/* --- answers ---------------------------------------------------------------------------------------------
 */

static struct given *asked_for(struct xfr_server *xfr_server, const ldns_pkt *query, ldns_rr **question)
{
	char *name;
	struct given *zone;

	*question = ldns_rr_list_rr_count(ldns_pkt_question(query)) == 1
	                    ? ldns_rr_list_rr(ldns_pkt_question(query), 0)
	                    : NULL;
	if (*question == NULL)
		return NULL;
	name = ldns_rdf2str(ldns_rr_owner(*question));
	if (name != NULL && name[0] != '\0' && name[strlen(name) - 1] == '.')
		name[strlen(name) - 1] = '\0';
	for (char *at = name; at != NULL && *at != '\0'; at++)
		*at = *at >= 'A' && *at <= 'Z' ? (char)(*at + 32) : *at;
	zone = name != NULL && name[0] != '\0' ? find(xfr_server, name) : NULL;
	free(name);
	return zone != NULL && zone->soa != NULL ? zone : NULL;
}

/* One message with these of the records, in wire form behind its length; the caller frees it. */
static uint8_t *render(const ldns_pkt *query, const ldns_rr *question, ldns_pkt_rcode rcode,
        const ldns_rr *first, const ldns_rr_list *records, size_t from, size_t count, const ldns_rr *last,
        size_t *length)
{
	ldns_pkt *answer = ldns_pkt_new();
	uint8_t *wire = NULL, *framed;

	ldns_pkt_set_id(answer, ldns_pkt_id(query));
	ldns_pkt_set_qr(answer, true);
	ldns_pkt_set_aa(answer, rcode == LDNS_RCODE_NOERROR);
	ldns_pkt_set_rcode(answer, (uint8_t)rcode);
	if (question != NULL)
		ldns_pkt_push_rr(answer, LDNS_SECTION_QUESTION, ldns_rr_clone(question));
	if (first != NULL)
		ldns_pkt_push_rr(answer, LDNS_SECTION_ANSWER, ldns_rr_clone(first));
	for (size_t i = from; i < from + count; i++)
		ldns_pkt_push_rr(answer, LDNS_SECTION_ANSWER, ldns_rr_clone(ldns_rr_list_rr(records, i)));
	if (last != NULL)
		ldns_pkt_push_rr(answer, LDNS_SECTION_ANSWER, ldns_rr_clone(last));
	*length = 0;
	ldns_pkt2wire(&wire, answer, length);
	ldns_pkt_free(answer);
	framed = allocate(1, *length + 2);
	framed[0] = (uint8_t)(*length >> 8);
	framed[1] = (uint8_t)*length;
	if (*length > 0)
		memcpy(framed + 2, wire, *length);
	free(wire);
	return framed;
}

/* All messages of the answer to one query, one after the other. `is_udp`: one, without its length. */
static uint8_t *answer(
        struct xfr_server *xfr_server, const uint8_t *wire, size_t wire_length, bool is_udp, size_t *length)
{
	ldns_pkt *query = NULL;
	ldns_rr *question;
	struct given *zone;
	uint8_t *all = NULL;
	size_t capacity = 0, from = 0, count, part;
	bool is_transfer;

	*length = 0;
	if (ldns_wire2pkt(&query, wire, wire_length) != LDNS_STATUS_OK)
		return NULL;
	if (ldns_pkt_qr(query)) {
		ldns_pkt_free(query);
		return NULL;
	}
	zone = asked_for(xfr_server, query, &question);
	is_transfer = question != NULL && (ldns_rr_get_type(question) == LDNS_RR_TYPE_AXFR ||
	                                          ldns_rr_get_type(question) == LDNS_RR_TYPE_IXFR);
	do {
		bool is_whole = zone != NULL && is_transfer && !is_udp, is_last;
		size_t left = is_whole ? ldns_rr_list_rr_count(zone->records) - from : 0;
		uint8_t *message;

		count = left < MESSAGE_RECORDS ? left : MESSAGE_RECORDS;
		is_last = count == left;
		message = render(query, question, zone != NULL ? LDNS_RCODE_NOERROR : LDNS_RCODE_REFUSED,
		        zone != NULL && from == 0 ? zone->soa : NULL, zone != NULL ? zone->records : NULL,
		        from, count, is_whole && is_last ? zone->soa : NULL, &part);
		buffer_reserve(&all, &capacity, *length + part + 2);
		memcpy(all + *length, message + (is_udp ? 2 : 0), part + (is_udp ? 0 : 2));
		*length += part + (is_udp ? 0 : 2);
		free(message);
		from = is_last ? 0 : from + count;
	} while (from > 0);
	ldns_pkt_free(query);
	return all;
}

/* --- UDP -------------------------------------------------------------------------------------------------
 */

struct datagram {
	uv_udp_send_t send;
	uint8_t *bytes;
};

static void on_sent(uv_udp_send_t *send, int status)
{
	struct datagram *datagram = (struct datagram *)send;

	(void)status;
	free(datagram->bytes);
	free(datagram);
}

static void send_to(struct xfr_server *xfr_server, uint8_t *bytes, size_t length, const struct sockaddr *to)
{
	struct datagram *datagram = allocate(1, sizeof *datagram);
	uv_buf_t buffer = uv_buf_init((char *)bytes, (unsigned)length);

	datagram->bytes = bytes;
	if (uv_udp_send(&datagram->send, &xfr_server->udp, &buffer, 1, to, on_sent) != 0)
		on_sent(&datagram->send, -1);
}

static void on_alloc(uv_handle_t *handle, size_t suggested, uv_buf_t *buffer)
{
	static char input[65536];

	(void)handle;
	(void)suggested;
	*buffer = uv_buf_init(input, sizeof input);
}

static void on_datagram(
        uv_udp_t *udp, ssize_t length, const uv_buf_t *buffer, const struct sockaddr *from, unsigned flags)
{
	uint8_t *bytes;
	size_t answered;

	(void)flags;
	if (length <= 0 || from == NULL)
		return;
	bytes = answer(udp->data, (const uint8_t *)buffer->base, (size_t)length, true, &answered);
	if (bytes != NULL)
		send_to(udp->data, bytes, answered, from);
}

/* --- TCP -------------------------------------------------------------------------------------------------
 */

struct client {
	uv_tcp_t tcp;
	uv_timer_t timer;
	struct xfr_server *xfr_server;
	uint8_t query[QUERY_MAX + 2];
	size_t length;
	uv_write_t write;
	uint8_t *answer;
	int open;
};

static void on_client_closed(uv_handle_t *handle)
{
	struct client *client = handle->data;

	if (--client->open > 0)
		return;
	free(client->answer);
	free(client);
}

static void client_close(struct client *client)
{
	if (uv_is_closing((uv_handle_t *)&client->tcp))
		return;
	uv_close((uv_handle_t *)&client->tcp, on_client_closed);
	uv_close((uv_handle_t *)&client->timer, on_client_closed);
}

static void on_client_late(uv_timer_t *timer)
{
	client_close(timer->data);
}

static void on_client_told(uv_write_t *write, int status)
{
	struct client *client = write->data;

	free(client->answer);
	client->answer = NULL;
	if (status < 0)
		client_close(client);
}

static void on_query(uv_stream_t *stream, ssize_t length, const uv_buf_t *buffer)
{
	struct client *client = stream->data;
	size_t wanted, answered;
	uv_buf_t output;

	if (length < 0 || client->length + (size_t)length > sizeof client->query) {
		client_close(client);
		return;
	}
	memcpy(client->query + client->length, buffer->base, (size_t)length);
	client->length += (size_t)length;
	wanted = client->length >= 2 ? (size_t)client->query[0] << 8 | client->query[1] : SIZE_MAX;
	if (client->length < 2 || client->length - 2 < wanted || client->answer != NULL)
		return;
	client->answer = answer(client->xfr_server, client->query + 2, wanted, false, &answered);
	client->length -= wanted + 2;
	memmove(client->query, client->query + 2 + wanted, client->length);
	if (client->answer == NULL) {
		client_close(client);
		return;
	}
	uv_timer_start(&client->timer, on_client_late, CLIENT_MS, 0);
	output = uv_buf_init((char *)client->answer, (unsigned)answered);
	client->write.data = client;
	uv_write(&client->write, stream, &output, 1, on_client_told);
}

static void on_connection(uv_stream_t *server, int status)
{
	struct xfr_server *xfr_server = server->data;
	struct client *client;

	if (status < 0)
		return;
	client = allocate(1, sizeof *client);
	client->xfr_server = xfr_server;
	client->open = 2;
	client->tcp.data = client->timer.data = client;
	uv_tcp_init(&xfr_server->agent->loop, &client->tcp);
	uv_timer_init(&xfr_server->agent->loop, &client->timer);
	uv_timer_start(&client->timer, on_client_late, CLIENT_MS, 0);
	if (uv_accept(server, (uv_stream_t *)&client->tcp) == 0)
		uv_read_start((uv_stream_t *)&client->tcp, on_alloc, on_query);
	else
		client_close(client);
}

/* --- NOTIFY ----------------------------------------------------------------------------------------------
 */

/* The name server listens on this machine's public address, or on all. */
static void notify(struct xfr_server *xfr_server, const struct given *zone)
{
	const struct settings *settings = &xfr_server->agent->config.settings;
	struct address local = {.length = ADDRESS_V4_BYTES, .bytes = {127, 0, 0, 1}};
	const struct address *places[] = {&local, &settings->public4};
	ldns_pkt *packet = ldns_pkt_query_new(
	        ldns_dname_new_frm_str(zone->name), LDNS_RR_TYPE_SOA, LDNS_RR_CLASS_IN, LDNS_AA);
	uint8_t *wire = NULL;
	size_t length = 0;

	if (packet == NULL)
		return;
	ldns_pkt_set_opcode(packet, LDNS_PACKET_NOTIFY);
	ldns_pkt_set_random_id(packet);
	ldns_pkt_push_rr(packet, LDNS_SECTION_ANSWER, ldns_rr_clone(zone->soa));
	if (ldns_pkt2wire(&wire, packet, &length) == LDNS_STATUS_OK) {
		for (unsigned i = 0; i < 2; i++) {
			struct sockaddr_storage to;

			if (places[i]->length == 0)
				continue;
			sockaddr_of(places[i], 53, &to);
			send_to(xfr_server, array_copy(wire, length, 1), length, (struct sockaddr *)&to);
		}
	}
	free(wire);
	ldns_pkt_free(packet);
}

static void ask_serial(struct xfr_server *xfr_server, struct given *zone, uint64_t id);

/* A copy isn't enough: the name server throws it away if it has a higher serial. It may begin after us, or be
 * slow. */
static void on_timer(uv_timer_t *timer)
{
	struct xfr_server *xfr_server = timer->data;

	for (unsigned i = 0; i < POOLS_MAX; i++) {
		struct given *zone = &xfr_server->zones[i];

		if (zone->soa == NULL || zone->next != NULL)
			continue;
		zone->tries++;
		if (zone->is_served ? zone->tries % NOTIFY_RARELY == 0
		                    : zone->tries < NOTIFY_TRIES || zone->tries % NOTIFY_TRIES == 0)
			ask_serial(xfr_server, zone, 0);
	}
}

const char *xfr_server_pending_zone(const struct xfr_server *xfr_server)
{
	for (unsigned i = 0; xfr_server != NULL && i < POOLS_MAX; i++) {
		if (xfr_server->zones[i].soa != NULL && !xfr_server->zones[i].is_served &&
		        xfr_server->zones[i].tries > NOTIFY_RARELY)
			return xfr_server->zones[i].name;
	}
	return NULL;
}

/* --- a new zone ------------------------------------------------------------------------------------------
 */

static ldns_rr_list *parse(const char *text, char reason[REASON_SIZE])
{
	ldns_rr_list *records = ldns_rr_list_new();
	char line[4096];

	while (*text != '\0') {
		size_t length = strcspn(text, "\n");
		ldns_rr *record = NULL;

		snprintf(line, sizeof line, "%.*s", (int)length, text);
		if (length >= sizeof line ||
		        ldns_rr_new_frm_str(&record, line, TTL_S, NULL, NULL) != LDNS_STATUS_OK) {
			snprintf(reason, REASON_SIZE, "this is no record: %.100s", line);
			ldns_rr_list_deep_free(records);
			return NULL;
		}
		ldns_rr_list_push_rr(records, record);
		text += length + (text[length] == '\n');
	}
	return records;
}

/* Gives it with this serial; `records` NULL: the same ones. */
static void give(struct given *zone, ldns_rr_list *records, uint32_t serial)
{
	char line[4 * DOMAIN_LENGTH_MAX];
	ldns_rr *soa = NULL;

	/* Expires after 28 days: so long the name server serves its copy without us. */
	snprintf(line, sizeof line, "%s. %d IN SOA _by.%s. hostmaster.%s. %u 60 30 2419200 %d", zone->name,
	        TTL_S, zone->name, zone->name, serial, TTL_S);
	if (ldns_rr_new_frm_str(&soa, line, TTL_S, NULL, NULL) != LDNS_STATUS_OK)
		return;
	ldns_rr_free(zone->soa);
	zone->soa = soa;
	zone->serial = serial;
	if (records == NULL)
		return;
	ldns_rr_list_deep_free(zone->records);
	zone->records = records;
	zone->is_served = false;
	zone->tries = 0;
}

/* The name server has told its serial, or (0) it doesn't answer. */
static void on_serial(void *context, uint64_t id, bool ok, struct bytes data)
{
	struct given *zone = context;
	struct xfr_server *xfr_server = zone->xfr_server;
	struct agent *agent = xfr_server->agent;
	struct lines lines = lines_of(ok ? data : bytes_of(NULL, 0));
	struct line line;
	uint32_t serial = (uint32_t)time(NULL);
	uint64_t served = 0;
	char reason[REASON_SIZE] = "";
	ldns_rr_list *records;

	if (lines_next(&lines, &line) && field_number(line.fields[0], UINT32_MAX, &served) &&
	        served >= serial)
		serial = (uint32_t)served + 1;
	if (id == 0) {
		if (zone->soa == NULL || zone->next != NULL)
			return;
		if (zone->is_served != (served == zone->serial)) {
			zone->is_served = !zone->is_served;
			zone->tries = 0;
		}
		if (served > zone->serial)
			give(zone, NULL, serial);
		if (!zone->is_served)
			notify(xfr_server, zone);
		return;
	}
	if (id != zone->id || zone->next == NULL)
		return;
	serial = zone->soa != NULL && zone->serial >= serial ? zone->serial + 1 : serial;
	records = parse((const char *)zone->next, reason);
	free(zone->next);
	zone->next = NULL;
	if (records != NULL) {
		give(zone, records, serial);
		notify(xfr_server, zone);
	}
	uv_timer_start(&xfr_server->timer, on_timer, NOTIFY_MS, NOTIFY_MS);
	core_zone_done(agent->core, agent_now(), id, reason[0] == '\0', text_bytes(reason));
}

static void ask_serial(struct xfr_server *xfr_server, struct given *zone, uint64_t id)
{
	struct writer w = {.max = DOMAIN_LENGTH_MAX + 2};
	uint8_t *question;
	size_t length;

	writer_format(&w, "%s\n", zone->name);
	question = writer_take_text(&w, &length);
	jobs_start(xfr_server->agent->jobs, "serial", question, length, on_serial, zone, id);
}

static bool is_wanted(const struct settings *settings, const char *name)
{
	bool has = false;

	for (unsigned i = 0; i < settings->pool_count; i++)
		has |= strcmp(settings->pools[i].text, name) == 0;
	return has;
}

void xfr_server_set_zone(struct xfr_server *xfr_server, uint64_t id, const char *pool, uint8_t *records)
{
	struct given *zone = find(xfr_server, pool);

	/* There is a place for each pool of the settings. */
	for (unsigned i = 0; i < POOLS_MAX && zone == NULL; i++) {
		if (!is_wanted(&xfr_server->agent->config.settings, xfr_server->zones[i].name))
			zone = &xfr_server->zones[i];
	}
	if (zone == NULL) {
		free(records);
		return;
	}
	if (strcmp(zone->name, pool) != 0) {
		ldns_rr_free(zone->soa);
		zone->soa = NULL;
		snprintf(zone->name, sizeof zone->name, "%s", pool);
	}
	free(zone->next);
	zone->next = records;
	zone->id = id;
	zone->xfr_server = xfr_server;
	ask_serial(xfr_server, zone, id);
}

/* --- life ------------------------------------------------------------------------------------------------
 */

struct xfr_server *xfr_server_create(struct agent *agent, const char **reason)
{
	struct xfr_server *xfr_server = allocate(1, sizeof *xfr_server);
	struct address local = {.length = ADDRESS_V4_BYTES, .bytes = {127, 0, 0, 1}};
	static char told[REASON_SIZE];
	struct sockaddr_storage endpoint;
	int status;

	xfr_server->agent = agent;
	xfr_server->open = 3;
	xfr_server->udp.data = xfr_server->tcp.data = xfr_server->timer.data = xfr_server;
	uv_udp_init(&agent->loop, &xfr_server->udp);
	uv_tcp_init(&agent->loop, &xfr_server->tcp);
	uv_timer_init(&agent->loop, &xfr_server->timer);
	sockaddr_of(&local, XFR_PORT, &endpoint);
	status = uv_udp_bind(&xfr_server->udp, (struct sockaddr *)&endpoint, UV_UDP_REUSEADDR);
	if (status == 0)
		status = uv_udp_recv_start(&xfr_server->udp, on_alloc, on_datagram);
	if (status == 0)
		status = uv_tcp_bind(&xfr_server->tcp, (struct sockaddr *)&endpoint, 0);
	if (status == 0)
		status = uv_listen((uv_stream_t *)&xfr_server->tcp, 16, on_connection);
	if (status == 0)
		return xfr_server;
	snprintf(told, sizeof told, "127.0.0.1, port %d: %s", XFR_PORT, uv_strerror(status));
	*reason = told;
	xfr_server_destroy(xfr_server);
	return NULL;
}

static void on_closed(uv_handle_t *handle)
{
	struct xfr_server *xfr_server = handle->data;

	if (--xfr_server->open > 0)
		return;
	for (unsigned i = 0; i < POOLS_MAX; i++) {
		ldns_rr_free(xfr_server->zones[i].soa);
		ldns_rr_list_deep_free(xfr_server->zones[i].records);
		free(xfr_server->zones[i].next);
	}
	free(xfr_server);
}

void xfr_server_destroy(struct xfr_server *xfr_server)
{
	if (xfr_server == NULL)
		return;
	uv_close((uv_handle_t *)&xfr_server->udp, on_closed);
	uv_close((uv_handle_t *)&xfr_server->tcp, on_closed);
	uv_close((uv_handle_t *)&xfr_server->timer, on_closed);
}
