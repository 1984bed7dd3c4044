/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "cli/commands/trace_list.h"

#include <stdlib.h>

#include "cli/render/fields.h"
#include "proto/util/alloc.h"

enum { MESSAGES_MAX = 100 };

bool trace_query_admits(const struct trace_query *query, int64_t time_s)
{
	return query->until_s == 0 || time_s < query->until_s;
}

struct trace_list trace_list_create(struct trace_query *query)
{
	return (struct trace_list){query, json_array(), json_object()};
}

json_t *trace_entries(const json_t *message)
{
	return json_object_get(message, "entries");
}

json_t *trace_list_find(const struct trace_list *list, const char *key)
{
	return json_object_get(list->links, key);
}

void trace_list_link(struct trace_list *list, const char *key, json_t *message)
{
	json_object_del(json_object_get(trace_list_find(list, key), "links"), key);
	if (message == nullptr) {
		json_object_del(list->links, key);
		return;
	}
	json_object_set_nocheck(list->links, key, message);
	json_object_set_new_nocheck(json_object_get(message, "links"), key, json_null());
}

static void remove_message(struct trace_list *list, size_t index)
{
	json_t *links = json_object_get(json_array_get(list->messages, index), "links"), *unused;
	const char *key;

	json_object_foreach(links, key, unused)
		json_object_del(list->links, key);
	json_array_remove(list->messages, index);
}

void trace_list_remove_entry(struct trace_list *list, json_t *message, const char *key)
{
	json_object_del(trace_entries(message), key);
	if (json_object_size(trace_entries(message)) > 0)
		return;
	for (size_t i = json_array_size(list->messages); i-- > 0;) {
		if (json_array_get(list->messages, i) == message) {
			remove_message(list, i);
			return;
		}
	}
}

static int64_t time_at(const struct trace_list *list, size_t index)
{
	return field_integer(json_array_get(list->messages, index), "time");
}

/* Keeps or omits all messages of one second together, so that --until can continue where the list ends. */
static bool is_too_old(const struct trace_list *list, int64_t time_s)
{
	size_t count = json_array_size(list->messages);

	return count > MESSAGES_MAX && time_s < time_at(list, count - MESSAGES_MAX);
}

json_t *trace_list_add(struct trace_list *list, int64_t time_s)
{
	struct trace_query *query = list->query;
	size_t place = json_array_size(list->messages);

	if (!trace_query_admits(query, time_s))
		return nullptr;
	json_t *message = json_pack("{s:I, s:{}, s:{}}", "time", (json_int_t)time_s, "entries", "links");

	while (place > 0 && time_at(list, place - 1) > time_s)
		place--;
	json_array_insert_new(list->messages, place, message);
	if (is_too_old(list, time_s))
		message = nullptr;
	while (is_too_old(list, time_at(list, 0))) {
		if (time_at(list, 0) >= query->search.since && time_at(list, 0) > query->omitted_s)
			query->omitted_s = time_at(list, 0);
		remove_message(list, 0);
	}
	return message;
}

void trace_list_finish(struct trace_list *list, json_t *out)
{
	for (size_t i = 0; i < json_array_size(list->messages); i++) {
		json_t *entries = trace_entries(json_array_get(list->messages, i)), *entry;
		json_int_t number = (json_int_t)json_array_size(out);
		const char *key;

		json_object_foreach(entries, key, entry) {
			json_object_set_new(entry, "message", json_integer(number));
			json_object_set_new(entry, TRACE_BEGAN, json_integer(time_at(list, i)));
			if (field_integer(entry, "time") >= list->query->search.since)
				json_array_append(out, entry);
		}
	}
	json_decref(list->messages);
	json_decref(list->links);
}

void trace_end_page(const struct trace_query *query, json_t *entries)
{
	for (size_t i = json_array_size(entries); i-- > 0;) {
		json_t *entry = json_array_get(entries, i);

		if (query->omitted_s != 0 && field_integer(entry, TRACE_BEGAN) <= query->omitted_s)
			json_array_remove(entries, i);
		else
			json_object_del(entry, TRACE_BEGAN);
	}
}

struct sorted_entry {
	json_t *entry;
	long long time_s;
	size_t index;
};

static int compare_entries(const void *left, const void *right)
{
	const struct sorted_entry *a = left, *b = right;

	if (a->time_s != b->time_s)
		return a->time_s < b->time_s ? -1 : 1;
	return (a->index > b->index) - (a->index < b->index);
}

void trace_sort(json_t *entries)
{
	size_t count = json_array_size(entries);
	struct sorted_entry *sorted = allocate(count + 1, sizeof *sorted);

	for (size_t i = 0; i < count; i++) {
		json_t *entry = json_incref(json_array_get(entries, i));

		sorted[i] = (struct sorted_entry){entry, field_integer(entry, "time"), i};
	}
	qsort(sorted, count, sizeof *sorted, compare_entries);
	for (size_t i = 0; i < count; i++)
		json_array_set_new(entries, i, sorted[i].entry);
	free(sorted);
}
