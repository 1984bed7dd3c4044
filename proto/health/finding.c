/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/health/finding.h"

#include <stdio.h>
#include <string.h>

#include "proto/util/assert.h"

/* Identifiers for the `causes` column of findings.def, with the same values as enum finding_code. */
enum {
	no_cause,
#define FINDING(code, name, ...) name,
#include "proto/health/findings.def"
#undef FINDING
	broken_domain
};

#define CAUSES_NONE no_cause
#define CAUSES_BY(...) __VA_ARGS__

/* FINDING() appends zeroes, which supply the traits of a row that has none. */
#define CAUSES_AND_TRAITS(causes, traits, ...) {CAUSES_##causes}, traits

static const struct finding_type types[FINDING_CODES] = {
        [FINDING_NONE] = {"ok", STAGE_NONE, SEVERITY_INFO, {no_cause}, 0},
#define FINDING(code, name, stage, severity, ...)                                                            \
	[FINDING_##code] = {#name, STAGE_##stage, SEVERITY_##severity, CAUSES_AND_TRAITS(__VA_ARGS__, 0, 0)},
#include "proto/health/findings.def"
#undef FINDING
};

const char *const finding_variant_names[FINDING_VARIANTS] = {
        [VARIANT_PARENT_ANSWERS] = "parent_answers",
        [VARIANT_INSIDE_VIEW] = "inside_view",
        [VARIANT_DOWN] = "down",
        [VARIANT_PUBLISHER_SILENT] = "publisher_silent",
        [VARIANT_UNSENT] = "unsent",
        [VARIANT_HELD] = "held",
        [VARIANT_WAITING] = "waiting",
        [VARIANT_SPF_TERM] = "spf_term",
        [VARIANT_SPF_UNREAD] = "spf_unread",
        [VARIANT_STALE] = "stale",
        [VARIANT_MISSING] = "missing",
        [VARIANT_REPORTED] = "reported",
        [VARIANT_NO_FRIEND] = "no_friend",
        [VARIANT_NO_OFFER] = "no_offer",
        [VARIANT_PORT_BLOCKED] = "port_blocked",
        [VARIANT_AT_LIMIT] = "at_limit",
        [VARIANT_PROBE] = "probe",
        [VARIANT_ADVISORY] = "advisory",
};

const struct finding_type *finding_type(enum finding_code code)
{
	INVARIANT(code < FINDING_CODES && types[code].name != NULL);
	return &types[code];
}

bool finding_has_trait(enum finding_code code, enum finding_trait trait)
{
	return (finding_type(code)->traits & trait) != 0;
}

enum finding_code finding_code_named(const char *name)
{
	for (enum finding_code code = FINDING_NONE + 1; code < FINDING_CODES; code++) {
		if (strcmp(types[code].name, name) == 0)
			return code;
	}
	return FINDING_NONE;
}

enum evidence_state finding_state(enum finding_code code)
{
	if (code == FINDING_NONE)
		return EVIDENCE_VERIFIED;
	return finding_type(code)->severity >= SEVERITY_ACTION ? EVIDENCE_BROKEN : EVIDENCE_UNTESTED;
}

enum stage finding_stage(const struct finding *finding)
{
	enum stage stage = finding_type(finding->code)->stage;

	return stage == STAGE_ANY ? finding->found_in : stage;
}

static bool has_cause(enum finding_code effect, unsigned cause)
{
	for (unsigned i = 0; i < FINDING_CAUSES_MAX && cause != no_cause; i++) {
		if (finding_type(effect)->causes[i] == cause)
			return true;
	}
	return false;
}

bool finding_code_explains(enum finding_code cause, enum finding_code effect)
{
	return has_cause(effect, cause);
}

static bool are_different(const char *a, const char *b)
{
	return a[0] != '\0' && b[0] != '\0' && strcmp(a, b) != 0;
}

const char *finding_detail(const struct finding *finding)
{
	if (finding->variant != VARIANT_NONE)
		return finding_variant_names[finding->variant];
	return finding->canary != CANARY_NONE ? canary_outcome_names[finding->canary] : finding->detail;
}

static bool have_same_detail(const struct finding *a, const struct finding *b)
{
	const char *first = finding_detail(a), *second = finding_detail(b);

	return first == NULL || second == NULL ? first == second : strcmp(first, second) == 0;
}

enum finding_variant finding_separate_variant(const struct finding *finding)
{
	bool is_separate = finding->variant == VARIANT_SPF_TERM || finding->variant == VARIANT_SPF_UNREAD ||
	                   finding->variant == VARIANT_STALE;

	return is_separate ? finding->variant : VARIANT_NONE;
}

bool finding_diverts_senders(const struct finding *finding)
{
	return finding->canary == CANARY_UNREACHABLE || finding->canary == CANARY_DEFERRED;
}

/* Returns true if mail is lost, held or about to expire. */
static bool is_about_stranded_mail(const struct finding *warning)
{
	return finding_has_trait(warning->code, TRAIT_STRANDED) || warning->variant == VARIANT_HELD;
}

/* Returns true if `warning` rests on evidence, such as a wrong answer, that `cause` does not explain. */
static bool has_own_evidence(const struct finding *warning, enum finding_code cause)
{
	if (warning->code == FINDING_EXIT_FAILS &&
	        (cause == FINDING_RELAY_FAILS || cause == FINDING_RELAY_WITHDRAWN ||
	                cause == FINDING_RELAY_UNREACHABLE))
		return warning->variant != VARIANT_PROBE;
	if (cause == FINDING_RELAYS_NOT_CONNECTED &&
	        (warning->code == FINDING_RELAY_FAILS || warning->code == FINDING_RELAY_WITHDRAWN))
		return !finding_diverts_senders(warning);
	if (warning->code == FINDING_MTA_DEFERS)
		return finding_type(cause)->stage != STAGE_MTA;
	if (cause == FINDING_SPF_LACKS_EXIT)
		return is_about_stranded_mail(warning);
	if (cause != FINDING_RELAY_NOT_CONNECTED)
		return false;
	if (warning->code == FINDING_NS_FAULTY)
		return warning->variant != VARIANT_DOWN && warning->variant != VARIANT_PUBLISHER_SILENT;
	return warning->canary == CANARY_REFUSED;
}

/* Returns true if the relays in a static MX fail, and `warning` names one that could be added to it. */
static bool offers_another_relay(const struct finding *warning, const struct finding *diagnosis)
{
	return diagnosis->found_in == STAGE_REACHABILITY && warning->variant == VARIANT_MISSING;
}

bool finding_explains(const struct finding *cause, bool is_diagnosis, const struct finding *warning)
{
	if (cause->code == FINDING_OFFLINE)
		return !is_about_stranded_mail(warning);
	if (has_own_evidence(warning, cause->code) ||
	        (cause->code == FINDING_RELAY_NOT_CONNECTED && !warning->has_member))
		return false;
	if (is_diagnosis && finding_state(cause->code) == EVIDENCE_BROKEN &&
	        has_cause(warning->code, broken_domain) && !offers_another_relay(warning, cause))
		return !are_different(cause->domain, warning->domain);
	if (cause->has_member && warning->has_member && memcmp(cause->member, warning->member, KEY_SIZE) != 0)
		return false;
	if (are_different(cause->domain, warning->domain) || are_different(cause->pool, warning->pool) ||
	        are_different(cause->host, warning->host))
		return false;
	return has_cause(warning->code, cause->code) ||
	       (is_diagnosis && cause->code == warning->code && have_same_detail(cause, warning));
}

const char *stage_name(enum stage stage)
{
	static const char *const names[STAGES] = {
	        [STAGE_MTA] = "mta",
	        [STAGE_RELAYS] = "relays",
	        [STAGE_DNS] = "dns",
	        [STAGE_MX] = "mx",
	        [STAGE_REACHABILITY] = "reachability",
	        [STAGE_HOME] = "home",
	};

	INVARIANT(stage < STAGE_NONE);
	return names[stage];
}

struct finding finding_make(enum finding_code code, const uint8_t *member, const struct reason *reason)
{
	struct finding finding = {.code = code, .has_member = member != NULL};

	if (member != NULL)
		memcpy(finding.member, member, KEY_SIZE);
	if (reason != NULL)
		finding.reason = *reason;
	return finding;
}

struct finding plain_finding(enum finding_code code)
{
	return finding_make(code, NULL, NULL);
}

struct finding finding_with_detail(struct finding finding, const char *detail)
{
	finding.detail = detail;
	return finding;
}

struct finding finding_with_variant(struct finding finding, enum finding_variant variant)
{
	finding.variant = variant;
	return finding;
}

struct finding finding_pending(const char *detail, const struct reason *reason)
{
	return finding_with_detail(finding_make(FINDING_PENDING, NULL, reason), detail);
}

struct finding finding_worse(struct finding first, struct finding second)
{
	bool second_is_worse =
	        first.code == FINDING_NONE || (finding_state(first.code) != EVIDENCE_BROKEN &&
	                                              finding_state(second.code) == EVIDENCE_BROKEN);

	return second_is_worse ? second : first;
}

void finding_set_name(char field[DOMAIN_LENGTH_MAX + 1], const char *name)
{
	snprintf(field, DOMAIN_LENGTH_MAX + 1, "%s", name);
}

bool finding_is_same(const struct finding *a, const struct finding *b)
{
	return a->code == b->code && memcmp(a->member, b->member, KEY_SIZE) == 0 &&
	       strcmp(a->domain, b->domain) == 0 && strcmp(a->pool, b->pool) == 0 &&
	       strcmp(a->host, b->host) == 0 && address_compare(&a->address, &b->address) == 0 &&
	       finding_separate_variant(a) == finding_separate_variant(b);
}

struct event finding_event(const struct finding *finding, enum event_code code)
{
	struct event event = {
	        .code = code,
	        .cause = finding_type(finding->code)->name,
	        .detail = finding_detail(finding),
	        .member = finding->has_member ? finding->member : NULL,
	        .domain = finding->domain,
	        .address = &finding->address,
	        .reason = finding->reason,
	        .count = finding->count,
	};

	if (event.domain[0] == '\0')
		event.domain = finding->host[0] != '\0' ? finding->host : finding->pool;
	return event;
}
