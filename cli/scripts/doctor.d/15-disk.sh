# SPDX-License-Identifier: GPL-3.0-or-later
# shellcheck shell=sh
#
# Checks that the disks for the mail queues and meshd's state are writable and have free space. meshd itself
# monitors the ingress's free space.
: || . "$share/variables.sh" # for shellcheck

# report_read_only DIRECTORY...: a read-only mount of a writable file system may exist only in the caller's
# sandbox, so it counts only if meshd cannot write either. After an error, newer ext4 shows "emergency_ro".
report_read_only() {
	column=FS-OPTIONS
	case $status in *'"code":"state_not_writable"'*) column=OPTIONS ;; esac
	for directory; do findmnt -rno "TARGET,$column" -T "$directory" 2>/dev/null | tail -n 1; done |
		awk '$2 ~ /(^|,)(emergency_)?ro(,|$)/ && !seen[$1]++ { print $1 }' |
		while read -r mount_point; do fact disk_read_only path "$mount_point"; done
}

run_check() {
	report_read_only "$var" "$relay_queue" /var/lib/meshd-ingress
	set -- /var/spool
	[ ! -e "$relay_queue" ] || set -- "$@" "$relay_queue"
	[ ! -e "$var" ] || set -- "$@" "$var"
	disks=$(df -Pk "$@") || return
	printf '%s\n' "$disks" |
		awk -v least=$((disk_free_min_mb * 1024)) \
			'NR > 1 && $4 < least && !seen[$6]++ { print $6 }' |
		while read -r mount_point; do fact disk_full path "$mount_point"; done
}
