/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "agent/state_restore.h"

#include <stdio.h>
#include <stdlib.h>

#include "store/ipc/ingress_relays.h"
#include "store/os/process.h"
#include "store/state/state_db.h"

enum { DUMP_TIMEOUT_MS = 20000 };

const char state_dump_job[] = "state-dump";

/*
 * Precedes the name and the value of each entry in the dump. Writer and reader are the same executable, so
 * the struct is sent as it is in memory.
 */
struct entry_header {
	size_t name_length, value_length;
};

static void dump_entry(void *context, const char *name, struct bytes value)
{
	const struct entry_header header = {strlen(name), value.length};

	fwrite(&header, sizeof header, 1, context);
	fwrite(name, 1, header.name_length, context);
	fwrite(value.data, 1, value.length, context);
}

int state_dump(const struct paths *paths)
{
	state_db_read(path_join(paths->var, STATE_DB_FILE).text, dump_entry, stdout);
	return fflush(stdout) == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
}

/* Removes `length` bytes from the start of `dump`. Returns false if it is shorter. */
static bool take_bytes(struct bytes *dump, size_t length, struct bytes *taken)
{
	if (length > dump->length)
		return false;
	*taken = bytes_of(dump->data, length);
	*dump = bytes_of(dump->data + length, dump->length - length);
	return true;
}

/* Consumes the next entry. Returns false at the end, or if the entry is truncated or has an invalid name. */
static bool take_entry(struct bytes *dump, char name[STATE_DB_NAME_MAX + 1], struct bytes *value)
{
	struct entry_header header;
	struct bytes field;

	if (!take_bytes(dump, sizeof header, &field))
		return false;
	memcpy(&header, field.data, sizeof header);
	if (header.name_length == 0 || header.name_length > STATE_DB_NAME_MAX ||
	        !take_bytes(dump, header.name_length, &field))
		return false;
	memcpy(name, field.data, field.length);
	name[field.length] = '\0';
	return take_bytes(dump, header.value_length, value);
}

/* Restores the admitted relays from the file that the previous run wrote for the ingress. */
static void restore_roster(struct agent *agent)
{
	struct roster_request roster;

	if (!ingress_relays_read(&agent->paths, &roster))
		return;
	for (unsigned i = 0; i < roster.count; i++)
		core_restore_relay(agent->core, &roster.relays[i]);
	for (unsigned i = 0; i < roster.moved_count; i++)
		core_restore_moved_domain(agent->core, roster.moved[i].domain);
	record_fini(&roster_schema, &roster);
}

void state_restore(struct agent *agent)
{
	const struct paths *paths = &agent->paths;
	const char *const argv[] = {
	        "meshd", "--net", paths->net, "--prefix", paths->prefix, "--job", state_dump_job, NULL};
	const struct process_options options = {
	        .argv = argv, .file = "/proc/self/exe", .timeout_ms = DUMP_TIMEOUT_MS};
	char name[STATE_DB_NAME_MAX + 1];
	struct process_result reader;
	struct bytes dump, value;

	agent->state_db = state_db_create(path_join(paths->var, STATE_DB_FILE).text);
	if (!process_run(&options, &reader))
		agent_log_now(agent, &(struct event){.code = EVENT_STATE_DB_DAMAGED,
		                             .reason = text_reason(reader.message)});
	dump = bytes_of(reader.output, reader.output_length);
	while (take_entry(&dump, name, &value)) {
		core_restore(agent->core, name, value);
		state_db_put(agent->state_db, name, value);
	}
	free(reader.output);
	restore_roster(agent);
}
