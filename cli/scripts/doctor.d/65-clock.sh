# SPDX-License-Identifier: GPL-3.0-or-later
# shellcheck shell=sh
#
# Checks that the clock is synchronized.
: || . "$share/variables.sh" # for shellcheck

run_check() {
	# Only a container's host can set the clock.
	! in_image && ! systemd-detect-virt --container --quiet 2>/dev/null || return 0
	answer=$(timedatectl show -p CanNTP -p NTPSynchronized --value 2>&1 | paste -sd:)
	case $answer in
	*:yes) ;;
	yes:no) fact ntp_off steps "timedatectl set-ntp true" ;;
	no:no) fact ntp_off steps "$(install_command systemd-timesyncd)" ;;
	*)
		# timedatectl needs D-Bus, which minimal systems lack. Don't report that in every `status`.
		[ -e /run/systemd/timesync/synchronized ] || [ "$depth" = quick ] ||
			not_run_because "$answer" "The clock was not checked because timedatectl failed."
		;;
	esac
}
