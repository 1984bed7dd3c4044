# SPDX-License-Identifier: GPL-3.0-or-later
#
# Postfix takes mail for friends, and hands it on to their homes.
part=relay

# --- what must not be -------------------------------------------------------------------------------------------

other=$(postconf -hx transport_maps | tr ', ' '\n\n' | sed -n 's#^proxy:lmdb:\(.*/meshd/.*\)/tables/transport$#\1#p' | grep -vFx "$var" || :)
[ -z "$other" ] || die "This Postfix takes mail for another net already: %s. It can do so for one net only." "$other"
mx_backup=$({ postconf -n; postconf -P; } | grep -w permit_mx_backup || :)
[ -z "$mx_backup" ] || die "Take permit_mx_backup out of Postfix' settings. It opens this server to everybody who names it in an MX:
%s" "$mx_backup"
[ -z "$(postconf -h relay_recipient_maps)" ] || die \
	"relay_recipient_maps is set, so friends' recipients would be refused. Type: postconf -X relay_recipient_maps
For domains that you relay yourself, put reject_unverified_recipient into smtpd_recipient_restrictions."
if [ "$outbound_limit" != 0 ]; then
	own_port 2587 "outbound_limit no"
	[ -z "$(postconf -hx relayhost; printf '%s\n' "$world" "$(postconf -hx default_transport)" | grep ':.')" ] || die \
		"This server gives its mail to a smarthost. Receivers would refuse friends' mail from there. Write into %s/meshd.conf: outbound_limit no" "$etc"
	from=$(postconf -P smtp/unix/smtp_bind_address 2>/dev/null | sed 's/.*= *//')
	[ -n "$from" ] || from=$(postconf -hx smtp_bind_address)
	[ -n "$from" ] || from=$(only_addresses | sed -n 's/^smtp_bind_address=//p')
	[ -n "$from" ] || from=$(ip -4 route get 192.0.2.1 2>/dev/null | sed -n 's/.* src \([^ ]*\).*/\1/p')
	[ -z "$(ip -o address show to "$public4")" ] || [ "${from:-$public4}" = "$public4" ] || die \
		"Your mail server writes to others from %s, not from %s. Receivers would refuse friends' mail.
Can the Internet reach it at %s, port 25, too? Then write into %s/meshd.conf: public_address %s. If not: outbound_limit no" "$from" "$public4" "$from" "$etc" "$from"
fi
free_port_25
[ -d "$var" ] || die "meshd hasn't run yet. Type: systemctl enable --now meshd@%s. Then type this again." "$net"
enable_role relay "$relay"
shut_out_vpn
listen
defer_strangers
[ "$(get "$(place smtpd_tls_security_level)")" != encrypt ] ||
	ensure_param smtpd_tls_security_level may "Some senders have no TLS. Their letters would come back to them."
ensure_param allow_untrusted_routing no "Strangers can't send by USER%%OTHER@DOMAIN."
# A mailbox's limit must not be lower than a letter's.
for name in mailbox_size_limit virtual_mailbox_limit message_size_limit; do
	now=$(get "$(place $name)" -x)
	[ "$now" = 0 ] || [ "$now" -ge 51200000 ] || ensure_param $name 51200000 "Friends take letters of 50 MB. Who writes one gets it back from a relay that takes less."
done

# --- the tables -------------------------------------------------------------------------------------------------

if ! postconf -m | grep -qx lmdb; then
	if plan_change "The package postfix-lmdb: Postfix reads its tables while meshd writes them."; then
		apt-get install -y postfix-lmdb </dev/null && postconf -m | grep -qx lmdb
	fi
fi
ensure_tables_directory postfix
# Postfix reads them without root's rights, and only if they are named here. By default all are that main.cf names, but none of master.cf.
if [ -n "$(postconf -n proxy_read_maps)" ] || [ "$(place smtpd_client_restrictions)$(place smtpd_recipient_restrictions)" != \
	smtpd_client_restrictionssmtpd_recipient_restrictions ]; then
	for name in relay_domains transport access recipients probe; do
		ensure_list_item last proxy_read_maps "proxy:lmdb:$tables/$name" "Postfix may read this table."
	done
fi

ensure_list_item last transport_maps "proxy:lmdb:$tables/transport" "To which home the mail of a domain goes. Your own tables come first."
ensure_param_at "$server/max_use" 1 "A new friend's mail is taken at once. A server process that has refused it before would go on refusing it."
# Postfix asks a table for the domains above a name, too, unless there are patterns in it. Who relays a domain doesn't relay those below it.
ensure_list_item last relay_domains "pipemap:{regexp:{{/(.+)/ \$\$1}},proxy:lmdb:$tables/relay_domains}" "Whose mail is taken here."
ensure_param fast_flush_domains static:all "Waiting mail leaves as soon as its home is back."

# --- mail to homes ----------------------------------------------------------------------------------------------

# Programs for SRS put an address of this server into the place of each sender. The same program knows who it was.
senders=
for map in $(words "$(postconf -hx sender_canonical_maps)"); do
	changed=$(postmap -q x@example.com "$map" 2>/dev/null) || continue
	for back in $(words "$(postconf -hx recipient_canonical_maps)"); do
		[ "$(postmap -q "$changed" "$back" 2>/dev/null)" != x@example.com ] || senders=$back
	done
done

install_file answers "what a home's answers mean."
# Settings for your other mail, such as a smarthost and its password, must not touch friends' mail. So each has a value of its own.
ensure_service mesh/unix "- - $(chroot_of smtp/unix) - 200" smtp "Mail to homes gets a client of its own. It gives mail only to servers that show the right key." <<END
syslog_name=postfix/mesh
smtp_tls_security_level=fingerprint
smtp_tls_policy_maps=proxy:lmdb:$tables/transport
smtp_tls_fingerprint_digest=sha256
smtp_tls_fingerprint_cert_match=
smtp_tls_wrappermode=no
smtp_tls_servername=
smtp_tls_cert_file=
smtp_tls_eccert_file=
smtp_tls_dcert_file=
smtp_tls_chain_files=
smtp_sasl_auth_enable=no
smtp_fallback_relay=
smtp_bind_address=
smtp_bind_address6=
smtp_generic_maps=$senders
smtp_header_checks=
smtp_mime_header_checks=
smtp_nested_header_checks=
smtp_body_checks=
smtp_line_length_limit=65000
smtp_never_send_ehlo=no
smtp_discard_ehlo_keywords=
smtp_discard_ehlo_keyword_address_maps=
smtp_pix_workaround_maps=
smtp_reply_filter=regexp:/etc/postfix/meshd-answers
smtp_address_verify_target=rcpt
soft_bounce=no
smtp_delivery_status_filter=regexp:/etc/postfix/meshd-answers
END
ensure_param mesh_destination_concurrency_limit 2 "A home that lets this server wait holds up nobody else's mail."
[ -z "$(postconf -h tls_required_enable 2>/dev/null)" ] ||
	ensure_param tls_required_enable no "No letter can ask to be given to a server with a wrong key."

# A letter that it throws away is lost, and nobody hears of it.
file=/etc/amavis/conf.d/60-meshd
if [ -d ${file%/*} ] && [ ! -e $file ] && plan_change "amavis throws away letters with programs in them. Friends' letters it only marks."; then
	journal file $file
	echo 'push @banned_files_lovers_maps, [map({ "!$_" } grep({ $_ ne "." } @local_domains_acl), qw('"$domains"')), "."]; 1;' >$file
	restart amavis
fi

# --- recipients -------------------------------------------------------------------------------------------------

ensure_param smtpd_delay_reject yes "Rules are asked when the recipient is known."
ensure_list_item first smtpd_client_restrictions "check_recipient_access proxy:lmdb:$tables/probe" \
	"Friends test from outside whether this server can be reached. They get their answer before all other rules."
where=last
case " $(words "$(get "$(place smtpd_recipient_restrictions)" -x)") " in
*" permit "* | *" reject "* | *" defer "* | *" permit_auth_destination "*) where=first ;;
esac
ensure_list_item $where smtpd_recipient_restrictions "check_recipient_access unionmap:{proxy:lmdb:$tables/recipients,proxy:lmdb:$tables/access}" \
	"The home is asked whether it has this recipient."
ensure_param unverified_recipient_reject_code 550 "The sender hears at once of an unknown recipient."
for name in address_verify_negative_expire_time address_verify_negative_refresh_time; do
	ensure_param $name 60s "A new mailbox gets its mail soon."
done
ensure_param address_verify_poll_delay 1s "The first letter to somebody is answered after 1 s, not 3 s."

# --- waiting ----------------------------------------------------------------------------------------------------

for name in maximal_queue_lifetime bounce_queue_lifetime; do
	case $(postconf -h $name) in 1[4-9]d | [2-9][0-9]d | *[0-9][0-9][0-9]d | [2-9]w | [1-9][0-9]w) continue ;; esac
	ensure_param $name 14d "A home may be away for a holiday. Your own users, too, hear only then that a letter didn't arrive."
done
ensure_param delay_warning_time 0h "While a letter waits, nobody gets a warning. The sender of spam is often an innocent person."
[ -n "$(postconf -h best_mx_transport)" ] ||
	ensure_param best_mx_transport "retry:4.4.6 its MX leads to this server, which doesn't take its mail yet" \
		"Your users can write to a friend who is new here: the letter waits."
[ "$(postconf -h smtpd_forbid_bare_newline)" != no ] ||
	ensure_param smtpd_forbid_bare_newline normalize "Nobody can hide a second letter in a letter."

# --- friends' own mail to the world -----------------------------------------------------------------------------

if [ "$outbound_limit" != 0 ]; then
	ensure_param smtp_address_preference ipv4 "Receivers look up whether friends' mail may come from here. The IPv4 address is always named."
	friends_key /etc/postfix/friends.pem
	install_file hops "friends' mail doesn't tell from which server it came."
	ensure_service let-out-ask/unix "- n n - 0" "spawn user=meshd argv=$share/let-out $net" "It asks meshd whose mail may leave here." </dev/null
	ensure_service let-out-headers/unix "n - $(chroot_of cleanup/unix) - 0" cleanup "It changes headers of friends' mail only." <<END
sender_canonical_maps=
header_checks=regexp:/etc/postfix/meshd-hops
mime_header_checks=
nested_header_checks=
body_checks=
END
	ensure_service 2587/inet "n - $(chroot_of "$server") - -" smtpd "Here friends bring their own mail, each from her own domains. Nobody else can use it." <<END
syslog_name=let-out
smtpd_delay_reject=yes
smtpd_client_restrictions=
smtpd_helo_restrictions=
smtpd_sender_restrictions=
smtpd_relay_restrictions=check_policy_service,unix:private/let-out-ask,defer
smtpd_recipient_restrictions=
smtpd_data_restrictions=
smtpd_end_of_data_restrictions=
smtpd_policy_service_default_action=DUNNO
smtpd_reject_unlisted_sender=no
smtpd_sasl_auth_enable=no
smtpd_milters=
smtpd_proxy_filter=
receive_override_options=
cleanup_service_name=let-out-headers
smtpd_tls_security_level=may
smtpd_tls_wrappermode=no
smtpd_tls_ask_ccert=yes
smtpd_tls_fingerprint_digest=sha256
smtpd_tls_chain_files=/etc/postfix/friends.pem
END
fi

finish_postfix
