# SPDX-License-Identifier: GPL-3.0-or-later
# shellcheck shell=sh disable=SC2034,SC2154 # shares its variables with lib.sh and postfix.sh
#
# Makes Postfix a home (SPEC 9). Relays deliver mail from the whole Internet from a few addresses, which the
# operator's anti-spam rules would reject or ban. So relays get a port of their own, open to the VPN only.
part=home

# --- Forwarding to another server (`home` in meshd.conf) ---

require_no_local_mailboxes() {
	for domain in $domains; do
		for parameter in mydestination virtual_mailbox_domains virtual_alias_domains; do
			! list_has "$(postconf -hx $parameter)" "$domain" ||
				die "meshd.conf says that the mailboxes of %s are at %s. Remove the domain \
					from %s in /etc/postfix/main.cf. Then run this again." "$domain" \
					"$home_host" $parameter
		done
	done
}

# domain_table KEY_PREFIX VALUE: prints an inline table that has this value for each of our domains.
domain_table() {
	entries=$(for domain in $domains; do printf '%s%s=%s,' "$1" "$domain" "$2"; done)
	echo "inline:{${entries%,}}"
}

# forward_to_home_server: relays our own domains to the pinned server. The tables are parameters of their own,
# so that a later run replaces them.
forward_to_home_server() {
	ensure_home_delivery "\$meshd_forward_dsn"
	ensure_service mesh-forward/unix "- - $(chroot_of smtp/unix) - -" smtp \
		"The SMTP client for that server. It delivers only if the server shows the pinned key." <<END
syslog_name=postfix/mesh-forward
smtp_tls_policy_maps=
smtp_tls_fingerprint_cert_match=$(echo "$home_pins" | as_fingerprints)
smtp_generic_maps=
$(home_client_options)
END
	ensure_list_item first transport_maps "\$meshd_forward_routes" \
		"Mail for your domains goes to that server."
	ensure_list_item last relay_domains "\$meshd_forward_domains" "This server accepts mail for them."
	ensure_recipient_check "\$meshd_forward_check"
	ensure_param_at meshd_forward_routes "$(domain_table '' "mesh-forward:[$home_host]:$home_port")" \
		"The server with your mailboxes."
	ensure_param_at meshd_forward_check \
		"check_recipient_access $(domain_table '' reject_unverified_recipient)" \
		"The domains whose recipients are verified there."
	ensure_param_at meshd_forward_dsn "$(domain_table dsn: minimal)" \
		"The domains whose bounces are made minimal."
	# Last, so that no mail is accepted without a route. The regexp keeps Postfix from matching
	# subdomains.
	ensure_param_at meshd_forward_domains \
		"pipemap:{regexp:{{/(.+)/ \$\$1}},$(domain_table '' yes)}" \
		"The domains for which this server accepts mail."
	ensure_recipient_verification
}

# --- The ingress port ---

# recipient_checks: prints the operator's restrictions that depend on the recipient alone, such as Dovecot's
# quota service, in the syntax of master.cf. It leaves out those for friends' domains, and inline tables that
# contain spaces.
recipient_checks() {
	get_param "$(mx_scope smtpd_recipient_restrictions)" -x | grep -o \
		-e 'check_recipient_access[ ,]*[^ ,{]*\({[^ }]*}*\)\{0,1\}' \
		-e 'reject_unverified_recipient' \
		-e 'check_policy_service[ ,]*[^ ,]*\(quota\|:12340\)[^ ,]*' |
		grep -vF "$tables/" | grep -v '{[^}]*$\|{.*{' | tr -s ' \n' , | sed 's/,$//'
}

# content_filters: prints the filter options of port 25, so that relayed mail passes the same filters.
content_filters() {
	printf '%s\n' "$mx_options" | sed 's#^[^ ]*/##; s/ = */=/; s/[, ][, ]*/,/g' |
		grep '^\(content_filter\|cleanup_service_name\|smtpd_milters\|smtpd_proxy_filter\)=' || :
}

# add_ingress_service: its syslog_name lacks "postfix", so that fail2ban does not ban relays for their probes.
add_ingress_service() {
	overrides=$(get_param "$(mx_scope receive_override_options)")
	ensure_service "$ingress_port/inet" "n - $(chroot_of "$mx_service") - -" smtpd \
		"At this port, relays bypass your rules against spam. It accepts only your domains." <<END
syslog_name=mesh-ingress
mynetworks=$(printf '%s\n' "$networks" | in_brackets | paste -sd,)
smtpd_peername_lookup=no
smtpd_delay_reject=yes
smtpd_client_restrictions=permit_mynetworks,defer
smtpd_helo_restrictions=
smtpd_sender_restrictions=
smtpd_relay_restrictions=defer_unauth_destination
smtpd_recipient_restrictions=$(recipient_checks)
smtpd_data_restrictions=
smtpd_end_of_data_restrictions=
smtpd_reject_unlisted_recipient=yes
smtpd_reject_unlisted_sender=no
smtpd_client_event_limit_exceptions=\$mynetworks
smtpd_soft_error_limit=1000
smtpd_hard_error_limit=1000
smtpd_sasl_auth_enable=no
receive_override_options=$(echo "${overrides:+$overrides,}no_header_body_checks" | tr -s ', ' ,)
milter_macro_daemon_name=friends
smtpd_tls_security_level=may
smtpd_tls_wrappermode=no
smtpd_tls_chain_files=$friends_pem
$(content_filters)
END
}

# exempt_relays_at_port_25: is for `ingress_port no`. The table is a parameter of its own, since a value in
# master.cf cannot contain spaces.
exempt_relays_at_port_25() {
	ensure_list_item first smtpd_client_restrictions "\$meshd_vpn_access" \
		"Your client restrictions do not apply to relays."
	entries=$(printf '%s\n' "$networks" | sed 's/.*/{& OK}/' | paste -sd' ')
	ensure_param_at meshd_vpn_access "check_client_access cidr:{$entries}" \
		"The addresses from which relays connect."
	ensure_list_item first smtpd_client_event_limit_exceptions \
		"$(printf '%s\n' "$networks" | in_brackets | paste -sd' ')" \
		"Rate limits do not apply to relays: a few of them deliver all mail."
}

# --- Filters: they may mark relayed mail, but must not reject it ---

# has_text TEXT FILE: tests whether a line other than a comment contains the text.
has_text() {
	sed 's/^[[:blank:]]*#.*//' "$2" 2>/dev/null | grep -qF -e "$1"
}

# edit_filter SERVICES FILE OLD NEW FORMAT [ARG...]: replaces a line, or adds one if OLD is empty, and
# restarts the services.
edit_filter() {
	services=$1 file=$2 old=$3 new=$4
	shift 4
	plan_change "$@" || return 0
	if [ -n "$old" ]; then change_line "$file" "$old" "$new"; else add_line "$file" "$new"; fi
	for service in $services; do restart "$service"; done
}

adapt_rspamd() {
	[ -e /etc/rspamd/rspamd.conf ] || return 0
	directory=/etc/rspamd/local.d
	has_text MESH $directory/external_relay.conf ||
		edit_filter rspamd $directory/external_relay.conf '' \
			'enabled = true; rules { MESH { strategy = "local"; } }' \
			"rspamd checks the original client, not the relay."
	rule='priority = high; request_header = { "MTA-Name" = "^friends$"; }'
	actions='reject = null; "soft reject" = null; greylist = null;'
	has_text MTA-Name $directory/settings.conf ||
		edit_filter rspamd $directory/settings.conf '' \
			"friends { $rule apply { actions { $actions } } }" \
			"rspamd only marks spam that comes through a relay."
}

# adapt_spamassassin NETWORK
adapt_spamassassin() {
	file=/etc/spamassassin/local.cf
	[ ! -e $file ] || has_text "$1" $file ||
		edit_filter "$(cd /etc/init.d && ls -d spamd spamassassin amavis 2>/dev/null)" $file '' \
			"trusted_networks $1" "SpamAssassin checks the original client, not the relay."
}

# adapt_port_25_filters NETWORK: is for `ingress_port no`; the ingress port bypasses these filters.
adapt_port_25_filters() {
	file=/etc/postfix-policyd-spf-python/policyd-spf.conf
	old=$(grep -s '^skip_addresses' $file || :)
	[ -z "$old" ] || has_text "$1" $file ||
		edit_filter '' $file "$old" "$old,$1" \
			"SPF is not checked for relays: they deliver for every sender."
	file=/etc/postgrey/whitelist_clients
	[ ! -e $file ] || has_text "$1" $file.local ||
		edit_filter postgrey $file.local '' "$1" "postgrey does not greylist relays."
	file=/etc/fail2ban/jail.d/meshd.local
	if [ -e /etc/fail2ban/jail.conf ] && ! has_text "$1" $file &&
		plan_change "fail2ban does not ban relays: they probe for unknown recipients."; then
		journal file $file
		ignored=$(sed -n 's/^ignoreip *= *//p' /etc/fail2ban/jail.local 2>/dev/null || :)
		ignored="$ignored $(printf '%s\n' "$networks" | paste -sd' ')"
		printf '[postfix]\nignoreip = %s\n' "$ignored" >$file
		restart fail2ban
	fi
}

# mark_only SERVICE FILE PATTERN SED_COMMAND: edits the first line by which a milter would reject mail.
mark_only() {
	old=$(grep -sim 1 "^[[:blank:]]*$3" "$2" || :)
	[ -z "$old" ] || edit_filter "$1" "$2" "$old" "$(printf '%s\n' "$old" | sed "$4")" \
		"%s only marks mail. What it rejects would stay in your friends' queues." "$1"
}

adapt_milters() {
	mark_only opendmarc /etc/opendmarc.conf 'RejectFailures[[:blank:]]*[ty1]' 's/.*/RejectFailures false/'
	events=$(grep -sio '^[[:blank:]]*On-[a-z]*[[:blank:]]*reject' /etc/opendkim.conf |
		grep -io 'On-[a-z]*' || :)
	for event in $events; do
		mark_only opendkim /etc/opendkim.conf "${event}[[:blank:]]*reject" 's/reject/accept/I'
	done
	mark_only spamass-milter /etc/default/spamass-milter 'OPTIONS=.* -r ' 's/ -r  *-\{0,1\}[0-9]*//'
}

# --- Recipients ---

# may_have_mailboxes DOMAIN: is also true if a table cannot be read.
may_have_mailboxes() {
	postconf -hx mydestination virtual_mailbox_domains virtual_alias_domains | tr -s ', ' '\n' |
		while read -r item; do
			case $item in
			*:*) postmap -q "$1" "${item#proxy:}" 2>&1 ;;
			/*) grep -ixF "$1" "$item" ;;
			*) echo "$item" | grep -ixF "$1" ;;
			esac || :
		done | grep -q .
}

# reject_unknown_lists: Mailman gives Postfix a transport for each list address. Mail to any other address of
# its domains would follow the MX to the relays, and come back.
reject_unknown_lists() {
	mailman=$(postconf -hx transport_maps | tr -s ', ' '\n' | grep -m 1 '/postfix_lmtp$') || return 0
	for domain in $domains; do
		! may_have_mailboxes "$domain" || continue
		postmap -q "$domain" "${mailman%lmtp}domains" >/dev/null 2>&1 || continue
		ensure_list_item last transport_maps "inline:{{$domain=error:5.1.1 User unknown}}" \
			"Mail to a list that does not exist is rejected at once."
	done
}

# probe_postmaster: probes each domain as a relay does, and adds postmaster where it is missing.
probe_postmaster() {
	smtp_port=$ingress_port
	[ "$smtp_port" != 0 ] || smtp_port=25
	endpoint=$(printf '%s\n' "$vpn_address/" | in_brackets | tr -d /):$smtp_port
	pin=$(openssl s_client -starttls smtp -connect "$endpoint" </dev/null 2>/dev/null | pin_of)
	for domain in $domains; do
		answer=$(probe_home "$smtp_port" "$pin" "$domain")
		case ${home_host:+forwarded }$answer in
		ok | "forwarded ok") ;;
		rejected*postmaster*nknown*)
			ensure_list_item last virtual_alias_maps "inline:{postmaster@$domain=postmaster}" \
				"Relays probe postmaster@%s to learn whether your server accepts their \
				mail." "$domain"
			;;
		*) report_rejection "$domain" "$answer" ;;
		esac
	done
}

# --- Main ---

[ -n "$domains" ] || home_host='' # there is nothing to forward
[ -z "$home_host" ] || require_no_local_mailboxes
[ "$ingress_port" = 0 ] || require_free_port "$ingress_port" "ingress_port $((ingress_port + 1))"
require_free_port_25

distrust_vpn
listen_in_vpn
[ "$publish" = no ] || defer_foreign_domains
ensure_tls_key "$friends_pem"
[ -z "$home_host" ] || forward_to_home_server
if [ "$ingress_port" != 0 ]; then add_ingress_service; else exempt_relays_at_port_25; fi

adapt_rspamd
for network in $networks; do
	adapt_spamassassin "$network"
	[ "$ingress_port" != 0 ] || adapt_port_25_filters "$network"
done
adapt_milters

reject_unknown_lists
reload_postfix
probe_postmaster
reload_postfix
finish
