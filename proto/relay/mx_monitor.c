/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/relay/mx_monitor.h"

#include <stdio.h>
#include <stdlib.h>

#include "proto/util/alloc.h"
#include "proto/util/sorted.h"

enum {
	OFTEN_MS = 120000,
	OFTEN_FOR_MS = 3600000,
	RARELY_MS = 3600000,
	ERROR_MS = 60000,
	AHEAD_MS = 600000, /* new ones come before those that have waited less than that */
	EACH_MS = 120, /* between those that come at once: so long a look takes if nobody answers. Who comes
	                  later finds a place */
};

static void look_fini(struct mx_status *mx_status)
{
	free(mx_status->domain);
	free(mx_status->first);
	free(mx_status->reason);
	free(mx_status->fault);
}

void mx_monitor_fini(struct mx_monitor *mx_monitor)
{
	for (unsigned i = 0; i < mx_monitor->count; i++)
		look_fini(&mx_monitor->list[i]);
	free(mx_monitor->list);
	*mx_monitor = (struct mx_monitor){.count = 0};
}

struct mx_status *mx_monitor_get(const struct mx_monitor *mx_monitor, const char *domain)
{
	return sorted_find(mx_monitor->list, mx_monitor->count, sizeof *mx_monitor->list, domain, by_name_at);
}

void mx_monitor_set_domains(
        struct mx_monitor *mx_monitor, struct context *ctx, const struct bytes *wanted, unsigned count)
{
	struct mx_status *list = allocate(count, sizeof *list);
	unsigned old = 0, fresh = 0;

	for (unsigned i = 0; i < count; i++) {
		int order = -1;

		while (old < mx_monitor->count &&
		        (order = bytes_compare(text_bytes(mx_monitor->list[old].domain), wanted[i])) < 0)
			look_fini(&mx_monitor->list[old++]);
		if (order == 0) {
			list[i] = mx_monitor->list[old++];
			continue;
		}
		list[i] = (struct mx_status){
		        .first = allocate(1, 1), .reason = allocate(1, 1), .fault = allocate(1, 1)};
		text_set(&list[i].domain, wanted[i]);
		list[i].next_ms = ctx->now.mono_ms - AHEAD_MS +
		                  (settings_claims(ctx->settings, list[i].domain) ? 0 : EACH_MS * fresh++);
		list[i].often_ms = ctx->now.mono_ms + OFTEN_FOR_MS;
	}
	while (old < mx_monitor->count)
		look_fini(&mx_monitor->list[old++]);
	free(mx_monitor->list);
	mx_monitor->list = list;
	mx_monitor->count = count;
	mx_monitor->next_ms = 0;
}

void mx_monitor_refresh(struct mx_monitor *mx_monitor, struct context *ctx, struct bytes domains)
{
	struct bytes name;
	unsigned count = 0;

	mx_monitor->next_ms = 0;
	while (domains_next(&domains, &name)) {
		char text[DOMAIN_LENGTH_MAX + 1] = "";
		struct mx_status *mx_status;

		memcpy(text, name.data, name.length);
		mx_status = mx_monitor_get(mx_monitor, text);
		if (mx_status == NULL)
			continue;
		mx_status->next_ms = min_ms(mx_status->next_ms, ctx->now.mono_ms + EACH_MS * count++);
		mx_status->wait_ms = 0;
		mx_status->often_ms = ctx->now.mono_ms + OFTEN_FOR_MS;
	}
}

/* --- asking ----------------------------------------------------------------------------------------------
 */

/* Where a job is under way, or none; NULL: there is no such place. */
static uint64_t *job_find(struct mx_monitor *mx_monitor, uint64_t id)
{
	for (unsigned i = 0; i < MX_JOBS_MAX; i++) {
		if (mx_monitor->jobs[i] == id)
			return &mx_monitor->jobs[i];
	}
	return NULL;
}

static void ask(struct mx_monitor *mx_monitor, struct context *ctx, struct mx_status **due, unsigned count)
{
	struct job_request request = {.type = JOB_MX_LOOKUP};
	uint64_t *job = job_find(mx_monitor, 0);

	for (unsigned i = 0; i < count; i++)
		domain_list_add(&request.domains, text_bytes(due[i]->domain));
	*job = context_start_job(ctx, &request);
	for (unsigned i = 0; i < count; i++) {
		due[i]->asked = *job;
		due[i]->next_ms =
		        NEVER_MS; /* unless somebody hurries meanwhile: this answer may be too old for him */
	}
}

static int by_time(const void *a, const void *b)
{
	const struct mx_status *one = *(struct mx_status *const *)a, *other = *(struct mx_status *const *)b;

	return one->next_ms != other->next_ms
	               ? (one->next_ms > other->next_ms) - (one->next_ms < other->next_ms)
	               : (one > other) - (one < other);
}

/* Who waits longest comes first: so a member with many silent name servers holds up nobody. */
void mx_monitor_run(struct mx_monitor *mx_monitor, struct context *ctx)
{
	struct mx_status **due = NULL;
	unsigned count = 0;

	if (job_find(mx_monitor, 0) == NULL || !context_is_time(ctx, mx_monitor->next_ms))
		return;
	mx_monitor->next_ms = NEVER_MS;
	for (unsigned i = 0; i < mx_monitor->count; i++) {
		struct mx_status *mx_status = &mx_monitor->list[i];

		if (mx_status->asked != 0)
			continue;
		mx_monitor->next_ms = min_ms(mx_monitor->next_ms, mx_status->next_ms);
		if (context_is_time(ctx, mx_status->next_ms))
			*(struct mx_status **)array_add(&due, &count, sizeof(struct mx_status *)) = mx_status;
	}
	if (count > 0)
		qsort(due, count, sizeof(struct mx_status *), by_time);
	for (unsigned at = 0, part; at < count && job_find(mx_monitor, 0) != NULL; at += part) {
		part = count - at < MX_DOMAINS_PER_JOB ? count - at : MX_DOMAINS_PER_JOB;
		ask(mx_monitor, ctx, due + at, part);
	}
	free(due);
}

/* --- answers ---------------------------------------------------------------------------------------------
 */

struct finding {
	struct mx_status mx_status; /* its texts are here: */
	char first[REASON_SIZE], reason[REASON_SIZE], fault[REASON_SIZE];
	uint64_t preference; /* of the member that is named first */
	uint64_t lowest;     /* of all that are named */
};

static void describe_mx(const struct mx_record *record, char out[REASON_SIZE])
{
	snprintf(out, REASON_SIZE, "%u %.190s", record->preference, record->host);
}

static void read_mx(const struct context *ctx, const struct mx_record *record, struct finding *finding)
{
	const char *host = record->host;
	uint8_t key[KEY16_SIZE];
	uint64_t preference = record->preference;
	struct mx_status *mx_status = &finding->mx_status;

	mx_status->has_others = finding->reason[0] != '\0';
	if (finding->reason[0] == '\0') /* they come in order */
		finding->lowest = preference;
	if (preference == finding->lowest)
		snprintf(finding->first + strlen(finding->first),
		        sizeof finding->first - strlen(finding->first), "%s%.190s",
		        finding->first[0] != '\0' ? ", " : "", host);
	if (finding->reason[0] == '\0' || mx_status->word != MX_VERDICT_MEMBER)
		describe_mx(record, finding->reason);
	if (!settings_member_name(ctx->settings, host, key)) {
		mx_status->word =
		        mx_status->word == MX_VERDICT_UNKNOWN ? MX_VERDICT_ELSEWHERE : mx_status->word;
		return;
	}
	if (mx_status->word == MX_VERDICT_MEMBER &&
	        (preference > finding->preference ||
	                (preference == finding->preference &&
	                        memcmp(key, mx_status->member, KEY16_SIZE) >= 0)))
		return;
	mx_status->word = MX_VERDICT_MEMBER;
	describe_mx(record, finding->reason);
	finding->preference = preference;
	memcpy(mx_status->member, key, KEY16_SIZE);
}

static void read_answer(const struct context *ctx, const struct mx_answer *answer, struct finding *finding)
{
	finding->mx_status.is_here = answer->is_served_only_here;
	finding->mx_status.is_silent = answer->status == MX_LOOKUP_NO_ANSWER;
	if (answer->status != MX_LOOKUP_OK)
		memcpy(finding->fault, answer->reason, sizeof finding->fault);
	else if (answer->record_count == 0)
		finding->mx_status.word = MX_VERDICT_ABSENT;
	for (unsigned i = 0; i < answer->record_count; i++)
		read_mx(ctx, &answer->records[i], finding);
}

static void finish(struct mx_monitor *mx_monitor, const struct context *ctx, struct mx_status *mx_status,
        const struct finding *finding)
{
	int64_t now_ms = ctx->now.mono_ms;
	const struct mx_status *found = &finding->mx_status;

	mx_status->asked = 0;
	mx_status->is_silent = found->is_silent;
	text_set(&mx_status->fault, text_bytes(finding->fault));
	if (found->word == MX_VERDICT_UNKNOWN) {
		mx_status->wait_ms = backoff_next(mx_status->wait_ms, ERROR_MS,
		        settings_claims(ctx->settings, mx_status->domain) ? ERROR_MS : RARELY_MS);
		mx_status->next_ms = min_ms(mx_status->next_ms, now_ms + mx_status->wait_ms);
		return;
	}
	mx_status->wait_ms = 0;
	mx_monitor->generation += mx_status->at_ms == 0 || mx_status->word != found->word ||
	                          memcmp(mx_status->member, found->member, KEY16_SIZE) != 0;
	mx_status->word = found->word;
	text_set(&mx_status->reason, text_bytes(finding->reason));
	mx_status->has_others = found->has_others;
	mx_status->is_here = found->is_here;
	text_set(&mx_status->first, text_bytes(finding->lowest < finding->preference ? finding->first : ""));
	memcpy(mx_status->member, found->member, KEY16_SIZE);
	mx_status->at_ms = now_ms > 0 ? now_ms : 1;
	/* Who changes the MX of his own domain waits for what it does. */
	mx_status->next_ms = min_ms(mx_status->next_ms,
	        now_ms + (now_ms < mx_status->often_ms || settings_claims(ctx->settings, mx_status->domain)
	                                 ? OFTEN_MS
	                                 : RARELY_MS));
}

void mx_monitor_on_result(struct mx_monitor *mx_monitor, struct context *ctx, const struct job_result *result)
{
	uint64_t *job = job_find(mx_monitor, result->id);

	if (job == NULL || result->id == 0)
		return;
	*job = 0;
	for (unsigned i = 0; i < mx_monitor->count; i++) {
		struct mx_status *mx_status = &mx_monitor->list[i];
		const struct mx_answer *answer;
		struct finding finding;

		if (mx_status->asked != result->id)
			continue;
		finding = (struct finding){.preference = 0};
		answer = mx_result_find(&result->mx, mx_status->domain);
		if (answer != NULL)
			read_answer(ctx, answer, &finding);
		finish(mx_monitor, ctx, mx_status, &finding);
		mx_monitor->next_ms = min_ms(mx_monitor->next_ms, mx_status->next_ms);
	}
}
