/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/health/alerts/alert_subject.h"

#include <stdio.h>

#include "proto/health/warnings/summary.h"
#include "proto/util/alloc.h"

static bool should_alert(const struct finding *finding)
{
	if (finding->code == FINDING_DOMAIN_UNCLAIMED)
		return finding->has_member; /* not if the MX merely resolves to our address */
	if (finding->code == FINDING_DNS_ONLY_BY_RESOLVER)
		return finding->variant == VARIANT_PARENT_ANSWERS;
	if (finding->code == FINDING_QUEUED_MAIL_LOST && finding->count == 0)
		return false;
	if (finding_type(finding->code)->severity < SEVERITY_ACTION)
		return finding_has_trait(finding->code, TRAIT_ALERTS);
	return !finding_has_trait(finding->code, TRAIT_QUIET);
}

/* A doubtful MX host is only advice, unless the MX was fine before: the host's address may be hijacked. */
static bool has_changed_mx_host(const struct path_check *check)
{
	return check->had_verified_mx && check->diagnosis.code == FINDING_MX_HOST_UNTESTED;
}

static uint64_t extent_of(const struct finding *finding)
{
	if (finding->code == FINDING_RELAY_FAILS) /* bouncing or losing mail is worse than deferring it */
		return finding->canary == CANARY_REFUSED || finding->canary == CANARY_ACCEPTED;
	if (finding->variant == VARIANT_WAITING) /* worse than any number of missing exits */
		return EXITS_MAX + 1;
	return finding_has_trait(finding->code, TRAIT_GROWS) ? finding->count : 0;
}

static void add(struct alert_subject **list, unsigned *count, const struct finding *finding, bool is_outage)
{
	struct alert_subject *subject = array_add(list, count, sizeof *subject);

	*subject = (struct alert_subject){.is_outage = is_outage, .extent = extent_of(finding)};
	snprintf(subject->cause, sizeof subject->cause, "%s", finding_type(finding->code)->name);
	if (finding_separate_variant(finding) != VARIANT_NONE ||
	        (finding_detail(finding) != NULL && finding_has_trait(finding->code, TRAIT_PER_DETAIL)))
		snprintf(subject->detail, sizeof subject->detail, "%s", finding_detail(finding));
	if (finding->code == FINDING_MX_HOST_ADDED)
		snprintf(subject->detail, sizeof subject->detail, "%.*s", ALERT_WORD_SIZE - 1, finding->host);
	if (finding->code == FINDING_DOMAIN_UNCLAIMED && finding->variant == VARIANT_REPORTED)
		return; /* all relays and domains share one subject; see alert_subject_is_weekly() */
	if (finding->has_member)
		memcpy(subject->member, key16_text(finding->member).text, KEY_POOL_LENGTH);
	/* A relay must not be able to raise alerts by inventing domains. */
	if (finding->code != FINDING_DOMAIN_UNCLAIMED)
		finding_set_name(subject->domain, finding->domain);
}

unsigned alert_subjects_list(const struct context *ctx, const struct health_inputs *inputs,
        const struct path_checks *checks, const struct warnings *warnings, struct alert_subject **list)
{
	unsigned count = 0;

	*list = NULL;
	for (unsigned i = 0; i < checks->count; i++) {
		const struct path_check *check = &checks->list[i];

		if ((should_alert(&check->diagnosis) || has_changed_mx_host(check)) &&
		        !path_check_is_unused(check))
			add(list, &count, warnings_root_cause(warnings, ctx, inputs, &check->diagnosis),
			        check->state == EVIDENCE_BROKEN);
	}
	for (unsigned i = 0; i < warnings->count; i++) {
		const struct finding *warning = &warnings->list[i];

		if (should_alert(warning))
			add(list, &count, warnings_root_cause(warnings, ctx, inputs, warning),
			        finding_has_trait(warning->code, TRAIT_DOMAIN_LOST));
	}
	return count;
}

bool alert_subjects_share_cause(const struct alert_subject *a, const struct alert_subject *b)
{
	return strcmp(a->cause, b->cause) == 0 && strcmp(a->detail, b->detail) == 0 &&
	       strcmp(a->member, b->member) == 0;
}

bool alert_subject_is_weekly(const struct alert_subject *subject)
{
	return strcmp(subject->cause, finding_type(FINDING_DOMAIN_UNCLAIMED)->name) == 0 &&
	       subject->member[0] == '\0';
}
