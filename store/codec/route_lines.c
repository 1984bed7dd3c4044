/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "store/codec/route_lines.h"

#include "proto/util/alloc.h"

/* Parses one to PINS_MAX pins, in hexadecimal and separated by commas. */
static bool parse_pins(struct bytes list, struct home *home)
{
	while (home->pin_count < PINS_MAX) {
		const uint8_t *comma = memchr(list.data, ',', list.length);
		size_t length = comma != NULL ? (size_t)(comma - list.data) : list.length;

		if (!field_hex(bytes_of(list.data, length), home->pins[home->pin_count++], PIN_SIZE))
			return false;
		if (comma == NULL)
			return true;
		list = bytes_of(comma + 1, list.length - length - 1);
	}
	return false;
}

bool route_lines_parse_next_hop(
        const struct line *line, unsigned first, struct next_hop *hop, uint32_t *size_limit)
{
	enum { ADDRESS, PORT, PINS, SIZE_LIMIT, COLUMNS };
	const struct bytes *field = line->fields + first;
	uint64_t port, size = 0;

	if (line->count <= first + PINS || line->count > first + COLUMNS)
		return false;
	if (!field_number(field[PORT], UINT16_MAX, &port) || port == 0)
		return false;
	if (line->count > first + SIZE_LIMIT && !field_number(field[SIZE_LIMIT], UINT32_MAX, &size))
		return false;
	hop->home.port = (uint16_t)port;
	*size_limit = (uint32_t)size;
	return address_parse((const char *)field[ADDRESS].data, field[ADDRESS].length, &hop->address) ==
	               RESULT_OK &&
	       parse_pins(field[PINS], &hop->home);
}

/*
 * Returns true if `name` is safe as a table's key. Laxer than domain_check(), since mail may be queued for a
 * name that an earlier version accepted. Postfix would match a leading dot against every subdomain.
 */
static bool is_stored_name(const char *name, size_t length)
{
	return length <= DOMAIN_LENGTH_MAX && name[0] != '.' &&
	       strspn(name, "abcdefghijklmnopqrstuvwxyz0123456789_-.") == length;
}

static void parse_line(const struct line *line, struct stored_routes *routes)
{
	enum { NAME, STATE, REST };
	const struct bytes *field = line->fields;
	struct route_entry route = {.domain = unconst(field[NAME].data)};

	if (line->count <= STATE)
		return;
	route.domain[field[NAME].length] = '\0'; /* replaces the space */
	if (!is_stored_name(route.domain, field[NAME].length))
		return;
	if (field_is(field[STATE], "probe") && line->count > REST &&
	        key_parse((const char *)field[REST].data, field[REST].length, routes->key) == RESULT_OK)
		domain_list_add(&routes->probe_hosts, field[NAME]);
	for (route.state = 0; route.state < ROUTE_DELETED; route.state++) {
		const char *keyword = route_state_keywords[route.state];

		if (keyword != NULL && field_is(field[STATE], keyword) &&
		        (route.state == ROUTE_ON_HOLD ||
		                route_lines_parse_next_hop(line, REST, &route.next_hop, &route.size_limit)))
			stored_routes_add(routes, &route);
	}
}

struct stored_routes route_lines_parse(struct buffer *text)
{
	struct stored_routes routes = {.count = 0};
	struct lines lines = lines_of(buffer_bytes(text));
	struct line line;

	while (lines_next(&lines, &line))
		parse_line(&line, &routes);
	stored_routes_sort(&routes);
	return routes;
}

char *route_lines_render(const struct stored_routes *routes)
{
	struct buffer out = {.max = SIZE_MAX};

	for (unsigned i = 0; i < routes->count; i++) {
		const struct route_entry *route = &routes->list[i];

		buffer_append_texts(&out, route->domain, " ", route_state_keywords[route->state]);
		if (route->state != ROUTE_ON_HOLD)
			route_entry_append_next_hop(&out, route);
		buffer_append_texts(&out, "\n");
	}
	for (unsigned i = 0; i < routes->probe_hosts.count; i++)
		buffer_printf(
		        &out, "%s probe %s\n", routes->probe_hosts.names[i], key_text(routes->key).text);
	return buffer_take_text(&out);
}

struct recipient_lists route_lines_parse_recipients(struct bytes text)
{
	struct recipient_lists lists = {.count = 0};

	while (text.length > 0) {
		const struct bytes head = line_take(&text);
		const uint8_t *next = memchr(text.data, '@', text.length); /* no local part contains one */
		const size_t length = next != NULL ? (size_t)(next - text.data) : text.length;

		if (head.length > 1 && head.length <= 1 + DOMAIN_LENGTH_MAX && head.data[0] == '@')
			recipient_lists_add(&lists,
			        domain_name_of(bytes_of(head.data + 1, head.length - 1)).text,
			        bytes_of(text.data, length));
		text = bytes_of(text.data + length, text.length - length);
	}
	return lists;
}

char *route_lines_render_recipients(const struct recipient_lists *lists)
{
	struct buffer out = {.max = SIZE_MAX};

	for (unsigned i = 0; i < lists->count; i++)
		buffer_append_texts(&out, "@", lists->lists[i].domain, "\n", lists->lists[i].local_parts);
	return buffer_take_text(&out);
}
