/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/monitors/exit_target.h"

#include "proto/membership/relay_selection.h"

/* Returns the exit's source address, or an empty one if unknown. `report` may be NULL. */
static struct address exit_address(const struct card *card, const struct exit_report *report)
{
	return report != NULL && report->source.length > 0 ? report->source : card->public4;
}

bool exit_is_dedicated(const struct card *card)
{
	return is_dedicated_server(card->domains.length, card->friends.length / KEY_SIZE);
}

static bool is_local_host(const struct settings *settings, const char *name)
{
	return domain_check(name, strlen(name)) == RESULT_OK && !settings_claims(settings, name) &&
	       settings_parent_domain(settings, name) != NULL;
}

/* Returns the name that we propose for a dedicated exit, such as "vps.luz.example", or "". */
static struct domain_name proposed_host(
        const struct settings *settings, const struct friend *friend, const struct card *card)
{
	struct domain_name none = {""}, name;
	char label[HOST_LABEL_BYTES];

	if (!exit_is_dedicated(card) || card->has_dynamic_address ||
	        host_label(friend->name, strlen(friend->name), friend->key, label) != RESULT_OK)
		return none;
	label[strlen(label) - strlen("-") - KEY_SHORT_LENGTH] = '\0';
	name = domain_below(label, settings->first_domain.text);
	return is_local_host(settings, name.text) ? name : none;
}

/*
 * Returns exit_target.host. The name gets an SPF record, so no other friend of the exit may be able to greet
 * with it. `report` may be NULL.
 */
static struct domain_name host_of(const struct settings *settings, const struct card *card,
        const struct exit_report *report, struct domain_name proposed)
{
	if (report == NULL)
		return proposed;
	if (is_local_host(settings, report->helo.text) &&
	        (report->bounce_helo == BOUNCE_HELO_NAME || exit_is_dedicated(card)))
		return report->helo;
	return is_local_host(settings, report->ptr.text) && exit_is_dedicated(card) ? report->ptr : proposed;
}

struct exit_target exit_target_of(const struct settings *settings, const struct friend *friend,
        const struct card *card, const struct exit_report *report, bool is_connected)
{
	struct domain_name proposed = proposed_host(settings, friend, card);
	struct exit_target target = {
	        .next_hop = {friend->endpoint.address, card->home},
	        .has_offer = card->offers_outbound,
	        .is_connected = is_connected,
	        .has_report = report != NULL,
	        .is_port_blocked = report != NULL && report->port == EXIT_PORT_BLOCKED,
	        .is_at_limit = report != NULL && report->used >= report->limit,
	        .is_dynamic = card->has_dynamic_address,
	        .address = exit_address(card, report),
	        .host = host_of(settings, card, report, proposed),
	};

	target.is_host_proposed = strcmp(target.host.text, proposed.text) == 0;
	memcpy(target.key, friend->key, KEY_SIZE);
	return target;
}
