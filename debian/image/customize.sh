#!/bin/sh
# SPDX-License-Identifier: GPL-3.0-or-later
#
# Turns the new system into the image. Runs inside it after the packages are installed.
set -eu
cd /usr/lib/meshd-image
chown -R root:root .
chmod 755 . ./*
rm customize.sh users.sh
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
rm -rf /etc/postfix /etc/mailname /etc/hostname /etc/resolv.conf /var/cache/debconf/*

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
