/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * `meshctl read-file FILE`: prints a file for root's scripts, such as the operator's certificate, whose path
 * may lead through another account's directory (SPEC 12.2).
 *
 * Root follows only its own links. If the path has another account's link, the file is read as that account.
 * Reading as the directory's owner would be simpler, but root's private keys are often kept below a user's
 * home. A script can't do this itself, since the account could swap a link in between the check and the read.
 */
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <pwd.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "cli/common/cli.h"
#include "cli/rescue/owner.h"
#include "store/codec/lines.h"
#include "store/os/file.h"

enum {
	LINKS_MAX = 40,   /* as in Linux */
	NO_GROUP = 65534, /* for an owner without an account, such as a container's user */
};

/* Replaces the first `length` bytes of `path` with the target of `link`. Returns false if too long. */
static bool expand_link(int link, char path[static PATH_MAX], size_t length)
{
	char target[PATH_MAX];
	ssize_t target_length = readlinkat(link, "", target, sizeof target);
	size_t rest_size = strlen(path + length) + 1;

	if (target_length <= 0 || (size_t)target_length + rest_size > PATH_MAX)
		return false;
	memmove(path + target_length, path + length, rest_size);
	memcpy(path, target, (size_t)target_length);
	return true;
}

/*
 * Resolves `path` one name at a time, and returns an O_PATH descriptor or -1. Stops at the first link that is
 * neither root's nor ours: then it returns the link's directory, and sets `*link_owner`. In `path`, it leaves
 * the part that it has not resolved.
 */
static int resolve(char path[static PATH_MAX], uid_t *link_owner)
{
	int here = open(*path == '/' ? "/" : ".", O_PATH | O_CLOEXEC);
	unsigned link_count = 0;

	while (here >= 0 && *path != '\0') {
		size_t length = *path == '/' ? 1 : strcspn(path, "/");
		char name[PATH_MAX];
		struct stat status;

		snprintf(name, sizeof name, "%.*s", (int)length, path);
		int next = openat(here, name, O_PATH | O_NOFOLLOW | O_CLOEXEC);
		bool is_link = next >= 0 && fstat(next, &status) == 0 && S_ISLNK(status.st_mode);

		if (is_link && status.st_uid != 0 && status.st_uid != geteuid()) {
			close(next);
			*link_owner = status.st_uid;
			break;
		}
		if (is_link) {
			bool is_expanded = ++link_count <= LINKS_MAX && expand_link(next, path, length);

			close(next);
			if (is_expanded)
				continue;
			next = -1;
			errno = ELOOP;
		}
		close_if_open(here);
		here = next;
		length += strspn(path + length, "/");
		memmove(path, path + length, strlen(path + length) + 1);
	}
	return here;
}

/* Keeps our real user ID, so that `user` can neither trace nor stop us. */
static bool act_as(uid_t user)
{
	const struct passwd *account = getpwuid(user);

	return geteuid() != 0 ||
	       owner_set_effective_ids(&(struct owner){user, account != NULL ? account->pw_gid : NO_GROUP});
}

/*
 * Finds `path` as `user`, whose link begins its unresolved `rest` in `directory`. A container's user cannot
 * reach its own volume through /var/lib/docker, so a file that the user owns need only be reachable from
 * there.
 */
static int resolve_as(uid_t user, const char *path, int directory, const char *rest)
{
	struct stat status;

	if (!act_as(user))
		return -1;
	int found = openat(directory, rest, O_PATH | O_CLOEXEC);

	if (found >= 0 && fstat(found, &status) == 0 && status.st_uid == user)
		return found;
	close_if_open(found);
	return open(path, O_PATH | O_CLOEXEC);
}

/* Opens a regular file for reading, or returns -1 with errno set. */
static int open_file(const char *path)
{
	char text[PATH_MAX];
	struct stat status;
	uid_t link_owner = 0;
	int file = -1;

	snprintf(text, sizeof text, "%s", path);
	int found = resolve(text, &link_owner);

	if (link_owner != 0) {
		int directory = found;

		found = resolve_as(link_owner, path, directory, text);
		close(directory);
	}
	if (found < 0)
		return -1;
	snprintf(text, sizeof text, "/proc/self/fd/%d", found);
	errno = EINVAL;
	if (fstat(found, &status) == 0 && S_ISREG(status.st_mode))
		file = open(text, O_RDONLY | O_CLOEXEC);
	close_if_open(found);
	return file;
}

enum exit_status command_read_file(struct cli *cli)
{
	char *text = file_read_fd(open_file(cli->argv[0]));

	if (text == NULL)
		return fail_file(cli->argv[0]);
	if (lines_are_utf16(text_bytes(text))) {
		free(text);
		return fail_as(ERROR_INVALID_VALUE, _("Save the file as UTF-8."),
		        _("%s is encoded in UTF-16"), cli->argv[0]);
	}
	struct lines lines = lines_of(text_bytes(text));
	struct bytes line;

	/* Scripts expect LF line ends, and no byte order mark where two files were joined. */
	while (lines_next_raw(&lines, &line))
		printf("%.*s\n", (int)line.length, (const char *)line.data);
	free(text);
	return EXIT_OK;
}
