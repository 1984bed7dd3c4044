# SPDX-License-Identifier: GPL-3.0-or-later
# shellcheck shell=sh
#
# sh keep-milter.sh NET: starts meshd-milter, and again whenever it ends. See run.sh.
#
# The standard input is the milter's socket. This shell keeps it open, so new sessions wait there for the next
# milter. If none comes, Postfix answers 451 after its milter_connect_timeout.
milter=$(PATH=$PATH:/usr/local/sbin:/usr/sbin command -v meshd-milter)
while :; do
	setpriv --reuid meshd-milter --regid meshd-milter --clear-groups --no-new-privs --reset-env \
		--pdeathsig TERM "$milter" "$1"
	echo "meshd-milter: ended status=$?" >&2
	sleep 1
done
