# SPDX-License-Identifier: GPL-3.0-or-later
"""remedies_test.py BUILD GROUP [FAULT...]: a cure cures. The faults of a group are made one after the other, and reader.py does what the
screens say. After each one a stranger's letter has to arrive.

ana and rosa relay, ana publishes, luz has her mailboxes at home.
"""

import contextlib
import os
import re
import subprocess
import sys
import time

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.dirname(os.path.abspath(__file__)))))
from tests.e2e import machine  # noqa: E402
from tests.support.community import SECONDS, Community  # noqa: E402
from tests.e2e.machine import Failed, wait_until  # noqa: E402
from tests.e2e.reader import heal, shows, when_told  # noqa: E402
from tests.support.world import NET, EXTERNAL, POOL, POOL_PARENT, REGISTRAR, RESOLVER, EXTERNAL_SENDER  # noqa: E402

LUZ, SHOP, EVA = "luz.example", "tienda.example", "eva.example"
LEAVE_SECONDS = 10  # `leave` says to wait ten minutes. Friends have heard of it after two seconds
TINC = f"/etc/tinc/{NET}"
ALWAYS = "has one name server only"  # true here all the time, and said to everybody
NEW_DOMAIN, NEW_ADDRESS = r"^add (\S+) to your mail server's own domains", r"^1. In your DNS, write (\S+) wherever (\S+) stands"
# No test may set the clock, which is the host's. So these two stand in.
TIMEDATECTL = "#!/bin/sh\n[ $1 = set-ntp ] && echo +0 >/etc/clock && rm $0 || printf 'yes\\nno\\n'\n"
APT = '#!/bin/sh\n[ "$*" = "install systemd-timesyncd" ] && rm /usr/local/bin/timedatectl $0\n'


def begin(c):
    ana = c.join("ana", 11, "--public-address 203.0.113.11 --relay yes --publish yes")
    c.setup_relay("ana")
    c.setup_publisher("ana", "nsd")
    wait_until("ana's name server has the zone", SECONDS, lambda: c.dig(POOL, "SOA", ana.public))
    c.delegate("ana")
    c.join("rosa", 12, "--public-address 203.0.113.12 --relay yes --publish no")
    c.befriend("ana", "rosa")
    c.setup_relay("rosa")
    c.join("luz", 21, "--public-address 203.0.113.21 --relay no --publish no")
    c.host_domains("luz", LUZ)
    c.befriend("luz", "ana")
    c.befriend("luz", "rosa")
    c.type("luz", f"meshctl claim {LUZ}")
    c.type("luz", "meshctl setup home | sh")
    c.set_mx(LUZ, f"10 {c.mx('luz')}.")
    c.type("luz", "meshctl check")
    c.wait_for_status("luz", "MAIL ARRIVES")


# --- faults: each function makes one, and returns who sees it in `status` -------------------------------------------

def shut(friend, *rules, table="inet filter"):
    """A firewall that lets in only what is named."""
    for line in (f"table {table}", f"chain {table} input {{ type filter hook input priority 0; policy drop; }}",
                 *(f"rule {table} input {rule} accept" for rule in ("ct state established,related", "iif lo", *rules))):
        friend.run("nft", "add", line)


def configure(c, name, setting, value):
    c.type(name, f"sed -i '/^{setting} /d' /etc/meshd/{NET}/meshd.conf; echo {setting} {value} >>/etc/meshd/{NET}/meshd.conf")


def change_address(c, new, old):
    for zone, lines in list(c.zones.items()):
        if old in lines:
            c.set_zone(zone, lines.replace(old, new))


def add_domain(c, domain):
    c.type("luz", f"postconf -e \"virtual_mailbox_domains = $(postconf -h virtual_mailbox_domains), {domain}\"; systemctl reload postfix;"
                  f"sed -n 's/{LUZ}/{domain}/p' /etc/postfix/boxes >/tmp/more; cat /tmp/more >>/etc/postfix/boxes")


@shows("SERVER_DOWN", "systemctl restart $service")
def the_mail_server_has_stopped(c):
    c["luz"].sh("systemctl stop postfix")
    return "luz"


@shows("HOME_IS_SILENT", "nft insert")
def a_firewall_shuts_the_port_for_friends(c):
    shut(c["luz"], "tcp dport { 25, 10655 }")
    return "luz"


@shows("DOESNT_LISTEN", "stop that program")
def another_program_has_the_port(c):
    luz = c["luz"]
    listen = f"import socket, time; server = socket.create_server(('{luz.vpn}', 10655)); time.sleep(9999)"
    luz.sh(f'systemctl stop meshd@{NET}; setsid /usr/bin/python3 -c "{listen}" </dev/null >/dev/null 2>&1 & sleep 1; systemctl start meshd@{NET}')
    return "luz"


@shows("DRAINS")
def this_relay_drains(c):
    c.type("ana", "meshctl drain")
    return "ana"


@shows("HOME_REFUSES", "meshctl setup $part")
def the_mail_server_refuses_postmaster(c):
    """Its mailboxes have no postmaster, and nothing else knows him."""
    c["luz"].sh("sed -i /^postmaster/d /etc/postfix/boxes; postconf -e virtual_alias_maps=; systemctl reload postfix")
    return "luz"


@shows("HOME_REFUSES", "meshctl setup $part")
def the_mail_server_has_another_tls_key(c):
    c["luz"].sh("rm /etc/postfix/friends.pem; systemctl restart postfix")
    return "luz"


@shows("MX_NO_DOT")
def the_mx_has_no_final_dot(c):
    c.set_mx(LUZ, f"10 {c.mx('luz')}")
    return "luz"


@shows("MX_NO_DOT_YET")
def the_new_mx_beside_the_old_one_has_no_final_dot(c):
    c.set_mx(LUZ, "10 mail", f"50 {c.mx('luz')}.{LUZ}.")
    return "luz"


@shows("MX_NONE")
def the_mx_is_missing(c):
    c.set_mx(LUZ)
    return "luz"


@shows("FILE_IS_WRONG")
def meshd_cannot_read_a_file(c):
    """It goes on with its copy, also after a restart."""
    c["luz"].sh(f"chown root:root /etc/meshd/{NET}/friends; chmod 600 /etc/meshd/{NET}/friends; systemctl restart meshd@{NET}")
    c.wait_for_status("luz", "MAIL ARRIVES")
    return "luz"


@shows("DNS_POOL_SILENT", "systemctl restart $name_server")
def the_name_server_has_stopped(c):
    c["ana"].sh("systemctl stop nsd")
    return "luz"


@shows("OWN_NAME_SERVER_IS_SILENT")
def the_name_server_has_lost_its_copy(c):
    c["ana"].sh("rm /etc/nsd/nsd.conf.d/meshd.conf; systemctl restart nsd")
    return "ana"


@shows("DNS_POOL_LACKS_US")
def the_name_server_has_a_zone_made_by_hand(c):
    """Its serial is a date, as many people write it. That is more than the clock says."""
    ana = c["ana"]
    ana.write("/etc/nsd/by-hand", f"$ORIGIN {POOL}.\n@ 60 SOA a b 2026122201 60 30 2419200 5\n@ 60 NS a\na 60 A {ana.public}\n")
    ana.write("/etc/nsd/nsd.conf.d/meshd.conf", f"zone:\n\tname: {POOL}\n\tzonefile: /etc/nsd/by-hand\n")
    ana.sh("systemctl restart nsd")
    return "luz"


@shows("SERVER_LACKS_DOMAIN")
def the_machine_is_new(c):
    """luz's server has burnt down. She had a copy of her mailboxes, and that of `meshctl copy`."""
    c.replace("luz", c.backup("luz"), lambda: c.add_mailboxes("luz", LUZ))
    when_told(NEW_DOMAIN, lambda domain: add_domain(c, domain))
    when_told(NEW_ADDRESS, lambda new, old: change_address(c, new, old))
    return "luz"


@shows("SERVER_IS_COPIED")
def a_copy_of_the_server_runs(c):
    """Somebody has moved it to another machine, and forgotten the old one."""
    c.restore("twin", 29, c.backup("luz"))
    return "luz"


@shows("CLOCK_IS_WRONG")
def the_clock_is_wrong(c):
    """By a month, for meshd alone."""
    luz = c["luz"]
    luz.write("/usr/local/bin/timedatectl", TIMEDATECTL, 0o755)
    luz.write("/etc/clock", "+30d")
    luz.sh("export LD_PRELOAD='/usr/$LIB/faketime/libfaketimeMT.so.1' FAKETIME_TIMESTAMP_FILE=/etc/clock FAKETIME_DONT_FAKE_MONOTONIC=1;"
             f"systemctl restart meshd@{NET}")
    return "luz"


@shows("DNS_ONLY_HERE")
def only_the_house_answers_for_the_domain(c):
    """Its zone is on a name server of luz's own."""
    zone = c.zones.pop(LUZ)
    luz = c["luz"]
    luz.sh("nft insert rule inet filter input meta l4proto { tcp, udp } th dport 53 accept", check=False)
    luz.write("/etc/nsd/nsd.conf.d/luz.conf", f"zone:\n\tname: {LUZ}\n\tzonefile: /etc/nsd/luz\n\tprovide-xfr: {c['ana'].public} NOKEY\n")
    luz.write("/etc/nsd/luz", f"$ORIGIN {LUZ}.\n$TTL 20\n@ SOA a b 1 60 30 2419200 5\n@ NS ns\nns A {luz.public}\n{zone}")
    luz.sh("systemctl start nsd")
    c.set_zone("example", c.zones["example"] + f"{LUZ}. NS ns.{LUZ}.\nns.{LUZ}. A {luz.public}")
    c.registrar.sh("systemctl restart nsd")
    when_told("^let a friend's name server copy the zone", lambda: a_friend_copies_the_zone(c))
    return "luz"


def a_friend_copies_the_zone(c):
    """The cure for that."""
    ana, luz = c["ana"], c["luz"]
    ana.write("/etc/nsd/nsd.conf.d/luz.conf", f"zone:\n\tname: {LUZ}\n\tzonefile: /var/lib/nsd/luz\n\trequest-xfr: AXFR {luz.public} NOKEY\n")
    luz.sh(f"sed -i 's/ b 1 / b 2 /; $ a@ NS ns2\\nns2 A {ana.public}' /etc/nsd/luz; systemctl restart nsd")
    ana.sh("systemctl restart nsd")
    c.set_zone("example", c.zones["example"] + f"{LUZ}. NS ns2.{LUZ}.\nns2.{LUZ}. A {ana.public}")
    wait_until("resolvers know both", SECONDS, lambda: f"ns2.{LUZ}." in c.dig(LUZ, "NS"), 1)


@shows("STRANGERS_DONT_REACH", "nft insert")
def a_firewall_shuts_a_relay(c):
    """Since the beginning. What a publisher has met counts for five minutes."""
    return "rosa"


@shows("RELAYS_NO_FRIEND", "DOES_NOTHING_YET", "SERVER_LACKS_KEY", "RELAYS_KEY_UNKNOWN", "MX_ELSEWHERE")
def eva_has_only_typed_init(c):
    """Her first evening. All else is said by `status`."""
    c.join("eva", 22, "--relay no --publish no")
    c.host_domains("eva", EVA)
    return "eva"


@shows("SERVER_LACKS_DOMAIN")
def the_mail_server_does_not_know_a_domain(c):
    c.set_zone(SHOP, "@ MX 10 mail\nmail A 203.0.113.21\n")
    c["luz"].sh(f"meshctl claim {SHOP}")
    when_told(NEW_DOMAIN, lambda domain: add_domain(c, domain))
    return "luz"


@shows("RELAYS_NO_VPN", "systemctl restart tinc")
def the_vpn_is_down(c):
    c["luz"].sh(f"systemctl stop tinc@{NET}")
    return "luz"


@shows("ADDRESS_HAS_CHANGED")
def the_provider_gives_another_address(c):
    c["luz"].sh("ip address add 203.0.113.31/24 dev wan; ip address del 203.0.113.21/24 dev wan; "
                          "ip address add 203.0.113.31/24 dev wan", check=False)
    when_told(NEW_ADDRESS, lambda new, old: change_address(c, new, old))
    return "luz"


@shows("MX_OTHER_MEMBER")
def the_mx_names_a_friend(c):
    """Or a server that was stolen: its key isn't this one's."""
    c.set_mx(LUZ, f"10 {c.mx('ana')}.")
    return "luz"


@shows("MX_MISSPELT")
def the_mx_names_nobody(c):
    c.set_mx(LUZ, f"10 {c.mx('luz')[1:]}.")
    return "luz"


@shows("ONLY_OBSERVES")
def meshd_only_observes(c):
    c["luz"].sh(f"echo 'observe yes' >>/etc/meshd/{NET}/meshd.conf")
    return "luz"


@shows("HOME_REFUSES", "does a service not run")
def a_filter_has_stopped(c):
    c["luz"].sh("postconf -e smtpd_milters=inet:127.0.0.1:8891; systemctl reload postfix")
    when_told("^does a service not run", lambda: c.type("luz", "postconf -X smtpd_milters; systemctl reload postfix"))
    return "luz"


@shows("LETTERS_ARE_HELD")
def a_filter_holds_letters(c):
    """Milters can do so, and then no letter comes back. ana's friends hear of it."""
    ana = c["ana"]
    ana.sh("postconf -e 'smtpd_sender_restrictions = check_sender_access static:HOLD'; systemctl restart postfix")
    c.external.sh(f"smtp-source -f {EXTERNAL_SENDER} -t marta@{LUZ} {ana.public}:25")
    wait_until("ana's server holds the letter", SECONDS, lambda: '"hold"' in ana.sh("postqueue -j"), 1)
    ana.sh("postconf -X smtpd_sender_restrictions; systemctl restart postfix")
    return "luz"


@shows("HOME_REFUSES", "delete what you don't need")
def the_disk_is_full(c):
    """A small one, for the mail queue alone."""
    c["luz"].sh("systemctl stop postfix; cp -a /var/spool /tmp; mount -t tmpfs -o size=230m,mode=755 spool /var/spool;"
                          "cp -a /tmp/spool /var; rm -r /tmp/spool; systemctl start postfix; head -c 300M /dev/zero >/var/spool/large", check=False)
    when_told("^delete what you don't need.* type: (.*)", lambda line: c.type("luz", f"rm $({line} | sed -n 's/.*[[:space:]]//; /large/p')"))
    return "luz"


@shows("RESOLVER_IS_SILENT", "write a resolver")
def no_resolver_answers(c):
    """Not even at the start, when meshd knows nothing."""
    c["luz"].sh(f"echo nameserver 203.0.113.99 >/etc/resolv.conf; systemctl restart meshd@{NET}")
    when_told("^write a resolver there that answers", lambda: c["luz"].write("/etc/resolv.conf", f"nameserver {RESOLVER}\n"))
    return "luz"


@shows("RELAYS_NONE_OFFERS")
def no_friend_relays(c):
    for friend in ("ana", "rosa"):
        configure(c, friend, "relay", "no")
    c["ana"].sh("systemctl stop postfix")
    c.wait_for_status("luz", "none of them takes mail")
    said = c.wait_for_status("ana", "You publish") + c["ana"].sh("meshctl doctor")
    if "mail server" in said:
        raise Failed(f"who only publishes needs none: {said}")
    return "luz"


@shows("STRANGERS_OTHER_SERVER")
def the_only_relay_has_a_wrong_public_address(c):
    """It is that of somebody else's mail server."""
    configure(c, "rosa", "public_address", EXTERNAL)
    when_told("^ask rosa to write the right public_address", lambda: configure(c, "rosa", "public_address", c["rosa"].public))
    return "luz"


@shows("RELAYS_LOCAL")
def the_relay_has_an_old_alias(c):
    c["rosa"].sh(f"postconf -e 'virtual_alias_domains = {LUZ}'; systemctl reload postfix")
    when_told("take .* out of the settings of your mail server.* type: (.*)", lambda line: c.type(
        "rosa", f"{line} | grep main.cf && postconf -X virtual_alias_domains && systemctl reload postfix"))
    return "luz"


@shows("RELAYS_NOT_CONNECTED")
def the_vpn_of_all_friends_is_down(c):
    for friend in ("ana", "rosa"):
        c[friend].sh(f"systemctl stop tinc@{NET}")
    return "luz"


@shows("SERVER_IS_OPEN")
def the_mail_server_is_an_open_relay(c):
    """It takes strangers for people of this house."""
    c["luz"].sh("postconf -e \"mynetworks = $(postconf -h mynetworks), 203.0.113.0/24\"; systemctl reload postfix; meshctl setup relay | sh")
    when_told("^take your router's address out of mynetworks", lambda: c.type(
        "luz", "postconf -e \"mynetworks = $(postconf -h mynetworks | sed 's/, 203.*//')\"; systemctl reload postfix"))
    return "luz"


@shows("FRIEND_HAS_LEFT")
def a_friend_has_left(c):
    """rosa does what `leave` says. ana relays again."""
    c.setup_relay("ana")
    c.type("rosa", "meshctl leave")
    time.sleep(LEAVE_SECONDS)
    c.type("rosa", f"meshctl undo && systemctl disable --now meshd@{NET}")
    return "luz"


# --- firewalls ------------------------------------------------------------------------------------------------------

def install(c, *packages):
    """At luz's, who has no firewall until then."""
    c["luz"].run(os.path.join(machine.HERE, "beside.sh"), *packages)
    c.type("luz", "nft flush ruleset")


@shows("STRANGERS_SHUT_OUT", "is this your public address")
def a_provider_shuts_port_25_of_the_only_relay(c):
    """On its way to rosa, where no doctor sees it."""
    subprocess.run(["nft", "add table bridge provider; add chain bridge provider way { type filter hook forward priority 0; };"
                    f"add rule bridge provider way ip daddr {c['rosa'].public} tcp dport 25 drop"], check=True)
    c.type("rosa", "nft flush ruleset")
    configure(c, "ana", "relay", "no")
    when_told("^is this your public address", lambda: subprocess.run(["nft", "flush ruleset"], check=True))
    return "luz"


@shows("HOME_IS_SILENT", "iptables -I INPUT")
def iptables_drops_what_is_left(c):
    c.type("luz", "for rule in '-i lo' '-m conntrack --ctstate ESTABLISHED' '-p tcp -m multiport --dports 655,10655' '-p udp --dport 655'; do "
                  "iptables -A INPUT $rule -j ACCEPT; done; iptables -A INPUT -j REJECT")
    return "luz"


@shows("HOME_IS_SILENT", "nft insert")
def a_log_watcher_has_rules_before_the_firewall(c):
    """As fail2ban has them."""
    c.type("luz", "nft 'flush ruleset; add table inet f2b-table; add chain inet f2b-table f2b-chain { type filter hook input priority -1; }'")
    shut(c["luz"], "tcp dport { 655, 10655 }", "udp dport 655", table="ip own")
    return "luz"


@shows("HOME_IS_SILENT", "let the addresses of your VPN")
def a_rule_shuts_just_this_port(c):
    c.type("luz", "nft 'flush ruleset; add table inet own; add chain inet own in { type filter hook input priority 0; };"
                  "add rule inet own in iif != lo tcp dport 2525 reject'")
    when_told("^let the addresses of your VPN reach port 2525", lambda: c.type("luz", "nft flush ruleset"))
    return "luz"


@shows("HOME_IS_SILENT", "ufw allow")
def ufw_shuts_the_port_for_friends(c):
    install(c, "ufw")
    c.type("luz", "cp /usr/share/ufw/iptables/*.rules /usr/share/ufw/ufw.conf /etc/ufw; ufw allow 655; ufw allow 10655/tcp; ufw --force enable")
    return "luz"


@shows("HOME_IS_SILENT", "firewall-cmd")
def firewalld_shuts_the_port_for_friends(c):
    c["luz"].sh("ufw disable", check=False)
    install(c, "firewalld", "python3-firewall")
    c.type("luz", "rm -f /usr/share/dbus-1/system-services/*; mkdir -p /run/dbus; dbus-uuidgen --ensure; dbus-daemon --system;"
                  "setsid firewalld --nofork </dev/null >/var/log/firewalld.log 2>&1 &")
    wait_until("firewalld runs", SECONDS, lambda: c.type("luz", "firewall-cmd --state"), 2)
    c.type("luz", "firewall-cmd --permanent --add-port=655/tcp --add-port=655/udp --add-port=10655/tcp; firewall-cmd --reload")
    return "luz"


# --- what mostly the doctor sees ------------------------------------------------------------------------------------

@shows("chown root")
def a_user_can_change_the_list_of_friends(c):
    c.type("luz", f"chown marta /etc/meshd/{NET}/friends")
    return "luz"


@shows("chmod o=")
def everybody_can_read_the_key(c):
    c.type("luz", f"chmod o+r /etc/meshd/{NET}/key")
    return "luz"


@shows("systemctl enable --now meshd")
def meshd_has_stopped(c):
    c.type("luz", f"systemctl stop meshd@{NET}")
    return "luz"


@shows("TABLES_FAIL", "chown -hR")
def root_has_brought_the_tables_back_from_a_copy(c):
    c.type("ana", f"chown -R root /var/lib/meshd/{NET}/tables; systemctl restart meshd@{NET}")
    return "ana"


@shows("RELAYS_NO_VPN", "start the VPN")
def a_vpn_that_meshctl_does_not_know_is_down(c):
    c.type("luz", f"systemctl stop tinc@{NET}; mv /etc/tinc/{NET} /etc/tinc/other")
    when_told("^start the VPN", lambda: c.type("luz", f"mv /etc/tinc/other /etc/tinc/{NET}; systemctl start tinc@{NET}"))
    return "luz"


@shows("let it take mail at")
def the_mail_server_is_called_another_one(c):
    c.type("luz", "postconf -e 'inet_interfaces = loopback-only'; systemctl restart postfix")
    configure(c, "luz", "mta", "other")
    when_told("^let it take mail at", lambda: c.type("luz", "postconf -e 'inet_interfaces = all'; systemctl restart postfix"))
    return "luz"


@shows("write it into")
def tinc_has_an_old_address(c):
    c.type("luz", f"sed -i 's/^Address.*/Address = 203.0.113.99/' {TINC}/hosts/luz")
    when_told(r"^write it into (\S+), .*: (Address = .*)", lambda path, line: c.type("luz", f"sed -i 's/^Address.*/{line}/' {path}"))
    return "luz"


def exchange_host_files(c):
    for one, other in (("luz", "rosa"), ("rosa", "luz")):
        c[other].write(f"{TINC}/hosts/{one}", c.type(one, f"cat {TINC}/hosts/{one}"))


def without_ana(c, line):
    """That is what a second way into the VPN is for."""
    c.type("ana", f"systemctl stop tinc@{NET}")
    c.type("luz", line)
    wait_until("luz reaches rosa", 60, lambda: c.type("luz", f"ping -c1 -W1 {c['rosa'].vpn}"))
    c.type("ana", f"sleep 2; systemctl start tinc@{NET}")
    # Letters that meet a gap so short that nobody has noticed it are tried again early only once in five minutes.
    wait_until("ana reaches luz", 60, lambda: c.type("ana", f"ping -c1 -W1 {c['luz'].vpn}"))


@shows("choose a second friend")
def the_vpn_depends_on_one_friend(c):
    c.type("luz", f"sed -i /^Address/d {TINC}/hosts/luz")
    when_told("^choose a second friend.* Type: (.*)", lambda line: (exchange_host_files(c), without_ana(c, line.replace("NAME", "rosa"))))
    return "luz"


@shows("echo 'ConnectTo = $other'")
def the_vpn_knows_a_second_friend_and_never_calls(c):
    c.type("luz", f"sed -i '/^ConnectTo = rosa/d' {TINC}/tinc.conf")
    when_told("^(echo 'ConnectTo.*)", lambda line: without_ana(c, line))
    return "luz"


@shows("add to it: ip4")
def the_spf_record_says_mx(c):
    c.set_zone(LUZ, c.zones[LUZ] + '@ TXT "v=spf1 mx -all"')
    when_told("^add to it: (.*)", lambda part: c.set_zone(LUZ, c.zones[LUZ].replace(" -all", f" {part} -all")))
    return "luz"


@shows("name your friends' mail servers")
def an_mta_sts_policy_names_the_old_mx(c):
    """The doctor says it while the old MX is still there."""
    def publish(host):
        c.type("luz", f"printf 'version: STSv1\nmode: enforce\nmx: {host}\nmax_age: 86400\n' >/etc/sts/.well-known/mta-sts.txt")
        c.set_mx(LUZ, f"5 {host}.", f"10 {c.mx('luz')}.")
        c.set_zone(LUZ, c.zones[LUZ] + f"mta-sts A {c['luz'].public}")
    c.type("luz", f"""mkdir -p /etc/sts/.well-known && cd /etc/sts && openssl req -x509 -newkey rsa:2048 -nodes -keyout key -out cert \
        -subj /CN=sts -addext subjectAltName=DNS:mta-sts.{LUZ} 2>/dev/null && cat cert >>/etc/ssl/certs/ca-certificates.crt
        setsid openssl s_server -accept 443 -cert cert -key key -WWW </dev/null >/dev/null 2>&1 &""")
    c.set_zone("rosa.example", f"mail A {c['rosa'].public}")
    publish(f"mail.{LUZ}")
    when_told("^name your friends' mail servers by their own names", lambda: publish("mail.rosa.example"))
    return "luz"


@shows("timedatectl set-ntp")
def nobody_sets_the_clock(c):
    c["luz"].write("/usr/local/bin/timedatectl", TIMEDATECTL, 0o755)
    return "luz"


@shows("apt install systemd-timesyncd")
def no_program_could_set_the_clock(c):
    c["luz"].write("/usr/local/bin/timedatectl", "#!/bin/sh\nprintf 'no\\nno\\n'\n", 0o755)
    c["luz"].write("/usr/local/bin/apt", APT, 0o755)
    return "luz"


# --- zones ----------------------------------------------------------------------------------------------------------

def silence(c, zone):
    """The zone above it names a server that doesn't have it. Returns what mends that."""
    above, lines = c.zones["example"], c.zones.pop(zone)
    c.set_zone("example", above + f"{zone}. NS ns.{zone}.\nns.{zone}. A {EXTERNAL}")
    c.registrar.sh("systemctl restart nsd unbound")
    return lambda: (c.set_zone("example", above), c.set_zone(zone, lines), c.registrar.sh("systemctl restart unbound"))


@shows("DNS_SILENT")
def the_name_servers_of_the_domain_are_dead(c):
    when_told("^report this to the provider", silence(c, LUZ))
    return "luz"


@shows("DNS_NOT_AGREED")
def a_name_server_of_the_domain_has_missed_the_new_mx(c):
    """It is one of two, on the machine of the stranger."""
    def copy():
        c.external.write("/etc/nsd/luz", c.registrar.sh(f"cat /etc/nsd/{LUZ}.zone"))
        c.external.sh("systemctl restart nsd")
    c.external.write("/etc/nsd/nsd.conf.d/luz.conf", f"zone:\n\tname: {LUZ}\n\tzonefile: /etc/nsd/luz\n")
    second = f"mail A {c['luz'].public}\n@ NS mail.outside.example."
    c.set_zone(LUZ, f"@ MX 10 mail\n{second}")
    copy()
    c.registrar.sh("systemctl restart unbound")
    c.type("luz", "meshctl check")
    c.set_zone(LUZ, f"@ MX 10 {c.mx('luz')}.\n{second}")
    when_told("report this to the provider", copy)
    return "luz"


@shows("ask the person who has")
def the_name_servers_of_the_zone_above_are_dead(c):
    when_told("^ask the person who has", silence(c, POOL_PARENT))
    return "luz"


@shows("DNS_NO_POOL")
def the_name_of_the_zone_is_missing(c):
    c.type("luz", f"sed -i '/^pool /d' /etc/meshd/{NET}/meshd.conf")
    when_told("^write into meshd.conf: pool", lambda: configure(c, "luz", "pool", POOL))
    return "luz"


@shows("DNS_POOL_NOT_NAMED")
def the_zone_above_has_lost_its_lines(c):
    c.set_zone(POOL_PARENT, "")
    return "luz"


@shows("DNS_POOL_LOST", "systemctl restart $name_server")
def the_name_server_has_stopped_before_meshd_began(c):
    c.type("ana", "systemctl stop nsd")
    c.type("luz", f"systemctl restart meshd@{NET}")
    return "luz"


@shows("ONE_NAME_SERVER")
def the_zone_has_one_name_server(_):
    return "luz"


@shows("ZONE_ISNT_NAMED")
def the_zone_above_has_lost_one_publisher(c):
    c.set_zone(POOL_PARENT, re.sub(".*rosa-.*", "", c.zones[POOL_PARENT]))
    return "rosa"


@shows("NAME_SERVER_IS_SILENT")
def one_of_two_name_servers_has_stopped(c):
    c.type("rosa", "systemctl stop nsd")
    return "luz"


@shows("PUBLISHER_IS_SILENT", "systemctl enable --now meshd")
def a_name_server_goes_on_without_meshd(c):
    """That is told after three minutes and a half."""
    c.type("ana", f"systemctl stop meshd@{NET}")
    return "luz"


@shows("ZONE_ISNT_COPIED", "meshctl setup $part")
def a_name_server_keeps_its_copy_for_ever(c):
    c.type("rosa", f"dig -p 42 @127.0.0.1 {POOL} AXFR +onesoa >/etc/nsd/old")
    c["rosa"].write("/etc/nsd/nsd.conf.d/meshd.conf", f"zone:\n\tname: {POOL}\n\tzonefile: /etc/nsd/old\n")
    c.type("rosa", f"systemctl restart nsd meshd@{NET}")
    return "rosa"


@shows("NAME_SERVER_HAS_LEFT", "FRIEND_HAS_LEFT")
def a_publisher_has_left_and_is_still_named(c):
    c.type("luz", "meshctl check")
    c.type("rosa", f"meshctl leave; sleep {LEAVE_SECONDS}; systemctl stop nsd meshd@{NET}")
    when_told(r"^ask the friend who has the domain \S+ to delete this DNS record: (.*)", lambda line: c.set_zone(POOL_PARENT, c.zones[POOL_PARENT].replace(line, "")))
    return "luz"


# --- letters --------------------------------------------------------------------------------------------------------

@shows("SERVER_IS_SILENT")
def the_mail_server_of_a_relay_has_stopped(c):
    c.type("rosa", "systemctl stop postfix")
    return "rosa"


@shows("NAME_SERVER_IS_OLD")
def a_secondary_does_not_copy_any_more(c):
    """It is on the stranger's machine, and has its zone from ana's name server. She has to wait for three minutes."""
    ana, zone = c["ana"], f"zone:\n\tname: {POOL}\n\tzonefile: /var/lib/nsd/copy\n"
    c.external.write("/var/lib/nsd/copy", ana.sh(f"dig -p 42 @127.0.0.1 {POOL} AXFR +onesoa"))
    c.external.write("/etc/nsd/nsd.conf.d/copy.conf", zone)
    c.external.sh("systemctl restart nsd")
    c.set_zone(POOL_PARENT, c.zones[POOL_PARENT] + f"{POOL}. NS mail.outside.example.")

    def copy_again():
        ana.sh(f"echo '\tprovide-xfr: {EXTERNAL} NOKEY' >>/etc/nsd/nsd.conf.d/meshd.conf; systemctl restart nsd")
        c.external.write("/etc/nsd/nsd.conf.d/copy.conf", f"{zone}\trequest-xfr: AXFR {ana.public} NOKEY\n")
        c.external.sh("systemctl restart nsd")
    when_told("^ask who runs mail.outside.example to let it copy the zone from the name server of ana", copy_again)
    return "luz"


@shows("RELAY_REFUSES", "meshctl setup $part")
def a_relay_has_lost_a_setting(c):
    """That is told after three minutes."""
    c.type("rosa", "postconf -X relay_domains; systemctl reload postfix")
    return "luz"


@shows("STRANGERS_NOT_TAKEN")
def the_relays_could_not_ask_dns_for_a_moment(c):
    """Just when luz had a new domain."""
    c.set_zone(POOL_PARENT, c.zones[POOL_PARENT].replace(f"{POOL}. NS mail.outside.example.", ""))
    for relay in ("ana", "rosa"):
        c.type(relay, f"nft 'add table ip moment; add chain ip moment out {{ type filter hook output priority 0; }};"
                      f"add rule ip moment out ip daddr {REGISTRAR} tcp dport 53 reject'")
    c.set_zone(SHOP, f"@ MX 10 {c.mx('luz')}.")
    add_domain(c, SHOP)
    c.type("luz", f"meshctl claim {SHOP}")
    c.wait_for_status("luz", f"TAKE MAIL FOR {SHOP} YET")
    when_told("^(meshctl check)", lambda line: [c.type(name, "nft flush ruleset" if name != "luz" else line) for name in ("ana", "rosa", "luz")])
    return "luz"


def write_to_ana(c):
    """A letter that waits there."""
    c.external.sh(f"smtp-source -f {EXTERNAL_SENDER} -t marta@{LUZ} {c['ana'].public}:25")
    wait_until("ana has tried it", SECONDS, lambda: "delay_reason" in c.type("ana", "postqueue -j"), 1)
    c.type("ana", "meshctl check")


@shows("LETTERS_ARE_REFUSED")
def a_filter_refuses_letters(c):
    c.type("luz", "postconf -P 2525/inet/smtpd_end_of_data_restrictions=reject; systemctl restart postfix")  # reload takes a moment
    write_to_ana(c)
    when_told("^let your mail server take them", lambda: c.type("luz", "postconf -PX 2525/inet/smtpd_end_of_data_restrictions; systemctl restart postfix"))
    return "luz"


@shows("KEEPS_FOR_DENIED")
def letters_wait_for_somebody_who_is_denied(c):
    c.type("luz", "systemctl stop postfix")
    write_to_ana(c)
    c.type("ana", "meshctl deny luz")
    c.type("luz", "systemctl start postfix")
    return "ana"


@shows("STRANGER_KNOCKS")
def a_newcomer_has_the_line_of_ana_and_she_has_not_hers(c):
    c.befriend("luz", "ana")
    c.join("eva", 22, "--public-address 203.0.113.22 --relay no --publish no")
    c.type("eva", f"meshctl friend '{c.type('ana', 'meshctl key').splitlines()[0]}'")
    when_told("^ask for the line that meshctl key prints there.* type: (.*)", lambda line: c["ana"].run(
        "sh", "-c", line, text=c.type("eva", "meshctl key").splitlines()[0] + "\n"))
    return "ana"


@shows("ONLY_RELAYS", "MX_ELSEWHERE")
def a_newcomer_has_begun_with_relaying(c):
    c.join("paz", 13, "--public-address 203.0.113.13 --relay yes --publish no")
    c.host_domains("paz", "paz.example")
    c.type("paz", "meshctl setup relay | sh")
    return "paz"


@shows("MX_OLD_SERVER")
def the_server_was_stolen(c):
    """luz begins anew, as README says. ana has denied the old one, rosa hasn't yet."""
    c.join("new", 32, "--relay no --publish no --name luz")
    c["thief"], c["luz"] = c["luz"], c.members.pop("new")
    c.add_mailboxes("luz", LUZ)
    c.type("ana", "meshctl deny luz")
    c.befriend("luz", "ana")
    c.type("luz", f"meshctl claim {LUZ}; meshctl setup home | sh")
    c.type("thief", "systemctl stop postfix")
    return "luz"


FAULTS = {
    "servers": (the_mail_server_has_stopped, another_program_has_the_port, this_relay_drains, a_firewall_shuts_the_port_for_friends,
                the_mail_server_refuses_postmaster, the_mail_server_has_another_tls_key, meshd_cannot_read_a_file, a_firewall_shuts_a_relay),
    "filters": (a_filter_has_stopped, a_filter_holds_letters, the_disk_is_full, a_filter_refuses_letters, a_relay_has_lost_a_setting),
    "names": (the_mx_has_no_final_dot, the_new_mx_beside_the_old_one_has_no_final_dot, the_mx_is_missing, the_mx_names_a_friend,
              the_mx_names_nobody, the_name_server_has_stopped, the_name_server_has_lost_its_copy, the_name_server_has_a_zone_made_by_hand,
              no_resolver_answers, only_the_house_answers_for_the_domain),
    "friends": (eva_has_only_typed_init, the_mail_server_does_not_know_a_domain, the_vpn_is_down, the_provider_gives_another_address,
                meshd_only_observes, the_clock_is_wrong, a_copy_of_the_server_runs, the_machine_is_new),
    "relays": (no_friend_relays, the_only_relay_has_a_wrong_public_address, the_relay_has_an_old_alias, the_vpn_of_all_friends_is_down,
               the_mail_server_is_an_open_relay, a_friend_has_left),
    "firewalls": (iptables_drops_what_is_left, a_log_watcher_has_rules_before_the_firewall, a_rule_shuts_just_this_port,
                  ufw_shuts_the_port_for_friends, firewalld_shuts_the_port_for_friends, a_provider_shuts_port_25_of_the_only_relay),
    "doctor": (a_user_can_change_the_list_of_friends, everybody_can_read_the_key, meshd_has_stopped, root_has_brought_the_tables_back_from_a_copy,
               a_vpn_that_meshctl_does_not_know_is_down, the_mail_server_is_called_another_one, tinc_has_an_old_address,
               the_vpn_depends_on_one_friend, the_vpn_knows_a_second_friend_and_never_calls, the_spf_record_says_mx,
               an_mta_sts_policy_names_the_old_mx, nobody_sets_the_clock, no_program_could_set_the_clock, a_name_server_goes_on_without_meshd),
    "zone": (the_name_servers_of_the_domain_are_dead, a_name_server_of_the_domain_has_missed_the_new_mx, the_name_servers_of_the_zone_above_are_dead,
             the_name_of_the_zone_is_missing, the_zone_above_has_lost_its_lines, the_name_server_has_stopped_before_meshd_began,
             the_zone_has_one_name_server, the_zone_above_has_lost_one_publisher, one_of_two_name_servers_has_stopped,
             a_name_server_keeps_its_copy_for_ever, a_publisher_has_left_and_is_still_named),
    "letters": (the_mail_server_of_a_relay_has_stopped, a_secondary_does_not_copy_any_more,
                the_relays_could_not_ask_dns_for_a_moment, letters_wait_for_somebody_who_is_denied,
                a_newcomer_has_the_line_of_ana_and_she_has_not_hers, a_newcomer_has_begun_with_relaying, the_server_was_stolen),
}


def main(build, group, *names):
    if os.getuid() != 0:
        print("1..0 # SKIP it needs root")
        return 0
    machine.enter()
    c, status = Community(build), 0
    begin(c)
    if group in ("servers", "firewalls"):  # their last fault needs five minutes
        shut(c["rosa"], f"iifname {NET}")
    known = {ALWAYS, *(remark["text"] for name in c.members for remark in c.status(name)["remarks"])}
    faults = [fault for fault in FAULTS[group] if not names or fault.__name__ in names]
    print(f"1..{len(faults)}")
    for number, fault in enumerate(faults, 1):
        what, start = fault.__name__.replace("_", " "), time.monotonic()
        try:
            done = heal(c, fault, known)
            c.mail.wait(c.mail.send(f"marta@{LUZ}"), SECONDS)
            print(f"ok {number} {what}: {done}\n# {time.monotonic() - start:.0f} s", flush=True)
        except Exception as error:
            print(f"not ok {number} {what}", flush=True)
            with contextlib.redirect_stdout(sys.stderr):
                print(f"{type(error).__name__}: {error}")
                status = status or c.explain() or 1
    return status


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
