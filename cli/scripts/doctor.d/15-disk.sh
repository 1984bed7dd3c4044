# SPDX-License-Identifier: GPL-3.0-or-later
# shellcheck shell=sh disable=SC2034,SC2154 # sourced by doctor.sh
#
# There is space for the mail queue and for meshd's state.
findings=disk_full

free_mb_min=200

run_check() {
	for directory in /var/spool "$relay_queue" /var/lib /var/lib/meshd-ingress; do
		[ -e "$directory" ] || continue
		free_mb=$(df -Pm "$directory" | awk 'NR == 2 { print $4 }')
		[ "$free_mb" -lt "$free_mb_min" ] || continue
		mount_point=$(df -P "$directory" | awk 'NR == 2 { print $6 }')
		[ "$mount_point" != "${reported_mount_point:-}" ] || continue
		reported_mount_point=$mount_point
		remedy=$(translate "delete what you don't need. To see what is large, type: %s" \
			"du -axh $mount_point | sort -h | tail")
		fault disk_full "$remedy" \
			"The disk with %s is full. It has %s MB left." "$directory" "$free_mb"
	done
}
