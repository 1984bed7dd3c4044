/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The datagrams to the service manager.
 */
#include "tests/unit/support/unit.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "agent/sd_notify.h"
#include "tests/unit/support/scratch.h"

static void assert_notified_at(const char *name)
{
	struct sockaddr_un address = {.sun_family = AF_UNIX};
	int fd = socket(AF_UNIX, SOCK_DGRAM | SOCK_NONBLOCK, 0);
	size_t length = offsetof(struct sockaddr_un, sun_path) + strlen(name);
	struct sd_notify notify;
	char text[16] = "";

	memcpy(address.sun_path, name, strlen(name) + 1);
	if (name[0] == '@')
		address.sun_path[0] = '\0';
	assert_int_equal(bind(fd, (struct sockaddr *)&address, (socklen_t)length), 0);
	setenv("NOTIFY_SOCKET", name, 1);
	sd_notify_open(&notify);
	assert_null(getenv("NOTIFY_SOCKET"));
	sd_notify_send(&notify, "READY=1\n");
	assert_int_equal(read(fd, text, sizeof text - 1), 8);
	assert_string_equal(text, "READY=1\n");
}

static void the_socket_is_a_path_or_an_abstract_name(void **state)
{
	struct paths paths = scratch_create();

	(void)state;
	assert_notified_at(path_join(paths.run, "notify").text);
	assert_notified_at(path_join("@", paths.prefix).text);
	scratch_destroy(&paths);
}

static void any_other_name_is_ignored(void **state)
{
	struct sd_notify notify;
	char too_long[sizeof notify.address.sun_path + 1] = "";
	const char *const names[] = {"", "@", "relative", memset(too_long, '/', sizeof too_long - 1)};

	(void)state;
	for (size_t i = 0; i < sizeof names / sizeof *names; i++) {
		setenv("NOTIFY_SOCKET", names[i], 1);
		sd_notify_open(&notify);
		assert_int_equal(notify.socket_fd, -1);
	}
}

UNIT_MAIN(T(the_socket_is_a_path_or_an_abstract_name), T(any_other_name_is_ignored))
