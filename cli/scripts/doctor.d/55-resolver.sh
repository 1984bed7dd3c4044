# SPDX-License-Identifier: GPL-3.0-or-later
# shellcheck shell=sh disable=SC2034,SC2154 # sourced by doctor.sh
#
# This machine's resolver works, and the pool's parent zone answers.
findings='resolver_down parent_zone_down'

run_check() {
	for pool in $pools; do
		parent=${pool#*.}
		if ! answer=$(echo "$pool" | meshd_job delegation 2>&1); then
			remedy=$(translate "write a resolver there that answers, such as your provider's. \
				In /etc/resolv.conf it is: nameserver ADDRESS")
			fault resolver_down "$remedy" "This machine can't query DNS: %s." \
				"$(explain "$answer")"
			return
		fi
		case $answer in
		"$pool failed "*)
			fault parent_zone_down "$(translate "ask the person who has %s" "$parent")" \
				"The name servers of %s don't answer: %s" "$parent" \
				"$(explain "${answer#* failed }")"
			;;
		esac
	done
}
