# SPDX-License-Identifier: GPL-3.0-or-later
# shellcheck shell=sh
#
# Detects the operator's mail server, if it is on this machine. That server must give up port 25 so that the
# relay can run in front of it. server-move.sh prints the instructions and server-tests.sh tests the result.
# None of these scripts modifies the server.
#
# To add a server, add a pattern to server_on, a name to one of the lists below, and a case to print_moves.
: || . "$share/variables.sh" # for shellcheck

WAIT_TRIES=150 # polling attempts, 0.2 s apart
BEST_MX_TRANSPORT='smtp:[127.0.0.1]:27' # see instance/master.cf
UNLISTED=unlisted! # in a list of domains, stands for those that cannot be listed

# The choices for $chosen_server in the container image, where the server cannot be detected.
CONTAINER_SERVERS='mailcow docker-mailserver Mailu container'
HOST_SERVERS='Postfix Exim Stalwart mox maddy other'
chosen_server=''

# --- Detection ---

# has_system_postfix: succeeds if the system's default Postfix instance is configured. A Postfix that setup
# installed only for the relay does not count.
has_system_postfix() {
	[ -e "$postfix_config_dir/main.cf" ] || return
	[ "$mta" != postfix ] || return 0
	# Even with `mta other`, a Postfix that is listening must make way for the relay.
	! in_image && { listeners_on 25 && listeners_on 26; } | grep -q ' master$'
}

# postfix_services PORT: prints the system Postfix's services on PORT, except loopback ones.
postfix_services() {
	has_system_postfix || return 0
	postconf -M 2>/dev/null | awk -v port="$1" '
		$2 != "inet" || $1 ~ /^(localhost|127[.][0-9.]+|\[::1\]):/ { next }
		$1 ~ "(^|:)" port "$" || (port == 25 && $1 ~ /(^|:)smtp$/) { print $1 }'
}

postfix_is_loopback_only() {
	! postconf -hx inet_interfaces 2>/dev/null | tr -s ', ' '\n' |
		grep -Eqvx 'loopback-only|localhost|127[.][0-9.]+|\[?::1]?'
}

# postfix_may_see_mx_loop: succeeds if the system Postfix could resolve a friend's MX to its own address.
postfix_may_see_mx_loop() {
	has_system_postfix && ! postfix_is_loopback_only && [ -z "$(postconf -hx relayhost 2>/dev/null)" ] &&
		! postconf -hx default_transport 2>/dev/null | grep -q ':.'
}

# container_on PORT: prints the image of the container that publishes PORT, followed by each mapping for that
# port as [ADDRESS:]PORT:INNER_PORT.
container_on() {
	for engine in docker podman; do
		containers=$(timeout 10 $engine ps -q 2>/dev/null) || continue
		[ -n "$containers" ] || continue
		# shellcheck disable=SC2086 # split into words
		timeout 10 $engine inspect $containers 2>/dev/null || :
	done | jq -rs --arg port "$1" '
		def address: if . == "" then "" elif contains(":") then "[\(.)]:" else "\(.):" end;
		def mappings: .HostConfig.PortBindings // {} | to_entries[] | select(.key | endswith("/tcp"))
			| (.key | rtrimstr("/tcp")) as $inner | .value[]? | select(.HostPort == $port)
			| "\(.HostIp // "" | address)\($port):\($inner)";
		first(.[][] | [.Config.Image, mappings] | select(length > 1))[]'
}

# server_on PORT: prints the name of the server that is using PORT.
server_on() {
	if in_image; then
		echo "${chosen_server:-$(translate "outside this container")}"
		return
	fi
	program=$(listeners_on "$1" | awk '{ print $2; exit }')
	image=''
	case $program in '' | docker-proxy | dockerd | conmon | rootless* | pasta*)
		image=$(container_on "$1" | head -n 1)
		image=${image:-$program} # root does not see another user's containers
		;;
	esac
	case $image/$program in
	*mailcow*/*) echo mailcow ;;
	*docker-mailserver*/*) echo docker-mailserver ;;
	*mailu*/*) echo Mailu ;;
	/ | /master) if [ -n "$(postfix_services "$1")" ]; then echo Postfix; else echo "${program:-?}"; fi ;;
	/stalwart*) echo Stalwart ;;
	/exim*) echo Exim ;;
	/*) echo "$program" ;;
	*) echo container ;;
	esac
}

is_container() {
	case " $CONTAINER_SERVERS " in *" $server "*) ;; *) return 1 ;; esac
}

# listening_addresses PORT: prints each listener as ADDRESS:PORT, with "*" for a dual-stack wildcard.
listening_addresses() {
	listeners_on "$1" | awk -v port="$1" '{ print $1 ":" port }' | sort -u
}

# bindings_on PORT: prints $server's listeners on PORT in its own notation, one per line: container port
# mappings, Postfix service names, or ADDRESS:PORT.
bindings_on() (
	if is_container; then
		mappings=$(container_on "$1" | tail -n +2)
		[ -n "$mappings" ] || mappings=$(listening_addresses "$1" | sed 's/$/:25/')
		case $mappings in '' | *'*'* | *'[::]'*0.0.0.0* | *0.0.0.0*'[::]'*) mappings=$1:25 ;; esac
		echo "$mappings"
	elif [ "$server" != Postfix ]; then
		listening_addresses "$1" | grep . || echo "*:$1"
	elif in_image; then
		echo "$1" | sed 's/^25$/smtp/' # the usual name in master.cf
	else
		postfix_services "$1"
	fi
)

# port_25_is_taken: succeeds if another server is using the port or will bind it when it next starts.
port_25_is_taken() {
	[ -z "$(other_programs_on_port_25)" ] || return 0
	can_bind 25 0.0.0.0 :: || return 0 # only Postfix can share the port from 127.0.0.1
	[ -z "$(postfix_services 25)" ] || postfix_is_loopback_only || return 0
	# A container's port may have no listener, only a NAT rule.
	! relay_is_running && [ -n "$(ip -o address show to "$vpn_address")" ] &&
		smtp_check "$vpn_address" 25 >/dev/null
}

# find_mail_server: sets $server and $server_port. Both are empty if there is no local mail server.
find_mail_server() {
	server_port='' server=''
	if port_25_is_taken; then
		server_port=25
	elif server_has_left_high_port; then
		server_port=$HOME_PORT
	elif ! home_is_relay; then
		[ -n "$home_host" ] && ! is_local_address "$home_host" || server_port=$home_port
	elif [ -n "$(listeners_on "$HOME_PORT"; postfix_services "$HOME_PORT")" ] ||
		[ -n "$(container_on "$HOME_PORT")" ] ||
		smtp_check "$vpn_address" "$HOME_PORT" >/dev/null; then
		server_port=$HOME_PORT
	elif [ -n "$domains" ]; then
		server_port=25 # the ingress's default
	fi
	[ -z "$server_port" ] || server=$(server_on "$server_port")
}

# home_options: prints the options after the port in the `home` setting, each preceded by a space.
home_options() {
	awk '{ sub(/[#\r].*/, "") } $1 == "home" { for (i = 4; i <= NF; i++) printf " %s", $i }' \
		"$etc/meshd.conf"
}

# is_proxy_allowed: succeeds if the operator accepts that the server cannot see senders' addresses.
is_proxy_allowed() {
	home_options | grep -qw hidden
}

# --- Suggested defaults ---

# postfix_lists PARAMETER...: prints the entries in these parameters of the system Postfix, expanding files
# and tables. Prints $UNLISTED for each one that cannot be expanded.
postfix_lists() (
	set -f
	has_word 'Postfix YunoHost' "$server" && ! in_image || exit 0
	for item in $(postconf -hx "$@" 2>/dev/null | tr , ' '); do
		case $item in
		/*) { read_postfix_table "$item" || echo "$newline$UNLISTED"; } | sed 's/#.*//' ;;
		*:*) { read_postfix_table "$item" || echo "$newline$UNLISTED"; } | first_words ;;
		*) echo "$item" ;;
		esac 2>/dev/null
		echo # a file may lack its last line break
	done
)

postfix_domains() {
	postfix_lists "$@" | domain_names
}

first_words() {
	awk '{ sub(/[#:].*/, ""); print $1 }'
}

exim_setting() {
	"$(command -v exim4 || echo exim)" -bP "$1" 2>/dev/null | sed 's/^[^=]*= *//; s/; */;/g'
}

# exim_lists: like postfix_lists, for Exim's local_domains.
exim_lists() (
	set -f
	[ "$server" = Exim ] && ! in_image || exit 0
	owner=$(exim_setting exim_user) items=$(exim_setting +local_domains | tr : ' ')
	for item in ${items:-$UNLISTED}; do
		path=${item#*;}
		case $item in
		dsearch*';'/*) read_for "$owner" "$path" ls -- "$path" ;;
		/* | *lsearch*';'/*) read_server_file "$owner" "$path" ;;
		*';'* | [+*^]* | *'$'*) false ;; # a database, another list, a pattern or an expansion
		*) echo "$item" ;;
		esac 2>/dev/null || echo "$newline$UNLISTED"
		echo
	done | first_words
)

hosted_lists() {
	postfix_lists mydestination virtual_mailbox_domains virtual_alias_domains
	exim_lists
}

# can_list_domains: succeeds if hosted_lists has every domain of $server.
can_list_domains() {
	has_word 'Postfix YunoHost Exim' "$server" && ! in_image && ! hosted_lists | grep -qaFx "$UNLISTED"
}

# domain_names <TEXT: prints each word that is a domain once, in lower case.
domain_names() {
	tr -s ", \r$tab" '\n' | tr '[:upper:]' '[:lower:]' | grep -aEx '[a-z0-9][a-z0-9-]*([.][a-z0-9-]+)+' |
		grep -v '^localhost[.]' | sort -u
}

# unclaimed: filters out the input lines that are in $domains.
unclaimed() {
	grep -vFx -e "$(echo "$domains" | tr ' ' '\n')" | xargs
}

# relayed_domains: prints the unclaimed domains for which the system Postfix is a backup MX or gateway. Below
# compatibility_level 2, relay_domains also includes mydestination.
relayed_domains() {
	postfix_domains relay_domains | grep -vFx -e "$(postfix_domains mydestination)" | unclaimed
}

# trusted_networks: prints the entries of the system Postfix's mynetworks that may include other hosts.
trusted_networks() (
	set -f
	networks=$(postconf -hx mynetworks 2>/dev/null) || exit
	for network in $(echo "$networks" | tr , ' '); do
		case $network in
		!* | localhost | 127.* | '[::1]'* | '[::ffff:127.'* | '[fe80:'*) continue ;;
		esac
		single=$(echo "$network" | sed -nE 's,^([0-9.]+)(/32)?$|^\[(.*)\](/128)?$,\1\3,p')
		(has_address "$single" 2>/dev/null) || echo "$network"
	done | paste -sd ' '
)

# public_names: filters out names that exist only in a private network.
public_names() {
	grep -Ev '[.](local|localdomain|localhost|lan|home|internal|invalid|onion|arpa|fritz[.]box)$' || :
}

is_host_name() {
	{ postconf -hx myhostname; hostname -f; } 2>/dev/null | grep -qiFx -e "$1"
}

# is_only_host_name NAME: succeeds for this machine's own name, unless it has an MX record or virtual
# mailboxes. Installers add that name to mydestination whether or not it receives mail.
is_only_host_name() {
	is_host_name "$1" && ! postfix_domains virtual_mailbox_domains | grep -qFx -e "$1" &&
		[ "$(mx_of "$1" 2>/dev/null | jq '.status == "ok" and .records == []')" = true ]
}

has_mx() {
	[ "$(mx_of "$1" 2>/dev/null | jq '.records | length > 0')" = true ]
}

# missing_domains: prints the public domains that $server hosts and that have not been added, as far as its
# configuration can be listed. The machine's own name counts only if it has an MX record.
missing_domains() {
	for candidate in $(hosted_lists | domain_names | public_names | unclaimed); do
		if ! is_host_name "$candidate" || has_mx "$candidate"; then echo "$candidate"; fi
	done
}

# suggest_domains: sets $suggested to the claimed domains, and the other public ones that Postfix accepts.
suggest_domains() {
	suggested=$domains omitted=''
	for candidate in $(postfix_domains mydestination virtual_mailbox_domains virtual_alias_domains \
		relay_domains | public_names | unclaimed); do
		if is_only_host_name "$candidate"; then
			omitted="${omitted:+$omitted }$candidate"
		else
			suggested="${suggested:+$suggested }$candidate"
		fi
	done
	if [ -z "$suggested" ]; then
		suggested=$omitted
	elif [ -n "$omitted" ]; then
		info "The host name %s has no MX record. Add it below only if it receives mail \
			from the Internet." "$omitted"
	fi
}

# likely_certificate: suggests a value for the `certificate` setting. Prints nothing if the server's files are
# unknown or unusable.
likely_certificate() (
	[ "$server" = Postfix ] || exit 0
	has_files=no
	for parameters in smtpd_tls_chain_files 'smtpd_tls_key_file smtpd_tls_cert_file' \
		'smtpd_tls_eckey_file smtpd_tls_eccert_file'; do
		# shellcheck disable=SC2046,SC2086 # split into words
		set -- $(postconf -hx $parameters 2>/dev/null | tr , ' ')
		[ "${1:-none}" != none ] || continue
		has_files=yes
		if [ "${2:-$1}" != "$1" ] && is_certificate "$1 $2"; then echo "$1 $2" && exit; fi
		if is_certificate "$1"; then echo "$1" && exit; fi
	done
	[ $has_files = yes ] || echo none
)
