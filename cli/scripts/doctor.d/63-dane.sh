# SPDX-License-Identifier: GPL-3.0-or-later
# shellcheck shell=sh
#
# Checks that an exit's resolver validates DNSSEC.
: || . "$share/variables.sh" # for shellcheck

is_slow=yes

print_resolver_fix() {
	if in_image; then
		print_resolver_steps
	else
		info "To turn on DANE, run:
			  meshctl setup exit"
	fi
}

run_check() {
	[ "${outbound_limit:-0}" != 0 ] || return 0
	. "$share/resolver.sh"
	# shellcheck disable=SC2119 # the address is optional
	if ! resolver=$(find_unvalidating_resolver); then
		not_run "DNSSEC validation was not checked because no resolver responded."
	elif [ -n "$resolver" ]; then
		fact exit_without_dane address "$resolver" steps "$(print_resolver_fix)"
	fi
}
