# SPDX-License-Identifier: GPL-3.0-or-later
#
# What the parts for Exim share. They add files to Debian's configuration, and change none of yours.
set -eu
export LC_ALL=C
part=shared # it stays until all parts are undone
exim=/etc/exim4
tables=$var/tables/exim
[ -e $exim/update-exim4.conf.conf ] || die "Exim isn't installed as Debian does it."
[ ! -e $exim/exim4.conf ] || die "Exim reads %s/exim4.conf, which is all yours. meshd can only add to Debian's configuration." "$exim"
. $exim/update-exim4.conf.conf
case $dc_eximconfig_configtype in
internet | smarthost) ;;
*) die "This Exim is for local mail only. Type: dpkg-reconfigure exim4-config. Choose \"internet site\", or \"smarthost\"." ;;
esac

# An Exim that only this machine reaches is to listen everywhere. It can't where another program has port 25, and it doesn't where
# you have chosen addresses or ports yourself.
case $vpn_address in *:*) all=::0 ;; *) all=0.0.0.0 ;; esac
interfaces=$(printf '%s\n' "$dc_local_interfaces" | tr -s '; ' '\n\n' | grep . || :)
if [ -z "$interfaces" ] || printf '%s\n' "$interfaces" | grep -qx "\[\{0,1\}\($all\|$vpn_address\)]\{0,1\}\([.:]25\)\{0,1\}"; then
	listens=yes
else
	listens=no
	[ -z "$(ss -Hlntp 'sport = :25' | grep pid= | grep -v '"exim4"' || :; printf '%s\n' "$interfaces" | grep -vx '127\.[0-9]*\.[0-9]*\.[0-9]*\|::1')" ] || die \
		"Friends have to reach Exim at %s, port 25. Write into %s/update-exim4.conf.conf: dc_local_interfaces='%s ; %s'
Let Exim start after the VPN. Then type this again." "$vpn_address" "$exim" "$dc_local_interfaces" "$vpn_address"
fi

# If Exim doesn't take the new settings, the old ones come back: else it wouldn't start any more.
if [ $check = no ]; then
	before=$(mktemp)
	trap 'rm "$before"' EXIT
	tar -C $exim -cf "$before" .
fi

# --- Debian's configuration -------------------------------------------------------------------------------------

# set_option NAME VALUE FORMAT [ARG...]: as dpkg-reconfigure exim4-config does.
set_option() {
	plan_change "%s='%s' in %s/update-exim4.conf.conf
  %s" "$1" "$2" "$exim" "$(shift 2 && translate "$@")" || return 0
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
	[ "$small" = "$(settings_of $exim/exim4.conf.template)" ] || die \
		"You have changed %s/exim4.conf.template. Make the same changes in the small files in %s/conf.d. Then type: dpkg-reconfigure exim4-config. Say yes to small files." "$exim" "$exim"
	set_option dc_use_split_config true "Exim reads the same settings as before, but from small files. meshd adds some."
	if [ $check = no ] && [ -e $exim/exim4.conf.localmacros ]; then
		journal file $exim/conf.d/main/00_meshd_localmacros
		echo ".include_if_exists $exim/exim4.conf.localmacros" >$exim/conf.d/main/00_meshd_localmacros
	fi
fi
[ $listens = yes ] ||
	set_option dc_local_interfaces '' "Friends and the Internet can reach Exim."
if ! id -nG meshd | grep -qw Debian-exim && plan_change "User meshd is in the group Debian-exim, which can see what waits in Exim's queue."; then
	usermod -aG Debian-exim meshd
	journal group meshd Debian-exim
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
		plan_change "%s, which says itself what it is for." "$to" || continue
		[ -e "$to" ] || journal file "$to"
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
		die "%s
Exim doesn't take these settings. So its files are as they were before. If one of yours sets the same, take it out there. Then type this again." "$problem"
	}
	restart exim4
	tries=60
	until [ -n "$(ss -Hlnt 'sport = :25')" ] || [ $((tries -= 1)) = 0 ]; do sleep 0.5; done
}
