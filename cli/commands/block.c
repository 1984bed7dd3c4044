/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * `meshctl block`, `unblock` and `friend remove`: ending a friendship, and starting or ending a block.
 */
#include <string.h>
#include <time.h>

#include "cli/config_edit.h"
#include "cli/control_client.h"
#include "cli/queue_client.h"
#include "cli/render/text.h"
#include "cli/vpn.h"
#include "proto/wire/canary.h"
#include "store/identity.h"

/* Removes the queue_quota line for the friend `name` from meshd.conf. Returns true if there was one. */
static bool remove_quota(struct edit *edit, const char *name)
{
	char start[sizeof "queue_quota * * " + MEMBER_NAME_MAX];

	snprintf(start, sizeof start, "queue_quota * * %s", name);
	return edit_line(edit, FILE_CONF, 0, start, NULL);
}

/*
 * Removes the friend, its static routes and its queue quota, saves the files, and prints which routes and
 * quota were removed.
 */
static enum exit_status save_without_friend(struct edit *edit, const struct friend *friend)
{
	const struct settings *settings = &edit->config.settings;
	bool had_quota = remove_quota(edit, friend->name);

	for (unsigned i = 0; i < settings->static_route_count; i++) {
		if (memcmp(settings->static_routes[i].member, friend->key, KEY_SIZE) == 0)
			edit_line(edit, FILE_DOMAINS, 0, settings->static_routes[i].domain.text, NULL);
	}
	edit_line(edit, FILE_FRIENDS, 1, key_text(friend->key).text, NULL);
	if (edit_save(edit) != EXIT_OK)
		return EXIT_FAILED;
	for (unsigned i = 0; i < settings->static_route_count; i++) {
		if (memcmp(settings->static_routes[i].member, friend->key, KEY_SIZE) == 0)
			print(_("Your route for %s is removed.\n"), settings->static_routes[i].domain.text);
	}
	if (had_quota)
		print(_("Your queue_quota for %s is removed.\n"), friend->name);
	return EXIT_OK;
}

/* --- friend remove --- */

static bool has_key(const json_t *member, const uint8_t key[KEY_SIZE])
{
	return strcmp(field_text(member, "key"), key_text(key).text) == 0;
}

static bool is_routed_to(const json_t *routes, const char *domain, const uint8_t key[KEY_SIZE])
{
	for (size_t i = 0; i < json_array_size(routes); i++) {
		const json_t *route = json_array_get(routes, i);

		if (strcmp(field_text(route, "domain"), domain) == 0)
			return has_key(field_object(route, "member"), key);
	}
	return false;
}

/*
 * Tests whether a queue entry counts any message other than canaries (our test messages). A message that the
 * entry counts but does not list is taken as real mail.
 */
static bool has_real_mail(const json_t *entry)
{
	const json_t *messages = json_object_get(entry, "messages");
	long long count = field_integer(entry, "count");

	for (size_t i = 0; i < json_array_size(messages); i++)
		count -= canary_kind_of(field_text(json_array_get(messages, i), "recipient")) !=
		         CANARY_KIND_NONE;
	return count > 0;
}

/* Tests whether `queue` has real mail that is queued here for the member `key`, or at that member for us. */
static bool has_mail_of(const json_t *queue, const json_t *routes, const uint8_t key[KEY_SIZE])
{
	for (size_t i = 0; i < json_array_size(queue); i++) {
		const json_t *entry = json_array_get(queue, i), *relay = field_object(entry, "relay");

		if (has_real_mail(entry) &&
		        (relay != NULL ? has_key(relay, key)
		                       : is_routed_to(routes, field_text(entry, "domain"), key)))
			return true;
	}
	return false;
}

/* Returns true if meshd knows of mail that is queued here for the member `key`, or at that member for us. */
static bool has_queued_mail(const struct cli *cli, const uint8_t key[KEY_SIZE])
{
	json_t *queue, *routes, *listings = NULL;
	bool is_found;

	client_call(cli, "queue", 0, NULL, &queue);
	client_call(cli, "routes", 0, NULL, &routes);
	/*
	 * meshd's queue summary is up to a minute old, and may count a message that has been delivered since.
	 * So confirm it with a fresh listing.
	 */
	if (has_mail_of(queue, routes, key) && queue_client_ask(cli, NULL, &listings) == EXIT_OK)
		queue_summary_merge(queue, listings);
	is_found = has_mail_of(queue, routes, key);
	json_decref(listings);
	json_decref(queue);
	json_decref(routes);
	return is_found;
}

static enum exit_status remove_friend(struct edit *edit, const struct friend *friend)
{
	char remedy[256];

	/* Mail is relayed only between friends, so mail that is still queued would bounce. */
	if (has_queued_mail(edit->cli, friend->key)) {
		snprintf(remedy, sizeof remedy,
		        _("wait until meshctl queue shows none. To part at once, type: meshctl block %s"),
		        friend->name);
		return fail(remedy, _("mail is still queued between you and %s"), friend->name);
	}
	if (save_without_friend(edit, friend) != EXIT_OK)
		return EXIT_FAILED;
	print(_("%s is no longer your friend. Ask there to type: meshctl friend remove %s\n"), friend->name,
	        edit->config.settings.name);
	return vpn_remove_peer(edit->cli, &edit->config, friend->key);
}

enum exit_status command_friend_remove(struct cli *cli)
{
	struct edit edit;
	const struct friend *friend = edit_open(&edit, cli) ? read_friend(&edit.config, cli->argv[0]) : NULL;
	enum exit_status status = friend != NULL ? remove_friend(&edit, friend) : EXIT_FAILED;

	edit_fini(&edit);
	return status;
}

/* --- block --- */

/* Counts the blocked members whose name or key prefix is `word`. Points `*found` at the last match. */
static unsigned find_blocked(const struct settings *settings, const char *word, const struct blocked **found)
{
	unsigned count = 0;

	for (unsigned i = 0; i < settings->blocked_count; i++) {
		const struct blocked *blocked = &settings->blocked[i];

		if (names_blocked(blocked, word)) {
			*found = blocked;
			count++;
		}
	}
	return count;
}

/*
 * Resolves the command's argument to a member's key and name, or prints the error. A friend or a full KEY is
 * resolved from the configuration files, so that `block` works while meshd is down. For others it asks meshd.
 */
static bool resolve_member(const struct cli *cli, const struct config *config, uint8_t key[KEY_SIZE],
        char name[MEMBER_NAME_BYTES])
{
	const struct blocked *blocked;
	json_t *member;

	if (config_find_friend(config, cli->argv[0], key)) {
		const struct friend *friend = friend_by_key(&config->settings, key);

		snprintf(name, MEMBER_NAME_BYTES, "%s", friend != NULL ? friend->name : "-");
		return true;
	}
	bool is_known = client_find_member(cli, cli->argv[0], &member) == EXIT_OK;

	if (!is_known && find_blocked(&config->settings, cli->argv[0], &blocked) == 1) {
		memcpy(key, blocked->key, KEY_SIZE);
		return true;
	}
	if (!is_known)
		member = client_require_member(cli, cli->argv[0]);
	snprintf(name, MEMBER_NAME_BYTES, "%s", field_text(member, "card_name"));
	if (member_name_check(name, strlen(name)) != RESULT_OK)
		snprintf(name, MEMBER_NAME_BYTES, "-");
	is_known = key_parse(field_text(member, "key"), strlen(field_text(member, "key")), key) == RESULT_OK;
	json_decref(member);
	return is_known;
}

static enum exit_status block(struct edit *edit, const uint8_t key[KEY_SIZE], const char *name)
{
	const struct friend *friend = friend_by_key(&edit->config.settings, key);
	const char *typed = edit->cli->argv[0];
	const struct blocked *blocked;
	char date[sizeof "2026-12-21"], entry[KEY_TEXT_BYTES + MEMBER_NAME_BYTES + sizeof date];
	uint8_t own_key[KEY_SIZE];
	time_t now = time(NULL);

	if (identity_load(&edit->cli->paths, own_key, NULL) == RESULT_OK &&
	        memcmp(own_key, key, KEY_SIZE) == 0)
		return fail_as(ERROR_INVALID_VALUE, _("to leave the mesh, type: meshctl leave"), "%s",
		        _("this is this server's own key"));
	/* Keep the existing line in the file `blocked`, or released mail would be held again. */
	if (find_blocked(&edit->config.settings, key_text(key).text, &blocked) > 0) {
		print(_("%s was blocked already.\n"), typed);
		return EXIT_OK;
	}
	strftime(date, sizeof date, "%Y-%m-%d", gmtime(&now));
	snprintf(entry, sizeof entry, "%s %s %s", key_text(key).text, name, date);
	edit_line(edit, FILE_BLOCKED, 0, key_text(key).text, entry);
	if ((friend != NULL ? save_without_friend(edit, friend) : edit_save(edit)) != EXIT_OK ||
	        vpn_remove_peer(edit->cli, &edit->config, key) != EXIT_OK)
		return EXIT_FAILED;
	print(_("%s is blocked. This server accepts no new mail for it.\n"
	        "Its queued messages stay here until you type: meshctl queue release %s\n"
	        "Members that you know only through it keep their names in the pool for 14 days.\n"
	        "Was that server stolen? Then ask your friends to type: meshctl block %s\n"),
	        typed, typed, key_text(key).text);
	return EXIT_OK;
}

enum exit_status command_block(struct cli *cli)
{
	struct edit edit;
	uint8_t key[KEY_SIZE];
	char name[MEMBER_NAME_BYTES] = "-";
	enum exit_status status = EXIT_FAILED;

	if (edit_open(&edit, cli) && resolve_member(cli, &edit.config, key, name))
		status = block(&edit, key, name);
	edit_fini(&edit);
	return status;
}

/* --- unblock --- */

static enum exit_status unblock(struct edit *edit, const char *word)
{
	const struct blocked *blocked = NULL;
	unsigned count = find_blocked(&edit->config.settings, word, &blocked);

	if (count == 0)
		return fail_as(ERROR_NOT_FOUND, "meshctl friend list", _("%s is not blocked"), word);
	if (count > 1)
		return fail_as(ERROR_INVALID_VALUE, _("type its key instead. It is in: meshctl friend list"),
		        _("several blocked members have the name %s"), word);
	bool has_mail = has_queued_mail(edit->cli, blocked->key);

	edit_line(edit, FILE_BLOCKED, 0, key_text(blocked->key).text, NULL);
	if (edit_save(edit) != EXIT_OK)
		return EXIT_FAILED;
	print(_("%s is no longer blocked. To make it your friend, type: meshctl friend add\n"), word);
	if (has_mail)
		print("%s", _("Do that now. Its queued mail is no longer held, and only a friend can receive "
		              "it.\n"));
	return EXIT_OK;
}

enum exit_status command_unblock(struct cli *cli)
{
	struct edit edit;
	enum exit_status status = edit_open(&edit, cli) ? unblock(&edit, cli->argv[0]) : EXIT_FAILED;

	edit_fini(&edit);
	return status;
}
