/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "store/ingress_status.h"

#include "store/json_file.h"

bool ingress_status_write(const struct paths *paths, const struct ingress_status *status)
{
	return json_file_write_record(
	        paths->ingress, INGRESS_STATUS_FILE, &ingress_status_schema, status, 0640);
}

bool ingress_status_read(const struct paths *paths, struct ingress_status *out)
{
	return json_file_read_record(paths->ingress, INGRESS_STATUS_FILE, &ingress_status_schema, out);
}
