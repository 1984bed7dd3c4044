/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Directories for one meshd instance (network). Only builds path names; no I/O.
 */
#pragma once

#include <stdbool.h>

/* In paths.etc, from when `setup relay` asks for the mail server to leave port 25 until `undo relay`. */
#define ROLLBACK_FILE "port-25.txt"

#define TLS_KEY_FILE "tls.pem" /* in paths.etc: this member's TLS key and certificate */
/* In paths.etc: the key and certificate for port 25, and their successors during a rollover (SPEC 8.7). */
#define MX_KEY_FILE "mx.pem"
#define NEXT_MX_KEY_FILE "mx-next.pem"
/* In paths.etc: the mail server's smarthost password. The port stays closed if the file is missing. */
#define SMARTHOST_PASSWORD_FILE "smarthost-password"
#define DEFERRED_SOCKET "tables/milter/deferred.sock" /* in paths.var; see agent/deferred_socket.h */

enum {
	NET_NAME_MAX = 32,
	PREFIX_SIZE = 128,
	PATH_SIZE = 256, /* fits the prefix, "/var/lib/meshd/", the network name and a subdirectory */
};

struct paths {
	char prefix[PREFIX_SIZE];   /* --prefix, prepended to every path; "" except in tests */
	char net[NET_NAME_MAX + 1]; /* the network name */
	char etc[PATH_SIZE];        /* /etc/meshd/NET: configuration and key; only root writes here */
	char var[PATH_SIZE];        /* /var/lib/meshd/NET: state and lookup tables; meshd writes here */
	char ingress[PATH_SIZE]; /* /var/lib/meshd-ingress/NET: quarantine, log and counters of the ingress */
	char ingress_run[PATH_SIZE]; /* /run/meshd-ingress/NET: current ingress status */
	char relay_queue[PATH_SIZE]; /* /var/spool/meshd-relay/NET: exists as long as the relay does */
	char run[PATH_SIZE];         /* /run/meshd/NET: the control socket */
};

/* A path returned by value. `path_join(...).text` lives until the end of the full expression. */
struct path {
	char text[2 * PATH_SIZE];
};

/* Returns true if `net` is 1 to NET_NAME_MAX characters from [a-z0-9_-] and does not start with "-". */
bool net_name_is_valid(const char *net);

/* Fills in all paths. `prefix` and `net` are copied, and may point into `paths`. */
void paths_init(struct paths *paths, const char *prefix, const char *net);

/* Returns "DIRECTORY/NAME", or "" if that is too long: a truncated path could name another file. */
struct path path_join(const char *directory, const char *name);

/* Returns the directory that holds the scripts and drivers. Tests override it with $MESHD_SHARE. */
const char *share_directory(void);
