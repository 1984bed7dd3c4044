# SPDX-License-Identifier: GPL-3.0-or-later
# shellcheck shell=sh
#
# The relay's paths, names and state.

: || . "$share/variables.sh" # for shellcheck

# set_relay_paths NET: sets the relay's unit name and its configuration, queue and data directories.
set_relay_paths() {
	relay_unit=meshd-relay@$1 relay_config=/etc/meshd-relay/$1
	relay_queue=/var/spool/meshd-relay/$1 relay_data=/var/lib/meshd-relay/$1
	relay_sts_cache=/run/meshd-sts/$1
	relay_certificate=$relay_config/certificate.pem # last valid copy of the operator's certificate
}
set_relay_paths "${net:-}"

rollback_file=${etc:-}/port-25.txt # instructions for moving the mail server back to port 25

HAIRPIN_TABLE=meshd_hairpin # nftables table; see instance/configure.sh

relay_log_on_disk=/etc/systemd/journald@meshd-relay.conf.d/disk.conf # exists if "relay_log disk" is set

# restart_relay_log: restarts the relay's journald instance to apply new settings.
restart_relay_log() {
	systemctl try-restart systemd-journald@meshd-relay 2>/dev/null || :
}

# keep_relay_log_in_memory: reverts "relay_log disk" and deletes the stored logs.
keep_relay_log_in_memory() {
	[ -e $relay_log_on_disk ] || return 0
	rm $relay_log_on_disk
	restart_relay_log
	rm -f /var/log/journal/*.meshd-relay/*
}

# relay_is_set_up: succeeds between `setup relay` and `undo relay` on this machine.
relay_is_set_up() {
	has_line "$journal_dir/relay" "instance$tab$net"
}

# relay_pid: prints the last known PID of the relay's master process.
relay_pid() {
	! read -r last_pid 2>/dev/null <"$relay_queue/pid/master.pid" || echo "$last_pid"
}

# list_relay_queue: prints two listings, since one can miss a moving message. Fails if either does.
list_relay_queue() {
	postqueue -c "$relay_config" -j && postqueue -c "$relay_config" -j
}

# relay_is_running: checks ports 25 and 27, since the relay skips a port that another program is using.
relay_is_running() {
	relay_sockets=$(ss -Hlntp 'sport = :25 or sport = :27') || exit
	case $relay_sockets in *"(\"master\",pid=$(relay_pid),"*) ;; *) return 1 ;; esac
}

# listeners_on PORT: prints "ADDRESS PROGRAM" for each socket listening on PORT, except the relay's.
listeners_on() {
	ss -Hlntp "sport = :$1" | grep -vF "(\"master\",pid=$(relay_pid)," | awk '{
		program = /"master"/ ? "master" : (split($0, part, "\"") > 1 ? part[2] : "?")
		sub(/:[0-9]+$/, "", $4)
		print $4, program
	}'
}

# other_programs_on_port_25: prints the programs, other than the relay, that listen on a non-loopback address.
other_programs_on_port_25() {
	listeners_on 25 | awk '$1 !~ /^(127[.]|\[::1\])/ { print $2 }'
}

# home_is_relay: succeeds if the `home` setting points to a relay port, which would create a mail loop.
home_is_relay() {
	case $home_port in 0 | 25 | 2527) ;; *) return 1 ;; esac
	[ -z "$home_host" ] || is_local_address "$home_host"
}

# helo_name: prints this machine's HELO name (SPEC 8.16), which may be an address literal. The value comes
# from meshd, so it is validated. If the job fails, a relay keeps its current name.
helo_name() {
	echo '{}' | meshd_job helo-name 2>/dev/null | jq -r .helo_name 2>/dev/null |
		LC_ALL=C grep -m 1 -xE '[a-z0-9.-]+|\[(IPv6:)?[0-9a-f.:]+\]' ||
		sed -n 's/^meshd_helo_name = //p' "$relay_config/main.cf" 2>/dev/null | grep . ||
		echo "[${public4:-127.0.0.1}]"
}

# relay_host_name: prints the relay's host name in the first pool (SPEC 3.4), which probes use.
relay_host_name() {
	set -- "${pools:-invalid}"
	echo "${host:-mx}.${1%% *}"
}
