# SPDX-License-Identifier: GPL-3.0-or-later
# shellcheck shell=sh
#
# Checks that only root can change the configuration and that private keys are protected (SPEC 12.2).
: || . "$share/variables.sh" # for shellcheck

# report DETAIL FILE COMMAND
report() {
	fact wrong_permissions detail "$1" path "$2" steps "$3"
}

run_check() {
	writable=$(find "$etc" \( ! -user root -o -perm /022 \) ! -type l -print -quit) || return
	writable=$(shell_word "$writable")
	[ -z "$writable" ] || report writable "$writable" "chown root $writable; chmod go-w $writable"
	exposed=$(find -H "$etc/key" -perm /007) || return
	[ -z "$exposed" ] || report key "$etc/key" "chmod o= $etc/key"
	for secret in "$etc/tls.pem" "$etc/smarthost-password"; do
		[ ! -e "$secret" ] || [ "$(stat -Lc '%G %a' "$secret")" = "meshd-ingress 640" ] ||
			report tls_key "$secret" "chgrp meshd-ingress $secret; chmod 640 $secret"
	done
	for secret in "$etc/dns.key" "$etc/lexicon.yml" "$etc/alert.curl"; do
		[ ! -e "$secret" ] || [ "$(stat -Lc '%G %a' "$secret")" = "meshd-keys 640" ] ||
			report dns_key "$secret" "chgrp meshd-keys $secret; chmod 640 $secret"
	done
}
