#!/bin/sh
# SPDX-License-Identifier: GPL-3.0-or-later
#
# users.sh ROOT: creates the users before their packages do. They own files in the volume, so their IDs must
# never change: add new users at the end. The range is one that distributions do not assign.
set -eu
id=60900
for name in meshd meshd-ingress meshd-milter meshd-web postfix postdrop nsd meshd-keys meshd-tinc \
	meshd-bounce; do
	id=$((id + 1))
	echo "$name:*:$id:" >>"$1/etc/group"
	echo "$name:*:$id:$id::/nonexistent:/usr/sbin/nologin" >>"$1/etc/passwd"
done
