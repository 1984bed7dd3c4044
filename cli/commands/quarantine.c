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

#include "cli/common/cli.h"
#include "cli/render/age.h"
#include "cli/render/render.h"
#include "proto/util/alloc.h"
#include "proto/util/buffer.h"
#include "store/os/file.h"
#include "store/os/process.h"
#include "store/state/quarantine.h"

enum { PIECE_SIZE = 4096, ID_PART_MIN = 4 };

enum exit_status become_ingress_user(const struct cli *cli)
{
	struct stat directory;

	if (lstat(cli->paths.ingress, &directory) != 0)
		return errno == ENOENT ? fail("meshctl doctor", "%s", _("the ingress has not run yet"))
		                       : fail_file(cli->paths.ingress);
	if (geteuid() == directory.st_uid)
		return EXIT_OK;
	if (setgroups(0, NULL) != 0 || setgid(directory.st_gid) != 0 || setuid(directory.st_uid) != 0)
		return fail_as(ERROR_NO_PERMISSION, _("Run this command as root."), "%s",
		        _("only root may read the quarantine and the message log"));
	return EXIT_OK;
}

/* --- list --- */

struct listing {
	const struct paths *paths;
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
	json_t *entry = record_to_json_value(&message_record_schema, record);
	json_t *recipients = json_array();
	char subject[SUBJECT_SIZE];

	for (unsigned i = 0; i < envelope.count; i++)
		json_array_append_new(recipients, json_string(envelope.records[i].recipient));
	json_object_set_new(entry, "recipients", recipients);
	quarantine_read_subject(listing->paths, record->id, subject);
	json_object_set_new(entry, "subject", json_string(subject));
	json_object_set_new(entry, "has_content", json_boolean(has_content));
	json_array_append_new(listing->entries, entry);
}

static enum exit_status list_as_json(const struct cli *cli)
{
	json_t *entries = json_array();
	bool is_read = quarantine_list(&cli->paths, append_entry, &(struct listing){&cli->paths, 0, entries});
	enum exit_status status = is_read ? EXIT_OK : fail_file(cli->paths.ingress);

	if (is_read)
		print_json(entries);
	else
		json_decref(entries);
	return status;
}

static enum exit_status list(const struct cli *cli)
{
	struct listing listing = {.paths = &cli->paths};

	if (!quarantine_list(&cli->paths, print_entry, &listing))
		return fail_file(cli->paths.ingress);
	print("%s",
	        listing.count == 0
	                ? _("The quarantine is empty.\n")
	                : _("To read a message, run this (the last few characters of the ID are enough):\n"
	                    "  meshctl quarantine show ID\n"));
	return EXIT_OK;
}

/* --- One message --- */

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

static unsigned count_recipients(const struct cli *cli, const char *id)
{
	struct quarantine_envelope envelope = quarantine_read_envelope(&cli->paths, id);

	free(envelope.records);
	return envelope.count;
}

static enum exit_status release(const struct cli *cli, const char *id)
{
	const char *const argv[] = {"meshd-ingress", "--net", cli->paths.net, "--prefix", cli->paths.prefix,
	        "--release", id, NULL};
	int fd = quarantine_open_message(&cli->paths, id);
	struct process_result result;
	unsigned recipients;
	bool is_released, is_attached;

	if (fd < 0)
		return fail_to_open(cli, id);
	close(fd);
	recipients = count_recipients(cli, id);
	is_released = process_run(&(struct process_options){.argv = argv}, &result);
	is_attached = strstr(result.output, "attached\n") != NULL;
	free(result.output);
	if (!is_released && count_recipients(cli, id) < recipients)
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

static enum exit_status discard(const struct cli *cli, const char *id)
{
	if (!quarantine_delete(&cli->paths, id, EVICT_ALL))
		return fail_file(cli->paths.ingress);
	print(_("Deleted %s.\n"), id);
	return EXIT_OK;
}

typedef enum exit_status action_fn(const struct cli *cli, const char *id);

/* The search for the message whose ID contains `part`. */
struct search {
	const char *part;
	unsigned match_count;
	char id[QUARANTINE_ID_SIZE]; /* full ID of the last matching message */
};

static void match_entry(void *context, struct quarantine_envelope envelope, bool has_content)
{
	const struct message_record *record = &envelope.records[0];
	struct search *search = context;

	(void)has_content;
	if (strstr(record->id, search->part) != NULL) {
		search->match_count++;
		memcpy(search->id, record->id, sizeof search->id);
	}
}

/* Finds the single message that matches `search->part`, or prints an error. */
static enum exit_status find_message(const struct cli *cli, struct search *search)
{
	if (strlen(search->part) < ID_PART_MIN)
		return fail_as(ERROR_INVALID_VALUE, "meshctl quarantine list",
		        _("\"%s\" is too short: use at least 4 characters of the ID"), search->part);
	if (!quarantine_list(&cli->paths, match_entry, search) && errno != ENOENT)
		return fail_file(cli->paths.ingress);
	if (search->match_count == 0)
		return fail_as(ERROR_NOT_FOUND, "meshctl quarantine list",
		        _("no quarantined message matches %s"), search->part);
	if (search->match_count > 1)
		return fail_as(ERROR_INVALID_VALUE, "meshctl quarantine list",
		        _("several messages match %s: use more of the ID"), search->part);
	return EXIT_OK;
}

/* Applies `action` to each message named on the command line. Does nothing unless all are found. */
static enum exit_status act_on_each(const struct cli *cli, action_fn *action)
{
	enum exit_status status = become_ingress_user(cli);
	struct search *searches = allocate(cli->argc, sizeof *searches);
	bool are_found;

	for (unsigned i = 0; i < cli->argc && status == EXIT_OK; i++) {
		searches[i].part = cli->argv[i];
		status = find_message(cli, &searches[i]);
	}
	are_found = status == EXIT_OK;
	for (unsigned i = 0; i < cli->argc && are_found; i++) {
		if (action(cli, searches[i].id) != EXIT_OK)
			status = EXIT_FAILED;
	}
	free(searches);
	return status;
}

enum exit_status command_quarantine_list(struct cli *cli)
{
	if (become_ingress_user(cli) != EXIT_OK)
		return EXIT_FAILED;
	return cli->is_json ? list_as_json(cli) : list(cli);
}

enum exit_status command_quarantine_show(struct cli *cli)
{
	return act_on_each(cli, show);
}

enum exit_status command_quarantine_release(struct cli *cli)
{
	return act_on_each(cli, release);
}

enum exit_status command_quarantine_delete(struct cli *cli)
{
	return act_on_each(cli, discard);
}
