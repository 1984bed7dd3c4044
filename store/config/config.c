/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "store/config/config.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

const char *const mta_names[MTA_COUNT] = {"postfix", "exim", "other"};

bool config_claims(const struct settings *settings, const char *domain)
{
	return domain_names_contain(settings->domains, settings->domain_count, domain);
}

const struct friend *config_friend(const struct settings *settings, const uint8_t key[KEY_SIZE])
{
	for (unsigned i = 0; i < settings->friend_count; i++) {
		if (memcmp(settings->friends[i].key, key, KEY_SIZE) == 0)
			return &settings->friends[i];
	}
	return NULL;
}

const struct static_route *config_static_route(const struct settings *settings, const char *domain)
{
	for (unsigned i = 0; i < settings->static_route_count; i++) {
		if (strcmp(settings->static_routes[i].domain.text, domain) == 0)
			return &settings->static_routes[i];
	}
	return NULL;
}

enum mta config_mta(const struct config *config)
{
	if (config->has_mta)
		return config->mta;
	/* A Postfix that was installed only for the relay has no main.cf. */
	if (access(POSTFIX_COMMAND_DIR "/postfix", F_OK) == 0 &&
	        access(POSTFIX_CONFIG_DIR "/main.cf", F_OK) == 0)
		return MTA_POSTFIX;
	return access(EXIM_PROGRAM, F_OK) == 0 ? MTA_EXIM : MTA_OTHER;
}

void config_fini(struct config *config)
{
	settings_free_lists(&config->settings);
	*config = (struct config){0};
}
