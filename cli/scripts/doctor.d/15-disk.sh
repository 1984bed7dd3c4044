# SPDX-License-Identifier: GPL-3.0-or-later
# shellcheck shell=sh disable=SC2034,SC2154 # sourced by doctor.sh
#
# There is space for the mail queues and for meshd's state. meshd itself watches the disk of the ingress.

run_check() {
	df -Pm /var/spool "$relay_queue" "$var" 2>/dev/null |
		awk -v least="$disk_free_min_mb" 'NR > 1 && $4 < least && !seen[$6]++ { print $6 }' |
		while read -r mount_point; do fact disk_full path "$mount_point"; done
}
