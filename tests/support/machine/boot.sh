#!/bin/sh
# SPDX-License-Identifier: GPL-3.0-or-later
#
# boot.sh DIRECTORY HOST: turns the current namespaces into a fresh Debian system named HOST, storing changed
# files in DIRECTORY. Hides the real host's configuration and starts no services.
set -e
directory=$1
host=$2
here=$(dirname "$(readlink -f "$0")")
source=${here%/tests/support/machine}

mount --make-rprivate /
mount --rbind "$source" /mnt # the mounts below may hide the source tree
for name in etc var; do
	mkdir "$directory/$name" "$directory/.$name"
	mount -t overlay overlay "/$name" \
		-o "lowerdir=/$name,upperdir=$directory/$name,workdir=$directory/.$name"
done
mount -t tmpfs -o mode=0755 run /run
mount -t tmpfs -o mode=0755 local /usr/local
mkdir -p /run/systemd/system /run/lock /usr/local/bin /usr/local/sbin /usr/local/share /var/home
cp "$here/systemctl" "$here/journalctl" /usr/local/bin
install -D /dev/null /run/systemd/timesync/synchronized # systemd-timesyncd's flag file
# NSD names a directory in /tmp after its process id, which repeats between sandboxes.
mount -t tmpfs -o mode=1777 tmp /tmp
mkdir -p "$source"
mount --move /mnt "$source"

# As Debian's installer leaves it: only /etc/hosts has the full name.
hostname "${host%%.*}"
echo "${host%%.*}" >/etc/hostname
echo "$host" >/etc/mailname
rm -f /etc/hosts /etc/resolv.conf
printf '127.0.0.1 localhost\n127.0.1.1 %s %s\n' "$host" "${host%%.*}" >/etc/hosts
ip link set lo up

rm -rf /etc/meshd /var/lib/meshd /var/lib/meshd-ingress /etc/tinc/* /etc/wireguard/* \
	/etc/systemd/system/*.d /etc/nsd/nsd.conf.d/*
sed -i '/^meshd[-a-z]*:/d; s/\([:,]\)meshd\(,\|$\)/\1/' /etc/passwd /etc/group
printf '%s\n' meshd:x:64321: meshd-ingress:x:64322:meshd meshd-milter:x:64323: meshd-keys:x:64324:meshd \
	meshd-tinc:x:64325: meshd-bounce:x:64326: meshd-sts:x:64327: >>/etc/group
cat >>/etc/passwd <<END
meshd:x:64321:64321::/var/lib/meshd:/usr/sbin/nologin
meshd-ingress:x:64322:64322::/var/lib/meshd-ingress:/usr/sbin/nologin
meshd-milter:x:64323:64323::/:/usr/sbin/nologin
meshd-tinc:x:64325:64325::/:/usr/sbin/nologin
meshd-bounce:x:64326:64326::/:/usr/sbin/nologin
meshd-sts:x:64327:64327::/:/usr/sbin/nologin
END

# Public CAs are unused here and slow to load in OpenSSL 3.0. Keep one, since an empty file is an error.
trusted=/etc/ssl/certs/ca-certificates.crt
[ ! -e $trusted ] || sed -i '/END CERTIFICATE/q' $trusted

# With the default sizes, each start and reload of NSD takes a tenth of a second longer.
mkdir -p /etc/nsd/nsd.conf.d
cat >/etc/nsd/nsd.conf.d/sizes.conf <<END
server:
	rrl-size: 1000
	xfrd-tcp-max: 4
	xfrd-tcp-pipeline: 4
END

# Postfix as the package configures it for an "Internet Site"
find /var/spool/postfix /var/mail -type f -delete
rm -rf /etc/postfix/main.cf /etc/postfix/sasl /var/lib/postfix/*
cp /usr/share/postfix/master.cf.dist /etc/postfix/master.cf
mkdir -p /etc/postfix/dynamicmaps.cf.d
# The queue directories, as Postfix's installer creates them.
cd /var/spool/postfix
install -d -o postfix -g root -m 700 active bounce corrupt defer deferred flush hold incoming private saved \
	trace
install -d -o postfix -g postdrop -m 730 maildrop
install -d -o postfix -g postdrop -m 710 public
install -d -o root -g root -m 755 pid
printf 'postmaster: root\nroot: marta\n' >/etc/aliases
cp /usr/share/postfix/main.cf.debian /etc/postfix/main.cf
postconf -e \
	'smtpd_relay_restrictions = permit_mynetworks permit_sasl_authenticated defer_unauth_destination' \
	"myhostname = $host" "mydestination = $host, localhost" myorigin=/etc/mailname relayhost= \
	alias_maps=hash:/etc/aliases alias_database=hash:/etc/aliases \
	'mynetworks = 127.0.0.0/8 [::ffff:127.0.0.0]/104 [::1]/128' mailbox_size_limit=0 \
	recipient_delimiter=+ inet_interfaces=all inet_protocols=all maillog_file=/var/log/mail.log
: >/var/log/mail.log
touch -d '10 seconds ago' /etc/postfix/main.cf # Postfix's programs wait until it is 2 seconds old
newaliases
