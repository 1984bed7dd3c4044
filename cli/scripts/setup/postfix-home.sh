# SPDX-License-Identifier: GPL-3.0-or-later
#
# Friends bring the mail of this server's own domains. It comes from everywhere, by few addresses. Rules against strangers would
# refuse or ban them. So friends get a port of their own, which only the VPN reaches.
part=home
[ "$ingress_port" = 0 ] || own_port "$ingress_port" "ingress_port $((ingress_port + 1))"
free_port_25
shut_out_vpn
listen
[ "$publish" = no ] || defer_strangers
friends_key /etc/postfix/friends.pem

# --- the port for friends ---------------------------------------------------------------------------------------

# Rules of yours that judge a recipient alone hold there too, such as Dovecot's for full mailboxes. Those for friends' domains don't.
# Tables that are written into the rule are left out where they have blanks.
checks=$(get "$(place smtpd_recipient_restrictions)" -x |
	grep -o 'check_recipient_access[ ,]*[^ ,{]*\({[^ }]*}*\)\{0,1\}\|reject_unverified_recipient\|check_policy_service[ ,]*[^ ,]*\(quota\|:12340\)[^ ,]*' |
	grep -vF "$tables/" | grep -v '{[^}]*$\|{.*{' | tr -s ' \n' ,,)
if [ "$ingress_port" != 0 ]; then
	# Mail that friends bring passes the same filters as other mail.
	filters=$(printf '%s\n' "$options" | sed 's#^[^ ]*/##; s/ = */=/; s/[, ][, ]*/,/g' |
		grep '^\(content_filter\|cleanup_service_name\|smtpd_milters\|smtpd_proxy_filter\)=' || :)
	ensure_service "$ingress_port/inet" "n - $(chroot_of "$server") - -" smtpd "At this port friends' servers aren't refused like strangers. It takes mail for your own domains only." <<END
syslog_name=friends
mynetworks=$(printf '%s\n' "$networks" | in_brackets | paste -sd,)
smtpd_peername_lookup=no
smtpd_delay_reject=yes
smtpd_client_restrictions=permit_mynetworks,defer
smtpd_helo_restrictions=
smtpd_sender_restrictions=
smtpd_relay_restrictions=defer_unauth_destination
smtpd_recipient_restrictions=${checks%,}
smtpd_data_restrictions=
smtpd_end_of_data_restrictions=
smtpd_reject_unlisted_recipient=yes
smtpd_reject_unlisted_sender=no
smtpd_client_event_limit_exceptions=\$mynetworks
smtpd_soft_error_limit=1000
smtpd_hard_error_limit=1000
smtpd_sasl_auth_enable=no
receive_override_options=$(echo $(get "$(place receive_override_options)") no_header_body_checks | tr -s ', ' ,)
milter_macro_daemon_name=friends
smtpd_tls_security_level=may
smtpd_tls_wrappermode=no
smtpd_tls_chain_files=/etc/postfix/friends.pem
$filters
END
fi

# --- filters: they mark mail that friends bring, and don't refuse it -----------------------------------------------

# has WORD FILE: a line that is no comment has it.
has() {
	sed 's/^[[:blank:]]*#.*//' "$2" 2>/dev/null | grep -qF -e "$1"
}

# adapt PROGRAMS FILE OLD NEW FORMAT [ARG...]: this line of their settings changes. OLD is empty: it is added.
adapt() {
	plan_change "%s" "$(shift 4 && translate "$@")" || return 0
	if [ -n "$3" ]; then change_line "$2" "$3" "$4"; else add_line "$2" "$4"; fi
	for program in $1; do restart "$program"; done
}

if [ -e /etc/rspamd/rspamd.conf ]; then
	own=/etc/rspamd/local.d
	has MESH $own/external_relay.conf || adapt rspamd $own/external_relay.conf '' 'enabled = true; rules { MESH { strategy = "local"; } }' \
		"rspamd judges the sender, not the friend who brings the letter."
	has MTA-Name $own/settings.conf || adapt rspamd $own/settings.conf '' \
		'friends { priority = high; request_header = { "MTA-Name" = "^friends$"; } apply { actions { reject = null; "soft reject" = null; greylist = null; } } }' \
		"rspamd only marks spam that friends bring."
fi
if [ "$ingress_port" = 0 ]; then
	# Friends come by port 25, as strangers do. Their networks have a setting of their own, since values in master.cf have no blanks.
	ensure_list_item first smtpd_client_restrictions '$meshd_friends' "Rules against strangers don't hold for friends."
	ensure_param_at meshd_friends "check_client_access cidr:{$(printf '{%s OK} ' $networks)}" "These are friends."
	ensure_list_item first smtpd_client_event_limit_exceptions "$(printf '%s\n' "$networks" | in_brackets | paste -sd' ')" \
		"A few friends bring the letters of all."
fi
for network in $networks; do
	file=/etc/spamassassin/local.cf
	[ ! -e $file ] || has "$network" $file || adapt "$(cd /etc/init.d && ls -d spamd spamassassin amavis 2>/dev/null)" $file '' \
		"trusted_networks $network" "SpamAssassin judges the sender, not the friend who brings the letter."
	[ "$ingress_port" = 0 ] || continue
	file=/etc/postfix-policyd-spf-python/policyd-spf.conf
	old=$(grep -s '^skip_addresses' $file || :)
	[ -z "$old" ] || has "$network" $file || adapt '' $file "$old" "$old,$network" \
		"SPF isn't asked about friends: they bring mail from everywhere."
	file=/etc/postgrey/whitelist_clients
	[ ! -e $file ] || has "$network" $file.local || adapt postgrey $file.local '' "$network" \
		"postgrey doesn't let friends wait: this mail has waited already."
	file=/etc/fail2ban/jail.d/meshd.local
	if [ -e /etc/fail2ban/jail.conf ] && ! has "$network" $file && plan_change "fail2ban doesn't ban friends: they ask whether your users exist."; then
		journal file $file
		printf '[postfix]\nignoreip = %s\n' "$(sed -n 's/^ignoreip *= *//p' /etc/fail2ban/jail.local 2>/dev/null) $(echo $networks)" >$file
		restart fail2ban
	fi
done

# only_marks PROGRAM FILE OLD CHANGE: by this line of its settings it would refuse mail.
only_marks() {
	old=$(grep -sim 1 "^[[:blank:]]*$3" "$2" || :)
	[ -z "$old" ] || adapt "$1" "$2" "$old" "$(printf '%s\n' "$old" | sed "$4")" \
		"%s only marks mail. What it refuses would stay in your friends' queues." "$1"
}
only_marks opendmarc /etc/opendmarc.conf 'RejectFailures[[:blank:]]*[ty1]' 's/.*/RejectFailures false/'
for event in $(grep -sio '^[[:blank:]]*On-[a-z]*[[:blank:]]*reject' /etc/opendkim.conf | grep -io 'On-[a-z]*'); do
	only_marks opendkim /etc/opendkim.conf "$event[[:blank:]]*reject" 's/reject/accept/I'
done
only_marks spamass-milter /etc/default/spamass-milter 'OPTIONS=.* -r ' 's/ -r  *-\{0,1\}[0-9]*//'

# --- does it take the mail? -----------------------------------------------------------------------------------------

# Mailman tells Postfix which addresses it has, but not that there are no others. These would go where the MX leads: to friends, and back.
# Where a domain has mailboxes, too, Postfix knows them itself. A table that can't be read may have some.
mailman=$(postconf -hx transport_maps | tr ', ' '\n\n' | grep -m 1 '/postfix_lmtp$' || :)
for domain in ${mailman:+$domains}; do
	mailboxes=$(postconf -hx mydestination virtual_mailbox_domains virtual_alias_domains | tr ', ' '\n\n' | while read -r item; do
		case $item in
		*:*) postmap -q "$domain" "${item#proxy:}" 2>&1 ;;
		/*) grep -ixF "$domain" "$item" ;; *) echo "$item" | grep -ixF "$domain" ;;
		esac || :
	done)
	[ -n "$mailboxes" ] || [ -z "$(postmap -q "$domain" "${mailman%lmtp}domains" 2>/dev/null)" ] ||
		ensure_list_item last transport_maps "inline:{{$domain=error:5.1.1 User unknown}}" "Who writes to a list that doesn't exist hears it at once."
done
reload_postfix
port=$ingress_port
[ "$port" != 0 ] || port=25
key=$(openssl s_client -starttls smtp -connect "$(printf '%s\n' "$vpn_address/" | in_brackets | tr -d /):$port" </dev/null 2>/dev/null |
	openssl x509 -noout -pubkey 2>/dev/null | openssl pkey -pubin -outform DER 2>/dev/null | sha256sum | cut -c 1-64)
for domain in $domains; do
	answer=$(echo "$vpn_address $port $key $domain" | as_meshd meshd --net "$net" --job home-probe 2>&1) || :
	case $answer in
	ok) ;;
	rejected*postmaster*nknown*)
		ensure_list_item last virtual_alias_maps "inline:{postmaster@$domain=postmaster}" "Friends test with postmaster@%s whether your server takes their mail." "$domain"
		;;
	*) is_refused "$domain" "$answer" ;;
	esac
done
finish_postfix
