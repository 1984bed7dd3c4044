/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "store/config.h"

#include <stdlib.h>
#include <string.h>

const char *const mta_names[MTA_COUNT] = {"postfix", "exim", "other"};

bool config_claims(const struct settings *settings, const char *domain)
{
	for (unsigned i = 0; i < settings->domain_count; i++) {
		if (strcmp(settings->domains[i].text, domain) == 0)
			return true;
	}
	return false;
}

void config_fini(struct config *config)
{
	settings_free_lists(&config->settings);
	*config = (struct config){0};
}
