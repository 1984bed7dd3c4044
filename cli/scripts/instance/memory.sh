# SPDX-License-Identifier: GPL-3.0-or-later
# shellcheck shell=sh
#
# Derives the relay's process limits from the available memory. Clients and mail over the limits wait.

SESSION_KIB=4096 # smtpd, cleanup and a milter worker, including kernel memory
SESSIONS_MIN=10
SESSIONS_MAX=100 # Postfix's default
DELIVERY_KIB=12288 # smtp, spawn, an MTA-STS lookup and its curl: 7 MiB, or briefly up to 16 more
DELIVERIES_MIN=4
DELIVERIES_MAX=100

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

# read_memory PID: sets $memory_kib to the memory available to PID.
read_memory() {
	read -r _ memory_kib _ </proc/meminfo # MemTotal
	while IFS=: read -r _ controllers path; do
		case ,$controllers, in
		,,) lower_to_cgroup /sys/fs/cgroup "$path" memory.max ;;
		*,memory,*) lower_to_cgroup /sys/fs/cgroup/memory "$path" memory.limit_in_bytes ;;
		esac
	done 2>/dev/null <"/proc/$1/cgroup" || :
}

# session_limit PID: prints how many sessions fit in half of the memory available to PID. The other half is
# left for the system and any mail server.
session_limit() {
	read_memory "$1"
	sessions=$((memory_kib / 2 / SESSION_KIB))
	echo $((sessions < SESSIONS_MIN ? SESSIONS_MIN : sessions > SESSIONS_MAX ? SESSIONS_MAX : sessions))
}

# delivery_limit PID: prints how many outbound deliveries fit in a quarter of that memory. Each of the two
# outbound transports has this limit.
delivery_limit() {
	read_memory "$1"
	count=$((memory_kib / 4 / DELIVERY_KIB))
	echo $((count < DELIVERIES_MIN ? DELIVERIES_MIN : count > DELIVERIES_MAX ? DELIVERIES_MAX : count))
}

# queue_connection_limit PID FRIENDS: prints how many connections the queue may open to each home. FRIENDS has
# one word for each friend.
queue_connection_limit() {
	read_memory "$1"
	# shellcheck disable=SC2086 # counts the words
	set -- $2
	PATH=$PATH:/usr/local/sbin:/usr/sbin meshd --queue-connections "$memory_kib" $#
}
