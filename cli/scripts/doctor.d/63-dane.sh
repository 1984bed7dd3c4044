# SPDX-License-Identifier: GPL-3.0-or-later
# shellcheck shell=sh disable=SC2034,SC2154 # sourced by doctor.sh
#
# Checks that an exit's resolver validates DNSSEC.

is_slow=yes

run_check() {
	[ "${outbound_limit:-0}" != 0 ] || return 0
	# shellcheck source=cli/scripts/resolver.sh
	. "$share/resolver.sh"
	if ! resolver=$(find_unvalidating_resolver); then
		not_run "DNSSEC validation was not checked because no resolver responded."
	elif [ -n "$resolver" ]; then
		fact exit_without_dane address "$resolver" steps "$(print_resolver_fix "$resolver")"
	fi
}
