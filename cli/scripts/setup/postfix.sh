# SPDX-License-Identifier: GPL-3.0-or-later
# shellcheck shell=sh disable=SC2034,SC2154 # shares its variables with lib.sh and the part that follows
#
# What the setup parts for Postfix share. meshctl prints it between lib.sh and the part.
#
# A SCOPE says where a parameter is set: NAME in main.cf, or SERVICE/TYPE/NAME in master.cf, where values
# cannot contain spaces. Each ensure_* function reports and journals what it changes, and changes nothing if
# the state is right already or under --dry-run.
#
# A parameter of our own, meshd_*, is set after the first reference to it. postconf shows no parameter that
# nothing refers to, so neither the journal nor undo would see its value.
#
# The functions for parameters and lists run hundreds of times, so they use only the shell's own commands.
set -eu
export LC_ALL=C
tables=$var/tables
friends_pem=/etc/postfix/friends.pem
must_restart=no
command -v postconf >/dev/null || die "Postfix is not installed."

# The transport that the operator's transport_maps give all domains ("*"), or nothing. The tables are read
# without proxymap, since Postfix may be stopped.
operator_transports=$(postconf -hx transport_maps |
	sed 's#proxy:lmdb:[^ ,]*/tables/transport##g; s/proxy://g')
wildcard_transport=$(postmap -q '*' "unionmap:{inline:{x=x},$operator_transports}" 2>/dev/null |
	sed 's/^:$//; s/^:/smtp:/')

# The entries of master.cf before this run.
services=$(postconf -M)

# find_service NAME/TYPE: prints that entry, if there is one.
find_service() {
	printf '%s\n' "$services" | awk -v service="$1" '$1 "/" $2 == service'
}

# The smtpd service that receives mail from the Internet. Its options override main.cf.
mx_service=$(printf '%s\n' "$services" |
	awk '$2 == "inet" && $1 ~ /^(.*:)?(25|smtp)$/ { print $1 "/inet" }')
[ "$(echo "$mx_service" | grep -c .)" = 1 ] || die "/etc/postfix/master.cf must have exactly one service \
	for port 25, such as: smtp inet n - y - - smtpd"
case $(find_service "$mx_service") in *postscreen*) mx_service=smtpd/pass ;; esac
mx_options=$(postconf -P "$mx_service/*" 2>/dev/null)

# --- Parameters ---

# Lines "SCOPE = VALUE", read once, since postconf is slow to start. Changes are put in front.
explicit_params=$(postconf -n 2>/dev/null && postconf -P 2>/dev/null)
default_params=$(postconf 2>/dev/null)

# find_param SCOPE LINES: sets $written to the first value of SCOPE. Fails if there is none.
find_param() {
	case $newline$2 in *"$newline$1 ="*) ;; *) return 1 ;; esac
	written=$(
		set -f
		IFS=$newline
		for line in $2; do
			case $line in "$1 ="*) break ;; esac
		done
		printf '%s' "${line#*=}"
	)
	written=${written# }
}

# mx_scope NAME: prints the scope of the value that applies at port 25.
mx_scope() {
	case $mx_options in
	*"$mx_service/$1 ="*) echo "$mx_service/$1" ;;
	*) echo "$1" ;;
	esac
}

# get_param SCOPE [-x]: prints the value as it is written; with -x, expanded.
get_param() {
	if ! find_param "$1" "$explicit_params"; then
		# This one's default is an expression that is empty at every current compatibility level.
		[ "$1" != relay_domains ] || return 0
		find_param "$1" "$default_params" || return 0
	fi
	if [ -z "${2:-}" ] || [ "$written" = "${written#*\$}" ]; then
		printf '%s\n' "$written"
	elif [ "$1" = "${1#*/}" ]; then
		postconf -hx "$1" 2>/dev/null
	else
		postconf -xP "$1" 2>/dev/null | sed 's/^[^=]*= \{0,1\}//'
	fi
}

# backdate_config: saves time; every Postfix program waits until these files are 2 seconds old.
backdate_config() {
	touch -d '-9 seconds' /etc/postfix/main.cf /etc/postfix/master.cf
}

# set_param SCOPE VALUE [ADDED_ITEM]: sets the value, and journals the old one for undo.
set_param() {
	if find_param "$1" "$explicit_params"; then old="=$written"; else old='unset'; fi
	case $1 in
	*/*)
		new=$(printf '%s' "$2" | tr -s ', ' ,)
		postconf -P "$1=$new"
		;;
	*)
		new=$2
		postconf -e "$1 = $new"
		;;
	esac
	# An smtpd that starts now dies, since the running proxymap does not serve a new table. Postfix then
	# starts no other for a minute, and a reload does not end that pause.
	case ${3:-$2} in *proxy:*) must_restart=yes ;; esac
	backdate_config
	explicit_params="$1 = $new
$explicit_params"
	journal postfix "$1" "$old" "=$new" "=${3:-}"
}

# plan_with_reason SUBJECT FORMAT [ARG...]: is plan_change for a subject and, below it, the reason.
plan_with_reason() {
	subject=$1
	shift
	plan_change "%s
  %s" "$subject" "$(translate "$@")"
}

# ensure_param_at SCOPE VALUE FORMAT [ARG...]: gives a parameter this value. The message is the reason.
ensure_param_at() {
	scope=$1 value=$2
	shift 2
	[ "$(get_param "$scope")" != "$value" ] || return 0
	plan_with_reason "$scope = $value" "$@" || return 0
	set_param "$scope" "$value"
}

# ensure_param NAME VALUE FORMAT [ARG...]: calls ensure_param_at for the value in effect on port 25.
ensure_param() {
	scope=$(mx_scope "$1")
	shift
	ensure_param_at "$scope" "$@"
}

# normalize_list LIST: prints the list with one space between its items.
normalize_list() (
	set -f
	IFS=", $tab$newline" items=''
	for item in $1; do items=$items${item:+ $item}; done
	printf '%s' "${items# }"
)

# list_has LIST ITEM
list_has() {
	case $1 in *"${2%%[, ]*}"*) ;; *) return 1 ;; esac # the usual case, decided without a subshell
	case " $(normalize_list "$1") " in *" $(normalize_list "$2") "*) return 0 ;; esac
	return 1
}

# ensure_list_item_at first|last SCOPE ITEM FORMAT [ARG...]: adds an item to a list that lacks it.
ensure_list_item_at() {
	end=$1 scope=$2 item=$3
	shift 3
	list=$(get_param "$scope")
	! list_has "$list" "$item" || return 0
	plan_with_reason "$scope: $item" "$@" || return 0
	if [ "$end" = first ]; then
		set_param "$scope" "$item${list:+, $list}" "$item"
	else
		set_param "$scope" "${list:+$list, }$item" "$item"
	fi
}

# ensure_list_item first|last NAME ITEM FORMAT [ARG...]: is ensure_list_item_at for port 25.
ensure_list_item() {
	end=$1 scope=$(mx_scope "$2")
	shift 2
	ensure_list_item_at "$end" "$scope" "$@"
}

# --- Services and files ---

# require_free_port PORT SETTING: dies if another service has the port. The error suggests SETTING.
require_free_port() {
	! has_line "$journal_dir/$part" "service$tab$1/inet" || return 0
	[ -z "$(postconf -M "$1/inet" 2>/dev/null && ss -Hlnt "sport = :$1")" ] ||
		die "Port %s is used by another service. Type: meshctl config set %s
			Then run this again." "$1" "$2"
}

# ensure_service NAME/TYPE FIELDS COMMAND FORMAT [ARG...] <options: adds a service to master.cf. FIELDS are
# "private unpriv chroot wakeup maxproc". The options come as NAME=VALUE, one per line.
ensure_service() {
	service=$1 fields=$2 command=$3
	shift 3
	entry=$(find_service "$service")
	present=$(printf '%s\n' "$explicit_params" | sed -n "\#^$service/# { s###; s/ = \{0,1\}/=/; p; }")
	absent=$(grep -vFx -e "$present" -e '' | sed "s#^#$service/#")
	[ -z "$entry" ] || [ -n "$absent" ] || return 0
	plan_with_reason "$(translate "%s in master.cf" "$service")" "$@" || return 0
	if [ -z "$entry" ]; then
		postconf -M "$service=${service%/*} ${service#*/} $fields $command"
		journal service "$service"
	fi
	printf '%s' "$absent" | xargs -r -d '\n' postconf -P
	explicit_params="$(printf '%s\n' "$absent" | sed 's/=/ = /')
$explicit_params"
	backdate_config
}

# chroot_of SERVICE/TYPE: prints the service's chroot field.
chroot_of() {
	find_service "$1" | awk '{ print $5 }'
}

# install_text NAME TEXT FORMAT [ARG...]: writes /etc/postfix/meshd-NAME, which outlives the package.
install_text() {
	file=/etc/postfix/meshd-$1 text=$2
	shift 2
	[ "$text" != "$(cat "$file" 2>/dev/null)" ] || return 0
	plan_with_reason "$file" "$@" || return 0
	[ -e "$file" ] || journal file "$file"
	write_lines "$file" "$text"
}

# install_file PATH FORMAT [ARG...]: is install_text for a file below setup/.
install_file() {
	source=$share/setup/$1
	shift
	install_text "${source##*/}" "$(cat "$source")" "$@"
}

# ensure_package PACKAGE FORMAT [ARG...]: installs a package that the caller has found missing.
ensure_package() {
	package=$1
	shift
	plan_with_reason "apt-get install $package" "$@" || return 0
	apt-get install -y "$package" </dev/null
}

# --- SMTP clients that pin the server's key ---

# pinned_client_options: prints the options that every such client needs. Each overrides a parameter that
# the operator may have set for other mail, such as a smarthost and its password.
pinned_client_options() {
	cat <<END
smtp_tls_security_level=fingerprint
smtp_tls_fingerprint_digest=sha256
smtp_tls_chain_files=$friends_pem
smtp_tls_servername=
smtp_sasl_auth_enable=no
smtp_fallback_relay=
smtp_bind_address=
smtp_bind_address6=
END
}

# --- The running server ---

# restrictions_at STAGE: prints the expanded smtpd_STAGE_restrictions of port 25.
restrictions_at() {
	get_param "$(mx_scope "smtpd_$1_restrictions")" -x
}

# has_only_relay_control: tests whether smtpd_relay_restrictions denies relaying, and does nothing else.
has_only_relay_control() {
	denies_relaying=no
	for item in $(normalize_list "$(get_param "$(mx_scope smtpd_relay_restrictions)")"); do
		case $item in
		*_unauth_destination) denies_relaying=yes ;;
		permit_* | "\$meshd_route_check") ;;
		*) return 1 ;;
		esac
	done
	[ $denies_relaying = yes ]
}

# can_reach_reject_rule: tests whether a stranger's attempt to relay can end at reject_unauth_destination.
can_reach_reject_rule() {
	rules=$(for stage in client helo sender relay; do restrictions_at $stage; done)
	if [ "$(get_param "$(mx_scope smtpd_relay_before_recipient_restrictions)" -x)" != yes ] ||
		! has_only_relay_control; then
		rules="$rules $(restrictions_at recipient)"
	fi
	list_has "$rules" reject_unauth_destination
}

# ensure_deferring_code PARAMETER CODE
ensure_deferring_code() {
	ensure_param_at "$mx_service/$1" "$2" "Mail for other domains is deferred, not bounced."
}

# defer_foreign_domains: answers 4xx for domains that are not ours. A sender that follows an old MX, or the
# pool's fallback addresses, then retries and finds the right server.
#
# One parameter serves two rules: defer_unauth_destination replies with relay_domains_reject_code less 100.
# With 454 there, it logs a configuration error and says "450 Service unavailable".
defer_foreign_domains() {
	if can_reach_reject_rule; then
		ensure_deferring_code relay_domains_reject_code 454
	elif [ "$(get_param "$mx_service/relay_domains_reject_code")" = 454 ]; then # from an earlier run
		ensure_deferring_code relay_domains_reject_code 554
	fi
	! list_has "$(restrictions_at relay) $(restrictions_at recipient)" reject ||
		ensure_deferring_code reject_code 454
}

# reload_postfix: makes a running Postfix use what was changed.
reload_postfix() {
	if [ "$check" = yes ] || [ "$missing" = no ] || ! postfix status 2>/dev/null; then return 0; fi
	if [ $must_restart = yes ]; then restart postfix; else postfix reload 2>/dev/null; fi
	must_restart=no
}
