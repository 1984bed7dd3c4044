/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "store/ipc/ingress_status.h"

#include <errno.h>
#include <unistd.h>

#include "store/codec/json_file.h"

static bool has_run_directory(const struct paths *paths)
{
	return access(paths->ingress_run, F_OK) == 0;
}

static bool write_to(const char *directory, const struct ingress_status *status)
{
	return json_file_write_record(directory, INGRESS_STATUS_FILE, &ingress_status_schema, status, 0640);
}

static bool read_from(const char *directory, struct ingress_status *out)
{
	return json_file_read_record(directory, INGRESS_STATUS_FILE, &ingress_status_schema, out);
}

struct ingress_status ingress_status_persistent(const struct ingress_status *status)
{
	return (struct ingress_status){
	        .counts = status->counts,
	        .count_count = status->count_count,
	        .streaks.accepted = status->streaks.accepted,
	        .streaks.waiting = status->streaks.waiting,
	        .streaks.errors = status->streaks.errors,
	        .size_limit = status->size_limit,
	        .kept_last_s = status->kept_last_s,
	        .kept_quarantined = status->kept_quarantined,
	        .quarantine_wanted_bytes = status->quarantine_wanted_bytes,
	        .full_mailboxes = status->full_mailboxes,
	        .accepts_ipv6 = status->accepts_ipv6,
	        .proxy_refusals = status->proxy_refusals,
	        .smarthost = status->smarthost,
	        .public_clients = status->public_clients,
	};
}

bool ingress_status_write(const struct paths *paths, const struct ingress_status *status)
{
	return write_to(has_run_directory(paths) ? paths->ingress_run : paths->ingress, status);
}

bool ingress_status_save(const struct paths *paths, const struct ingress_status *status)
{
	struct ingress_status persistent = ingress_status_persistent(status), saved;
	bool is_same;

	if (!has_run_directory(paths))
		return true;
	is_same = read_from(paths->ingress, &saved);
	persistent.time_s = saved.time_s;
	is_same = is_same && record_equal(&ingress_status_schema, &saved, &persistent);
	record_fini(&ingress_status_schema, &saved);
	persistent.time_s = status->time_s;
	return is_same || write_to(paths->ingress, &persistent);
}

const char *ingress_status_directory(const struct paths *paths)
{
	bool is_missing =
	        access(path_join(paths->ingress_run, INGRESS_STATUS_FILE).text, F_OK) != 0 && errno == ENOENT;

	return is_missing ? paths->ingress : paths->ingress_run;
}

bool ingress_status_read(const struct paths *paths, struct ingress_status *out)
{
	return read_from(ingress_status_directory(paths), out);
}
