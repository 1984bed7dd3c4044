/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "cli/rescue/owner.h"

#include <grp.h>
#include <pwd.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "store/codec/lines.h"

static bool read_id(const char *variable, uint64_t *id)
{
	const char *value = getenv(variable);

	return value != NULL && field_number(text_bytes(value), UINT32_MAX - 1, id);
}

struct owner owner_find(void)
{
	uint64_t user, group;
	struct stat here;

	if (getuid() == 0 && read_id("SUDO_UID", &user) && read_id("SUDO_GID", &group))
		return (struct owner){(uid_t)user, (gid_t)group};
	if (getuid() == 0 && getenv("MESHD_IN_IMAGE") != NULL && stat(".", &here) == 0)
		return (struct owner){here.st_uid, here.st_gid};
	return (struct owner){getuid(), getgid()};
}

static bool set_groups(const struct owner *owner)
{
	const struct passwd *entry = getpwuid(owner->user);

	return (entry != NULL ? initgroups(entry->pw_name, owner->group) : setgroups(0, NULL)) == 0;
}

bool owner_set_effective_ids(const struct owner *owner)
{
	return owner->user == getuid() ||
	       (set_groups(owner) && setegid(owner->group) == 0 && seteuid(owner->user) == 0);
}

bool owner_restore_ids(void)
{
	return seteuid(getuid()) == 0 && setegid(getgid()) == 0;
}

bool owner_drop_privileges(const struct owner *owner)
{
	return owner->user == getuid() ||
	       (set_groups(owner) && setgid(owner->group) == 0 && setuid(owner->user) == 0);
}
