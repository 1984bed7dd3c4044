/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/health/diagnosis/setup_step.h"

#include "proto/outbound/sent_mail.h"

#include "proto/util/alloc.h"

const char *const setup_step_names[SETUP_STEPS] = {
        [SETUP_NONE] = "",
        [SETUP_FRIEND] = "friend",
        [SETUP_DOMAIN] = "domain",
        [SETUP_RELAY] = "relay",
        [SETUP_DNS] = "dns",
        [SETUP_MESSAGE] = "message",
        [SETUP_FIRST_USE] = "first_use",
};

/* These are steps as long as senders don't use our relays. */
static const enum finding_code before_mx_change[] = {
        FINDING_NO_FRIENDS,
        FINDING_KEY_NOT_ACCEPTED,
        FINDING_RELAY_NOT_CONNECTED,
        FINDING_RELAY_NOT_ALLOWED,
        FINDING_NO_RELAY_OFFERED,
        FINDING_MX_ABSENT,
        FINDING_MX_ELSEWHERE,
        FINDING_MX_STS_POLICY,
        FINDING_MX_WOULD_LOSE_DANE,
};

/* Returns true if DNS shows that the MX names no key. An unknown key may be one that we have lost. */
static bool is_mx_unchanged(const struct mx_status *mx)
{
	return mx != NULL && (mx->verdict == MX_VERDICT_ABSENT ||
	                             (mx->verdict == MX_VERDICT_ELSEWHERE && !mx->names_a_key));
}

bool setup_expects(const struct members *members, const struct mx_status *mx, const struct finding *finding)
{
	if (finding->code == FINDING_CANARY_PENDING || finding->code == FINDING_RELAY_UNREACHED)
		return true;
	if (finding->code == FINDING_PENDING)
		return !reason_is_set(&finding->reason) && !finding->has_member;
	if (finding->code == FINDING_RELAY_NOT_CONNECTED) {
		const struct member *friend = members_find(members, finding->member);

		if (friend != NULL && member_has_card(friend))
			return false; /* it was connected before */
	}
	for (size_t i = 0; i < ARRAY_COUNT(before_mx_change); i++) {
		if (finding->code == before_mx_change[i])
			return is_mx_unchanged(mx) &&
			       !(finding->code == FINDING_MX_ELSEWHERE && finding->is_removable);
	}
	return false;
}

bool setup_lacks_outbound(const struct settings *settings, const struct health_inputs *inputs)
{
	if (settings->exit_count > 0)
		return inputs->exits->new_since_s != 0 && inputs->home_queue->lacks_smarthost;
	for (unsigned i = 0; i < settings->friend_count; i++) {
		const struct member *friend = members_find(inputs->members, settings->friends[i].key);

		if (settings->friends[i].is_allowed && friend != NULL && friend->card.offers_outbound &&
		        friend->card.domains.length == 0)
			return true;
	}
	return false;
}

/* Returns true if the exit greets with a name in our domain, or will once that name has its records. */
static bool can_greet_as_us(
        const struct context *ctx, const struct exit_target *exit, const struct exit_report *report)
{
	const struct spf_result *found = task_get(ctx, JOB_EXIT_HOST, bytes_of(exit->key, KEY_SIZE))->value;

	return report->bounce_helo == BOUNCE_HELO_NAME ||
	       (exit->host.text[0] != '\0' && (found == NULL || found->host != EXIT_HOST_TAKEN));
}

bool setup_lacks_dkim(const struct context *ctx, const struct health_inputs *inputs)
{
	if (!sent_mail_has_unsigned_bounces(
	            &inputs->ingress->status.smarthost.sent_mail, ctx->now.wall_ms / 1000))
		return false;
	for (unsigned i = 0; i < inputs->exits->count; i++) {
		const struct exit_target *exit = &inputs->exits->targets[i];
		const struct exit_report *report = relay_status_exit(inputs->relay_status, exit->key);

		if (exit->is_chosen && report != NULL && report->carries_bounces &&
		        !can_greet_as_us(ctx, exit, report))
			return true;
	}
	return false;
}

bool setup_lacks_secondary_dns(const struct domain_auditor *auditor)
{
	for (unsigned i = 0; i < auditor->count; i++) {
		if (audit_has_only_local_servers(&auditor->list[i].audit))
			return true;
	}
	return false;
}
