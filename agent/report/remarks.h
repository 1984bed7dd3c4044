/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * What is wrong besides the way of this node's own mail, which is told by chains.
 */
#pragma once

#include "agent/report/report.h"

struct remark {
	char text[768], remedy[768];
	bool is_outside; /* the Internet doesn't reach a server of this machine */
};

/* How many there are, `most` at the most. */
unsigned remarks_collect(const struct agent *agent, struct remark *remarks, unsigned most);
