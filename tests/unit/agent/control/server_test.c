/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The limits and timeouts of the control socket.
 */
#include "tests/unit/support/unit.h"

#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/un.h>
#include <unistd.h>

#include "agent/agent.h"
#include "agent/control/server.h"
#include "tests/unit/support/loop.h"
#include "tests/unit/support/scratch.h"

static struct agent agent;
static struct control *control;
static struct sockaddr_un address = {.sun_family = AF_UNIX};
static const char *error;
static uid_t connecting_user;

/* Replaces the C library's function, so that the test can act as several users. */
int getsockopt(int fd, int level, int name, void *value, socklen_t *size)
{
	int result = (int)syscall(SYS_getsockopt, fd, level, name, value, size);

	if (level == SOL_SOCKET && name == SO_PEERCRED)
		((struct ucred *)value)->uid = connecting_user;
	return result;
}

static int setup(void **state)
{
	(void)state;
	agent.paths = scratch_create();
	snprintf(address.sun_path, sizeof address.sun_path, "%.90s/socket", agent.paths.run);
	scratch_write(agent.paths.run, "socket", "left by a dead meshd");
	uv_loop_init(&loop);
	control = control_create(&loop, address.sun_path, &agent, &error);
	return control == NULL;
}

static int teardown(void **state)
{
	(void)state;
	control_destroy(control);
	scratch_destroy(&agent.paths);
	return close_loop();
}

static void send_text(int fd, const char *text)
{
	assert_int_equal(write(fd, text, strlen(text)), strlen(text));
	pass_ms(0);
}

static int connect_client(void)
{
	int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0);

	assert_int_equal(connect(fd, (struct sockaddr *)&address, sizeof address), 0);
	pass_ms(0);
	return fd;
}

static bool is_closed(int fd)
{
	return read(fd, &(char){0}, 1) == 0;
}

static void fragmented_request_gets_one_line_response(void **state)
{
	int fd = connect_client();
	char reply[256] = "";

	(void)state;
	send_text(fd, "{\"command\":");
	send_text(fd, "\"nonsense\"}\n");
	assert_true(read(fd, reply, sizeof reply - 1) > 0);
	assert_non_null(strstr(reply, "unknown_command"));
	assert_string_equal(strrchr(reply, '}'), "}\n");
	assert_true(is_closed(fd));
}

static void limits_clients_to_32_and_one_minute_each(void **state)
{
	int first = connect_client();

	(void)state;
	for (unsigned count = 2; count <= 32; count++)
		assert_false(is_closed(connect_client()));
	assert_false(is_closed(first));
	assert_false(is_closed(connect_client()));
	assert_true(is_closed(first));
	first = connect_client();
	pass_ms(59999);
	assert_false(is_closed(first));
	pass_ms(1);
	assert_true(is_closed(first));
	assert_false(is_closed(connect_client()));
}

static void socket_is_exclusive_and_restricted_to_group(void **state)
{
	struct stat status;

	(void)state;
	assert_int_equal(stat(address.sun_path, &status), 0);
	assert_int_equal(status.st_mode & 0777, 0660);
	assert_null(control_create(&loop, address.sun_path, &agent, &error));
	assert_string_equal(error, "another meshd is running");
	assert_null(control_create(&loop, path_join(agent.paths.run, "none/socket").text, &agent, &error));
	assert_non_null(strstr(error, "directory is missing"));
}

static void a_user_with_many_clients_evicts_only_its_own(void **state)
{
	int fd = connect_client();

	connecting_user++;
	for (unsigned i = 0; i < 64; i++)
		connect_client();
	connecting_user--;
	assert_false(is_closed(connect_client()));
	assert_false(is_closed(fd));
}

static void a_flood_of_connections_does_not_stall_the_loop(void **state)
{
	assert_true(count_accepted_in_one_turn((struct sockaddr *)&address, sizeof address) <= 1);
}

#define CASE(test) cmocka_unit_test_setup_teardown(test, setup, teardown)
UNIT_MAIN(CASE(fragmented_request_gets_one_line_response), CASE(limits_clients_to_32_and_one_minute_each),
        CASE(socket_is_exclusive_and_restricted_to_group), CASE(a_user_with_many_clients_evicts_only_its_own),
        CASE(a_flood_of_connections_does_not_stall_the_loop))
