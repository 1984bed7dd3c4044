/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "agent/jobs/worker.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "agent/jobs/pool.h"
#include "agent/jobs/spawn.h"
#include "agent/state_restore.h"
#include "proto/util/alloc.h"
#include "proto/util/say.h"

struct path share_path(const char *name)
{
	const char *share = getenv("MESHD_SHARE");

	return path_join(share != NULL ? share : MESHD_SHARE, name);
}

/* The script prints its answer; what it complains of are the words of the failure. */
int job_mail(const struct job_input *input, const char *word)
{
	char script[sizeof(struct path)], key[KEY_TEXT_BYTES + 8] = "-", port[16];
	const struct settings *settings = &input->config.settings;
	struct run_output output;
	struct address_text vpn = address_text(&settings->vpn.address);
	const char *arguments[] = {
	        script, word, input->paths.var, input->paths.etc, vpn.text, port, key, NULL};

	snprintf(script, sizeof script, "%s", share_path(mta_names[input->config.mta]).text);
	snprintf(port, sizeof port, "%u", input->config.ingress_port);
	run_program(arguments, bytes_of(input->text, input->length), 55000, &output);
	if (output.status != 0)
		printf("%s%s\n", strcmp(word, "local") == 0 ? "driver-failed " : "", output.reason);
	else
		fwrite(output.text, 1, output.length, stdout);
	run_fini(&output);
	return output.status != 0;
}

static const struct {
	const char *name;
	int (*run)(const struct job_input *input);
} table[] = {
        {"mx-lookup", job_mx_lookup},
        {"delegation", job_delegation},
        {"soa-serial", job_serial},
        {"txt-lookup", job_texts},
        {"relay-probe", job_relay_probe},
        {"home-probe", job_home_probe},
        {"mta-probe", job_mta_probe},
        {"alarm", job_alarm},
};

static void read_input(struct job_input *input)
{
	size_t capacity = 0;
	ssize_t got;

	do {
		buffer_reserve(&input->text, &capacity, input->length + 65536 + 1);
		got = read(STDIN_FILENO, input->text + input->length, 65536);
		input->length += got > 0 ? (size_t)got : 0;
	} while (got > 0 || (got < 0 && errno == EINTR));
	input->text[input->length] = '\0';
}

int job_run(const struct paths *paths, const char *name)
{
	static struct job_input input;
	struct config_error fault, older;

	input.paths = *paths;
	if (strcmp(name, "keep") == 0)
		return state_dump(paths);
	read_input(&input);
	if (config_load(paths->etc, NULL, &input.config, &fault) != RESULT_OK &&
	        config_load(paths->last, NULL, &input.config, &older) != RESULT_OK) {
		puts(config_error_text(paths, &fault).text);
		return 1;
	}
	if (input.config.language[0] != '\0')
		tongue_choose(input.config.language);
	for (unsigned i = 0; i < sizeof table / sizeof *table; i++) {
		if (strcmp(table[i].name, name) == 0)
			return table[i].run(&input);
	}
	return job_mail(&input, name);
}
