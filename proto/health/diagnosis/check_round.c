/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/health/diagnosis/check_round.h"

#include "proto/health/diagnosis/home_findings.h"

enum {
	/*
	 * Relays do not acknowledge REFRESH and only report changes, so the relay test waits a fixed time for
	 * reports.
	 */
	REPORT_WAIT_MS = 600,      /* the minimum wait */
	BAD_REPORT_WAIT_MS = 12000 /* the wait if a relay's report could clear a diagnosis */
};

/* The arguments of the *_pending() functions below. */
struct progress {
	const struct context *ctx;
	const struct health_inputs *inputs;
	const struct path_checks *checks;
	int64_t elapsed_ms;
	bool is_diagnosis_outdated;
};

static bool server_is_pending(const struct progress *progress)
{
	return ingress_monitor_awaits_probe(progress->inputs->ingress) ||
	       home_awaits_queue_listing(progress->ctx, progress->inputs);
}

/* If the round discovers an MTA-STS record, it takes a second audit to fetch the policy. */
static bool policy_is_pending(const struct progress *progress)
{
	const struct domain_auditor *auditor = progress->inputs->auditor;

	for (unsigned i = 0; i < auditor->count; i++) {
		const struct audited_domain *entry = &auditor->list[i];

		if (entry->mx.has_sts_record != (entry->audit.tls.sts_scope == STS_SCOPE_POLICY))
			return task_is_busy(progress->ctx, JOB_DOMAIN_AUDIT);
	}
	return false;
}

/* Returns true if a domain has a diagnosis that a relay's next report or delivery attempt could clear. */
static bool depends_on_a_report(const struct path_checks *checks)
{
	for (unsigned i = 0; i < checks->count; i++) {
		const struct finding *diagnosis = &checks->list[i].diagnosis;

		if (diagnosis->code == FINDING_RELAY_NOT_ACCEPTING ||
		        diagnosis->code == FINDING_MTA_REJECTS_MESSAGES ||
		        finding_stage(diagnosis) == STAGE_HOME)
			return true;
	}
	return false;
}

/*
 * Returns true if probes are running and one of our selected relays still has no result. Other relays are
 * ignored, because a publisher in a large community is always probing one.
 */
static bool is_probing_our_relay(const struct context *ctx, const struct health_inputs *inputs)
{
	const struct member *relays[CARD_SELECTED_MAX];
	unsigned count = health_selected_relays(inputs, relays);

	for (unsigned i = 0; i < count; i++) {
		if (reachability_get(inputs->reachability, relays[i], FAMILY_IPV4)->probed_ms == 0)
			return task_is_busy(ctx, JOB_RELAY_PROBE);
	}
	return false;
}

/*
 * Returns true if the round should wait for canaries. It does not wait if relays are known to be unable to
 * deliver to us, since a canary would take a minute just to confirm that.
 */
static bool awaits_canaries(const struct progress *progress)
{
	const struct path_checks *checks = progress->checks;

	if (checks->count > 0 && (checks->list[0].stages[STAGE_MTA].state == EVIDENCE_BROKEN ||
	                                 checks->list[0].stages[STAGE_HOME].state == EVIDENCE_BROKEN))
		return false;
	return canary_monitor_is_busy(progress->inputs->canaries);
}

static bool relays_are_pending(const struct progress *progress)
{
	int64_t wait_ms = depends_on_a_report(progress->checks) ? BAD_REPORT_WAIT_MS : REPORT_WAIT_MS;

	return progress->is_diagnosis_outdated || progress->elapsed_ms < wait_ms ||
	       is_probing_our_relay(progress->ctx, progress->inputs) || awaits_canaries(progress);
}

static const struct {
	const char *name;
	enum lane lane;
	bool (*is_pending)(const struct progress *progress); /* extra condition to wait for, or NULL */
} tests[CHECK_TESTS] = {
        [TEST_SERVER] = {"server", LANE_THIS_MACHINE, server_is_pending},
        [TEST_DNS] = {"dns", LANE_NAME_SERVERS, policy_is_pending},
        [TEST_RELAYS] = {"relays", LANE_RELAYS, relays_are_pending},
        [TEST_HOMES] = {"homes", LANE_HOMES, NULL},
};

void check_round_start(struct check_round *round, int64_t now_ms)
{
	round->started_ms = now_ms;
	for (enum check_test test = 0; test < CHECK_TESTS; test++)
		round->is_pending[test] = true;
}

/* An old failure of the server or in DNS hides the later stages, on which the relay test's wait depends. */
static bool awaits_early_stages(const struct check_round *round)
{
	return round->is_pending[TEST_SERVER] || round->is_pending[TEST_DNS];
}

bool check_round_run(struct check_round *round, const struct context *ctx, const struct health_inputs *inputs,
        const struct path_checks *checks)
{
	struct progress progress = {
	        ctx, inputs, checks, ctx->now.mono_ms - round->started_ms, awaits_early_stages(round)};

	for (enum check_test test = 0; test < CHECK_TESTS; test++) {
		if (round->is_pending[test] && !tasks_are_checking(ctx, tests[test].lane))
			round->is_pending[test] =
			        tests[test].is_pending != NULL && tests[test].is_pending(&progress);
	}
	return progress.is_diagnosis_outdated && !awaits_early_stages(round);
}

const char *check_test_name(enum check_test test)
{
	return tests[test].name;
}
