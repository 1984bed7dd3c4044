/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Who stands in DNS under a member's name. A relay at whose address another mail server greets is left out at
 * once. The others are asked three questions, in order. Those who fail one go, but only if more than half of
 * all these are left then. Else the question is ignored. So one dead relay of three goes, and one of two
 * stays. All that are left stand in DNS.
 *
 * So a minority can't take the others out, by lies or by silence. A publisher that is cut off hears nobody:
 * then no question is used, and all stay. It needs no memory. Pure.
 */
#pragma once

#include <stdbool.h>

/* zone_relays() finds the answers. */
enum question {
	IS_ALIVE,     /* it was heard in the last five minutes, and its mail server is up */
	IS_REACHED,   /* a publisher has reached it from the Internet in the last five minutes */
	REACHES_HOME, /* it doesn't say that it can't reach the member's home */
	QUESTIONS
};

/* What a publisher knows of one relay of a member. */
struct candidate {
	bool passes[QUESTIONS];
	bool is_wrong_host; /* a stranger's server stands at its address: mail would bounce there. It isn't
	                       named */
	bool is_published;  /* the result */
};

/* Returns how many stand. */
unsigned relay_filter(struct candidate *relays, unsigned count);
