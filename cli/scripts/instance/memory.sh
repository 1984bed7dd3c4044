# SPDX-License-Identifier: GPL-3.0-or-later
# shellcheck shell=sh
#
# How many SMTP sessions the relay's memory allows. Further clients wait, as at any busy Postfix.

SESSION_KIB=4096 # smtpd, cleanup and the milter's worker, with what the kernel keeps for them
SESSIONS_MIN=10
SESSIONS_MAX=100 # Postfix's default

# lower_to_cgroup ROOT PATH FILE: lowers $memory_kib to the limit in FILE of this cgroup and of its ancestors.
# A container may see only the last few of them.
lower_to_cgroup() {
	cgroup=${2%/}/
	while [ -n "$cgroup" ]; do
		cgroup=${cgroup%/*}
		read -r bytes 2>/dev/null <"$1$cgroup/$3" || continue
		[ "$bytes" = max ] || [ $((bytes / 1024)) -ge "$memory_kib" ] || memory_kib=$((bytes / 1024))
	done
}

# session_limit PID: prints how many sessions fit into half of the memory that this process may use. The other
# half is for the system, and for a mail server beside the relay.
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
