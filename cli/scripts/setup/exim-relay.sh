# SPDX-License-Identifier: GPL-3.0-or-later
#
# Exim takes mail for friends, and hands it on to their homes.
part=relay
[ -d "$var" ] || die "meshd hasn't run yet. Type: systemctl enable --now meshd@%s. Then type this again." "$net"
[ "$outbound_limit" = 0 ] || die "Exim can't let friends' own mail out. Write into %s/meshd.conf: outbound_limit no" "$etc"
enable_role relay "$relay"

ensure_tables_directory Debian-exim

# Domains that you relay yourself, as Debian's script reads them.
others=$dc_relay_domains
case $others in *';'*) others="<; $others" ;; esac
add_files OTHERS "$others" POOLS "$(printf '%s' "${pools:-invalid}" | sed 's/\./[.]/g; s/ /|/g')"
apply
finish
