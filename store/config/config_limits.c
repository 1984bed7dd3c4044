/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "store/config/config_limits.h"

#include <stdlib.h>
#include <string.h>

#include "proto/util/alloc.h"
#include "proto/util/sorted.h"
#include "proto/wire/card.h"

static size_t friends_used(const struct settings *settings)
{
	return settings->friend_count;
}

static size_t domain_bytes_used(const struct settings *settings)
{
	struct domain_name *domains = array_copy(settings->domains, settings->domain_count, sizeof *domains);
	size_t bytes = 0;

	unsigned count = sorted_dedupe(domains, settings->domain_count, sizeof *domains, by_name);

	for (unsigned i = 0; i < count; i++)
		bytes += strlen(domains[i].text) + 1;
	free(domains);
	return bytes;
}

/* Each exit is a selected relay, and a relay also selects itself. */
static size_t selections_used(const struct settings *settings)
{
	return settings->exit_count + settings->relay;
}

static const struct limit {
	size_t (*used)(const struct settings *settings);
	size_t max;
	enum config_error_code code;
	enum config_file file;
	int detail;
} limits[] = {
        {friends_used, CARD_FRIENDS_MAX, CONFIG_TOO_MANY_FRIENDS, FILE_FRIENDS, CARD_FRIENDS_MAX},
        {domain_bytes_used, CARD_OWN_DOMAINS_MAX, CONFIG_TOO_MANY_DOMAINS, FILE_DOMAINS,
                CARD_OWN_DOMAINS_MAX / 1024},
        {selections_used, CARD_SELECTED_MAX, CONFIG_TOO_MANY_EXITS, FILE_CONF, CARD_SELECTED_MAX - 1},
};

bool config_exceeds_limit(
        const struct config *config, const struct config *before, struct config_error *error)
{
	for (const struct limit *limit = limits; limit < limits + ARRAY_COUNT(limits); limit++) {
		size_t used = limit->used(&config->settings);

		if (used > limit->max && (before == NULL || used > limit->used(&before->settings))) {
			*error = (struct config_error){
			        .code = limit->code, .file = limit->file, .detail = limit->detail};
			return true;
		}
	}
	return false;
}
