# SPDX-License-Identifier: GPL-3.0-or-later
# shellcheck shell=sh
#
# Checks that an exit has the user that looks up MTA-STS policies, and the files that it needs to enforce them
# (can_fetch() in agent/sts/server.c).
: || . "$share/variables.sh" # for shellcheck

has_ca_certificates() {
	set -- "$ca_directory"/*.0
	[ -e "$1" ] && [ -s "$ca_bundle" ]
}

run_check() {
	[ "${outbound_limit:-0}" != 0 ] || return 0
	if ! id meshd-sts >/dev/null 2>&1; then
		fact exit_without_mta_sts detail user \
			steps "systemd-sysusers$newline  meshctl service restart relay"
	elif [ ! -x "$curl_program" ]; then
		fact exit_without_mta_sts package curl steps "$(install_command curl)"
	elif ! has_ca_certificates; then
		fact exit_without_mta_sts package ca-certificates \
			steps "$(install_command ca-certificates)$newline  update-ca-certificates --fresh"
	fi
}
