# SPDX-License-Identifier: GPL-3.0-or-later
# shellcheck shell=sh disable=SC2034,SC2154 # sourced by doctor.sh
#
# The clock is synchronised.

run_check() {
	case $(timedatectl show -p CanNTP -p NTPSynchronized --value 2>/dev/null | paste -sd:) in
	yes:no) fact ntp_off steps "timedatectl set-ntp true" ;;
	no:no) fact ntp_off steps "apt install systemd-timesyncd" ;;
	esac
}
