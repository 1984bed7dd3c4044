#!/bin/sh
# SPDX-License-Identifier: GPL-3.0-or-later
#
# install-exim.sh DOMAIN...: replaces Postfix with Exim on a test machine, using the package's "Internet site"
# configuration with mailboxes for these domains.
set -e
"$(dirname "$0")/add-packages.sh" exim4-base exim4-config exim4-daemon-light
rm -r /etc/postfix
echo 'Debian-exim:x:64400:' >>/etc/group
echo 'Debian-exim:x:64400:64400::/var/spool/exim4:/usr/sbin/nologin' >>/etc/passwd
install -d -o Debian-exim -g Debian-exim -m 750 /var/spool/exim4 /var/log/exim4
chgrp Debian-exim /etc/exim4/passwd.client
mkdir -p /var/lib/exim4
cat >/etc/exim4/update-exim4.conf.conf <<END
dc_eximconfig_configtype='internet'
dc_other_hostnames='$(echo "$@" | sed 's/ / : /g')'
dc_local_interfaces='127.0.0.1 ; ::1'
dc_readhost=''
dc_relay_domains=''
dc_minimaldns='false'
dc_relay_nets=''
dc_smarthost=''
CFILEMODE='644'
dc_use_split_config='false'
dc_hide_mailname=''
dc_mailname_in_oh='true'
dc_localdelivery='maildir_home'
END
