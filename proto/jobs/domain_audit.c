/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/jobs/domain_audit.h"

#include <stdlib.h>

#include "proto/util/alloc.h"

void domain_audit_fini(struct domain_audit *audit)
{
	for (unsigned i = 0; i < audit->server_count; i++)
		free(audit->servers[i].records);
	free(audit->servers);
	free(audit->hosts);
	*audit = (struct domain_audit){.server_count = 0};
}

struct domain_audit domain_audit_copy(const struct domain_audit *audit)
{
	struct domain_audit copy = *audit;

	copy.hosts = array_copy(audit->hosts, audit->host_count, sizeof *audit->hosts);
	copy.servers = array_copy(audit->servers, audit->server_count, sizeof *audit->servers);
	for (unsigned i = 0; i < copy.server_count; i++) {
		struct audited_server *server = &copy.servers[i];

		server->records = array_copy(server->records, server->record_count, sizeof *server->records);
	}
	return copy;
}
