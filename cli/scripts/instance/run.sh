# SPDX-License-Identifier: GPL-3.0-or-later
# shellcheck shell=sh
#
# sh run.sh NET: runs the relay. This process becomes Postfix's master, with the milter as its child.
set -eu
PATH=$PATH:/usr/local/sbin:/usr/sbin
daemons=$(postconf -dh daemon_directory)
exec meshd-milter "$1" "$daemons/master" -s
