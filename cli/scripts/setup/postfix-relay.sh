# SPDX-License-Identifier: GPL-3.0-or-later
# shellcheck shell=sh disable=SC2034,SC2154 # shares its variables with lib.sh and postfix.sh
#
# Makes Postfix a relay: it accepts mail for friends' domains and delivers it to their homes (SPEC 8). With
# outbound_limit, friends can also send their own mail through it.
part=relay
must_restart_amavis=no

# Exim's default is 50 MB. A relay with a lower limit would reject what the home accepts.
MESSAGE_SIZE_MIN=51200000
# Five below the 50 at which homes reject, for the hops through their content filters.
HOPS_MAX=45
OUTBOUND_PORT=2587
# The SMTP clients that deliver to homes; agent/drivers/postfix/maps.awk explains why there are several.
HOME_TRANSPORTS='mesh-1 mesh-2 mesh-3 mesh-4 mesh-5 mesh-6 mesh-7 mesh-8 mesh-away'
# A message takes three round trips, so at 50 ms this gives over 40 a second. More would slow down accepting.
CONNECTIONS_PER_TRANSPORT=7
# A mailbox starts with two of them, and gains one with every 33 deliveries. So a burst for it is accepted
# first and forwarded afterwards, while a long queue soon has all connections.
INITIAL_CONCURRENCY=2 CONCURRENCY_FEEDBACK=0.03
PACE_PARAMETERS='default_destination_concurrency_.*|default_.*_rate_delay|initial_destination_concurrency'

# --- Preconditions ---

require_compatible_settings() {
	other_instance=$(postconf -hx transport_maps | tr -s ', ' '\n' |
		sed -n 's#^proxy:lmdb:\(.*/meshd/.*\)/tables/transport$#\1#p' | grep -vFx "$var" || :)
	[ -z "$other_instance" ] ||
		die "This Postfix already relays for another net: %s. It can do so for one net only." \
			"$other_instance"
	mx_backup=$(printf '%s\n' "$explicit_params" | grep -w permit_mx_backup || :)
	[ -z "$mx_backup" ] ||
		die "Remove permit_mx_backup from Postfix's configuration. It opens this server to everybody \
			who names it in an MX record:
			%s" "$mx_backup"
	[ -z "$(get_param relay_recipient_maps)" ] ||
		die "relay_recipient_maps is set, so friends' recipients would be rejected. Type: \
			postconf -X relay_recipient_maps
			For domains that you relay yourself, put reject_unverified_recipient into \
			smtpd_recipient_restrictions."
}

# source_address: prints the IPv4 address from which Postfix delivers to the Internet, if it can be found.
source_address() {
	{
		get_param smtp/unix/smtp_bind_address
		postconf -hx smtp_bind_address
		implied_bind_addresses | sed -n 's/^smtp_bind_address=//p'
		ip -4 route get 192.0.2.1 2>/dev/null | sed -n 's/.* src \([^ ]*\).*/\1/p'
	} | grep -m 1 . || :
}

# require_direct_delivery: dies unless mail leaves from the public address, which friends' SPF records name.
require_direct_delivery() {
	if [ -n "$(get_param relayhost -x)" ] ||
		printf '%s\n' "$wildcard_transport" "$(get_param default_transport -x)" | grep -q ':.'; then
		die "This server sends its mail to a smarthost. Receivers would reject friends' mail from \
			there. Type: meshctl config set outbound_limit no"
	fi
	[ -n "$public4" ] || return 0 # not known yet
	source=$(source_address)
	[ -z "$(ip -o address show to "$public4")" ] || [ "${source:-$public4}" = "$public4" ] ||
		die "Your mail server sends from %s, not from %s. Receivers would reject friends' mail.
			Can the Internet reach it at %s, port 25, too? \
			Then type: meshctl config set public_address %s
			If not, type: meshctl config set outbound_limit no" \
			"$source" "$public4" "$source" "$source"
}

# --- Listening ---

# in_brackets: writes IPv6 networks as Postfix does: [fd42::]/64.
in_brackets() {
	sed 's#^\(.*:.*\)/#[\1]/#'
}

# implied_bind_addresses: prints "smtp_bind_address[6]=ADDRESS" for each address family in which
# inet_interfaces has a single address other than loopback. Postfix sends from that address.
implied_bind_addresses() {
	addresses=$(for interface in $(normalize_list "$(get_param inet_interfaces -x)" | tr -d '[]'); do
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
	interfaces=$(get_param inet_interfaces -x)
	list_has "$interfaces" all || list_has "$interfaces" "$vpn_address"
}

# explicit_interfaces: prints inet_interfaces without "loopback-only", which allows no further address.
explicit_interfaces() {
	loopback=127.0.0.1
	[ -z "$(ss -Hlnt 'src [::1]:25')" ] || loopback="$loopback [::1]"
	normalize_list "$(get_param inet_interfaces -x)" | sed "s/loopback-only/$loopback/"
}

# require_free_port_25: dies if Postfix must listen at all addresses and another program has port 25 at one.
require_free_port_25() {
	! listens_in_vpn || return 0
	master_pid=$(tr -d ' ' 2>/dev/null <"$(get_param queue_directory)/pid/master.pid") || :
	ss -Hlntp 'sport = :25' | grep pid= | grep -qvw "pid=$master_pid" || return 0
	settings="'inet_interfaces = $(explicit_interfaces) $vpn_address'"
	for setting in $(implied_bind_addresses); do settings="$settings $setting"; done
	die "Friends have to reach Postfix at %s. It cannot listen at all addresses: another program has \
		port 25 at one of them.
		Let Postfix start after the VPN. Then type: postconf -e %s; postfix stop; postfix start
		Then run this again." "$vpn_address" "$settings"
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
	case $vpn_address/$(get_param inet_protocols) in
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
			ensure_list_item_at first "$list_scope" "!$network" \
				"Hosts in the VPN cannot relay through this server."
		done
	done
}

# --- Accepting mail ---

has_default_certificate() {
	for parameter in smtpd_tls_chain_files smtpd_tls_cert_file smtpd_tls_eccert_file; do
		file=$(normalize_list "$(get_param "$(mx_scope $parameter)" -x)")
		# Under --dry-run, a user may be unable to look into the directory.
		case $file in /*) [ ! -e "${file%% *}" ] && [ "$(id -u)" = 0 ] || return 0 ;; esac
	done
	return 1
}

# offer_starttls: shows the MX key for names in the pool, and the operator's certificate for all others.
offer_starttls() {
	install_mx_key
	ensure_param smtpd_tls_security_level may \
		"Senders can use STARTTLS. Those without TLS are accepted too."
	if ! has_default_certificate; then
		ensure_param smtpd_tls_cert_file "$mx_key_copy" \
			"STARTTLS needs a default certificate, and Postfix has none."
		ensure_param smtpd_tls_key_file "\$smtpd_tls_cert_file" "That file holds the key too."
	fi
	for pool in $pools; do
		ensure_list_item first tls_server_sni_maps "inline:{.$pool=$mx_key_copy}" \
			"Senders that check DANE get that key. Your own names keep their certificate."
	done
}

accept_from_everybody() {
	distrust_vpn
	listen_in_vpn
	defer_foreign_domains
	offer_starttls
	ensure_param allow_untrusted_routing no "Nobody can relay with an address like USER%%OTHER@DOMAIN."
	[ "$(get_param smtpd_forbid_bare_newline)" != no ] ||
		ensure_param smtpd_forbid_bare_newline normalize \
			"Nobody can smuggle a second message in a message."

	# Postfix requires that no mailbox limit is below the message limit, so these come first.
	for parameter in mailbox_size_limit virtual_mailbox_limit message_size_limit; do
		limit=$(get_param "$(mx_scope $parameter)" -x)
		[ "$limit" = 0 ] || [ "$limit" -ge $MESSAGE_SIZE_MIN ] ||
			ensure_param $parameter $MESSAGE_SIZE_MIN \
				"Homes accept messages of 50 MB, so a relay has to."
	done
	[ "$(get_param hopcount_limit -x)" -le $HOPS_MAX ] ||
		ensure_param_at hopcount_limit $HOPS_MAX \
			"A message with too many hops for its home is rejected here, and does not bounce \
			later."
}

# lookup TABLE PATTERN [KEY]: prints a map that asks the LMDB table only if the pattern matches, by
# default for its first group. In a plain table Postfix would also try the address's other parts and the
# domain's parents: that slows the operator's own mail, and lets a friend's entry match its subdomains.
lookup() {
	echo "pipemap:{regexp:{{/^$2\$\$/ ${3:-\$\$1}}},lmdb:$tables/$1}"
}

# proxied_lookup TABLE PATTERN: is lookup for a process that may still be root. It asks proxymap(8).
proxied_lookup() {
	lookup "$@" | sed 's/,lmdb:/,proxy:lmdb:/'
}

use_tables() {
	postconf -m | grep -qx lmdb ||
		ensure_package postfix-lmdb "Postfix can read LMDB tables while meshd writes them."
	command -v jq >/dev/null || ensure_package jq "meshd reads the queue listing with jq."
	ensure_tables_directory postfix

	# By default, proxymap serves the tables that main.cf names, but none from master.cf.
	case $(for stage in client relay recipient; do mx_scope "smtpd_${stage}_restrictions"; done) in
	*/*) names_tables=yes ;;
	*) names_tables=$(postconf -n proxy_read_maps) ;;
	esac
	for table in ${names_tables:+relay_domains transport verify over_quota probe}; do
		ensure_list_item last proxy_read_maps "proxy:lmdb:$tables/$table" \
			"Postfix may read this table."
	done
	[ -z "$names_tables" ] ||
		ensure_list_item last proxy_read_maps "\$meshd_recipient_check" "Postfix may read this table."

	ensure_list_item last transport_maps "proxy:lmdb:$tables/transport" \
		"The next hop for each friend's domain. Your own tables come first."
	# Postfix also looks up a domain's parents, except in a table with patterns: hence the regexp.
	ensure_list_item last relay_domains \
		"pipemap:{regexp:{{/(.+)/ \$\$1}},proxy:lmdb:$tables/relay_domains}" \
		"The domains for which this server accepts mail."
	ensure_param fast_flush_domains static:all "Queued mail leaves as soon as its home is back."
}

# checks_destination_twice: tests whether the recipient restrictions have relay control of their own.
checks_destination_twice() {
	restrictions_at recipient | grep -q _unauth_destination
}

# accept_new_routes_at_once: an smtpd process remembers for up to 100 sessions that an address was not in
# relay_domains. An access table is asked each time. Its OK ends the list, so a list with more than relay
# control is left alone: there the sender's retry has to find another process. So it has if a second list
# would refuse what the first has accepted, which it might do with 554.
accept_new_routes_at_once() {
	has_only_relay_control || return 0
	ensure_list_item first smtpd_relay_restrictions "\$meshd_route_check" \
		"A new route takes effect at once. An smtpd process would remember that it has refused the \
		domain."
	routed=$(proxied_lookup relay_domains '[a-z0-9._+=-]+@([^@]+)') # no local part that names a host
	rules="permit_auth_destination, \$meshd_quota_check"
	checks_destination_twice || rules="$rules, check_recipient_access pipemap:{$routed,static:OK}"
	ensure_param_at meshd_route_check "$rules" "The domains for which this server accepts mail."
}

# explain_quota: a domain over its quota is not in relay_domains, so the quota must be checked before relaying
# is denied. $meshd_route_check does that at no cost to the operator's own mail, where it comes first.
explain_quota() {
	if ! has_only_relay_control || checks_destination_twice; then
		ensure_list_item first smtpd_client_restrictions "\$meshd_quota_check" \
			"Senders are told when a friend's queue quota is used up, and retry later."
	fi
	ensure_param_at meshd_quota_check "check_recipient_access $(proxied_lookup over_quota '.*@(.+)')" \
		"The domains of friends whose queue quota is used up."
}

check_recipients() {
	ensure_param smtpd_delay_reject yes "Restrictions are evaluated when the recipient is known."
	accept_new_routes_at_once
	explain_quota
	ensure_list_item first smtpd_client_restrictions "\$meshd_probe_check" \
		"Friends probe whether the Internet reaches this server. They are answered before all other \
		rules."
	ensure_param_at meshd_probe_check "check_recipient_access $(proxied_lookup probe '(mesh-probe@.+)')" \
		"The reply to those probes."
	verify_recipients
}

# verify_recipients: has Postfix ask the home about each recipient that the home has not listed.
verify_recipients() {
	position=last
	restrictions=$(restrictions_at recipient)
	for final in permit reject defer permit_auth_destination; do
		! list_has "$restrictions" $final || position=first
	done
	ensure_list_item $position smtpd_recipient_restrictions "\$meshd_recipient_check" \
		"Recipients are verified at their home."
	# USER+TAG counts as USER. If both tables answer, the first one's DUNNO makes the rest a comment.
	# proxymap asks both, so the operator's own mail costs one request.
	listed=$(lookup recipients '([^+]+)([+].*)?(@[^@]+)' "\$\$1\$\$3")
	ensure_param_at meshd_recipient_check \
		"check_recipient_access proxy:unionmap:{$listed,$(lookup access '.*@(.+)')}" \
		"Those that the home has listed are accepted at once."
	ensure_param unverified_recipient_reject_code 550 "An unknown recipient is rejected at once."
	for parameter in address_verify_negative_expire_time address_verify_negative_refresh_time; do
		ensure_param $parameter 60s "A new mailbox receives mail within a minute."
	done
	ensure_param address_verify_poll_delay 1s "A new recipient is verified in 1 s instead of 3 s."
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
	list_has "$(get_param internal_mail_filter_classes)" bounce ||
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
	recipient_domain="regexp:{{/^Final-Recipient: .*@(.+)/ dsn:\$\$1}}"
	ensure_list_item_at last meshd_dsn_checks \
		"pipemap:{$recipient_domain,proxy:lmdb:$tables/transport,static:{FILTER mesh-dsn:}}" \
		"Bounces for these domains do not contain the original message."
	for notifier in bounce defer trace; do
		for option in cleanup_service_name=mesh-dsn-cleanup internal_mail_filter_classes=bounce; do
			ensure_param_at "$notifier/unix/${option%=*}" "${option#*=}" \
				"Bounces pass that service."
		done
	done
}

# --- Naming the original client (SPEC 9.3) ---
#
# Postfix tells the ingress by XFORWARD who the client was. It adds SOURCE=LOCAL, which marks the relay's own
# users, for the sendmail command and for the clients in local_header_rewrite_clients.

# mark_own_users: a wider list, such as static:all, would make every sender one of them.
mark_own_users() {
	for list_scope in $(printf '%s\n' local_header_rewrite_clients \
		"$(mx_scope local_header_rewrite_clients)" | uniq); do
		ensure_param_at "$list_scope" permit_mynetworks,permit_sasl_authenticated \
			"Homes learn which mail is from your own users. Only they get a bounce \
			if it is refused."
	done
}

# reinjection_services: prints the smtpd services at which a content filter may hand mail back: those at
# loopback, and those that switch the filter off.
reinjection_services() {
	postconf -M | awk -v mx="${mx_service%/*}" -v outbound=$OUTBOUND_PORT '
		$2 != "inet" || $8 != "smtpd" || $1 == mx || $1 == outbound { next }
		$1 ~ /^(127\.|localhost:|\[::1\]:)/ || / content_filter=( |$)/ { print $1 "/inet" }'
}

# filter_protocol TRANSPORT: prints smtp or lmtp if XFORWARD can be enabled for this filter's transport.
# On the transports smtp and relay it would reveal clients to the whole Internet.
filter_protocol() {
	postconf -M "$1/unix" 2>/dev/null | awk '$1 !~ /^(smtp|relay)$/ && $8 ~ /^(smtp|lmtp)$/ { print $8 }'
}

# keep_client_through_filter: passes the original client's address through a content filter with XFORWARD.
# Sets $names_client to no if that is impossible: mail reinjected with sendmail(1) looks locally submitted.
keep_client_through_filter() {
	names_client=yes
	filter=$(get_param "$(mx_scope content_filter)" -x)
	[ -n "$filter$(get_param "$(mx_scope smtpd_proxy_filter)" -x)" ] || return 0

	protocol=${filter:+$(filter_protocol "${filter%%:*}")}
	if [ -n "$protocol" ]; then
		ensure_param_at "${filter%%:*}/unix/${protocol}_send_xforward_command" yes \
			"Your content filter learns the address of the original client."
	elif [ -n "$filter" ]; then
		names_client=no
		[ "$check" = yes ] || info "Your content filter (%s) loses the address of the \
			original client. Friends' spam filters will see your address instead, and SPF will \
			fail there.
			To avoid that, run the filter as a milter, or give it an SMTP transport of its own." \
			"$filter"
	fi
	for reinjection in $(reinjection_services); do
		ensure_param_at "$reinjection/local_header_rewrite_clients" permit_sasl_authenticated \
			"Mail that your content filter hands back does not count as that of your own users."
		[ -z "$(get_param "$reinjection/smtpd_authorized_xforward_hosts")" ] || continue
		ensure_param_at "$reinjection/smtpd_authorized_xforward_hosts" '127.0.0.0/8,[::1]/128' \
			"Your content filter can hand back the address of the original client."
		# It keeps its connections, and with them the old list of extensions.
		if [ "$check" = no ] && [ -d /etc/amavis ]; then must_restart_amavis=yes; fi
	done
}

# --- Delivering mail ---

# srs_reverse_map: prints the table that undoes the operator's sender rewriting (SRS), if there is one.
srs_reverse_map() {
	for forward in $(normalize_list "$(get_param sender_canonical_maps -x)"); do
		rewritten=$(postmap -q x@example.com "$forward" 2>/dev/null) || continue
		for reverse in $(normalize_list "$(get_param recipient_canonical_maps -x)"); do
			[ "$(postmap -q "$rewritten" "$reverse" 2>/dev/null)" != x@example.com ] ||
				echo "$reverse"
		done
	done | tail -n 1
}

# ignore_tls_required_header: stops "TLS-Required: No" from switching pins off (Postfix 3.10 and later).
ignore_tls_required_header() {
	[ -z "$(get_param tls_required_enable)" ] ||
		ensure_param tls_required_enable no "No header can switch off the check of a TLS key."
}

# ingress_client_options: prints the options of a client that talks to an ingress, with TLS from the first
# byte. The timeouts are deadlines for a whole reply, so a home cannot keep a process by sending it byte by
# byte. DSN is ignored so that no home is asked to notify a sender that may be forged.
ingress_client_options() {
	pinned_client_options
	cat <<END
syslog_name=postfix/mesh
smtp_tls_wrappermode=yes
smtp_tls_policy_maps=proxy:lmdb:$tables/transport
smtp_tls_fingerprint_cert_match=
smtp_never_send_ehlo=no
smtp_discard_ehlo_keywords=silent-discard,size,dsn
smtp_per_request_deadline=yes
smtp_starttls_timeout=60s
smtp_helo_timeout=60s
smtp_quit_timeout=20s
soft_bounce=no
smtp_reply_filter=
smtp_delivery_status_filter=regexp:/etc/postfix/meshd-status-filter
END
}

# keep_default_pace TRANSPORTS: exempts them where the operator has set the pace of all deliveries, as for
# a provider that throttles. They get the values that Postfix has by default.
keep_default_pace() {
	for parameter in $(postconf -n | cut -d ' ' -f 1 | grep -Ex "$PACE_PARAMETERS" || :); do
		for paced in $1; do
			name=${paced}_${parameter#default_}
			case $name in # deliver_to_homes sets these
			mesh-verify_*_concurrency_limit) continue ;;
			mesh-verify_*) ;;
			mesh-*_initial_* | mesh-*_positive_feedback) continue ;;
			esac
			ensure_param_at "$name" "$(postconf -dh "$parameter")" \
				"Your limits for the Internet do not slow down friends' mail."
		done
	done
}

# ensure_tls_proxy: only through tlsproxy(8) can Postfix send several messages over one TLS connection. The
# service is our own, since it has to load the client's key before it gives up root.
ensure_tls_proxy() {
	ensure_service mesh-tlsproxy/unix "- - $(chroot_of smtp/unix) - 0" tlsproxy \
		"Keeps the TLS connection to a home open for the next message." <<END
syslog_name=postfix/mesh
smtp_tls_security_level=fingerprint
tlsproxy_client_fingerprint_digest=sha256
tlsproxy_client_chain_files=$friends_pem
END
}

deliver_to_homes() {
	ensure_tls_key "$friends_pem"
	install_file postfix/status-filter "Only these replies of a home bounce a message."
	ignore_tls_required_header
	ensure_tls_proxy
	client_fields="- - $(chroot_of smtp/unix) -"
	# The empty checks and the line length keep messages unaltered. Loading the TLS key makes a process
	# costly to start. The pins are checked when a connection is opened, so it is reused for 5 s only.
	delivery_options="$(ingress_client_options)
smtp_send_xforward_command=$names_client
smtp_generic_maps=$(srs_reverse_map)
smtp_header_checks=
smtp_mime_header_checks=
smtp_nested_header_checks=
smtp_body_checks=
smtp_line_length_limit=65000
max_use=1000
tlsproxy_service_name=mesh-tlsproxy
smtp_tls_connection_reuse=yes
smtp_connection_cache_destinations=static:all
smtp_connection_reuse_time_limit=5s"
	for transport in $HOME_TRANSPORTS; do
		ensure_service "$transport/unix" "$client_fields $CONNECTIONS_PER_TRANSPORT" smtp \
			"An SMTP client for friends' mail. There are several, so that no home \
			holds up the others." <<END
$delivery_options
END
		ensure_param_at "${transport}_destination_recipient_limit" 1 \
			"Each recipient gets a verdict of its own."
		for pace in initial_destination_concurrency=$INITIAL_CONCURRENCY \
			destination_concurrency_positive_feedback=$CONCURRENCY_FEEDBACK; do
			ensure_param_at "${transport}_${pace%=*}" "${pace#*=}" \
				"During a burst, accepting mail comes before forwarding it."
		done
	done

	# Two connections for each of 256 friends: stalling homes cannot use up the processes.
	ensure_service mesh-verify/unix "$client_fields 512" smtp \
		"The SMTP client that asks a home whether a recipient exists." <<END
$(ingress_client_options)
smtp_tls_connection_reuse=no
smtp_helo_name=probe.invalid
smtp_send_xforward_command=no
smtp_address_verify_target=rcpt
END
	ensure_param_at mesh-verify_destination_concurrency_limit 2 \
		"A home that stalls does not hold up other mail."
	ensure_list_item_at first address_verify_transport_maps "proxy:lmdb:$tables/verify" \
		"Friends' recipients are verified by that client."
	# Mail for a home that is down passes the transport `retry` on its way to the deferred queue.
	keep_default_pace "$HOME_TRANSPORTS mesh-verify $(find_service retry/unix | cut -d ' ' -f 1)"
}

keep_mail_queued() {
	for parameter in maximal_queue_lifetime bounce_queue_lifetime; do
		case $(get_param $parameter) in
		1[4-9]d | [2-9][0-9]d | *[0-9][0-9][0-9]d | [2-9]w | [1-9][0-9]w) continue ;;
		esac
		ensure_param $parameter 14d \
			"A home may be down for a holiday. This applies to your own users too: \
			they learn only then that a message was not delivered."
	done
	# In master.cf, to outlast a new main.cf: without our tables, queued mail follows its MX to here.
	[ -n "$(get_param best_mx_transport)" ] ||
		for client in $(postconf -M smtp/unix relay/unix 2>/dev/null | cut -d ' ' -f 1); do
			ensure_param_at "$client/unix/best_mx_transport" retry:no-route-yet \
				"Mail for a friend stays queued while its route is missing, and does not \
				bounce."
		done
}

# pass_banned_files: stops amavis from silently discarding friends' mail with executable attachments.
pass_banned_files() {
	file=/etc/amavis/conf.d/60-meshd
	if [ ! -d ${file%/*} ] || [ -e $file ]; then return 0; fi
	plan_change "amavis discards messages that contain programs. For friends it only marks them." ||
		return 0
	journal file $file
	amavis_code=$(cat <<END
push @banned_files_lovers_maps,
	[map({ "!\$_" } grep({ \$_ ne "." } @local_domains_acl), qw($domains)), "."]; 1;
END
	)
	write_lines $file "$amavis_code"
	must_restart_amavis=yes
}

# --- Friends' outbound mail ---

# operator_domains: prints the domains in whose name no friend may write.
operator_domains() {
	{
		echo "$domains"
		postconf -hx myhostname myorigin mydestination virtual_mailbox_domains virtual_alias_domains
	} | tr -s ', ' '\n' | while read -r item; do
		case $item in /*) cat "$item" 2>/dev/null || : ;; *) echo "$item" ;; esac
	done | tr '[:upper:]' '[:lower:]' | grep -x '[a-z0-9-]\{1,\}\(\.[a-z0-9-]\{1,\}\)\{1,\}' | sort -u
}

# from_checks: prints header checks that reject the operator's domains and their subdomains as the author.
# RFC 5322 allows comments and white space around the dots of a domain, so the patterns do too.
from_checks() {
	gap='([[:space:]]|[(].*[)])*'
	echo "# header_checks for mail that friends send out through this relay. Written by meshctl setup."
	echo '/^From:[^@]*$/ REJECT 5.7.1 The From header has no domain'
	for domain in $(operator_domains); do
		pattern=$(printf '%s\n' "$domain" | sed "s/[.]/${gap}[.]$gap/g")
		echo "/^(From|Sender):.*@(.*[^a-z0-9-])?${pattern}[.]?([^a-z0-9.-]|\$)/"
		echo "${tab}REJECT 5.7.1 The author's address belongs to the operator of this relay"
	done
}

# filter_outbound_headers: sets up the cleanup service for friends' mail. The policy service checks only the
# envelope sender; this checks the author that readers see.
filter_outbound_headers() {
	install_text from-checks "$(from_checks)" "Friends cannot write in the name of your domains."
	install_file postfix/received-checks "Friends' mail does not reveal the server that it came from."
	ensure_service mesh-submission-cleanup/unix "n - $(chroot_of cleanup/unix) - 0" cleanup \
		"Applies these checks to friends' outbound mail only." <<'END'
header_checks=$meshd_submission_header_checks
mime_header_checks=
nested_header_checks=
body_checks=
message_reject_characters=\0
sender_canonical_maps=
END
	# A friend's domain may be a subdomain of the operator's. It passes if it is the header's only domain.
	author="regexp:{{/^(From|Sender):[^@]*@([a-z0-9.-]+)>?[[:space:]]*\$\$/ \$\$2}}"
	friend_is_author="pipemap:{$author,proxy:lmdb:$tables/transport,static:DUNNO}"
	files="regexp:/etc/postfix/meshd-from-checks, regexp:/etc/postfix/meshd-received-checks"
	ensure_param_at meshd_submission_header_checks "$friend_is_author, $files" \
		"The header checks for friends' outbound mail."
}

# accept_outbound_mail: sets up the submission port for friends (SPEC 8.15). It has no milters and no content
# filter, since these may sign mail with the operator's DKIM key.
accept_outbound_mail() {
	ensure_param smtp_address_preference ipv4 \
		"Friends' SPF records always name the IPv4 address of this server."
	filter_outbound_headers
	ensure_service mesh-policy/unix "- n n - 0" \
		"spawn user=meshd argv=$share/postfix/outbound-policy $net" \
		"Asks meshd whether a friend may send a message." </dev/null
	ensure_service $OUTBOUND_PORT/inet "n - $(chroot_of "$mx_service") - -" smtpd \
		"Here friends submit mail from their own domains. Nobody else can use this port." <<END
syslog_name=mesh-submission
smtpd_delay_reject=yes
smtpd_client_restrictions=
smtpd_helo_restrictions=
smtpd_sender_restrictions=
smtpd_relay_restrictions=check_policy_service,unix:private/mesh-policy,defer
smtpd_recipient_restrictions=
smtpd_data_restrictions=
smtpd_end_of_data_restrictions=
smtpd_policy_service_default_action=DUNNO
smtpd_reject_unlisted_sender=no
smtpd_sasl_auth_enable=no
smtpd_milters=
smtpd_proxy_filter=
content_filter=
receive_override_options=
local_header_rewrite_clients=
cleanup_service_name=mesh-submission-cleanup
smtpd_tls_security_level=may
smtpd_tls_wrappermode=no
smtpd_tls_ask_ccert=yes
smtpd_tls_fingerprint_digest=sha256
smtpd_tls_chain_files=$friends_pem
END
}

# --- Main ---

require_compatible_settings
if [ "$outbound_limit" != 0 ]; then
	require_free_port $OUTBOUND_PORT "outbound_limit no"
	require_direct_delivery
fi
require_free_port_25
[ -d "$var" ] || die "meshd has not run yet. Type: systemctl enable --now meshd@%s. Then run this again." \
	"$net"

enable_role relay "$relay"
accept_from_everybody
use_tables
mark_own_users
keep_client_through_filter
deliver_to_homes
ensure_dsn_filter
pass_banned_files
check_recipients
keep_mail_queued
[ "$outbound_limit" = 0 ] || accept_outbound_mail
reload_postfix
[ $must_restart_amavis = no ] || restart amavis
finish_relay
