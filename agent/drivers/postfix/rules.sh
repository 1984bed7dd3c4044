# SPDX-License-Identifier: GPL-3.0-or-later
# shellcheck shell=bash disable=SC2154 # a part of the driver
#
# The verb list-rules: the operator's settings that can copy, change or discard mail from the Internet to a
# friend's domain. A table that cannot be read counts, since it may hold anything.

readonly ACCESS_ACTIONS='BCC|DISCARD|REDIRECT'
readonly CONTENT_ACTIONS="$ACCESS_ACTIONS|IGNORE|STRIP|REPLACE|PREPEND|REJECT"

# The expanded parameters of main.cf by NAME, and those of master.cf by SERVICE/TYPE/NAME.
declare -A values

load_values() {
	local name value

	while read -r name _ value; do values[$name]=$value; done < <(
		postconf -x always_bcc {sender,recipient}_bcc_maps {,mime_,nested_}header_checks body_checks \
			smtpd_{client,helo,sender,relay,recipient,data,end_of_data}_restrictions \
			cleanup_service_name 2>/dev/null
		postconf -xP 2>/dev/null
	)
}

# items_at SERVICE/TYPE PARAMETER: prints the items of the value that applies to a service, one per line.
items_at() {
	local value=${values[$1/$2]-${values[$2]-}}

	[ -z "$value" ] || awk -f "$driver_dir/split-list.awk" <<<"$value" | sed 's/^proxy://'
}

# table_text TABLE: prints the entries of a table of any type, one per line. Fails if it cannot be read.
table_text() {
	case $1 in
	static:*) echo "key ${1#*:}" | tr -d '{}' ;;
	*:\{*) return 1 ;;
	regexp:* | pcre:* | cidr:*) cat "${1#*:}" 2>/dev/null ;;
	*) list_entries "$1" ;;
	esac
}

# has_action TABLE ACTIONS
has_action() {
	local text

	text=$(table_text "$1") || return 0
	awk -f "$driver_dir/rule-actions.awk" -v actions="$2" <<<"$text"
}

# has_foreign_key TABLE: tests whether a table may match an address outside this member's own domains.
has_foreign_key() {
	local text

	text=$(table_text "$1") || return 0
	awk 'NF > 0 && $1 !~ /^#/ { sub(/.*@/, "", $1); print tolower($1) }' <<<"$text" | sort -u |
		comm -23 - <(claimed_domains) | grep . >/dev/null
}

# list_cleanup_rules SERVICE/TYPE: prints the parameters of this cleanup service that act on friends' mail.
list_cleanup_rules() {
	local parameter table

	[ -z "$(items_at "$1" always_bcc)" ] || echo always_bcc
	for parameter in sender_bcc_maps recipient_bcc_maps; do
		items_at "$1" $parameter | while read -r table; do
			! has_foreign_key "$table" || echo $parameter
		done
	done
	for parameter in header_checks mime_header_checks nested_header_checks body_checks; do
		# The two in the middle default to the first.
		[[ $parameter != *_header_* || ${values[$parameter]-} != "${values[header_checks]-}" ]] ||
			continue
		items_at "$1" $parameter | while read -r table; do
			! has_action "$table" "$CONTENT_ACTIONS" || echo $parameter
		done
	done
}

# list_access_rules SERVICE/TYPE: prints the restriction lists of this smtpd that have a table with such
# actions. Databases are left out: mail suites keep only their own users and domains there.
list_access_rules() {
	local stage table

	for stage in client helo sender relay recipient data end_of_data; do
		items_at "$1" "smtpd_${stage}_restrictions" | sed -n '/^check_[a-z_]*_access$/ { n; p }' |
			while read -r table; do
				case $table in *"$tables/"* | *sql:* | sqlite:* | ldap:*) continue ;; esac
				! has_action "$table" "$ACCESS_ACTIONS" || echo "smtpd_${stage}_restrictions"
			done
	done
}

list_rules() {
	local smtpd

	load_values
	smtpd=$(postconf -M 2>/dev/null | awk '$2 == "inet" && $1 ~ /^(.*:)?(25|smtp)$/ && !found++ {
		print $8 == "postscreen" ? "smtpd/pass" : $1 "/inet" }')
	: "${smtpd:=smtp/inet}"
	{
		list_cleanup_rules "$(items_at "$smtpd" cleanup_service_name)/unix"
		list_access_rules "$smtpd"
	} | uniq
}
