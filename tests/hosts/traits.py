# SPDX-License-Identifier: GPL-3.0-or-later
"""The ways real hosts differ from a clean install. To add one, write a function here.

A trait modifies the Host before correomesh is installed. Code after a `yield` runs once `status` is healthy,
and the oracle then checks the host again. Traits are applied in file order. PROJECT#NUMBER refers to a public
bug report that describes such a host.
"""

import dataclasses
import hashlib
import re
import typing

from tests.e2e import outbound_setup
from tests.e2e.homes import add_policyd_spf
from tests.hosts import docker, servers
from tests.hosts.host import DOMAIN, FRIENDS_DOMAIN
from tests.support import smtp
from tests.support.build import SOURCE
from tests.support.machine import Machine
from tests.support.router import Router
from tests.support.sandbox import wait_until
from tests.support.world import EXTERNAL, EXTERNAL_SENDER, REGISTRAR, RESOLVER, attach

MARTA = f"marta@{DOMAIN}"
TRAITS = {}  # by name


@dataclasses.dataclass(frozen=True)
class Trait:
    name: str
    apply: typing.Callable
    provides: frozenset  # parts of the host, such as "server"; only one trait may provide each
    needs: frozenset  # parts that another trait must provide
    excludes: frozenset  # parts that no trait may provide
    cause: str  # if set, remedies are allowed, and meshctl's output must match this regex
    finding: str  # `status` has to show these codes, separated by spaces
    cannot_work: bool  # setup may refuse


def trait(provides="", needs="", excludes="", cause="", finding="", cannot_work=False):
    """Registers a trait. Without `cause`, the host must work without any remedy."""

    def add(function):
        name, parts = function.__name__, [frozenset(each.split()) for each in (provides, needs, excludes)]
        TRAITS[name] = Trait(name, function, *parts, cause, finding, cannot_work)
        return function

    return add


def are_compatible(traits):
    taken = [part for each in traits for part in each.provides]
    needed = {"server"}.union(*(each.needs for each in traits))
    excluded = set().union(*(each.excludes for each in traits))
    return len(taken) == len(set(taken)) and needed <= set(taken) and excluded.isdisjoint(taken)


def traits_named(names):
    """Returns the traits in TRAITS order, adding Debian's Postfix if none provides a server."""
    if not any("server" in TRAITS[name].provides for name in names):
        names = [*names, "debian_postfix"]
    return [each for each in TRAITS.values() if each.name in names]


# --- The network ---


@trait(provides="ipv6")
def ipv6_switched_off(host):
    host.sh("sysctl -qw net.ipv6.conf.all.disable_ipv6=1 net.ipv6.conf.default.disable_ipv6=1")
    host.sh("echo '::1 localhost ip6-localhost ip6-loopback' >>/etc/hosts")


@trait(provides="ipv6 address")
def ipv6(host):
    host.add_ipv6()


@trait(provides="address")
def nat_without_hairpin(host):
    """A home router, or a cloud's elastic address: the machine cannot reach its own public address."""
    host.router = Router(host.machine)
    host.router.forward(25, 655)


@trait(provides="address")
def floating_address(host):
    """The public address is secondary, so outbound connections use a different one (mailcow#3369)."""
    public = host.machine.public
    host.sh(f"ip address add 203.0.113.77/24 dev wan; ip address delete {public}/24 dev wan", check=False)
    host.sh(f"ip address replace 203.0.113.77/24 dev wan; ip address add {public}/32 dev wan")
    host.sh(f"ip route replace default via {REGISTRAR}")


@trait(provides="address no_relay")
def carrier_grade_nat(host):
    """No inbound connections are possible, so the machine can only be a home (mailcow#2347)."""
    host.router = Router(host.machine)
    host.is_reachable = False


@trait(provides="address")
def tunnel_for_all_traffic(host):
    """The routing rules of wg-quick, and a strict reverse path filter (VPS-Wireguard-Nginx-Mailcow#8)."""
    host.sh(f"ip route add default via {REGISTRAR} table 51820; ip rule add not fwmark 51820 table 51820")
    host.sh("ip rule add table main suppress_prefixlength 0")
    host.sh("sysctl -qw net.ipv4.conf.all.src_valid_mark=1 net.ipv4.conf.all.rp_filter=1")


@trait()
def small_mtu(host):
    """Larger packets vanish without an ICMP message (docker-mailserver#4248)."""
    (host.router or host.machine).run("ip", "link", "set", "wan", "mtu", "1380")


@trait()
def hardened_system(host):
    """Root's umask is 077, and /tmp is noexec (emailwiz#195, mailinabox#609)."""
    host.shell_profile = "umask 077"
    host.sh("mount -o remount,noexec /tmp")


@trait()
def host_name_not_in_dns(host):
    """A typical cloud-init host name. The relay must find a name that resolves."""
    host.sh("hostname Debian_12; echo 127.0.1.1 Debian_12.localdomain Debian_12 >>/etc/hosts")
    yield
    host.sh(f"meshctl config set alert_to {EXTERNAL_SENDER}")

    def alerts():
        return [text for text in host.world.mail.inbox() if "\nSubject: [TEST]" in text]

    assert "invalid" not in wait_until("the strict receiver gets a test alert", alerts)[0]
    host.sh("meshctl config unset alert_to; meshctl relay-config")
    host.world.external.sh("grep -rlZ '^Return-Path: <>' /var/home/nico/Maildir/new | xargs -0 rm")
    if host.is_reachable:
        (banner,) = smtp.converse(to=host.machine.public, machine=host.world.external)
        assert host.world.dig(banner.split()[1], "A") == [host.machine.public], banner


# --- The mail server ---


@trait(provides="server postfix")
def debian_postfix(host):
    host.run_postfix()


@trait(provides="server postfix firewall", excludes="no_relay", cause="yunohost firewall open 2525")
def yunohost(host):
    """Generates the firewall and Postfix's files, so only changes made with its own commands last."""
    host.run_postfix()
    host.machine.write("/usr/local/bin/yunohost", (SOURCE / "tests/hosts/yunohost.sh").read_text(), 0o755)
    host.machine.write("/etc/yunohost/udp", "53\n")
    host.sh("touch /etc/yunohost/settings; yunohost firewall open 25 -p tcp postfix")
    yield
    host.world.run("ana", "meshctl setup exit")
    settings = outbound_setup.set_up(host.world, "luz")
    assert "postconf" not in settings
    (_, [password]), (_, commands) = [
        each for each in outbound_setup.printed_blocks(settings) if "YunoHost" in each[0]
    ]
    with host.machine.terminal("sh", "-ec", "\n".join([*commands, "echo applied; read _"])) as terminal:
        terminal.read_until("password: ")
        terminal.type(f"{password}\n")
        terminal.read_until("applied")
    assert host.sh("cat /etc/meshd/*/smarthost-password") == f"{password}\n"
    assert f"mesh:{password}" in host.sh("postconf -h smtp_sasl_password_maps")
    with host.machine.terminal("meshctl", "undo", "outbound") as terminal:
        outbound_setup.run_printed_commands(host.machine, terminal.read_until("[y/N]"))
    assert host.sh("postconf -h relayhost") == "\n"
    outbound_setup.run_printed_commands(host.machine, settings)  # the operator keeps the exit after all
    assert host.sh("postconf -h relayhost") == "[127.0.0.25]:925\n"
    host.sh("yunohost firewall open 443 -p tcp app; yunohost tools regen-conf postfix --force")
    assert host.sh("postconf -h relayhost") == "[127.0.0.25]:925\n"
    assert host.is_open("127.0.0.1", 26, host.machine) and "2525" in host.sh("nft list table inet filter")


@trait(provides="server postfix", excludes="no_relay", cause="port 25", finding="relay_mta_down")
def upgrade_restores_port_25(host):
    """A suite's upgrade restores its configuration files, moving Postfix back to port 25."""
    host.run_postfix()
    yield
    host.sh(
        "postconf -MX 127.0.0.1:25/inet localhost:25/inet; postconf -X best_mx_transport proxy_interfaces"
    )
    host.sh("postconf -F 26/inet/service=smtp; systemctl restart postfix")
    host.wait_until_red()

    def nothing_bounces():
        replies = [host.offer(host.machine.public, f"marta@{FRIENDS_DOMAIN}") for _ in range(12)]
        return not any(reply.startswith("5") for reply in replies)

    wait_until("ana's mail no longer bounces", nothing_bounces, interval=3)
    host.wait_until_red("ana")
    for _ in range(5):  # each check sends a canary, and all of them now arrive
        host.friend.sh("meshctl check", check=False)
        assert host.world.status("ana")["state"] == "failing" and nothing_bounces()


@trait(provides="server postfix")
def mail_in_a_box(host):
    """Greylists all mail, even to postmaster."""
    host.run_postfix()
    host.machine.add_packages("postgrey")
    host.sh("useradd -r -U postgrey; systemctl start postgrey")
    host.server.restrict("reject_unlisted_recipient", "check_policy_service inet:127.0.0.1:10023")


@trait(provides="server address")
def mox(host):
    """Listens on the public address but not on loopback."""
    host.run_program("mox", host.machine.public, r"Port: (\d+)")


@trait(provides="server", excludes="no_relay", cause="Stalwart")
def stalwart(host):
    """Requires authentication on every port except 25, until the operator changes that rule."""
    host.run_program("stalwart", "0.0.0.0", r"bind the \S+ listener to (\S+):(\d+)")
    login = (
        "-o {smtpd_sender_restrictions=check_sender_access static:{503 5.5.1 You must authenticate first.}}"
    )
    host.server.port_options = lambda port: "" if port == 25 else f"-o smtpd_delay_reject=no {login}"

    def exempt_the_port():
        host.server.port_options = lambda port: ""
        host.server.start()

    host.manual_steps["rejects external.*local_port"] = exempt_the_port  # initially overlooked


@trait(provides="server container docker_nat")
def mailcow(host):
    """Trusts the Docker gateway and tarpits clients that make errors."""
    host.run_container("mailcow/postfix", "25:25" if len(host.addresses) == 1 else "0.0.0.0:25:25")
    host.server.trust_gateway()
    host.server.configure(
        "smtpd_error_sleep_time=10s", "smtpd_soft_error_limit=3", "smtpd_hard_error_limit=5"
    )


@trait(provides="server container docker_nat")
def docker_mailserver(host):
    """Checks SPF, which the gateway fails. Bans any client, even the gateway, after six failures."""
    host.run_container("mailserver/docker-mailserver", "25:25")
    box = host.server.machine
    host.server.restrict(add_policyd_spf(box))
    box.add_packages("fail2ban")
    jail = "[postfix]\nenabled=true\nbackend=polling\nbanaction=nftables-allports\nignoreself=false\n"
    box.write(
        "/etc/fail2ban/jail.local", f"[sshd]\nenabled=false\n{jail}bantime=1w\nfindtime=1w\nmaxretry=6\n"
    )
    host.server.add_unit("fail2ban")


@trait(provides="server container docker_nat ipv6 address")
def mailu(host):
    """Published only on the public IPv4 address of a dual-stack host. Trusts its subnet."""
    host.add_ipv6()
    host.run_container("mailu/nginx", f"{host.machine.public}:25:25")
    host.server.trust_gateway()


@trait(provides="server container docker_nat ipv6 address", cause="open relay", finding="open_relay")
def published_without_an_address(host):
    """Published on all addresses. IPv6 clients arrive through docker-proxy, which the server trusts."""
    mailu(host)
    yield
    host.server.mappings = [each.partition(":")[2] for each in host.server.mappings]
    host.server.start()
    host.wait_until_red()


@trait(provides="server container address no_relay", cause="proxy", finding="client_hidden_by_proxy")
def published_at_loopback(host):
    """Runs behind a tunnel or reverse proxy, so all connections come through docker-proxy."""
    host.run_container("mail-server", "127.0.0.1:25:25")
    host.server.trust_gateway()
    host.is_reachable = False


@trait(provides="server container ipv6 address", cause="open relay|relays mail")
def open_relay_by_ipv6(host):
    """Already an open relay, because IPv6 clients arrive via docker-proxy (mailcow-dockerized-docs#858)."""
    host.add_ipv6()
    host.run_container("mailcow/postfix", "25:25")
    host.server.trust_gateway()
    yield
    assert not host.open_relays()


@trait(provides="server container address hidden_clients", cause="proxy")
def docker_without_iptables(host):
    """All clients arrive through docker-proxy, so the server never sees their addresses (Mailu#332)."""
    host.run_container("mail-server", "25:25", uses_iptables=False)
    host.sh(f"iptables -t nat -A POSTROUTING -s {docker.SUBNET} -o wan -j MASQUERADE")


@trait(provides="server container")
def docker_without_proxy(host):
    """With `userland-proxy: false`, no host process accepts the connections (docker-mailserver#1405)."""
    host.run_container("mailserver/docker-mailserver", "0.0.0.0:25:25", uses_proxy=False)


# --- Mail server configuration ---

_NGINX = """load_module /usr/lib/nginx/modules/ngx_mail_module.so;
events {}
http { access_log off; server { listen 127.0.0.1:8000; location / {
    add_header Auth-Status OK; add_header Auth-Server 127.0.0.1; add_header Auth-Port 10025; return 200;
} } }
mail { server_name mail.luz.example; auth_http 127.0.0.1:8000; proxy_pass_error_message on;
    server { listen 25; protocol smtp; smtp_auth none; } }
"""


@trait(provides="listener", needs="container", cause="mail server")
def front_outlives_postfix(host):
    """Mailu's nginx sends the greeting and proxies clients with XCLIENT. The Postfix behind it then dies."""
    box = host.server.machine
    box.add_packages("nginx", "libnginx-mod-mail")
    box.write("/etc/nginx/nginx.conf", _NGINX)
    box.sh("mkdir -p /var/lib/nginx /var/log/nginx; postconf -F smtp/inet/service=127.0.0.1:10025")
    host.server.configure("smtpd_authorized_xclient_hosts=127.0.0.1")
    host.server.add_unit("nginx")
    yield
    box.sh("systemctl stop postfix")
    assert not host.offer(host.friend.public, MARTA, host.new_client_address()).startswith("5")
    host.wait_until_red()
    host.manual_steps["mail server"] = lambda: box.sh("systemctl start postfix")


@trait(needs="docker_nat")
def container_bans_a_client(host):
    """A ban must apply through a relay too. Falling back to docker-proxy would bypass it."""
    yield
    banned = host.new_client_address()
    host.server.machine.sh(f"iptables -I INPUT -s {banned} -j REJECT")
    reply = host.offer(host.friend.public, MARTA, banned)
    assert reply.startswith("4"), reply


@trait()
def wildcard_spf(host):
    """SPF fails for every HELO name under the domain except the mail server's."""
    host.records += [(f"*.{DOMAIN}", "TXT", '"v=spf1 -all"'), (f"mail.{DOMAIN}", "TXT", '"v=spf1 a -all"')]
    host.server.restrict(add_policyd_spf(host.server.machine))


@trait(excludes="hidden_clients")  # such a server would reject all mail even before setup
def server_requires_ptr(host):
    """Neither Docker's gateway nor a synthetic probe address has a PTR record (docker-mailserver#2970)."""
    host.world.set_reverse_names({EXTERNAL: "mail.outside.example"})
    host.server.restrict("reject_unknown_client_hostname")
    host.server.configure("unknown_client_reject_code=550")


@trait()
def server_checks_helo(host):
    """ISPConfig requires a fully qualified HELO name other than its own (ispconfig_setup#179)."""
    own_names = f"inline:{{ {DOMAIN}=REJECT, mail.{DOMAIN}=REJECT }}"
    host.server.restrict("reject_non_fqdn_helo_hostname", f"check_helo_access {own_names}")


@trait(provides="listener")
def server_requires_tls(host):
    """An attempt at hardening (docker-mailserver#1489)."""
    host.server.configure("smtpd_tls_security_level=encrypt")
    host.world.external.sh("postconf -e smtp_tls_security_level=may; systemctl reload postfix")


@trait(provides="listener", needs="container")
def postscreen(host):
    """Delays the greeting for new clients, as most mail suites do (docker-mailserver#3298)."""
    host.server.services("smtp inet n - n - 1 postscreen", "smtpd pass - - n - - smtpd")
    host.server.configure("postscreen_greet_action=enforce")


@trait(needs="container", excludes="no_relay", cause="exim4", cannot_work=True)
def exim_preinstalled(host):
    """The relay needs the postfix package, and installing it would remove Exim (mailcow#63)."""
    status = host.machine.read("/var/lib/dpkg/status")
    status = re.sub(r"^Package: postfix(-lmdb)?\n.*?\n\n", "", status, flags=re.M | re.S)
    exim = "Package: exim4-daemon-light\nStatus: install ok installed\nVersion: 4\nArchitecture: all\n"
    host.machine.write("/var/lib/dpkg/status", f"{status}{exim}Provides: mail-transport-agent\n")


@trait(needs="postfix", excludes="no_relay", cause=r"third\.example")
def backup_mx_for_third_party(host):
    """The relay would defer the third party's mail. Once warned, the operator drops that domain."""
    host.server.configure("relay_domains=third.example")
    host.world.set_zone("third.example", f"@ MX 10 mail.outside.example.\n@ MX 20 mail.{DOMAIN}.")
    host.manual_steps[r"third\.example"] = lambda: host.sh(
        "postconf -X relay_domains; systemctl reload postfix"
    )


# As a renewal hook and our timer would. An smtpd that started with bad files refuses STARTTLS until it exits.
_RELOAD_CERTIFICATE = "systemctl try-reload-or-restart postfix; meshctl relay-config"


@trait(provides="certificate", excludes="no_relay", cause="certificate")
def certificate_goes_missing(host):
    yield
    host.sh(f"mv {servers.CHAIN} {servers.CHAIN}.gone; {_RELOAD_CERTIFICATE}")
    host.manual_steps["certificate"] = lambda: host.sh(
        f"cp {servers.CHAIN}.gone {servers.CHAIN}; {_RELOAD_CERTIFICATE}"
    )
    assert host.offer(host.machine.public, f"marta@{FRIENDS_DOMAIN}").startswith("2")


@trait(provides="certificate", excludes="no_relay", cause="certificate")
def certificate_does_not_match(host):
    """A renewal has written the new certificate, but not its key."""
    yield
    servers.make_certificate(host.machine, key="/tmp/new.key")
    host.sh(_RELOAD_CERTIFICATE)
    host.manual_steps["certificate"] = lambda: host.sh(
        f"cp /tmp/new.key {servers.KEY}; {_RELOAD_CERTIFICATE}"
    )
    assert host.offer(host.machine.public, f"marta@{FRIENDS_DOMAIN}").startswith("2")


# --- The firewall ---


@trait(provides="firewall", cause="ufw")
def ufw(host):
    """Docker's published ports bypass ufw, so a container host has no rule for port 25."""
    host.machine.add_packages("ufw")
    host.sh("cp /usr/share/ufw/iptables/*.rules /usr/share/ufw/ufw.conf /etc/ufw")
    if not isinstance(host.server, servers.Container):
        host.sh("ufw allow 25/tcp")
    host.sh("ufw allow 22/tcp; ufw --force enable")


@trait(provides="firewall")
def oracle_cloud(host):
    """Oracle's images reject TCP to link-local addresses, which the metadata service uses."""
    host.sh("iptables -A OUTPUT -d 169.254.0.0/16 -p tcp -j REJECT --reject-with tcp-reset")


@trait(provides="firewall", needs="postfix", cause="firewall|external ones")
def only_127_on_lo(host):
    """An anti-spoofing rule found in many guides."""
    host.sh("iptables -A INPUT -i lo ! -s 127.0.0.0/8 -j DROP")


@trait(provides="firewall", needs="postfix", cause="firewall", finding="client_blocked loopback_filtered")
def only_127_on_lo_in_nftables(host):
    """The operator adds the same rule later, in a custom nftables table."""
    yield
    chain = "chain incoming { type filter hook input priority 0; iif lo ip saddr != 127.0.0.0/8 drop; }"
    host.machine.run("nft", f"table inet guard {{ {chain}; }}")
    host.wait_until_red()


@trait(provides="firewall", needs="docker_nat", cause="proxy")
def firewall_reload_flushes_nat(host):
    """Until Docker restarts and restores its rules, all clients use docker-proxy (docker/roadmap#867)."""
    yield
    host.sh("iptables -t nat -F; iptables -t nat -X")
    reply = host.offer(host.friend.public, MARTA, host.new_client_address())
    assert reply.startswith("4") or MARTA in host.world.queue("ana"), f"sent via docker-proxy: {reply}"
    host.wait_until_red()

    def restart_docker():
        host.server.engine.restart()
        host.server.start()

    host.manual_steps["restart [Dd]ocker"] = restart_docker


# --- The resolver ---


@trait(provides="resolver")
def resolved(host):
    """Debian's default setup, with LLMNR. The friend drops LLMNR queries, as most firewalls do."""
    host.machine.add_packages("systemd-resolved")
    host.machine.write("/etc/systemd/resolved.conf.d/dhcp.conf", f"[Resolve]\nDNS={RESOLVER}\n")
    host.sh("getent passwd systemd-resolve || useradd -r -U systemd-resolve")
    host.sh("[ -s /etc/machine-id ] || systemd-machine-id-setup; systemctl start systemd-resolved")
    host.sh("ln -sf /run/systemd/resolve/stub-resolv.conf /etc/resolv.conf")
    for machine in (host.friend, host.world.external):
        machine.sh("iptables -A INPUT -p tcp --dport 5355 -j DROP")


@trait(provides="resolver")
def resolver_answers_for_the_host(host):
    """Newer versions of systemd-resolved answer for local names from /etc/hosts, with no MX record."""
    zone = f'local-zone: "{DOMAIN}." transparent\n local-data: "{DOMAIN}. A 127.0.1.1"'
    server = f'server:\n interface: 127.0.0.53\n chroot: ""\n module-config: "iterator"\n {zone}\n'
    host.machine.write(
        "/etc/unbound/unbound.conf", f'{server}forward-zone:\n name: "."\n forward-addr: {RESOLVER}\n'
    )
    host.sh("systemctl start unbound; echo nameserver 127.0.0.53 >/etc/resolv.conf")


@trait(needs="no_relay")
def port_53_redirected(host):
    """The router sends every DNS query to the LAN's resolver, as guides for Pi-hole recommend."""
    for protocol in "udp", "tcp":
        host.sh(
            f"nft 'add table ip pihole; add chain ip pihole out {{ type nat hook output priority -100; }}; "
            f"add rule ip pihole out ip daddr != 127.0.0.0/8 {protocol} dport 53 dnat to {RESOLVER}'"
        )


@trait(cause="resolver", finding="resolver_down")
def resolver_dies(host):
    yield
    host.sh(f"iptables -I OUTPUT -d {RESOLVER} -j REJECT; systemctl try-restart systemd-resolved unbound")
    host.manual_steps["resolver"] = lambda: host.sh(
        f"iptables -D OUTPUT -d {RESOLVER} -j REJECT", check=False
    )
    host.world.wait_for_output("luz", "meshctl --json check", "resolver_down")


# --- The DNS zone ---

WEB_HOST = "203.0.113.80"


def _add_web_host(host):
    """Hosts the domain's website at a provider that runs a mail server on the same address."""
    web = Machine("web", "web.outside.example")
    attach(web, "wan", WEB_HOST)
    web.sh("postconf -e smtpd_relay_restrictions=reject_unauth_destination; systemctl start postfix")
    host.records.append((DOMAIN, "A", WEB_HOST))


@trait(provides="zone")
def new_domain(host):
    """The domain has no MX record yet."""
    _add_web_host(host)
    host.records = [each for each in host.records if each[1] != "MX"]


@trait(provides="zone", cause="[Pp]rox")
def cloudflare(host):
    """A records are proxied by default. An MX that points to one is rewritten to _dc-mx.HASH."""
    unproxied = set()

    def hidden(name):
        return f"_dc-mx.{hashlib.sha256(name.encode()).hexdigest()[:12]}.{DOMAIN}"

    def served(records):
        proxied = {owner for owner, kind, _ in records if kind == "A"} - unproxied
        for owner, kind, value in records:
            if kind == "A" and owner in proxied:
                yield from [(owner, "A", WEB_HOST), (hidden(owner), "A", value)]
            elif kind == "MX" and (target := value.split()[1].rstrip(".")) in proxied:
                yield owner, "MX", f"{value.split()[0]} {hidden(target)}."
            else:
                yield owner, kind, value

    def switch_the_proxy_off():
        unproxied.update(owner for owner, _, _ in host.records if owner != f"mail.{DOMAIN}")
        host.publish_zone()

    host.dns_provider = served
    host.manual_steps["DNS only"] = switch_the_proxy_off
