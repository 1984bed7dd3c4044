# SPDX-License-Identifier: GPL-3.0-or-later
# shellcheck shell=sh
#
# Prints instructions for moving $server to another port, and for rolling back.
#
# The server keeps its listening addresses: on a new one, a port proxy could make external clients appear to
# come from a trusted address. safe_mapping makes two exceptions for containers.
#
# A list of moves has one "OLD NEW" line per binding (see bindings_on). NEW is "-" to remove the binding.
: || . "$share/variables.sh" # for shellcheck

# --- The moves ---

# with_port BINDING PORT: prints BINDING with its port replaced.
with_port() {
	if is_container; then
		echo "$1" | sed -E "s/[0-9]+(:[0-9]+)\$/$2\\1/"
	else
		case $server/$2 in Postfix/25) set -- "$1" smtp ;; esac
		echo "$1" | sed -E "s/[^:]+\$/$2/"
	fi
}

# relays_only_by_ipv6: succeeds if $report shows an open relay on IPv6 addresses only.
relays_only_by_ipv6() {
	has_result '.open_relay.result == "failed" and all(.open_relay.addresses[]; contains(":"))'
}

# safe_mapping MAPPING: adjusts a container's port mapping to avoid the problems in $report. Docker uses its
# port proxy for loopback mappings, and for IPv6 if the container has no IPv6 address.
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

# rollback_moves <BINDINGS: prints the moves back to port 25. Restores a container's original loopback mapping
# if setup widened it.
rollback_moves() {
	loopback=$(baseline '.bindings[]' | grep -m 1 '^127[.]' || :)
	while read -r old; do
		new=$(with_port "$old" 25)
		case $old in 0.0.0.0:*:*) new=${loopback:-$new} ;; esac
		[ "$old" = - ] || echo "$old $new"
	done
}

# --- Postfix ---

# print_postfix_moves MOVES: prints postconf commands. If the new service already exists, deletes the old one
# instead of renaming it, since a duplicate would stop Postfix.
print_postfix_moves() {
	echo "$1" | while read -r old new; do
		if [ "${new##*:}" != smtp ] && postfix_services "${new##*:}" | grep -qFx "$new"; then
			echo "  postconf -MX '$old/inet'"
		else
			echo "  postconf -F '$old/inet/service=$new'"
		fi
	done
}

# loopback_service MOVES: prints a service name that keeps port 25 available to local programs, if they could
# reach a service being moved. Uses "localhost" only if ::1 exists, or Postfix would fail to start.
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

# print_postfix_change MOVES: prints the commands for the move. A restart is required, because after a reload
# a busy smtpd(8) keeps the old port open until its client disconnects.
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

# print_yunohost_change PORT: after a change with postconf, YunoHost would stop updating Postfix's files.
print_yunohost_change() {
	hook=/etc/yunohost/hooks.d/conf_regen/20-postfix_meshd
	info "YunoHost will regenerate Postfix's files, which discards any manual edits."
	ask_to_run
	if [ "$1" = 25 ]; then
		echo "  rm -f $hook"
	else
		echo "  install -D $share/setup/yunohost-hook.sh $hook"
		[ "$1" = 26 ] || echo "  sed -i 's/^port=26/port=$1/' $hook"
	fi
	echo "  yunohost tools regen-conf postfix --force"
}

print_best_mx_change() {
	if is_yunohost; then
		print_yunohost_change "$server_port"
	else
		ask_to_run "postconf -e 'best_mx_transport=$BEST_MX_TRANSPORT'; postfix reload"
	fi
}

# --- Other servers ---

# print_exim_change PORT: Exim freezes a message if the best MX resolves to its own address. "self = send"
# makes it connect anyway, which reaches the relay. ignore_target_hosts would bounce mail to a friend who has
# no other relay.
print_exim_change() {
	info "Set this in Exim's main configuration section, keeping other ports such as 587:
		%s" "  daemon_smtp_ports = $1"
	info "Add this to the dnslookup router, or Exim will freeze mail to your friends as a loop:
		%s" "  self = send"
	info "If local_interfaces includes the old port, change it there too, but keep the address."
	info "On Debian and Ubuntu, these settings are in /etc/exim4/exim4.conf.template or conf.d.
		Then restart Exim."
}

# print_stalwart_rules FROM TO: by default, Stalwart treats every port except 25 as a submission port.
print_stalwart_rules() {
	info "On all ports but one, Stalwart requires a login and skips SPF and DMARC checks.
		Use %s instead of %s in every rule that tests local_port, including the defaults:
		AUTH stage, EHLO stage, DATA stage (headers), SPF, DMARC and reverse IP." "$2" "$1"
}

# print_mapping OLD NEW: explains how to change one container port mapping.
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

# print_listener OLD NEW: explains how to change one listener for a server on the host.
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

# print_moves FROM TO MOVES: prints the instructions for these moves.
print_moves() {
	if [ "$server" = Postfix ] && is_yunohost; then
		print_yunohost_change "$2"
		return
	fi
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

# print_change FROM TO: explains how to move $server from one port to the other.
print_change() {
	print_moves "$1" "$2" "$(moves_between "$1" "$2")"
}

# --- Rollback ---

# describe_rollback PORT BINDINGS: explains how to move $server from PORT back to port 25.
describe_rollback() {
	info "Once the relay is removed, move your mail server (%s) back to port 25." "$server"
	print_moves "$1" 25 "$(echo "$2" | rollback_moves)"
}

# save_rollback TEXT: writes the instructions that undo and leave print. Appends a `setup home` command if
# undo cannot revert that setting from the journal, for example after restoring a backup, which has no
# journal.
save_rollback() {
	[ -n "$1" ] || die "Cannot write %s." "$rollback_file"
	has_line "$journal_dir/$part" "notice$tab$rollback_file" || journal notice "$rollback_file"
	setup_home="  $meshctl setup home ${home_host:-localhost} 25$(home_options)"
	if home_is_relay || grep -q "${tab}home " "$journal_dir/$part" ||
		echo "$1" | grep -qFx "$setup_home"; then
		write_lines "$rollback_file" "$1"
	else
		write_lines "$rollback_file" "$1$newline$(info "Then run:
			%s" "$setup_home")"
	fi
}

# update_rollback: regenerates the rollback instructions from the server's current bindings, adjusted by
# safe_mapping. Keeps the old text if the server can no longer be identified.
update_rollback() {
	if [ -e "$rollback_file" ] &&
		{ [ "$server" = '?' ] || { in_image && [ -z "$chosen_server" ]; }; }; then
		save_rollback "$(cat "$rollback_file")"
		return
	fi
	bindings=$(bindings_on "$server_port" | while read -r binding; do
		if is_container; then safe_mapping "$binding"; else echo "$binding"; fi
	done)
	save_rollback "$(describe_rollback "$server_port" "$bindings")"
}
