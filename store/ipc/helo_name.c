/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "store/ipc/helo_name.h"

#include <stdio.h>
#include <stdlib.h>

#include "store/os/file.h"
#include "store/os/local_addresses.h"

static const char file_name[] = "helo-name"; /* contains the name on a single line */

struct domain_name helo_name_load(const struct paths *paths)
{
	char *text = file_read(path_join(paths->var, file_name).text);
	size_t length = text != NULL ? strcspn(text, "\n") : 0;
	struct domain_name name = {""};

	if (text != NULL && domain_check(text, length) == RESULT_OK)
		name = domain_name_of(bytes_of(text, length));
	free(text);
	return name;
}

bool helo_name_save(const struct paths *paths, const char *name)
{
	char line[DOMAIN_LENGTH_MAX + sizeof "\n"];

	snprintf(line, sizeof line, "%s\n", name);
	return file_replace_in(paths->var, file_name, line, 0644);
}

/* Returns the public address, falling back to the default route's source address, then the VPN address. */
static struct address own_address(const struct settings *settings)
{
	static const struct address remote = {.length = ADDRESS_V4_BYTES, .bytes = {198, 51, 100, 1}};
	struct address source;

	if (settings->public4.length > 0)
		return settings->public4;
	if (settings->public6.length > 0)
		return settings->public6;
	source = local_source_address(&remote);
	return source.length > 0 ? source : settings->vpn.address;
}

struct domain_name helo_name_literal(const struct settings *settings)
{
	struct address address = own_address(settings);
	struct domain_name name;

	snprintf(name.text, sizeof name.text, "[%s%s]", address.length == ADDRESS_V6_BYTES ? "IPv6:" : "",
	        address_text(&address).text);
	return name;
}

struct domain_name helo_name_get(const struct paths *paths, const struct settings *settings)
{
	struct domain_name name = settings->helo_name;

	if (name.text[0] == '\0')
		name = helo_name_load(paths);
	return name.text[0] != '\0' ? name : helo_name_literal(settings);
}
