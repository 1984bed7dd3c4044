# SPDX-License-Identifier: GPL-3.0-or-later
# shellcheck shell=bash disable=SC2154 # a part of the driver
#
# The verb list-rules: the operator's settings that can copy, change or discard mail from the Internet to a
# friend's domain. A table that cannot be read counts, since it may hold anything.

readonly ACCESS_ACTIONS='BCC|DISCARD|REDIRECT'
readonly CONTENT_ACTIONS="$ACCESS_ACTIONS|IGNORE|STRIP|REPLACE|PREPEND|REJECT"

# split_at SERVICE/TYPE PARAMETER: is split_list for the value that applies to a service.
split_at() {
	split_list "${values[$1/$2]-${values[$2]-}}"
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
	local parameter items table

	split_at "$1" always_bcc
	[ ${#items[@]} = 0 ] || echo always_bcc
	for parameter in sender_bcc_maps recipient_bcc_maps; do
		split_at "$1" $parameter
		for table in "${items[@]}"; do
			! has_foreign_key "$table" || echo $parameter
		done
	done
	for parameter in header_checks mime_header_checks nested_header_checks body_checks; do
		# The two in the middle default to the first.
		[[ $parameter != *_header_* || ${values[$parameter]-} != "${values[header_checks]-}" ]] ||
			continue
		split_at "$1" $parameter
		for table in "${items[@]}"; do
			! has_action "$table" "$CONTENT_ACTIONS" || echo $parameter
		done
	done
}

# list_access_rules SERVICE/TYPE: prints the restriction lists of this smtpd that have a table with such
# actions. Databases are left out: mail suites keep only their own users and domains there.
list_access_rules() {
	local stage items table previous

	for stage in client helo sender relay recipient data end_of_data; do
		split_at "$1" "smtpd_${stage}_restrictions"
		previous=''
		for table in "${items[@]}"; do
			case $previous/$table in
			*sql:* | */sqlite:* | */ldap:*) ;;
			check_*_access/*:*)
				! has_action "$table" "$ACCESS_ACTIONS" || echo "smtpd_${stage}_restrictions"
				;;
			esac
			previous=$table
		done
	done
}

list_rules() {
	local smtpd cleanup

	read_values always_bcc {sender,recipient}_bcc_maps {,mime_,nested_}header_checks body_checks \
		smtpd_{client,helo,sender,relay,recipient,data,end_of_data}_restrictions cleanup_service_name
	read_values -P
	smtpd=$(postconf -M 2>/dev/null | awk '$2 == "inet" && $1 ~ /^(.*:)?(25|smtp)$/ && !found++ {
		print $8 == "postscreen" ? "smtpd/pass" : $1 "/inet" }')
	: "${smtpd:=smtp/inet}"
	cleanup=${values[$smtpd/cleanup_service_name]-${values[cleanup_service_name]}}
	{
		list_cleanup_rules "$cleanup/unix"
		list_access_rules "$smtpd"
	} | uniq
}
