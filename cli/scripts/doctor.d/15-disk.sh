# SPDX-License-Identifier: GPL-3.0-or-later
# shellcheck shell=sh
#
# Checks free space for the mail queues and meshd's state. meshd itself monitors the ingress's disk.
: || . "$share/variables.sh" # for shellcheck

run_check() {
	set -- /var/spool
	[ ! -e "$relay_queue" ] || set -- "$@" "$relay_queue"
	[ ! -e "$var" ] || set -- "$@" "$var"
	disks=$(df -Pk "$@") || return
	printf '%s\n' "$disks" |
		awk -v least=$((disk_free_min_mb * 1024)) \
			'NR > 1 && $4 < least && !seen[$6]++ { print $6 }' |
		while read -r mount_point; do fact disk_full path "$mount_point"; done
}
