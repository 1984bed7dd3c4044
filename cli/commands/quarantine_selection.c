/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "cli/commands/quarantine_selection.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "cli/commands/queue_client.h"
#include "proto/util/alloc.h"
#include "proto/util/sorted.h"

#define NULL_SENDER "<>"

enum { ID_PART_MIN = 4 };

enum exit_status fail_quarantine(const struct cli *cli, int error)
{
	char *hint;

	if (error != EACCES) {
		errno = error;
		return fail_file(cli->paths.ingress);
	}
	/* We are the directory's owner by now, so running as root would not help. */
	MEMORY(asprintf(&hint,
	               _("To restore the files' ownership, run:\n"
	                 "  chown -hR meshd-ingress %s"),
	               cli->paths.ingress) >= 0);
	enum exit_status status = fail(hint, "%s: %s", cli->paths.ingress, strerror(error));

	free(hint);
	return status;
}

/* --- By recipient, sender and age --- */

/* Refuses an age in minutes: "6m" may be meant as months, and would select nearly everything for deletion. */
static bool read_minimum_age(const char *typed, time_t *out)
{
	if (!read_time(typed, out))
		return false;
	if (typed[strlen(typed) - 1] != 'm')
		return true;
	fail_as(ERROR_INVALID_VALUE, "",
	        _("\"%s\" could mean minutes or months; use a format like 2h or 180d"), typed);
	return false;
}

bool quarantine_filter_read(const struct cli *cli, struct quarantine_filter *out)
{
	const char *to = cli_option(cli, "--to"), *from = cli_option(cli, "--from");
	const char *since = cli_option(cli, "--since"), *before = cli_option(cli, "--older-than");

	*out = (struct quarantine_filter){.has_before = before != NULL};
	out->has_criteria = to != NULL || from != NULL || since != NULL || before != NULL;
	out->is_given = out->has_criteria || cli_option(cli, "--all") != NULL;
	if (from != NULL && strcmp(from, NULL_SENDER) == 0)
		memcpy(out->from, NULL_SENDER, sizeof NULL_SENDER);
	else if (from != NULL && !queue_read_address(from, out->from))
		return false;
	return (to == NULL || queue_read_address(to, out->to)) &&
	       (since == NULL || read_time(since, &out->since)) &&
	       (before == NULL || read_minimum_age(before, &out->before));
}

static bool matches_address(const char *wanted, const char *address)
{
	if (strcmp(wanted, NULL_SENDER) == 0)
		return address[0] == '\0';
	return wanted[0] == '\0' || queue_address_matches(wanted, address);
}

bool quarantine_filter_matches(const struct quarantine_filter *filter, const struct message_record *record)
{
	return record->time_s >= filter->since && (!filter->has_before || record->time_s < filter->before) &&
	       matches_address(filter->from, record->sender) &&
	       matches_address(filter->to, record->recipient);
}

static unsigned count_matches(const struct quarantine_filter *filter, struct quarantine_envelope envelope)
{
	unsigned count = 0;

	for (unsigned i = 0; i < envelope.count; i++)
		count += quarantine_filter_matches(filter, &envelope.records[i]);
	return count;
}

bool quarantine_filter_selects(const struct quarantine_filter *filter, struct quarantine_envelope envelope)
{
	return count_matches(filter, envelope) > 0;
}

/* Adds a message unless it is already selected. */
static void add_message(struct selection *selection, const char *id, bool has_other_recipients)
{
	if (sorted_find(selection->messages, selection->count, sizeof *selection->messages, id, by_name) !=
	        nullptr)
		return;
	struct selected_message *message =
	        sorted_insert(&selection->messages, &selection->count, sizeof *message, id, by_name);

	memcpy(message->id, id, sizeof message->id);
	message->has_other_recipients = has_other_recipients;
}

struct filtering {
	const struct quarantine_filter *filter;
	struct selection *selection;
};

static void add_if_selected(void *context, struct quarantine_envelope envelope, bool has_content)
{
	struct filtering *filtering = context;
	unsigned count = count_matches(filtering->filter, envelope);

	(void)has_content;
	if (count > 0)
		add_message(filtering->selection, envelope.records[0].id, count < envelope.count);
}

/* --- By ID --- */

/* Selects the one message whose ID contains `part`, or prints an error. */
static enum exit_status add_by_id(
        struct selection known, const char *part, bool has_criteria, struct selection *selection)
{
	const char *found = NULL;

	if (strlen(part) < ID_PART_MIN)
		return fail_as(ERROR_INVALID_VALUE, "meshctl quarantine list",
		        _("\"%s\" is too short: use at least 4 characters of the ID"), part);
	for (unsigned i = 0; i < known.count; i++) {
		if (strstr(known.messages[i].id, part) == NULL)
			continue;
		if (found != NULL)
			return fail_as(ERROR_INVALID_VALUE, "meshctl quarantine list",
			        _("several messages match %s: use more of the ID"), part);
		found = known.messages[i].id;
	}
	if (found == NULL)
		return fail_as(ERROR_NOT_FOUND, "meshctl quarantine list",
		        _("no quarantined message matches %s"), part);
	add_message(selection, found, has_criteria);
	return EXIT_OK;
}

/* Adds the messages in `area` that match `filter`. Without criteria, even those with a damaged envelope. */
static enum exit_status add_area(const struct cli *cli, const struct quarantine_filter *filter,
        enum quarantine_area area, struct selection *selection)
{
	struct quarantine_ids ids;

	if (filter->has_criteria) {
		int error = quarantine_list(
		        &cli->paths, area, add_if_selected, &(struct filtering){filter, selection})
		                    .error;

		return error == 0 ? EXIT_OK : fail_quarantine(cli, error);
	}
	if (!quarantine_read_ids(&cli->paths, area, &ids))
		return fail_quarantine(cli, errno);
	for (unsigned i = 0; i < ids.count; i++)
		add_message(selection, ids.list[i], false);
	free(ids.list);
	return EXIT_OK;
}

static enum exit_status select_by_filter(const struct cli *cli, const struct quarantine_filter *filter,
        bool includes_released, struct selection *selection)
{
	enum exit_status status = add_area(cli, filter, AREA_HELD, selection);
	unsigned held_count = selection->count;

	if (status == EXIT_OK && includes_released)
		status = add_area(cli, filter, AREA_RELEASED, selection);
	selection->released_count = selection->count - held_count;
	return status;
}

enum exit_status quarantine_select(const struct cli *cli, const struct quarantine_filter *filter,
        enum released_scope scope, struct selection *out)
{
	struct selection known = {};

	*out = (struct selection){};
	if (cli->argc == 0)
		return select_by_filter(cli, filter, scope == RELEASED_ALL, out);
	enum exit_status status =
	        select_by_filter(cli, &(struct quarantine_filter){}, scope != RELEASED_NONE, &known);

	for (unsigned i = 0; i < cli->argc && status == EXIT_OK; i++)
		status = add_by_id(known, cli->argv[i], filter->has_criteria, out);
	free(known.messages);
	return status;
}
