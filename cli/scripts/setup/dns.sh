# SPDX-License-Identifier: GPL-3.0-or-later
#
# This machine's name server copies the pool zone from meshd, which gives it on 127.0.0.1, port 42. It goes on serving its copy
# when meshd stops. At the end stands what the zone above needs.
part=dns
set -eu

# --- what is needed first ---------------------------------------------------------------------------------------

[ -n "$pools" ] || die "Choose a name for your community's zone, such as mx.libre.example. Write into %s/meshd.conf: pool mx.libre.example" "$etc"
enable_role publish yes # not yet: this only looks for a public address

# --- which name server ------------------------------------------------------------------------------------------

# The one that answers at port 53, or one that runs, or one that is installed.
find_server() {
	listening=$(ss -Hlunp 'sport = :53')
	for server in nsd:nsd knotd:knot named:named pdns_server:pdns; do
		case $listening in *"\"${server%:*}"*) return ;; esac # nsd calls itself "nsd: main"
	done
	for server in nsd:nsd knotd:knot named:named pdns_server:pdns; do
		! systemctl is-active --quiet "${server#*:}" 2>/dev/null || return 0
	done
	for server in nsd:nsd knotd:knot named:named pdns_server:pdns; do
		! command -v "${server%:*}" >/dev/null || return 0
	done
	server=
}
find_server
[ -n "$server" ] || die "This machine has no name server. Type: apt install nsd. Then type this again."

# --- its lines --------------------------------------------------------------------------------------------------

is_new=no

# ensure_config_file FILE CHECK... <text: the file has this text, and the server's own CHECK finds it good.
ensure_config_file() {
	file=$1 text=$(cat) before=$(cat "$1" 2>/dev/null || :)
	shift
	[ "$text" != "$before" ] || return 0
	plan_change "%s:
%s" "$file" "$text" || return 0
	[ -n "$before" ] || journal file "$file"
	printf '%s\n' "$text" >"$file"
	is_new=yes
	problem=$("$@" 2>&1) && return
	if [ -n "$before" ]; then printf '%s\n' "$before" >"$file"; else rm "$file"; fi
	die "Nothing was changed. %s would refuse it: %s" "${server#*:}" "$problem"
}

# include FILE LINE
include() {
	if ! has_line "$1" "$2" && plan_change "%s: %s" "$1" "$2"; then add_line "$1" "$2" && is_new=yes; fi
}

each_pool() {
	for pool in $pools; do printf "$@" | sed "s/POOL/$pool/g"; done
}

case $server in
nsd:*)
	ensure_config_file /etc/nsd/nsd.conf.d/meshd.conf nsd-checkconf /etc/nsd/nsd.conf <<END
server:
	zonefiles-write: 5
$(each_pool '%s\n' "zone:
	name: POOL
	zonefile: /var/lib/nsd/POOL.zone
	request-xfr: AXFR 127.0.0.1@42 NOKEY
	allow-notify: 127.0.0.1 NOKEY
	allow-notify: $public4 NOKEY")
END
	grep -qs '^include:.*/etc/nsd/nsd.conf.d/' /etc/nsd/nsd.conf || include /etc/nsd/nsd.conf 'include: "/etc/nsd/nsd.conf.d/*.conf"'
	;;
knotd:*)
	listen=
	grep -qs '^[[:blank:]]*listen:' /etc/knot/knot.conf || listen='server:
    listen: [0.0.0.0@53, "::@53"]'
	ensure_config_file /etc/knot/meshd.conf knotc -c /etc/knot/meshd.conf conf-check <<END
$listen
remote:
  - id: meshd
    address: 127.0.0.1@42
acl:
  - id: meshd
    address: [127.0.0.1, $public4]
    action: notify
zone:
$(each_pool '%s\n' "  - domain: POOL
    master: meshd
    acl: meshd")
END
	include /etc/knot/knot.conf 'include: "/etc/knot/meshd.conf"'
	;;
named:*)
	ensure_config_file /etc/bind/meshd.conf named-checkconf /etc/bind/meshd.conf <<END
$(each_pool '%s\n' "zone \"POOL\" {
	type secondary;
	primaries port 42 { 127.0.0.1; };
	allow-notify { 127.0.0.1; $public4; };
	file \"/var/cache/bind/POOL.zone\";
};")
END
	include /etc/bind/named.conf.local 'include "/etc/bind/meshd.conf";'
	;;
pdns_server:*)
	settings=$(cat /etc/powerdns/pdns.conf /etc/powerdns/pdns.d/*.conf 2>/dev/null)
	case $(printf '%s\n' "$settings" | sed -n 's/^launch+*=//p' | tr -d '\n ') in
	'') die "PowerDNS has no backend yet, so it can't keep a zone. Type: apt install pdns-backend-bind. Then type this again." ;;
	bind) # as its package installs it: pdnsutil adds no zone
		ensure_config_file /etc/powerdns/meshd.zones true <<END
$(each_pool '%s\n' "zone \"POOL\" {
	type slave;
	masters { 127.0.0.1:42; };
	file \"/var/lib/powerdns/POOL.zone\";
};")
END
		include "$(printf '%s\n' "$settings" | sed -n 's/^bind-config=//p' | tail -n 1)" 'include "/etc/powerdns/meshd.zones";'
		;;
	*)
		for pool in $pools; do
			! pdnsutil list-all-zones 2>/dev/null | grep -qFx "$pool" || continue
			plan_change "pdnsutil create-secondary-zone %s 127.0.0.1:42" "$pool" || continue
			problem=$(pdnsutil create-secondary-zone "$pool" 127.0.0.1:42 2>&1) ||
				die "PowerDNS refuses the zone %s: %s" "$pool" "$problem"
			journal powerdns "$pool"
			is_new=yes
		done
		;;
	esac
	ensure_config_file /etc/powerdns/pdns.d/meshd.conf true <<END
secondary=yes
END
	;;
esac
enable_role publish "$publish"
[ $is_new = no ] || restart "${server#*:}"
server=${server#*:}
[ $check = no ] || finish

# --- does it answer? --------------------------------------------------------------------------------------------

# After its start meshd waits a minute for news of friends, so that the zone is whole.
serial_of() {
	echo "$1" | as_meshd meshd --net "$net" --job soa-serial
}
for pool in $pools; do
	tries=80
	[ $check = no ] || tries=1
	until [ "$(serial_of "$pool")" != 0 ] || [ $((tries -= 1)) = 0 ]; do sleep 1; done
	[ $tries != 0 ] || die "%s doesn't answer for %s yet. To see why, type: meshctl doctor" "$server" "$pool"
	info "%s answers for %s." "$server" "$pool"
done

# --- the zone above ---------------------------------------------------------------------------------------------

# What stands there, and what is wrong with it. Lines come in as `meshd --job delegation` says them:
#	POOL server NAME ADDRESS SERIAL KEY, POOL no-answer NAME ADDRESS REASON, POOL shared-parent ADDRESS
judge() {
	case $server in # probably it is this one
	nsd) transfer="provide-xfr: $public4 NOKEY" ;;
	knot) transfer="acl, with address: $public4 and action: transfer" ;;
	named) transfer="allow-transfer { $public4; };" ;;
	*) transfer="allow-axfr-ips=127.0.0.0/8,::1,$public4" ;;
	esac
	while read -r pool word server address rest; do
		above=${pool#*.}
		if [ "$word" = shared-parent ]; then
			info "  The name server %s has %s, too. So nobody sees what %s says about %s." "$server" "$above" "$above" "$pool"
			info "  Let this machine copy %s from it. In the settings of %s there: %s" "$above" "$above" "$transfer"
			continue
		fi
		printf '  %s. NS %s.   %s   ' "$pool" "$server" "$address"
		case $word:$server:$address:$rest in
		server:"$host.$pool":"$public4":*" $key"*) info "good: this server" ;;
		*:*-????????."$pool":"$public4":*) info "wrong: this is the address of this server, not of that one" ;;
		server:*:"$public4":*" $key"*) info "good: this server" ;;
		*:*."$above.$above":*) info "wrong: the name had no dot at its end. Write: %s." "${server%."$above"}" ;;
		*:name."$pool":* | *:host."$pool":* | *:server."$pool":*) info "wrong: this is no server's name. Delete this line" ;;
		*:"$host.$pool":"$public4":*) info "this server. It doesn't answer there: %s" "${rest:--}" ;;
		*:"$host.$pool":*) info "wrong: its address is missing or old. Write: %s.%s. A %s" "$host" "$pool" "$public4" ;;
		no-answer:*:-:*) info "wrong: its address is missing. Add it, or delete this line" ;;
		no-answer:*) info "it doesn't answer: %s. Mend it, or delete this line" "$rest" ;;
		*" -"*) info "wrong: it doesn't have this zone from meshd. There type: meshctl setup dns | sh" ;;
		*) info "good" ;;
		esac
	done
}

for pool in $pools; do
	above=$(echo "$pool" | as_meshd meshd --net "$net" --job delegation)
	case $above in
	*" failed "*)
		info "What %s says about %s can't be found out: %s" "${pool#*.}" "$pool" "${above#* failed }"
		;;
	*" not-delegated") ;;
	*)
		info "%s says about %s:" "${pool#*.}" "$pool"
		printf '%s\n' "$above" | judge
		;;
	esac
	case $above in
	*" $host.$pool "* | *" server "*" $public4 "*" $key"*) continue ;;
	esac
	info "Ask the person who manages %s to add these lines there:" "${pool#*.}"
	printf '  %s. NS %s.%s.\n  %s.%s. A %s\n' "$pool" "$host" "$pool" "$host" "$pool" "$public4"
done
