/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "store/ipc/ingress_relays.h"

#include "store/codec/json_file.h"
#include "store/os/file.h"

static const char file_name[] = "ingress-relays.json";

bool ingress_relays_write(const struct paths *paths, const struct roster_request *roster)
{
	struct roster_request present = {.count = 0};
	bool is_same = ingress_relays_read(paths, &present) && record_equal(&roster_schema, &present, roster);

	record_fini(&roster_schema, &present);
	return is_same || json_file_write_record(paths->var, file_name, &roster_schema, roster, 0644);
}

bool ingress_relays_read(const struct paths *paths, struct roster_request *out)
{
	struct roster_request roster;

	if (!json_file_read_record(paths->var, file_name, &roster_schema, &roster))
		return false;
	*out = roster;
	return true;
}

uint64_t ingress_relays_stamp(const struct paths *paths)
{
	return file_stamp(path_join(paths->var, file_name).text);
}
