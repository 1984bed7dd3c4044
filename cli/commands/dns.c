/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * `meshctl dns`. The operator runs it right before and after editing DNS, so it waits for fresh lookups.
 */
#include "cli/commands/dns.h"

#include <time.h>

#include "cli/commands/query.h"
#include "cli/render/dns.h"
#include "proto/util/alloc.h"

enum {
	POLL_MS = 400,
	LOOKUP_POLLS_MAX = 120000 / POLL_MS, /* two jobs of 60 s, since one may be running already */
	TEST_POLLS_MAX = 45000 / POLL_MS,    /* long enough for the probe of a relay to time out */
};

/* The arguments of meshd's `dns` query: "dane" or "", then the names of exits. */
struct request {
	char *arguments[1 + EXITS_MAX];
	unsigned count;
};

/* Returns true if a change is held back only until the first tests finish. */
static bool awaits_tests(const json_t *view)
{
	return find_by_field(json_object_get(view, "dns_records"), "note", "testing") != NULL;
}

/* Starts the lookups and waits for them. Same return convention as query_fetch(). */
static enum exit_status fetch_records(const struct cli *cli, const struct request *request, json_t **view)
{
	enum exit_status status = query_fetch(cli, "check", 0, NULL, view);

	for (unsigned polls = 0; status == EXIT_OK; polls++) {
		json_decref(*view);
		if (polls == LOOKUP_POLLS_MAX)
			return fail("meshctl doctor", "%s", _("timed out waiting for DNS lookups"));
		nanosleep(&(struct timespec){.tv_nsec = POLL_MS * 1000000L}, NULL);
		status = query_fetch(cli, "dns", request->count, request->arguments, view);
		if (status == EXIT_OK && !field_flag(*view, "is_pending") &&
		        (polls >= TEST_POLLS_MAX || !awaits_tests(*view)))
			break;
	}
	return status;
}

static enum exit_status show(const struct cli *cli, const struct request *request, render_fn *render)
{
	json_t *view;
	enum exit_status status = fetch_records(cli, request, &view);

	if (status != EXIT_OK)
		return status;
	if (request->arguments[0][0] != '\0' &&
	        find_by_field(json_object_get(view, "dns_records"), "type", "TLSA") == NULL && !cli->is_json)
		print_wrapped(stderr, 0,
		        _("There are no TLSA records to add. They need a relay and a domain with valid "
		          "DNSSEC, and a pool publishes its own."));
	json_object_del(view, "is_pending");
	annotate_dns(view);
	return query_print(cli, render, view);
}

enum exit_status dns_print_table(const struct cli *cli)
{
	return show(cli, &(struct request){{unconst("")}, 1}, render_dns);
}

enum exit_status command_dns(struct cli *cli)
{
	struct request request = {{unconst(cli_option(cli, "--dane") != NULL ? "dane" : "")}, 1};
	bool is_good = true;

	if (cli->argc > 0) {
		struct config config;

		is_good = load_config(cli, &config);
		for (unsigned i = 0; is_good && i < cli->argc; i++) {
			is_good = read_friend(&config, cli->argv[i]) != NULL;
			request.arguments[request.count++] = cli->argv[i];
		}
		config_fini(&config);
	}
	return is_good ? show(cli, &request, cli_option(cli, "--zone") != NULL ? render_dns_zone : render_dns)
	               : EXIT_FAILED;
}
