# SPDX-License-Identifier: GPL-3.0-or-later
# shellcheck shell=sh disable=SC2034,SC2154 # sourced by doctor.sh
#
# The clock is synchronised.

run_check() {
	! in_image || return 0 # the clock is the host's
	answer=$(timedatectl show -p CanNTP -p NTPSynchronized --value 2>&1 | paste -sd:)
	case $answer in
	*:yes) ;;
	yes:no) fact ntp_off steps "timedatectl set-ntp true" ;;
	no:no) fact ntp_off steps "apt install systemd-timesyncd" ;;
	*)
		# timedatectl needs D-Bus, which small machines lack. That is no news for every `status`.
		[ -e /run/systemd/timesync/synchronized ] || [ "$depth" = quick ] ||
			systemd-detect-virt --container --quiet 2>/dev/null ||
			not_run_because "$answer" "The clock was not checked because timedatectl failed."
		;;
	esac
}
