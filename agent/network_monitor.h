/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Reads this machine's public addresses from the kernel, and the friends' from the files in which the managed
 * VPN records them (store/vpn_config.h). Passes both to the core.
 */
#pragma once

#include "agent/agent.h"
#include "proto/network_view.h"

/* Looks once. If the view differs from `last`, stores it there and passes it to the core. */
void network_monitor_poll(struct network_view *last, struct agent *agent);
