# SPDX-License-Identifier: GPL-3.0-or-later
# shellcheck shell=sh disable=SC2034,SC2154 # sourced by doctor.sh
#
# Only root can change the configuration, and the secret keys are not public (SPEC 12.2).

# report DETAIL FILE COMMAND
report() {
	fact wrong_permissions detail "$1" path "$2" steps "$3"
}

run_check() {
	writable=$(find "$etc" \( ! -user root -o -perm /022 \) ! -type l -print -quit) || return
	writable=$(shell_word "$writable")
	[ -z "$writable" ] || report writable "$writable" "chown root $writable; chmod go-w $writable"
	[ -z "$(find "$etc/key" -perm /007)" ] || report key "$etc/key" "chmod o= $etc/key"
	pem=$etc/tls.pem
	[ ! -e "$pem" ] || [ "$(stat -Lc '%G %a' "$pem")" = "meshd-ingress 640" ] ||
		report tls_key "$pem" "chgrp meshd-ingress $pem; chmod 640 $pem"
}
