/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "agent/jobs/worker.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "agent/jobs/spawn.h"
#include "agent/jobs/pool.h"
#include "agent/state_restore.h"
#include "proto/util/alloc.h"
#include "proto/util/say.h"

const char *share_path(const char *name)
{
	const char *share = getenv("MESHD_SHARE");

	return path_of(share != NULL ? share : MESHD_SHARE, name);
}

/* The script prints its answer; what it complains of are the words of the failure. */
int job_mail(const struct job_input *input, const char *word)
{
	char script[PATH_SIZE + 64], key[KEY_TEXT_BYTES + 8] = "-", port[16];
	const struct settings *settings = &input->decisions.settings;
	struct run_output output;
	struct address_text vpn = address_text(&settings->vpn.address);
	const char *arguments[] = {script, word, input->paths.var, input->paths.etc, vpn.text, port, key, NULL};

	snprintf(script, sizeof script, "%s", share_path(mail_server_names[input->decisions.mail_server]));
	snprintf(port, sizeof port, "%u", input->decisions.door);
	run_program(arguments, bytes_of(input->text, input->length), 55000, &output);
	if (output.status != 0)
		puts(output.words);
	else
		fwrite(output.text, 1, output.length, stdout);
	run_fini(&output);
	return output.status != 0;
}

static const struct {
	const char *name;
	int (*run)(const struct job_input *input);
} rows[] = {
        {"mx", job_mx},
        {"servers", job_servers},
        {"serial", job_serial},
        {"texts", job_texts},
        {"stranger", job_stranger},
        {"home", job_home},
        {"own", job_own},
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
	struct fault fault, older;

	input.paths = *paths;
	if (strcmp(name, "keep") == 0)
		return kept_print(paths);
	read_input(&input);
	if (files_read(paths->etc, NULL, &input.decisions, &fault) != RESULT_OK &&
	        files_read(paths->last, NULL, &input.decisions, &older) != RESULT_OK) {
		puts(fault_text(paths, &fault).text);
		return 1;
	}
	if (input.decisions.language[0] != '\0')
		tongue_choose(input.decisions.language);
	for (unsigned i = 0; i < sizeof rows / sizeof *rows; i++) {
		if (strcmp(rows[i].name, name) == 0)
			return rows[i].run(&input);
	}
	return job_mail(&input, name);
}
