# SPDX-License-Identifier: GPL-3.0-or-later
# shellcheck shell=sh
#
# Checks that the changes made by `meshctl setup` are still in place.
: || . "$share/variables.sh" # for shellcheck
is_slow=yes

# needed_parts: prints the parts of `meshctl setup` that this server's roles need.
needed_parts() {
	[ "$relay" = no ] || echo relay
	[ "$publish" = no ] || echo publisher
	[ -z "$vpn" ] || echo vpn
}

check_parts() {
	export MESHD_IN_DOCTOR=yes # setup skips the tests that doctor runs separately
	for part in $(needed_parts); do
		output=$(LC_ALL=${MESHD_LANGUAGE:-C} meshctl --net "$net" setup "$part" --dry-run 2>&1) &&
			continue
		fact setup_missing part "$part" plan "$(printf '%s' "$output" | tr '\t' ' ')"
	done
}

run_check() {
	if [ -n "$vpn_device" ]; then
		check_parts
	elif [ -n "$(needed_parts)" ]; then
		not_run "The configuration written by setup was not checked because the VPN is down."
	fi
}
