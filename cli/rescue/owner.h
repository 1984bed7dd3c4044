/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The user who will own the copies made by `meshctl rescue`. meshctl accesses the Maildir only as that user,
 * so a symbolic link in it cannot expose root's files.
 */
#pragma once

#include <stdbool.h>
#include <sys/types.h>

struct owner {
	uid_t user;
	gid_t group;
};

/*
 * Returns the user who ran sudo, or else the current user. In the container image, where sudo's variables are
 * unavailable, returns the owner of the mounted working directory.
 */
struct owner owner_find(void);

/* Switch the effective user and group to the owner, and back. On failure, return false and set errno. */
bool owner_set_effective_ids(const struct owner *owner);
bool owner_restore_ids(void);

/* Switches to the owner permanently. On failure, returns false and sets errno. */
bool owner_drop_privileges(const struct owner *owner);
