#!/bin/sh
# SPDX-License-Identifier: GPL-3.0-or-later
#
# dns-update-rfc2136.sh SERVER KEY_FILE NAME ADDRESS...: a dns_command for a name server that accepts dynamic
# updates (RFC 2136). Replaces the A records of NAME in one atomic update, signed with the TSIG key in
# KEY_FILE. meshd appends NAME and the addresses, and quotes the first line of stderr.
set -eu

fail() {
	echo "$1" >&2
	exit 1
}

[ $# -ge 4 ] || fail "usage: ${0##*/} SERVER KEY_FILE NAME ADDRESS..."
server=$1 key_file=$2 name=$3
shift 3
command -v nsupdate >/dev/null || fail "nsupdate is not installed; Debian has it in bind9-dnsutils"
[ -r "$key_file" ] || fail "cannot read $key_file, which needs the group meshd-keys and mode 640"
# Given a malformed key, nsupdate would print it for status readers to see, and send the update unsigned.
# Given a valid key and no commands, it does not mention keys at all.
if nsupdate -k "$key_file" </dev/null 2>&1 | grep -qi key; then
	fail "$key_file does not contain a TSIG key in BIND's format"
fi

print_update() {
	echo "server $server"
	echo "update delete $name. A"
	for address; do
		echo "update add $name. 60 A $address"
	done
	echo send
}

print_update "$@" | nsupdate -v -t 20 -k "$key_file"
