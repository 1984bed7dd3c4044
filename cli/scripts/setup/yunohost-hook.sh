# SPDX-License-Identifier: GPL-3.0-or-later
# shellcheck shell=sh
#
# A conf_regen hook for YunoHost that keeps Postfix behind the correomesh relay. It edits the newly generated
# files before YunoHost installs them, so that they stay managed. `meshctl setup relay` shows how to add it.
[ "$1" = pre ] && cd "$4/../postfix/etc/postfix" 2>/dev/null || exit 0
port=26
loopback=localhost
[ -n "$(ip -o address show to ::1 2>/dev/null)" ] || loopback=127.0.0.1 # or Postfix would fail to start
sed -i "s/^smtp\( \+inet .*\)/$port\1\n$loopback:25\1/" master.cf
printf '\nbest_mx_transport = smtp:[127.0.0.1]:27\n' >>main.cf
