/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "store/config_files.h"

#include <errno.h>
#include <fcntl.h>
#include <libintl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "proto/util/alloc.h"

enum { FILE_MAX = 16 * 1024 * 1024 };

void paths_init(struct paths *paths, const char *prefix, const char *net)
{
	*paths = (struct paths){.net = ""};
	snprintf(paths->prefix, sizeof paths->prefix, "%s", prefix);
	snprintf(paths->net, sizeof paths->net, "%s", net);
	snprintf(paths->etc, sizeof paths->etc, "%s/etc/meshd/%s", paths->prefix, paths->net);
	snprintf(paths->var, sizeof paths->var, "%s/var/lib/meshd/%s", paths->prefix, paths->net);
	snprintf(paths->last, sizeof paths->last, "%s/var/lib/meshd/%s/last", paths->prefix, paths->net);
	snprintf(paths->run, sizeof paths->run, "%s/run/meshd/%s", paths->prefix, paths->net);
}

const char *path_of(const char *directory, const char *name)
{
	static char paths[4][PATH_SIZE + 64];
	static unsigned next;

	next = (next + 1) % 4;
	snprintf(paths[next], sizeof paths[next], "%s/%s", directory, name);
	return paths[next];
}

bool net_name_is_good(const char *net)
{
	return net[0] != '\0' && strlen(net) <= 32 &&
	       strspn(net, "abcdefghijklmnopqrstuvwxyz0123456789_-") == strlen(net);
}

char *file_text(const char *path)
{
	return file_text_of(open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK));
}

char *file_text_of(int fd)
{
	char *text = NULL;
	size_t capacity = 0, length = 0;
	ssize_t got = 1;

	if (fd < 0)
		return NULL;
	while (got > 0 && length < FILE_MAX) {
		buffer_reserve(&text, &capacity, length + 65536 + 1);
		got = read(fd, text + length, 65536);
		length += got > 0 ? (size_t)got : 0;
	}
	close(fd);
	if (got < 0) {
		free(text);
		return NULL;
	}
	text[length] = '\0';
	for (char *zero = text; (zero = memchr(zero, '\0', length - (size_t)(zero - text))) != NULL;)
		*zero = '\1';
	if (strncmp(text, "\xef\xbb\xbf", 3) == 0)
		memmove(text, text + 3, length - 2);
	return text;
}

static void file_write(const char *path, const char *text)
{
	char fresh[PATH_SIZE + 80];
	FILE *file;
	bool is_whole;

	snprintf(fresh, sizeof fresh, "%s.new", path);
	file = fopen(fresh, "we");
	if (file == NULL)
		return;
	is_whole = fputs(text, file) >= 0;
	is_whole &= fclose(file) == 0;
	if (!is_whole || rename(fresh, path) != 0)
		unlink(fresh);
}

enum result config_load(const char *directory, const char *copy_to, struct config *out, struct fault *fault)
{
	char *texts[FILES];
	enum result result = RESULT_OK;

	for (unsigned i = 0; i < FILES; i++) {
		const char *path = path_of(directory, file_names[i]);

		texts[i] = file_text(path);
		if (texts[i] != NULL || result != RESULT_OK || (errno == ENOENT && texts[FILE_CONF] == NULL))
			continue;
		*fault = (struct fault){.file = (enum file)i};
		snprintf(fault->text, sizeof fault->text, "%s",
		        errno == ENOENT ? gettext("the file is missing") : strerror(errno));
		if (errno == ENOENT)
			snprintf(fault->remedy, sizeof fault->remedy, "touch %s", path);
		else if (errno == EACCES)
			snprintf(fault->remedy, sizeof fault->remedy, "chgrp meshd %s; chmod g+r %s", path,
			        path);
		result = RESULT_IO;
	}
	if (result == RESULT_OK)
		result = config_parse((const char *const *)texts, out, fault);
	else
		*out = (struct config){.ingress_port = 0};
	if (copy_to != NULL)
		mkdir(copy_to, 0700);
	for (unsigned i = 0; i < FILES; i++) {
		if (copy_to != NULL && result == RESULT_OK)
			file_write(path_of(copy_to, file_names[i]), texts[i]);
		free(texts[i]);
	}
	return result;
}

uint64_t config_stamp(const struct paths *paths)
{
	uint64_t stamp = 0;

	for (unsigned i = 0; i < FILES; i++) {
		struct stat stat_now;

		stamp *= 31;
		if (stat(path_of(paths->etc, file_names[i]), &stat_now) == 0)
			stamp += (uint64_t)stat_now.st_ino + (uint64_t)stat_now.st_size +
			         (uint64_t)stat_now.st_ctim.tv_sec * 1000000000 +
			         (uint64_t)stat_now.st_ctim.tv_nsec; /* a change of its rights counts, too */
	}
	return stamp;
}

struct fault_text fault_text(const struct paths *paths, const struct fault *fault)
{
	struct fault_text text;
	char line[32] = "";

	if (fault->line > 0)
		snprintf(line, sizeof line, gettext(", line %u"), fault->line);
	snprintf(text.text, sizeof text.text, "%s/%s%s: %s", paths->etc, file_names[fault->file], line,
	        fault->text);
	return text;
}
