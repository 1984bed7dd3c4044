/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The host monitor's reports and log events on a simulated machine.
 */
#include "tests/unit/support/unit.h"

#include <errno.h>

#include "agent/host_monitor.h"
#include "agent/log.h"
#include "agent/net/socket_table.h"
#include "agent/net/tls.h"
#include "agent/net/transport.h"
#include "agent/net/xfr_server.h"
#include "store/os/file.h"
#include "store/os/local_addresses.h"
#include "store/state/state_db.h"
#include "tests/unit/support/scratch.h"

static const struct address public = {ADDRESS_V4_BYTES, {9, 9, 9, 9}};
static struct agent meshd;
static struct settings *const config = &meshd.config.settings;
static struct host_monitor monitor;
static struct host_status reported;
static struct network_view reported_network;
static uint64_t queue_stamp;

static struct machine {
	int listen_error;
	uint16_t closed_port;
	struct address source;
	const char *pending_zone;
	bool is_disk_full;
	bool is_key_readable;
	bool has_secondary_address;
} machine;

/* --- Stubs, which override the library functions at link time --- */

void agent_log(struct agent *agent, const struct event *event)
{
	called("%s", log_event_name(event->code));
}

struct timestamp agent_now(void)
{
	return (struct timestamp){.mono_ms = 5000};
}

bool agent_reload(struct agent *agent)
{
	called("reload");
	agent->config_stamp = config_stamp(&agent->paths);
	return true;
}

void core_route_hint(struct core *core, struct timestamp now, const struct address *address)
{
	called("route hint");
}

void core_server_hint(struct core *core, struct timestamp now, bool has_begun)
{
	called("server %s", has_begun ? "up" : "down");
}

void core_set_queue_stamp(struct core *core, struct timestamp now, uint64_t stamp)
{
	queue_stamp = stamp;
}

void core_set_network(struct core *core, struct timestamp now, const struct network_view *network)
{
	called("network");
	reported_network = *network;
}

void core_set_host_status(struct core *core, const struct host_status *status)
{
	reported = *status;
}

int transport_listen(struct transport *transport, const struct endpoint *local)
{
	return machine.listen_error;
}

void transport_drop_all(struct transport *transport)
{
	called("drop");
}

bool socket_table_has_listener(const struct endpoint *server)
{
	return server->port != machine.closed_port;
}

struct address local_address_of(const void *sockaddr)
{
	return (struct address){.length = 0};
}

struct address local_source_address(const struct address *to)
{
	return machine.source;
}

bool local_is_own_host(const struct address *address)
{
	return machine.has_secondary_address;
}

struct address local_public_address(const struct settings *settings, unsigned length)
{
	return (struct address){(uint8_t)length, {9}};
}

const char *xfr_server_pending_zone(const struct xfr_server *server)
{
	return machine.pending_zone;
}

bool tls_read_pin(const struct paths *paths, const char *name, uint8_t pin[PIN_SIZE])
{
	memset(pin, 0, PIN_SIZE);
	return machine.is_key_readable;
}

bool state_db_flush(struct state_db *db)
{
	return !machine.is_disk_full;
}

/* --- Tests --- */

#define assert_poll(calls) (host_monitor_poll(&monitor, &meshd), assert_calls(calls))

static int setup(void **state)
{
	meshd = (struct agent){.paths = scratch_create()};
	meshd.config_stamp = config_stamp(&meshd.paths);
	config->vpn.address = (struct address){ADDRESS_V4_BYTES, {127, 0, 0, 1}};
	config->ingress.port = 2525;
	machine = (struct machine){.source = public};
	monitor = (struct host_monitor){0};
	assert_poll("route hint");
	assert_poll("");
	return 0;
}

static int teardown(void **state)
{
	scratch_destroy(&meshd.paths);
	return 0;
}

static void reloads_file_once_it_stops_changing(void **state)
{
	scratch_write(meshd.paths.etc, "friends", "a");
	assert_poll("");
	scratch_write(meshd.paths.etc, "mx.pem", "a");
	assert_poll("");
	assert_poll("reload");
	assert_poll("");
}

static void listener_and_sessions_track_vpn_address(void **state)
{
	const struct address own = config->vpn.address;

	config->vpn.address = public;
	assert_poll("vpn_address_missing; drop; route hint");
	machine.listen_error = UV_EADDRINUSE;
	assert_poll("drop");
	assert_true(reported.lacks_vpn_address);
	config->vpn.address = own;
	assert_poll("vpn_address_back; cannot_listen_for_sessions");
	assert_poll("");
	assert_true(reason_is_set(&reported.listen_error));
	machine.listen_error = 0;
	assert_poll("route hint");
	assert_false(reason_is_set(&reported.listen_error));
}

static void reports_address_change_only_for_different_public_source(void **state)
{
	config->public4 = public;
	assert_poll("");
	machine.source.bytes[0] = 8;
	machine.has_secondary_address = true;
	assert_poll("");
	machine.has_secondary_address = false;
	assert_poll("public_address_differs_from_meshdconf");
	assert_poll("");
	assert_string_equal(address_text(&reported.new_public_address).text, "8.9.9.9");
	machine.source.bytes[0] = 10;
	assert_poll("");
	assert_int_equal(reported.new_public_address.length, 0);
}

static void relay_and_home_watch_local_listeners(void **state)
{
	machine.closed_port = 25;
	assert_poll("");
	config->relay = true;
	assert_poll("server down");
	assert_poll("");
	config->relay = false;
	config->domain_count = 1;
	machine.closed_port = 2526;
	assert_poll("server up");
	config->home_server.port = 2526;
	assert_poll("server down");
}

static void reports_public_addresses_on_change(void **state)
{
	static const struct friend friends[] = {
	        {.key = {1}, .endpoint.address = {ADDRESS_V6_BYTES, {0xfd, [15] = 1}}},
	        {.key = {2}, .endpoint.address = {ADDRESS_V6_BYTES, {0xfd, [15] = 2}}}};

	config->friends = friends;
	config->friend_count = 1;
	scratch_write(meshd.paths.prefix, "run/meshd-vpn/test/seen/fd00__1", "10.0.0.1\n");
	scratch_write(meshd.paths.prefix, "run/meshd-vpn/test/seen/fd00__2", "9.9.9.9\n");
	assert_poll("");
	config->friend_count = 2;
	assert_poll("network");
	assert_int_equal(reported_network.observed_sources[0].friend[0], 2);
	assert_int_equal(address_compare(&reported_network.observed_sources[0].address, &public), 0);
	config->public_source = ADDRESS_AUTO;
	assert_poll("network");
	assert_true(reported_network.local4.length == 4 && reported_network.local6.length == 16);
	assert_poll("");
}

static void reports_full_disk_and_unloaded_zone(void **state)
{
	machine.is_disk_full = true;
	machine.pending_zone = "mx.test";
	assert_poll("state_db_not_written");
	assert_string_equal(reported.pending_zone, "mx.test");
	machine.is_disk_full = false;
	assert_poll("state_db_written_again");
}

static void a_failed_read_is_retried_but_a_syntax_error_is_not(void **state)
{
	meshd.config_error.code = CONFIG_UNREADABLE;
	assert_poll("reload");
	meshd.config_error.code = CONFIG_UNKNOWN_SETTING;
	assert_poll("");
}

static void a_key_is_reloaded_once_it_is_readable(void **state)
{
	meshd.unreadable_key_file = MX_KEY_FILE;
	assert_poll("");
	machine.is_key_readable = true;
	assert_poll("reload");
}

/* Returns true if creating this directory in the relay's queue changes the stamp. */
static bool is_noticed(const char *name)
{
	uint64_t before = queue_stamp;

	assert_int_equal(mkdir(path_join(meshd.paths.relay_queue, name).text, 0700), 0);
	meshd.config_stamp = config_stamp(&meshd.paths);
	assert_poll("");
	return queue_stamp != before;
}

static void queue_stamp_follows_queued_mail_but_not_live_mail(void **state)
{
	snprintf(meshd.paths.relay_queue, sizeof meshd.paths.relay_queue, "%s", meshd.paths.var);
	assert_false(is_noticed("incoming"));
	assert_int_equal(queue_stamp, 0);
	assert_true(is_noticed("active"));
	assert_true(is_noticed("hold"));
	assert_false(is_noticed("incoming/A1"));
}

#define CASE(test) cmocka_unit_test_setup_teardown(test, setup, teardown)
UNIT_MAIN(CASE(reloads_file_once_it_stops_changing), CASE(listener_and_sessions_track_vpn_address),
        CASE(reports_address_change_only_for_different_public_source),
        CASE(relay_and_home_watch_local_listeners), CASE(reports_public_addresses_on_change),
        CASE(reports_full_disk_and_unloaded_zone), CASE(a_failed_read_is_retried_but_a_syntax_error_is_not),
        CASE(a_key_is_reloaded_once_it_is_readable), CASE(queue_stamp_follows_queued_mail_but_not_live_mail))
