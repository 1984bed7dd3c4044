# SPDX-License-Identifier: GPL-3.0-or-later
# shellcheck shell=sh
#
# Declares every variable that a script gets from meshctl or from another script, so that shellcheck can
# report any other that is unassigned or unused. This file never runs. Scripts include it through lib.sh or:
#
#	: || . "$share/variables.sh" # for shellcheck

. cli/paths.sh.in

# --- Set by meshctl (cli/host/script.c). Lists are separated by spaces. ---

export MESHD_LANGUAGE   # the language for messages
export MESHD_LOCALEDIR  # the directory of the message catalogs
export share            # this directory
export net              # the network's name
export meshctl          # for printed commands: "meshctl", plus --net if there are several networks
export etc              # /etc/meshd/NET
export var              # /var/lib/meshd/NET
export tinc             # /etc/tinc/NET, whether or not it exists
export wireguard        # /etc/wireguard, whether or not it exists

export name             # this member's name
export host             # its host label in the pool zone; empty if the key file is unreadable
export labels           # each friend's KEY16, and ours
export pools            # the pool zones
export domains          # the local domains

export vpn              # tinc or wireguard if `meshctl init` created the VPN; otherwise empty
export vpn_address      # this member's VPN address
export friend_addresses # each friend's VPN address, followed by a space
export port             # where meshd listens
export ingress_port     # where relays deliver our mail
export public4          # the public IPv4 address; empty if absent or not known yet
export public6          # the same for IPv6
export dynamic          # yes if the public addresses may change; otherwise no

export mta              # the operator's mail server: postfix, exim or other
export home_host        # the host in the `home` setting; empty for this machine
export home_port        # its port; 0 if unset
export certificate      # "KEY_FILE CHAIN_FILE", one file with both, or "none"; empty if unset
export relay            # yes or no
export publish          # yes or no
export queue_lifetime   # in days
export relay_log        # memory or disk
export outbound_limit   # recipients per friend per day; 0 if this is not an exit
export is_dedicated     # yes if this server has no domains and at most one friend; otherwise no
export disk_free_min_mb # a disk with less free space counts as full

# Only for setup/exit.sh:
export resolv_conf_kind # managed, plain, stub or uplink; see cli/host/resolv_conf.h
export forwarders       # the addresses of the remote servers in resolv.conf
export is_interactive   # yes if setup may ask questions; otherwise no

# --- Shared between scripts, and described in the file named ---

export tab newline                                                                    # lib.sh
export part check missing journal_dir                                                 # lib.d/plan.sh
export acme_options                                                                   # lib.d/certificates.sh
export vpn_interface vpn_directory vpn_unit tinc_drop_in                              # lib.d/vpn.sh
export relay_unit relay_config relay_queue relay_data relay_certificate HAIRPIN_TABLE # lib.d/relay.sh
export relay_sts_cache rollback_file                                                  # lib.d/relay.sh
export resolver_journal RESOLV_CONF RESOLVED_STUB_FILE DISABLED                       # lib.d/resolver.sh
export UNBOUND_FILE UNBOUND_ADDRESS                                                   # lib.d/resolver.sh
export depth status vpn_device is_slow needs                                          # doctor.sh
export firewall_fix front_end is_undecided                                            # firewall.sh
export name_server software server_program account nsd_conf knot_conf                 # name-server.sh
export bind_file powerdns_zones zone_list                                             # name-server.sh
export scratch friends tunnel enter has_link LINK_LOST                                # rescue.sh
export server server_port BEST_MX_TRANSPORT HOST_SERVERS WAIT_TRIES                   # setup/mail-server.sh
export password_file                                                                  # setup/outbound.sh
export HOME_PORT                                                                      # setup/ports.sh
export run peers lock start_command                                                   # vpn.sh
export firewall_table                                                                 # vpn/firewall.sh
