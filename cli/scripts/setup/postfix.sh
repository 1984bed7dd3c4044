# SPDX-License-Identifier: GPL-3.0-or-later
# shellcheck shell=sh disable=SC2034,SC2154 # shares its variables with lib.sh and the part that follows
#
# What the setup parts for Postfix share. meshctl prints it between lib.sh and the part.
#
# A SCOPE says where a parameter is set: NAME in main.cf, or SERVICE/TYPE/NAME in master.cf, where values
# cannot contain spaces. Each ensure_* function reports and journals what it changes, and changes nothing if
# the state is right already or under --check.
#
# A parameter of our own, meshd_*, is set after the first reference to it. postconf shows no parameter that
# nothing refers to, so neither the journal nor undo would see its value.
set -eu
export LC_ALL=C
tables=$var/tables
friends_pem=/etc/postfix/friends.pem
must_restart=no
command -v postconf >/dev/null || die "Postfix is not installed."

# The transport that the operator's transport_maps give all domains ("*"), or nothing. The tables are read
# without proxymap, since Postfix may be stopped.
operator_transports=$(postconf -hx transport_maps |
	sed 's#proxy:lmdb:[^ ,]*/tables/transport##g; s/proxy://g')
wildcard_transport=$(postmap -q '*' "unionmap:{inline:{x=x},$operator_transports}" 2>/dev/null |
	sed 's/^:$//; s/^:/smtp:/')

# The smtpd service that receives mail from the Internet. Its options override main.cf.
mx_service=$(postconf -M | awk '$2 == "inet" && $1 ~ /^(.*:)?(25|smtp)$/ { print $1 "/inet" }')
[ "$(echo "$mx_service" | grep -c .)" = 1 ] || die "/etc/postfix/master.cf must have exactly one service \
	for port 25, such as: smtp inet n - y - - smtpd"
case $(postconf -M "$mx_service") in *postscreen*) mx_service=smtpd/pass ;; esac
mx_options=$(postconf -P "$mx_service/*" 2>/dev/null)

# --- Parameters ---

# mx_scope NAME: prints the scope of the value that applies at port 25.
mx_scope() {
	case $mx_options in
	*"$mx_service/$1 ="*) echo "$mx_service/$1" ;;
	*) echo "$1" ;;
	esac
}

# get_param SCOPE [-x]: prints the value as it is written; with -x, expanded.
get_param() {
	case $1 in
	*/*) postconf ${2:+"$2"} -P "$1" 2>/dev/null | sed 's/^[^=]*= \{0,1\}//' ;;
	# Its default is an expression that is empty at every current compatibility level.
	relay_domains) postconf -h "$1" | sed 's/^[$]{{.*}$//' ;;
	*) postconf -h ${2:+"$2"} "$1" 2>/dev/null ;;
	esac
}

# backdate_config: saves time; every Postfix program waits until these files are 2 seconds old.
backdate_config() {
	touch -d '-9 seconds' /etc/postfix/main.cf /etc/postfix/master.cf
}

# set_param SCOPE VALUE [ADDED_ITEM]: sets the value, and journals the old one for undo.
set_param() {
	old='unset'
	case $1 in
	*/*)
		[ -z "$(postconf -P "$1" 2>/dev/null)" ] || old="=$(get_param "$1")"
		postconf -P "$1=$(printf '%s' "$2" | tr -s ', ' ,)"
		;;
	*)
		[ -z "$(postconf -n "$1" 2>/dev/null)" ] || old="=$(get_param "$1")"
		postconf -e "$1 = $2"
		;;
	esac
	backdate_config
	journal postfix "$1" "$old" "=$(get_param "$1")" "=${3:-}"
}

# plan_with_reason SUBJECT FORMAT [ARG...]: is plan_change for a subject and, below it, the reason.
plan_with_reason() {
	subject=$1
	shift
	plan_change "%s
  %s" "$subject" "$(translate "$@")"
}

# ensure_param_at SCOPE VALUE FORMAT [ARG...]: gives a parameter this value. The message is the reason.
ensure_param_at() {
	scope=$1 value=$2
	shift 2
	[ "$(get_param "$scope")" != "$value" ] || return 0
	plan_with_reason "$scope = $value" "$@" || return 0
	set_param "$scope" "$value"
}

# ensure_param NAME VALUE FORMAT [ARG...]: is ensure_param_at for the value that applies at port 25.
ensure_param() {
	scope=$(mx_scope "$1")
	shift
	ensure_param_at "$scope" "$@"
}

# normalize_list LIST: prints the list with one space between its items.
normalize_list() {
	printf '%s' "$1" | tr -s ', \t' ' '
}

# list_has LIST ITEM
list_has() {
	case " $(normalize_list "$1") " in *" $(normalize_list "$2") "*) return 0 ;; esac
	return 1
}

# ensure_list_item_at first|last SCOPE ITEM FORMAT [ARG...]: adds an item to a list that lacks it.
ensure_list_item_at() {
	end=$1 scope=$2 item=$3
	shift 3
	list=$(get_param "$scope")
	! list_has "$list" "$item" || return 0
	plan_with_reason "$scope: $item" "$@" || return 0
	if [ "$end" = first ]; then
		set_param "$scope" "$item${list:+, $list}" "$item"
	else
		set_param "$scope" "${list:+$list, }$item" "$item"
	fi
}

# ensure_list_item first|last NAME ITEM FORMAT [ARG...]: is ensure_list_item_at for port 25.
ensure_list_item() {
	end=$1 scope=$(mx_scope "$2")
	shift 2
	ensure_list_item_at "$end" "$scope" "$@"
}

# --- Services and files ---

# require_free_port PORT SETTING: dies if another service has the port. SETTING is the way around that.
require_free_port() {
	! has_line "$journal_dir/$part" "service$tab$1/inet" || return 0
	[ -z "$(postconf -M "$1/inet" 2>/dev/null && ss -Hlnt "sport = :$1")" ] ||
		die "Port %s is used by another service. Write into %s/meshd.conf: %s. Then run this again." \
			"$1" "$etc" "$2"
}

# ensure_service NAME/TYPE FIELDS COMMAND FORMAT [ARG...] <options: adds a service to master.cf. FIELDS are
# "private unpriv chroot wakeup maxproc". The options come as NAME=VALUE, one per line.
ensure_service() {
	service=$1 fields=$2 command=$3
	shift 3
	entry=$(postconf -M "$service" 2>/dev/null)
	present=$(postconf -P "$service/*" 2>/dev/null | sed "s#^$service/##; s/ = \{0,1\}/=/")
	absent=$(grep -vFx -e "$present" -e '' | sed "s#^#$service/#")
	[ -z "$entry" ] || [ -n "$absent" ] || return 0
	plan_with_reason "$(translate "%s in master.cf" "$service")" "$@" || return 0
	if [ -z "$entry" ]; then
		postconf -M "$service=${service%/*} ${service#*/} $fields $command"
		journal service "$service"
	fi
	printf '%s' "$absent" | xargs -r -d '\n' postconf -P
	backdate_config
}

# chroot_of SERVICE/TYPE: prints the service's chroot field.
chroot_of() {
	postconf -F "$1/chroot" | sed 's/.*= //'
}

# install_text NAME TEXT FORMAT [ARG...]: writes /etc/postfix/meshd-NAME, which outlives the package.
install_text() {
	file=/etc/postfix/meshd-$1 text=$2
	shift 2
	[ "$text" != "$(cat "$file" 2>/dev/null)" ] || return 0
	plan_with_reason "$file" "$@" || return 0
	[ -e "$file" ] || journal file "$file"
	printf '%s\n' "$text" >"$file"
}

# install_file PATH FORMAT [ARG...]: is install_text for a file below setup/.
install_file() {
	source=$share/setup/$1
	shift
	install_text "${source##*/}" "$(cat "$source")" "$@"
}

# ensure_package PACKAGE FORMAT [ARG...]: installs a package that the caller has found missing.
ensure_package() {
	package=$1
	shift
	plan_with_reason "apt-get install $package" "$@" || return 0
	apt-get install -y "$package" </dev/null
}

# --- SMTP clients that pin the server's key ---

# as_fingerprints: turns pins in hexadecimal, separated by white space, into AB:12:...,CD:34:...
as_fingerprints() {
	tr -s ' ' '\n' | tr a-f A-F | sed 's/../&:/g; s/:$//' | paste -sd,
}

# pinned_client_options: prints the options that every such client needs. Each overrides a parameter that
# the operator may have set for other mail, such as a smarthost and its password.
pinned_client_options() {
	cat <<END
smtp_tls_security_level=fingerprint
smtp_tls_fingerprint_digest=sha256
smtp_tls_wrappermode=no
smtp_tls_servername=
smtp_sasl_auth_enable=no
smtp_fallback_relay=
smtp_bind_address=
smtp_bind_address6=
END
}

# home_client_options: prints the options of a client that delivers to a home, and must not alter messages.
#
# SIZE is ignored because Postfix remembers a limit that was announced before STARTTLS. DSN is ignored so that
# the home is not asked to notify a sender that may be forged. The timeouts are deadlines for a whole reply,
# so a home cannot keep a process by sending it byte by byte.
home_client_options() {
	pinned_client_options
	cat <<END
smtp_tls_cert_file=
smtp_tls_eccert_file=
smtp_tls_dcert_file=
smtp_tls_chain_files=
smtp_header_checks=
smtp_mime_header_checks=
smtp_nested_header_checks=
smtp_body_checks=
smtp_line_length_limit=65000
smtp_never_send_ehlo=no
smtp_discard_ehlo_keywords=silent-discard,size,dsn
smtp_discard_ehlo_keyword_address_maps=
smtp_pix_workaround_maps=
smtp_per_request_deadline=yes
smtp_helo_timeout=60s
smtp_starttls_timeout=60s
smtp_quit_timeout=20s
smtp_address_verify_target=rcpt
soft_bounce=no
smtp_reply_filter=regexp:/etc/postfix/meshd-reply-filter
smtp_delivery_status_filter=regexp:/etc/postfix/meshd-status-filter
END
}

# ignore_tls_required_header: stops "TLS-Required: No" from switching pins off (Postfix 3.10 and later).
ignore_tls_required_header() {
	[ -z "$(postconf -h tls_required_enable 2>/dev/null)" ] ||
		ensure_param tls_required_enable no "No header can switch off the check of a TLS key."
}

# --- Bounces ---

# ensure_dsn_filter: routes the notifications that Postfix generates through a cleanup service of ours, whose
# body checks are $meshd_dsn_checks. These pass some to minimal-dsn.awk, and leave all others alone.
ensure_dsn_filter() {
	install_file minimal-dsn.awk "Removes the original message from a bounce. Its sender may be forged."
	ensure_service mesh-dsn/unix "- n n - -" \
		"pipe user=nobody argv=/usr/bin/awk -f /etc/postfix/meshd-minimal-dsn.awk" \
		"Runs that program." </dev/null

	# Unless the operator filters bounces already, no other check or milter may start to see them.
	other_filters=''
	list_has "$(postconf -h internal_mail_filter_classes)" bounce ||
		other_filters=$(printf '%s=\n' header_checks mime_header_checks \
			nested_header_checks non_smtpd_milters)
	ensure_service mesh-dsn-cleanup/unix "n - $(chroot_of cleanup/unix) - 0" cleanup \
		"Selects the bounces for relayed mail. All other bounces stay as they are." <<END
body_checks=\$meshd_dsn_checks
body_checks_size_limit=0
$other_filters
END
	# Body checks see only the start of a long line, and our tables know only ASCII domains.
	ensure_list_item_at first meshd_dsn_checks \
		'regexp:{{/^Final-Recipient: (utf-8|.{400}|.*[^ -~])/ FILTER mesh-dsn:}}' \
		"Bounces for unusual addresses go to the filter too."
	for notifier in bounce defer trace; do
		for option in cleanup_service_name=mesh-dsn-cleanup internal_mail_filter_classes=bounce; do
			ensure_param_at "$notifier/unix/${option%=*}" "${option#*=}" \
				"Bounces pass that service."
		done
	done
}

# ensure_home_delivery TABLE: sets up what delivery to a home needs besides its client. Bounces are made
# minimal for the domains that have the key "dsn:DOMAIN" in TABLE.
ensure_home_delivery() {
	own_part=$part part=shared # the parts relay and home both use this
	install_file postfix/reply-filter "Recognises the rejections that no retry can change."
	install_file postfix/status-filter \
		"Only these bounce a message, and only after the TLS key is verified."
	ensure_dsn_filter
	ignore_tls_required_header
	part=$own_part
	ensure_list_item_at last meshd_dsn_checks \
		"pipemap:{regexp:{{/^Final-Recipient: .*@(.+)/ dsn:\$\$1}},$1,static:{FILTER mesh-dsn:}}" \
		"Bounces for these domains do not contain the original message."
}

# ensure_recipient_verification: sets the parameters of reject_unverified_recipient.
ensure_recipient_verification() {
	ensure_param unverified_recipient_reject_code 550 "An unknown recipient is rejected at once."
	for parameter in address_verify_negative_expire_time address_verify_negative_refresh_time; do
		ensure_param $parameter 60s "A new mailbox receives mail within a minute."
	done
	ensure_param address_verify_poll_delay 1s "A new recipient is verified in 1 s instead of 3 s."
}

# ensure_recipient_check RESTRICTION: adds it to smtpd_recipient_restrictions where it will be evaluated.
ensure_recipient_check() {
	position=last
	restrictions=$(get_param "$(mx_scope smtpd_recipient_restrictions)" -x)
	for final in permit reject defer permit_auth_destination; do
		! list_has "$restrictions" $final || position=first
	done
	ensure_list_item $position smtpd_recipient_restrictions "$1" "Recipients are verified at their home."
}

# --- Listening ---

# in_brackets: writes IPv6 networks as Postfix does: [fd42::]/64.
in_brackets() {
	sed 's#^\(.*:.*\)/#[\1]/#'
}

# defer_foreign_domains: answers 4xx for domains that are not ours. A sender that follows an old MX, or the
# pool's fallback addresses, then retries and finds the right server.
defer_foreign_domains() {
	restrictions="$(get_param "$(mx_scope smtpd_relay_restrictions)" -x)"
	restrictions="$restrictions $(get_param "$(mx_scope smtpd_recipient_restrictions)" -x)"
	for rule_and_code in reject_unauth_destination/relay_domains_reject_code reject/reject_code; do
		list_has "$restrictions" "${rule_and_code%/*}" || continue
		ensure_param_at "$mx_service/${rule_and_code#*/}" 454 \
			"Mail for other domains is deferred, not bounced."
	done
}

# implied_bind_addresses: prints "smtp_bind_address[6]=ADDRESS" for each address family in which
# inet_interfaces has a single address other than loopback. Postfix sends from that address.
implied_bind_addresses() {
	addresses=$(for interface in $(normalize_list "$(postconf -hx inet_interfaces)" | tr -d '[]'); do
		getent ahosts "$interface" || :
	done | cut -d ' ' -f 1 | sort -u)
	for family in '=[.]' '6=:'; do
		address=$(printf '%s\n' "$addresses" | grep "${family#*=}") || continue
		case $address in
		127.* | ::1 | *[!0-9a-f.:]*) ;; # the last pattern matches the newline between two addresses
		*) echo "smtp_bind_address${family%=*}=$address" ;;
		esac
	done
}

listens_in_vpn() {
	interfaces=$(postconf -hx inet_interfaces)
	list_has "$interfaces" all || list_has "$interfaces" "$vpn_address"
}

# require_free_port_25: dies if Postfix must listen at all addresses and another program has port 25 at one.
require_free_port_25() {
	! listens_in_vpn || return 0
	master_pid=$(tr -d ' ' 2>/dev/null <"$(postconf -h queue_directory)/pid/master.pid") || :
	ss -Hlntp 'sport = :25' | grep pid= | grep -qvw "pid=$master_pid" || return 0
	die "Friends have to reach Postfix at %s. It cannot listen at all addresses: another program has \
		port 25 at one of them.
		Let Postfix start after the VPN. Then type: postconf -e \"inet_interfaces = %s\"; postfix \
		stop; postfix start. Then run this again." \
		"$vpn_address" "$(normalize_list "$interfaces") $vpn_address"
}

# listen_in_vpn: makes Postfix listen at all addresses. If it named the VPN address, it would not start before
# the VPN is up.
listen_in_vpn() {
	if ! listens_in_vpn; then
		bind_addresses=$(implied_bind_addresses)
		ensure_param inet_interfaces all "Friends reach this server through the VPN."
		for setting in $bind_addresses; do
			ensure_param "${setting%%=*}" "${setting#*=}" \
				"Your own mail leaves from the same address as before."
		done
		must_restart=yes
	fi
	case $vpn_address/$(postconf -h inet_protocols) in
	*:*/ipv4)
		clients=$(postconf -M | awk '$8 == "smtp" && $1 !~ /^mesh(-|$)/ { print $1 "/" $2 }')
		for client in $clients; do
			ensure_param_at "$client/inet_protocols" ipv4 \
				"Your own mail leaves by IPv4, as before."
		done
		ensure_param inet_protocols all "The VPN has IPv6 addresses."
		must_restart=yes
		;;
	esac
}

# distrust_vpn: excludes the VPN from every mynetworks, and sets $networks. Call it before listen_in_vpn: the
# default of mynetworks includes the networks of all addresses at which Postfix listens.
distrust_vpn() {
	networks=$(vpn_networks) # dies if the VPN is down
	scopes=$(postconf -P | sed -n '/^127\.\|^localhost:/d; s# = .*##; \#/mynetworks$#p')
	for network in $(printf '%s\n' "$networks" | in_brackets); do
		for list_scope in mynetworks $scopes; do
			[ "$(get_param "${list_scope%mynetworks}syslog_name")" != mesh-ingress ] || continue
			ensure_list_item_at first "$list_scope" "!$network" \
				"Hosts in the VPN cannot relay through this server."
		done
	done
}

# reload_postfix: makes a running Postfix use what was changed.
reload_postfix() {
	if [ "$check" = yes ] || [ "$missing" = no ] || ! postfix status 2>/dev/null; then return 0; fi
	if [ $must_restart = yes ]; then restart postfix; else postfix reload 2>/dev/null; fi
	must_restart=no
}
