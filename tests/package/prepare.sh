#!/bin/sh
# SPDX-License-Identifier: GPL-3.0-or-later
#
# Adds systemd and an MTA to a minimal Debian system that has our package in /root. Packages that the guides
# install are only downloaded, for later use in the offline sandbox. Arguments are extra packages to install.
set -e
export DEBIAN_FRONTEND=noninteractive
printf '#!/bin/sh\nexit 101\n' >/usr/sbin/policy-rc.d
chmod 755 /usr/sbin/policy-rc.d
rm -f /etc/apt/apt.conf.d/docker-clean # inherited from container hosts; deletes downloads
apt-get -qq update
apt-get -qq -y --no-install-recommends install systemd-sysv iproute2 procps postfix "$@" >/dev/null
rm /usr/sbin/policy-rc.d
# The first boot would enable it, and wg-quick would wait two minutes for links that it does not manage.
ln -sf /dev/null /etc/systemd/system/systemd-networkd-wait-online.service
apt-get -qq -y --download-only install /root/meshd_*.deb nsd postfix-lmdb libsasl2-modules >/dev/null
apt-get -qq -y --download-only --no-install-recommends install \
	nftables tinc wireguard-tools wireguard-go >/dev/null
# For hosts that run the image. The docker-cli package exists only in Debian 13.
apt-get -qq -y --download-only --no-install-recommends install \
	podman crun containernetworking-plugins iptables \
	'^docker(.io|-cli|-compose)$' exim4-daemon-light >/dev/null
