# SPDX-License-Identifier: GPL-3.0-or-later
# shellcheck shell=sh disable=SC2034,SC2154 # shares its variables with lib.sh and own-server.sh
#
# Sets up the relay (SPEC 8): an instance of Postfix that is ours alone, at port 25. instance/ has its
# configuration. If the operator's own server has that port, the operator moves it, and the relay stands in
# front of it.
set -eu
export LC_ALL=C
part=relay
# shellcheck source=cli/scripts/setup/own-server.sh
. "$share/setup/own-server.sh"

OUTBOUND_PORT=2587
IMAGE_MANUAL=/usr/share/doc/meshd/doc/image.md

# --- Postfix's programs ---

installed_packages() {
	dpkg-query -W -f '${db:Status-Status} ${Package} ${Provides}\n' | sed -n 's/^installed //p'
}

# install_postfix: installs what is missing. If that is Postfix itself, Debian's instance must never start.
install_postfix() {
	packages=$(installed_packages)
	! printf '%s\n' "$packages" | grep -q '^postfix-lmdb ' || return 0
	present_mta=$(printf '%s\n' "$packages" | awk '/ mail-transport-agent/ { print $1; exit }')
	[ "${present_mta:-postfix}" = postfix ] ||
		die "The relay needs the package postfix, and apt would remove %s for it. Setup never \
			removes a mail server, so this machine can relay only with the container image: see \
			%s. With the package it can be a home: meshctl setup home" \
			"$present_mta" $IMAGE_MANUAL
	if [ -n "$present_mta" ]; then
		plan_change "apt-get install postfix-lmdb" || return 0
	else
		plan_change "apt-get install postfix postfix-lmdb. Debian's own Postfix stays switched \
			off." || return 0
		echo 'postfix postfix/main_mailer_type select No configuration' | debconf-set-selections
		for unit in postfix.service postfix@-.service; do
			journal mask $unit
			systemctl mask --quiet $unit 2>/dev/null # it would say that the unit does not exist
		done
	fi
	output=$(DEBIAN_FRONTEND=noninteractive apt-get -qq --no-remove --no-install-recommends \
		install postfix postfix-lmdb 2>&1) ||
		die "apt-get has failed. Type: apt update. Then type this again. It said:
			%s" "$(printf '%s\n' "$output" | tail -n 5)"
}

# --- In front of the operator's own server ---

# can_ask: succeeds if the operator has just agreed to the plan, at a terminal.
can_ask() {
	[ -n "${MESHD_PLAN:-}" ] && (: </dev/tty) 2>/dev/null
}

# ask DEFAULT FORMAT [ARG...]: sets $answer to a line from the terminal, or to DEFAULT if that is empty.
ask() {
	default=$1
	shift
	printf '%s%s ' "$(info "$@")" "${default:+ [$default]}"
	read -r answer </dev/tty || exit 1
	answer=${answer:-$default}
}

# choose_server: asks which server it is, if setup cannot see that, and still has to stand in front of it.
choose_server() {
	in_image && { [ "$server_port" = 25 ] || home_is_relay; } || return 0
	can_ask || die "Setup has to ask about your mail server. At a terminal, and without --yes, type: \
		meshctl setup relay"
	info "Setup cannot see your mail server from this container.
		In a container with a published port, it is one of: %s
		In the host's network, it is one of: %s" "$CONTAINER_SERVERS" "$HOST_SERVERS"
	while [ -z "$named_server" ]; do
		ask '' "Which is it?"
		named_server=$(echo "$CONTAINER_SERVERS $HOST_SERVERS" | tr ' ' '\n' |
			grep -iFx -e "$answer" || :)
	done
	server=$named_server
	case $server in Postfix | Exim) ;; *) return 0 ;; esac
	info "Make the whole change below. Setup can test the port, but not that your server still writes \
		to your friends. Send one a message, once you relay for that friend."
	[ "$server_port" = 25 ] || print_change 25 $HOME_PORT
}

# choose_domains: mail for a domain that is not claimed would be deferred until its sender gives up.
choose_domains() {
	if can_ask; then
		ask "$(likely_domains)" "For which domains does your mail server accept mail?"
		# shellcheck disable=SC2086 # one domain a word
		[ -z "$answer" ] || (set -f && meshctl --net "$net" domain add -- $answer >/dev/null)
		domains=$(meshctl --net "$net" --json domain list | jq -r '.[].domain' | xargs)
	fi
	[ -n "$domains" ] ||
		die "The relay passes on only the mail of domains that you have claimed. For each domain \
			of your mail server (%s), type: meshctl domain add DOMAIN
			If that server needs no mail from the Internet, let it listen at 127.0.0.1 only." \
			"$server"
}

# choose_certificate: without its key, the TLSA records and the MTA-STS policy of the old MX name would fail.
choose_certificate() {
	[ -z "$certificate" ] || return 0
	answer=''
	if in_image; then
		info "This container sees only the host's files that you have mounted: see %s" $IMAGE_MANUAL
	else
		answer=$(likely_certificate)
	fi
	! can_ask || ask "$answer" "Which files have its TLS key and its certificate? Type both, or none:"
	[ -n "$answer" ] ||
		die "The relay shows senders the certificate of your mail server (%s). Type: \
			meshctl config set certificate KEY_FILE CHAIN_FILE
			If it has none, type: meshctl config set certificate none" "$server"
	certificate=$answer
	require_certificate
	ensure_setting certificate "$certificate"
}

require_certificate() {
	[ "${certificate:-none}" = none ] || is_certificate "${certificate%% *}" "${certificate##* }" ||
		die "These files are missing, or are not a TLS key and its certificate: %s. Type: \
			meshctl config set certificate KEY_FILE CHAIN_FILE" "$certificate"
}

print_losses() {
	info "At port 25 it loses AUTH and tests before the greeting."
}

# wait_for_move: returns once the server has left port 25. Without a terminal, it exits instead.
wait_for_move() {
	while [ "$server_port" = 25 ]; do
		info "Your mail server (%s) has port 25, which the relay needs. Move it to port %s." \
			"$server" $HOME_PORT
		[ -n "${MESHD_PLAN:-}" ] || print_losses
		print_change 25 $HOME_PORT
		can_ask || die "Then type again: meshctl setup relay"
		ask '' "Do that in another terminal. Then press Enter."
		find_own_server
	done
}

# stand_in_front: makes the server the home behind the relay, and keeps the way back for undo and leave.
stand_in_front() {
	if [ "$check" = yes ]; then
		[ "$server_port" = 25 ] || return 0
		plan_change "The relay stands in front of your mail server (%s), which you move to port %s. \
			Setup says how, and changes nothing in it." "$server" $HOME_PORT || print_losses
		return 0
	fi
	choose_server
	choose_domains
	choose_certificate
	wait_for_move
	relay_is_running || test_own_server
	! has_line "$journal_dir/$part" "notice$tab$way_back" || return 0 # a backup has only the file
	journal notice "$way_back"
	write_lines "$way_back" "$(
		info "Your mail server (%s) needs port 25 back, once the relay is gone." "$server"
		print_change "$server_port" 25
		# undo reverts the setting only if adopt_home writes it.
		home_is_relay || info "Then type:
			%s" "  meshctl setup home ${home_host:-localhost} 25"
	)"
}

# adopt_home: has the ingress deliver to the server's new port.
adopt_home() {
	home_is_relay || return 0
	case " $CONTAINER_SERVERS " in
	*" $named_server "*) ensure_setting home "localhost $HOME_PORT container" ;; # see proxy_check.h
	*) ensure_setting home "localhost $HOME_PORT" ;;
	esac
	[ "$check" = yes ] || restart "meshd-ingress@$net" # its routing rule names the server's port
}

# --- The instance ---

require_free_outbound_port() {
	[ "$outbound_limit" = 0 ] || [ -z "$(listeners_at $OUTBOUND_PORT)" ] ||
		die "Port %s is used by another service. Type: meshctl config set outbound_limit no
			Then run this again." $OUTBOUND_PORT
}

wait_for_greeting() {
	tries=$WAIT_TRIES
	until relay_is_running && smtp_check 127.0.0.1 27 >/dev/null; do
		[ $((tries -= 1)) -gt 0 ] ||
			die "The relay has not started, and port 25 is closed. To see why, type: \
				meshctl service log relay"
		sleep 0.2
	done
}

start_relay() {
	entry="instance$tab$net"
	if relay_is_running && has_line "$journal_dir/$part" "$entry"; then
		[ "$check" = yes ] || meshctl --net "$net" relay-config
		return
	fi
	plan_change "The relay: a Postfix of its own at port 25. It accepts and queues mail for \
		friends." || return 0
	has_line "$journal_dir/$part" "$entry" || journal "$entry"
	meshctl --net "$net" relay-config
	systemctl enable --quiet "$relay_unit"
	systemctl restart "$relay_unit" || :
	wait_for_greeting
}

# --- Main ---

[ "$(id -u)" = 0 ] || die "Type it as root."
require_public_address
[ -e "$etc/tls.pem" ] || die "%s/tls.pem is missing. Type: meshctl init" "$etc"
other_net=$(sed -n "s/^instance$tab//p" "$journal_dir/$part" 2>/dev/null | grep -vFx "$net") &&
	die "This machine already relays for the net %s. It can do so for one net only." "$other_net"
require_certificate
require_free_outbound_port

find_own_server
install_postfix
if [ -n "$server_port" ]; then
	stand_in_front
	adopt_home
fi
[ "$server_port" = 25 ] || test_way_to_friends # still 25 only with --dry-run
ensure_mx_key
start_relay
enable_role relay "$relay"
finish
