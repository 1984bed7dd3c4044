# SPDX-License-Identifier: GPL-3.0-or-later
# shellcheck shell=sh disable=SC2034,SC2154 # shares its variables with lib.sh
#
# Makes OpenSMTPD a home (SPEC 9): relays deliver to a port of their own, defined in a file that smtpd.conf
# includes. The operator's match rules decide where each message goes, as for all other mail.
set -eu
export LC_ALL=C
part=home
conf=/etc/smtpd.conf ingress_conf=/etc/smtpd-friends.conf friends_pem=/etc/smtpd-friends.pem
include="include \"$ingress_conf\""
case $vpn_address in *:*) any=:: ;; *) any=0.0.0.0 ;; esac

require_usable_server() {
	[ -e $conf ] || die "OpenSMTPD is not installed."
	case $(smtpd -h 2>&1) in
	*"OpenSMTPD "[1-6].*)
		die "This OpenSMTPD is too old: its TLS does not work, and relays identify a home by its TLS \
			key. Debian 13 has a newer one."
		;;
	esac
	[ -z "$home_host" ] ||
		die "meshd cannot make OpenSMTPD forward to another server. Remove the line \"home\" from \
			%s/meshd.conf." "$etc"
	[ "$ingress_port" != 0 ] ||
		die "OpenSMTPD needs a port for relays. Write into %s/meshd.conf: ingress_port 2525" "$etc"
	[ -n "$domains" ] || die "Claim your domain first. Type: meshctl claim DOMAIN"
	ss -Hlnt "sport = :25" |
		grep -qF -e "$any:25 " -e "[$any]:25 " -e "*:25 " \
			-e "$vpn_address:25 " -e "[$vpn_address]:25 " ||
		die "OpenSMTPD does not listen at port 25 for others. Write into %s: listen on %s. Then \
			type: systemctl restart opensmtpd" $conf $any
}

# as_table PREFIX: turns items separated by white space into a table of smtpd.conf, each with the prefix.
as_table() {
	printf '{ %s }' "$(tr -s ' ' '\n' | sed "s/.*/\"$1&\"/" | paste -sd, | sed 's/,/, /g')"
}

ingress_configuration() {
	cat <<END
# The port at which relays deliver mail for your own domains, and for no others. Written by meshctl setup.
pki friends cert "$friends_pem"
pki friends key "$friends_pem"
filter friends-vpn phase connect match !src $(echo "$networks" | as_table '') \\
	disconnect "421 4.7.1 This port is for the VPN only"
filter friends-domains phase rcpt-to match !rcpt-to $(echo "$domains" | as_table @) \\
	reject "454 4.7.1 Relay access denied"
filter friends chain { friends-vpn, friends-domains }
# If this named the VPN address, OpenSMTPD would not start before the VPN is up.
listen on $any port $ingress_port tls pki friends filter friends
END
}

restart_opensmtpd() {
	if ! problem=$(smtpd -n 2>&1); then
		replace_line $conf "$include"
		die "%s
			OpenSMTPD rejects the new configuration, and keeps running with the old one." \
			"$problem"
	fi
	restart opensmtpd
	tries=10
	until [ -n "$(ss -Hlnt "sport = :$ingress_port")" ] || [ $((tries -= 1)) = 0 ]; do sleep 0.5; done
}

require_usable_server
networks=$(vpn_networks) # dies if the VPN is down
ensure_tls_key $friends_pem

text=$(ingress_configuration)
if [ "$text" != "$(cat $ingress_conf 2>/dev/null)" ] &&
	plan_change "%s: port %s, at which relays deliver your mail." $ingress_conf "$ingress_port"; then
	[ -e $ingress_conf ] || journal file $ingress_conf
	printf '%s\n' "$text" >$ingress_conf
fi
if ! has_line $conf "$include" && plan_change "%s includes %s." $conf $ingress_conf; then
	add_line $conf "$include"
fi

[ "$check$missing" != noyes ] || restart_opensmtpd
[ "$check$missing" = yesyes ] || probe_domains $friends_pem "$ingress_port"
finish
