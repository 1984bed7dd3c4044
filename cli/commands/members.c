/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * `meshctl members` and `domain list --all`, which both show meshd's member list.
 */
#include <string.h>

#include "cli/commands/query.h"
#include "cli/host/control_client.h"
#include "cli/render/member_text.h"

/*
 * Returns a new reference to the member that the argument names, or prints an error and returns NULL. A
 * friend or this server, which is first in `members`, takes precedence over others that use the same name.
 */
static json_t *find_member(const struct cli *cli, const json_t *members)
{
	json_t *member, *self = json_array_get(members, 0);
	char key[KEY_TEXT_BYTES];

	if (client_find_member(cli, cli->argv[0], &member) == EXIT_OK)
		return member;
	snprintf(key, sizeof key, "%s", field_word(self, "key"));
	return client_require_member(cli, field_equals(self, "name", cli->argv[0]) ? key : cli->argv[0]);
}

static enum exit_status show_member(const struct cli *cli, json_t *members)
{
	json_t *member = find_member(cli, members);

	if (member == NULL)
		return EXIT_FAILED;
	return query_print(cli, render_member,
	        cli->is_json ? json_pack("[o]", member)
	                     : json_pack("{s:o, s:O}", "member", member, "members", members));
}

enum exit_status command_members(struct cli *cli)
{
	json_t *members;
	enum exit_status status = query_fetch(cli, "members", 0, NULL, &members);

	if (status != EXIT_OK)
		return status;
	list_sort(members, member_compare);
	if (cli->argc == 0)
		return query_print(cli, render_members, members);
	status = show_member(cli, members);
	json_decref(members);
	return status;
}

/* --- domain list --all --- */

/* Returns a new object that maps each member's key to the fields that identify the member. */
static json_t *references_new(const json_t *members)
{
	static const char *const fields[] = {"name", "key", "is_self", "is_friend", "sponsor", NULL};
	json_t *references = json_object();

	for (size_t i = 0; i < json_array_size(members); i++) {
		json_t *member = json_array_get(members, i), *reference = json_object();

		for (const char *const *field = fields; *field != NULL; field++)
			json_object_set(reference, *field, json_object_get(member, *field));
		json_object_set_new(references, field_text(member, "key"), reference);
	}
	return references;
}

static void add_claims(json_t *claims, const json_t *member, const json_t *references)
{
	const json_t *domains = json_object_get(member, "domains"), *keys = json_object_get(member, "relays");
	json_t *claimant = json_object_get(references, field_text(member, "key")), *relays = json_array();

	for (size_t i = 0; i < json_array_size(keys); i++)
		json_array_append(
		        relays, json_object_get(references, json_string_value(json_array_get(keys, i))));
	list_sort(relays, member_compare);
	for (size_t i = 0; i < json_array_size(domains); i++)
		json_array_append_new(
		        claims, json_pack("{s:O, s:O, s:O}", "domain", json_array_get(domains, i), "member",
		                        claimant, "relays", relays));
	json_decref(relays);
}

static int compare_claims(const json_t *a, const json_t *b)
{
	int order = strcmp(field_text(a, "domain"), field_text(b, "domain"));

	return order != 0 ? order : member_compare(field_object(a, "member"), field_object(b, "member"));
}

/* Returns a new array with an entry for each current member's claim, sorted by domain. */
static json_t *claims_new(const json_t *members)
{
	json_t *claims = json_array(), *references = references_new(members), *previous = NULL;

	for (size_t i = 0; i < json_array_size(members); i++) {
		if (!field_flag(json_array_get(members, i), "in_grace_period"))
			add_claims(claims, json_array_get(members, i), references);
	}
	json_decref(references);
	list_sort(claims, compare_claims);
	for (size_t i = 0; i < json_array_size(claims); i++) {
		json_t *claim = json_array_get(claims, i), *next = json_array_get(claims, i + 1);
		const char *domain = field_text(claim, "domain");
		bool has_conflict =
		        field_equals(previous, "domain", domain) || field_equals(next, "domain", domain);

		json_object_set_new(claim, "has_conflict", json_boolean(has_conflict));
		previous = claim;
	}
	return claims;
}

static void warn_if_incomplete(const json_t *members)
{
	for (size_t i = 0; i < json_array_size(members); i++) {
		if (field_integer(json_array_get(members, i), "omitted_domains") > 0) {
			fflush(stdout);
			fputs(_("Some members claim too many domains to list here. For a full list, run:\n"
			        "  meshctl --json members MEMBER\n"),
			        stderr);
			return;
		}
	}
}

enum exit_status command_domain_list_all(struct cli *cli)
{
	json_t *members;
	enum exit_status status = query_fetch(cli, "members", 0, NULL, &members);

	if (status != EXIT_OK)
		return status;
	status = query_print(cli, render_claims, claims_new(members));
	warn_if_incomplete(members);
	json_decref(members);
	return status;
}
