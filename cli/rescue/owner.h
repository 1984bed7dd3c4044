/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The user who gets the copies of `meshctl rescue`. meshctl touches the Maildir only with that user's rights,
 * so a symbolic link there leads to nothing of root's.
 */
#pragma once

#include <stdbool.h>
#include <sys/types.h>

struct owner {
	uid_t user;
	gid_t group;
};

/*
 * Returns the user who has called sudo, or else this one. sudo's variables don't reach a container. So in the
 * image it is the owner of the working directory, which the caller has mounted.
 */
struct owner owner_find(void);

/* Each returns false with errno. The first two switch the rights with which files are opened. */
bool owner_set_effective_ids(const struct owner *owner);
bool owner_restore_ids(void);

/* Gives up root's rights for good. */
bool owner_drop_privileges(const struct owner *owner);
