/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/pool/relay_filter.h"

unsigned relay_filter(struct candidate *relays, unsigned count)
{
	unsigned left = 0, all = 0;

	for (unsigned i = 0; i < count; i++) {
		relays[i].is_published = !relays[i].is_wrong_host;
		all += relays[i].is_published;
	}
	left = all;
	for (unsigned question = 0; question < QUESTIONS; question++) {
		unsigned pass = 0;

		for (unsigned i = 0; i < count; i++)
			pass += relays[i].is_published && relays[i].passes[question];
		if (2 * pass <= all)
			continue;
		for (unsigned i = 0; i < count; i++)
			relays[i].is_published &= relays[i].passes[question];
		left = pass;
	}
	return left;
}
