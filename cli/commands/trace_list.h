/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Collects the newest 100 messages that one source of `meshctl trace` finds, in bounded memory.
 *
 * A message is a JSON object that holds entries, each about one recipient, under keys that the source
 * chooses. The source may add fields to it, and link keys such as a queue ID to it in order to find it again.
 */
#pragma once

#include "cli/commands/trace_search.h"

#define TRACE_BEGAN "began" /* an entry's field for when its message began, until trace_end_page() */

/* What all sources share. */
struct trace_query {
	struct search search;
	int64_t until_s;   /* Unix time; only messages that began earlier are listed. 0 for no limit */
	int64_t omitted_s; /* when the newest message that did not fit began; 0 if all did */
};

struct trace_list {
	struct trace_query *query;
	json_t *messages; /* by the time at which they began */
	json_t *links;
};

/* Returns true if --until admits a message that began at `time_s`. */
bool trace_query_admits(const struct trace_query *query, int64_t time_s);

struct trace_list trace_list_create(struct trace_query *query);

/*
 * Frees the list, and appends its entries since --since to the array `out`. The entries of one message get
 * the same number in their field "message".
 */
void trace_list_finish(struct trace_list *list, json_t *out);

/*
 * Adds an empty message that began at `time_s`, and returns it. Returns NULL if it is too new for --until or
 * too old to fit. Messages are borrowed, and the next call may free any of them.
 */
json_t *trace_list_add(struct trace_list *list, int64_t time_s);

/* Makes `key` refer to `message`, or to nothing if that is NULL. */
void trace_list_link(struct trace_list *list, const char *key, json_t *message);

/* Returns the message that `key` refers to, or NULL. */
json_t *trace_list_find(const struct trace_list *list, const char *key);

/* Returns the JSON object with the entries of `message`, in order of insertion; NULL if `message` is. */
json_t *trace_entries(const json_t *message);

/* Removes an entry from `message`, and frees the message if that was its last. */
void trace_list_remove_entry(struct trace_list *list, json_t *message, const char *key);

/*
 * Removes the entries that the next page will list, so that all sources end at the same time. Call it after
 * every source has been read.
 */
void trace_end_page(const struct trace_query *query, json_t *entries);

/* Sorts an array of entries by time. Those with the same time keep their order. */
void trace_sort(json_t *entries);
