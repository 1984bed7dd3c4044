/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Jobs that exchange data with the ingress. meshd and the ingress share two files instead of a socket, so
 * each keeps working while the other is down.
 */
#include <errno.h>
#include <stdio.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "agent/jobs/job.h"
#include "agent/net/sockaddr.h"
#include "store/ipc/ingress_relays.h"
#include "store/ipc/ingress_status.h"

void job_relay_roster(
        const struct worker *worker, const struct job_request *request, struct job_result *result)
{
	if (!ingress_relays_write(worker->paths, &request->roster))
		job_result_fail(result, JOB_ERROR_FAILED, text_reason(strerror(errno)));
}

/*
 * Returns true if a socket is listening on `address` and `port`. Uses bind(), because socket_table.h does not
 * work on every kernel and connect() would make the ingress log an unknown relay. With SO_REUSEADDR, only a
 * listening socket makes bind() fail, and our socket cannot block an ingress that is starting.
 */
static bool has_listener(const struct address *address, uint16_t port)
{
	struct sockaddr_storage local;
	bool is_in_use;
	int fd;

	sockaddr_of(address, port, &local);
	fd = socket(local.ss_family, SOCK_STREAM | SOCK_CLOEXEC, 0);
	if (fd < 0)
		return false;
	setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &(int){1}, sizeof(int));
	setsockopt(fd, IPPROTO_IP, IP_FREEBIND, &(int){1}, sizeof(int));
	is_in_use = bind(fd, (struct sockaddr *)&local, sizeof local) != 0 && errno == EADDRINUSE;
	close(fd);
	return is_in_use;
}

static bool is_disk_full(const char *directory)
{
	struct statvfs disk;

	if (statvfs(directory, &disk) != 0)
		return false;
	/* Some file systems have no fixed number of inodes, and report 0 of 0. */
	return (uint64_t)disk.f_bavail * disk.f_frsize / (1024 * 1024) < DISK_FREE_MIN_MB ||
	       (disk.f_files > 0 && disk.f_favail == 0);
}

void job_ingress_status(
        const struct worker *worker, const struct job_request *request, struct job_result *result)
{
	const struct path file = path_join(ingress_status_directory(worker->paths), INGRESS_STATUS_FILE);
	int error = access(file.text, R_OK) == 0 ? 0 : errno;

	(void)request;
	result->ingress.is_disk_full = is_disk_full(worker->paths->ingress);
	result->ingress.has_listener =
	        has_listener(&worker->config->settings.vpn.address, worker->config->ingress_port);
	if (ingress_status_read(worker->paths, &result->ingress.report) || error == ENOENT)
		return;
	job_result_fail(result, JOB_ERROR_FAILED,
	        reason_about(file.text, text_reason(error != 0 ? strerror(error) : "malformed")));
}
