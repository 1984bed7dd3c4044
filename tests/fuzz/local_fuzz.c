/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Fuzzes local input: data from less privileged processes, and untrusted text pasted by the operator.
 */
#include <stdlib.h>

#include "agent/net/zone_rr.h"
#include "cli/common/paste.h"
#include "cli/common/since.h"
#include "proto/util/reason.h"
#include "proto/util/sorted.h"
#include "proto/wire/record.h"
#include "store/codec/job_codec.h"
#include "store/codec/route_lines.h"
#include "store/config/identity.h"
#include "store/config/recipients_file.h"
#include "store/config/vpn_config.h"
#include "store/ipc/current_address.h"
#include "store/ipc/ingress_relays.h"
#include "store/ipc/ingress_status.h"
#include "tests/fuzz/fuzz.h"
#include "tests/fuzz/local_files.h"
#include "tests/fuzz/meshctl.h"

/* --- Workers and drivers --- */

/* Consumes a line containing a job name. Returns false if the name is unknown. */
static bool take_job(struct bytes *input, enum job *type)
{
	char *name = fuzz_string(fuzz_take_line(input));
	bool is_found = job_find(name, type);

	free(name);
	return is_found;
}

/* A decoded request must survive a copy and a round trip through a printable line. */
static void check_request(const struct job_request *request)
{
	const struct schema *schema = job_types[request->type].request.schema;
	struct job_request copy = *request, again = {.type = request->type};

	record_copy(schema, job_request_record(&copy), job_request_record(request));
	char *line = codec_encode_request(&copy);

	INVARIANT(fuzz_is_printable(line, "\n") && codec_decode_request(text_bytes(line), &again));
	INVARIANT(record_equal(schema, job_request_record(request), job_request_record(&again)));
	job_request_fini(&again);
	job_request_fini(&copy);
	free(line);
}

static void check_result(const struct job_result *result)
{
	const struct schema *schema = job_types[result->type].result.schema;
	struct job_result copy = *result, again = {.type = result->type};

	record_copy(schema, job_result_record(&copy), job_result_record(result));
	char *line = codec_encode_result(&copy);

	codec_decode_result(text_bytes(line), &again);
	INVARIANT(fuzz_is_printable(line, "\n") && again.error == JOB_OK && again.rejected == 0);
	INVARIANT(record_equal(schema, job_result_record(result), job_result_record(&again)));
	job_result_fini(&again);
	job_result_fini(&copy);
	free(line);
}

static void fuzz_job_request(struct bytes input)
{
	struct job_request request = {.type = JOBS};

	if (!take_job(&input, &request.type))
		return;
	if (codec_decode_request(input, &request))
		check_request(&request);
	job_request_fini(&request);
}

static void fuzz_job_result(struct bytes input)
{
	struct job_result result = {.type = JOBS};

	if (!take_job(&input, &result.type))
		return;
	codec_decode_result(input, &result);
	INVARIANT(fuzz_is_printable(result.reason.text, ""));
	if (result.error == JOB_OK)
		check_result(&result);
	job_result_fini(&result);
}

static void fuzz_signed_zone(struct bytes input)
{
	ldns_rr_list *records = ldns_rr_list_new();

	if (zone_rr_list_decode(input, records)) {
		struct buffer wire = zone_rr_list_encode(records);

		buffer_fini(&wire);
	}
	ldns_rr_list_deep_free(records);
}

/* --- Files --- */

/* Any stored routes and recipient lists must yield tables, with a transport entry for each accepted domain.
 */
static void fuzz_stored_routes(struct bytes input)
{
	const struct bytes section = fuzz_take_section(&input);
	struct recipient_lists lists = route_lines_parse_recipients(input);
	struct buffer text = {.max = SIZE_MAX};

	buffer_append(&text, section.data, section.length);
	struct stored_routes routes = route_lines_parse(&text);
	struct lookup_tables tables = lookup_tables_derive(&routes, &lists);

	for (unsigned i = 0; i < tables.relay_domains.count; i++)
		INVARIANT(sorted_find(tables.transport.entries, tables.transport.count,
		                  sizeof(struct lookup_entry), tables.relay_domains.entries[i].key,
		                  by_name_at) != NULL);
	free(route_lines_render(&routes));
	lookup_tables_fini(&tables);
	stored_routes_fini(&routes);
	buffer_fini(&text);
	recipient_lists_fini(&lists);
}

static void write_json_file(const char *directory, const char *name, struct bytes input)
{
	struct buffer text = local_take_json(&input);

	local_files_write(directory, name, buffer_bytes(&text));
	buffer_fini(&text);
}

static void fuzz_ingress_status(struct bytes input)
{
	struct job_result result = {.type = JOB_INGRESS_STATUS};

	write_json_file(local_paths()->ingress, INGRESS_STATUS_FILE, input);
	if (ingress_status_read(local_paths(), &result.ingress.report))
		check_result(&result);
	job_result_fini(&result);
	local_files_remove();
}

static void fuzz_ingress_relays(struct bytes input)
{
	struct roster_request roster;

	write_json_file(local_paths()->var, "ingress-relays.json", input);
	if (ingress_relays_read(local_paths(), &roster))
		record_fini(&roster_schema, &roster);
	local_files_remove();
}

/* Sections: identity key, dynamic public address, a friend's observed address, our tinc host file. */
static void fuzz_small_files(struct bytes input)
{
	static const struct address host = {ADDRESS_V4_BYTES, {10, 66, 0, 1}};
	const struct paths *paths = local_paths();
	struct settings settings = {.public_source = ADDRESS_AUTO};
	uint8_t key[KEY_SIZE];

	local_files_write(paths->etc, IDENTITY_FILE, fuzz_take_section(&input));
	local_files_write(paths->run, "public-address", fuzz_take_section(&input));
	local_files_write(paths->prefix, "run/meshd-vpn/libre/seen/10.66.0.1", fuzz_take_section(&input));
	local_files_write(paths->prefix, "etc/tinc/libre/hosts/10.66.0.1", input);
	local_files_write(paths->prefix, "etc/tinc/libre/tinc.conf", text_bytes("# Made by meshctl init.\n"));
	(void)identity_load(paths, key, NULL);
	current_address_load(paths, &settings);
	vpn_config_read_observed_address(paths, &host);
	size_t length = vpn_config_read_key(paths, &host).length;

	INVARIANT(length == 0 || length == TINC_KEY_SIZE);
	local_files_remove();
}

/* --- The operator --- */

/* The `recipients` file gives valid lists, or an error and none. */
static void fuzz_recipients_file(struct bytes input)
{
	struct job_result result = {.type = JOB_RECIPIENTS};
	struct domain_list domains = {.count = 0};

	domain_list_add(&domains, text_bytes("luz.test"));
	result.recipients = recipients_file_parse(input, &domains);
	INVARIANT(result.recipients.problem == RECIPIENTS_OK || result.recipients.listed.count == 0);
	check_result(&result);
	job_result_fini(&result);
	domain_list_fini(&domains);
}

/* Sections: meshd.conf, friends, domains, blocked. */
static void fuzz_configuration(struct bytes input)
{
	const char *texts[CONFIG_FILE_COUNT];
	struct config_error error;
	struct config config;

	for (unsigned file = 0; file < CONFIG_FILE_COUNT; file++)
		texts[file] = fuzz_string(fuzz_take_section(&input));
	if (config_parse(texts, &config, &error) == RESULT_OK) {
		INVARIANT(fuzz_is_printable(config.settings.alert_to, ""));
		INVARIANT(fuzz_is_printable(config.settings.home_server.host, ""));
		settings_destroy(settings_copy(&config.settings));
	} else {
		config_error_text(local_paths(), &error);
		config_error_remedy(local_paths(), &error);
	}
	config_fini(&config);
	for (unsigned file = 0; file < CONFIG_FILE_COUNT; file++)
		free(unconst(texts[file]));
}

/*
 * Key line fields end up in root's files and scripts, so an accepted line must be shell-safe and round-trip.
 */
static void fuzz_key_line(struct bytes input)
{
	char *pasted = fuzz_string(input), text[KEYLINE_BYTES_MAX], again[KEYLINE_BYTES_MAX];
	struct keyline line;

	if (paste_parse_key_line(pasted, &line).what == NULL) {
		keyline_render(&line, text);
		INVARIANT(fuzz_is_printable(text, "") && strpbrk(text, "\"#$&'()*;<>?\\`|") == NULL);
		INVARIANT(keyline_parse(text, &line).what == NULL);
		keyline_render(&line, again);
		INVARIANT(strcmp(text, again) == 0);
	}
	free(pasted);
}

/* Addresses and keys must round-trip through their text form. */
static void fuzz_values(struct bytes input)
{
	char *text = fuzz_string(input);
	uint8_t key[KEY_SIZE], same_key[KEY_SIZE];
	struct address address, same_address;
	time_t since;

	if (address_parse((const char *)input.data, input.length, &address) == RESULT_OK) {
		struct address_text own = address_text(&address);

		INVARIANT(address_parse(own.text, strlen(own.text), &same_address) == RESULT_OK);
		INVARIANT(address_compare(&address, &same_address) == 0);
	}
	if (key_parse((const char *)input.data, input.length, key) == RESULT_OK) {
		INVARIANT(key_parse(key_text(key).text, KEY_TEXT_LENGTH, same_key) == RESULT_OK);
		INVARIANT(memcmp(key, same_key, KEY_SIZE) == 0);
	}
	since_parse(text, 1800000000, &since);
	codec_decode_reason(input, text);
	free(text);
}

const struct fuzz_parser fuzz_parsers[] = {
        {'q', fuzz_job_request},     /* a job's name, a newline, and its request */
        {'j', fuzz_job_result},      /* a job's name, a newline, and worker or driver output */
        {'z', fuzz_signed_zone},     /* the records that a worker has signed, in wire format */
        {'s', fuzz_ingress_status},  /* status.json, which the ingress writes for meshd */
        {'r', fuzz_ingress_relays},  /* ingress-relays.json, which meshd writes for the ingress */
        {'e', fuzz_message_records}, /* an envelope in the quarantine, and a line of messages.log */
        {'f', fuzz_small_files},     /* the key, and the files about addresses and the VPN */
        {'t', fuzz_stored_routes},   /* the relay's routes, and its recipient lists */
        {'m', fuzz_meshctl},         /* meshd's responses, as meshctl shows them */
        {'l', fuzz_relay_log},       /* the relay's log, as `meshctl trace` reads it */
        {'w', fuzz_web},             /* an HTTP request; meshd's responses as page and metrics */
        {'c', fuzz_configuration},   /* the four configuration files */
        {'R', fuzz_recipients_file}, /* the operator's recipient list */
        {'k', fuzz_key_line},        /* a pasted key line */
        {'v', fuzz_values},          /* an address, a key, --since, a job's failure */
        {0, NULL},
};
