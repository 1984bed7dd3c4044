# SPDX-License-Identifier: GPL-3.0-or-later
#
# Friends who come back to the VPN are found at once. meshd works without this, too: then it takes up to a minute.
part=tinc
set -eu

[ -e "$tinc/tinc.conf" ] || die "There is no tinc net %s here, so nothing is to be set up." "$net"

# tinc waits longer after each try, by default up to 15 minutes.
if ! grep -qi '^[[:blank:]]*MaxTimeout' "$tinc/tinc.conf" && plan_change "MaxTimeout = 30 in %s/tinc.conf: tinc tries again every 30 seconds at least." "$tinc"; then
	add_line "$tinc/tinc.conf" "MaxTimeout = 30"
	systemctl reload "tinc@$net" || info "Restart tinc yourself, please."
fi

# tinc runs this script when somebody is back. Behind its first line ours runs always, whatever comes then.
hook=$(readlink -f "$tinc/host-up")
line="systemctl try-reload-or-restart --no-block meshd@$net # somebody is back"
if ! has_line "$hook" "$line" && plan_change "%s: %s" "$hook" "$line"; then
	case $(head -n 1 "$hook" 2>/dev/null) in
	'')
		printf '#!/bin/sh\n%s\n' "$line" >"$hook"
		journal file "$hook"
		;;
	'#!'*sh*)
		journal line "$hook" "$line"
		sed -i "1a $line" "$hook"
		;;
	*) die "%s is no shell script. Make it run this: %s" "$hook" "$line" ;;
	esac
	chmod a+x "$hook"
fi
finish
