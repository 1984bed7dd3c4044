# SPDX-License-Identifier: GPL-3.0-or-later
# shellcheck shell=sh disable=SC2034,SC2154 # sourced by doctor.sh
#
# The relay can show the files that the setting `certificate` names.

run_check() {
	[ "$relay" = yes ] && [ "${certificate:-none}" != none ] && [ "$(id -u)" = 0 ] || return 0
	! is_certificate "$certificate" || return 0
	if [ -e "$relay_certificate" ]; then
		fact certificate_unusable path "$certificate"
	else
		fact certificate_unusable path "$certificate" detail self_signed
	fi
}
