#!/bin/sh
# SPDX-License-Identifier: GPL-3.0-or-later
#
# add-packages.sh PACKAGE...: copies packages unpacked by dev/install-packages into a test machine, without
# running their maintainer scripts. PowerDNS's backend gets the owners that its script would set.
set -e
if [ ! -e /run/usr ]; then
	mkdir /run/usr /run/.usr /run/local
	mount --bind /usr/local /run/local
	mount -t overlay overlay -o lowerdir=/usr,upperdir=/run/usr,workdir=/run/.usr /usr
	mount --move /run/local /usr/local
	for name in root.hints root.key; do # the overlay hides our bind mounts
		[ ! -e /etc/$name ] || mount --bind /etc/$name /usr/share/dns/$name
	done
fi
for package; do
	cd "$(dirname "$0")/../../../build/beside/$package"
	for mapping in etc:/etc usr:/usr lib:/usr/lib; do
		[ ! -d "${mapping%:*}" ] || cp -a --remove-destination "${mapping%:*}/." "${mapping#*:}"
	done
	if [ "$package" = pdns-backend-bind ]; then
		chown root: /var/lib/powerdns # only the SQLite backend, which the host has, gives it to pdns
		install -d -o pdns -g pdns /var/lib/powerdns/zones.slave.d
		install -o pdns -g pdns -m 644 /dev/null /var/lib/powerdns/supermaster.conf
	fi
done
