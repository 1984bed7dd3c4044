/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Decides how `setup exit` can give this host a validating resolver (SPEC 8.15), from /etc/resolv.conf.
 *
 * Root parses the file itself, and not through a job, because meshd's account must not choose the servers
 * that the whole host believes. A link is never followed: its target may belong to another account.
 */
#pragma once

#include "proto/types/address.h"

#define RESOLV_CONF_PATH "/etc/resolv.conf"

enum { RESOLV_CONF_SERVERS_MAX = 3 }; /* MAXNS in resolv.conf(5) */

enum resolv_conf_kind {
	RESOLV_CONF_MANAGED, /* another program or account owns the file, or it is unreadable */
	RESOLV_CONF_PLAIN,   /* setup may edit it */
	RESOLV_CONF_STUB,    /* it names only the stub listener of systemd-resolved */
	RESOLV_CONF_UPLINK,  /* a link to the list of systemd-resolved's own servers, which bypasses it */
	RESOLV_CONF_KINDS
};

extern const char *const resolv_conf_keywords[RESOLV_CONF_KINDS];

struct resolv_conf {
	enum resolv_conf_kind kind;
	/*
	 * Servers to which unbound may forward, including those that an earlier setup disabled. Excludes
	 * local ones, which may forward to it in turn.
	 */
	struct address forwarders[RESOLV_CONF_SERVERS_MAX];
	unsigned forwarder_count;
};

struct resolv_conf resolv_conf_inspect(const char *path);
