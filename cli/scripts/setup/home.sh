# SPDX-License-Identifier: GPL-3.0-or-later
# shellcheck shell=sh
#
# Shows or sets the mail server that the ingress delivers to (SPEC 9.4). Arguments become the `home` setting:
#
#   meshctl setup home HOST PORT [pin HEX] [proxy] [container] [hidden]
#
# The mail server itself is not changed. The ingress checks whether it accepts mail and sees the original
# client's address, and `meshctl status` shows the result.
: || . "$share/variables.sh" # for shellcheck
set -eu
export LC_ALL=C
part=home
conf=$etc/meshd.conf
ingress_unit=meshd-ingress@$net # its routing rule depends on the server's port

# record_home WORD...: validates and writes the `home` setting.
record_home() {
	new_line="home $*"
	old_line=$(grep -m 1 '^[[:blank:]]*home[[:blank:]]' "$conf") || [ $? = 1 ]
	[ "$new_line" != "$old_line" ] || return 0
	error=$(check_setting "$new_line") || {
		[ -z "$error" ] || die "%s" "$error"
		exit 2
	}
	if [ -n "$old_line" ]; then
		plan_change "Set \"%s\" in %s, replacing \"%s\"." "$new_line" "$conf" "$old_line" || return 0
		schedule_restart "$ingress_unit"
		change_line "$conf" "$old_line" "$new_line"
	else
		plan_change "Set \"%s\" in %s." "$new_line" "$conf" || return 0
		schedule_restart "$ingress_unit"
		add_line "$conf" "$new_line"
	fi
}

# check_setting LINE: runs the ingress's parser on a temporary configuration that contains LINE. Fails
# silently if LINE is malformed, or with a message if it points to the relay.
check_setting() (
	case $1 in *[!a-zA-Z0-9.:_\ -]*) return 1 ;; esac # a line break would add a second setting
	prefix=$(mktemp -d)
	trap 'rm -r "$prefix"' EXIT
	mkdir -p "$prefix/etc/meshd/$net"
	cd "$prefix/etc/meshd/$net"
	cp "$etc/friends" "$etc/blocked" .
	touch domains
	{ grep -v '^[[:blank:]]*home[[:blank:]]' "$conf" && printf '%s\n' "$1"; } >meshd.conf
	meshd-ingress --net "$net" --prefix "$prefix" --server-port >/dev/null 2>&1 || return 1
	rm -r last-valid # otherwise the ingress would fall back to this copy
	cp "$etc/domains" .
	meshd-ingress --net "$net" --prefix "$prefix" --server-port >/dev/null 2>&1 && return 0
	translate "Port %s on this machine belongs to the relay. Use your mail server's port, for example:
		  meshctl setup home localhost 26" "$(echo "$1" | cut -d ' ' -f 3)"
	return 1
)

# report_local_server PORT: reports which program listens on PORT. A container may have only a DNAT rule.
report_local_server() {
	listeners=$(ss -Hlntp "sport = :$1")
	program=$(printf '%s\n' "$listeners" | sed -n 's/.*users:(("\([^"]*\)".*/\1/p' | head -n 1)
	case $listeners in *'("master",'*) program=Postfix ;; esac # its children hold the socket too
	if [ -n "$listeners" ]; then
		info "Relayed mail is delivered to port %s on this machine (%s).
			Setup does not change that server's configuration." \
			"$1" "${program:-?}"
	else
		info "Nothing is listening on local port %s, which is normal if a container publishes it.
			Otherwise, start your mail server. If it listens somewhere else, run:
			  meshctl setup home HOST PORT" "$1"
	fi
}

# report_recipient_list: explains how to provide a recipient list if we cannot get one from the mail server.
report_recipient_list() {
	if [ -e "$etc/recipients" ]; then
		info "While your server is down, relays accept mail for the addresses in %s/recipients." \
			"$etc"
	elif [ -n "$home_host" ] || [ "$mta" = other ]; then
		info "While your server is down, relays accept mail for any address in your domains.
			To restrict that, list your addresses in %s/recipients, one per line." "$etc"
	fi
}

[ "$check" = no ] || shift
if [ $# != 0 ]; then
	record_home "$@"
	home_host=$1 home_port=$2
	[ "$home_host" != localhost ] || home_host=
fi
! plan_refresh "$ingress_unit" || restart_service "$ingress_unit"
[ "$home_port" != 0 ] || home_port=25
if [ -n "$home_host" ]; then
	info "Relayed mail is delivered to %s, port %s.
		Setup does not change that server's configuration." "$home_host" "$home_port"
else
	report_local_server "$home_port"
	announce_vpn_trust "$home_port"
fi
report_recipient_list
finish
