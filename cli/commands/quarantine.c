/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * `meshctl quarantine`: manages messages that a relay accepted but the mail server rejected (SPEC 9.7).
 *
 * The directory belongs to the network-facing ingress. meshctl switches from root to the ingress user first,
 * so that a planted symbolic link cannot expose root's files.
 */
#include <errno.h>
#include <grp.h>
#include <sodium.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "cli/commands/quarantine_selection.h"
#include "cli/render/age.h"
#include "cli/render/render.h"
#include "proto/util/alloc.h"
#include "proto/util/assert.h"
#include "proto/util/buffer.h"
#include "store/os/file.h"
#include "store/os/process.h"
#include "store/state/message_log.h"

enum { PIECE_SIZE = 4096 };

enum exit_status become_ingress_user(const struct cli *cli)
{
	struct stat directory;

	if (lstat(cli->paths.ingress, &directory) != 0)
		return errno == ENOENT ? fail("meshctl doctor", "%s", _("the ingress has not run yet"))
		                       : fail_file(cli->paths.ingress);
	if (geteuid() == directory.st_uid)
		return EXIT_OK;
	process_withhold_descriptors();
	if (setgroups(0, NULL) != 0 || setgid(directory.st_gid) != 0 || setuid(directory.st_uid) != 0)
		return fail_as(ERROR_NO_PERMISSION, _("Run this command as root."), "%s",
		        _("only root may read the quarantine and the message log"));
	return EXIT_OK;
}

static bool count_in_area(const struct cli *cli, enum quarantine_area area, unsigned *count)
{
	struct quarantine_ids ids;
	struct stat directory;
	uid_t user = geteuid();

	*count = 0;
	if (lstat(cli->paths.ingress, &directory) != 0)
		return errno == ENOENT;
	/* The caller still needs root, so this gives it up only to read the names in one directory. */
	if (seteuid(directory.st_uid) != 0)
		return false;
	bool is_read = quarantine_read_ids(&cli->paths, area, &ids);
	int error = errno;

	INVARIANT(seteuid(user) == 0);
	free(ids.list);
	*count = ids.count;
	errno = error;
	return is_read;
}

bool count_quarantined(const struct cli *cli, unsigned *count)
{
	return count_in_area(cli, AREA_HELD, count);
}

bool count_released(const struct cli *cli, unsigned *count)
{
	return count_in_area(cli, AREA_RELEASED, count);
}

/* --- list --- */

struct listing {
	const struct paths *paths;
	const struct quarantine_filter *filter;
	unsigned count;
	json_t *entries; /* only used with --json */
};

static const char *reason_of(const struct message_record *record)
{
	const char *cause = refusal_cause_text(record->cause);

	return cause != NULL ? cause : record->reply;
}

static void print_entry(void *context, struct quarantine_envelope envelope, bool has_content)
{
	const struct message_record *record = &envelope.records[0];
	struct listing *listing = context;
	char subject[SUBJECT_SIZE];

	if (!quarantine_filter_selects(listing->filter, envelope))
		return;
	listing->count++;
	quarantine_read_subject(listing->paths, record->id, subject);
	print(_("%s  %s ago, from %s via %s\n"), record->id, age_text(time(NULL) - record->time_s).text,
	        record->client.length > 0 ? address_text(&record->client).text : "?", record->relay);
	print("  <%s> -> <%s>\n", record->sender, record->recipient);
	if (subject[0] != '\0')
		print(_("  Subject: %s\n"), subject);
	print("  %s\n", reason_of(record));
	for (unsigned i = 1; i < envelope.count; i++)
		print(_("  Also for <%s>: %s\n"), envelope.records[i].recipient,
		        reason_of(&envelope.records[i]));
	if (!has_content)
		print("%s", _("  Only the envelope was kept because the quarantine was full.\n"));
}

static void append_entry(void *context, struct quarantine_envelope envelope, bool has_content)
{
	const struct message_record *record = &envelope.records[0];
	struct listing *listing = context;
	char subject[SUBJECT_SIZE];

	if (!quarantine_filter_selects(listing->filter, envelope))
		return;
	json_t *entry = record_to_json_value(&message_verdict_schema, record);
	json_t *recipients = json_array();

	for (unsigned i = 0; i < envelope.count; i++)
		json_array_append_new(recipients, json_string(envelope.records[i].recipient));
	json_object_set_new(entry, "recipients", recipients);
	quarantine_read_subject(listing->paths, record->id, subject);
	json_object_set_new(entry, "subject", json_string(subject));
	json_object_set_new(entry, "has_content", json_boolean(has_content));
	json_array_append_new(listing->entries, entry);
}

static enum exit_status list_as_json(const struct cli *cli, const struct quarantine_filter *filter)
{
	struct listing listing = {.paths = &cli->paths, .filter = filter, .entries = json_array()};
	int error = quarantine_list(&cli->paths, AREA_HELD, append_entry, &listing).error;

	if (error != 0) {
		json_decref(listing.entries);
		return fail_quarantine(cli, error);
	}
	print_json(listing.entries);
	return EXIT_OK;
}

static void print_none_selected(const struct quarantine_filter *filter, const struct cli *cli)
{
	unsigned count;
	bool is_empty = !filter->has_criteria || (count_quarantined(cli, &count) && count == 0);

	print("%s", is_empty ? _("The quarantine is empty.\n") : _("No quarantined message matches.\n"));
}

static enum exit_status list(const struct cli *cli, const struct quarantine_filter *filter)
{
	struct listing listing = {.paths = &cli->paths, .filter = filter};
	struct quarantine_scan scan = quarantine_list(&cli->paths, AREA_HELD, print_entry, &listing);

	if (scan.error != 0)
		return fail_quarantine(cli, scan.error);
	if (scan.damaged > 0)
		print(ngettext("%u message in %s/quarantine is not listed because its envelope is damaged.\n",
		              "%u messages in %s/quarantine are not listed because their envelopes are "
		              "damaged.\n",
		              scan.damaged),
		        scan.damaged, cli->paths.ingress);
	if (listing.count > 0)
		print("%s", _("To read a message, run this (the last few characters of the ID are enough):\n"
		              "  meshctl quarantine show ID\n"));
	else if (scan.damaged == 0)
		print_none_selected(filter, cli);
	return EXIT_OK;
}

/* --- show --- */

static enum exit_status fail_to_open(const struct cli *cli, const char *id)
{
	if (errno != ENOENT)
		return fail_quarantine(cli, errno);
	return fail("", _("only the envelope of %s was kept because the quarantine was full"), id);
}

/* Prints the message in `fd` as JSON, in base64 since it need not be UTF-8. Closes `fd`. */
static enum exit_status show_as_json(const struct cli *cli, const char *id, int fd)
{
	struct buffer message = {.max = SIZE_MAX};
	enum exit_status status = file_read_all(fd, &message) ? EXIT_OK : fail_file(cli->paths.ingress);
	size_t text_size = sodium_base64_encoded_len(message.length, sodium_base64_VARIANT_ORIGINAL);
	char *text = allocate(text_size, 1);

	sodium_bin2base64(text, text_size, message.data, message.length, sodium_base64_VARIANT_ORIGINAL);
	if (status == EXIT_OK)
		print_json(json_pack("{s:s, s:s}", "id", id, "message_base64", text));
	free(text);
	buffer_fini(&message);
	close(fd);
	return status;
}

/*
 * Prints a quarantined message: unchanged to a pipe or a file, but to a terminal with "?" in place of control
 * characters and non-ASCII bytes.
 */
static enum exit_status show(const struct cli *cli, const char *id)
{
	bool is_terminal = isatty(STDOUT_FILENO) == 1;
	int fd = quarantine_open_message(&cli->paths, AREA_HELD, id);
	char piece[PIECE_SIZE + 1];
	ssize_t length;

	if (fd < 0)
		return fail_to_open(cli, id);
	if (cli->is_json)
		return show_as_json(cli, id, fd);
	while ((length = read(fd, piece, PIECE_SIZE)) > 0) {
		if (!is_terminal) {
			fwrite(piece, 1, (size_t)length, stdout);
			continue;
		}
		for (ssize_t i = 0; i < length; i++) {
			bool is_plain =
			        (piece[i] >= ' ' && piece[i] <= '~') || piece[i] == '\n' || piece[i] == '\t';

			putchar(is_plain ? piece[i] : '?');
		}
	}
	close(fd);
	return length == 0 && fflush(stdout) == 0 ? EXIT_OK : fail("", "%s", strerror(errno));
}

/* --- release --- */

/* The copies of one message that are to be released. */
struct release {
	const struct selected_message *message;
	enum quarantine_area area;
	struct quarantine_envelope envelope; /* owned */
};

/* Reads the envelope. A released copy is used only if its ID was typed and no selected recipient still waits.
 */
static enum exit_status read_release(
        const struct cli *cli, const struct quarantine_filter *filter, struct release *release)
{
	const char *id = release->message->id;
	bool is_read = quarantine_read_envelope(&cli->paths, AREA_HELD, id, &release->envelope);

	release->area = AREA_HELD;
	if (is_read && cli->argc > 0 && !quarantine_filter_selects(filter, release->envelope)) {
		free(release->envelope.records);
		release->area = AREA_RELEASED;
		is_read = quarantine_read_envelope(&cli->paths, AREA_RELEASED, id, &release->envelope);
	}
	if (!is_read)
		return fail_quarantine(cli, errno);
	if (!quarantine_filter_selects(filter, release->envelope)) {
		if (filter->to[0] != '\0')
			return fail_as(
			        ERROR_NOT_FOUND, "", _("there is no copy of %s for %s"), id, filter->to);
		/* It is damaged, or has just been removed. */
		return fail_as(ERROR_NOT_FOUND, "", _("no quarantined message matches %s"), id);
	}
	int fd = quarantine_open_message(&cli->paths, release->area, id);

	if (fd < 0)
		return fail_to_open(cli, id);
	close(fd);
	return EXIT_OK;
}

/* Runs the ingress to submit the selected copies. */
static bool submit(const struct cli *cli, const struct quarantine_filter *filter,
        const struct release *release, struct process_result *result)
{
	const struct selected_message *message = release->message;
	const struct quarantine_envelope envelope = release->envelope;
	const char *const argv[] = {"meshd-ingress", "--net", cli->paths.net, "--prefix", cli->paths.prefix,
	        release->area == AREA_HELD ? "--release" : "--resend", message->id,
	        message->has_other_recipients ? "-" : NULL, NULL};
	struct process_options options = {.argv = argv, .environment = (const char *[]){NULL}};
	struct buffer recipients = {.max = SIZE_MAX}; /* as input, since any user can read arguments */

	for (unsigned i = 0; i < envelope.count; i++) {
		if (quarantine_filter_matches(filter, &envelope.records[i]))
			buffer_printf(&recipients, "%s\n", envelope.records[i].recipient);
	}
	options.input = buffer_bytes(&recipients);
	bool is_released = process_run(&options, result);

	buffer_fini(&recipients);
	return is_released;
}

static enum exit_status fail_release(const struct cli *cli, const struct release *release, const char *reason)
{
	const char *id = release->message->id;
	struct quarantine_envelope left;

	if (release->area == AREA_RELEASED)
		return fail("", _("cannot send %s again: %s"), id, reason);
	if (quarantine_read_envelope(&cli->paths, AREA_HELD, id, &left) &&
	        left.count < release->envelope.count)
		print(_("The mail server accepted %s for some of its recipients.\n"), id);
	free(left.records);
	return fail(_("To save it to a file, run:\n"
	              "  meshctl quarantine show ID >message.eml"),
	        _("%s is still in quarantine: %s"), id, reason);
}

/* Releases one message and prints the result. Sets `*is_server_down` if the server did not respond. */
static enum exit_status run_release(const struct cli *cli, const struct quarantine_filter *filter,
        const struct release *release, bool *is_server_down)
{
	const char *id = release->message->id;
	struct process_result result;
	bool is_released = submit(cli, filter, release, &result);
	bool is_attached = strstr(result.output, "attached\n") != NULL;

	*is_server_down = strstr(result.output, "no-reply\n") != NULL;
	free(result.output);
	if (!is_released)
		return fail_release(cli, release, result.message);
	if (is_attached)
		print(_("The mail server rejected %s again but accepted it as an attachment.\n"), id);
	else if (release->area == AREA_RELEASED)
		print(_("%s was already released. The mail server accepted another copy.\n"), id);
	else
		print(_("The mail server accepted %s.\n"), id);
	return EXIT_OK;
}

static enum exit_status release_each(
        const struct cli *cli, const struct quarantine_filter *filter, struct selection selection)
{
	unsigned released = 0;
	bool is_server_down = false;

	/* Otherwise each attempt would deliver the mail again and leave it in quarantine. */
	if (!quarantine_is_writable(&cli->paths))
		return fail_quarantine(cli, errno);
	for (unsigned i = 0; i < selection.count && !is_server_down; i++) {
		struct release release = {.message = &selection.messages[i]};

		released += read_release(cli, filter, &release) == EXIT_OK &&
		            run_release(cli, filter, &release, &is_server_down) == EXIT_OK;
		free(release.envelope.records);
	}
	if (selection.count > 1)
		print(_("Messages released: %u of %u.\n"), released, selection.count);
	if (released > 0)
		print("%s", _("Copies are kept for seven days. If a message does not arrive, send it again:\n"
		              "  meshctl quarantine release ID\n"));
	return released == selection.count ? EXIT_OK : EXIT_FAILED;
}

/* --- delete --- */

/* Deletes the copies in `area` that `filter` selects, and keeps the message for the other recipients. */
static bool delete_copies(const struct cli *cli, const struct quarantine_filter *filter,
        enum quarantine_area area, const char *id)
{
	struct quarantine_envelope envelope, kept = {};

	if (!quarantine_read_envelope(&cli->paths, area, id, &envelope))
		return false;
	for (unsigned i = 0; i < envelope.count; i++) {
		if (!quarantine_filter_matches(filter, &envelope.records[i]))
			*(struct message_record *)array_add(
			        &kept.records, &kept.count, sizeof *kept.records) = envelope.records[i];
	}
	bool is_selected = kept.count < envelope.count || !filter->has_criteria;
	bool is_done = !is_selected || quarantine_update(&cli->paths, area, id, kept);

	/* For a released copy, the log goes on showing the release. */
	for (unsigned i = 0; i < envelope.count && is_done && area == AREA_HELD; i++) {
		if (quarantine_filter_matches(filter, &envelope.records[i]))
			message_log_removal(&cli->paths, &envelope.records[i], MESSAGE_DELETED);
	}
	free(kept.records);
	free(envelope.records);
	return is_done;
}

static bool confirm_deletion(const struct cli *cli, struct selection selection)
{
	unsigned held = selection.count - selection.released_count, released = selection.released_count;

	if (cli_option(cli, "--yes") != NULL)
		return true;
	if (held > 0)
		print(ngettext("%u quarantined message is selected.\n",
		              "%u quarantined messages are selected.\n", held),
		        held);
	if (released > 0)
		print(ngettext("%u released message is selected. If it did not arrive, this is the only "
		               "copy.\n",
		              "%u released messages are selected. If any did not arrive, these are the only "
		              "copies.\n",
		              released),
		        released);
	return cli_confirm(cli, _("Delete the selected mail permanently, without notifying anyone?"));
}

static enum exit_status delete_each(
        const struct cli *cli, const struct quarantine_filter *filter, struct selection selection)
{
	if (filter->is_given && !confirm_deletion(cli, selection))
		return EXIT_FAILED;
	for (unsigned i = 0; i < selection.count; i++) {
		const struct selected_message *message = &selection.messages[i];

		if (!delete_copies(cli, filter, AREA_HELD, message->id) ||
		        !delete_copies(cli, filter, AREA_RELEASED, message->id))
			return fail_quarantine(cli, errno);
		if (!filter->is_given)
			print(_("Deleted %s.\n"), message->id);
	}
	if (filter->is_given)
		print(ngettext("Deleted %u message.\n", "Deleted %u messages.\n", selection.count),
		        selection.count);
	return EXIT_OK;
}

/* --- The commands --- */

typedef enum exit_status action_fn(
        const struct cli *cli, const struct quarantine_filter *filter, struct selection selection);

/* Returns true for `release ID --to ADDRESS`, which picks among the recipients of a message. */
static bool picks_recipient(const struct cli *cli, enum released_scope scope)
{
	static const char *const others[] = {"--from", "--since", "--older-than", "--all"};

	for (size_t i = 0; i < ARRAY_COUNT(others); i++) {
		if (cli_option(cli, others[i]) != nullptr)
			return false;
	}
	return scope == RELEASED_BY_ID && cli->argc > 0;
}

/* Applies `action` to the messages that the command line selects. Does nothing unless every ID is found. */
static enum exit_status act_on_selection(const struct cli *cli, enum released_scope scope, action_fn *action)
{
	struct quarantine_filter filter;
	struct selection selection;

	if (!quarantine_filter_read(cli, &filter))
		return EXIT_USAGE;
	if (filter.is_given == (cli->argc > 0) && !picks_recipient(cli, scope))
		return fail_as(ERROR_USAGE, "", "%s",
		        _("select messages either by ID or with --to, --from, --since, --older-than or "
		          "--all"));
	if (become_ingress_user(cli) != EXIT_OK)
		return EXIT_FAILED;
	enum exit_status status = quarantine_select(cli, &filter, scope, &selection);

	if (status == EXIT_OK && selection.count == 0)
		print_none_selected(&filter, cli);
	else if (status == EXIT_OK)
		status = action(cli, &filter, selection);
	free(selection.messages);
	return status;
}

static enum exit_status show_selected(
        const struct cli *cli, const struct quarantine_filter *filter, struct selection selection)
{
	(void)filter;
	return show(cli, selection.messages[0].id);
}

enum exit_status command_quarantine_list(struct cli *cli)
{
	struct quarantine_filter filter;

	if (!quarantine_filter_read(cli, &filter))
		return EXIT_USAGE;
	if (become_ingress_user(cli) != EXIT_OK)
		return EXIT_FAILED;
	return cli->is_json ? list_as_json(cli, &filter) : list(cli, &filter);
}

enum exit_status command_quarantine_show(struct cli *cli)
{
	return act_on_selection(cli, RELEASED_NONE, show_selected);
}

enum exit_status command_quarantine_release(struct cli *cli)
{
	return act_on_selection(cli, RELEASED_BY_ID, release_each);
}

enum exit_status command_quarantine_delete(struct cli *cli)
{
	return act_on_selection(cli, RELEASED_ALL, delete_each);
}
