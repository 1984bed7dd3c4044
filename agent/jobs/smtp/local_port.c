/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * JOB_LOCAL_PORT: checks whether port 25 is open on a machine without a relay.
 */
#include <errno.h>
#include <ifaddrs.h>

#include "agent/jobs/job.h"
#include "agent/jobs/smtp/client.h"
#include "agent/jobs/smtp/probes.h"
#include "agent/net/sockaddr.h"
#include "store/os/local_addresses.h"

static bool accepts_connection(const struct address *address)
{
	struct smtp_session session;
	bool is_connected = smtp_connect(
	        &session, NULL, &(struct endpoint){*address, SMTP_PORT}, LOCAL_GREETING_TIMEOUT_MS);

	if (is_connected)
		smtp_read_greeting(&session); /* a client that speaks first may be banned */
	smtp_close(&session);
	return is_connected;
}

/* Connects instead of reading the socket table, because a container's port may have only a NAT rule. */
void job_local_port(const struct worker *worker, const struct job_request *request, struct job_result *result)
{
	struct ifaddrs *interfaces;
	bool is_open = false;

	(void)worker;
	(void)request;
	if (getifaddrs(&interfaces) != 0) {
		result->error = JOB_ERROR_FAILED;
		result->reason = sockaddr_error(errno);
		return;
	}
	for (const struct ifaddrs *at = interfaces; at != NULL && !is_open; at = at->ifa_next) {
		struct address address = local_address_of(at->ifa_addr);

		is_open =
		        address.length > 0 && !address_is_loopback(&address) && accepts_connection(&address);
	}
	freeifaddrs(interfaces);
	result->local_port.is_closed = !is_open;
	result->local_port.is_loopback_only = !is_open && accepts_connection(&loopback_address);
}
