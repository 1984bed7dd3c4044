# SPDX-License-Identifier: GPL-3.0-or-later
# shellcheck shell=sh disable=SC2034,SC2154 # sourced by doctor.sh
#
# The clock is synchronised.
findings='ntp_off ntp_missing'

# report ID REMEDY
report() {
	fault "$1" "$2" "The clock is not synchronised (no NTP). It says: %s" "$(date)"
}

run_check() {
	case $(timedatectl show -p CanNTP -p NTPSynchronized --value 2>/dev/null | paste -sd:) in
	yes:no) report ntp_off "timedatectl set-ntp true" ;;
	no:no) report ntp_missing "apt install systemd-timesyncd" ;;
	esac
}
