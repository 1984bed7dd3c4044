# SPDX-License-Identifier: GPL-3.0-or-later
#
# Mail from this server's own domains leaves by friends. All other mail goes as before: friends would refuse it.
part=out
[ -z "$world" ] || die "Your transport_maps lead all mail to %s, so none would leave by friends. Take the line with * out of that table.
Then type: postconf -e \"default_transport = %s\". Then type this again." "$world" "$world"
keys=$(exits)
pool=${pools%% *}

friends_key /etc/postfix/friends.pem
ensure_service by-friends/unix "- - $(chroot_of smtp/unix) - -" smtp "It gives mail to friends only. It knows them by their TLS keys, and they know this server by its own." <<END
syslog_name=postfix/by-friends
smtp_tls_security_level=fingerprint
smtp_tls_policy_maps=
smtp_tls_fingerprint_digest=sha256
smtp_tls_fingerprint_cert_match=$(printf '%s\n' "$keys" | tr a-f A-F | sed 's/../&:/g; s/:$//' | paste -sd'|')
smtp_tls_wrappermode=no
smtp_tls_servername=
smtp_tls_chain_files=/etc/postfix/friends.pem
smtp_sasl_auth_enable=no
smtp_fallback_relay=
smtp_bind_address=
smtp_bind_address6=
smtp_mx_address_limit=0
smtp_mx_session_limit=10
END

# Bounces have no sender. Who lets friends' mail out sends them itself, else they could go round between two friends.
way=by-friends:$(printf %.16s "$key").$pool:2587 # its MX
map=$(for domain in $domains; do printf '@%s=%s,' "$domain" "$way"; done)
[ "$outbound_limit" != 0 ] || map="$map<>=$way,"
map="inline:{${map%,}}"
now=$(postconf -h sender_dependent_default_transport_maps)
case $now in
*"$map"*) ;;
*by-friends:*)
	ensure_param sender_dependent_default_transport_maps "$(printf '%s' "$now" | sed 's#inline:{[^}]*=by-friends:[^}]*}#'"$map#")" \
		"Mail from your domains leaves by friends."
	;;
*)
	ensure_list_item last sender_dependent_default_transport_maps "$map" "Mail from your domains leaves by friends."
	;;
esac
[ $check = yes ] || info "Receivers have to know that friends may send your mail. Is there an SPF record, \"v=spf1 ...\"? Add to it: include:_spf.%s" "$pool"
finish_postfix
