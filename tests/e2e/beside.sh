#!/bin/sh
# SPDX-License-Identifier: GPL-3.0-or-later
#
# beside.sh PACKAGE...: gives a machine of the lab these packages, which dev/install-packages has unpacked. Their scripts don't run.
set -e
if [ ! -e /run/usr ]; then
	mkdir /run/usr /run/.usr /run/local
	mount --bind /usr/local /run/local
	mount -t overlay overlay -o lowerdir=/usr,upperdir=/run/usr,workdir=/run/.usr /usr
	mount --move /run/local /usr/local
fi
for package; do
	cd "$(dirname "$0")/../../build/beside/$package"
	for place in etc:/etc usr:/usr lib:/usr/lib; do
		[ ! -d "${place%:*}" ] || cp -a --remove-destination "${place%:*}/." "${place#*:}"
	done
done
