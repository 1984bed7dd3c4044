# SPDX-License-Identifier: GPL-3.0-or-later
# shellcheck shell=sh disable=SC2034,SC2154 # shares its variables with lib.sh
#
# Makes Exim send the mail of its own domains through friends (SPEC 8.15). It adds the files of setup/exim/ to
# Debian's split configuration, and edits none of the operator's except update-exim4.conf.conf.
set -eu
export LC_ALL=C
part=out
exim=/etc/exim4
debconf=$exim/update-exim4.conf.conf
friends_pem=$exim/friends.pem
notes=/var/spool/meshd-exim # the driver reads them

# --- Debian's configuration ---

# set_option NAME VALUE FORMAT [ARG...]: changes an option as dpkg-reconfigure exim4-config does.
set_option() {
	option=$1 value=$2
	shift 2
	plan_change "%s='%s' in %s
  %s" "$option" "$value" $debconf "$(translate "$@")" || return 0
	change_line $debconf "$(grep "^$option=" $debconf)" "$option='$value'"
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
		write_lines $exim/conf.d/main/00_meshd_localmacros \
			".include_if_exists $exim/exim4.conf.localmacros"
	fi
}

# --- Our files ---

# install_text FILE TEXT
install_text() {
	[ "$2" != "$(cat "$1" 2>/dev/null)" ] || return 0
	plan_change "%s (its first lines say what it is for)" "$1" || return 0
	[ -e "$1" ] || journal file "$1"
	write_lines "$1" "$2"
}

# install_fragments [NAME VALUE]...: copies setup/exim/ into conf.d, replacing each @NAME@.
install_fragments() {
	directory=$share/setup/exim
	substitutions=$(printf 's#@%s@#%s#g\n' "$@")
	for fragment in "$directory"/*/*; do
		install_text "$exim/conf.d/${fragment#"$directory"/}" "$(sed "$substitutions" "$fragment")"
	done
}

# begin_changes: saves the configuration for restart_exim, and installs the TLS key.
begin_changes() {
	if [ "$check" = no ]; then
		backup=$(mktemp)
		trap 'rm "$backup"' EXIT
		tar -C $exim -cf "$backup" .
	fi
	[ "$dc_use_split_config" = true ] || use_split_configuration
	ensure_tls_key "$friends_pem" Debian-exim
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
pins=$(outbound_pins)

begin_changes
if [ ! -d $notes ] && plan_change "%s: where Exim notes the mail that waits to leave." $notes; then
	journal directory $notes
	install -d -o Debian-exim -m 755 $notes
fi
install_fragments SENDERS "$(echo "$domains" | sed 's/^/*@/; s/ / : *@/g')" MEMBER_NAME "$(member_name)" \
	PINS "$(printf '%s\n' "$pins" | paste -sd,)" NOTES $notes
advise_spf
restart_exim
finish
