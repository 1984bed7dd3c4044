# SPDX-License-Identifier: GPL-3.0-or-later
# shellcheck shell=sh disable=SC2034,SC2154 # shares its variables with lib.sh and the part that follows
#
# What the setup parts for Exim share. They add files to Debian's split configuration, and edit none of the
# operator's except update-exim4.conf.conf. The files come from setup/exim/.
set -eu
export LC_ALL=C
part=shared # undone after all other parts
exim=/etc/exim4
debconf=$exim/update-exim4.conf.conf
friends_pem=$exim/friends.pem
tables=$var/tables/exim

# --- Debian's configuration ---

# set_option NAME VALUE FORMAT [ARG...]: changes an option as dpkg-reconfigure exim4-config does.
set_option() {
	option=$1 value=$2
	shift 2
	plan_change "%s='%s' in %s
  %s" "$option" "$value" $debconf "$(translate "$@")" || return 0
	change_line $debconf "$(grep "^$option=" $debconf)" "$option='$value'"
}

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
			"$vpn_address" $debconf "$dc_local_interfaces ; $vpn_address"
	fi
}

# without_comments FILE...
without_comments() {
	grep -hv '^[[:blank:]]*#\|^$' "$@" || :
}

# split_configuration: prints what update-exim4.conf would read from conf.d, without our files.
split_configuration() {
	for section in main acl router transport retry rewrite auth; do
		for file in "$exim/conf.d/$section"/*; do
			case ${file##*/} in *meshd* | *[![:alnum:]_-]*) ;; *) without_comments "$file" ;; esac
		done
	done
}

# use_split_configuration: switches from the single template to conf.d, if both say the same.
use_split_configuration() {
	[ "$(split_configuration)" = "$(without_comments $exim/exim4.conf.template)" ] ||
		die "You have changed %s/exim4.conf.template. Make the same changes in the files in \
			%s/conf.d. Then type: dpkg-reconfigure exim4-config. Choose to split the \
			configuration into small files." $exim $exim
	set_option dc_use_split_config true \
		"Exim reads the same configuration from conf.d, where meshd adds files."
	if [ "$check" = no ] && [ -e $exim/exim4.conf.localmacros ]; then
		journal file $exim/conf.d/main/00_meshd_localmacros
		echo ".include_if_exists $exim/exim4.conf.localmacros" >$exim/conf.d/main/00_meshd_localmacros
	fi
}

join_exim_group() {
	! id -nG meshd | grep -qw Debian-exim || return 0
	plan_change "User meshd joins the group Debian-exim, which can list the queue." || return 0
	usermod -aG Debian-exim meshd
	journal group meshd Debian-exim
	[ ! -d /run/systemd/system ] || systemctl try-restart "meshd@$net"
}

# --- Our files ---

# install_text FILE TEXT
install_text() {
	[ "$2" != "$(cat "$1" 2>/dev/null)" ] || return 0
	plan_change "%s (its first lines say what it is for)" "$1" || return 0
	[ -e "$1" ] || journal file "$1"
	printf '%s\n' "$2" >"$1"
}

# install_fragments DIRECTORY [NAME VALUE]...: copies setup/exim/DIRECTORY into conf.d, replacing each @NAME@.
install_fragments() {
	directory=$share/setup/exim/$1
	shift
	substitutions=$(printf 's#@%s@#%s#g\n' TABLES "$tables" VPN_NETWORKS "$vpn_host_list" \
		VPN_ADDRESS "$vpn_address" "$@")
	for fragment in "$directory"/*/*; do
		install_text "$exim/conf.d/${fragment#"$directory"/}" "$(sed "$substitutions" "$fragment")"
	done
}

# exim_list SEPARATOR ITEM...: prints a list with its own separator, as IPv6 addresses need it.
exim_list() {
	separator=$1
	shift
	printf '<%s %s' "$separator" "$1"
	shift
	for item; do printf ' %s %s' "$separator" "$item"; done
}

# restart_exim: makes Exim use what was changed. If it rejects the configuration, the old one is restored;
# otherwise Exim would not start again.
restart_exim() {
	if [ "$check" = yes ] || [ "$missing" = no ]; then return 0; fi
	if ! problem=$(update-exim4.conf 2>&1); then
		find $exim -type f -newer "$backup" -delete
		tar -C $exim -xf "$backup"
		die "%s
			Exim rejects the new configuration, so the old one was restored. If one of your \
			files sets the same option, remove it there. Then run this again." "$problem"
	fi
	restart exim4
	tries=60
	until [ -n "$(ss -Hlnt 'sport = :25')" ] || [ $((tries -= 1)) = 0 ]; do sleep 0.5; done
}

# --- Main ---

[ -e $debconf ] || die "Exim is not installed with Debian's configuration."
[ ! -e $exim/exim4.conf ] ||
	die "Exim reads your own %s/exim4.conf. meshd can only add to Debian's configuration." $exim
# shellcheck source=/dev/null
. $debconf
case $dc_eximconfig_configtype in
internet | smarthost) ;;
*)
	die "This Exim handles local mail only. Type: dpkg-reconfigure exim4-config. Choose \"internet \
		site\" or \"smarthost\"."
	;;
esac
listens_in_vpn || require_free_port_25
networks=$(vpn_networks) # dies if the VPN is down
# shellcheck disable=SC2086 # one argument per network
vpn_host_list=$(exim_list ';' $networks)

if [ "$check" = no ]; then
	backup=$(mktemp)
	trap 'rm "$backup"' EXIT
	tar -C $exim -cf "$backup" .
fi
[ "$dc_use_split_config" = true ] || use_split_configuration
listens_in_vpn || set_option dc_local_interfaces '' "Friends and the Internet can reach Exim."
join_exim_group
install_text $exim/meshd-minimal-dsn.awk "$(cat "$share/setup/minimal-dsn.awk")"
install_fragments shared
