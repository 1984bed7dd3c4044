/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Steering: has the kernel give each new connection to port 25 to one of two chosen sockets, whoever else
 * listens there. Connections to a loopback address are left alone.
 *
 * It is a BPF program at the hook sk_lookup (Linux 5.9). The program lives as long as a descriptor of this
 * process, so neither SIGKILL nor a saved firewall can leave it behind. The chosen sockets still close with
 * their owner. The hook comes after the firewall and after NAT, and changes neither.
 *
 * An nftables rule with `socket cgroupv2` was rejected. It resets the connections that it cannot steer. And
 * once it is saved with the operator's ruleset, it names a cgroup that is missing at the next boot, so that
 * the whole ruleset fails to load.
 *
 * Needs CAP_BPF and CAP_NET_ADMIN. Nothing here blocks.
 */
#pragma once

#include <stdbool.h>
#include <sys/types.h>

#include "proto/membership/members.h"

struct steering {
	int link_fd;            /* -1: nothing is steered */
	int map_fd;             /* holds the chosen sockets; -1: none yet */
	ino_t inodes[FAMILIES]; /* of the chosen sockets; 0: none */
};

#define NO_STEERING ((struct steering){.link_fd = -1, .map_fd = -1})

/*
 * Starts steering, or changes its targets without a gap. `sockets` has a borrowed listening socket for each
 * family, at any address and port; or -1, which refuses that family's connections, as does a socket that
 * closes later. Returns false, and sets errno, if the filter cannot be loaded.
 */
bool steering_set(struct steering *steering, const int sockets[FAMILIES]);

/* Returns true if the kernel's own lookup leads strangers to the chosen sockets, and these are still open. */
bool steering_works(const struct steering *steering);

/* Ends the steering, if there is any. */
void steering_close(struct steering *steering);
