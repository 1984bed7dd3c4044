# SPDX-License-Identifier: GPL-3.0-or-later
# shellcheck shell=sh disable=SC2034,SC2154 # shares its variables with lib.sh and exim.sh
#
# Makes Exim a relay: it accepts mail for friends' domains and delivers it to their homes (SPEC 8).
part=relay

local_interfaces() {
	printf '%s\n' "$dc_local_interfaces" | tr -s '; ' '\n' | grep . || :
}

listens_in_vpn() {
	case $vpn_address in *:*) any=::0 ;; *) any=0.0.0.0 ;; esac
	[ -z "$(local_interfaces)" ] || local_interfaces | grep -Eqx "\[?($any|$vpn_address)]?([.:]25)?"
}

# require_free_port_25: dies unless Exim may be told to listen at all addresses. It may not if the operator
# has chosen addresses other than loopback, or if another program has port 25.
require_free_port_25() {
	if local_interfaces | grep -Eqvx '127(\.[0-9]+){3}|::1' ||
		ss -Hlntp 'sport = :25' | grep pid= | grep -qv '"exim4"'; then
		die "Friends have to reach Exim at %s, port 25. Write into %s: dc_local_interfaces='%s'
			Let Exim start after the VPN. Then run this again." \
			"$vpn_address" "$debconf" "$dc_local_interfaces ; $vpn_address"
	fi
}

join_exim_group() {
	! id -nG meshd | grep -qw Debian-exim || return 0
	plan_change "User meshd joins the group Debian-exim, which can list the queue." || return 0
	usermod -aG Debian-exim meshd
	journal group meshd Debian-exim
	[ ! -d /run/systemd/system ] || systemctl try-restart "meshd@$net"
}

# exim_list SEPARATOR ITEM...: prints a list with its own separator, as IPv6 addresses need it.
exim_list() {
	separator=$1
	shift
	printf '<%s %s' "$separator" "$1"
	shift
	for item; do printf ' %s %s' "$separator" "$item"; done
}

# --- Main ---

[ -d "$var" ] || die "meshd has not run yet. Type: systemctl enable --now meshd@%s. Then run this again." \
	"$net"
[ "$outbound_limit" = 0 ] ||
	die "Exim cannot relay friends' outbound mail. Type: meshctl config set outbound_limit no"

listens_in_vpn || require_free_port_25
networks=$(vpn_networks) # dies if the VPN is down
# shellcheck disable=SC2086 # one argument per network
vpn_host_list=$(exim_list ';' $networks)

enable_role relay "$relay"
begin_changes
listens_in_vpn || set_option dc_local_interfaces '' "Friends and the Internet can reach Exim."
join_exim_group
install_mx_key
install_text "$exim/meshd-minimal-dsn.awk" "$(cat "$share/setup/minimal-dsn.awk")"
ensure_tables_directory Debian-exim

# update-exim4.conf reads dc_relay_domains in the same way.
operator_relay_domains=$dc_relay_domains
case $operator_relay_domains in *';'*) operator_relay_domains="<; $operator_relay_domains" ;; esac
pool_pattern=$(printf '%s' "${pools:-invalid}" | sed 's/\./[.]/g; s/ /|/g')
install_fragments relay OPERATOR_RELAY_DOMAINS "$operator_relay_domains" POOLS "$pool_pattern" \
	VPN_NETWORKS "$vpn_host_list"
restart_exim
finish_relay
