# SPDX-License-Identifier: GPL-3.0-or-later
# shellcheck shell=sh disable=SC2034,SC2154 # shares its variables with meshctl and the other scripts
#
# Functions for the scripts that root runs. `meshctl setup PART` puts this file before the part; doctor.sh,
# vpn.sh and undo.sh source it. meshctl (cli/script.c) sets these variables:
#
#   net                  name of the instance
#   meshctl              what the operator types for it: "meshctl", with --net if there are several
#   etc, var, share      /etc/meshd/NET, /var/lib/meshd/NET, and the directory of these scripts
#   tinc, wireguard      /etc/tinc/NET and /etc/wireguard, whether or not they exist
#   vpn                  tinc or wireguard if `meshctl init` created the VPN; else empty
#   name, key, host      the member's name, its KEY, and its host's label in the pool zone;
#                        key and host are empty if the user cannot read the key file
#   labels               the KEY16 of each friend and of the member, separated by spaces
#   mta                  the operator's own mail server: postfix, exim or other
#   vpn_address, port    where meshd listens
#   ingress_port         where relays deliver our mail
#   public4, public6     the public addresses; empty: none, or not known yet
#   dynamic              yes if they may change; else no
#   pools, domains       the pool zones and the claimed domains, separated by spaces
#   relay, publish       yes or no
#   queue_lifetime       in days
#   relay_log            memory or disk
#   outbound_limit       recipients per friend and day; 0: no outbound mail
#   disk_free_min_mb     with less space, a disk counts as full
#   home_host, home_port from the setting `home`; for this machine home_host is empty; home_port 0: not set
#   certificate          that setting: "KEY_FILE CHAIN_FILE", one file with both, or "none"; empty: not set
#
# paths.sh adds the paths that differ between systems. After the package is removed, undo.sh runs without the
# variables above, with copies of this file and of that.
#
# `set -e` ignores a failure inside a condition, on the left of a pipe, or in a $(...) that is not a whole
# assignment, and Debian 12's sh has no pipefail. Before writing or deleting anything based on a program's
# output, assign that output to a variable in a command of its own.

# shellcheck source=/dev/null
[ -z "${share:-}" ] || . "$share/paths.sh"

tab=$(printf '\t')
newline='
'

# in_image: succeeds in the container of debian/image. It has the host's network, but sees neither the host's
# processes nor its files.
in_image() {
	[ -n "${MESHD_IN_IMAGE:-}" ]
}

# has_systemd: fails where the operator starts the services, as meshd(8) says. The image imitates systemd.
has_systemd() {
	[ -d /run/systemd/system ]
}

# --- Messages ---
#
# A message is an English printf format and its arguments. dev/translations extracts it from the calls of
# every function whose comment has a synopsis with the same last two arguments as that of translate, below.
# The format is one double-quoted word without variables. Tabs in it are dropped, so it can be continued on
# an indented line, after a backslash. Without the backslash the line break is part of the message.

# translate FORMAT [ARG...]: prints the message in the language of MESHD_LANGUAGE or LANG. It stays English
# if gettext or the catalogue is missing, as after the package was removed.
translate() (
	set -f
	IFS=$tab format=''
	for piece in $1; do format=$format$piece; done
	shift
	language=${MESHD_LANGUAGE:-${LANG:-C}}
	case $language in
	en* | C | C.* | POSIX) ;;
	*)
		# cli/i18n.c explains the slash.
		translated=$(env LC_ALL=/C.UTF-8 LANGUAGE="$language" TEXTDOMAINDIR="${MESHD_LOCALEDIR:-}" \
			gettext --domain=meshd -- "$format" 2>/dev/null) && format=$translated
		;;
	esac
	# Add --net to every command that is not marked {remote}; see cli/net_option.h.
	case $format in
	*meshctl*)
		format=$(printf '%s.' "$format" | sed "s/{remote}meshctl/{remote}/g
			s/meshctl \([a-z%]\)/${meshctl:-meshctl} \1/g; s/{remote}/meshctl/g")
		format=${format%.} # the dot preserved any trailing newlines
		;;
	esac
	# shellcheck disable=SC2059 # the format is a literal of ours, or its translation
	printf -- "$format\n" "$@"
)

# info FORMAT [ARG...]: prints the message without control characters; an argument may come from a peer.
info() {
	translate "$@" | tr -d '\000-\010\013-\037\177'
}

# die FORMAT [ARG...]: prints the message as an error, and exits with 1.
die() {
	info "$@" >&2
	exit 1
}

# quote TEXT: formats another program's output for inclusion in a message.
quote() {
	printf '%s\n' "$1" | sed 's/^/  > /'
}

# ask_to_run [COMMAND]: introduces commands for the operator to run on the host, and prints COMMAND.
ask_to_run() {
	if in_image; then info "On the host, run:"; else info "Run:"; fi
	[ $# = 0 ] || printf '  %s\n' "$1"
}

# explain REASON: prints a reason from the output of one of meshd's jobs, in the operator's language.
explain() {
	LC_ALL=${MESHD_LANGUAGE:-${LANG:-C}} meshctl --net "$net" explain -- "$1"
}

# --- Privileges ---

# unprivileged OPTION... PROGRAM [ARGUMENT...]: runs PROGRAM with these options of setpriv(1), and returns its
# status. Another process of that user could take PROGRAM over, and keep its descriptors. So PROGRAM gets none
# of our terminal, not even for output, since such a descriptor can be read too. It writes to pipes, and
# loses control characters in its errors. The new session keeps it from firewall_fix /dev/tty. The status is 1 if
# its output cannot be written, which PROGRAM itself may not notice.
unprivileged() (
	set +e
	[ ! -t 0 ] || exec </dev/null
	exec 3>&1
	helper_status=$(
		{
			{
				{
					setsid -w setpriv --no-new-privs "$@" \
						3>&- 4>&- 5>&- 6>&- 7>&- 8>&- 9>&-
					echo $? >&4
				} 2>&1 >&5 | tr -d '\000-\010\013-\037\177' >&2
			} 5>&1 | cat >&3
		} 4>&1
	) || exit 1
	exit "${helper_status:-1}"
)

# as_meshd PROGRAM [ARGUMENT...]: runs PROGRAM as the owner of $var, or as nobody. Root reads whatever meshd
# can write only in this way.
as_meshd() {
	if getent group meshd-ingress >/dev/null; then
		set -- --groups meshd-ingress "$@"
	else
		set -- --clear-groups "$@"
	fi
	unprivileged --reuid "$(stat -c %u "$var" 2>/dev/null || id -u nobody)" \
		--regid "$(stat -c %g "$var" 2>/dev/null || id -g nobody)" "$@"
}

# meshd_job NAME <REQUEST: runs a job of meshd, with its rights. proto/jobs.c has the fields of its JSON.
meshd_job() {
	as_meshd meshd --net "$net" --job "$1"
}

# mx_of DOMAIN: prints the answer of the job mx-lookup.
mx_of() {
	printf '{"domains": ["%s"]}' "$1" | meshd_job mx-lookup | jq -c '.answers[0]'
}

# delegation_of POOL: prints the result of the job delegation. Its answer is .pools[0].
delegation_of() {
	printf '{"pools": [{"pool": "%s"}]}' "$1" | meshd_job delegation
}

# smtp_check ADDRESS PORT [DOMAIN...]: prints the result of the job smtp-check, or why there is no session.
smtp_check() {
	jq -n '$ARGS.positional | {address: .[0], port: (.[1] | tonumber), domains: .[2:]}' --args "$@" |
		meshd_job smtp-check 2>&1
}

# test_server PORT [DOMAIN...]: tests the mail server at that port of this machine with the ingress' own code,
# for root. Adds the routing rule for PORT. Prints one object, in which each "result" is "passed", "failed" or
# "not_run", and each "reason" is a reply or something for `explain`:
#
#   ipv4, ipv6   the way for foreign clients: result, address, reason, and a cause: "refused", "silent",
#                "no-rule", "rewritten", "proxy", or "" if the way is direct
#   domains      a list of: domain; stranger and postmaster, which are the result, code and reason of RCPT
#                for postmaster from a foreign client and from this machine
#   open_relay   result, reason, the addresses that relay, and the number of those that are unanswered
test_server() {
	sh "$share/ingress-rules.sh" "$net" "$1" >/dev/null 2>&1 || : # the result says so
	meshd-ingress --net "$net" --helo "$(helo_name 2>/dev/null)" --test-server "$@"
}

# lacks_zone POOL: succeeds unless this machine's name server is seen to answer for the pool.
lacks_zone() {
	! printf '{"zone": "%s"}' "$1" | meshd_job soa-serial | jq .soa_serial | grep -q '^[1-9]'
}

# require_resolver: exits if this machine's resolver doesn't work. Says so if that could not be tested. Each
# DNS job tests the resolver first, and this one has nothing else to do.
require_resolver() {
	resolver_failure=$(echo '{"pools": []}' | meshd_job delegation 2>&1) && return
	case $(printf %s "$resolver_failure" | jq -r .failure 2>/dev/null) in
	no-system-resolver)
		die "This machine's DNS resolver is not working.
			Put a working one, such as your provider's, in /etc/resolv.conf:
			  nameserver ADDRESS
			If that file lists 127.0.0.53, set DNS=ADDRESS in /etc/systemd/resolved.conf
			instead and restart systemd-resolved. Then run this command again."
		;;
	no-configured-resolver)
		die "None of the resolvers in meshd.conf is working. To use the system's, run:
			  meshctl config unset resolvers"
		;;
	*) announce "Could not check the DNS resolver: %s" "$resolver_failure" ;;
	esac
}

# --- Changes and their journal ---
#
# Each script in setup/ sets $part, announces every change with plan_change, records it with journal, and
# ends with finish. With --dry-run it changes nothing. meshctl shows the output of such a run, asks, and runs
# the script again with that output in MESHD_PLAN. A script exits with 2 if its arguments are wrong.

check=no   # yes: --dry-run was given
missing=no # yes: a change was planned
journal_dir=$(dirname "${etc:-/etc/meshd/NET}")/undo # one file for each part; only root writes here

umask 022 # other users' programs read the files that setup writes
[ "${1:-}" != --dry-run ] || check=yes
[ $check = yes ] || [ "$(id -u)" = 0 ] || die "This command must be run as root."

# announce FORMAT [ARG...]: is info, unless the operator has read the message in the plan.
announce() {
	announcement=$(info "$@")
	case ${MESHD_PLAN:-} in
	*"$announcement"*) ;;
	*) printf '%s\n' "$announcement" ;;
	esac
}

# plan_change FORMAT [ARG...]: announces a change. Succeeds if the caller is to make it, fails with --dry-run.
plan_change() {
	if [ $missing = no ] && [ $check = no ]; then
		[ -n "${MESHD_PLAN:-}" ] || info "Making these changes:"
	elif [ $missing = no ]; then
		info "Setup needs to make these changes:"
	fi
	missing=yes
	announce "%s" "$(info "$@" | sed '1s/^/- /; 2,$s/^/  /')"
	[ $check = no ]
}

# journal KIND FIELD...: records a change for undo.sh, which lists the kinds. No field may be empty, or
# contain a tab or a line break.
journal() (
	[ -d "$journal_dir" ] || mkdir -p "$journal_dir"
	IFS=$tab
	printf '%s\n' "$*" >>"$journal_dir/$part" && sync "$journal_dir/$part"
)

# matches ARGUMENT...: is `grep -qs`, but exits if grep was killed or could not run.
matches() {
	grep -qs "$@" && return
	[ $? -le 2 ] || exit 1
	return 1
}

# has_line FILE LINE: succeeds if FILE exists and has exactly this line.
has_line() {
	matches -Fx -e "$2" "$1"
}

# replace_file NEW FILE: renames NEW, so that a power cut can neither empty FILE nor bring the old one back.
replace_file() {
	sync "$1" && mv -T "$1" "$2" && sync "$(dirname "$2")"
}

# sync_tree DIRECTORY: writes it to the disk, with all that it holds.
sync_tree() {
	find "$1" -exec sync {} +
}

# write_file FILE TEXT: creates or replaces FILE at once, with exactly TEXT. A server that reads it meanwhile,
# or after a crash or on a full disk, finds the old text or the new. Owner, mode and a symbolic link stay.
# No server reads the temporary file from a conf.d, since its name begins with a dot.
write_file() {
	try_write_file "$(readlink -f -- "$1")" "$2" || die "Cannot write %s." "$1"
}

try_write_file() (
	[ -n "$1" ] || exit
	new=$(mktemp "${1%/*}/.meshd-XXXXXX") || exit
	trap 'rm -f "$new"' EXIT
	chmod 644 "$new" || exit
	[ ! -e "$1" ] || cp --attributes-only --preserve=mode,ownership "$1" "$new" || exit
	printf '%s' "$2" >"$new" && replace_file "$new" "$1"
)

# write_lines FILE TEXT: is write_file with a final line feed.
write_lines() {
	write_file "$1" "$2
"
}

# add_line FILE LINE: appends LINE, and journals that. Creates FILE if it is missing.
add_line() {
	journal line "$1" "$2"
	# The final dot protects trailing line feeds from the command substitution.
	old_lines=$({ [ ! -e "$1" ] || awk 1 "$1"; } && echo .) || die "Cannot write %s." "$1"
	write_lines "$1" "${old_lines%.}$2"
}

# change_line FILE OLD NEW: like replace_line, and journals that.
change_line() {
	journal change "$1" "$2" "$3"
	replace_line "$1" "$2" "$3"
}

# replace_line FILE OLD [NEW]: replaces the first line that equals OLD, or deletes it if there is no NEW.
replace_line() (
	has_line "$1" "$2" || return 0
	match=$(grep -anFx -m 1 -e "$2" "$1") || exit
	number=${match%%:*}
	# The final dot protects trailing line feeds from the command substitution.
	text=$(
		head -n $((number - 1)) "$1" || exit
		[ -z "${3:-}" ] || printf '%s\n' "$3"
		tail -n +$((number + 1)) "$1" && echo .
	) || exit
	write_file "$1" "${text%.}"
)

# restart SERVICE: restarts it now, and again after undo.
restart() {
	journal restart "$1"
	service "$1" restart </dev/null >/dev/null 2>&1 || info "Could not restart %s. Restart it manually." \
		"$1"
}

# require_public_address: exits unless this server has a public IPv4 address, or waits to learn a dynamic one.
require_public_address() {
	[ "$dynamic" = no ] || [ -n "$public6" ] || return 0
	[ -n "$public4" ] || [ -z "$public6" ] ||
		die "This server has only IPv6, which many senders cannot use.
			It can be a home, but not a relay or a publisher.
			If it does have a public IPv4 address, run:
			  meshctl config add public_address ADDRESS"
	[ -n "$public4" ] || die "This role needs a public IPv4 address. To set one, run:
		  meshctl config add public_address ADDRESS"
}

# ensure_setting SETTING VALUE: gives a setting of meshd.conf this value.
ensure_setting() {
	old_line=$(grep -m 1 "^[[:blank:]]*$1[[:blank:]]" "$etc/meshd.conf") || [ $? = 1 ]
	[ "$old_line" != "$1 $2" ] || return 0
	plan_change "Set \"%s\" in %s." "$1 $2" "$etc/meshd.conf" || return 0
	if [ -n "$old_line" ]; then
		change_line "$etc/meshd.conf" "$old_line" "$1 $2"
	else
		add_line "$etc/meshd.conf" "$1 $2"
	fi
}

# enable_role SETTING VALUE: sets "relay" or "publish" to yes in meshd.conf, unless VALUE is yes already.
enable_role() {
	[ "$2" = yes ] || ensure_setting "$1" yes
	# Without systemd, meshd notices the change within seconds.
	[ $check = yes ] || [ $missing = no ] || systemctl try-reload-or-restart "meshd@$net" 2>/dev/null || :
}

# finish: ends a part. After changes, shows the new status. With --dry-run, exits with 10 if something is
# missing.
finish() {
	if [ $missing = no ]; then
		info "No changes are needed."
	elif [ $check = no ]; then
		info "Done. Checking the result, which takes a few seconds."
		meshctl --net "$net" check </dev/null 2>/dev/null || [ $? != 3 ] || # 3: unknown
			info "Could not check the result because meshd is not responding. To see why, run:
				  meshctl doctor"
	else
		exit 10
	fi
}

# --- The VPN ---

# The interface, the files and the unit of the managed VPN. The last two also hold for any tinc network.
vpn_interface=$(printf %.15s "${net:-}")
case ${vpn:-} in
wireguard) vpn_directory=$wireguard/$net.d vpn_unit=wg-quick@$net ;;
*) vpn_directory=${tinc:-} vpn_unit=tinc@${net:-} ;;
esac

tinc_drop_in=/etc/systemd/system/tinc@${net:-}.service.d/meshd.conf

# tinc_needs_sandbox: succeeds if this host runs systemd, and tincd's drop-in is missing or out of date.
tinc_needs_sandbox() {
	has_systemd && ! in_image && ! cmp -s "$share/vpn/tinc-sandbox.conf" "$tinc_drop_in"
}

# --- The relay ---

# set_relay_paths NET: the unit, the generated configuration, the queue, and Postfix's caches.
set_relay_paths() {
	relay_unit=meshd-relay@$1 relay_config=/etc/meshd-relay/$1
	relay_queue=/var/spool/meshd-relay/$1 relay_data=/var/lib/meshd-relay/$1
	relay_certificate=$relay_config/certificate.pem # the last good copy of the operator's
}
set_relay_paths "${net:-}"

rollback_file=${etc:-}/port-25.txt # says how the operator's server gets its port back, if the relay has taken it

# has_address ADDRESS: succeeds if one of this machine's interfaces has it. Exits if ip(8) fails.
has_address() {
	[ -n "$1" ] || return
	address_listing=$(ip -o address show to "$1") || exit
	[ -n "$address_listing" ]
}

# is_behind_nat: succeeds if the public IPv4 address is known, and this machine does not have it.
is_behind_nat() {
	[ -n "$public4" ] && ! has_address "$public4"
}

HAIRPIN_TABLE=meshd_hairpin # of nftables, in the family ip; see instance/configure.sh

relay_log_on_disk=/etc/systemd/journald@meshd-relay.conf.d/disk.conf # exists with "relay_log disk"

# restart_relay_log: has the relay's journal read its settings again.
restart_relay_log() {
	systemctl try-restart systemd-journald@meshd-relay 2>/dev/null || :
}

# keep_relay_log_in_memory: ends "relay_log disk", and deletes what was stored.
keep_relay_log_in_memory() {
	[ -e $relay_log_on_disk ] || return 0
	rm $relay_log_on_disk
	restart_relay_log
	rm -f /var/log/journal/*.meshd-relay/*
}

# relay_pid: prints the process id that the relay's master had last.
relay_pid() {
	! read -r last_pid 2>/dev/null <"$relay_queue/pid/master.pid" || echo "$last_pid"
}

# relay_is_running: it leaves out a port that another program has.
relay_is_running() {
	relay_sockets=$(ss -Hlntp 'sport = :25 or sport = :27') || exit
	case $relay_sockets in *"(\"master\",pid=$(relay_pid),"*) ;; *) return 1 ;; esac
}

# listeners_on PORT: prints "ADDRESS PROGRAM" for each socket that listens there and is not the relay's.
listeners_on() {
	ss -Hlntp "sport = :$1" | grep -vF "(\"master\",pid=$(relay_pid)," | awk '{
		program = /"master"/ ? "master" : (split($0, part, "\"") > 1 ? part[2] : "?")
		sub(/:[0-9]+$/, "", $4)
		print $4, program
	}'
}

# other_programs_on_port_25: prints those that would get connections from other machines.
other_programs_on_port_25() {
	listeners_on 25 | awk '$1 !~ /^(127[.]|\[::1\])/ { print $2 }'
}

# is_postfix_ignored: succeeds if the `mta` setting overrides a configured Postfix. That may be deliberate,
# but version 1.1 also stored the setting if init ran before Postfix was installed.
is_postfix_ignored() {
	[ "$mta" != postfix ] && [ -e "$postfix_config_dir/main.cf" ] && ! in_image &&
		grep -q '^mta[[:blank:]]' "$etc/meshd.conf"
}

print_postfix_ignored() {
	info "Postfix and its queue are ignored because meshd.conf contains \"mta %s\".
		If Postfix is your mail server, run:
		  meshctl config unset mta" "$mta"
}

# is_local_address HOST: succeeds if this name or address leads to this machine.
is_local_address() {
	for address in $(getent ahosts "$1" | cut -d ' ' -f 1 | sort -u); do
		[ "$address" != "$public4" ] || return 0
		! ip route get "$address" 2>/dev/null | grep -q '^local ' || return 0
	done
	return 1
}

# home_is_relay: succeeds if the ingress would deliver to the relay, which passes the mail back to it.
home_is_relay() {
	case $home_port in 0 | 25 | 2527) ;; *) return 1 ;; esac
	[ -z "$home_host" ] || is_local_address "$home_host"
}

# helo_name: prints this machine's HELO name (SPEC 8.16), which may be an address literal. meshd has stored
# it, so only plain characters pass. If the job fails, a relay keeps its current name.
helo_name() {
	echo '{}' | meshd_job helo-name 2>/dev/null | jq -r .helo_name 2>/dev/null |
		LC_ALL=C grep -m 1 -xE '[a-z0-9.-]+|\[(IPv6:)?[0-9a-f.:]+\]' ||
		sed -n 's/^meshd_helo_name = //p' "$relay_config/main.cf" 2>/dev/null | grep . ||
		echo "[${public4:-127.0.0.1}]"
}

# relay_host_name: prints the relay's host name in the first pool (SPEC 3.4), at which probes find it.
relay_host_name() {
	set -- "${pools:-invalid}"
	echo "${host:-mx}.${1%% *}"
}

# --- The name server ---

# local_address_for ADDRESS: prints this public address if the machine has it, or else the one that NAT maps it to.
local_address_for() {
	if has_address "$1"; then
		echo "$1"
	else
		ip -json route get "$1" 2>/dev/null | jq -r '.[0].prefsrc // empty'
	fi
}

# name_server_addresses: prints the addresses that a publisher's name server needs, one a line. It does
# without loopback if a resolver is there.
name_server_addresses() {
	ss -Hlnup 'src 127.0.0.1:53' | grep -qvE '"(nsd|knotd|named|pdns_server)' || echo 127.0.0.1
	local_address_for "$public4"
	[ -z "$public6" ] || [ ! -d /proc/sys/net/ipv6 ] || echo "$public6"
}

# --- Keys and certificates ---

# self_signed OPTION...: runs `openssl req` for a certificate that outlives any server. DANE checks only the
# key, but some senders look at the dates all the same.
self_signed() {
	names=DNS:$(relay_host_name)
	for pool in ${pools:-}; do names="$names,DNS:*.$pool"; done
	openssl req -x509 -config /dev/null -days 36500 -subj "/CN=${host:-mx}" \
		-addext "subjectAltName=$names" -addext basicConstraints=CA:FALSE "$@"
}

# create_mx_key FILE: writes a new key, with a self-signed certificate.
create_mx_key() (
	umask 027
	self_signed -newkey ec -pkeyopt ec_paramgen_curve:P-256 -noenc -keyout - >"$1.new" 2>/dev/null ||
		die "Could not generate a key with openssl."
	chgrp meshd-keys "$1.new"
	replace_file "$1.new" "$1"
)

# ensure_mx_key: creates the key that this server shows at port 25 for names in the pool (SPEC 8.7). It
# stays after undo: copies of the zone may name it for weeks.
ensure_mx_key() {
	[ ! -e "$etc/mx.pem" ] || return 0
	plan_change "Create %s, the TLS key that senders verify with DANE." "$etc/mx.pem" || return 0
	create_mx_key "$etc/mx.pem"
}

# certificate_pair "KEY_FILE CHAIN_FILE": prints the key and then the certificates, as far as they can be
# read. The argument is a value of the setting `certificate`, so it may be one file with both.
certificate_pair() {
	[ -f "${1%% *}" ] && [ -f "${1##* }" ] || return 0
	awk '/^-----BEGIN .*PRIVATE KEY-/, /^-----END /' <"${1%% *}" || :
	awk '/^-----BEGIN CERTIFICATE-/, /^-----END /' <"${1##* }" || :
}

# is_valid_pair TEXT: succeeds if that output of certificate_pair has a key, a certificate for that key, and
# no damaged certificate after it.
is_valid_pair() (
	exec 2>/dev/null
	public_key=$(printf '%s\n' "$1" | openssl pkey -passin pass: -pubout) &&
		[ "$public_key" = "$(printf '%s\n' "$1" | openssl x509 -noout -pubkey)" ] &&
		printf '%s\n' "$1" | openssl crl2pkcs7 -nocrl -certfile /dev/stdin >/dev/null
)

# is_certificate "KEY_FILE CHAIN_FILE": succeeds if the relay can show these files.
is_certificate() {
	is_valid_pair "$(certificate_pair "$1")"
}

acme_options=${etc:-}/acme-options # exists while `meshctl setup certificate` is in force

# host_names: prints this relay's host name in each pool, one a line.
host_names() {
	for pool in $pools; do echo "$host.$pool"; done
}

# has_valid_certificate FILE DAYS: succeeds if the first certificate in FILE is from a CA that this machine
# trusts, is for all host names, and is valid in DAYS days.
has_valid_certificate() {
	for host_name in $(host_names); do
		openssl verify -verify_hostname "$host_name" -purpose sslserver -untrusted "$1" "$1" >&2 ||
			return
	done
	openssl x509 -in "$1" -noout -checkend $(($2 * 86400)) >&2
}

# replace_certificates FILE <CHAIN: replaces what follows the key in FILE, atomically. Its time stays: that is
# the age of the key.
replace_certificates() (
	cp -p "$1" "$1.new"
	{ openssl pkey -in "$1" && cat; } >"$1.new" || exit
	touch -r "$1" "$1.new"
	replace_file "$1.new" "$1"
)

# self_sign FILE: gives the key in FILE a self-signed certificate again.
self_sign() (
	chain=$(self_signed -key "$1") || exit
	printf '%s\n' "$chain" | replace_certificates "$1"
)

# member_name: prints this member's name in its first pool, KEY16.POOL.
member_name() {
	printf '%.16s.%s\n' "$key" "${pools%% *}"
}

# --- Outbound mail ---

configured_exits() {
	awk '$1 == "exit" { print $2 }' "$etc/meshd.conf" | xargs
}

# write_exits FILE [NAME...]: replaces the `exit` settings in that meshd.conf.
write_exits() {
	exits_file=$1
	shift
	new_settings=$(sed '/^[[:blank:]]*exit[[:blank:]]/d' "$exits_file")
	for exit_name; do new_settings="$new_settings${newline}exit $exit_name"; done
	write_lines "$exits_file" "$new_settings"
}
