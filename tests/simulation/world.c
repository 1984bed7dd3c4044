/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "tests/simulation/world.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "proto/util/alloc.h"

/* More timers than this in one millisecond indicate a livelock. */
enum { TIMERS_PER_MS_MAX = 200000 };

struct timer {
	int64_t at_ms;
	uint64_t sequence;
	timer_fn *callback;
	void *subject;
	uint64_t argument;
	enum stream stream;
};

struct world *world_create(uint64_t seed, struct rule_counts *rule_counts)
{
	struct world *world = allocate(1, sizeof *world);

	world->seed = seed;
	world->random_state[STREAM_SCENARIO] = seed;
	world->random_state[STREAM_REACTIONS] = ~seed;
	world->random_state[STREAM_COMMANDS] = seed ^ UINT64_C(0x5555555555555555);
	world->rule_counts = rule_counts;
	return world;
}

/* --- Timers --- */

static bool is_earlier(const struct timer *a, const struct timer *b)
{
	return a->at_ms != b->at_ms ? a->at_ms < b->at_ms : a->sequence < b->sequence;
}

void schedule_at(struct world *world, int64_t at_ms, timer_fn *callback, void *subject, uint64_t argument)
{
	struct timer timer = {at_ms, ++world->sequence, callback, subject, argument, world->stream};
	unsigned slot = world->timer_count++;

	if (world->timer_count > world->timer_capacity) {
		world->timer_capacity = 2 * world->timer_count;
		world->timers = realloc(world->timers, world->timer_capacity * sizeof timer);
		if (world->timers == NULL)
			abort();
	}
	while (slot > 0 && is_earlier(&timer, &world->timers[(slot - 1) / 2])) {
		world->timers[slot] = world->timers[(slot - 1) / 2];
		slot = (slot - 1) / 2;
	}
	world->timers[slot] = timer;
}

void schedule_in(struct world *world, int64_t delay_ms, timer_fn *callback, void *subject, uint64_t argument)
{
	schedule_at(world, world->now_ms + delay_ms, callback, subject, argument);
}

static struct timer pop_timer(struct world *world)
{
	struct timer *heap = world->timers;
	struct timer first = heap[0];
	struct timer last = heap[--world->timer_count];
	unsigned slot = 0;

	for (unsigned child = 1; child < world->timer_count; child = 2 * slot + 1) {
		if (child + 1 < world->timer_count && is_earlier(&heap[child + 1], &heap[child]))
			child++;
		if (!is_earlier(&heap[child], &last))
			break;
		heap[slot] = heap[child];
		slot = child;
	}
	heap[slot] = last;
	return first;
}

void world_run(struct world *world, int64_t until_ms)
{
	unsigned in_this_ms = 0;

	while (!world->has_failed && world->timer_count > 0 && world->timers[0].at_ms <= until_ms) {
		struct timer timer = pop_timer(world);

		in_this_ms = timer.at_ms > world->now_ms ? 0 : in_this_ms + 1;
		if (rule_fails(world, RULE_NO_LIVELOCK, in_this_ms <= TIMERS_PER_MS_MAX))
			violation(
			        world, RULE_NO_LIVELOCK, "%d events without time passing", TIMERS_PER_MS_MAX);
		world->now_ms = timer.at_ms;
		world->stream = timer.stream;
		timer.callback(world, timer.subject, timer.argument);
	}
	world->stream = STREAM_SCENARIO;
	world->now_ms = until_ms;
}

/* --- Randomness --- */

enum stream random_switch(struct world *world, enum stream stream)
{
	enum stream before = world->stream;

	world->stream = stream;
	return before;
}

/* Returns the next output of splitmix64. */
static uint64_t random_next(struct world *world)
{
	uint64_t z = (world->random_state[world->stream] += 0x9e3779b97f4a7c15);

	z = (z ^ (z >> 30)) * 0xbf58476d1ce4e5b9;
	z = (z ^ (z >> 27)) * 0x94d049bb133111eb;
	return z ^ (z >> 31);
}

int64_t random_up_to(struct world *world, int64_t max)
{
	return (int64_t)(random_next(world) % ((uint64_t)max + 1));
}

unsigned random_index(struct world *world, unsigned count)
{
	return (unsigned)random_up_to(world, count - 1);
}

uint64_t random_magnitude(struct world *world, uint64_t max)
{
	unsigned bits = 1;
	uint64_t low, value;

	while (bits < 64 && max >> bits != 0)
		bits++;
	low = UINT64_C(1) << random_index(world, bits);
	value = low + random_next(world) % low;
	return value < max ? value : max;
}

bool random_chance(struct world *world, unsigned percent)
{
	return random_index(world, 100) < percent;
}

void random_bytes(struct world *world, uint8_t *out, size_t size)
{
	for (size_t i = 0; i < size; i++)
		out[i] = (uint8_t)random_next(world);
}

int64_t random_duration(struct world *world)
{
	static const int longest_ms[] = {10 * MINUTE, 3 * HOUR, 3 * HOUR, 36 * HOUR};
	int64_t duration_ms = 1 + random_up_to(world, longest_ms[random_index(world, COUNT_OF(longest_ms))]);

	if (world->is_mild)
		duration_ms = MILD_FAULT_MAX_MS - duration_ms % (MILD_FAULT_MAX_MS / 2);
	return min_ms(duration_ms, max_ms(world->heal_ms - world->now_ms, 1));
}

struct node *random_node(struct world *world)
{
	return &world->nodes[random_index(world, world->node_count)];
}

struct domain *random_domain(struct world *world)
{
	return &world->domains[random_index(world, world->domain_count)];
}

/* --- Lookups --- */

struct domain *world_find_domain(struct world *world, const char *name)
{
	for (unsigned i = 0; i < world->domain_count; i++) {
		if (strcmp(world->domains[i].name, name) == 0)
			return &world->domains[i];
	}
	return NULL;
}

struct address internet_address(unsigned last_byte)
{
	return (struct address){.length = ADDRESS_V4_BYTES, .bytes = {203, 0, 113, (uint8_t)last_byte}};
}

struct internet_host *internet_host(struct world *world, const struct address *address)
{
	uint8_t last_byte = address->bytes[ADDRESS_V4_BYTES - 1];
	struct address inside = internet_address(last_byte);

	return address_compare(address, &inside) == 0 ? &world->internet[last_byte] : NULL;
}

/* --- Output --- */

struct time_text world_time(const struct world *world)
{
	int64_t now_ms = world->now_ms;
	struct time_text time;

	snprintf(time.text, sizeof time.text, "%dd %02d:%02d:%02d", (int)(now_ms / DAY),
	        (int)(now_ms % DAY / HOUR), (int)(now_ms % HOUR / MINUTE), (int)(now_ms % MINUTE / SECOND));
	return time;
}

void trace(const struct world *world, const struct node *node, const char *format, ...)
{
	va_list arguments;

	if (!world->wants_trace)
		return;
	printf("%s  %-8s ", world_time(world).text, node != NULL ? node->name : "");
	va_start(arguments, format);
	vprintf(format, arguments);
	va_end(arguments);
	putchar('\n');
}
