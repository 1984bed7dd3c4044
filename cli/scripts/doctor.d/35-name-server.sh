# SPDX-License-Identifier: GPL-3.0-or-later
# shellcheck shell=sh disable=SC2034,SC2154 # sourced by doctor.sh
#
# A publisher's name server answers for the pool.
findings=name_server_down

# configured_unit: prints the unit of the name server that `meshctl setup dns` has configured, if any.
configured_unit() {
	for entry in nsd:/etc/nsd/nsd.conf.d knot:/etc/knot named:/etc/bind pdns:/etc/powerdns/pdns.d; do
		[ ! -e "${entry#*:}/meshd.conf" ] || echo "${entry%%:*}"
	done | tail -n 1
}

run_check() {
	unit=$(configured_unit)
	[ "$publish" = yes ] && [ -n "$unit" ] || return 0
	for pool in $pools; do
		[ "$(echo "$pool" | meshd_job soa-serial)" = 0 ] || continue
		fault name_server_down "systemctl restart $unit" \
			"Your name server doesn't answer for %s.%s" "$pool" "$(last_error "$unit")"
		return 0
	done
}
