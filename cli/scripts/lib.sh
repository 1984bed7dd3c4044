# SPDX-License-Identifier: GPL-3.0-or-later
#
# Stands at the head of what `meshctl setup PART` prints, and doctor.sh and undo.sh read it. They all get these values:
#	net etc var share	the net's name; /etc/meshd/NET; /var/lib/meshd/NET; where these files are
#	tinc			/etc/tinc/NET, whether it is there or not
#	name key mta	this server's name, its KEY (empty: who asks may not read it), and the word in meshd.conf, such as postfix
#	vpn_address port	where friends' meshd finds this one
#	ingress_port			port of the mail server for friends' mail; 0: it is 25
#	host			its name in the pool zone is HOST.POOL
#	public4 public6		where the Internet finds this server; empty: nowhere
#	pools domains		names with blanks between: pool zones; domains whose mailboxes are here
#	relay publish outbound_limit	yes or no; yes or no; a number of recipients a day

# --- Messages ---
#
# A message is an English printf format and its arguments. dev/translations extracts it from the calls of
# every function whose comment begins with its name and ends its synopsis as that of translate does.
# The format is one double-quoted word without variables. Tabs in it are dropped, so it can be continued on
# an indented line, after a backslash. Without the backslash the line break is part of the message.

# translate FORMAT [ARG...]: prints the message in the language of MESHD_LANGUAGE or LANG. It stays English
# if gettext or the catalogue is missing, as after the package was removed.
translate() (
	format=$(printf '%s' "$1" | tr -d '\t')
	shift
	language=${MESHD_LANGUAGE:-${LANG:-C}}
	case $language in
	en* | C | C.* | POSIX) ;;
	*)
		# cli/i18n.c explains the slash.
		translated=$(env LC_ALL=/C.UTF-8 LANGUAGE="$language" TEXTDOMAINDIR="${MESHD_LOCALEDIR:-}" \
			gettext --domain=meshd -- "$format" 2>/dev/null) && format=$translated
		;;
	esac
	# shellcheck disable=SC2059 # the format is a literal of ours, or its translation
	printf -- "$format\n" "$@"
)

# info FORMAT [ARG...]: prints the message without control characters; an argument may come from a peer.
info() {
	translate "$@" | tr -d '\000-\010\013-\037\177'
}

# as_meshd PROGRAM...: with the rights of user meshd. Without root's terminal, else it could type there. What user meshd may
# write is read in this way, too.
as_meshd() {
	setsid -w setpriv --reuid "$(stat -c %u "$var" 2>/dev/null || id -u nobody)" --regid "$(stat -c %g "$var" 2>/dev/null || id -g nobody)" \
		--clear-groups --no-new-privs "$@"
}

# The TLS keys of friends who let this server's mail out. meshd says them, so nothing else comes through.
exits() {
	[ -n "$pools" ] || die "Your community's zone leads to friends who let mail out. Write its name into %s/meshd.conf: pool mx.libre.example" "$etc"
	[ -n "$domains" ] || die "First say which domains are yours. Type: meshctl claim DOMAIN"
	meshctl --net "$net" outbound-pins | grep -x '[0-9a-f]\{64\}' || die \
		"No friend lets your mail out yet. Ask one to write into meshd.conf: outbound_limit 200"
}

# --- what setup changes ------------------------------------------------------------------------------------------
#
# Each file of setup/ names its part (home, relay, ...), and ends with `finish`. With the word --check it changes nothing:
#	meshctl setup relay | sh -s -- --check

check=no missing=no refuses=no
umask 022 # programs of other users read what setup writes
[ "${1:-}" != --check ] || check=yes
notes=$(dirname "${etc:-/etc/meshd/x}")/undo # root's own notes, which undo.sh goes by: a file for each part
tab=$(printf '\t')

# plan_change FORMAT [ARG...]: says what isn't so yet, and whether to change it.
plan_change() {
	case $missing$check in
	nono) info "This changes:" ;;
	noyes) info "This is missing, and setup can write it for you:" ;;
	esac
	missing=yes
	info "$@"
	[ $check = no ]
}

# die FORMAT [ARG...]: something has to be done by hand first.
die() {
	info "$@" >&2
	exit 1
}
[ $check = yes ] || [ "$(id -u)" = 0 ] || die "Type it as root. With sudo, setup is: sudo meshctl setup ... | sudo sh"

# journal WORD FIELD...: a line for undo.sh. No field is empty.
journal() {
	mkdir -p "$notes"
	line=$1
	shift
	for field; do line="$line$tab$field"; done
	printf '%s\n' "$line" >>"$notes/$part"
}

# is_managed_vpn DIRECTORY: succeeds if `meshctl init` created the tinc network in this directory.
is_managed_vpn() {
	grep -qs '^# Made by meshctl init\.' "$1/tinc.conf"
}

# The line of tinc's host-up that makes meshd try its friends at once.
tinc_hook="systemctl try-reload-or-restart --no-block meshd@${net:-} # a friend is back"

# has_line FILE LINE
has_line() {
	grep -qsFx -e "$2" "$1"
}

# add_line FILE LINE: at its end.
add_line() {
	journal line "$1" "$2"
	[ -z "$(tail -c 1 "$1" 2>/dev/null)" ] || echo >>"$1" # its last line had no end
	printf '%s\n' "$2" >>"$1"
}

# change_line FILE OLD NEW
change_line() {
	journal change "$1" "$2" "$3"
	swap_line "$1" "$2" "$3"
}

# swap_line FILE OLD [NEW]: the file stays the same one, with its owner and rights.
swap_line() {
	swapped=$(OLD=$2 NEW=${3:-} awk '
		!done && $0 == ENVIRON["OLD"] { done = 1; if (ENVIRON["NEW"] == "") next; $0 = ENVIRON["NEW"] }
		{ print }' "$1"; echo .)
	printf '%s' "${swapped%.}" >"$1"
}

# require_public_address: exits unless meshd.conf has a public IPv4 address.
require_public_address() {
	[ -n "$public4" ] || die "This needs a public IPv4 address. \
		Write it into %s/meshd.conf: public_address 203.0.113.21" "$etc"
}

# enable_role SETTING VALUE: sets "relay" or "publish" to yes in meshd.conf, unless VALUE is yes already.
enable_role() {
	require_public_address
	[ "$2" != yes ] || return 0
	plan_change "%s yes in %s/meshd.conf" "$1" "$etc" || return 0
	old_line=$(grep "^$1[[:blank:]]" "$etc/meshd.conf" | head -n 1)
	if [ -n "$old_line" ]; then
		change_line "$etc/meshd.conf" "$old_line" "$1 yes"
	else
		add_line "$etc/meshd.conf" "$1 yes"
	fi
	# Without systemd, meshd notices the change within seconds.
	systemctl try-reload-or-restart "meshd@$net" 2>/dev/null || :
}

# restart PROGRAM: now, and after undo.
restart() {
	journal restart "$1"
	service "$1" restart </dev/null >/dev/null 2>&1 || info "Restart %s yourself, please." "$1"
}

# is_refused DOMAIN ANSWER: the mail server doesn't take this mail from a friend. No setting that is known here mends that.
is_refused() {
	[ $missing$check != yesyes ] || return 0 # what is missing may be why
	refuses=yes
	info "Friends can't bring mail for %s. Your mail server says: %s" "$1" "${2#* }"
}

# The end: meshd looks at what has changed, and says what comes next. With --check: 1 something is missing, 3 mail is refused.
finish() {
	if [ $missing$refuses = nono ]; then
		info "Nothing is missing."
	elif [ $missing$check = noyes ]; then
		exit 3
	elif [ $check = yes ]; then
		exit 1
	else
		meshctl --net "$net" check </dev/null 2>/dev/null || :
	fi
}

# ensure_tables_directory GROUP: only the mail server's group can read what meshd writes into $tables, since friends' recipients are listed there.
# All is done as user meshd, to whom the place belongs. "/." is a directory, whatever meshd puts there.
ensure_tables_directory() {
	[ "$(stat -c %G:%a "$tables" 2>/dev/null)" != "$1:2750" ] && plan_change "Tables in %s, for %s alone." "$tables" "$mta" || return 0
	as_meshd sh -euc 'mkdir -p "$3/tables"; touch "$3/tables/rows"; "$@" <"$3/tables/rows"' - \
		"$share/$mta" tables "$var" "$etc" "$vpn_address" 0 >/dev/null
	setsid -w setpriv --reuid "$(stat -c %u "$var")" --regid "$1" --clear-groups --no-new-privs \
		flock "$var/tables/lock" sh -euc 'chgrp -R "$2" "$1/."; chmod 2750 "$1/."' - "$tables" "$1"
}

# --- what homes share --------------------------------------------------------------------------------------------

# From where friends come, a line each: the networks of the VPN, and the gateway. A router or a container host may pass the VPN on
# with its own address.
vpn_networks() {
	device=$(ip -o address show to "$vpn_address" | awk '{ print $2; exit }')
	[ -n "$device" ] || die "This machine doesn't have the address %s now. Start the VPN, then type this again." "$vpn_address"
	{ ip -4 route show dev "$device"; ip -6 route show dev "$device"; } | awk '$1 ~ /\// && $1 !~ /^fe80:/ { print $1 }'
	ip -4 route show default | awk '$2 == "via" { print $3; exit }'
}

# friends_key FILE [GROUP]: the TLS key by which friends know this server. Nobody renews it, and it stays after undo.
friends_key() {
	[ ! -e "$1" ] || return 0
	plan_change "%s: a TLS key for friends. By it they know this server, and give your mail to no other." "$1" || return 0
	(umask 077 && openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes -days 36500 -subj /CN=friends \
		-keyout "$1.key" -out "$1.crt" </dev/null 2>/dev/null && cat "$1.key" "$1.crt" >"$1.new" && rm "$1.key" "$1.crt")
	[ -z "${2:-}" ] || { chgrp "$2" "$1.new" && chmod 640 "$1.new"; }
	mv "$1.new" "$1"
}

# try_home FILE PORT: asks as a friend does who brings mail for this server's domains. FILE: as for friends_key.
try_home() {
	key=$(openssl x509 -in "$1" -noout -pubkey 2>/dev/null | openssl pkey -pubin -outform DER 2>/dev/null | sha256sum | cut -c 1-64)
	for domain in $domains; do
		answer=$(echo "$vpn_address $2 $key $domain" | as_meshd meshd --net "$net" --job home-probe 2>&1) || :
		[ "$answer" != ok ] || continue
		is_refused "$domain" "$answer"
	done
}
