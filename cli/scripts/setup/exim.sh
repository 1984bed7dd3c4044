# SPDX-License-Identifier: GPL-3.0-or-later
#
# What the parts for Exim share. They add files to Debian's configuration, and change none of yours.
set -eu
export LC_ALL=C
part=shared # it stays until all parts are undone
exim=/etc/exim4
tables=$var/tables/exim
[ -e $exim/update-exim4.conf.conf ] || refuse "Exim isn't installed as Debian does it." "Exim no está instalado como lo hace Debian."
[ ! -e $exim/exim4.conf ] || refuse "Exim reads $exim/exim4.conf, which is all yours. meshd can only add to Debian's configuration." \
	"Exim lee $exim/exim4.conf, que es todo tuyo. meshd solo puede agregar a la configuración de Debian."
. $exim/update-exim4.conf.conf
case $dc_eximconfig_configtype in
internet | smarthost) ;;
*) refuse "This Exim is for local mail only. Type: dpkg-reconfigure exim4-config. Choose \"internet site\", or \"smarthost\"." \
	"Este Exim es solo para correo local. Escribe: dpkg-reconfigure exim4-config. Elige \"internet site\", o \"smarthost\"." ;;
esac

# An Exim that only this machine reaches is to listen everywhere. It can't where another program has port 25, and it doesn't where
# you have chosen addresses or ports yourself.
case $vpn_address in *:*) all=::0 ;; *) all=0.0.0.0 ;; esac
interfaces=$(printf '%s\n' "$dc_local_interfaces" | tr -s '; ' '\n\n' | grep . || :)
if [ -z "$interfaces" ] || printf '%s\n' "$interfaces" | grep -qx "\[\{0,1\}\($all\|$vpn_address\)]\{0,1\}\([.:]25\)\{0,1\}"; then
	listens=yes
else
	listens=no
	[ -z "$(ss -Hlntp 'sport = :25' | grep pid= | grep -v '"exim4"' || :; printf '%s\n' "$interfaces" | grep -vx '127\.[0-9]*\.[0-9]*\.[0-9]*\|::1')" ] || refuse \
		"Friends have to reach Exim at $vpn_address, port 25. Write into $exim/update-exim4.conf.conf: dc_local_interfaces='$dc_local_interfaces ; $vpn_address'
Let Exim start after the VPN. Then type this again." \
		"Los amigos tienen que llegar a Exim en $vpn_address, puerto 25. Escribe en $exim/update-exim4.conf.conf: dc_local_interfaces='$dc_local_interfaces ; $vpn_address'
Haz que Exim arranque después de la VPN. Después escribe esto otra vez."
fi

# If Exim doesn't take the new settings, the old ones come back: else it wouldn't start any more.
if [ $check = no ]; then
	before=$(mktemp)
	trap 'rm "$before"' EXIT
	tar -C $exim -cf "$before" .
fi

# --- Debian's configuration -------------------------------------------------------------------------------------

# set_option NAME VALUE ENGLISH SPANISH: as dpkg-reconfigure exim4-config does.
set_option() {
	todo "$1='$2' in $exim/update-exim4.conf.conf
  $3" "$1='$2' en $exim/update-exim4.conf.conf
  $4" || return 0
	change_line $exim/update-exim4.conf.conf "$(grep "^$1=" $exim/update-exim4.conf.conf)" "$1='$2'"
}

settings_of() {
	grep -hv '^[[:blank:]]*#\|^$' "$@" || :
}

if [ "$dc_use_split_config" != true ]; then
	small=$(for section in main acl router transport retry rewrite auth; do
		cd $exim/conf.d/$section
		settings_of $(ls | grep -x '[[:alnum:]_-]*' | grep -v meshd)
	done)
	[ "$small" = "$(settings_of $exim/exim4.conf.template)" ] || refuse \
		"You have changed $exim/exim4.conf.template. Make the same changes in the small files in $exim/conf.d. Then type: dpkg-reconfigure exim4-config. Say yes to small files." \
		"Cambiaste $exim/exim4.conf.template. Haz los mismos cambios en los archivos pequeños de $exim/conf.d. Después escribe: dpkg-reconfigure exim4-config. Di que sí a los archivos pequeños."
	set_option dc_use_split_config true "Exim reads the same settings as before, but from small files. meshd adds some." \
		"Exim lee los mismos ajustes que antes, pero de archivos pequeños. meshd agrega algunos."
	if [ $check = no ] && [ -e $exim/exim4.conf.localmacros ]; then
		note file $exim/conf.d/main/00_meshd_localmacros
		echo ".include_if_exists $exim/exim4.conf.localmacros" >$exim/conf.d/main/00_meshd_localmacros
	fi
fi
[ $listens = yes ] ||
	set_option dc_local_interfaces '' "Friends and the Internet can reach Exim." "Los amigos e Internet pueden llegar a Exim."
if ! id -nG meshd | grep -qw Debian-exim && todo "User meshd is in the group Debian-exim, which can see what waits in Exim's queue." \
	"El usuario meshd está en el grupo Debian-exim, que puede ver qué espera en la cola de Exim."; then
	usermod -aG Debian-exim meshd
	note group meshd Debian-exim
	[ ! -d /run/systemd/system ] || systemctl try-restart "meshd@$net"
fi

# --- files of our own -------------------------------------------------------------------------------------------

# Their addresses prove nothing.
strangers=$(vpn_networks)
strangers=$(printf ' ; %s' $strangers)
strangers="<${strangers# }"

# add_files [NAME VALUE]...: those of this part in setup/exim. @NAME@ stands there for a value of this machine.
add_files() {
	values=$(printf 's#@%s@#%s#g\n' TABLES "$tables" STRANGERS "$strangers" ADDRESS "$vpn_address" "$@")
	for file in $(cd "$share/setup/exim/$part" && ls -d */*); do
		text=$(sed "$values" "$share/setup/exim/$part/$file")
		to=$exim/conf.d/$file
		[ "$text" != "$(cat "$to" 2>/dev/null)" ] || continue
		todo "$to, which says itself what it is for." "$to, que dice para qué es." || continue
		[ -e "$to" ] || note file "$to"
		printf '%s\n' "$text" >"$to"
	done
}
add_files

# Exim reads its new settings. Debian's script tries them before.
apply() {
	[ $check = no ] && [ $missing = yes ] || return 0
	problem=$(update-exim4.conf 2>&1) || {
		find $exim -type f -newer "$before" -delete
		tar -C $exim -xf "$before"
		refuse "$problem
Exim doesn't take these settings. So its files are as they were before. If one of yours sets the same, take it out there. Then type this again." "$problem
Exim no acepta estos ajustes. Por eso sus archivos están como antes. Si uno tuyo ajusta lo mismo, quítalo ahí. Después escribe esto otra vez."
	}
	restart exim4
	tries=60
	until [ -n "$(ss -Hlnt 'sport = :25')" ] || [ $((tries -= 1)) = 0 ]; do sleep 0.5; done
}
