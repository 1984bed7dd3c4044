# SPDX-License-Identifier: GPL-3.0-or-later
# shellcheck shell=sh disable=SC2034,SC2154 # sourced by doctor.sh
#
# meshd runs, owns its state directory, and has its port.
findings='meshd_down state_not_owned port_in_use'

check_running() {
	! meshctl --net "$net" route list >/dev/null 2>&1 || return 0
	line=$(last_log_line "meshd@$net")
	fault meshd_down "systemctl enable --now meshd@$net" \
		"meshd doesn't run.%s" "${line:+ $(translate "Its last log line: %s" "$line")}"
}

check_state() {
	foreign=$(as_meshd find "$var" ! -user meshd -print -quit 2>/dev/null)
	[ -z "$foreign" ] || fault state_not_owned "chown -hR meshd $var" "meshd can't change %s." "$foreign"
}

check_port() {
	listener=$(foreign_listener "$port" meshd)
	[ -n "$listener" ] || return 0
	fault port_in_use "$(translate "stop that program. For now, type: kill %s" "${listener##* }")" \
		"Another program has port %s, which meshd needs: %s" "$port" "${listener% *}"
}

run_check() {
	check_running
	check_state
	check_port
}
