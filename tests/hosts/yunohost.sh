#!/bin/sh
# SPDX-License-Identifier: GPL-3.0-or-later
#
# Imitates the commands of YunoHost 12.1 that meshctl prints. Like the original, it rebuilds the firewall and
# Postfix's files from its own settings, which discards changes made with nft or postconf.
set -eu
cd /etc/yunohost

load_firewall() {
	nft -f - <<-END
		flush ruleset
		table inet filter {
			chain input {
				type filter hook input priority filter; policy drop;
				ct state related,established counter accept
				tcp dport { $(paste -sd , tcp) } counter accept
				udp dport { $(paste -sd , udp) } counter accept
				iifname "lo" counter accept
				meta l4proto { icmp, ipv6-icmp } counter accept
			}
		}
	END
}

add_smarthost() {
	# shellcheck source=/dev/null
	. ./settings
	[ "${smtp_relay_enabled:-0}" = 1 ] || return 0
	next_hop=[${smtp_relay_host:?}]:${smtp_relay_port:?}
	postconf -c "$pending" -e "relayhost=$next_hop" smtp_tls_security_level=may \
		smtp_sasl_auth_enable=yes smtp_sasl_security_options=noanonymous \
		"smtp_sasl_password_maps=inline:{$next_hop=${smtp_relay_user:?}:${smtp_relay_password:-}}"
}

regenerate_postfix() {
	pending=$PWD/pending/postfix/etc/postfix
	[ -d templates ] || cp -r /etc/postfix templates # as the other traits have left them
	mkdir -p "$pending"
	cp templates/main.cf templates/master.cf "$pending"
	add_smarthost
	for hook in hooks.d/conf_regen/*-postfix_*; do
		[ -e "$hook" ] || continue
		mkdir -p "pending/${hook#*-}"
		bash "$hook" pre '' '' "$PWD/pending/${hook#*-}"
	done
	cp "$pending"/*.cf /etc/postfix
	systemctl restart postfix
}

# change_settings NAME=VALUE&...: like the original, does not apply a change of smtp_relay_enabled alone.
change_settings() {
	changes=$(echo "$1" | tr '&' '\n' | grep -vFx -f settings | sed /^smtp_relay_enabled=/d)
	echo "$1" | tr '&' '\n' >>settings
	[ -z "$changes" ] || regenerate_postfix
}

# ask_password: like the original, asks only on a terminal, and otherwise keeps the old value.
ask_password() {
	[ -t 1 ] || return 0
	printf 'SMTP relay password: '
	read -r password
	change_settings "smtp_relay_password=$password"
}

case $* in
'settings set email.smtp --args smtp_relay_enabled=1&'*) change_settings "$5" && ask_password ;;
'firewall open '*' -p '???' '?*) echo "$3" >>"$5" && load_firewall ;;
'settings set email.smtp --args '*) change_settings "$5" ;;
'tools regen-conf postfix' | 'tools regen-conf postfix --force') regenerate_postfix ;;
*) echo "yunohost: unknown command: $*" >&2 && exit 2 ;;
esac
