# SPDX-License-Identifier: GPL-3.0-or-later
#
# Friends bring the mail of this server's own domains, to a port of their own. It stands in a file that smtpd.conf includes. Who
# gets which letter is for the rules in smtpd.conf to say, as for strangers' mail.
set -eu
export LC_ALL=C
part=home
conf=/etc/smtpd.conf friends=/etc/smtpd-friends.conf pem=/etc/smtpd-friends.pem any=0.0.0.0
[ -e $conf ] || die "OpenSMTPD isn't installed."
case $(smtpd -h 2>&1) in
*"OpenSMTPD "[1-6].*) die "This OpenSMTPD is too old: its TLS doesn't work, and friends know your server by its TLS key. Debian 13 has a newer one." ;;
esac
[ "$ingress_port" != 0 ] || die "OpenSMTPD needs a port for friends. Write into %s/meshd.conf: ingress_port 2525" "$etc"
[ -n "$domains" ] || die "Say first which domain is yours: meshctl claim DOMAIN"
case $vpn_address in *:*) any=:: ;; esac
ss -Hlnt "sport = :25" | grep -qF -e "$any:25 " -e "[$any]:25 " -e "*:25 " -e "$vpn_address:25 " -e "[$vpn_address]:25 " || die \
	"OpenSMTPD doesn't listen at port 25 for others. Write into %s: listen on %s. Then type: systemctl restart opensmtpd" "$conf" "$any"

friends_key $pem

# items WORD...: as a list in smtpd.conf.
items() {
	printf ', "%s"' "$@" | cut -c 3-
}

networks=$(vpn_networks)
text="# meshctl setup home has written this. Friends bring mail for your own domains here, and for no others.
pki friends cert \"$pem\"
pki friends key \"$pem\"
filter friends-vpn phase connect match !src { $(items $networks) } disconnect \"421 4.7.1 Only friends come in here\"
filter friends-domains phase rcpt-to match !rcpt-to { $(items $(printf '@%s ' $domains)) } reject \"454 4.7.1 Relay access denied\"
filter friends chain { friends-vpn, friends-domains }
# Not at the VPN's address: OpenSMTPD wouldn't start before the VPN is up.
listen on $any port $ingress_port tls pki friends filter friends"
if [ "$text" != "$(cat $friends 2>/dev/null)" ] && plan_change "%s: port %s, where friends bring your mail." "$friends" "$ingress_port"; then
	[ -e $friends ] || journal file $friends
	printf '%s\n' "$text" >$friends
fi
line="include \"$friends\""
if ! has_line $conf "$line" && plan_change "%s includes %s." "$conf" "$friends"; then
	add_line $conf "$line"
fi

if [ $check$missing = noyes ]; then
	problem=$(smtpd -n 2>&1) || {
		swap_line $conf "$line"
		die "%s
OpenSMTPD doesn't take these settings, and goes on with the old ones." "$problem"
	}
	restart opensmtpd
	for _ in 1 2 3 4 5; do [ -z "$(ss -Hlnt "sport = :$ingress_port")" ] || break; sleep 1; done
fi
[ $check$missing = yesyes ] || try_home $pem "$ingress_port"
finish
