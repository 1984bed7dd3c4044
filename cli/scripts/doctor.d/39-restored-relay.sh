# SPDX-License-Identifier: GPL-3.0-or-later
# shellcheck shell=sh
#
# Reports a relay that is configured but was never created on this machine, as after `meshctl restore`.
# Restarting it would fail. In a full run, 40-setup.sh reports this along with the plan.
: || . "$share/variables.sh" # for shellcheck

run_check() {
	[ "$depth" = quick ] && [ "$relay" = yes ] && [ ! -d "$relay_config" ] && ! relay_is_set_up ||
		return 0
	fact setup_missing part relay plan "$(info "The relay has not been set up on this machine yet.")"
}
