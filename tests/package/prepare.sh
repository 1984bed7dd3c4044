#!/bin/sh
# SPDX-License-Identifier: GPL-3.0-or-later
#
# Turns a minimal Debian, with the package in /root, into what the installer leaves: systemd and an MTA.
# Only downloads the packages that the README installs, since the sandbox has no Internet.
# The arguments name more packages to install.
set -e
export DEBIAN_FRONTEND=noninteractive
printf '#!/bin/sh\nexit 101\n' >/usr/sbin/policy-rc.d
chmod 755 /usr/sbin/policy-rc.d
rm -f /etc/apt/apt.conf.d/docker-clean # copied from a host that is a container; it deletes downloads
apt-get -qq update
apt-get -qq -y --no-install-recommends install systemd-sysv iproute2 procps postfix "$@" >/dev/null
rm /usr/sbin/policy-rc.d
# The first boot would enable it, and wg-quick would wait two minutes for links that it does not manage.
ln -sf /dev/null /etc/systemd/system/systemd-networkd-wait-online.service
apt-get -qq -y --download-only install /root/meshd_*.deb nsd postfix-lmdb libsasl2-modules >/dev/null
apt-get -qq -y --download-only --no-install-recommends install \
	nftables tinc wireguard-tools wireguard-go >/dev/null
# For the hosts of the image. Only Debian 13 has a package docker-cli.
apt-get -qq -y --download-only --no-install-recommends install \
	podman crun containernetworking-plugins iptables \
	'^docker(.io|-cli|-compose)$' exim4-daemon-light >/dev/null
