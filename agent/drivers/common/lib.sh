# SPDX-License-Identifier: GPL-3.0-or-later
# shellcheck shell=bash
#
# What the drivers share: their arguments, the stored routes and recipient lists, and access to meshd's
# SMTP client. doc/new-mail-server.md specifies the verbs and their line formats.
#
#	driver VERB VAR_DIR ETC_DIR VPN_ADDRESS <request >result
#
# An MTA's lookup tables are derived from two text files in VAR_DIR/tables and are never read back as a source
# of truth. An update that was interrupted, or a table that was damaged, is thus repaired by the next update.
#	routes		every known route; merge-routes.awk has the format
#	recipient_lists	the recipients that homes have listed; parse-recipients.awk has the format
set -euf -o pipefail
shopt -s inherit_errexit
export LC_ALL=C PATH=$PATH:/usr/sbin

# shellcheck disable=SC2034 # used by the drivers
readonly verb=$1 tables=$2/tables audit_cache=$2/audit etc=$3 vpn_address=$4
driver_dir=$(realpath "${0%/*}")
readonly driver_dir common_dir=${driver_dir%/*}/common

# fail MESSAGE: ends the driver with status 1. meshctl status shows the message.
fail() {
	echo "$*" >&2
	exit 1
}

# read_domains: copies the domains on standard input, sorted. Drops lines that are unsafe in a command.
read_domains() {
	sed -n '/^[a-z0-9_][a-z0-9_.-]*$/p' | sort -u
}

# claimed_domains: prints this member's own domains, sorted.
claimed_domains() {
	awk '{ sub(/[#\r].*/, "") } NF == 1 { print $1 }' "$etc/domains" | sort -u
}

# smtp_session: sends the commands on standard input to this machine's MTA, at its VPN address. Prints
# "CODE ENHANCED_CODE TEXT" for each. Fails if there is no session. meshd sets the variables.
smtp_session() {
	cat <(echo "$vpn_address 25") - |
		"$MESHD" --net "$MESHD_NET" ${MESHD_PREFIX:+--prefix "$MESHD_PREFIX"} --job smtp
}

# list_recipients: answers the verb. The operator's file comes first. For the domains that it does not name,
# the driver's list_mta_recipients is asked, unless the setting `home` says that another server has them.
list_recipients() {
	local domains given=''

	domains=$(read_domains)
	if [ -e "$etc/recipients" ]; then
		[ -r "$etc/recipients" ] || fail "user meshd cannot read $etc/recipients"
		given=$(awk -f "$common_dir/recipients-file.awk" \
			input=domains <(echo "$domains") input=file "$etc/recipients")
	fi
	{
		echo "$given"
		grep -q '^[[:blank:]]*home[[:blank:]]' "$etc/meshd.conf" ||
			comm -23 <(echo "$domains") <(sed -n 's/^@//p' <<<"$given" | sort) |
			list_mta_recipients
	} | awk -f "$common_dir/parse-recipients.awk"
}

# in_parallel FUNCTION ARGUMENT...: calls the function for each argument at the same time. Fails if one fails.
in_parallel() {
	local argument pid pids=() status=0

	for argument in "${@:2}"; do
		"$1" "$argument" &
		pids+=($!)
	done
	for pid in "${pids[@]}"; do wait "$pid" || status=$?; done
	return $status
}

# select_lines old_routes|changes|same_routes: writes that file, with the lines that are only in `previous`,
# only in `request`, or in both. For files that differ little, diff is three times as fast as comm.
select_lines() {
	local -A format=(["$1"]=%L)

	diff --text --old-line-format="${format[old_routes]-}" --new-line-format="${format[changes]-}" \
		--unchanged-line-format="${format[same_routes]-}" previous request >"$1" || [ $? = 1 ]
}

# merge_request: prints the stored routes, as the request on standard input changes them. Most lines are the
# same in both, and need no second look.
merge_request() {
	sort "$tables/routes" >previous &
	sort >request
	wait $!
	in_parallel select_lines old_routes changes same_routes
	awk -f "$common_dir/merge-routes.awk" -v now="$EPOCHSECONDS" -v unlisted=unlisted \
		input=stored old_routes input=request changes >new_routes
	cat same_routes new_routes
}

# update_tables routes|recipient_lists MAP_DIR: stores the request on standard input, then calls the driver's
# write_maps. Prints the routes that the request did not name. write_maps runs in a directory below MAP_DIR:
#	before/			the two stored files as they were
#	same_routes		routes that this update has not changed
#	old_routes, new_routes	the others, as they were and as they are
#
# Setup makes MAP_DIR setgid to the MTA's group, so that only the MTA can read friends' recipients. If the
# directory is lost while meshd runs, the maps stay world-readable until setup runs again.
update_tables() {
	local kind=$1 map_dir=$2 work=$2/work

	if [ -g "$map_dir" ]; then umask 027; else umask 022; fi
	[ -d "$map_dir" ] || mkdir -p "$map_dir"
	exec 9>"$tables/lock"
	flock 9
	[ ! -e "$work" ] || rm -rf "$work"
	mkdir "$work" "$work/before"
	cd "$work"
	touch "$tables/routes" "$tables/recipient_lists" {same,old,new}_routes unlisted
	ln "$tables/routes" "$tables/recipient_lists" before # they are replaced, and never changed in place

	(umask 077 && : >stored)
	if [ "$kind" = routes ]; then
		merge_request >stored
	else
		awk -f "$common_dir/parse-recipients.awk" >stored
		ln -f before/routes same_routes
	fi
	mv stored "$tables/$kind"

	write_maps
	[ ! -s unlisted ] || sort unlisted
	cd /
	rm -rf "$work"
}

# run_maps_program LISTS ROUTES [ARGUMENT...]: runs the driver's maps.awk, which writes one file per table
# into the current directory. The arguments name input that it reads before the routes.
run_maps_program() {
	awk -f "$common_dir/recipient-policy.awk" -f "$driver_dir/maps.awk" \
		input=recipients "$1" "${@:3}" input=routes "$2"
}

# list_messages: answers the verb. It needs the driver's `read_queue messages`, which prints lines
# "ARRIVAL ID <SENDER> RECIPIENT REST", and add_deferrals, which turns their REST into "CAUSE TEXT".
list_messages() {
	local -r limit=100 # QUEUED_MESSAGES_MAX
	local request selected

	request=$(cat)
	selected=$(read_queue messages <<<"$request" |
		WANTED=$(sed -n 's/^address //p' <<<"$request") awk -f "$common_dir/select-messages.awk")
	echo "total $(grep -c . <<<"$selected" || :)"
	[ -z "$selected" ] || sort -n <<<"$selected" | tail -n $limit | add_deferrals
}

# print_free_space DIRECTORY: prints the line "free KIB" of list-queue.
print_free_space() {
	stat -f -c '%a %S' "$1" | awk '{ printf "free %.0f\n", $1 * $2 / 1024 }'
}

# find_missing_setting: prints "missing TEXT" if `meshctl setup relay` has something to change or to object.
# Setup alone knows what a relay needs, so no second list can fall behind it.
find_missing_setting() {
	local script problem

	script=$(MESHD_SHARE=${driver_dir%/*} meshctl --net "$MESHD_NET" \
		${MESHD_PREFIX:+--prefix "$MESHD_PREFIX"} setup relay --print) ||
		fail "meshctl cannot print its setup script"
	problem=$(sh -s -- --audit <<<"$script" 2>/dev/null) || echo "missing ${problem%%$'\n'*}"
}

# config_digest CONFIG_DIR: prints a checksum of what setup's check depends on, and of the date.
config_digest() {
	{
		echo $((EPOCHSECONDS / 86400))
		find "$1/" "$etc/"{meshd.conf,domains,tls.pem} "$driver_dir" -printf '%p %m %s\n' \
			-type f -perm -o=r -size -1000k -exec cksum {} + || :
		stat -c %g:%a "$tables" "$tables/exim" || :
	} 2>/dev/null | cksum
}

# audit CONFIG_DIR: answers the verb, with the driver's list_rules. Setup's check runs hundreds of commands,
# so its answer is kept in VAR_DIR/audit, below the digest for which it holds.
audit() {
	local digest missing

	digest=$(config_digest "$1")
	if [ "$digest" = "$(head -n 1 "$audit_cache" 2>/dev/null)" ]; then
		sed '1d; /^$/d' "$audit_cache"
	elif [ -n "$(ip -o address show to "$vpn_address")" ]; then # setup cannot run without the VPN
		missing=$(find_missing_setting)
		printf '%s\n' "$digest" "$missing" 2>/dev/null >"$audit_cache" || rm -f "$audit_cache"
		[ -z "$missing" ] || echo "$missing"
	fi
	list_rules | paste -s -d ' ' | sed -n 's/^./rules &/p'
}
