# SPDX-License-Identifier: GPL-3.0-or-later
#
# Friends who come back to the VPN are found at once. meshd works without this, too: then it takes up to a minute.
part=tinc
set -eu

[ -e "$tinc/tinc.conf" ] || refuse "There is no tinc net $net here, so nothing is to be set up." \
	"Aquí no hay una red de tinc $net, así que no hay nada que preparar."

# tinc waits longer after each try, by default up to 15 minutes.
if ! grep -qi '^[[:blank:]]*MaxTimeout' "$tinc/tinc.conf" && todo "MaxTimeout = 30 in $tinc/tinc.conf: tinc tries again every 30 seconds at least." \
	"MaxTimeout = 30 en $tinc/tinc.conf: tinc vuelve a intentar por lo menos cada 30 segundos."; then
	add_line "$tinc/tinc.conf" "MaxTimeout = 30"
	systemctl reload "tinc@$net" || say "Restart tinc yourself, please." "Reinicia tinc tú, por favor."
fi

# tinc runs this script when somebody is back. Behind its first line ours runs always, whatever comes then.
hook=$(readlink -f "$tinc/host-up")
line="systemctl try-reload-or-restart --no-block meshd@$net # somebody is back"
if ! has_line "$hook" "$line" && todo "$hook: $line" "$hook: $line"; then
	case $(head -n 1 "$hook" 2>/dev/null) in
	'')
		printf '#!/bin/sh\n%s\n' "$line" >"$hook"
		note file "$hook"
		;;
	'#!'*sh*)
		note line "$hook" "$line"
		sed -i "1a $line" "$hook"
		;;
	*) refuse "$hook is no shell script. Make it run this: $line" "$hook no es un script de shell. Haz que ejecute esto: $line" ;;
	esac
	chmod a+x "$hook"
fi
finish
