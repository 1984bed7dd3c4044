/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * One turn: things happen, and each is a call into the core. Before the loop sleeps, all that the core wants
 * is carried out, and the timer is set to when the core wants to be woken. So nobody has to call the loop.
 */
#include "agent/daemon.h"

#include <errno.h>
#include <fcntl.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "agent/control/server.h"
#include "agent/jobs/pool.h"
#include "agent/net/sockaddr.h"
#include "agent/net/xfr_server.h"
#include "agent/sd_notify.h"
#include "agent/state_restore.h"
#include "proto/context.h"
#include "proto/util/alloc.h"
#include "store/identity.h"
#include "store/state_db.h"

enum { LOOK_MS = 3000, QUEUE_BYTES = 64 * 1024 * 1024, SEED_SIZE = 32 };

/* --- effects ---------------------------------------------------------------------------------------------
 */

static void on_job_done(void *context, const struct job_result *result)
{
	struct agent *agent = context;

	core_job_done(agent->core, agent_now(), result);
}

static void on_zone_published(void *context, uint64_t id)
{
	struct agent *agent = context;

	core_zone_done(agent->core, agent_now(), id, true, bytes_of(NULL, 0));
}

static void on_bad_record(void *context, const char *zone, const char *record)
{
	struct agent *agent = context;

	core_log(agent->core, agent_now(),
	        &(struct event){.code = EVENT_RECORD_SKIPPED, .domain = zone, .reason = record});
}

/* The XFR server starts with the first zone, so that only a publisher needs its port. */
static void publish_zone(struct agent *agent, const struct effect *effect)
{
	const struct xfr_callbacks callbacks = {on_zone_published, on_bad_record, agent};
	char error[REASON_SIZE] = "";

	if (agent->xfr_server == NULL)
		agent->xfr_server = xfr_server_create(
		        &agent->loop, agent->jobs, &agent->config.settings, &callbacks, error);
	if (agent->xfr_server != NULL)
		xfr_server_set_zone(agent->xfr_server, effect);
	else
		core_zone_done(agent->core, agent_now(), effect->id, false, text_bytes(error));
}

/* Takes the effect's data, or frees it. */
static void carry_out(struct agent *agent, struct effect *effect)
{
	struct endpoint source = agent->config.settings.vpn;

	switch (effect->type) {
	case EFFECT_SEND:
		transport_send(agent->transport, effect->session, effect->data, effect->length);
		return;
	case EFFECT_DIAL:
		transport_dial(agent->transport, effect->session, &source.address, &effect->endpoint.address,
		        effect->endpoint.port);
		break;
	case EFFECT_CLOSE:
		transport_close(agent->transport, effect->session);
		break;
	case EFFECT_PERSIST:
		state_db_put(agent->keep, effect->name, bytes_of(effect->data, effect->length));
		break;
	case EFFECT_ZONE:
		publish_zone(agent, effect);
		break;
	case EFFECT_JOB:
		job_pool_start(agent->jobs, effect->request, effect->id, on_job_done, agent);
		break;
	case EFFECT_LOG:
		log_write(&agent->log, (const struct event_record *)(const void *)effect->data);
		break;
	}
	effect_fini(effect);
}

static void carry_out_all(struct agent *agent)
{
	struct effect effect;

	while (core_effect_next(agent->core, &effect))
		carry_out(agent, &effect);
}

static void on_tick(uv_timer_t *timer)
{
	struct agent *agent = timer->data;

	core_tick(agent->core, agent_now());
}

static void on_turn(uv_prepare_t *turn)
{
	struct agent *agent = turn->data;
	int64_t due_ms, now_ms;

	carry_out_all(agent);
	due_ms = core_deadline(agent->core);
	now_ms = agent_now().mono_ms;
	if (due_ms != NEVER_MS)
		uv_timer_start(&agent->timer, on_tick, due_ms > now_ms ? (uint64_t)(due_ms - now_ms) : 0, 0);
}

/* --- connections -----------------------------------------------------------------------------------------
 */

static void on_opened(void *context, uint32_t id, const struct address *address, uint16_t port)
{
	struct agent *agent = context;

	core_opened(agent->core, agent_now(), id, &(struct endpoint){*address, port});
}

static void on_received(void *context, uint32_t id, struct bytes bytes)
{
	struct agent *agent = context;

	core_recv(agent->core, agent_now(), id, bytes);
	/* Before more is read in this turn: only the queue of what is sent bounds how much a peer can ask
	 * for. */
	carry_out_all(agent);
}

static void on_closed(void *context, uint32_t id, enum disconnect cause)
{
	struct agent *agent = context;

	core_closed(agent->core, agent_now(), id, cause);
}

/* The VPN's address comes and goes. When it is back, everybody is tried at once. */
static void listen_in_vpn(struct agent *agent)
{
	const struct endpoint *endpoint = &agent->config.settings.vpn;
	bool was_listening = agent->is_listening;
	const char *reason = "";

	agent->host.lacks_vpn_address = !sockaddr_is_local(&endpoint->address);
	if (agent->host.lacks_vpn_address)
		transport_lose(agent->transport);
	agent->is_listening =
	        !agent->host.lacks_vpn_address &&
	        transport_listen(agent->transport, &endpoint->address, endpoint->port, &reason) == RESULT_OK;
	sanitize_text(text_bytes(agent->is_listening ? "" : reason), agent->host.listen_error);
	core_set_host_status(agent->core, &agent->host);
	if (was_listening == agent->is_listening)
		return;
	core_route_hint(agent->core, agent_now(), &(struct address){.length = 0});
}

/* The way to an own address begins there. Behind a router nothing is known of it. */
static void look_at_public_address(struct agent *agent)
{
	const struct settings *settings = &agent->config.settings;
	struct address source =
	        settings->public4.length > 0 ? sockaddr_source(&settings->public4) : settings->public4;
	bool is_new = source.length > 0 && address_compare(&source, &settings->public4) != 0 &&
	              settings_is_public(settings, &source);

	agent->host.new_public_address = is_new ? source : (struct address){.length = 0};
}

static void write_kept(struct agent *agent)
{
	bool is_written = state_db_flush(agent->keep);

	if (!is_written && !agent->cant_write)
		agent_log(agent, "what meshd remembers can't be written. Is the disk full?");
	agent->cant_write = !is_written;
}

/* --- life ------------------------------------------------------------------------------------------------
 */

/* A mistake is told once. meshd goes on with what it had read before. */
static void read_again(struct agent *agent)
{
	if (!agent_reload(agent))
		agent_log(agent, config_error_text(&agent->paths, &agent->files_fault).text);
}

static void on_look(uv_timer_t *timer)
{
	struct agent *agent = timer->data;
	uint64_t stamp = config_stamp(&agent->paths);
	const char *pending_zone;

	notify_send(&agent->service, "WATCHDOG=1\n");
	/* Somebody may just be writing them. */
	if (stamp != agent->config_stamp && stamp == agent->files_seen)
		read_again(agent);
	agent->files_seen = stamp;
	listen_in_vpn(agent);
	look_at_public_address(agent);
	pending_zone = xfr_server_pending_zone(agent->xfr_server);
	snprintf(agent->host.pending_zone, sizeof agent->host.pending_zone, "%s",
	        pending_zone != NULL ? pending_zone : "");
	core_set_host_status(agent->core, &agent->host);
	write_kept(agent);
}

/* SIGHUP comes from a hook of tinc, too: somebody is back. */
static void on_signal(uv_signal_t *signal, int number)
{
	struct agent *agent = signal->data;

	if (number != SIGHUP) {
		uv_stop(&agent->loop);
		return;
	}
	read_again(agent);
	core_route_hint(agent->core, agent_now(), &(struct address){.length = 0});
}

static bool read_secret(const struct paths *paths, uint8_t secret[IDENTITY_SECRET_SIZE])
{
	uint8_t public_key[KEY_SIZE];
	enum result result = identity_load(paths, public_key, secret);

	if (result != RESULT_OK)
		fprintf(stderr, "%s/key can't be read: %s. Type as root: meshctl init\n", paths->etc,
		        result == RESULT_IO ? strerror(errno) : "it is not a key");
	return result == RESULT_OK;
}

static void start_timer(struct agent *agent, uv_timer_t *timer, uv_timer_cb call, uint64_t every_ms)
{
	uv_timer_init(&agent->loop, timer);
	timer->data = agent;
	if (every_ms > 0)
		uv_timer_start(timer, call, every_ms, every_ms);
}

static void close_handle(uv_handle_t *handle, void *context)
{
	(void)context;
	if (!uv_is_closing(handle))
		uv_close(handle, NULL);
}

static void finish(struct agent *agent)
{
	state_db_flush(agent->keep);
	control_destroy(agent->control);
	xfr_server_destroy(agent->xfr_server);
	transport_destroy(agent->transport);
	job_pool_destroy(agent->jobs);
	uv_close((uv_handle_t *)&agent->turn, NULL);
	uv_close((uv_handle_t *)&agent->timer, NULL);
	uv_close((uv_handle_t *)&agent->look_timer, NULL);
	for (unsigned i = 0; i < 3; i++)
		uv_close((uv_handle_t *)&agent->signals[i], NULL);
	for (unsigned turns = 0; turns < 100 && uv_run(&agent->loop, UV_RUN_NOWAIT) != 0; turns++)
		usleep(5000);
	uv_walk(&agent->loop, close_handle, NULL);
	state_db_close(agent->keep);
	core_destroy(agent->core);
	config_fini(&agent->config);
	log_fini(&agent->log);
}

int daemon_run(const struct paths *paths)
{
	static const int numbers[3] = {SIGTERM, SIGINT, SIGHUP};
	static struct agent agent;
	static const struct transport_calls calls = {on_opened, on_received, on_closed};
	uint8_t *secret = sodium_malloc(crypto_sign_SECRETKEYBYTES), seed[SEED_SIZE];
	const char *reason = "";

	agent.paths = *paths;
	if (!read_secret(paths, secret))
		return 1;
	mkdir(paths->run, 0755);
	notify_open(&agent.service);
	uv_loop_init(&agent.loop);
	randombytes_buf(seed, sizeof seed);
	agent.core = core_create(secret, seed);
	agent.jobs = job_pool_create(&agent.loop, &agent.paths);
	agent.transport = transport_create(&agent.loop, &calls, &agent, QUEUE_BYTES);
	uv_prepare_init(&agent.loop, &agent.turn);
	agent.turn.data = &agent;
	uv_prepare_start(&agent.turn, on_turn);
	start_timer(&agent, &agent.timer, on_tick, 0);
	start_timer(&agent, &agent.look_timer, on_look, LOOK_MS);
	for (unsigned i = 0; i < 3; i++) {
		uv_signal_init(&agent.loop, &agent.signals[i]);
		agent.signals[i].data = &agent;
		uv_signal_start(&agent.signals[i], on_signal, numbers[i]);
	}
	state_restore(&agent);
	agent.control =
	        control_create(&agent.loop, path_join(paths->run, "control.sock").text, &agent, &reason);
	if (agent.control == NULL) {
		fprintf(stderr, "%s: %s\n", path_join(paths->run, "control.sock").text, reason);
		return 1;
	}
	read_again(&agent);
	write_kept(&agent);
	if (agent.config.settings.name[0] == '\0')
		return 2;
	listen_in_vpn(&agent);
	log_event(&agent.log, &(struct event){.code = EVENT_STARTED});
	notify_send(&agent.service, "READY=1\n");
	uv_run(&agent.loop, UV_RUN_DEFAULT);
	log_event(&agent.log, &(struct event){.code = EVENT_STOPPED});
	notify_send(&agent.service, "STOPPING=1\n");
	finish(&agent);
	sodium_free(secret);
	return 0;
}
