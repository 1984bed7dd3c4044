# SPDX-License-Identifier: GPL-3.0-or-later
# shellcheck shell=sh disable=SC2034,SC2154 # shares its variables with lib.sh and exim.sh
#
# Makes Exim a home (SPEC 9): relays deliver to port 25 of its VPN address, where the operator's anti-spam
# rules do not apply.
part=home

# forward_to_home_server: is for `home` in meshd.conf. The domains become local ones, so that Exim accepts
# them and meshd knows them as ours; a router of ours comes before those for local users.
forward_to_home_server() {
	hostnames=$(printf '%s' "$dc_other_hostnames" | tr : ';')
	for domain in $domains; do
		printf '%s\n' "$hostnames" | tr -s '; ' '\n' | grep -qixF "$domain" ||
			hostnames="${hostnames:+$hostnames;}$domain"
	done
	[ "$hostnames" = "$dc_other_hostnames" ] ||
		set_option dc_other_hostnames "$hostnames" "Exim accepts mail for your domains."
	install_fragments forward DOMAINS "$(echo "$domains" | sed 's/ / : /g')" HOME_HOST "$home_host" \
		HOME_PORT "$home_port" PINS "$(echo "$home_pins" | tr ' ' ,)"
}

ensure_tls_key "$friends_pem" Debian-exim
install_fragments home
[ -z "$home_host" ] || [ -z "$domains" ] || forward_to_home_server
restart_exim
[ "$check$missing" = yesyes ] || probe_domains "$friends_pem" 25
finish
