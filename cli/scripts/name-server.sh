# SPDX-License-Identifier: GPL-3.0-or-later
# shellcheck shell=sh
#
# Checks that the operator's name server could load its configuration. `setup publisher` and `undo` do so
# before they restart it.
#
# The server's account may be compromised, and the server's tools follow links and load plugins from files
# that this account can write. They therefore run as that account. The exception is nsd-checkconf, since
# NSD itself reads its configuration as root.
: || . "$share/variables.sh" # for shellcheck

nsd_conf=$nsd_config_dir/nsd.conf knot_conf=$knot_config_dir/knot.conf
bind_file=${bind_config_file%/*}/meshd.conf powerdns_zones=$powerdns_config_dir/meshd.zones

# select_name_server SERVICE: sets $name_server, $software, $server_program, $account and $zone_list, the file
# that lists the zones of PowerDNS's BIND backend, if any. It is read only once, since it may change.
select_name_server() {
	name_server=$1 zone_list=''
	[ "$1" != pdns ] || zone_list=$(powerdns_setting bind-config | tail -n 1)
	case $1 in
	nsd) software=nsd server_program=nsd account=nsd ;;
	knot) software=knot server_program=knotd account=knot ;;
	named) software=bind server_program=named account=$bind_user ;;
	pdns) software=powerdns server_program=pdns_server account=$powerdns_user ;;
	esac
}

# as_server PROGRAM [ARGUMENT...]: runs PROGRAM as the name server's account.
as_server() {
	as_user "$account" "$@"
}

# require_protected_config PATHS: exits if another account can replace a file that root edits, or write to
# one that root parses. PATHS are more files to edit, one per line.
require_protected_config() {
	exposed=$(exposed_paths d "$1" && case $software in
	nsd) exposed_paths -d "$nsd_conf" "$nsd_conf.d" "$nsd_conf.d"/*.conf ;;
	knot) exposed_paths d "$knot_config_dir" "$knot_config_dir"/*.conf ;;
	bind) exposed_paths d "${bind_config_file%/*}" "$bind_config_file" "$bind_file" ;;
	powerdns)
		exposed_paths -d "$powerdns_config_dir/pdns.conf" "$powerdns_config_dir/pdns.d" \
			"$powerdns_config_dir"/pdns.d/*.conf "$zone_list"
		exposed_paths d "$powerdns_zones"
		;;
	esac)
	[ -z "$exposed" ] ||
		die "Nothing was changed, because another account could become root by changing these paths:
			%s
			If %s writes zone files there, move them first. Remove any settings and links
			that you did not make (namei -l shows links). Then make the paths and their
			parent directories writable only by root (chown -h root, chmod go-w), and run
			this command again." "$(quote "$exposed" | sort -u)" "$name_server"
}

# is_pool ZONE: a pool's zone file needs no check, since the server can transfer the zone again.
is_pool() {
	has_word "${pools:-}" "$1"
}

# nsd_option NAME: prints the values in effect, wherever they are set.
nsd_option() {
	nsd-checkconf -o "$1" "$nsd_conf" 2>/dev/null || :
}

# powerdns_setting PATTERN: prints the values of all matching settings in the operator's files.
powerdns_setting() {
	for file in "$powerdns_config_dir/pdns.conf" "$powerdns_config_dir"/pdns.d/*.conf; do
		[ "${file##*/}" = meshd.conf ] || sed -n "s/ *#.*//; s/^ *$1 *= *//p" "$file" 2>/dev/null || :
	done
}

# powerdns_has_loaded ZONE: succeeds if the running server has this zone of the BIND backend in memory.
powerdns_has_loaded() {
	as_server pdns_control bind-domain-extended-status "$1" 2>/dev/null | grep -qE 'Loaded: (1|true)'
}

# --- check_SOFTWARE: prints an error and fails if a restart would lose the server or one of its zones ---

# shellcheck disable=SC2016 # the inner shell expands its arguments
check_nsd() {
	nsd-checkconf "$nsd_conf" || return
	zones_dir=/$(nsd_option zonesdir)
	for zone in $(nsd_option zones); do
		! is_pool "$zone" || continue
		file=$(nsd-checkconf -f -z "$zone" -o zonefile "$nsd_conf")
		# NSD enters its directory as root, so its account may have no access there.
		as_server sh -c 'cd "$3" 2>/dev/null; [ ! -f "$2" ] || nsd-checkzone "$1" "$2"' \
			- "$zone" "$file" "$zones_dir" >/dev/null || return
	done
}

# A secondary zone may have no file yet, so only errors inside a file count.
check_knot() {
	as_server knotc -c "$knot_conf" conf-check >/dev/null || return
	! as_server knotc -c "$knot_conf" zone-check 2>&1 | grep 'error.*zone loader'
}

check_bind() {
	report=$(as_server named-checkconf -z 2>&1) && return
	printf '%s\n' "$report" | grep -v ': loaded serial'
	return 1
}

check_powerdns() {
	as_server pdns_server --config=check && as_server pdnsutil list-all-zones >/dev/null || return
	[ -n "$zone_list" ] || return 0
	as_server pdnsutil check-all-zones 2>/dev/null | grep 'not loaded' |
		while IFS=\' read -r before zone after; do
			if is_pool "$zone" || ! powerdns_has_loaded "$zone"; then continue; fi
			echo "$before'$zone'$after"
			exit 1
		done
}

# reject_config ERROR: quotes the output of a failed check and exits.
reject_config() {
	die "Nothing was changed, and %s was not restarted, because its configuration has a problem:
		%s
		Fix it, then run this command again." "$name_server" "$(quote "$1" | tail -n 10)"
}
