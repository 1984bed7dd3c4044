# SPDX-License-Identifier: GPL-3.0-or-later
# shellcheck shell=sh disable=SC2034,SC2154 # shares its variables with lib.sh
#
# Makes the operator's Postfix send the mail of its own domains through friends (SPEC 8.15). All other mail
# leaves as before, bounces too: friends accept neither foreign senders nor the null sender.
#
# Each ensure_* function reports and journals what it changes, and changes nothing if the state is right
# already or under --dry-run.
set -eu
export LC_ALL=C
part=out
friends_pem=/etc/postfix/friends.pem
status_filter=/etc/postfix/meshd-outbound-status-filter

# backdate_config: saves time; every Postfix program waits until these files are 2 seconds old.
backdate_config() {
	touch -d '-9 seconds' /etc/postfix/main.cf /etc/postfix/master.cf
}

# plan_with_reason SUBJECT FORMAT [ARG...]: is plan_change for a subject and, below it, the reason.
plan_with_reason() {
	subject=$1
	shift
	plan_change "%s
  %s" "$subject" "$(translate "$@")"
}

# --- main.cf ---

get_param() {
	postconf -h "$1" 2>/dev/null
}

# set_param NAME VALUE [ADDED_ITEM]: sets the value, and journals the old one for undo.
set_param() {
	old=$(postconf -n "$1" 2>/dev/null | sed 's/^[^=]*= \{0,1\}/=/')
	journal postfix "$1" "${old:-unset}" "=$2" "=${3:-}"
	postconf -e "$1 = $2"
	backdate_config
}

# ensure_senders TABLE: has Postfix choose the transport by this table of senders. The reference to our
# parameter comes first: postconf shows none that nothing refers to, so undo would not see its value.
ensure_senders() {
	name=sender_dependent_default_transport_maps item=\$meshd_outbound_senders
	list=$(get_param $name)
	if [ "${list#*"$item"}" = "$list" ] &&
		plan_with_reason "$name: $item" "Postfix chooses the transport by the sender."; then
		set_param $name "${list:+$list, }$item" "$item"
	fi
	[ "$(get_param meshd_outbound_senders)" != "$1" ] || return 0
	plan_with_reason "meshd_outbound_senders = $1" "Mail from your domains leaves through friends." ||
		return 0
	set_param meshd_outbound_senders "$1"
}

# wildcard_transport: prints the transport that transport_maps give all domains ("*"), or nothing. The tables
# are read without proxymap, since Postfix may be stopped.
wildcard_transport() {
	maps=$(postconf -hx transport_maps | sed 's/proxy://g')
	postmap -q '*' "unionmap:{inline:{x=x},$maps}" 2>/dev/null | sed 's/^:$//; s/^:/smtp:/'
}

# --- master.cf ---

# as_fingerprints: turns pins in hexadecimal, one per line, into AB:12:...,CD:34:...
as_fingerprints() {
	tr a-f A-F | sed 's/../&:/g; s/:$//' | paste -sd,
}

# client_options PINS: each overrides a parameter that the operator may have set for other mail, such as a
# smarthost's password. SIZE is ignored because Postfix remembers a limit that was announced before STARTTLS.
client_options() {
	cat <<END
syslog_name=postfix/mesh-outbound
smtp_tls_security_level=fingerprint
smtp_tls_fingerprint_digest=sha256
smtp_tls_fingerprint_cert_match=$(printf '%s\n' "$1" | as_fingerprints)
smtp_tls_chain_files=$friends_pem
smtp_tls_servername=
smtp_tls_policy_maps=
smtp_tls_wrappermode=no
smtp_tls_connection_reuse=no
smtp_sasl_auth_enable=no
smtp_fallback_relay=
smtp_bind_address=
smtp_bind_address6=
smtp_discard_ehlo_keywords=silent-discard,size
smtp_delivery_status_filter=regexp:$status_filter
smtp_mx_address_limit=0
smtp_mx_session_limit=10
END
}

# ensure_client PINS
ensure_client() {
	service=mesh-outbound/unix
	present=$(postconf -P "$service/*" 2>/dev/null | sed 's#^[^ ]*/##; s/ = \{0,1\}/=/')
	absent=$(client_options "$1" | grep -vFx -e "$present") || return 0
	plan_with_reason "$(translate "%s in master.cf" $service)" "The SMTP client for your own mail. It \
		and the friend identify each other by their TLS keys." || return 0
	if [ -z "$(postconf -M $service 2>/dev/null)" ]; then
		journal service $service
		postconf -M "$service=mesh-outbound unix - - $(postconf -hF smtp/unix/chroot) - - smtp"
		backdate_config
	fi
	printf '%s\n' "$absent" | sed "s#^#$service/#" | xargs -d '\n' postconf -P
	backdate_config
}

ensure_status_filter() {
	source=$share/setup/postfix/outbound-status-filter
	! cmp -s "$source" $status_filter || return 0
	plan_with_reason $status_filter \
		"Nothing bounces a message before the friend's TLS key is verified." || return 0
	[ -e $status_filter ] || journal file $status_filter
	write_lines $status_filter "$(cat "$source")"
}

# --- Main ---

[ -e /etc/postfix/main.cf ] || die "Postfix is not installed."
transport=$(wildcard_transport)
[ -z "$transport" ] ||
	die "Your transport_maps send all mail to %s, so none would leave through friends. Remove the line \
		with * from that table.
		Then type: postconf -e \"default_transport = %s\". Then run this again." \
		"$transport" "$transport"
pins=$(outbound_pins)

ensure_tls_key $friends_pem
ensure_status_filter
ensure_client "$pins"
# The MX records of this member's name lead to those friends.
senders=$(for domain in $domains; do printf '@%s=mesh-outbound:%s:2587,' "$domain" "$(member_name)"; done)
ensure_senders "inline:{${senders%,}}"
advise_spf
if [ "$check" = no ] && [ "$missing" = yes ] && postfix status 2>/dev/null; then
	postfix reload 2>/dev/null
fi
finish
