#!/bin/sh
# SPDX-License-Identifier: GPL-3.0-or-later
# shellcheck source-path=SCRIPTDIR
#
# check-port.sh NET: fails if another program has port 25. Root runs it before the relay starts. Two Postfixes
# would share the port without an error (SO_REUSEPORT), and the other one would refuse friends' mail.
set -eu
net=$1
# shellcheck source=../lib.sh
. "${0%/*}/../lib.sh"

program=$(foreign_programs_at_port_25 | head -n 1)
[ -z "$program" ] || die "Another program has port 25: %s. Type: meshctl setup relay" "$program"
