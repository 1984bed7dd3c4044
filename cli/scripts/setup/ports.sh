# SPDX-License-Identifier: GPL-3.0-or-later
# shellcheck shell=sh
#
# Chooses the ports between the relay and the operator's mail server. They are below 1024 because any local
# user could bind a higher port while its server is down and intercept mail.
: || . "$share/variables.sh" # for shellcheck

HOME_PORTS='26 28 29 30' # in order of preference

# port_is_used PORT: succeeds if a program or container uses PORT, or the system Postfix is configured to.
port_is_used() {
	[ -n "$(listeners_on "$1"; postfix_services "$1"; container_on "$1")" ]
}

# choose_home_port: sets $HOME_PORT. Keeps a suitable port from the `home` setting. A server that has yet to
# move gets the first free port, so one that has already moved is assumed to be on the last port in use.
choose_home_port() {
	if home_is_local && ! home_is_relay && ! home_has_high_port &&
		[ "$home_port" != "$LOOPBACK_PORT" ]; then
		HOME_PORT=$home_port
		return
	fi
	moving_server='' last_used=''
	if port_25_is_taken; then
		moving_server=$(server_on 25)
	elif home_has_high_port && port_is_used "$home_port"; then
		moving_server=$(server_on "$home_port")
	fi
	for HOME_PORT in $HOME_PORTS; do
		port_is_used "$HOME_PORT" || break
		[ "$(server_on "$HOME_PORT")" != "$moving_server" ] || break
		last_used=$HOME_PORT
	done
	[ -z "$moving_server" ] && [ -n "$last_used" ] || return 0
	# A relay without domains may have no mail server, in which case the port belongs to something else.
	if [ -n "$domains$(postfix_services "$last_used")" ] ||
		smtp_check "$vpn_address" "$last_used" >/dev/null; then
		HOME_PORT=$last_used
	fi
}

server_has_left_high_port() {
	home_has_high_port && ! port_is_used "$home_port" && port_is_used "$HOME_PORT"
}

require_free_loopback_port() {
	! loopback_port_is_taken || [ "$relay" = yes ] ||
		die "The relay needs port %s on 127.0.0.1, but another service is using it.
			Move that service to a different port, then run this command again." "$LOOPBACK_PORT"
}

# advise_low_port: if a port above 1023 is in use, explains how to move off it and exits. The exit status is
# 0, since such a port still works.
advise_low_port() {
	[ "$server_port" != 25 ] && has_high_port || return 0
	[ "$missing" = no ] || [ "$check" = no ] || return 0 # let a dry run finish its plan first
	if loopback_port_is_taken; then
		info "The relay needs port %s on 127.0.0.1, but another service is using it.
			Move that service to a different port, then run this command again." "$LOOPBACK_PORT"
		exit 0
	fi
	info "Any local user can bind a port above 1023 and read the mail sent to it."
	info "Move your mail server (%s) from port %s to port %s.
		The relay keeps running in the meantime, so no mail is lost." \
		"$server" "$home_port" "$HOME_PORT"
	print_change "$home_port" "$HOME_PORT"
	info "To continue setup afterward, run:
		  meshctl setup relay"
	exit 0
}

# warn_of_unprivileged_ports: warns if any user may bind low ports, as is common with rootless containers.
warn_of_unprivileged_ports() {
	first_open=$(cat /proc/sys/net/ipv4/ip_unprivileged_port_start 2>/dev/null) || return 0
	[ "$first_open" -gt "$HOME_PORT" ] ||
		announce "Warning: any local user can bind port %s while your mail server is down and
			read your mail, because net.ipv4.ip_unprivileged_port_start is %s." \
			"$HOME_PORT" "$first_open"
}
