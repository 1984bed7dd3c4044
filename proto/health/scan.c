/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/health/scan.h"

#include "proto/util/alloc.h"

static unsigned limit_of(enum finding_code code)
{
	/* The owner needs every relay's count of expired mail, and each absent relay hides its symptoms. */
	if (code == FINDING_MAIL_EXPIRED || code == FINDING_RELAY_NOT_CONNECTED)
		return WARNINGS_MAX / 4;
	if (code == FINDING_SPF_LACKS_EXIT) /* a few neglected domains must not displace the main one */
		return WARNINGS_MAX / 4;
	return WARNINGS_PER_CODE_MAX;
}

struct finding *warning_put(struct warning_scan *scan, struct finding finding)
{
	struct finding *slot = &scan->discarded;

	if (scan->count < WARNINGS_MAX && scan->per_code[finding.code] < limit_of(finding.code)) {
		slot = array_add(&scan->list, &scan->count, sizeof *slot);
		scan->per_code[finding.code]++;
	}
	*slot = finding;
	return slot;
}

struct finding *warning_add(
        struct warning_scan *scan, enum finding_code code, const uint8_t *member, const struct reason *reason)
{
	return warning_put(scan, finding_make(code, member, reason));
}

struct finding *warn_of_host(
        struct warning_scan *scan, enum finding_code code, const char *domain, const char *host)
{
	struct finding *finding = warning_add(scan, code, NULL, NULL);

	finding_set_name(finding->domain, domain);
	finding_set_name(finding->host, host);
	return finding;
}

bool scan_is_older_than(const struct warning_scan *scan, int64_t since_ms, int64_t duration_ms)
{
	return since_ms != 0 && scan->ctx->now.mono_ms > since_ms + duration_ms;
}

const struct member *scan_friend_at(const struct warning_scan *scan, unsigned index)
{
	const struct member *member = members_find(scan->inputs->members, scan->settings->friends[index].key);

	return member != NULL && member_is_friend(member) ? member : NULL;
}

bool scan_member_has_left(const struct warning_scan *scan, const struct member *member)
{
	bool offers_nothing =
	        member_has_card(member) && !member->card.relays && member->card.domains.length == 0;
	bool is_draining = member_has_beacon(member) && member->beacon.draining;

	return offers_nothing && is_draining && peers_up(scan->inputs->peers, member->key) == NULL;
}
