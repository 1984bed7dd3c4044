/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The hidden primary on a real event loop with a fake clock. The test acts as the secondary and the workers.
 * It uses the linker's --wrap to intercept jobs and replace privileged ports with free ones.
 */
#include "tests/unit/support/unit.h"

#include <errno.h>
#include <poll.h>
#include <time.h>
#include <unistd.h>

#include "agent/net/sockaddr.h"
#include "agent/net/xfr_server.h"
#include "agent/net/zone_rr.h"
#include "agent/net/zone_signer.h"
#include "proto/wire/record.h"
#include "tests/unit/support/loop.h"

enum { CONNECTIONS_MAX = 64, TICK_MS = 2000, MINUTE_TICKS = 30, JOBS_KEPT = 64, NO_RESPONSE = -1 };

static struct rig {
	struct settings settings;
	struct xfr_server *server;
	struct sockaddr_in udp, tcp; /* the server's listening addresses */
	uint16_t primary_port;       /* in place of XFR_PORT */
	int secondary_fds[2];        /* on loopback and on our public address */
	struct started_job {
		struct job_request request;
		uint64_t id;
		job_done_fn *done;
		void *context;
	} jobs[JOBS_KEPT];
	unsigned job_count;
	uint64_t done_id;
	char done_reason[REASON_SIZE];
} rig;

static struct sockaddr_in name_of(int fd)
{
	struct sockaddr_in name = {.sin_port = 0};

	assert_int_equal(getsockname(fd, (struct sockaddr *)&name, &(socklen_t){sizeof name}), 0);
	return name;
}

void __real_sockaddr_of(const struct address *address, uint16_t port, struct sockaddr_storage *out);
void __wrap_sockaddr_of(const struct address *address, uint16_t port, struct sockaddr_storage *out);
void __wrap_job_runner_start(struct job_runner *runner, const struct job_request *request, uint64_t id,
        job_done_fn *done, void *context);

void __wrap_sockaddr_of(const struct address *address, uint16_t port, struct sockaddr_storage *out)
{
	int secondary_fd = rig.secondary_fds[address_compare(address, &loopback_address) != 0];

	if (port == 0) { /* a source address; lld also wraps the calls within sockaddr.c */
		__real_sockaddr_of(address, port, out);
		return;
	}
	assert_true(address->length > 0 && (port == XFR_PORT || port == 53));
	__real_sockaddr_of(
	        address, port == XFR_PORT ? rig.primary_port : ntohs(name_of(secondary_fd).sin_port), out);
}

void __wrap_job_runner_start(struct job_runner *runner, const struct job_request *request, uint64_t id,
        job_done_fn *done, void *context)
{
	(void)runner;
	assert_true(rig.job_count < JOBS_KEPT);
	rig.jobs[rig.job_count] = (struct started_job){.id = id, .done = done, .context = context};
	struct job_request *copy = &rig.jobs[rig.job_count++].request;

	*copy = *request;
	record_copy(
	        job_types[copy->type].request.schema, job_request_record(copy), job_request_record(request));
}

static void on_done(void *context, uint64_t id, const char *reason)
{
	assert_ptr_equal(context, &rig);
	rig.done_id = id;
	snprintf(rig.done_reason, sizeof rig.done_reason, "%s", reason != NULL ? reason : "");
}

static const struct xfr_callbacks callbacks = {.on_done = on_done, .context = &rig};

static void note_port(uv_handle_t *handle, void *unused)
{
	int fd;

	(void)unused;
	if (uv_fileno(handle, &fd) == 0)
		*(handle->type == UV_UDP ? &rig.udp : &rig.tcp) = name_of(fd);
}

static int set_up(void **state)
{
	char error[REASON_SIZE];

	(void)state;
	rig = (struct rig){.settings = {.publish = true, .pools = {{"p.test"}, {"q.test"}}, .pool_count = 2}};
	rig.settings.public4 = (struct address){ADDRESS_V4_BYTES, {127, 0, 0, 2}};
	for (unsigned i = 0; i < 2; i++) {
		struct sockaddr_in name = {.sin_family = AF_INET, .sin_addr = {htonl(INADDR_LOOPBACK + i)}};

		rig.secondary_fds[i] = socket(AF_INET, SOCK_DGRAM, 0);
		assert_int_equal(bind(rig.secondary_fds[i], (struct sockaddr *)&name, sizeof name), 0);
	}
	uv_loop_init(&loop);
	rig.server = xfr_server_create(&loop, NULL, &rig.settings, &callbacks, error);
	uv_walk(&loop, note_port, NULL);
	return rig.server == NULL;
}

/* Fails if the server has left a handle open. */
static int tear_down(void **state)
{
	(void)state;
	xfr_server_destroy(rig.server);
	pass_ms(0);
	for (unsigned i = 0; i < rig.job_count; i++)
		job_request_fini(&rig.jobs[i].request);
	close(rig.secondary_fds[0]);
	close(rig.secondary_fds[1]);
	return uv_loop_close(&loop);
}

/* --- The core and the workers --- */

/* Returns the signing job that a new version of the zone starts. */
static struct started_job *set_zone(const char *pool, uint64_t id)
{
	struct zone_record record = {.type = ZONE_NS, .target = "ns.test"};
	struct effect effect = {.id = id, .data = (uint8_t *)&record, .length = sizeof record};
	unsigned count = rig.job_count;

	snprintf(record.owner, sizeof record.owner, "%s", pool);
	snprintf(effect.name, sizeof effect.name, "%s", pool);
	xfr_server_set_zone(rig.server, &effect);
	assert_int_equal(rig.job_count, count + 1);
	return &rig.jobs[count];
}

static void sign(const struct started_job *job, uint32_t serial, int days_ago)
{
	static const uint8_t secret[IDENTITY_SECRET_SIZE] = {1};
	struct job_result result = {.type = JOB_SIGN_ZONE, .id = job->id, .signed_zone.serial = serial};

	assert_int_equal(job->request.type, JOB_SIGN_ZONE);
	assert_null(zone_sign(secret, job->request.zone, buffer_bytes(&job->request.unsigned_zone.records),
	        time(NULL) - days_ago * ZONE_DAY_S, &result.signed_zone));
	job->done(job->context, &result);
	job_result_fini(&result);
}

static void report_serial(const struct started_job *job, uint32_t serial)
{
	assert_int_equal(job->request.type, JOB_SOA_SERIAL);
	assert_string_equal(job->request.zone, "p.test");
	job->done(job->context, &(struct job_result){.type = JOB_SOA_SERIAL, .soa_serial = serial});
}

/* Returns the job that the next tick starts, or NULL. */
static struct started_job *tick(void)
{
	unsigned count = rig.job_count;

	pass_ms(TICK_MS);
	return rig.job_count > count ? &rig.jobs[count] : NULL;
}

/* Runs `ticks` ticks with the secondary serving `serial`. Returns the number of polls. */
static unsigned polls_in(unsigned ticks, uint32_t serial)
{
	unsigned count = rig.job_count;

	for (unsigned i = 0; i < ticks; i++) {
		const struct started_job *job = tick();

		if (job != NULL)
			report_serial(job, serial);
	}
	return rig.job_count - count;
}

/* --- The secondary --- */

/* An SOA query for p.test with the TCP length prefix. */
static const uint8_t query[] = {
        0, 24, 0, 9, 0, 0, 0, 1, 0, 0, 0, 0, 0, 0, 1, 'p', 4, 't', 'e', 's', 't', 0, 0, 6, 0, 1};
enum { LABEL_AT = 15, TYPE_AT = 23 };

/* Reads one message. Returns the serial in it, 0 if it has no answer, or NO_RESPONSE. */
static int64_t receive_serial(int fd, bool is_tcp, size_t *record_count)
{
	uint8_t wire[UINT16_MAX];
	ssize_t length = recv(fd, wire, is_tcp ? 2 : sizeof wire, MSG_DONTWAIT);
	ldns_pkt *message = NULL;
	int64_t serial = 0;

	if (length <= 0)
		return NO_RESPONSE;
	if (is_tcp)
		length = recv(fd, wire, (size_t)wire[0] << 8 | wire[1], MSG_WAITALL);
	assert_int_equal(ldns_wire2pkt(&message, wire, (size_t)length), LDNS_STATUS_OK);
	if (ldns_pkt_ancount(message) > 0)
		serial = ldns_rdf2native_int32(ldns_rr_rdf(ldns_rr_list_rr(ldns_pkt_answer(message), 0), 2));
	if (record_count != NULL)
		*record_count = ldns_pkt_ancount(message);
	ldns_pkt_free(message);
	return serial;
}

static int connect_to(int type)
{
	const struct sockaddr_in *server = type == SOCK_DGRAM ? &rig.udp : &rig.tcp;
	int fd = socket(AF_INET, type, 0);

	assert_int_equal(connect(fd, (const struct sockaddr *)server, sizeof *server), 0);
	pass_ms(0);
	return fd;
}

static void send_all(int fd, const void *data, size_t length)
{
	assert_int_equal(send(fd, data, length, MSG_NOSIGNAL), length);
	pass_ms(0);
}

/* Asks over UDP for the SOA of LABEL.test, in a datagram with `padding` more bytes. */
static int64_t served_serial(char label, size_t padding)
{
	uint8_t wire[2000] = {0};
	int fd = connect_to(SOCK_DGRAM);
	int64_t serial;

	memcpy(wire, query, sizeof query);
	wire[LABEL_AT] = (uint8_t)label;
	send_all(fd, wire + 2, sizeof query - 2 + padding);
	serial = receive_serial(fd, false, NULL);
	close(fd);
	return serial;
}

static bool is_closed(int fd)
{
	ssize_t length = recv(fd, &(char){0}, 1, MSG_DONTWAIT);

	return length == 0 || (length < 0 && errno == ECONNRESET);
}

static unsigned notifications(unsigned address, uint32_t serial)
{
	unsigned count = 0;

	while (receive_serial(rig.secondary_fds[address], false, NULL) == serial)
		count++;
	return count;
}

/* --- Tests --- */

/* SPEC 10.6 */
static void serves_signed_zone_and_notifies_secondary(void **state)
{
	const struct started_job *job = set_zone("p.test", 5);

	(void)state;
	assert_int_equal(served_serial('p', 0), 0);
	assert_null(tick());
	sign(job, 100, 0);
	assert_true(rig.done_id == 5 && rig.done_reason[0] == '\0');
	assert_true(notifications(0, 100) == 1 && notifications(1, 100) == 1);
	rig.settings.public4.length = 0;
	sign(set_zone("q.test", 6), 200, 0);
	assert_true(notifications(0, 200) == 1 && notifications(1, 200) == 0);
	assert_true(
	        served_serial('p', 0) == 100 && served_serial('q', 0) == 200 && served_serial('r', 0) == 0);
	assert_int_equal(served_serial('p', 1500), NO_RESPONSE);
}

static void keeps_the_old_version_until_the_latest_is_signed(void **state)
{
	const struct started_job *older, *newer;

	(void)state;
	sign(set_zone("p.test", 1), 100, 0);
	older = set_zone("p.test", 2);
	newer = set_zone("p.test", 3);
	assert_int_equal(newer->request.unsigned_zone.serial, 100);
	sign(older, 101, 0);
	assert_true(rig.done_id == 1 && tick() == NULL);
	newer->done(newer->context,
	        &(struct job_result){.id = newer->id, .error = JOB_ERROR_FAILED, .reason.text = "no key"});
	assert_true(rig.done_id == 3 && strcmp(rig.done_reason, "no key") == 0);

	newer = set_zone("p.test", 4); /* its records have no SOA yet */
	newer->done(newer->context,
	        &(struct job_result){.id = newer->id, .signed_zone = newer->request.unsigned_zone});
	assert_string_equal(rig.done_reason, "the signer's output is malformed");
	assert_int_equal(served_serial('p', 0), 100);
}

/* SPEC 10.8 */
static void stops_answering_before_secondary_could_serve_expired_signatures(void **state)
{
	(void)state;
	sign(set_zone("p.test", 1), 100, 1);
	sign(set_zone("q.test", 2), 200, 3);
	assert_true(served_serial('p', 0) == 100 && served_serial('q', 0) == 0);
	rig.settings.publish = false;
	assert_true(served_serial('p', 0) == 0 && tick() == NULL);
}

static void new_pool_reuses_slot_of_removed_pool(void **state)
{
	const struct started_job *job;

	(void)state;
	sign(set_zone("p.test", 1), 100, 0);
	sign(set_zone("q.test", 2), 200, 0);
	rig.settings.pools[1] = (struct domain_name){"r.test"};
	assert_int_equal(served_serial('q', 0), 0);
	job = set_zone("r.test", 3);
	assert_int_equal(served_serial('q', 0), 0);
	sign(job, 300, 0);
	assert_true(served_serial('p', 0) == 100 && served_serial('r', 0) == 300);
}

static void repeats_notify_while_the_secondary_lags_and_reports_it_after_a_minute(void **state)
{
	(void)state;
	assert_null(xfr_server_pending_zone(NULL));
	sign(set_zone("p.test", 1), 100, 0);
	assert_int_equal(polls_in(5, 99), 5);
	assert_int_equal(polls_in(MINUTE_TICKS - 5, 99), 5);
	assert_int_equal(notifications(0, 100), 11);
	assert_null(xfr_server_pending_zone(rig.server));
	assert_null(tick());
	assert_string_equal(xfr_server_pending_zone(rig.server), "p.test");
	rig.settings.publish = false;
	assert_null(xfr_server_pending_zone(rig.server));
	rig.settings.publish = true;

	assert_int_equal(polls_in(4, 100), 1);
	assert_int_equal(polls_in(MINUTE_TICKS - 1, 100), 0);
	assert_int_equal(polls_in(MINUTE_TICKS + 2, 100), 2);
	assert_true(xfr_server_pending_zone(rig.server) == NULL && notifications(0, 100) == 0);
	sign(set_zone("p.test", 2), 101, 0);
	assert_true(xfr_server_pending_zone(rig.server) == NULL && polls_in(2, 100) == 2);
}

static void signs_again_if_the_secondary_has_a_higher_serial(void **state)
{
	const struct started_job *asked;

	(void)state;
	sign(set_zone("p.test", 1), 100, 0);
	asked = tick();
	assert_null(tick());
	rig.done_id = 99;
	report_serial(asked, 500);
	sign(asked + 1, 501, 0);
	assert_true(served_serial('p', 0) == 501 && rig.done_id == 99);

	asked = tick();
	set_zone("p.test", 2);
	report_serial(asked, 600);
	assert_ptr_equal(rig.jobs + rig.job_count, asked + 2);
}

static void answers_fragmented_and_pipelined_tcp_queries(void **state)
{
	uint8_t three[3][sizeof query];
	int fd = connect_to(SOCK_STREAM);
	size_t records[3] = {0};

	(void)state;
	sign(set_zone("p.test", 1), 100, 0);
	setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &(int){1}, sizeof(int));
	for (size_t i = 0; i < sizeof query; i++) {
		assert_int_equal(receive_serial(fd, true, NULL), NO_RESPONSE);
		send_all(fd, query + i, 1);
	}
	assert_int_equal(receive_serial(fd, true, NULL), 100);
	close(fd);

	fd = connect_to(SOCK_STREAM);
	for (unsigned i = 0; i < 3; i++)
		memcpy(three[i], query, sizeof query);
	three[1][TYPE_AT] = LDNS_RR_TYPE_AXFR;
	send_all(fd, three, sizeof three);
	for (unsigned i = 0; i < 3; i++) {
		poll(&(struct pollfd){.fd = fd, .events = POLLIN}, 1,
		        5000); /* Nagle's algorithm may delay it */
		assert_int_equal(receive_serial(fd, true, &records[i]), 100);
	}
	assert_true(records[0] == 1 && records[1] > 3 && records[2] == 1);
	close(fd);
}

static void closes_connection_on_timeout_junk_or_oversized_query(void **state)
{
	static const uint8_t junk[] = {0, 1, 0}, endless[2000] = {0xff};
	int fds[] = {connect_to(SOCK_STREAM), connect_to(SOCK_STREAM), connect_to(SOCK_STREAM)};

	(void)state;
	send_all(fds[0], junk, sizeof junk);
	send_all(fds[1], endless, sizeof endless);
	assert_true(is_closed(fds[0]) && is_closed(fds[1]) && !is_closed(fds[2]));
	pass_ms(30000);
	assert_true(is_closed(fds[2]));
	for (unsigned i = 0; i < 3; i++)
		close(fds[i]);
}

static void idle_connections_cannot_shut_out_the_secondary(void **state)
{
	int fds[CONNECTIONS_MAX + 2];

	(void)state;
	for (unsigned i = 0; i < CONNECTIONS_MAX + 2; i++)
		fds[i] = connect_to(SOCK_STREAM);
	for (unsigned i = 0; i < CONNECTIONS_MAX + 2; i++) {
		assert_int_equal(is_closed(fds[i]), i < 2);
		close(fds[i]);
	}
}

static void reports_listen_error(void **state)
{
	char error[REASON_SIZE] = "";

	(void)state;
	rig.primary_port = ntohs(rig.tcp.sin_port);
	assert_null(xfr_server_create(&loop, NULL, &rig.settings, &callbacks, error));
	assert_string_equal(error, "127.0.0.1, port 42: address already in use");
}

static void a_flood_of_connections_does_not_stall_the_loop(void **state)
{
	(void)state;
	assert_true(count_accepted_in_one_turn((struct sockaddr *)&rig.tcp, sizeof rig.tcp) <= 1);
}

#define RIGGED(test) cmocka_unit_test_setup_teardown(test, set_up, tear_down)
UNIT_MAIN(RIGGED(serves_signed_zone_and_notifies_secondary),
        RIGGED(keeps_the_old_version_until_the_latest_is_signed),
        RIGGED(stops_answering_before_secondary_could_serve_expired_signatures),
        RIGGED(new_pool_reuses_slot_of_removed_pool),
        RIGGED(repeats_notify_while_the_secondary_lags_and_reports_it_after_a_minute),
        RIGGED(signs_again_if_the_secondary_has_a_higher_serial),
        RIGGED(answers_fragmented_and_pipelined_tcp_queries),
        RIGGED(closes_connection_on_timeout_junk_or_oversized_query),
        RIGGED(idle_connections_cannot_shut_out_the_secondary), RIGGED(reports_listen_error),
        RIGGED(a_flood_of_connections_does_not_stall_the_loop))
