#!/bin/sh
# SPDX-License-Identifier: GPL-3.0-or-later
#
# machine.sh DIRECTORY HOST: makes the namespaces that it runs in a Debian system of its own, which is called HOST.
# What the host has configured for itself isn't seen in there. No service runs.
set -e
directory=$1
host=$2
here=$(dirname "$(readlink -f "$0")")
source=${here%/tests/e2e}

mount --make-rprivate /
mount --bind "$source" /mnt # it may be in a place that is covered now
for name in etc var; do
	mkdir "$directory/$name" "$directory/.$name"
	mount -t overlay overlay -o "lowerdir=/$name,upperdir=$directory/$name,workdir=$directory/.$name" "/$name"
done
mount -t tmpfs -o mode=0755 run /run
mount -t tmpfs -o mode=0755 local /usr/local
mkdir -p /run/systemd/system /run/lock /usr/local/bin /usr/local/sbin /usr/local/share /var/home
cp "$here/systemctl" /usr/local/bin/systemctl
ln -s systemctl /usr/local/bin/service
mount -t tmpfs -o mode=1777 tmp /tmp # NSD dies when another one with its process id writes there, such as that of another lab
mkdir -p "$source"
mount --move /mnt "$source"

hostname "$host"
echo "$host" >/etc/hostname
echo "$host" >/etc/mailname
rm -f /etc/hosts /etc/resolv.conf
printf '127.0.0.1 localhost\n127.0.1.1 %s %s\n' "$host" "${host%%.*}" >/etc/hosts
ip link set lo up

rm -rf /etc/meshd /var/lib/meshd /etc/tinc/* /etc/systemd/system/*.d /etc/nsd/nsd.conf.d/*
sed -i '/^meshd:/d; s/\([:,]\)meshd\(,\|$\)/\1/' /etc/passwd /etc/group
echo 'meshd:x:64321:' >>/etc/group
echo 'meshd:x:64321:64321::/var/lib/meshd:/usr/sbin/nologin' >>/etc/passwd

# Postfix as the package configures it for an "Internet Site"
find /var/spool/postfix /var/mail -type f -delete
rm -rf /etc/postfix/main.cf /etc/postfix/sasl /var/lib/postfix/*
cp /usr/share/postfix/master.cf.dist /etc/postfix/master.cf
mkdir -p /etc/postfix/dynamicmaps.cf.d
# its queue, as its installer makes it
sed -n 's/^$queue_directory\//-/p' /etc/postfix/postfix-files | while IFS=: read -r name _ owner group mode _; do
	[ "$owner" = root ] || owner=postfix
	[ "$group" = - ] && group=root || group=postdrop
	install -d -o "$owner" -g "$group" -m "$mode" "/var/spool/postfix/${name#-}"
done
printf 'postmaster: root\nroot: marta\n' >/etc/aliases
cp /usr/share/postfix/main.cf.debian /etc/postfix/main.cf
postconf -e 'smtpd_relay_restrictions = permit_mynetworks permit_sasl_authenticated defer_unauth_destination' \
	"myhostname = $host" 'alias_maps = hash:/etc/aliases' 'alias_database = hash:/etc/aliases' 'myorigin = /etc/mailname' \
	"mydestination = $host, localhost" relayhost= 'mynetworks = 127.0.0.0/8 [::ffff:127.0.0.0]/104 [::1]/128' \
	mailbox_size_limit=0 recipient_delimiter=+ inet_interfaces=all inet_protocols=all maillog_file=/var/log/mail.log
: >/var/log/mail.log
newaliases
