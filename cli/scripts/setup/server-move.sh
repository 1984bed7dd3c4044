# SPDX-License-Identifier: GPL-3.0-or-later
# shellcheck shell=sh disable=SC2034,SC2154 # sourced by relay.sh, and shares its variables
#
# What the operator changes to give $server another port, and the way back.
#
# A server keeps its addresses. At one that it did not have, a port proxy may bring it strangers from an
# address that it trusts. There are two exceptions, both for containers; see safe_mapping.
#
# A list of moves has a line "OLD NEW" for each binding (see bindings_on). NEW is "-" if the binding goes.

# --- The moves ---

# with_port BINDING PORT: prints the same binding at another port.
with_port() {
	if is_container; then
		echo "$1" | sed -E "s/[0-9]+(:[0-9]+)\$/$2\\1/"
	else
		case $server/$2 in Postfix/25) set -- "$1" smtp ;; esac
		echo "$1" | sed -E "s/[^:]+\$/$2/"
	fi
}

# relays_only_by_ipv6: succeeds if $report has an open relay, and no IPv4 address of it.
relays_only_by_ipv6() {
	has_result '.open_relay.result == "failed" and all(.open_relay.addresses[]; contains(":"))'
}

# safe_mapping MAPPING: prints a container's mapping without the faults that $report shows. Docker has only
# its port proxy for the loopback address, and for IPv6 if the container has none.
safe_mapping() {
	case $1 in
	127.*) ! has_result '.ipv4.cause == "proxy"' || is_proxy_allowed || set -- "0.0.0.0:${1#*:}" ;;
	\[*) ! relays_only_by_ipv6 || set -- - ;;
	*:*:*) ;;
	*) ! relays_only_by_ipv6 || set -- "0.0.0.0:$1" ;;
	esac
	echo "$1"
}

# moves_between FROM TO: prints the moves that take $server from one port to the other.
moves_between() {
	bindings_on "$1" | while read -r old; do
		new=$(with_port "$old" "$2")
		! is_container || new=$(safe_mapping "$new")
		[ "$old" = "$new" ] || echo "$old $new"
	done
}

# rollback_moves <BINDINGS: prints the moves that take these back to port 25. A container that setup has taken
# off the loopback address returns there.
rollback_moves() {
	loopback=$(baseline '.bindings[]' | grep -m 1 '^127[.]' || :)
	while read -r old; do
		new=$(with_port "$old" 25)
		case $old in 0.0.0.0:*:*) new=${loopback:-$new} ;; esac
		[ "$old" = - ] || echo "$old $new"
	done
}

# --- Postfix ---

# print_postfix_moves MOVES: deletes a service if its successor is there already. Two would stop Postfix.
print_postfix_moves() {
	echo "$1" | while read -r old new; do
		if [ "${new##*:}" != smtp ] && postfix_services "${new##*:}" | grep -qFx "$new"; then
			echo "  postconf -MX '$old/inet'"
		else
			echo "  postconf -F '$old/inet/service=$new'"
		fi
	done
}

# loopback_service MOVES: prints the service that keeps port 25 for programs on this machine, if they have
# reached one of those that move. Postfix does not start if it cannot bind all addresses of "localhost".
loopback_service() {
	echo "$1" | grep -q '^[^:]*$' || return 0
	if ! in_image; then
		postconf -hx inet_interfaces 2>/dev/null | grep -Eq 'all|loopback-only|localhost|127[.]' ||
			return 0
		! postconf -M localhost:25/inet 127.0.0.1:25/inet 2>/dev/null | grep -o '^[^ ]*' || return 0
	fi
	if [ -n "$(ip -o address show to ::1 2>/dev/null)" ]; then
		echo localhost:25
	else
		echo 127.0.0.1:25
	fi
}

# print_postfix_change MOVES: a reload would not do. Each smtpd(8) that has a client keeps the old port until
# that client has left.
print_postfix_change() {
	ask_to_run
	print_postfix_moves "$1"
	chroot=n
	in_image || chroot=$(postconf -hF cleanup/unix/chroot 2>/dev/null)
	for service in $(loopback_service "$1"); do
		! in_image && [ -n "$(postconf -M "$service/inet" 2>/dev/null)" ] ||
			echo "  postconf -M '$service/inet=$service inet n - $chroot - - smtpd'"
	done
	echo "  postconf -e 'best_mx_transport=$BEST_MX_TRANSPORT'"
	# Setup masked these units if it installed Postfix for the relay alone.
	in_image || [ "$(systemctl is-enabled postfix 2>/dev/null)" != masked ] ||
		echo "  systemctl unmask postfix postfix@- && systemctl enable postfix"
	echo "  systemctl restart postfix"
}

print_postfix_rollback() {
	ask_to_run
	for service in $(loopback_service "$1"); do
		echo "  postconf -MX $service/inet"
	done
	print_postfix_moves "$1"
	old_transport=$(baseline .best_mx_transport)
	case $old_transport in
	'' | "${BEST_MX_TRANSPORT%:*}":*) echo "  postconf -X best_mx_transport" ;;
	*) echo "  postconf -e 'best_mx_transport=$old_transport'" ;;
	esac
	echo "  systemctl restart postfix"
}

# --- Other servers ---

# print_exim_change PORT: Exim freezes a message if it finds its own address behind the best MX. With `self`
# it connects there, to the relay. ignore_target_hosts would bounce the mail of a friend without another
# relay.
print_exim_change() {
	info "Set this in Exim's main configuration section, keeping other ports such as 587:
		%s" "  daemon_smtp_ports = $1"
	info "Add this to the dnslookup router, or Exim will freeze mail to your friends as a loop:
		%s" "  self = send"
	info "If local_interfaces includes the old port, change it there too, but keep the address."
	info "On Debian and Ubuntu, these settings are in /etc/exim4/exim4.conf.template or conf.d.
		Then restart Exim."
}

# print_stalwart_rules FROM TO: its defaults take any port but 25 for one at which users submit mail.
print_stalwart_rules() {
	info "On all ports but one, Stalwart requires a login and skips SPF and DMARC checks.
		Use %s instead of %s in every rule that tests local_port, including the defaults:
		AUTH stage, EHLO stage, DATA stage (headers), SPF, DMARC and reverse IP." "$2" "$1"
}

# print_mapping OLD NEW: says how to change one mapping of a container.
print_mapping() {
	case $server/$1/$2 in
	container/*/-) info "Recreate the container without -p %s." "$1" ;;
	container/*) info "Recreate the container with -p %s instead of -p %s." "$2" "$1" ;;
	*/-) info "In the compose file, delete the port \"%s\"." "$1" ;;
	mailcow/\[*) info "In docker-compose.override.yml, change the port \"%s\" to \"%s\"." "$1" "$2" ;;
	mailcow/*) info "In mailcow.conf, set SMTP_PORT=%s." "${2%:*}" ;;
	Mailu/*)
		info "In docker-compose.yml, change the front service's port \"%s\" to \"%s\"." "$1" "$2"
		;;
	*) info "In compose.yaml, change the port \"%s\" to \"%s\"." "$1" "$2" ;;
	esac
}

# print_listener OLD NEW: says how to change one listener of a server on this machine.
print_listener() {
	case $server in
	Stalwart)
		info "In Stalwart's settings, bind the \"smtp\" listener to %s instead of %s." \
			"$(echo "$2" | sed 's/^[*]/[::]/')" "$(echo "$1" | sed 's/^[*]/[::]/')"
		;;
	maddy)
		info "In maddy.conf, change \"smtp tcp://%s\" to \"smtp tcp://%s\"." \
			"$(echo "$1" | sed 's/^[*]/0.0.0.0/')" "$(echo "$2" | sed 's/^[*]/0.0.0.0/')"
		;;
	*) info "Change its listener from %s to %s." "$1" "$2" ;;
	esac
}

# --- Any server ---

# print_moves FROM TO MOVES: says how the operator makes these moves.
print_moves() {
	case $server/$2 in
	Postfix/25) print_postfix_rollback "$3" ;;
	Postfix/*) print_postfix_change "$3" ;;
	Exim/25)
		info "In Exim's configuration, change %s to 25 in daemon_smtp_ports and local_interfaces
			and delete the line \"self = send\". Then restart Exim." "$1"
		;;
	Exim/*) print_exim_change "$2" ;;
	mox/*)
		info "In mox.conf, set \"Port: %s\" in the public listener's SMTP section.
			Leave its IPs unchanged. Then restart mox." "$2"
		;;
	*)
		if is_container; then
			echo "$3" | while read -r old new; do print_mapping "$old" "$new"; done
			[ "$server" = container ] || info "Then, in the same directory, run:
				  docker compose up -d"
		else
			echo "$3" | while read -r old new; do print_listener "$old" "$new"; done
			[ "$server" != Stalwart ] || print_stalwart_rules "$1" "$2"
			info "Then restart the mail server."
		fi
		;;
	esac
}

# print_change FROM TO: says how to move $server from one port to the other.
print_change() {
	print_moves "$1" "$2" "$(moves_between "$1" "$2")"
}

# --- The way back ---

# describe_rollback PORT BINDINGS: says how $server gets from there back to port 25.
describe_rollback() {
	info "Once the relay is removed, move your mail server (%s) back to port 25." "$server"
	print_moves "$1" 25 "$(echo "$2" | rollback_moves)"
}

# save_rollback TEXT: writes the file that undo and leave print. undo reverts the setting `home` only if
# update_home_setting writes it, or has written it; a backup has the setting and this file, but not the journal.
save_rollback() {
	[ -n "$1" ] || die "Cannot write %s." "$rollback_file"
	has_line "$journal_dir/$part" "notice$tab$rollback_file" || journal notice "$rollback_file"
	setup_home="  meshctl setup home ${home_host:-localhost} 25$(home_options)"
	if home_is_relay || grep -q "${tab}home " "$journal_dir/$part" ||
		echo "$1" | grep -qFx "$setup_home"; then
		write_lines "$rollback_file" "$1"
	else
		write_lines "$rollback_file" "$1$newline$(info "Then run:
			%s" "$setup_home")"
	fi
}

# update_rollback: follows the server's bindings, without the faults that $report shows. The old text stays
# if setup cannot see now which server it is.
update_rollback() {
	if [ -e "$rollback_file" ] && { [ "$server" = '?' ] || { in_image && [ -z "$chosen_server" ]; }; }; then
		save_rollback "$(cat "$rollback_file")"
		return
	fi
	bindings=$(bindings_on "$server_port" | while read -r binding; do
		if is_container; then safe_mapping "$binding"; else echo "$binding"; fi
	done)
	save_rollback "$(describe_rollback "$server_port" "$bindings")"
}
