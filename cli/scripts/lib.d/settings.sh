# SPDX-License-Identifier: GPL-3.0-or-later
# shellcheck shell=sh
#
# Reads and changes meshd.conf.

: || . "$share/variables.sh" # for shellcheck

# ensure_setting SETTING VALUE: plans and makes this change in meshd.conf, if needed.
ensure_setting() {
	old_line=$(grep -m 1 "^[[:blank:]]*$1[[:blank:]]" "$etc/meshd.conf") || [ $? = 1 ]
	[ "$old_line" != "$1 $2" ] || return 0
	plan_change "Set \"%s\" in %s." "$1 $2" "$etc/meshd.conf" || return 0
	if [ -n "$old_line" ]; then
		change_line "$etc/meshd.conf" "$old_line" "$1 $2"
	else
		add_line "$etc/meshd.conf" "$1 $2"
	fi
}

# enable_role SETTING CURRENT_VALUE: sets "relay" or "publish" to yes in meshd.conf and reloads meshd.
enable_role() {
	[ "$2" = yes ] || ensure_setting "$1" yes
	# Without systemd, meshd notices the change within seconds.
	[ "$check" = yes ] || [ "$missing" = no ] ||
		systemctl try-reload-or-restart "meshd@$net" 2>/dev/null || :
}

configured_exits() {
	awk '{ sub(/[#\r].*/, "") } $1 == "exit" { print $2 }' "$etc/meshd.conf" | xargs
}

# write_exits FILE [NAME...]: replaces the `exit` lines in FILE (a meshd.conf) with one line per NAME.
write_exits() {
	exits_file=$1
	shift
	new_settings=$(sed '/^[[:blank:]]*exit[[:blank:]]/d' "$exits_file")
	for exit_name; do new_settings="$new_settings${newline}exit $exit_name"; done
	write_lines "$exits_file" "$new_settings"
}
