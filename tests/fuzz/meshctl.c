/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The linker puts the __wrap_ functions in place of the real ones; see meson.build.
 */
#include "tests/fuzz/meshctl.h"

#include <errno.h>
#include <microhttpd.h>
#include <netinet/in.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <time.h>
#include <unistd.h>

#include "cli/commands/query.h"
#include "cli/commands/trace_relay_log.h"
#include "cli/host/control_client.h"
#include "cli/render/render.h"
#include "cli/render/text.h"
#include "store/codec/lines.h"
#include "store/state/message_log.h"
#include "tests/fuzz/fuzz.h"
#include "tests/fuzz/local_files.h"

/* The member lookup used by `block` and `friend add`. */
static enum exit_status find_member(struct cli *cli)
{
	json_decref(client_require_member(cli, cli->argv[0]));
	return EXIT_OK;
}

/* The read-only commands. */
static const struct query {
	const char *name;
	enum exit_status (*run)(struct cli *cli);
	const char *argument; /* NULL: none */
} queries[] = {
        {"status", command_status, NULL},
        {"check", command_check, NULL},
        {"why", command_why, "luz.test"},
        {"members", command_members, NULL},
        {"find", find_member, "ana"},
        {"route", command_route_list, NULL},
        {"queue", command_queue_list, NULL},
        {"trace", command_trace, "luz.test"},
        {"log", command_log, NULL},
        {"dnssec", command_dnssec, NULL},
        {"metrics", command_metrics, NULL},
        {"quarantine-notice", command_quarantine_notice, NULL},
        {"alert", command_alert, "resolved"},
        {"member", command_members, "ana"},
        {"domain", command_domain_list_all, NULL},
        {"zone", command_zone, NULL},
};

static struct bytes responses; /* meshd's remaining responses */
static int meshd_fd = -1;      /* meshd's end of the last connection */
static struct bytes http_request;
static struct buffer http_response;

/* --- meshd --- */

/* Returns a socket that yields `data` and then EOF. Stores the other end in `*peer_fd`. */
static int open_connection(struct bytes data, int *peer_fd)
{
	int ends[2];

	INVARIANT(socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0, ends) == 0);
	INVARIANT(data.length == 0 || write(ends[1], data.data, data.length) > 0);
	shutdown(ends[1], SHUT_WR);
	*peer_fd = ends[1];
	return ends[0];
}

int __wrap_connect(int fd, const struct sockaddr *address, socklen_t length);
typeof(nanosleep) __wrap_nanosleep;

int __wrap_connect(int fd, const struct sockaddr *address, socklen_t length)
{
	(void)length;
	if (address->sa_family != AF_UNIX || responses.length == 0) {
		errno = ECONNREFUSED;
		return -1;
	}
	struct buffer response = local_take_json(&responses);

	if (meshd_fd >= 0)
		close(meshd_fd);
	int connection = open_connection(buffer_bytes(&response), &meshd_fd);

	INVARIANT(dup2(connection, fd) == fd);
	close(connection);
	buffer_fini(&response);
	return 0;
}

int __wrap_nanosleep(const struct timespec *duration, struct timespec *remaining)
{
	(void)duration, (void)remaining;
	return 0;
}

/* --- Commands --- */

/* JSON need not escape DEL (RFC 8259 7), and terminals ignore it. */
static bool has_control_character(const char *text, bool is_json)
{
	for (const uint8_t *at = (const uint8_t *)text; *at != '\0'; at++) {
		bool is_c0 = (*at < ' ' && *at != '\n' && *at != '\t') || (*at == 0x7f && !is_json);

		if (is_c0 || (at[0] == 0xc2 && at[1] >= 0x80 && at[1] < 0xa0))
			return true;
	}
	return false;
}

/* Returns what follows the labels at `at`: NAME="VALUE", separated by commas and closed by a brace. */
static const char *skip_labels(const char *at)
{
	do {
		at += 1 + strspn(at + 1, "abcdefghijklmnopqrstuvwxyz_");
		INVARIANT(strncmp(at, "=\"", 2) == 0);
		for (at += 2; *at != '"'; at += *at == '\\' ? 2 : 1)
			INVARIANT(*at != '\0' && *at != '\n' &&
			          (*at != '\\' || strchr("\\\"n", at[1]) != NULL));
	} while (*++at == ',');
	INVARIANT(*at == '}');
	return at + 1;
}

static void check_metrics(const char *text)
{
	for (const char *at = text; *at != '\0'; at = strchr(at, '\n') + 1) {
		if (*at == '#')
			continue;
		at += strspn(at, "abcdefghijklmnopqrstuvwxyz0123456789_");
		INVARIANT(*at == '{');
		at = skip_labels(at);
		INVARIANT(at[0] == ' ' && at[1 + strspn(at + 1, "0123456789.e+-")] == '\n');
	}
}

static void run(const struct query *query, bool is_json)
{
	char *argv[] = {unconst(query->argument), NULL};
	struct cli cli = {.paths = *local_paths(),
	        .is_json = is_json,
	        .is_explained = is_json,
	        .command = query->name,
	        .argc = query->argument != NULL,
	        .argv = argv};

	output_init(is_json, is_json);
	fuzz_capture_begin();
	enum exit_status status = query->run(&cli);
	char *output = fuzz_capture_end();

	INVARIANT(!has_control_character(output, is_json));
	if (status == EXIT_OK && !is_json && query->run == command_metrics)
		check_metrics(output);
	free(output);
}

void fuzz_meshctl(struct bytes input)
{
	struct bytes words = fuzz_take_line(&input);
	struct line line;

	line_split((const char *)words.data, (const char *)words.data + words.length, &line);
	responses = input;
	for (size_t i = 0; i < ARRAY_COUNT(queries) && line.count > 0; i++) {
		if (field_is(line.fields[0], queries[i].name))
			run(&queries[i], line.count > 1);
	}
}

void fuzz_message_records(struct bytes input)
{
	const char *directory = local_paths()->ingress;
	struct buffer record = local_take_json(&input), log = {.max = SIZE_MAX};

	for (unsigned i = 0; i < 2; i++) { /* `trace` joins the attempts of a message */
		buffer_append(&log, record.data, record.length);
		buffer_append_texts(&log, "\n");
	}
	local_files_write(directory, "quarantine/envelopes/20270115-080000-00000000", buffer_bytes(&record));
	local_files_write(directory, MESSAGE_LOG_FILE, buffer_bytes(&log));
	for (unsigned is_json = 0; is_json <= 1; is_json++) {
		responses = text_bytes("{\"result\": {}}");
		run(&(struct query){"quarantine", command_quarantine_list, NULL}, is_json);
		run(&(struct query){"trace", command_trace, "luz.test"}, is_json);
	}
	local_files_remove();
	buffer_fini(&record);
	buffer_fini(&log);
}

/* --- The relay's log --- */

/* Returns the view with the entries in `log`, which this frees. */
static json_t *search_relay_log(struct buffer log)
{
	json_t *view = json_object();

	buffer_append(&log, "\n", 1); /* fmemopen() may refuse an empty buffer */
	FILE *file = fmemopen(log.data, log.length, "r");

	INVARIANT(file != nullptr);
	trace_relay_log_read(file, &(struct trace_query){.search.kind = SEARCH_FRAGMENT}, view);
	fclose(file);
	buffer_fini(&log);
	return view;
}

/* A line of Postfix's log, with other people's text between `before` and `after`. */
struct log_field {
	const char *program, *before, *after;
	const char *removed; /* characters that cannot occur in the text, and which become "?" */
	const char *state;   /* of the line's only entry, or NULL if it has none */
	const char *sender;  /* NULL if the text is part of it */
};

#define CLIENT "NOQUEUE: reject: RCPT from unknown[192.0.2.9]: "
#define DELAYS "delay=0.1, delays=0.1/0/0/0, "
#define AT_MX "A1: to=<c@d>, relay=mx[192.0.2.1]:25, " DELAYS

static const struct log_field log_fields[] = {
        {"smtpd", CLIENT "450 4.1.1 <", ">: Later; from=<a@b> to=<c@d> proto=ESMTP helo=<e>", "",
                "not_accepted", "a@b"},
        {"smtpd", CLIENT "550 5.1.1 No; from=<\"", "\"@b> to=<c@d> proto=ESMTP helo=<e>", "\"\\", "rejected",
                nullptr},
        {"smtpd", CLIENT "550 5.1.1 No; from=<a@b> to=<\"", "\"@d> proto=ESMTP helo=<e>", "\"\\", "rejected",
                "a@b"},
        {"smtpd", CLIENT "550 5.1.1 No; from=<a@b> to=<c@d> proto=ESMTP helo=<", ">", " <>()\\\";@",
                "rejected", "a@b"},
        {"smtpd", "warning: Illegal address syntax from unknown[192.0.2.9] in RCPT command: ", "", "",
                nullptr, nullptr},
        {"cleanup", "A1: message-id=", "", "", nullptr, nullptr},
        {"qmgr", "A1: from=<", ">, size=9, nrcpt=1 (queue active)", "", nullptr, nullptr},
        {"smtp", "A1: to=<\"", "\"@d>, relay=none, " DELAYS "dsn=4.4.1, status=deferred (no route)", "\"\\",
                "deferred", ""},
        {"smtp", "A1: to=<c@d>, orig_to=<c@d(", ")>, relay=none, " DELAYS "dsn=5.4.4, status=bounced (no)",
                "@", "bounced", ""},
        {"smtp", "A1: to=<c@d>, orig_to=<@", ":c@d>, relay=none, " DELAYS "dsn=5.4.4, status=bounced (no)",
                ":", "bounced", ""},
        {"smtp", AT_MX "dsn=2.0.0, status=sent (250 ", ")", "", "sent", ""},
        {"smtp", AT_MX "dsn=5.0.0, status=bounced (550 ", ")", "", "bounced", ""},
};

/* Text inside a field never changes the outcome. If it makes Postfix cut the line, the entry may be lost. */
static void check_field(const struct log_field *field, const char *text)
{
	char inserted[2001], event[2001]; /* Postfix's limit */
	struct buffer log = {.max = SIZE_MAX};

	snprintf(inserted, sizeof inserted, "%s", text);
	for (char *at = inserted; (at = strpbrk(at, field->removed)) != nullptr;)
		*at = '?';
	bool is_cut = snprintf(event, sizeof event, "%s%s%s", field->before, inserted, field->after) >=
	              (int)sizeof event - 1;

	buffer_append_texts(&log, "Jan 05 14:00:00 vps meshd-relay/", field->program, "[1]: ", event);
	json_t *view = search_relay_log(log);
	const json_t *entries = json_object_get(view, "relay_log"), *entry = json_array_get(entries, 0);

	if (field->state == nullptr)
		INVARIANT(entry == nullptr);
	else if (!is_cut || entry != nullptr)
		INVARIANT(field_equals(entry, "state", field->state) &&
		          (field->sender == nullptr || field_equals(entry, "sender", field->sender)));
	json_decref(view);
}

void fuzz_relay_log(struct bytes input)
{
	char *text = fuzz_string(fuzz_take_line(&input));
	struct buffer log = {.max = SIZE_MAX};

	for (size_t i = 0; i < ARRAY_COUNT(log_fields); i++)
		check_field(&log_fields[i], text);
	free(text);

	buffer_append(&log, input.data, input.length);
	json_t *view = search_relay_log(log);

	output_init(false, false);
	fuzz_capture_begin();
	query_print(&(struct cli){.is_json = false}, render_trace, view);
	char *output = fuzz_capture_end();

	INVARIANT(!has_control_character(output, false) && strstr(output, "\n  Delivered") == NULL);
	free(output);
}

/* --- The browser --- */

typeof(MHD_run_wait) __wrap_MHD_run_wait;

/* Serves one connection with the request, and then stops the server. */
enum MHD_Result __wrap_MHD_run_wait(struct MHD_Daemon *daemon, int32_t timeout_ms)
{
	enum { ROUNDS = 4 };
	const struct sockaddr_in browser = {.sin_family = AF_INET};
	int browser_fd, fd = open_connection(http_request, &browser_fd);
	char chunk[16384];
	ssize_t length;

	(void)timeout_ms;
	INVARIANT(
	        MHD_add_connection(daemon, fd, (const struct sockaddr *)&browser, sizeof browser) == MHD_YES);
	for (unsigned i = 0; i < ROUNDS; i++) {
		MHD_run(daemon);
		while ((length = read(browser_fd, chunk, sizeof chunk)) > 0)
			buffer_append(&http_response, chunk, (size_t)length);
	}
	close(browser_fd);
	return MHD_NO;
}

static bool mentions_loopback(struct bytes request)
{
	char *text = fuzz_string(request);

	for (size_t i = 0; i < request.length; i++) {
		if (text[i] == '\0')
			text[i] = ' ';
	}
	bool is_found = strcasestr(text, "localhost") || strstr(text, "127.0.0.1") || strstr(text, "[::1]");

	free(text);
	return is_found;
}

void fuzz_web(struct bytes input)
{
	http_request = fuzz_take_section(&input);
	http_response = (struct buffer){.max = SIZE_MAX};
	responses = input;
	run(&(struct query){"serve", command_serve, "0"}, false);
	char *response = buffer_take_text(&http_response);

	INVARIANT(strstr(response, "text/html") == NULL || strstr(response, "text/plain") != NULL ||
	          strstr(response, "<script") == NULL);
	INVARIANT(strstr(response, "HTTP/1.1 200") == NULL || mentions_loopback(http_request));
	free(response);
}
