#!/bin/sh
# SPDX-License-Identifier: GPL-3.0-or-later
#
# customize.sh DEB: turns a Debian base image into ours. This is a single step of the Dockerfile, so that no
# layer contains the keys that packages generate.
set -eu

# These users own files in the volume, so their IDs must never change: add new users at the end. The range is
# one that distributions do not assign.
id=60900
for name in meshd meshd-ingress meshd-milter meshd-web postfix postdrop nsd meshd-keys meshd-tinc \
	meshd-bounce meshd-sts; do
	id=$((id + 1))
	echo "$name:*:$id:" >>/etc/group
	echo "$name:*:$id:$id::/nonexistent:/usr/sbin/nologin" >>/etc/passwd
done

# The slim image excludes all manuals and translations.
printf 'path-include=/usr/share/%s\n' 'doc/meshd/*' '*/mesh*' >/etc/dpkg/dpkg.cfg.d/meshd
echo 'postfix postfix/main_mailer_type select No configuration' | debconf-set-selections
apt-get update
DEBIAN_FRONTEND=noninteractive apt-get -y --no-install-recommends install "$1" runit \
	systemd-standalone-sysusers postfix postfix-lmdb nsd nftables tinc wireguard-tools wireguard-go \
	iptables iputils-ping lego bind9-dnsutils procps mawk mandoc less nano
apt-get clean
rm -r "$1" /var/lib/apt/lists/*

cd /usr/lib/meshd-image
chmod 755 . ./*
rm customize.sh
ln -s "$PWD/systemctl" "$PWD/journalctl" /usr/bin
printf '#!/bin/sh\nexec mman "$@"\n' >/usr/bin/man # mandoc's behavior depends on argv[0]
chmod 755 /usr/bin/man
makewhatis /usr/share/man
usermod --append --groups meshd meshd-web
cat >>/root/.bashrc <<'END'
PS1='correomesh# '
. /usr/share/bash-completion/completions/meshctl
END
cat >/etc/nsd/nsd.conf <<'END'
remote-control:
	control-enable: no
include: "/etc/nsd/nsd.conf.d/*.conf"
END

# Remove generated keys and files specific to the build host.
rm -f /etc/nsd/nsd_*.key /etc/nsd/nsd_*.pem /etc/ssl/*/ssl-cert-snakeoil.*
find /etc/ssl/certs -xtype l -delete
rm -rf /etc/postfix /etc/mailname /var/cache/debconf/*

# All persistent data lives in one volume. init unpacks these directories into it.
mkdir -p /data/enabled /data/log
for directory in /etc/meshd /etc/meshd-relay /etc/tinc /etc/wireguard /etc/nsd/nsd.conf.d /var/lib/nsd \
	/var/lib/meshd /var/lib/meshd-ingress /var/lib/meshd-relay /var/lib/meshd-acme \
	/var/spool/meshd-relay /etc/systemd/journald@meshd-relay.conf.d; do
	mkdir -p $directory "/data${directory%/*}"
	mv $directory /data$directory
	ln -sr /data$directory $directory
done
chown nsd:nsd /data/var/lib/nsd
tar -C /data -cf data.tar .
rm -r /data/*
