# SPDX-License-Identifier: GPL-3.0-or-later
# shellcheck shell=sh disable=SC2034,SC2154 # shares its variables with lib.sh and exim.sh
#
# Makes Exim a relay: it accepts mail for friends' domains and delivers it to their homes (SPEC 8).
part=relay
[ -d "$var" ] || die "meshd has not run yet. Type: systemctl enable --now meshd@%s. Then run this again." \
	"$net"
[ "$outbound_limit" = 0 ] ||
	die "Exim cannot relay friends' outbound mail. Write into %s/meshd.conf: outbound_limit no" "$etc"

enable_role relay "$relay"
ensure_tables_directory Debian-exim

# update-exim4.conf reads dc_relay_domains in the same way.
operator_relay_domains=$dc_relay_domains
case $operator_relay_domains in *';'*) operator_relay_domains="<; $operator_relay_domains" ;; esac
pool_pattern=$(printf '%s' "${pools:-invalid}" | sed 's/\./[.]/g; s/ /|/g')
install_fragments relay OPERATOR_RELAY_DOMAINS "$operator_relay_domains" POOLS "$pool_pattern"
restart_exim
finish
