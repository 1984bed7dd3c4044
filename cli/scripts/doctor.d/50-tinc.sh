# SPDX-License-Identifier: GPL-3.0-or-later
# shellcheck shell=sh
#
# Checks that tinc advertises the right address, and that a manually configured tinc network does not depend
# on a single host.
: || . "$share/variables.sh" # for shellcheck

# check_address ADDRESS: the address in our host file must be our public address or a local one.
check_address() {
	case $1 in
	"$public4" | *[!0-9.]*) return 0 ;; # correct, or a name or IPv6 address that we cannot compare
	esac
	[ -n "$public4" ] && [ -z "$(ip -o address show to "$1")" ] || return 0
	fact tinc_address_stale address "$1" path "$tinc/hosts/$tinc_name" public_address "$public4"
}

# check_connect_to: a host without a public address should connect to at least two others.
check_connect_to() {
	connect_to=$(tinc_setting ConnectTo tinc.conf)
	[ "$(printf '%s' "$connect_to" | grep -c .)" = 1 ] || return 0
	other=$(grep -lis '^[[:blank:]]*Address' "$tinc/hosts/"* | sed 's#.*/##' |
		grep -x '[A-Za-z0-9_]*' | grep -vxF -e "$connect_to" -e "$tinc_name" | head -n 1)
	if [ -n "$other" ]; then
		remedy=$(translate "To connect to a second friend, run:
			  %s" "echo 'ConnectTo = $other' >>$tinc/tinc.conf; $meshctl service restart vpn")
		fact tinc_single_link host "$connect_to" steps "$remedy"
		return
	fi
	remedy=$(translate "Choose a second friend with a public address. Send them your host file, \
		%s/hosts/%s, and save theirs in the same directory. Then, with their file's name as NAME, \
		run:
		  echo 'ConnectTo = NAME' >>%s/tinc.conf; meshctl service restart vpn" \
		"$tinc" "$tinc_name" "$tinc")
	fact tinc_single_link host "$connect_to" steps "$remedy"
}

run_check() {
	tinc_name=$(tinc_setting Name tinc.conf)
	[ -n "$tinc_name" ] || return 0
	address=$(tinc_setting Address "hosts/$tinc_name" | head -n 1)
	if [ -n "$address" ]; then
		check_address "$address"
	elif [ -z "$vpn" ]; then # the managed VPN connects to every friend
		check_connect_to
	fi
}
