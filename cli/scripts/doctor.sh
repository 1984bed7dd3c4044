# SPDX-License-Identifier: GPL-3.0-or-later
#
# meshctl doctor: looks for what is wrong on this machine. A check and its cure each; what stands first is to be cured first,
# since the rest may follow from it. It changes nothing. Whether mail arrives is said by `meshctl status`.
set -u
. "$share/lib.sh"
export LC_ALL=C
faults=0

# fault REMEDY FORMAT [ARG...]: reports a problem. REMEDY is a command, or a text from translate.
fault() {
	faults=$((faults + 1))
	(shift && info "$@")
	info "  To do: %s" "$1"
}

# advise REMEDY FORMAT [ARG...]: reports something that works and could be better.
advise() {
	(shift && info "$@")
	info "  Advice: %s" "$1"
}

# last_words UNIT [OPTION...]: why it may have ended; nothing, if nobody knows.
last_words() {
	unit=$1
	shift
	journalctl -q -n 9 -o cat -u "$unit" "$@" 2>/dev/null | grep -v ': Consumed ' | tail -n 1
}

# --- the VPN ----------------------------------------------------------------------------------------------------

device=$(ip -o address show to "$vpn_address" | awk '{ print $2; exit }')
if [ -z "$device" ] && [ -e "/etc/tinc/$net" ]; then
	fault "systemctl restart tinc@$net" \
		"The VPN is down: this machine doesn't have the address %s." "$vpn_address"
elif [ -z "$device" ]; then
	fault "$(translate "start the VPN, or write its right address into %s/meshd.conf: vpn_address" "$etc")" \
		"This machine doesn't have the address %s." "$vpn_address"
fi

# --- the disk ---------------------------------------------------------------------------------------------------

for directory in /var/spool /var/lib; do
	free=$(df -Pm "$directory" | awk 'NR == 2 { print $4 }')
	large="du -axh $(df -P "$directory" | awk 'NR == 2 { print $6 }') | sort -h | tail"
	[ "$free" -ge 200 ] || fault "$(translate "delete what you don't need. To see what is large, type: %s" "$large")" \
		"The disk with %s is full. It has %s MB left." "$directory" "$free"
done

# --- root's files -----------------------------------------------------------------------------------------------

open=$(find "$etc" \( ! -user root -o -perm /022 \) ! -type l -print -quit)
[ -z "$open" ] || fault "chown root $open; chmod go-w $open" \
	"Not only root can change %s." "$open"
[ -z "$(find "$etc/key" -perm /007)" ] || fault "chmod o= $etc/key" \
	"Everybody on this machine can read its secret key."

# --- meshd ------------------------------------------------------------------------------------------------------

if ! meshctl --net "$net" metrics >/dev/null 2>&1; then
	last=$(last_words "meshd@$net")
	fault "systemctl enable --now meshd@$net" \
		"meshd doesn't run.%s" "${last:+ $(translate "Its last words: %s" "$last")}"
fi
other=$(as_meshd find "$var" ! -user meshd -print -quit 2>/dev/null)
[ -z "$other" ] || fault "chown -hR meshd $var" \
	"meshd can't change %s." "$other"
other=$(ss -Hlntp "sport = :$port" | sed -n 's/.*users:(("\([^"]*\)",pid=\([0-9]*\).*/\1 \2/p' | grep -v '^meshd ' | head -n 1)
[ -z "$other" ] || fault "$(translate "stop that program. For now, type: kill %s" "${other##* }")" \
	"Another program has port %s, which meshd needs: %s" "$port" "${other% *}"

# --- the mail server --------------------------------------------------------------------------------------------

case $mta in exim) service=exim4 ;; *) service=$mta ;; esac
cure="systemctl restart $service"
[ "$mta" != other ] || cure=$(translate "let it take mail at %s, port 25. Is it Postfix? Write into %s/meshd.conf: mta postfix" "$vpn_address" "$etc")
own=$(as_meshd meshd --net "$net" --job mta-probe </dev/null 2>&1)
case $relay$domains:$own in
no:*) ;; # this server needs none
*"up
banner"* | *"up
port"*) ;;
*)
	why=$(printf '%s\n' "$own" | sed -n 's/^down //p; s/^driver-failed //; $p' | head -n 1)
	listens=$(ss -Hlnt 'sport = :25' | awk '{ print $4 }')
	if [ "$mta" != other ] && [ -n "$listens" ] && ! printf '%s\n' "$listens" | grep -qv '^127\.\|^\[::1\]'; then
		[ -z "$domains" ] && part=relay || part=home
		fault "meshctl setup $part | sh" \
			"Your mail server takes mail from this machine only: %s" "$why"
	elif [ -n "$device" ]; then
		last=$(last_words "$service*" -p err)
		fault "$cure" \
			"Your mail server doesn't answer: %s.%s" "$why" "${last:+ $(translate "Its last error: %s" "$last")}"
	fi
	;;
esac

# --- the name server --------------------------------------------------------------------------------------------

name_server=
for place in nsd:/etc/nsd/nsd.conf.d knot:/etc/knot named:/etc/bind pdns:/etc/powerdns/pdns.d; do
	[ "$publish" = no ] || [ ! -e "${place#*:}/meshd.conf" ] || name_server=${place%%:*}
done
for pool in ${name_server:+$pools}; do
	[ "$(echo "$pool" | as_meshd meshd --net "$net" --job soa-serial)" = 0 ] || continue
	last=$(last_words $name_server -p err)
	fault "systemctl restart $name_server" \
		"Your name server doesn't answer for %s.%s" "$pool" "${last:+ $(translate "Its last error: %s" "$last")}"
	publish=no # until then nothing else can be said of it
	break
done

# --- what setup changes -----------------------------------------------------------------------------------------

parts=$([ "$relay" = no ] || echo relay)
[ -z "$domains" ] || parts="$parts home"
[ "$publish" = no ] || parts="$parts dns"
[ "$mta" != other ] || parts=$(echo "$parts" | grep -o dns || :)
[ -n "$device" ] || parts= # without the VPN nothing can be said of them
for part in $parts; do
	missing=$(LC_ALL=${MESHD_LANGUAGE:-C} meshctl --net "$net" setup "$part" | sh -s -- --check 2>&1)
	case $? in
	0) continue ;;
	3)
		log=$(postconf -h maillog_file 2>/dev/null)
		last=$({ tail -n 200 "${log:-/dev/null}"; journalctl -q -n 200 -o cat -u "$service*"; } 2>/dev/null | sed -n 's/.*warning: //p' | tail -n 1)
		fault "$(translate "does a service not run? Start it. Does a rule refuse your friends? Let the addresses of your VPN pass")" \
			"%s%s" "$missing" "${last:+
$(translate "The last warning in its log: %s" "$last")}"
		continue
		;;
	esac
	missing=$(printf '%s\n' "$missing" | head -n 3) # the title, the first setting, and what it is for
	fault "meshctl setup $part | sh" \
		"%s" "$missing"
done

# --- the firewall -----------------------------------------------------------------------------------------------

# Its rules can't be judged by reading them. But where it shuts out what no rule allows, and none names a port, that port is
# probably shut.
rules=$({ nft list ruleset; iptables-legacy-save; } 2>/dev/null)

# FAMILY TABLE CHAIN of the first one that does. Others, such as fail2ban's, let in what they don't know.
shuts=$(printf '%s\n' "$rules" | awk '/^table/ { table = $2 " " $3 } /^\tchain/ { chain = $2; inside = 0 } /hook input/ { inside = 1 }
	/^:INPUT DROP|^-A INPUT -j (DROP|REJECT)/ { print "ip filter INPUT"; exit }
	inside && /policy drop|^[ \t]*(counter packets [0-9]* bytes [0-9]* )?(drop|reject.*)$/ { print table, chain; exit }')

# opens PROTOCOL PORT DEVICE
opens() {
	printf '%s\n' "$rules" | grep 'accept\|ACCEPT' | grep -q "$1 dport \([^a-z]*[^0-9]\)\{0,1\}$2\([^0-9].*\)\{0,1\}accept\|-p $1 .*--dports* \([0-9,:]*,\)\{0,1\}$2[ ,].*ACCEPT\|iifname \"$3\" [^a-z]*\(counter [a-z0-9 ]*\)\{0,1\}accept\|-i $3 -j ACCEPT"
}

# port PROTOCOL PORT DEVICE
port() {
	if opens "$@"; then return; fi
	if ufw status 2>/dev/null | grep -q '^Status: active'; then
		cure="ufw allow $2/$1"
	elif firewall-cmd --state >/dev/null 2>&1; then
		cure="firewall-cmd --permanent --add-port=$2/$1; firewall-cmd --reload"
	else
		case $shuts in
		ip*" filter INPUT") cure="iptables -I INPUT -p $1 --dport $2 -j ACCEPT; ip6tables -I INPUT -p $1 --dport $2 -j ACCEPT" ;;
		*) cure="nft insert rule $shuts $1 dport $2 accept" ;;
		esac
		fault "$cure" \
			"The firewall probably shuts %s port %s. Write the same rule into the file of your firewall, too. Else it ends with the next start." "$1" "$2"
		return
	fi
	fault "$cure" \
		"The firewall probably shuts %s port %s." "$1" "$2"
}

if [ -n "$shuts" ]; then
	[ "$relay" = no ] || port tcp 25 -
	[ "$publish" = no ] || { port udp 53 - && port tcp 53 -; }
	port tcp "$port" "${device:--}"
	[ -z "$domains" ] || [ "$ingress_port" = 0 ] || port tcp "$ingress_port" "${device:--}"
fi

reasons=$faults # why others may not reach this machine

# --- tinc -------------------------------------------------------------------------------------------------------

# value NAME FILE: of tinc's settings, a line each.
value() {
	sed -n "s/^[[:blank:]]*$1[[:blank:]=]*\([^[:blank:]]*\).*/\1/Ip" "$2" 2>/dev/null
}

own=$(value Name "$tinc/tinc.conf")
friend=$(value ConnectTo "$tinc/tinc.conf")
address=$(value Address "$tinc/hosts/$own" | head -n 1)
port=$(value Port "$tinc/hosts/$own")
[ -z "$own" ] || [ -z "$public4" ] || [ -z "$shuts" ] || { port tcp "${port:-655}" - && port udp "${port:-655}" -; }
case $address:$friend in
:*[!A-Za-z0-9_]* | *:) ;; # it knows several, or it is one whom others find
:*)
	other=$(grep -lis '^[[:blank:]]*Address' "$tinc/hosts/"* | sed 's#.*/##' | grep -vx "$friend\|$own" | head -n 1)
	if [ -n "$other" ]; then
		cure="echo 'ConnectTo = $other' >>$tinc/tinc.conf; systemctl restart tinc@$net"
	elif grep -qs '^# Made by meshctl' "$tinc/tinc.conf"; then
		cure=$(translate "exchange keys with a second friend who has a public address. Type: meshctl friend")
	else
		cure=$(translate "choose a second friend who has a public address. Give him your file %s/hosts/%s, and put his file into the same directory. NAME is the name of that file. Type: echo 'ConnectTo = NAME' >>%s/tinc.conf; systemctl restart tinc@%s" "$tinc" "$own" "$tinc" "$net")
	fi
	known=$(sed -n "s/ .* $(echo "$friend" | tr _ :) .*//p" "$etc/friends") # tinc.sh calls him by his address
	friend=${known:-$friend}
	advise "$cure" \
		"Your VPN works, but it finds your friends only with the help of %s. If that server is down when yours starts, nobody finds you." "$friend"
	;;
"$public4":* | *[!0-9.]*:*) ;;
*)
	[ -z "$public4" ] || [ -n "$(ip -o address show to "$address")" ] || fault "$(translate "write it into %s/hosts/%s, and ask your friends to do the same: Address = %s" "$tinc" "$own" "$public4")" \
		"tinc tells your friends that this server is at %s. It is at %s." "$address" "$public4"
	;;
esac

# --- public DNS, and the clock ----------------------------------------------------------------------------------

for pool in $pools; do
	if ! above=$(echo "$pool" | as_meshd meshd --net "$net" --job delegation 2>&1); then
		reasons=1
		fault "$(translate "write a resolver there that answers, such as your provider's. In /etc/resolv.conf it is: nameserver ADDRESS")" \
			"This machine can't ask DNS: %s." "$above"
		break
	fi
	case $above in
	*" failed "*) fault "$(translate "ask the person who has %s" "${pool#*.}")" \
		"The name servers of %s don't answer: %s" "${pool#*.}" "${above#* failed }" ;;
	esac
done
# What other records say of the MX. It names friends' servers now.
for domain in $domains; do
	hosts=$(echo "$domain" | as_meshd meshd --net "$net" --job mx-lookup 2>/dev/null | sed -n 's/.* mx [0-9]* //p')
	others=$hosts
	for pool in $pools; do others=$(printf '%s\n' "$others" | grep -v "[.]$pool\$"); done
	[ "$hosts" != "$others" ] || continue
	spf=$(echo "$domain" | as_meshd meshd --net "$net" --job txt-lookup 2>/dev/null | grep -i '^v=spf1')
	case "$relay$public4 $spf " in
	yes* | "no "* | *" ip4:$public4 "*) ;;
	*" mx "* | *" +mx "*)
		fault "$(translate "add to it: ip4:%s" "$public4")" \
			"The SPF record of %s says \"mx\". Without the old MX these are your friends' servers, and others refuse your own letters." "$domain"
		;;
	esac
	policy=$(as_meshd curl -fsS --max-time 10 "https://mta-sts.$domain/.well-known/mta-sts.txt" 2>/dev/null | tr -d '\r')
	case $policy in *mode:*enforce*) ;; *) continue ;; esac
	# The pool's names have no certificate. So a friend's server has to stand in the MX by its own name, too.
	friends=$(as_meshd getent ahostsv4 $(printf '%s\n' "$hosts" | grep -vxF "$others") | cut -d ' ' -f 1 | grep -vxF "$public4")
	for pattern in $(printf '%s\n' "$policy" | sed -n 's/^mx: *//p'); do
		for host in $others; do
			case $host in $pattern) ;; *) continue ;; esac
			! as_meshd getent ahostsv4 "$host" | cut -d ' ' -f 1 | grep -qxF "$friends" || continue 3
		done
	done
	fault "$(translate "name your friends' mail servers by their own names, such as mail.ana.example, in the policy and in the MX, before the MX that you have")" \
		"The MTA-STS policy of %s says \"enforce\", and names no friend's server of your MX. Without the old MX large providers can't write to you." "$domain"
done
case $(timedatectl show -p CanNTP -p NTPSynchronized --value 2>/dev/null | paste -sd:) in
yes:no) cure="timedatectl set-ntp true" ;;
no:no) cure="apt install systemd-timesyncd" ;;
*) cure= ;;
esac
[ -z "$cure" ] || fault "$cure" \
	"Nobody sets this machine's clock. It says: %s" "$(date)"

# Who was sent here by `meshctl status` isn't sent back there. 6: from friends to this server.
status=$(LC_ALL=${MESHD_LANGUAGE:-C} meshctl --net "$net" --json status 2>/dev/null)
words=$(printf '%s' "$status" | sed 's/","cure":"meshctl doctor".*//; s/.*"text":"//; s/\\\(.\)/\1/g')
[ "$ingress_port" != 0 ] || ingress_port=25
if [ $reasons = 0 ]; then
	case $status in
	*'"broken":6,'*)
		fault "$(translate "let the addresses of your VPN reach port %s. A firewall or a rule of your mail server shuts them out" "$ingress_port")" \
			"This machine is in order, but friends can't bring mail. %s" "$words"
		;;
	*'"outside":true'*)
		fault "$(translate "is this your public address? Then let port 25 through at your router, and ask your provider whether he shuts it. Who publishes needs port 53, too")" \
			"This machine is in order, but the Internet doesn't reach it at %s." "$public4"
		;;
	*'"cure":"meshctl doctor"'*)
		info "The doctor finds no reason for this: %s Have you just cured it? Then type: meshctl check" "$words"
		exit 1
		;;
	esac
fi
[ $faults = 0 ] && info "Nothing is wrong on this machine. To see whether mail arrives, type: meshctl status"
