# SPDX-License-Identifier: GPL-3.0-or-later
# shellcheck shell=sh
#
# Derives the relay's SMTP session limit from the available memory. Clients over the limit wait.

SESSION_KIB=4096 # smtpd, cleanup and a milter worker, including kernel memory
SESSIONS_MIN=10
SESSIONS_MAX=100 # Postfix's default

# lower_to_cgroup ROOT PATH FILE: lowers $memory_kib to the smallest limit in FILE for this cgroup and its
# ancestors. In a container, some of them may not be visible.
lower_to_cgroup() {
	cgroup=${2%/}/
	while [ -n "$cgroup" ]; do
		cgroup=${cgroup%/*}
		read -r bytes 2>/dev/null <"$1$cgroup/$3" || continue
		[ "$bytes" = max ] || [ $((bytes / 1024)) -ge "$memory_kib" ] || memory_kib=$((bytes / 1024))
	done
}

# session_limit PID: prints how many sessions fit in half of the memory available to PID. The other half is
# left for the system and any mail server.
session_limit() {
	read -r _ memory_kib _ </proc/meminfo # MemTotal
	while IFS=: read -r _ controllers path; do
		case ,$controllers, in
		,,) lower_to_cgroup /sys/fs/cgroup "$path" memory.max ;;
		*,memory,*) lower_to_cgroup /sys/fs/cgroup/memory "$path" memory.limit_in_bytes ;;
		esac
	done 2>/dev/null <"/proc/$1/cgroup" || :
	sessions=$((memory_kib / 2 / SESSION_KIB))
	echo $((sessions < SESSIONS_MIN ? SESSIONS_MIN : sessions > SESSIONS_MAX ? SESSIONS_MAX : sessions))
}
