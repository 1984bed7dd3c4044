# SPDX-License-Identifier: GPL-3.0-or-later
# shellcheck shell=sh disable=SC2034,SC2154 # sourced by relay.sh, and shares its variables
#
# The operator's own mail server, if it is on this machine. It has to give port 25 to the relay, which then
# stands in front of it. These functions find it, say what to change in it, and test the result. They never
# change it.
#
# To add a server: a pattern in server_named, a name in one of the lists, and a case in print_change.

HOME_PORT=26 # below 1024, so that no local user can bind it while the server is down
WAIT_TRIES=150 # of 0.2 s
OWN_SERVER_TRANSPORT='smtp:[127.0.0.1]:27' # see instance/master.cf

# In the image, the operator chooses $named_server from these.
CONTAINER_SERVERS='mailcow docker-mailserver Mailu container'
HOST_SERVERS='Postfix Exim Stalwart mox maddy other'
named_server=''

# --- Finding it ---

# has_own_postfix: succeeds if Debian's Postfix is configured. One that setup has installed is not.
has_own_postfix() {
	[ "$mta" = postfix ] && [ -e /etc/postfix/main.cf ]
}

# postfix_services PORT: prints the services of that Postfix at PORT, but for those at a loopback address.
postfix_services() {
	has_own_postfix || return 0
	postconf -M 2>/dev/null | awk -v port="$1" '
		$2 != "inet" || $1 ~ /^(localhost|127[.][0-9.]+|\[::1\]):/ { next }
		$1 ~ "(^|:)" port "$" || (port == 25 && $1 ~ /(^|:)smtp$/) { print $1 }'
}

postfix_is_loopback_only() {
	! postconf -hx inet_interfaces 2>/dev/null | tr -s ', ' '\n' |
		grep -Eqvx 'loopback-only|localhost|127[.][0-9.]+|\[?::1]?'
}

# container_at PORT: prints the image of the container that publishes PORT.
container_at() {
	for engine in docker podman; do
		timeout 10 $engine ps --format '{{.Image}} {{.Ports}}' 2>/dev/null || :
	done | awk -v port=":$1->" 'index($0, port) { print $1; exit }'
}

# server_named TEXT DEFAULT: prints the server that the name of an image or of a program stands for.
server_named() {
	case $1 in
	*mailcow*) echo mailcow ;;
	*docker-mailserver*) echo docker-mailserver ;;
	*mailu*) echo Mailu ;;
	stalwart*) echo Stalwart ;;
	mox) echo mox ;;
	maddy) echo maddy ;;
	*) echo "$2" ;;
	esac
}

# server_at PORT: prints the name of the server that has PORT.
server_at() {
	if in_image; then
		echo "${named_server:-$(translate "outside this container")}"
		return
	fi
	program=$(listeners_at "$1" | awk '{ print $2; exit }')
	image=''
	case $program in '' | docker-proxy | conmon | rootless* | pasta*) image=$(container_at "$1") ;; esac
	if [ -n "$image" ]; then
		server_named "$image" container
	elif [ "${program:-master}" = master ] && [ -n "$(postfix_services "$1")" ]; then
		echo Postfix
	else
		server_named "$program" "${program:-?}"
	fi
}

# can_share_port_25: succeeds if those that listen at the loopback addresses leave the others to the relay.
# Only Postfix does (SO_REUSEPORT). The image cannot see the program, so it tries.
can_share_port_25() {
	if in_image; then
		perl -MIO::Socket::INET -e \
			'IO::Socket::INET->new(LocalPort => 25, ReuseAddr => 1, ReusePort => 1) or exit 1'
	else
		! listeners_at 25 | grep -qv ' master$'
	fi
}

# port_25_is_taken: succeeds if another server has the port, or will take it at its next start.
port_25_is_taken() {
	[ -z "$(foreign_programs_at_port_25)" ] || return 0
	can_share_port_25 || return 0
	[ -z "$(postfix_services 25)" ] || postfix_is_loopback_only || return 0
	# A container's port may have no listener, only a NAT rule.
	! relay_is_running && [ -n "$(ip -o address show to "$vpn_address")" ] &&
		smtp_check "$vpn_address" 25 >/dev/null
}

# find_own_server: sets $server_port to its port, or to nothing if there is no such server; and $server.
find_own_server() {
	server_port='' server=''
	if port_25_is_taken; then
		server_port=25
	elif ! home_is_relay; then
		[ -n "$home_host" ] && ! is_own_address "$home_host" || server_port=$home_port
	elif [ -n "$(listeners_at $HOME_PORT; postfix_services $HOME_PORT)" ] ||
		smtp_check "$vpn_address" $HOME_PORT >/dev/null; then
		server_port=$HOME_PORT
	elif [ -n "$domains" ]; then
		server_port=25 # the ingress delivers there
	fi
	[ -z "$server_port" ] || server=$(server_at "$server_port")
}

# --- What the operator changes ---

ask_to_type() {
	if in_image; then info "On the host, type:"; else info "Type:"; fi
}

# postfix_moves FROM TO: prints the commands that give its services another port.
postfix_moves() {
	services=$(postfix_services "$1")
	! in_image || services=$(echo "$1" | sed 's/^25$/smtp/') # as distributions name it
	for service in $services; do
		case $service in *:*) address=${service%:*}: ;; *) address='' ;; esac
		echo "  postconf -F '$service/inet/service=$address$2'"
	done
}

# print_postfix_change: its second line keeps port 25 for programs on this machine, such as webmail.
# A reload would not do: each smtpd(8) that has a client keeps the old port until that client has left.
print_postfix_change() {
	ask_to_type
	postfix_moves 25 $HOME_PORT
	chroot=n
	in_image || chroot=$(postconf -hF cleanup/unix/chroot 2>/dev/null)
	echo "  postconf -M 'localhost:25/inet=localhost:25 inet n - $chroot - - smtpd'"
	echo "  postconf -e 'best_mx_transport=$OWN_SERVER_TRANSPORT'"
	echo "  systemctl restart postfix"
}

print_postfix_way_back() {
	ask_to_type
	echo "  postconf -MX localhost:25/inet"
	postfix_moves "$server_port" smtp
	echo "  postconf -X best_mx_transport"
	echo "  systemctl restart postfix"
}

# print_exim_change: Exim freezes a message if it finds its own address behind the best MX. With `self` it
# connects there, to the relay. ignore_target_hosts would bounce the mail of a friend who has no other relay.
print_exim_change() {
	info "In the main part of Exim's configuration, write this. Keep any other port, such as 587:
		%s" "  daemon_smtp_ports = $HOME_PORT"
	info "Add this to its router dnslookup, or it freezes its mail for your friends as a loop:
		%s" "  self = send"
	info "Then restart it. Debian and Ubuntu have both in /etc/exim4/exim4.conf.template, or in conf.d."
}

# print_change FROM TO: says how to move $server from one port to the other.
print_change() {
	case $server/$2 in
	Postfix/25) print_postfix_way_back ;;
	Postfix/*) print_postfix_change ;;
	Exim/25)
		info "In Exim's configuration, change %s to 25 in daemon_smtp_ports, and delete the line \
			\"self = send\". Then restart it." "$1"
		;;
	Exim/*) print_exim_change ;;
	mailcow/*) info "In mailcow.conf, write SMTP_PORT=%s. Then type there: docker compose up -d" "$2" ;;
	docker-mailserver/*)
		info "In compose.yaml, change the port \"%s:25\" to \"%s:25\". Then type there: \
			docker compose up -d" "$1" "$2"
		;;
	Mailu/*)
		info "In docker-compose.yml, change the port \"%s:25\" of the service front to \"%s:25\", \
			without an address before it. Then type there: docker compose up -d" "$1" "$2"
		;;
	container/*) info "Start its container anew, with -p %s:25 in place of -p %s:25." "$2" "$1" ;;
	Stalwart/*)
		info "In its settings, bind the listener \"smtp\" to [::]:%s in place of [::]:%s. \
			Then restart it." "$2" "$1"
		;;
	mox/*)
		info "In mox.conf, write \"Port: %s\" under SMTP of the listener public. Then restart it." \
			"$2"
		;;
	maddy/*)
		info "In maddy.conf, change \"smtp tcp://0.0.0.0:%s\" to \"smtp tcp://0.0.0.0:%s\". Then \
			restart it." "$1" "$2"
		;;
	*) info "Change the port of its listener from %s to %s. Then restart it." "$1" "$2" ;;
	esac
}

# --- What setup proposes ---

# likely_domains: prints the claimed domains, and those that Debian's Postfix lists in main.cf itself.
likely_domains() {
	{
		echo "$domains"
		[ "$server" != Postfix ] || in_image ||
			postconf -hx mydestination virtual_mailbox_domains virtual_alias_domains 2>/dev/null
	} | tr -s ', ' '\n' | grep -x '[a-z0-9-]\{1,\}\(\.[a-z0-9-]\{1,\}\)\{1,\}' | grep -v '^localhost[.]' |
		sort -u | xargs
}

# likely_certificate: prints a value for the setting `certificate`, or nothing if the server does not tell.
likely_certificate() (
	[ "$server" = Postfix ] || exit 0
	for parameters in smtpd_tls_chain_files 'smtpd_tls_key_file smtpd_tls_cert_file' \
		'smtpd_tls_eckey_file smtpd_tls_eccert_file'; do
		# shellcheck disable=SC2046,SC2086 # one name a word
		set -- $(postconf -hx $parameters 2>/dev/null | tr , ' ')
		if is_certificate "${1:-}" "${2:-}"; then echo "$1 $2" && exit; fi
		if is_certificate "${1:-}" "${1:-}"; then echo "$1" && exit; fi
	done
	echo none
)

# is_certificate KEY_FILE CHAIN_FILE: succeeds if the first certificate of the chain is for that key.
is_certificate() {
	[ -f "$1" ] && [ -f "$2" ] && public_key=$(openssl pkey -in "$1" -passin pass: -pubout 2>/dev/null) &&
		[ "$public_key" = "$(openssl x509 -in "$2" -noout -pubkey 2>/dev/null)" ]
}

# --- Testing the result ---

# test_own_server: exits unless the server answers at $server_port, and refuses none of $domains.
test_own_server() {
	case $home_host in *:* | [0-9]*) address=$home_host ;; *) address=127.0.0.1 ;; esac
	# shellcheck disable=SC2086 # a list of words
	result=$(smtp_check "$address" "$server_port" $domains) ||
		die "Your mail server does not answer at port %s: %s. Start it. Then type again: \
			meshctl setup relay" "$server_port" "$result"
	refusal=$(printf '%s\n' "$result" | jq -r .refusal)
	[ -n "$refusal" ] || return 0
	die "Your mail server has to accept postmaster at each of your domains. It says: %s
		To see these domains, type: meshctl domain list" "$refusal"
}

# postfix_meets_itself: succeeds if that Postfix can find its own address behind a friend's MX record. It
# calls that a loop, and bounces the message unless best_mx_transport is set.
postfix_meets_itself() {
	has_own_postfix && ! postfix_is_loopback_only && [ -z "$(postconf -hx relayhost 2>/dev/null)" ] &&
		! postconf -hx default_transport 2>/dev/null | grep -q ':.'
}

# probes_at_relay SINCE: prints how many the relay has logged at its port for the operator's server.
probes_at_relay() {
	journalctl --quiet --since "@$1" -u "$relay_unit" | grep -c '/own-server/.* to=<mesh-probe@' || :
}

# can_probe_postfix: succeeds if both servers run, and DNS leads the relay's host name to an address of ours.
can_probe_postfix() {
	relay_is_running && postfix status 2>/dev/null && [ -n "$public4" ] &&
		[ -n "$(ip -o address show to "$public4")" ] &&
		getent ahostsv4 "$(relay_host_name)" | grep -qwF "$public4"
}

# probe_postfix: has it verify an address at that name, which sends no mail. Fails unless it asks the relay.
probe_postfix() {
	since=$(date +%s)
	before=$(probes_at_relay "$since")
	sendmail -bv -f '<>' "mesh-probe@$(relay_host_name)" >/dev/null 2>&1 || return 1
	tries=$WAIT_TRIES
	until [ "$(probes_at_relay "$since")" -gt "$before" ]; do
		[ $((tries -= 1)) -gt 0 ] || return 1
		sleep 0.2
	done
}

# test_way_to_friends: exits if the operator's Postfix would bounce its mail for friends.
test_way_to_friends() {
	postfix_meets_itself || return 0
	[ "$(postconf -hx best_mx_transport 2>/dev/null)" = "$OWN_SERVER_TRANSPORT" ] ||
		die "Your Postfix would bounce its mail for your friends as a loop. Type:
			%s" "  postconf -e 'best_mx_transport=$OWN_SERVER_TRANSPORT'; postfix reload"
	! can_probe_postfix || probe_postfix ||
		die "Your Postfix has not brought a probe to the relay, so its mail for your friends may \
			bounce. Its log says what it did with %s." "mesh-probe@$(relay_host_name)"
}
