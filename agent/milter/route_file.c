/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "agent/milter/route_file.h"

#include <ctype.h>
#include <fcntl.h>
#include <stdio.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include "proto/smtp/envelope.h"
#include "store/codec/route_lines.h"

enum { PATTERN_SIZE = MAILBOX_SIZE + DOMAIN_LENGTH_MAX + sizeof "\n@\n" };

/* Returns the rest of `table` after `pattern`; its data is NULL if the pattern is not there. */
static struct bytes find(struct bytes table, const char *pattern)
{
	const uint8_t *at = memmem(table.data, table.length, pattern, strlen(pattern));

	if (at == NULL)
		return bytes_of(NULL, 0);
	at += strlen(pattern);
	return bytes_of(at, table.length - (size_t)(at - table.data));
}

static bool has_address(struct bytes table, const char *local_part, size_t length, const char *domain)
{
	char pattern[PATTERN_SIZE];

	snprintf(pattern, sizeof pattern, "\n%.*s@%s\n", (int)length, local_part, domain);
	return find(table, pattern).data != NULL;
}

/* Applies the matching rules of SPEC 8.10. We do not know the home's delimiter, so we try them all. */
static bool is_listed(struct bytes table, const char *local_part, const char *domain)
{
	size_t length = strlen(local_part);

	if (local_part_check(local_part, length) != RESULT_OK)
		return true;
	for (size_t end = 1; end <= length; end++) {
		if (!isalnum((unsigned char)local_part[end]) && has_address(table, local_part, end, domain))
			return true;
	}
	return false;
}

bool route_file_parse(
        struct bytes table, const char *local_part, const char *domain, struct milter_route *out)
{
	enum { STATE, RECIPIENTS, NEXT_HOP };
	char pattern[PATTERN_SIZE];
	struct line line;
	struct bytes rest, text;

	snprintf(pattern, sizeof pattern, "\n%s ", domain);
	rest = find(table, pattern);
	if (rest.data == NULL)
		return false;
	text = line_take(&rest);
	line_split((const char *)text.data, (const char *)text.data + text.length, &line);
	if (line.count <= NEXT_HOP)
		return false;
	*out = (struct milter_route){
	        .is_over_quota = field_is(line.fields[STATE], "over-quota"),
	        .is_listed = field_is(line.fields[RECIPIENTS], "any"),
	};
	if ((!out->is_over_quota && !field_is(line.fields[STATE], "open")) ||
	        (!out->is_listed && !field_is(line.fields[RECIPIENTS], "listed")))
		return false;
	out->is_listed = out->is_listed || is_listed(table, local_part, domain);
	return route_lines_parse_next_hop(&line, NEXT_HOP, &out->next_hop, &out->size_limit);
}

bool route_file_find(
        const struct paths *paths, const char *local_part, const char *domain, struct milter_route *out)
{
	int fd = open(path_join(paths->var, "tables/milter/routes").text, O_RDONLY | O_CLOEXEC);
	void *table = MAP_FAILED;
	struct stat status;
	bool is_found;

	if (fd < 0)
		return false;
	if (fstat(fd, &status) == 0)
		table = mmap(NULL, (size_t)status.st_size, PROT_READ, MAP_PRIVATE, fd, 0);
	close(fd);
	if (table == MAP_FAILED)
		return false;
	is_found = route_file_parse(bytes_of(table, (size_t)status.st_size), local_part, domain, out);
	munmap(table, (size_t)status.st_size);
	return is_found;
}
