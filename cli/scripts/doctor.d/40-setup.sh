# SPDX-License-Identifier: GPL-3.0-or-later
# shellcheck shell=sh disable=SC2034,SC2154 # sourced by doctor.sh
#
# What `meshctl setup` writes is in place, and a certificate that it has obtained is being renewed.
is_slow=yes

WARN_DAYS=14 # the daily renewal has then failed for almost a week

# needed_parts: prints the parts of `meshctl setup` that this server's roles need.
needed_parts() {
	[ "$relay" = no ] || echo relay
	[ "$publish" = no ] || echo dns
	[ -z "$vpn" ] || echo vpn
}

check_parts() {
	export MESHD_IN_DOCTOR=yes # the parts leave out the tests that doctor has itself
	for part in $(needed_parts); do
		output=$(LC_ALL=${MESHD_LANGUAGE:-C} meshctl --net "$net" setup "$part" --dry-run 2>&1) &&
			continue
		# The title, the first missing setting and its purpose.
		fact setup_missing part "$part" plan "$(printf '%s' "$output" | head -n 3 | paste -sd ' ')"
	done
}

check_certificate() {
	[ -e "$acme_options" ] && [ -r "$etc/mx.pem" ] || return 0
	has_valid_certificate "$etc/mx.pem" $WARN_DAYS 2>/dev/null || fact setup_missing detail certificate \
		part certificate host "$(host_names | xargs)" days $WARN_DAYS
}

run_check() {
	if [ -n "$vpn_device" ]; then
		check_parts
	elif [ -n "$(needed_parts)" ]; then
		not_run "What setup has written was not tested, because the VPN is down."
	fi
	check_certificate
}
