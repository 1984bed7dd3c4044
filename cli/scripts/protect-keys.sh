#!/bin/sh
# SPDX-License-Identifier: GPL-3.0-or-later
#
# protect-keys.sh NET: takes the secret keys from the group meshd, whose members may read the status. Version
# 1.0 gave them that group, and its backups have it. Root runs this before meshd starts: a meshd that runs
# already may lack the new group.
set -eu

id -nG meshd | grep -qw meshd-keys || {
	echo "The user meshd is not in the group meshd-keys. Type: systemd-sysusers" >&2
	exit 1
}
find -L "/etc/meshd/$1" -maxdepth 1 \( -name key -o -name 'mx*.pem*' \) -group meshd \
	-exec chgrp meshd-keys {} +
