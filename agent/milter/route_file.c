/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "agent/milter/route_file.h"

#include <fcntl.h>
#include <stdio.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include "proto/smtp/envelope.h"
#include "store/codec/lines.h"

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

/* Parses "PIN,PIN...". */
static bool parse_pins(struct bytes list, struct home *home)
{
	enum { HEX_LENGTH = 2 * PIN_SIZE };

	for (size_t at = 0; at + HEX_LENGTH <= list.length && home->pin_count < PINS_MAX;
	        at += HEX_LENGTH + 1) {
		if (!field_hex(bytes_of(list.data + at, HEX_LENGTH), home->pins[home->pin_count++], PIN_SIZE))
			return false;
		if (at + HEX_LENGTH == list.length || list.data[at + HEX_LENGTH] != ',')
			return at + HEX_LENGTH == list.length;
	}
	return false;
}

bool route_file_parse(
        struct bytes table, const char *local_part, const char *domain, struct milter_route *out)
{
	enum { STATE, RECIPIENTS, ADDRESS, PORT, PINS, SIZE_LIMIT, COLUMNS };
	char pattern[PATTERN_SIZE];
	struct line line;
	struct bytes rest, text;
	uint64_t port, size_limit = 0;

	snprintf(pattern, sizeof pattern, "\n%s ", domain);
	rest = find(table, pattern);
	if (rest.data == NULL)
		return false;
	text = line_take(&rest);
	line_split((const char *)text.data, (const char *)text.data + text.length, &line);
	if (line.count <= PINS || line.count > COLUMNS || !field_number(line.fields[PORT], UINT16_MAX, &port))
		return false;
	if (line.count > SIZE_LIMIT && !field_number(line.fields[SIZE_LIMIT], UINT32_MAX, &size_limit))
		return false;
	*out = (struct milter_route){
	        .is_over_quota = field_is(line.fields[STATE], "over-quota"),
	        .is_listed = field_is(line.fields[RECIPIENTS], "any"),
	        .next_hop.home.port = (uint16_t)port,
	        .size_limit = (uint32_t)size_limit,
	};
	if ((!out->is_over_quota && !field_is(line.fields[STATE], "open")) ||
	        (!out->is_listed && !field_is(line.fields[RECIPIENTS], "listed")))
		return false;
	out->is_listed = out->is_listed || has_address(table, local_part, strlen(local_part), domain) ||
	                 has_address(table, local_part, strcspn(local_part, "+"), domain);
	text = line.fields[ADDRESS];
	return address_parse((const char *)text.data, text.length, &out->next_hop.address) == RESULT_OK &&
	       parse_pins(line.fields[PINS], &out->next_hop.home);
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
