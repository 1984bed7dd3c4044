/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "agent/milter/route_file.h"

#include <ctype.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unicase.h>
#include <unistd.h>

#include "proto/smtp/envelope.h"
#include "proto/types/recipient_list.h"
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

/* Like find(), for a statement in the list of `domain`. */
static struct bytes find_statement(struct bytes table, const char *domain, const char *statement)
{
	char pattern[PATTERN_SIZE];

	snprintf(pattern, sizeof pattern, "\n%s%s", domain, statement);
	return find(table, pattern);
}

/* `stated` has null data if the list does not state the server's delimiters. */
static bool may_be_delimiter(struct bytes stated, char c)
{
	return stated.data != nullptr ? memchr(stated.data, c, stated.length) != nullptr
	                              : !isalnum((unsigned char)c);
}

/* Returns true if `name` is in the list, with or without an extension. */
static bool has_name(struct bytes table, const char *name, size_t length, const char *domain)
{
	struct bytes delimiters = find_statement(table, domain, LIST_DELIMITERS);

	if (delimiters.data != nullptr) {
		struct bytes rest = delimiters;

		delimiters.length = line_take(&rest).length;
	}
	for (size_t end = 1; end <= length && end <= LOCAL_PART_MAX; end++) {
		if ((end == length || may_be_delimiter(delimiters, name[end])) &&
		        has_address(table, name, end, domain))
			return true;
	}
	return false;
}

/* Applies the matching rules of SPEC 8.10. */
static bool is_listed(struct bytes table, const char *local_part, const char *domain)
{
	struct bytes name = text_bytes(local_part);
	uint8_t buffer[MAILBOX_SIZE];
	size_t length = sizeof buffer;

	if (local_part_check(local_part, name.length) == RESULT_OK)
		return has_name(table, local_part, name.length, domain);
	if (find_statement(table, domain, LIST_COMPLETE "\n").data == nullptr)
		return true;
	/* This may be another spelling of a listed name: Postfix finds gauss under both "gauss" and gauß. */
	if (name.length > 2 && name.data[0] == '"' && name.data[name.length - 1] == '"')
		name = bytes_of(name.data + 1, name.length - 2);
	uint8_t *folded = u8_casefold(name.data, name.length, nullptr, nullptr, buffer, &length);
	bool is_found = folded == nullptr || has_name(table, (const char *)folded, length, domain);

	if (folded != buffer)
		free(folded);
	return is_found;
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
