# SPDX-License-Identifier: GPL-3.0-or-later
# shellcheck shell=sh disable=SC2034,SC2154 # shares its variables with lib.sh and postfix.sh
#
# Makes Postfix send the mail of its own domains through friends (SPEC 8.15). All other mail leaves as before,
# bounces too: friends accept neither foreign senders nor the null sender.
part=out

# as_fingerprints: turns pins in hexadecimal, one per line, into AB:12:...,CD:34:...
as_fingerprints() {
	tr a-f A-F | sed 's/../&:/g; s/:$//' | paste -sd,
}

[ -z "$wildcard_transport" ] ||
	die "Your transport_maps send all mail to %s, so none would leave through friends. Remove the line \
		with * from that table.
		Then type: postconf -e \"default_transport = %s\". Then run this again." \
		"$wildcard_transport" "$wildcard_transport"
pins=$(outbound_pins)

ensure_tls_key "$friends_pem"
install_file postfix/outbound-status-filter \
	"Nothing bounces a message before the friend's TLS key is verified."
# SIZE is ignored because Postfix remembers a limit that was announced before STARTTLS.
ensure_service mesh-outbound/unix "- - $(chroot_of smtp/unix) - -" smtp \
	"The SMTP client for your own mail. It and the friend identify each other by their TLS keys." <<END
syslog_name=postfix/mesh-outbound
$(pinned_client_options)
smtp_tls_policy_maps=
smtp_tls_fingerprint_cert_match=$(printf '%s\n' "$pins" | as_fingerprints)
smtp_tls_wrappermode=no
smtp_tls_connection_reuse=no
smtp_discard_ehlo_keywords=silent-discard,size
smtp_delivery_status_filter=regexp:/etc/postfix/meshd-outbound-status-filter
smtp_mx_address_limit=0
smtp_mx_session_limit=10
END

ensure_list_item last sender_dependent_default_transport_maps "\$meshd_outbound_senders" \
	"Postfix chooses the transport by the sender."
# The MX records of this member's name lead to those friends.
senders=$(for domain in $domains; do printf '@%s=mesh-outbound:%s:2587,' "$domain" "$(member_name)"; done)
ensure_param_at meshd_outbound_senders "inline:{${senders%,}}" \
	"Mail from your domains leaves through friends."
advise_spf
reload_postfix
finish
