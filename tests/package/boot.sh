#!/bin/sh
# SPDX-License-Identifier: GPL-3.0-or-later
#
# boot.sh ROOT HOST TARGET CGROUP: runs as PID 1 in new namespaces and execs systemd in ROOT, with host name
# HOST, boot target TARGET and root cgroup CGROUP. Host kernel interfaces are read-only or hidden.
set -e
root=$1 host=$2 target=$3
if [ $# = 4 ]; then
	echo 0 >"$4/cgroup.procs"
	exec unshare --cgroup "$0" "$root" "$host" "$target"
fi
hostname "${host%%.*}"
echo "${host%%.*}" >"$root/etc/hostname"
printf '127.0.0.1 localhost\n127.0.1.1 %s %s\n' "$host" "${host%%.*}" >"$root/etc/hosts"
mount -t proc proc "$root/proc"
mount --bind "$root/proc/sys" "$root/proc/sys"
mount -o remount,bind,ro "$root/proc/sys"
mount -t sysfs -o ro sysfs "$root/sys"
mount -t cgroup2 cgroup "$root/sys/fs/cgroup"
mount -t tmpfs -o mode=0755 run "$root/run"
mount -t tmpfs -o mode=1777 tmp "$root/tmp"
mount -t tmpfs -o mode=0755 dev "$root/dev"
mkdir "$root/dev/pts" "$root/dev/shm" "$root/dev/net"
mount -t devpts -o newinstance,ptmxmode=0666,mode=0620,gid=5 devpts "$root/dev/pts"
mount -t tmpfs -o mode=1777 shm "$root/dev/shm"
ln -s pts/ptmx "$root/dev/ptmx"
ln -s /proc/self/fd "$root/dev/fd"
for name in null zero full random urandom tty net/tun; do
	: >"$root/dev/$name"
	mount --bind "/dev/$name" "$root/dev/$name"
done
ip link set lo up
# With chroot, a process entering this mount namespace (or a nested container's) would see the host's root.
cd "$root"
pivot_root . .
umount -l .
exec setpriv --bounding-set=-sys_module,-sys_time,-sys_rawio,-syslog \
	env -i container=lxc PATH=/usr/sbin:/usr/bin:/sbin:/bin \
	/lib/systemd/systemd --system --unit="$target" --log-target=journal
