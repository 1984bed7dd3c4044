/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/jobs.h"

#include <stdio.h>
#include <stdlib.h>

#include "proto/util/alloc.h"

const char *const notice_kind_names[NOTICE_KINDS] = {[NOTICE_AWAY] = "away", [NOTICE_EXPIRING] = "expiring"};

enum { NAME_BLOCK_MIN_BYTES = 256, NAME_BLOCK_MAX_BYTES = 32 * 1024 };

struct name_block {
	struct name_block *previous;
	size_t used, size;
	char texts[];
};

/* Returns `size` zeroed bytes that stay in place until domain_list_fini(). */
static char *take_space(struct domain_list *list, size_t size)
{
	struct name_block *block = list->blocks;

	if (block == NULL || block->size - block->used < size) {
		size_t spare = block != NULL ? 2 * block->size : NAME_BLOCK_MIN_BYTES;

		if (spare > NAME_BLOCK_MAX_BYTES)
			spare = NAME_BLOCK_MAX_BYTES;
		block = allocate(1, sizeof *block + size + spare);
		block->previous = list->blocks;
		block->size = size + spare;
		list->blocks = block;
	}
	block->used += size;
	return block->texts + block->used - size;
}

void domain_list_add(struct domain_list *list, struct bytes name)
{
	char *copy = take_space(list, name.length + 1);

	if (name.length > 0)
		memcpy(copy, name.data, name.length);
	*(char **)array_add(&list->names, &list->count, sizeof *list->names) = copy;
}

void domain_list_fini(struct domain_list *list)
{
	while (list->blocks != NULL) {
		struct name_block *block = list->blocks;

		list->blocks = block->previous;
		free(block);
	}
	free(list->names);
	*list = (struct domain_list){.count = 0};
}

void recipient_lists_add(struct recipient_lists *lists, const char *domain, struct bytes local_parts)
{
	struct recipient_list *list = array_add(&lists->lists, &lists->count, sizeof *list);

	snprintf(list->domain, sizeof list->domain, "%s", domain);
	text_set(&list->local_parts, local_parts);
	list->length = local_parts.length;
}

void recipient_lists_fini(struct recipient_lists *lists)
{
	for (unsigned i = 0; i < lists->count; i++)
		free(lists->lists[i].local_parts);
	free(lists->lists);
	*lists = (struct recipient_lists){.count = 0};
}

static void free_route_entries(struct route_entry *entries, unsigned count)
{
	for (unsigned i = 0; i < count; i++)
		free(entries[i].domain);
	free(entries);
}

void job_request_fini(struct job_request *request)
{
	domain_list_fini(&request->domains);
	recipient_lists_fini(&request->recipients);
	domain_list_fini(&request->route_maps.probe_hosts);
	free_route_entries(request->route_maps.routes, request->route_maps.count);
	free(request->roster.relays);
	domain_list_fini(&request->alert.subjects);
	buffer_fini(&request->unsigned_zone.records);
	*request = (struct job_request){.type = request->type};
}

void job_result_fini(struct job_result *result)
{
	for (unsigned i = 0; i < result->mx.count; i++)
		free(result->mx.answers[i].records);
	free(result->mx.answers);
	free(result->queue.domains);
	free(result->messages.list);
	for (unsigned i = 0; i < result->delegation.count; i++)
		free(result->delegation.pools[i].servers);
	free(result->delegation.pools);
	recipient_lists_fini(&result->recipients);
	free_route_entries(result->route_maps.unlisted, result->route_maps.count);
	free(result->ingress.report.counts);
	free(result->ingress.report.canaries);
	free(result->pool_dnssec.copies);
	free(result->dane.answers);
	domain_audit_fini(&result->domain_audit);
	buffer_fini(&result->signed_zone.records);
	*result = (struct job_result){.type = result->type, .id = result->id};
}

void job_result_fail(struct job_result *result, enum job_error error, struct bytes reason)
{
	const uint8_t *newline = reason.length > 0 ? memchr(reason.data, '\n', reason.length) : NULL;
	char first_line[REASON_SIZE]; /* `reason` may point into `result` */

	if (newline != NULL)
		reason.length = (size_t)(newline - reason.data);
	sanitize_text(reason, first_line);
	job_result_fini(result);
	result->error = error;
	memcpy(result->reason, first_line, strlen(first_line) + 1);
}

const struct mx_answer *mx_result_find(const struct mx_result *result, const char *domain)
{
	for (unsigned i = 0; i < result->count; i++) {
		if (strcmp(result->answers[i].domain, domain) == 0)
			return &result->answers[i];
	}
	return NULL;
}
