# SPDX-License-Identifier: GPL-3.0-or-later
#
# Reads the output of `exim4 -bP config`, and prints the operator's settings that can copy, change or discard
# friends' mail: the system filter, ACLs that discard or remove headers, routers before ours that copy, and
# rewriting rules other than Debian's.

function report(name) {
	if (!is_reported[name]++)
		print name
}

$1 == "begin" {
	section = $2
	next
}

section == "" && $0 ~ /^ *system_filter *= *[^ ]/ { report("system_filter") }

NF == 1 && $1 ~ /:$/ {
	name = substr($1, 1, length($1) - 1)
	is_past_ours = is_past_ours || (section == "routers" && name == "meshd")
	next
}

section == "acl" && ($1 == "discard" || $0 ~ /^ *([a-z]+ +)?remove_header *=/) { report("acl:" name) }

section == "routers" && !is_past_ours && $0 ~ /^ *unseen( *$| *= *[^ fn])/ { report("router:" name) }

section == "rewrite" && NF > 0 && $1 !~ /^(#|\*@\+local_domains$|\*@ETC_MAILNAME$)/ &&
	$0 !~ /\/etc\/email-addresses/ { report("rewrite") }
