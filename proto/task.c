/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/task.h"

#include <stdlib.h>

#include "proto/util/alloc.h"
#include "proto/util/sorted.h"

/* How often to reconsider subjects that are blocked by their owner's job limit. */
enum { ROUND_INTERVAL_MS = WORKER_HELD_MS };

/* Priority parameters: the minimum job duration, and the waiting time credited to a new subject. */
enum { DURATION_MIN_MS = 1000, HEAD_START_MS = 5 * 60 * 1000 };

/* One subject of one task. Times are monotonic. */
struct entry {
	struct observation seen; /* owns its subject, and its reason (reason_store()) */
	uint8_t owner[KEY16_SIZE];
	uint64_t job_id;       /* id of the running job, or 0 */
	int64_t due_ms;        /* NEVER_MS if idle, or until the running job finishes */
	int64_t normal_due_ms; /* due time to restore when steady state ends, or NEVER_MS */
	int64_t paused_until_ms;
	int64_t backoff_ms;
	double share;
	int64_t duration_ms; /* duration of its longest recent job */
	int64_t started_ms;  /* when its latest job began; may be negative */
	double priority;     /* sort key for due entries; see `share` in struct subject */
	bool is_waiting;     /* due, but blocked by its owner's job limit until `round_ms` */
	bool is_unchecked;   /* see tasks_are_checking() */
};

struct schedule {
	struct entry *entries; /* sorted by subject */
	unsigned count;
	int64_t due_ms;   /* earliest start time among entries without `is_waiting` */
	int64_t round_ms; /* when to reconsider waiting entries; NEVER_MS if none */
};

/* A job in flight. It outlives a subject that is removed or restarted, since it still has a process. */
struct running_job {
	uint64_t id;
	enum job type;
	uint8_t owner[KEY16_SIZE];
	int64_t started_ms;
	struct bytes *subjects; /* owned, with their data */
	unsigned subject_count;
};

struct tasks {
	const struct task_hooks *hooks;
	struct core *core;
	struct schedule schedules[JOBS];
	struct running_job *running_jobs;
	unsigned running_count;
	uint64_t check_id;  /* jobs with a greater id began after the latest ON_CHECK */
	bool has_postponed; /* an entry may have `normal_due_ms` */
};

/* --- Subjects --- */

static struct bytes copy_of(struct bytes name)
{
	return bytes_of(array_copy(name.data, name.length, 1), name.length);
}

/* Replaces the stored result with a copy of `record`, which may be NULL. */
static void set_value(struct observation *seen, enum job type, const void *record)
{
	const struct schema *schema = job_types[type].result.schema;
	void *value = unconst(seen->value);

	if (value != NULL)
		record_fini(schema, value);
	free(value);
	seen->value = value = record != NULL ? allocate(1, schema->size) : NULL;
	if (value != NULL)
		record_copy(schema, value, record);
}

static void entry_fini(struct entry *entry, enum job type)
{
	set_value(&entry->seen, type, NULL);
	reason_store(&entry->seen.reason, &no_reason);
	free(unconst(entry->seen.subject.data));
}

static void running_job_fini(struct running_job *running_job)
{
	for (unsigned i = 0; i < running_job->subject_count; i++)
		free(unconst(running_job->subjects[i].data));
	free(running_job->subjects);
}

static int by_subject(const void *entry, const void *name)
{
	return bytes_compare(((const struct entry *)entry)->seen.subject, *(const struct bytes *)name);
}

static struct entry *find(const struct context *ctx, enum job type, struct bytes name)
{
	const struct schedule *schedule = &ctx->tasks->schedules[type];

	return sorted_find(schedule->entries, schedule->count, sizeof(struct entry), &name, by_subject);
}

/* Returns the earliest time at which the entry's next job may start. */
static int64_t start_ms(const struct entry *entry)
{
	return entry->job_id != 0 ? NEVER_MS : max_ms(entry->due_ms, entry->paused_until_ms);
}

static void make_due(struct schedule *schedule, struct entry *entry, int64_t at_ms)
{
	entry->due_ms = min_ms(entry->due_ms, at_ms);
	if (!entry->is_waiting)
		schedule->due_ms = min_ms(schedule->due_ms, start_ms(entry));
}

static void make_due_in(
        const struct context *ctx, enum job type, struct entry *entry, int64_t wait_ms, int64_t steady_ms)
{
	if (steady_ms > wait_ms && context_is_steady(ctx)) {
		entry->normal_due_ms = min_ms(entry->normal_due_ms, ctx->now.mono_ms + wait_ms);
		ctx->tasks->has_postponed = true;
		wait_ms = steady_ms;
	}
	make_due(&ctx->tasks->schedules[type], entry, ctx->now.mono_ms + wait_ms);
}

static bool has_steady_state_ended(const struct context *ctx)
{
	return ctx->tasks->has_postponed && !context_is_steady(ctx);
}

static void restore_due_times(struct tasks *tasks)
{
	for (enum job type = 0; type < JOBS; type++) {
		struct schedule *schedule = &tasks->schedules[type];

		for (unsigned i = 0; i < schedule->count; i++)
			make_due(schedule, &schedule->entries[i], schedule->entries[i].normal_due_ms);
	}
	tasks->has_postponed = false;
}

static void entry_init(const struct context *ctx, enum job type, struct entry *entry, struct bytes name)
{
	*entry = (struct entry){.seen = {.subject = copy_of(name), .reason = &no_reason},
	        .due_ms = NEVER_MS,
	        .normal_due_ms = NEVER_MS,
	        .duration_ms = DURATION_MIN_MS,
	        .started_ms = ctx->now.mono_ms - HEAD_START_MS};
	if (job_types[type].task.interval_ms != 0)
		make_due(&ctx->tasks->schedules[type], entry, 0);
}

static void set_owner(const struct context *ctx, struct entry *entry, const struct subject *subject)
{
	memcpy(entry->owner, subject->owner != NULL ? subject->owner : ctx->key, KEY16_SIZE);
	entry->share = subject->share;
}

void task_set_subjects(const struct context *ctx, enum job type, const struct subject *list, unsigned count)
{
	struct schedule *schedule = &ctx->tasks->schedules[type];
	struct entry *old = schedule->entries, *merged = NULL;
	unsigned next = 0, merged_count = 0;

	for (unsigned i = 0; i < count; i++) {
		struct entry *entry = array_add(&merged, &merged_count, sizeof *entry);
		int order = -1;

		while (next < schedule->count && (order = by_subject(&old[next], &list[i].name)) < 0)
			entry_fini(&old[next++], type);
		if (order == 0)
			*entry = old[next++];
		else
			entry_init(ctx, type, entry, list[i].name);
		set_owner(ctx, entry, &list[i]);
	}
	while (next < schedule->count)
		entry_fini(&old[next++], type);
	free(old);
	schedule->entries = merged;
	schedule->count = merged_count;
}

void task_add_subject(const struct context *ctx, enum job type, const struct subject *subject)
{
	struct schedule *schedule = &ctx->tasks->schedules[type];
	struct entry *entry;

	if (find(ctx, type, subject->name) != NULL)
		return;
	entry = sorted_insert(
	        &schedule->entries, &schedule->count, sizeof *entry, &subject->name, by_subject);
	entry_init(ctx, type, entry, subject->name);
	set_owner(ctx, entry, subject);
}

static int by_subject_name(const void *a, const void *b)
{
	return bytes_compare(((const struct subject *)a)->name, ((const struct subject *)b)->name);
}

static void set_names(
        const struct context *ctx, enum job type, const struct domain_name *names, unsigned count)
{
	struct subject *list = allocate(count + 1, sizeof *list);

	for (unsigned i = 0; i < count; i++)
		list[i].name = text_bytes(names[i].text);
	sorted_sort(list, count, sizeof *list, by_subject_name);
	task_set_subjects(ctx, type, list, count);
	free(list);
}

static void apply_settings(const struct context *ctx, enum job type)
{
	if (job_types[type].task.subjects == SUBJECTS_LOCAL_DOMAINS)
		set_names(ctx, type, ctx->settings->domains, ctx->settings->domain_count);
	else if (job_types[type].task.subjects == SUBJECTS_POOLS)
		set_names(ctx, type, ctx->settings->pools, ctx->settings->pool_count);
}

void tasks_init(struct context *ctx, const struct task_hooks *hooks, struct core *core)
{
	ctx->tasks = allocate(1, sizeof *ctx->tasks);
	ctx->tasks->hooks = hooks;
	ctx->tasks->core = core;
	for (enum job type = 0; type < JOBS; type++) {
		ctx->tasks->schedules[type] = (struct schedule){.due_ms = NEVER_MS, .round_ms = NEVER_MS};
		if (job_types[type].task.subjects == SUBJECTS_SINGLE)
			task_add_subject(ctx, type, &(struct subject){.name = NO_SUBJECT});
	}
}

void tasks_fini(struct context *ctx)
{
	for (enum job type = 0; type < JOBS; type++)
		task_set_subjects(ctx, type, NULL, 0);
	for (unsigned i = 0; i < ctx->tasks->running_count; i++)
		running_job_fini(&ctx->tasks->running_jobs[i]);
	free(ctx->tasks->running_jobs);
	free(ctx->tasks);
	ctx->tasks = NULL;
}

const struct observation *task_get(const struct context *ctx, enum job type, struct bytes subject)
{
	static const struct observation nothing = {.reason = &no_reason};
	const struct entry *entry = find(ctx, type, subject);

	return entry != NULL ? &entry->seen : &nothing;
}

/* --- Limits --- */

static unsigned jobs_of(const struct tasks *tasks, enum job type, const uint8_t owner[KEY16_SIZE])
{
	unsigned count = 0;

	for (unsigned i = 0; i < tasks->running_count; i++)
		count += tasks->running_jobs[i].type == type &&
		         memcmp(tasks->running_jobs[i].owner, owner, KEY16_SIZE) == 0;
	return count;
}

/* Returns 0 if fewer than `limit` of the lane's slots are in use, otherwise the time the next is released. */
static int64_t lane_free_ms(const struct context *ctx, enum lane lane, unsigned limit)
{
	int64_t free_ms = NEVER_MS;
	unsigned held = 0;

	if (ctx->tasks->running_count < limit)
		return 0;
	for (unsigned i = 0; i < ctx->tasks->running_count; i++) {
		const struct running_job *running_job = &ctx->tasks->running_jobs[i];
		int64_t release_ms = running_job->started_ms + WORKER_HELD_MS;

		if (job_types[running_job->type].task.lane == lane && release_ms > ctx->now.mono_ms) {
			held++;
			free_ms = min_ms(free_ms, release_ms);
		}
	}
	return held < limit ? 0 : free_ms;
}

static bool may_start(const struct context *ctx, enum job type, const uint8_t owner[KEY16_SIZE])
{
	const struct task *task = &job_types[type].task;
	unsigned jobs = jobs_of(ctx->tasks, type, owner);

	if (jobs == 0)
		return lane_free_ms(ctx, task->lane, LANE_WORKERS) == 0;
	return jobs < task->jobs_max && lane_free_ms(ctx, task->lane, LANE_WORKERS / 2) == 0;
}

static int64_t task_deadline(const struct context *ctx, enum job type)
{
	const struct schedule *schedule = &ctx->tasks->schedules[type];
	int64_t due_ms = min_ms(schedule->due_ms, schedule->round_ms);

	if (due_ms > ctx->now.mono_ms)
		return due_ms;
	return max_ms(due_ms, lane_free_ms(ctx, job_types[type].task.lane, LANE_WORKERS));
}

int64_t tasks_deadline(const struct context *ctx)
{
	int64_t deadline_ms = has_steady_state_ended(ctx) ? ctx->now.mono_ms : NEVER_MS;

	for (enum job type = 0; type < JOBS; type++)
		deadline_ms = min_ms(deadline_ms, task_deadline(ctx, type));
	return deadline_ms;
}

/* --- Starting jobs --- */

/* The due entries of one owner, in the order in which they start. */
struct turn {
	struct entry **entries;
	unsigned count;
};

/* Orders by priority, then by due time, then least recently run first. */
static int by_urgency(const struct entry *left, const struct entry *right)
{
	double lead = left->priority - right->priority;

	if (lead < 0 || lead > 0)
		return lead > 0 ? -1 : 1;
	if (left->due_ms != right->due_ms)
		return left->due_ms < right->due_ms ? -1 : 1;
	if (left->seen.attempted_ms != right->seen.attempted_ms)
		return left->seen.attempted_ms < right->seen.attempted_ms ? -1 : 1;
	return (left > right) - (left < right);
}

static int by_owner_and_urgency(const void *a, const void *b)
{
	const struct entry *left = *(struct entry *const *)a, *right = *(struct entry *const *)b;
	int order = memcmp(left->owner, right->owner, KEY16_SIZE);

	return order != 0 ? order : by_urgency(left, right);
}

static int by_first_entry(const void *a, const void *b)
{
	return by_urgency(((const struct turn *)a)->entries[0], ((const struct turn *)b)->entries[0]);
}

static bool prepare(const struct tasks *tasks, struct bytes subject, struct job_request *request)
{
	if (tasks->hooks[request->type].prepare != NULL)
		return tasks->hooks[request->type].prepare(tasks->core, subject, request);
	if (subject.length > 0)
		domain_list_add(&request->domains, subject);
	return true;
}

/* Queues an EFFECT_JOB, which takes ownership of `request`. Returns its id. */
static uint64_t emit_job(struct context *ctx, const struct job_request *request)
{
	struct effect *effect = context_emit(ctx, EFFECT_JOB, NULL);

	effect->request = array_copy(request, 1, sizeof *request);
	return effect->id = ++ctx->last_id;
}

/* Starts one job for a batch of entries from the front of `turn`, if any of them has work. */
static void start_job(struct context *ctx, enum job type, struct turn *turn)
{
	struct job_request request = {.type = type};
	struct running_job running_job = {.type = type, .started_ms = max_ms(ctx->now.mono_ms, 1)};

	memcpy(running_job.owner, turn->entries[0]->owner, KEY16_SIZE);
	do {
		struct entry *entry = *turn->entries++;

		turn->count--;
		entry->due_ms = entry->normal_due_ms = NEVER_MS;
		entry->is_waiting = false;
		if (prepare(ctx->tasks, entry->seen.subject, &request)) {
			entry->started_ms = running_job.started_ms;
			*(struct bytes *)array_add(&running_job.subjects, &running_job.subject_count,
			        sizeof(struct bytes)) = copy_of(entry->seen.subject);
		} else {
			entry->backoff_ms = 0;
			entry->is_unchecked = false;
		}
	} while (turn->count > 0 && running_job.subject_count < job_types[type].task.batch_max);

	if (running_job.subject_count == 0) {
		job_request_fini(&request);
		return;
	}
	running_job.id = emit_job(ctx, &request);
	for (unsigned i = 0; i < running_job.subject_count; i++) {
		struct entry *task = find(ctx, type, running_job.subjects[i]);

		INVARIANT(task != NULL);
		task->job_id = running_job.id;
	}
	*(struct running_job *)array_add(
	        &ctx->tasks->running_jobs, &ctx->tasks->running_count, sizeof running_job) = running_job;
}

static void take_turn(struct context *ctx, enum job type, struct turn *turn, bool is_round)
{
	const uint8_t *owner = turn->entries[0]->owner;
	bool must_wait = turn->entries[0]->is_waiting && !is_round;

	while (!must_wait && turn->count > 0 && may_start(ctx, type, owner))
		start_job(ctx, type, turn);
	/* An owner with no running job is blocked only by a full lane, and gets the next free slot. */
	must_wait = must_wait || (turn->count > 0 && jobs_of(ctx->tasks, type, owner) > 0);
	for (unsigned i = 0; i < turn->count; i++)
		turn->entries[i]->is_waiting = must_wait;
}

static void update_times(struct schedule *schedule, int64_t now_ms)
{
	bool has_waiting = false;

	schedule->due_ms = NEVER_MS;
	for (unsigned i = 0; i < schedule->count; i++) {
		struct entry *entry = &schedule->entries[i];

		entry->is_waiting = entry->is_waiting && start_ms(entry) <= now_ms;
		has_waiting |= entry->is_waiting;
		make_due(schedule, entry, NEVER_MS);
	}
	if (!has_waiting)
		schedule->round_ms = NEVER_MS;
	else if (schedule->round_ms <= now_ms || schedule->round_ms == NEVER_MS)
		schedule->round_ms = now_ms + ROUND_INTERVAL_MS;
}

static void run_task(struct context *ctx, enum job type)
{
	struct schedule *schedule = &ctx->tasks->schedules[type];
	struct entry **due = NULL;
	struct turn *turns = NULL, *turn = NULL;
	unsigned due_count = 0, turn_count = 0;

	for (unsigned i = 0; i < schedule->count; i++) {
		struct entry *entry = &schedule->entries[i];
		int64_t waited_ms = ctx->now.mono_ms - entry->started_ms;

		if (start_ms(entry) > ctx->now.mono_ms)
			continue;
		entry->priority = entry->share * (double)waited_ms / (double)entry->duration_ms;
		*(struct entry **)array_add(&due, &due_count, sizeof(struct entry *)) = entry;
	}
	sorted_sort(due, due_count, sizeof(struct entry *), by_owner_and_urgency);
	for (unsigned i = 0; i < due_count; i++) {
		if (turn == NULL || memcmp(due[i]->owner, turn->entries[0]->owner, KEY16_SIZE) != 0) {
			turn = array_add(&turns, &turn_count, sizeof *turn);
			turn->entries = &due[i];
		}
		turn->count++;
	}
	sorted_sort(turns, turn_count, sizeof *turns, by_first_entry);
	for (unsigned i = 0; i < turn_count; i++)
		take_turn(ctx, type, &turns[i], schedule->round_ms <= ctx->now.mono_ms);
	free(turns);
	free(due);
	update_times(schedule, ctx->now.mono_ms);
}

void tasks_run(struct context *ctx)
{
	if (has_steady_state_ended(ctx))
		restore_due_times(ctx->tasks);
	for (enum job type = 0; type < JOBS; type++) {
		if (task_deadline(ctx, type) <= ctx->now.mono_ms)
			run_task(ctx, type);
	}
}

/* --- Results --- */

static void observe(struct observation *seen, const struct context *ctx,
        const struct running_job *running_job, const struct job_result *result)
{
	seen->attempted_ms = running_job->started_ms;
	if (result->error == JOB_OK) {
		if (job_types[running_job->type].task.stores_result)
			set_value(seen, running_job->type, job_result_record(result));
		seen->value_ms = running_job->started_ms;
		seen->failures = 0;
		seen->failing_ms = 0;
		reason_store(&seen->reason, &no_reason);
		return;
	}
	if (seen->failures++ == 0)
		seen->failing_ms = max_ms(ctx->now.mono_ms, 1);
	reason_store(&seen->reason, &result->reason);
}

static void schedule_next(const struct context *ctx, enum job type, struct entry *entry, bool is_good)
{
	const struct task *task = &job_types[type].task;
	struct schedule *schedule = &ctx->tasks->schedules[type];
	int64_t wait_ms = max_ms(task->interval_ms, schedule->count * task->spacing_ms);

	if (is_good) {
		entry->backoff_ms = 0;
		entry->paused_until_ms = max_ms(entry->paused_until_ms, ctx->now.mono_ms + task->pause_ms);
	} else if (task->retry_ms != 0) {
		wait_ms = entry->backoff_ms = backoff_next(
		        entry->backoff_ms, task->retry_ms, max_ms(task->retry_ms, task->retry_max_ms));
	}
	entry->job_id = 0;
	if (wait_ms != 0)
		make_due_in(ctx, type, entry, wait_ms, is_good ? task->steady_ms : 0);
	else
		make_due(schedule, entry, NEVER_MS);
}

static void finish(struct context *ctx, const struct running_job *running_job, struct entry *entry,
        const struct job_result *result)
{
	const struct task_hooks *hooks = &ctx->tasks->hooks[running_job->type];
	bool is_good = result->error == JOB_OK;
	/* Decay the duration slowly, so that alternating fast and slow answers gains no priority. */
	int64_t least_ms = entry->duration_ms * 3 / 4;

	entry->duration_ms =
	        max_ms(ctx->now.mono_ms - running_job->started_ms, max_ms(least_ms, DURATION_MIN_MS));
	observe(&entry->seen, ctx, running_job, result);
	if (running_job->id > ctx->tasks->check_id)
		entry->is_unchecked = false;
	if (hooks->finish != NULL)
		is_good = hooks->finish(ctx->tasks->core, &entry->seen, result);
	schedule_next(ctx, running_job->type, entry, is_good);
}

static struct running_job *find_running_job(const struct tasks *tasks, uint64_t id)
{
	for (unsigned i = 0; i < tasks->running_count; i++) {
		if (tasks->running_jobs[i].id == id)
			return &tasks->running_jobs[i];
	}
	return NULL;
}

void tasks_on_result(struct context *ctx, const struct job_result *result)
{
	struct tasks *tasks = ctx->tasks;
	struct running_job *found = find_running_job(tasks, result->id);
	struct schedule *schedule;
	struct running_job running_job;

	if (found == NULL)
		return;
	running_job = *found;
	*found = tasks->running_jobs[--tasks->running_count];
	for (unsigned i = 0; i < running_job.subject_count; i++) {
		struct entry *entry = find(ctx, running_job.type, running_job.subjects[i]);

		if (entry != NULL && entry->job_id == running_job.id)
			finish(ctx, &running_job, entry, result);
	}
	schedule = &tasks->schedules[running_job.type];
	if (schedule->round_ms != NEVER_MS && !job_types[running_job.type].task.is_paced)
		schedule->round_ms = ctx->now.mono_ms;
	running_job_fini(&running_job);
}

/* --- Making subjects due --- */

static void refresh(const struct context *ctx, enum job type, struct entry *entry)
{
	entry->backoff_ms = 0;
	make_due(&ctx->tasks->schedules[type], entry, 0);
}

void tasks_trigger(struct context *ctx, enum trigger trigger)
{
	context_note_change(ctx);
	if (trigger == ON_CHECK)
		ctx->tasks->check_id = ctx->last_id;
	for (enum job type = 0; type < JOBS; type++) {
		struct schedule *schedule = &ctx->tasks->schedules[type];

		if (trigger == ON_RELOAD)
			apply_settings(ctx, type);
		if ((job_types[type].task.triggers & (trigger == ON_RECONNECT ? ON_CHECK : trigger)) == 0)
			continue;
		for (unsigned i = 0; i < schedule->count; i++) {
			refresh(ctx, type, &schedule->entries[i]);
			schedule->entries[i].is_unchecked |= trigger == ON_CHECK;
		}
	}
}

bool tasks_are_checking(const struct context *ctx, enum lane lane)
{
	for (enum job type = 0; type < JOBS; type++) {
		const struct schedule *schedule = &ctx->tasks->schedules[type];

		for (unsigned i = 0; i < schedule->count && job_types[type].task.lane == lane; i++) {
			if (schedule->entries[i].is_unchecked)
				return true;
		}
	}
	return false;
}

bool task_is_busy(const struct context *ctx, enum job type)
{
	const struct schedule *schedule = &ctx->tasks->schedules[type];

	for (unsigned i = 0; i < schedule->count; i++) {
		if (schedule->entries[i].job_id != 0 || start_ms(&schedule->entries[i]) <= ctx->now.mono_ms)
			return true;
	}
	return false;
}

void task_want(const struct context *ctx, enum job type, struct bytes subject)
{
	struct entry *entry = find(ctx, type, subject);

	if (entry != NULL && entry->job_id == 0 && entry->due_ms == NEVER_MS)
		make_due(&ctx->tasks->schedules[type], entry, ctx->now.mono_ms);
}

void task_schedule(const struct context *ctx, enum job type, struct bytes subject, int64_t at_ms)
{
	struct entry *entry = find(ctx, type, subject);

	if (entry != NULL)
		make_due(&ctx->tasks->schedules[type], entry, at_ms);
}

void task_poll(
        const struct context *ctx, enum job type, struct bytes subject, int64_t wait_ms, int64_t steady_ms)
{
	struct entry *entry = find(ctx, type, subject);

	if (entry != NULL)
		make_due_in(ctx, type, entry, wait_ms, steady_ms);
}

void task_refresh(const struct context *ctx, enum job type, struct bytes subject)
{
	struct entry *entry = find(ctx, type, subject);

	if (entry != NULL)
		refresh(ctx, type, entry);
}

void task_restart(const struct context *ctx, enum job type, struct bytes subject)
{
	struct entry *entry = find(ctx, type, subject);

	if (entry == NULL)
		return;
	entry->job_id = 0;
	refresh(ctx, type, entry);
}

void task_restart_if_stalled(const struct context *ctx, enum job type, struct bytes subject)
{
	const struct entry *entry = find(ctx, type, subject);
	const struct running_job *running_job =
	        entry != NULL ? find_running_job(ctx->tasks, entry->job_id) : NULL;

	if (running_job != NULL && ctx->now.mono_ms >= running_job->started_ms + WORKER_HELD_MS &&
	        jobs_of(ctx->tasks, type, entry->owner) < job_types[type].task.jobs_max)
		task_restart(ctx, type, subject);
	else
		task_refresh(ctx, type, subject);
}

void task_pause(const struct context *ctx, enum job type, struct bytes subject, int64_t until_ms)
{
	struct entry *entry = find(ctx, type, subject);

	if (entry == NULL)
		return;
	entry->paused_until_ms = until_ms;
	make_due(&ctx->tasks->schedules[type], entry, NEVER_MS);
}
