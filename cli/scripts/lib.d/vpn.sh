# SPDX-License-Identifier: GPL-3.0-or-later
# shellcheck shell=sh
#
# The VPN's interface, files and unit.

: || . "$share/variables.sh" # for shellcheck

# The managed VPN's interface, directory and unit. The last two are also valid for an unmanaged tinc network.
vpn_interface=$(printf %.15s "${net:-}")
case ${vpn:-} in
wireguard) vpn_directory=$wireguard/$net.d vpn_unit=wg-quick@$net ;;
*) vpn_directory=${tinc:-} vpn_unit=tinc@${net:-} ;;
esac

tinc_drop_in=/etc/systemd/system/tinc@${net:-}.service.d/meshd.conf

# tinc_needs_sandbox: succeeds if this host runs systemd, and tincd's drop-in is missing, outdated or not
# yet in effect.
tinc_needs_sandbox() {
	has_systemd && ! in_image || return
	[ -e "$tinc_drop_in.pending" ] || ! cmp -s "$share/vpn/tinc-sandbox.conf" "$tinc_drop_in"
}
