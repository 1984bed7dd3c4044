# SPDX-License-Identifier: GPL-3.0-or-later
# shellcheck shell=sh disable=SC2034,SC2154 # sourced by doctor.sh
#
# A relay that has asked for a certificate for MTA-STS has one, and it is being renewed.
findings='certificate_expires'

WARN_DAYS=14 # the daily renewal has then failed for almost a week

run_check() {
	[ -e "$acme_options" ] && [ -r "$etc/mx.pem" ] || return 0
	! has_valid_certificate "$etc/mx.pem" $WARN_DAYS 2>/dev/null || return 0
	fault certificate_expires "meshctl setup certificate" "The certificate for %s is not valid, or \
		expires within %s days. Senders that follow a friend's MTA-STS policy need it." \
		"$(host_names | xargs)" $WARN_DAYS
}
