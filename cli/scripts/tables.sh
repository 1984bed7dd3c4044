#!/bin/sh
# SPDX-License-Identifier: GPL-3.0-or-later
#
# Creates a relay's lookup tables from what meshd has stored, which may be nothing. Root runs it.
#
#	tables.sh VAR_DIR ETC_DIR postfix|exim	for `meshctl setup relay`
#	tables.sh VAR_DIR ETC_DIR		before meshd starts: only if the MTA uses tables that are lost
#
# meshd could write lost tables anew by itself. But it can neither give them to the MTA's group nor reload
# Postfix, whose proxymap(8) remembers that a table was missing, and defers all mail while it runs.
#
# meshd owns VAR_DIR and could plant links there, so whatever reads or writes it runs as user meshd.
set -eu
share=${0%/*} var=$1 etc=$2
PATH=$PATH:/usr/sbin

# as_meshd GROUP PROGRAM [ARGUMENT...]: the new session keeps PROGRAM from typing into root's terminal.
as_meshd() {
	setsid -w setpriv --reuid "$(stat -c %u "$var")" --clear-groups --no-new-privs --regid "$@"
}

# create MTA GROUP DIRECTORY: only the MTA's group may read the tables, since they list friends' recipients.
create() {
	own_group=$(stat -c %g "$var")
	as_meshd "$own_group" cat "$var/tables/recipient_lists" 2>/dev/null |
		as_meshd "$own_group" "$share/$1/driver" set-recipients "$var" "$etc" - >/dev/null
	# shellcheck disable=SC2016 # the inner shell expands its arguments; "/." must be a directory
	as_meshd "$2" flock "$var/tables/lock" sh -euc 'chgrp -R "$2" "$1/."; chmod 2750 "$1/."' - "$3" "$2"
}

create_for() {
	case $1 in
	postfix) create postfix postfix "$var/tables" ;;
	exim) create exim Debian-exim "$var/tables/exim" ;;
	esac
}

if [ $# = 3 ]; then
	create_for "$3"
elif [ -e "$var/tables/transport.lmdb" ] || [ -e "$var/tables/exim/routes" ]; then
	exit 0
elif grep -qsF "lmdb:$var/tables/transport" /etc/postfix/main.cf; then
	echo "Postfix's lookup tables in $var/tables are lost. Creating them anew."
	create_for postfix
	! postfix status 2>/dev/null || postfix reload
elif grep -qrsF "$var/tables/exim/routes" /etc/exim4/conf.d; then
	echo "Exim's lookup tables in $var/tables/exim are lost. Creating them anew."
	create_for exim
fi
