/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * `meshctl friend remove` and `queue forward`. A removed friend stays in the `friends` file, flagged with the
 * removal date. The ingress and the VPN monitor use that date to decide how long queued mail may still be
 * delivered.
 */
#include "cli/commands/friend_removal.h"

#include <string.h>
#include <time.h>

#include "cli/commands/lifecycle.h"
#include "cli/commands/queue_client.h"
#include "cli/host/control_client.h"
#include "cli/host/vpn.h"
#include "cli/render/mta_sts.h"
#include "cli/render/text.h"
#include "proto/wire/canary.h"

/* --- Impact of removing a friend --- */

void add_domains_of(const json_t *routes, const char *key, struct domain_list *out)
{
	for (size_t i = 0; i < json_array_size(routes); i++) {
		const json_t *route = json_array_get(routes, i);
		const char *domain = field_text(route, "domain");

		/* Validate the domain: meshd is untrusted, and the list may go to a root script. */
		if (field_equals(field_object(route, "member"), "key", key) &&
		        domain_check(domain, strlen(domain)) == RESULT_OK)
			domain_list_add(out, text_bytes(domain));
	}
}

void add_routed_domains(const struct cli *cli, const uint8_t key[KEY_SIZE], struct domain_list *out)
{
	json_t *routes;

	client_call(cli, "routes", 0, NULL, &routes);
	add_domains_of(routes, key_text(key).text, out);
	json_decref(routes);
}

/*
 * Counts the messages in a queue summary entry, excluding canaries (our test messages). Messages that are
 * counted but not listed individually are assumed to be real mail.
 */
static long long count_real_mail(const json_t *entry)
{
	const json_t *messages = json_object_get(entry, "messages");
	long long count = field_integer(entry, "count");

	for (size_t i = 0; i < json_array_size(messages); i++)
		count -= canary_kind_of(field_text(json_array_get(messages, i), "recipient")) !=
		         CANARY_KIND_NONE;
	return count < 0 ? 0 : count > UINT32_MAX ? UINT32_MAX : count;
}

static void count_queued(struct dependents *dependents, const json_t *queue, const uint8_t key[KEY_SIZE])
{
	dependents->queued_here = dependents->queued_there = 0;
	for (size_t i = 0; i < json_array_size(queue); i++) {
		const json_t *entry = json_array_get(queue, i), *relay = field_object(entry, "relay");

		if (field_flag(entry, "is_outbound"))
			continue;
		if (relay == NULL && domain_list_contains(&dependents->routed, field_text(entry, "domain")))
			dependents->queued_here += count_real_mail(entry);
		else if (field_equals(relay, "key", key_text(key).text))
			dependents->queued_there += count_real_mail(entry);
	}
}

/* Returns meshd's report on removing this friend, or NULL. */
static json_t *query_friend_removal(const struct cli *cli, const uint8_t key[KEY_SIZE])
{
	struct key_text text = key_text(key);
	json_t *answer;

	if (client_call(cli, "friend-removal", 1, (char *[]){text.text}, &answer) == EXIT_OK)
		return answer;
	json_decref(answer);
	return NULL;
}

struct dependents dependents_get(const struct cli *cli, const uint8_t key[KEY_SIZE])
{
	struct dependents dependents = {.friend_removal = query_friend_removal(cli, key)};
	json_t *queue, *listings = NULL;

	add_routed_domains(cli, key, &dependents.routed);
	dependents.is_known = client_call(cli, "queue", 0, NULL, &queue) == EXIT_OK;
	count_queued(&dependents, queue, key);
	/* meshd's summary can be a minute old and includes canaries, so confirm it with a listing. */
	if (dependents.queued_here + dependents.queued_there > 0 &&
	        queue_client_query(cli, NULL, &listings) == EXIT_OK) {
		queue_summary_merge(queue, listings);
		count_queued(&dependents, queue, key);
	}
	json_decref(listings);
	json_decref(queue);
	return dependents;
}

void dependents_fini(struct dependents *dependents)
{
	json_decref(dependents->friend_removal);
	domain_list_fini(&dependents->routed);
}

void dependents_print_local_impact(const struct dependents *dependents, const char *name)
{
	if (!dependents->is_known)
		print("%s",
		        _("Could not check whether your mail depends on this friend, because meshd is not\n"
		          "responding. Once it is back, run:\n"
		          "  meshctl status\n"));
	if (field_flag(dependents->friend_removal, "is_in_static_mx"))
		print(_("Your MX still points to %s, which now defers your mail.\n"
		        "To see what to change in DNS, run:\n"
		        "  meshctl dns\n"),
		        name);
	if (field_flag(dependents->friend_removal, "is_only_relay"))
		print(_("%s was your only relay. You won't receive relayed mail until you add another.\n"),
		        name);
	if (dependents->queued_there > 0)
		print(ngettext("%s has %lld message queued for you. This server will still accept it.\n",
		              "%s has %lld messages queued for you. This server will still accept them.\n",
		              (unsigned long)dependents->queued_there),
		        name, dependents->queued_there);
	if (field_flag(dependents->friend_removal, "is_only_link"))
		print(_("%s is your only link to the publishers. Without one, your name in the pool\n"
		        "expires in 14 days. Add another publisher, or one of their friends, as a friend.\n"),
		        name);
}

void print_exit_removal(const struct settings *settings, const struct friend *friend, bool is_blocked)
{
	for (unsigned i = 0; i < settings->exit_count; i++) {
		if (strcmp(settings->exits[i].text, friend->name) != 0)
			continue;
		if (is_blocked)
			print(_("%s was one of your exits. Remove its address from your SPF records now, or\n"
			        "whoever has that address can send mail in your name. To see the address, "
			        "run:\n"
			        "  meshctl check\n"),
			        friend->name);
		else
			print(_("%s was one of your exits, and up to five days' mail may still be there.\n"
			        "Keep its address in your SPF records that long, unless you no longer "
			        "trust it.\n"
			        "Then remove the address, or whoever has it can send mail in your name.\n"
			        "To see the address, run:\n"
			        "  meshctl check\n"),
			        friend->name);
	}
}

void print_mta_sts_removal(const struct edit *edit, const char *name)
{
	json_t *status = NULL;

	if (edit->config.settings.domain_count > 0 &&
	        (client_call(edit->cli, "status", 0, NULL, &status) != EXIT_OK || mta_sts_is_used(status)))
		print(_("If you have an MTA-STS policy that lists %s's relay, delete that host's\n"
		        "MX record and its line in the policy, or it can still take your mail. If it was\n"
		        "the only host listed, senders that enforce MTA-STS will wait until you add one.\n"),
		        name);
	json_decref(status);
}

static void print_impact_on_friend(const struct dependents *dependents, const char *name)
{
	for (unsigned i = 0; i < dependents->routed.count; i++)
		print(_("New mail for %s is now deferred here. If its MX points to this\n"
		        "server's address, %s must delete that record.\n"),
		        dependents->routed.names[i], name);
	if (dependents->queued_here > 0)
		print(ngettext("%lld message queued here for %s will still be delivered.\n",
		              "%lld messages queued here for %s will still be delivered.\n",
		              (unsigned long)dependents->queued_here),
		        dependents->queued_here, name);
}

/* --- friend remove --- */

/* Removes the queue_quota line for the friend `name` from meshd.conf. Returns true if there was one. */
static bool remove_quota(struct edit *edit, const char *name)
{
	char start[sizeof "queue_quota * * " + MEMBER_NAME_MAX];

	snprintf(start, sizeof start, "queue_quota * * %s", name);
	return edit_line(edit, FILE_CONF, 0, start, NULL);
}

enum exit_status friend_removal_save(struct edit *edit, const struct friend *friend, const char *line)
{
	const struct settings *settings = &edit->config.settings;
	bool had_quota = remove_quota(edit, friend->name);

	for (unsigned i = 0; i < settings->static_route_count; i++) {
		if (memcmp(settings->static_routes[i].member, friend->key, KEY_SIZE) == 0)
			edit_line(edit, FILE_DOMAINS, 0, settings->static_routes[i].domain.text, NULL);
	}
	edit_line(edit, FILE_FRIENDS, 1, key_text(friend->key).text, line);
	if (edit_save(edit) != EXIT_OK)
		return EXIT_FAILED;
	for (unsigned i = 0; i < settings->static_route_count; i++) {
		if (memcmp(settings->static_routes[i].member, friend->key, KEY_SIZE) == 0)
			print(_("Removed the route for %s.\n"), settings->static_routes[i].domain.text);
	}
	if (had_quota)
		print(_("Removed the queue_quota for %s.\n"), friend->name);
	print_exit_removal(settings, friend, line == NULL);
	return EXIT_OK;
}

bool friend_removal_is_over(const struct cli *cli, const struct former_friend *former)
{
	if (!former_friend_is_recent(former, time(NULL)))
		return true;
	json_t *answer = query_friend_removal(cli, former->friend.key);
	bool is_over = field_flag(answer, "is_over");

	json_decref(answer);
	return is_over;
}

static struct friend_line former_friend_line(const struct former_friend *former)
{
	time_t removed = (time_t)former->removed_s;
	char flags[64];

	strftime(flags, sizeof flags,
	        former->is_forwarded ? " removed %Y-%m-%d forwarded" : " removed %Y-%m-%d", gmtime(&removed));
	return friend_line_of(&former->friend, flags);
}

/* Deletes a former friend's VPN link and its entry in `friends`. The caller saves the files. */
static enum exit_status purge_former_friend(struct edit *edit, const struct former_friend *former)
{
	edit_line(edit, FILE_FRIENDS, 1, key_text(former->friend.key).text, NULL);
	return vpn_remove_peer(edit->cli, &edit->config, former->friend.key);
}

/* Purges former friends whose delivery window has ended. The VPN monitor only drops their links. */
static enum exit_status purge_expired_friends(struct edit *edit)
{
	const struct settings *settings = &edit->config.settings;

	for (unsigned i = 0; i < settings->former_count; i++) {
		const struct former_friend *former = &settings->former[i];

		if (!former_friend_is_recent(former, time(NULL)) &&
		        purge_former_friend(edit, former) != EXIT_OK)
			return EXIT_FAILED;
	}
	return EXIT_OK;
}

static enum exit_status remove_friend(
        struct edit *edit, const struct friend *friend, const struct dependents *dependents)
{
	struct former_friend former = {.friend = *friend, .removed_s = time(NULL)};

	if (purge_expired_friends(edit) != EXIT_OK ||
	        friend_removal_save(edit, friend, former_friend_line(&former).text) != EXIT_OK)
		return EXIT_FAILED;
	print(_("%s is no longer your friend. On that server, run:\n"
	        "  {remote}meshctl friend remove %s\n"),
	        friend->name, edit->config.settings.name);
	dependents_print_local_impact(dependents, friend->name);
	print_mta_sts_removal(edit, friend->name);
	print_impact_on_friend(dependents, friend->name);
	if (settings_is_exit(&edit->config.settings))
		print(_("%s can no longer use this exit. Outbound mail that is queued is still sent.\n"),
		        friend->name);
	if (friend_removal_is_over(edit->cli, &former))
		return purge_former_friend(edit, &former) == EXIT_OK ? edit_save(edit) : EXIT_FAILED;
	if (vpn_config_kind(&edit->cli->paths) == VPN_UNMANAGED)
		print(_("Keep %s in your VPN until the queued mail is delivered (16 days at most).\n"),
		        friend->name);
	else
		print("%s",
		        _("The VPN link stays up for queued mail only. It closes automatically once that\n"
		          "mail is delivered, or after 16 days.\n"));
	print(_("To disconnect immediately and hold that mail, run:\n"
	        "  meshctl block %s\n"),
	        friend->name);
	return EXIT_OK;
}

enum exit_status command_friend_remove(struct cli *cli)
{
	struct edit edit;
	const struct friend *friend = edit_open(&edit, cli) ? read_friend(&edit.config, cli->argv[0]) : NULL;
	enum exit_status status = EXIT_FAILED;

	if (friend != NULL) {
		struct dependents dependents = dependents_get(cli, friend->key);

		status = remove_friend(&edit, friend, &dependents);
		dependents_fini(&dependents);
	}
	edit_fini(&edit);
	return status;
}

/* --- queue forward --- */

static enum exit_status forward(
        struct edit *edit, struct former_friend former, const struct domain_list *domains)
{
	const char *name = former.friend.name;

	if (domains->count == 0)
		return fail_as(ERROR_NOT_FOUND, "meshctl queue", _("meshd has no route to %s"), name);
	/* An MTA that finds itself among the MX hosts skips all hosts with the same preference. */
	if (static_mx_points_here(edit->cli, &edit->config, domains, MX_HOSTS_ALL))
		return fail(
		        _("Ask the domain's owner to remove this server's address from DNS, then try again."),
		        "%s", _("the mail would loop back to this server"));
	former.is_forwarded = true;
	edit_line(edit, FILE_FRIENDS, 1, key_text(former.friend.key).text, former_friend_line(&former).text);
	if (edit_save(edit) != EXIT_OK)
		return EXIT_FAILED;
	print(_("Done. Mail queued for %s will go to their current MX on the next attempt.\n"
	        "It will fail SPF there, and any message that is rejected will bounce.\n"),
	        name);
	for (unsigned i = 0; i < domains->count; i++)
		print(_("To retry now, run:\n"
		        "  meshctl queue flush %s\n"),
		        domains->names[i]);
	return EXIT_OK;
}

enum exit_status command_queue_forward(struct cli *cli)
{
	struct edit edit;
	struct domain_list domains = {.count = 0};
	bool is_open = edit_open(&edit, cli);
	const struct former_friend *former = former_friend_by_name(&edit.config.settings, cli->argv[0]);
	enum exit_status status = EXIT_FAILED;

	if (is_open && former == NULL) {
		fail_as(ERROR_NOT_FOUND, "meshctl friend list", _("no former friend named %s"), cli->argv[0]);
	} else if (is_open) {
		add_routed_domains(cli, former->friend.key, &domains);
		status = forward(&edit, *former, &domains);
	}
	domain_list_fini(&domains);
	edit_fini(&edit);
	return status;
}
