# SPDX-License-Identifier: GPL-3.0-or-later
# shellcheck shell=sh disable=SC2034,SC2154 # shares its variables with lib.sh and postfix.sh
#
# Makes Postfix a relay: it accepts mail for friends' domains and delivers it to their homes (SPEC 8). With
# outbound_limit, friends can also send their own mail through it.
part=relay

# Exim's default is 50 MB. A relay with a lower limit would reject what the home accepts.
MESSAGE_SIZE_MIN=51200000
# Five below the 50 at which homes reject, for the hops through their content filters.
HOPS_MAX=45
OUTBOUND_PORT=2587

# --- Preconditions ---

require_compatible_settings() {
	other_instance=$(postconf -hx transport_maps | tr -s ', ' '\n' |
		sed -n 's#^proxy:lmdb:\(.*/meshd/.*\)/tables/transport$#\1#p' | grep -vFx "$var" || :)
	[ -z "$other_instance" ] ||
		die "This Postfix already relays for another net: %s. It can do so for one net only." \
			"$other_instance"
	mx_backup=$({ postconf -n && postconf -P; } | grep -w permit_mx_backup || :)
	[ -z "$mx_backup" ] ||
		die "Remove permit_mx_backup from Postfix's configuration. It opens this server to everybody \
			who names it in an MX record:
			%s" "$mx_backup"
	[ -z "$(postconf -h relay_recipient_maps)" ] ||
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
	if [ -n "$(postconf -hx relayhost)" ] ||
		printf '%s\n' "$wildcard_transport" "$(postconf -hx default_transport)" | grep -q ':.'; then
		die "This server sends its mail to a smarthost. Receivers would reject friends' mail from \
			there. Write into %s/meshd.conf: outbound_limit no" "$etc"
	fi
	source=$(source_address)
	[ -z "$(ip -o address show to "$public4")" ] || [ "${source:-$public4}" = "$public4" ] ||
		die "Your mail server sends from %s, not from %s. Receivers would reject friends' mail.
			Can the Internet reach it at %s, port 25, too? Then write into %s/meshd.conf: \
			public_address %s. If not: outbound_limit no" "$source" "$public4" "$source" "$etc" \
			"$source"
}

# --- Accepting mail ---

accept_from_everybody() {
	distrust_vpn
	listen_in_vpn
	defer_foreign_domains
	[ "$(get_param "$(mx_scope smtpd_tls_security_level)")" != encrypt ] ||
		ensure_param smtpd_tls_security_level may "Some senders have no TLS. Their mail would bounce."
	ensure_param allow_untrusted_routing no "Nobody can relay with an address like USER%%OTHER@DOMAIN."
	[ "$(postconf -h smtpd_forbid_bare_newline)" != no ] ||
		ensure_param smtpd_forbid_bare_newline normalize \
			"Nobody can smuggle a second message in a message."

	# Postfix requires that no mailbox limit is below the message limit, so these come first.
	for parameter in mailbox_size_limit virtual_mailbox_limit message_size_limit; do
		limit=$(get_param "$(mx_scope $parameter)" -x)
		[ "$limit" = 0 ] || [ "$limit" -ge $MESSAGE_SIZE_MIN ] ||
			ensure_param $parameter $MESSAGE_SIZE_MIN \
				"Homes accept messages of 50 MB, so a relay has to."
	done
	[ "$(postconf -hx hopcount_limit)" -le $HOPS_MAX ] ||
		ensure_param_at hopcount_limit $HOPS_MAX \
			"A message with too many hops for its home is rejected here, and does not bounce \
			later."
}

use_tables() {
	postconf -m | grep -qx lmdb ||
		ensure_package postfix-lmdb "Postfix can read LMDB tables while meshd writes them."
	command -v jq >/dev/null || ensure_package jq "meshd reads the queue listing with jq."
	ensure_tables_directory postfix

	# By default, proxymap serves the tables that main.cf names, but none from master.cf.
	case $(mx_scope smtpd_client_restrictions)$(mx_scope smtpd_recipient_restrictions) in
	*/*) names_tables=yes ;;
	*) names_tables=$(postconf -n proxy_read_maps) ;;
	esac
	for table in ${names_tables:+relay_domains transport access recipients over_quota probe}; do
		ensure_list_item last proxy_read_maps "proxy:lmdb:$tables/$table" \
			"Postfix may read this table."
	done

	ensure_list_item last transport_maps "proxy:lmdb:$tables/transport" \
		"The next hop for each friend's domain. Your own tables come first."
	ensure_param_at "$mx_service/max_use" 1 \
		"A new route takes effect at once. An smtpd process would remember that it has refused the \
		domain."
	# Postfix also looks up a domain's parents, except in a table with patterns: hence the regexp.
	ensure_list_item last relay_domains \
		"pipemap:{regexp:{{/(.+)/ \$\$1}},proxy:lmdb:$tables/relay_domains}" \
		"The domains for which this server accepts mail."
	ensure_param fast_flush_domains static:all "Queued mail leaves as soon as its home is back."
}

check_recipients() {
	ensure_param smtpd_delay_reject yes "Restrictions are evaluated when the recipient is known."
	ensure_list_item first smtpd_client_restrictions "\$meshd_quota_check" \
		"Senders are told when a friend's queue quota is used up, and retry later."
	# The regexp keeps a friend's entry from matching the operator's own subdomains.
	ensure_param_at meshd_quota_check \
		"check_recipient_access pipemap:{regexp:{{/.*@(.+)/ \$\$1}},proxy:lmdb:$tables/over_quota}" \
		"The domains of those friends."
	ensure_list_item first smtpd_client_restrictions "check_recipient_access proxy:lmdb:$tables/probe" \
		"Friends probe whether the Internet reaches this server. They are answered before all other \
		rules."
	ensure_recipient_check \
		"check_recipient_access unionmap:{proxy:lmdb:$tables/recipients,proxy:lmdb:$tables/access}"
	ensure_recipient_verification
}

# --- Delivering mail ---

# srs_reverse_map: prints the table that undoes the operator's sender rewriting (SRS), if there is one.
srs_reverse_map() {
	for forward in $(normalize_list "$(postconf -hx sender_canonical_maps)"); do
		rewritten=$(postmap -q x@example.com "$forward" 2>/dev/null) || continue
		for reverse in $(normalize_list "$(postconf -hx recipient_canonical_maps)"); do
			[ "$(postmap -q "$rewritten" "$reverse" 2>/dev/null)" != x@example.com ] ||
				echo "$reverse"
		done
	done | tail -n 1
}

deliver_to_homes() {
	ensure_home_delivery "proxy:lmdb:$tables/transport"
	# Two connections for each of 256 friends: stalling homes cannot use up the processes.
	ensure_service mesh/unix "- - $(chroot_of smtp/unix) - 512" smtp \
		"The SMTP client for friends' mail. It delivers only to the pinned TLS key." <<END
syslog_name=postfix/mesh
smtp_tls_policy_maps=proxy:lmdb:$tables/transport
smtp_tls_fingerprint_cert_match=
smtp_generic_maps=$(srs_reverse_map)
$(home_client_options)
END
	ensure_param mesh_destination_concurrency_limit 2 "A home that stalls does not hold up other mail."
}

keep_mail_queued() {
	for parameter in maximal_queue_lifetime bounce_queue_lifetime; do
		case $(postconf -h $parameter) in
		1[4-9]d | [2-9][0-9]d | *[0-9][0-9][0-9]d | [2-9]w | [1-9][0-9]w) continue ;;
		esac
		ensure_param $parameter 14d \
			"A home may be down for a holiday. This applies to your own users too: \
			they learn only then that a message was not delivered."
	done
	[ -n "$(postconf -h best_mx_transport)" ] ||
		ensure_param best_mx_transport \
			"retry:4.4.6 its MX leads to this server, which has no route for it yet" \
			"Your users' mail to a new friend is queued until the route exists."
}

# pass_banned_files: stops amavis from silently discarding friends' mail with executable attachments.
pass_banned_files() {
	file=/etc/amavis/conf.d/60-meshd
	if [ ! -d ${file%/*} ] || [ -e $file ]; then return 0; fi
	plan_change "amavis discards messages that contain programs. For friends it only marks them." ||
		return 0
	journal file $file
	cat >$file <<END
push @banned_files_lovers_maps,
	[map({ "!\$_" } grep({ \$_ ne "." } @local_domains_acl), qw($domains)), "."]; 1;
END
	restart amavis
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
	ensure_tls_key "$friends_pem"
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
deliver_to_homes
pass_banned_files
check_recipients
keep_mail_queued
[ "$outbound_limit" = 0 ] || accept_outbound_mail
reload_postfix
finish
