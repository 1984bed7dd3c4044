# SPDX-License-Identifier: GPL-3.0-or-later
#
# Exim takes mail for friends, and hands it on to their homes.
part=relay
[ -d "$var" ] || refuse "meshd hasn't run yet. Type: systemctl enable --now meshd@$net. Then type this again." \
	"meshd todavía no funcionó nunca. Escribe: systemctl enable --now meshd@$net. Después escribe esto otra vez."
[ "$outbound_limit" = 0 ] || refuse "Exim can't let friends' own mail out. Write into $etc/meshd.conf: outbound_limit no" \
	"Exim no puede dejar salir el correo propio de tus amigos. Escribe en $etc/meshd.conf: outbound_limit no"
offer relay "$relay"

own_tables Debian-exim

# Domains that you relay yourself, as Debian's script reads them.
others=$dc_relay_domains
case $others in *';'*) others="<; $others" ;; esac
add_files OTHERS "$others" POOLS "$(printf '%s' "${pools:-invalid}" | sed 's/\./[.]/g; s/ /|/g')"
apply
finish
