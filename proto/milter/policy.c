/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/milter/policy.h"

enum milter_decision milter_decide(
        const struct milter_route *route, struct milter_mail mail, enum home_answer answer)
{
	if (answer == HOME_LINK_FAILED)
		return MILTER_RETRY;
	if (answer != HOME_IS_DOWN)
		return MILTER_FORWARD_REPLY;
	if (mail.is_masked)
		return MILTER_MASKED;
	if (mail.is_unsafe)
		return MILTER_UNSAFE;
	if (route->size_limit != 0 && mail.size + MILTER_SIZE_MARGIN > route->size_limit)
		return MILTER_TOO_LARGE;
	if (route->is_over_quota)
		return MILTER_OVER_QUOTA;
	return route->is_listed ? MILTER_QUEUE : MILTER_NOT_LISTED;
}

enum milter_decision milter_decide_canary(
        const struct milter_route *route, enum home_answer answer, bool wants_queue)
{
	if (answer == HOME_LINK_FAILED || answer == HOME_IS_DOWN)
		return MILTER_RETRY;
	return answer == HOME_ACCEPTS && wants_queue && !route->is_over_quota ? MILTER_QUEUE
	                                                                      : MILTER_FORWARD_REPLY;
}
