/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "cli/common/since.h"

#include <string.h>

#include "proto/util/alloc.h"
#include "store/codec/lines.h"

enum { AGE_NUMBER_MAX = 100000 };

static bool parse_age(const char *text, time_t now, time_t *out)
{
	static const struct {
		const char *name;
		time_t seconds;
	} units[] = {{"s", 1}, {"m", 60}, {"min", 60}, {"h", 3600}, {"d", 86400}};
	size_t digits = strspn(text, "0123456789");
	uint64_t number;

	if (!field_number(bytes_of(text, digits), AGE_NUMBER_MAX, &number))
		return false;
	for (size_t i = 0; i < ARRAY_COUNT(units); i++) {
		if (strcmp(text + digits, units[i].name) == 0) {
			*out = now - (time_t)number * units[i].seconds;
			return true;
		}
	}
	return false;
}

/* Parses all of `text` using a strptime(3) format. Missing fields default to local midnight on `day`. */
static bool parse_time(const char *text, const char *format, time_t day, time_t *out)
{
	struct tm local;
	const char *end;
	int day_of_month;

	localtime_r(&day, &local);
	local.tm_hour = local.tm_min = local.tm_sec = 0;
	end = strptime(text, format, &local);
	if (end == NULL || *end != '\0')
		return false;
	local.tm_isdst = -1;
	day_of_month = local.tm_mday;
	*out = mktime(&local);
	return local.tm_mday == day_of_month; /* rejects dates such as February 30 */
}

bool since_parse(const char *text, time_t now, time_t *out)
{
	if (strcmp(text, "today") == 0)
		return parse_time("", "", now, out);
	if (strcmp(text, "yesterday") == 0)
		return parse_time("", "", now, out) && parse_time("", "", *out - 1, out);
	if (parse_time(text, "%H:%M", now, out))
		return *out <= now || parse_time(text, "%H:%M", now - 86400, out);
	return parse_age(text, now, out) || parse_time(text, "%Y-%m-%d", now, out) ||
	       parse_time(text, "%Y-%m-%d %H:%M", now, out) || parse_time(text, "%Y-%m-%dT%H:%M", now, out) ||
	       parse_time(text, "%Y-%m-%d %H:%M:%S", now, out);
}
