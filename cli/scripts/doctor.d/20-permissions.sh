# SPDX-License-Identifier: GPL-3.0-or-later
# shellcheck shell=sh disable=SC2034,SC2154 # sourced by doctor.sh
#
# Only root can change the configuration, and the secret key is not public (SPEC 12.1).
findings='config_writable key_readable'

run_check() {
	writable=$(find "$etc" \( ! -user root -o -perm /022 \) ! -type l -print -quit)
	if [ -n "$writable" ]; then
		fault config_writable "chown root $writable; chmod go-w $writable" \
			"Not only root can change %s." "$writable"
	fi
	if [ -n "$(find "$etc/key" -perm /007)" ]; then
		fault key_readable "chmod o= $etc/key" "Everybody on this machine can read its secret key."
	fi
}
