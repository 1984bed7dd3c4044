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

unsigned count_quarantined(const struct cli *cli)
{
	struct quarantine_ids ids = {.count = 0};
	struct stat directory;
	uid_t user = geteuid();

	/* The caller still needs root, so this gives it up only to read the names in one directory. */
	if (lstat(cli->paths.ingress, &directory) != 0 || seteuid(directory.st_uid) != 0)
		return 0;
	quarantine_read_ids(&cli->paths, &ids);
	INVARIANT(seteuid(user) == 0);
	free(ids.list);
	return ids.count;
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
	json_t *entries = json_array();
	bool is_read = quarantine_list(
	        &cli->paths, append_entry, &(struct listing){&cli->paths, filter, 0, entries});
	enum exit_status status = is_read ? EXIT_OK : fail_file(cli->paths.ingress);

	if (is_read)
		print_json(entries);
	else
		json_decref(entries);
	return status;
}

static void print_none_selected(const struct quarantine_filter *filter, const struct cli *cli)
{
	bool has_others = filter->has_criteria && count_quarantined(cli) > 0;

	print("%s", has_others ? _("No quarantined message matches.\n") : _("The quarantine is empty.\n"));
}

static enum exit_status list(const struct cli *cli, const struct quarantine_filter *filter)
{
	struct listing listing = {.paths = &cli->paths, .filter = filter};

	if (!quarantine_list(&cli->paths, print_entry, &listing))
		return fail_file(cli->paths.ingress);
	if (listing.count == 0)
		print_none_selected(filter, cli);
	else
		print("%s", _("To read a message, run this (the last few characters of the ID are enough):\n"
		              "  meshctl quarantine show ID\n"));
	return EXIT_OK;
}

/* --- show --- */

static enum exit_status fail_to_open(const struct cli *cli, const char *id)
{
	if (errno != ENOENT)
		return fail_file(cli->paths.ingress);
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
	int fd = quarantine_open_message(&cli->paths, id);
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

static unsigned count_recipients(const struct cli *cli, const char *id)
{
	struct quarantine_envelope envelope = quarantine_read_envelope(&cli->paths, id);

	free(envelope.records);
	return envelope.count;
}

/* Runs the ingress to submit the selected copies of `message`, whose recipients are in `envelope`. */
static bool submit(const struct cli *cli, const struct quarantine_filter *filter,
        const struct selected_message *message, struct quarantine_envelope envelope,
        struct process_result *result)
{
	const char *const argv[] = {"meshd-ingress", "--net", cli->paths.net, "--prefix", cli->paths.prefix,
	        "--release", message->id, message->has_other_recipients ? "-" : NULL, NULL};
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

/* Releases one message and prints the result. Sets `*is_server_down` if the server did not respond. */
static enum exit_status release(const struct cli *cli, const struct quarantine_filter *filter,
        const struct selected_message *message, bool *is_server_down)
{
	const char *id = message->id;
	struct quarantine_envelope envelope = quarantine_read_envelope(&cli->paths, id);
	struct process_result result;

	if (!quarantine_filter_selects(filter, envelope)) { /* it is damaged, or has just been removed */
		free(envelope.records);
		return fail_as(ERROR_NOT_FOUND, "", _("no quarantined message matches %s"), id);
	}
	int fd = quarantine_open_message(&cli->paths, id);

	if (fd < 0) {
		free(envelope.records);
		return fail_to_open(cli, id);
	}
	close(fd);
	bool is_released = submit(cli, filter, message, envelope, &result);
	bool is_attached = strstr(result.output, "attached\n") != NULL;

	*is_server_down = strstr(result.output, "no-reply\n") != NULL;
	free(result.output);
	free(envelope.records);
	if (!is_released && count_recipients(cli, id) < envelope.count)
		print(_("The mail server accepted %s for some of its recipients.\n"), id);
	if (!is_released)
		return fail(_("To save it to a file, run:\n"
		              "  meshctl quarantine show ID >message.eml"),
		        _("%s is still in quarantine: %s"), id, result.message);
	if (is_attached)
		print(_("The mail server rejected %s again but accepted it as an attachment.\n"), id);
	else
		print(_("The mail server accepted %s.\n"), id);
	return EXIT_OK;
}

static enum exit_status release_each(
        const struct cli *cli, const struct quarantine_filter *filter, struct selection selection)
{
	unsigned released = 0;
	bool is_server_down = false;

	for (unsigned i = 0; i < selection.count && !is_server_down; i++)
		released += release(cli, filter, &selection.messages[i], &is_server_down) == EXIT_OK;
	if (selection.count > 1)
		print(_("Messages released: %u of %u.\n"), released, selection.count);
	return released == selection.count ? EXIT_OK : EXIT_FAILED;
}

/* --- delete --- */

/* Deletes the copies of a message that `filter` selects, and keeps it for the other recipients. */
static bool delete_copies(
        const struct cli *cli, const struct quarantine_filter *filter, const struct selected_message *message)
{
	struct quarantine_envelope envelope = quarantine_read_envelope(&cli->paths, message->id);
	struct quarantine_envelope kept = {.count = 0};
	bool is_deleted = false;

	for (unsigned i = 0; i < envelope.count; i++) {
		if (!quarantine_filter_matches(filter, &envelope.records[i]))
			*(struct message_record *)array_add(
			        &kept.records, &kept.count, sizeof *kept.records) = envelope.records[i];
	}
	if (kept.count > 0)
		is_deleted = quarantine_write_envelope(&cli->paths, kept);
	else if (envelope.count > 0 || !message->has_other_recipients)
		is_deleted = quarantine_delete(&cli->paths, message->id);
	for (unsigned i = 0; i < envelope.count && is_deleted; i++) {
		if (quarantine_filter_matches(filter, &envelope.records[i]))
			message_log_removal(&cli->paths, &envelope.records[i], MESSAGE_DELETED);
	}
	free(kept.records);
	free(envelope.records);
	return is_deleted;
}

static bool confirm_deletion(const struct cli *cli, unsigned count)
{
	if (cli_option(cli, "--yes") != NULL)
		return true;
	print(ngettext("%u quarantined message is selected.\n", "%u quarantined messages are selected.\n",
	              count),
	        count);
	return cli_confirm(cli, _("Delete the selected mail permanently, without notifying anyone?"));
}

static enum exit_status delete_each(
        const struct cli *cli, const struct quarantine_filter *filter, struct selection selection)
{
	if (filter->is_given && !confirm_deletion(cli, selection.count))
		return EXIT_FAILED;
	for (unsigned i = 0; i < selection.count; i++) {
		const struct selected_message *message = &selection.messages[i];

		if (!delete_copies(cli, filter, message))
			return fail_file(cli->paths.ingress);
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

/* Applies `action` to the messages that the command line selects. Does nothing unless every ID is found. */
static enum exit_status act_on_selection(const struct cli *cli, action_fn *action)
{
	struct quarantine_filter filter;
	struct selection selection;

	if (!quarantine_filter_read(cli, &filter))
		return EXIT_USAGE;
	if (filter.is_given == (cli->argc > 0))
		return fail_as(ERROR_USAGE, "", "%s",
		        _("select messages either by ID or with --to, --from, --since, --older-than or "
		          "--all"));
	if (become_ingress_user(cli) != EXIT_OK)
		return EXIT_FAILED;
	enum exit_status status = quarantine_select(cli, &filter, &selection);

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
	return act_on_selection(cli, show_selected);
}

enum exit_status command_quarantine_release(struct cli *cli)
{
	return act_on_selection(cli, release_each);
}

enum exit_status command_quarantine_delete(struct cli *cli)
{
	return act_on_selection(cli, delete_each);
}
