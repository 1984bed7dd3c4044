/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "cli/host/public_address.h"

#include <string.h>

#include "cli/host/control_client.h"
#include "cli/render/text.h"
#include "store/os/local_addresses.h"

struct address public_address_parse(const struct settings *settings, const char *text)
{
	struct address address = {.length = 0};

	if (address_parse(text, strlen(text), &address) != RESULT_OK ||
	        !settings_is_public(settings, &address))
		return (struct address){.length = 0};
	return address;
}

struct public_addresses public_addresses_get(const struct cli *cli, const struct settings *settings)
{
	struct public_addresses found = {settings->public4, settings->public6};
	json_t *status = NULL;

	if (settings->public_source == ADDRESS_FIXED)
		return found;
	if (client_call(cli, "status", 0, NULL, &status) == EXIT_OK) {
		found.address4 = public_address_parse(settings, field_text(status, "public_address"));
		found.address6 = public_address_parse(settings, field_text(status, "public_address6"));
	} else if (settings->public_source == ADDRESS_AUTO) {
		found.address4 = local_public_address(settings, ADDRESS_V4_BYTES);
		found.address6 = local_public_address(settings, ADDRESS_V6_BYTES);
	}
	json_decref(status);
	return found;
}
