# SPDX-License-Identifier: GPL-3.0-or-later
"""Adds Postfix, the name servers and a sender to the agents. Needs root and footprint.installed().

The name servers, dig and the sender run without loopback_vpn.c, so they use the kernel's addresses and ports.
"""

import mailbox
import shutil
import smtplib

from tests.support import sandbox
from tests.tools.demo import footprint, sender
from tests.tools.demo.agents import ADDRESSES, Agents

MACHINES = {"registrar": 2, "resolver": 3, "external": 4, **ADDRESSES}  # the last byte of their addresses
RELAYS = ("ana", "rosa")
POOL = "mx.libre.example"
SMTP_PORT, TRANSFER_PORT, DNS_PORT = 20025, 20042, 20053  # the kernel's ports for 25, 42 and 53
HOME_PORT = 26


def public_address(name):
    return f"203.0.113.{MACHINES[name]}"


def _kernel_address(name):
    return f"127.0.113.{MACHINES[name]}"


POSTFIX_ON_LOOPBACK = "inet_protocols=ipv4 'import_environment=MAIL_CONFIG LD_PRELOAD DEMO_MACHINE'"
HOME_MAIN_CF = """\
compatibility_level = 3.6
myhostname = mail.luz.example
queue_directory = {directory}/queue
data_directory = {directory}/data
maillog_file = /dev/stdout
mynetworks =
alias_maps =
smtpd_peername_lookup = no
smtpd_upstream_proxy_protocol = haproxy
default_transport = error
virtual_mailbox_domains = luz.example tienda.example
virtual_mailbox_base = {directory}/mail
virtual_mailbox_maps = inline:{{marta@luz.example=marta/, postmaster@luz.example=postmaster/,
    marta@tienda.example=marta/, postmaster@tienda.example=postmaster/}}
virtual_uid_maps = static:65534
virtual_gid_maps = static:65534
"""
NSD_CONF = f"""\
remote-control:
    control-enable: no
server:
    port: {DNS_PORT}
    do-ip6: no
    username: ""
    pidfile: ""
    database: ""
    zonelistfile: ""
    xfrdfile: ""
    zonesdir: "."
    xfrdir: "."
    xfrd-reload-timeout: 0
    rrl-ratelimit: 0
    minimal-responses: yes
"""
PUBLISHER_CONF = f"""{NSD_CONF}\
    ip-address: {_kernel_address("ana")}
    ip-address: 127.1.0.{MACHINES["ana"]}
zone:
    name: {POOL}
    request-xfr: AXFR 127.1.0.{MACHINES["ana"]}@{TRANSFER_PORT} NOKEY
    allow-notify: 127.0.0.0/8 NOKEY
"""
UNBOUND_CONF = f"""\
server:
    interface: {_kernel_address("resolver")}@{DNS_PORT}
    outgoing-interface: {_kernel_address("resolver")}
    do-ip6: no
    do-not-query-localhost: no
    do-not-query-address: 203.0.113.0/24
    username: ""
    chroot: ""
    pidfile: ""
    directory: ""
    use-syslog: no
    module-config: iterator
    qname-minimisation: no
    cache-max-ttl: 1
stub-zone:
    name: .
    stub-addr: {_kernel_address("registrar")}@{DNS_PORT}
stub-zone:
    name: {POOL}
    stub-addr: {_kernel_address("ana")}@{DNS_PORT}
"""
ZONE_HEAD = "$TTL 5\n@ SOA ns.example. root.example. 1 60 60 60 5\n@ NS ns.example.\n"
DIG = f"dig -r -b {_kernel_address('external')} -p {DNS_PORT} @{_kernel_address('resolver')}"


class Servers(Agents):
    """luz is a home, ana and rosa are relays, and ana publishes the pool."""

    shell_functions = f'dig() {{ env -u LD_PRELOAD {DIG} "$@"; }}\n'

    def __init__(self, build, directory, screen):
        super().__init__(build, directory, screen)
        self.mx = None  # luz's host name in the pool
        self.sent = 0  # messages that a relay accepted; each has its number as the subject
        # Other users may be unable to read the build directory.
        self._library = shutil.copy(build.path("tests/tools/demo/loopback_vpn.so"), directory)
        sandbox.run("chmod", "755", self._library)

    def environment(self, name):
        return {**super().environment(name), "LD_PRELOAD": self._library, "DEMO_MACHINE": str(MACHINES[name])}

    def init(self, name, options=""):
        internet = f"--resolvers {public_address('resolver')} --test-networks 203.0.113.0/24"
        super().init(name, f"{options} --pool {POOL} {internet}")

    def set_up(self):
        for name in MACHINES:
            (self.directory / name).mkdir()
        self._set_up_home()
        self._start_name_servers()
        self._set_up_relay("ana", "--publish yes")
        self._set_up_relay("rosa")

    # --- Postfix ---

    def _set_up_home(self):
        directory, address = self.directory / "luz", self.vpn_address("luz")
        sandbox.write(directory / "main.cf", HOME_MAIN_CF.format(directory=directory))
        self.sh(
            "luz",
            f"""cp /usr/share/postfix/master.cf.dist master.cf
            postconf -c . -e {POSTFIX_ON_LOOPBACK}
            postconf -c . -F '*/*/chroot=n' smtp/inet/service={address}:{HOME_PORT}
            install -d -o 65534 mail
            mkdir -p queue/pid
            cd queue
            install -d -o postfix ../data active bounce defer deferred incoming maildrop private public""",
        )
        self._start_postfix("luz", "postfix", directory, "$(postconf -dh daemon_directory)/master -s")
        self.init("luz", f"--public-address '' --home '{address} {HOME_PORT} proxy'")
        key = self.sh("luz", "meshctl key").split()[2]
        self.mx = f"{key[:16]}.{POOL}"

    def _set_up_relay(self, name, options=""):
        """Replaces `meshctl setup relay`, which needs systemd and all of port 25."""
        for path in footprint.RELAY_DIRECTORIES:
            link = self.directory / name / path
            link.parent.mkdir(parents=True, exist_ok=True)
            link.symlink_to(f"/{path}")
        self.init(name, f"--public-address {public_address(name)} --relay yes {options}")
        sandbox.write(self.directory / name / "etc/meshd/undo/relay", f"instance\t{name}\n")
        config = f"/etc/meshd-relay/{name}"
        self.sh(
            name,
            rf"""(umask 077; openssl req -x509 -noenc -subj /CN=mx -keyout - >etc/meshd/{name}/mx.pem)
            meshctl relay-config
            postconf -c {config} -e {POSTFIX_ON_LOOPBACK}
            sed -i 's/^25\t.*/{self.vpn_address(name)}:&\n{public_address(name)}:&/' {config}/master.cf""",
        )
        self._start_postfix(name, "relay", config, f'sh "$MESHD_SHARE/instance/run.sh" {name}')

    def _start_postfix(self, name, daemon, config, line):
        log = self.log(name, daemon)
        sandbox.write(log, "")
        shutil.chown(log, "postfix")  # postlogd reopens it
        self.start(name, daemon, f"env -C {config} MAIL_CONFIG={config} {line}", "daemon started")

    # --- DNS ---

    def _start_name_servers(self):
        zones = {
            ".": f"example NS ns.example.\nns.example A {public_address('registrar')}",
            "example.": f"luz NS ns\ntienda NS ns\nlibre NS ns\nns A {public_address('registrar')}",
            "libre.example.": f"mx NS ana.mx\nana.mx A {public_address('ana')}",
            "luz.example.": f"@ MX 10 {self.mx}.",
            "tienda.example.": f"@ MX 10 {self.mx}.",  # for a `domain add` at the prompt
        }
        registrar_conf = f"{NSD_CONF}    ip-address: {_kernel_address('registrar')}\n"
        for zone, records in zones.items():
            sandbox.write(self.directory / f"registrar/{zone}zone", f"{ZONE_HEAD}{records}\n")
            registrar_conf += f"zone:\n    name: {zone}\n    zonefile: {zone}zone\n"
        self._start_name_server("registrar", "nsd", registrar_conf)
        self._start_name_server("ana", "nsd", PUBLISHER_CONF)
        self._start_name_server("resolver", "unbound", UNBOUND_CONF)
        self.wait("external", "dig +short MX luz.example", self.mx)

    def _start_name_server(self, name, program, config):
        sandbox.write(self.directory / name / f"{program}.conf", config)
        self.start(name, program, f"env -u LD_PRELOAD {program} -d -c {program}.conf")

    def ask_name_server(self, name, host):
        """Returns the sorted addresses that a machine's name server lists for a host, one per line."""
        dig = f"env -u LD_PRELOAD dig -r +short -p {DNS_PORT} @{_kernel_address(name)}"
        return self.sh("external", f"{dig} {host} | sort")

    # --- mail ---

    def connect(self, relay):
        """Returns an SMTP connection from the external machine to a relay."""
        source = (_kernel_address("external"), 0)
        return smtplib.SMTP(_kernel_address(relay), SMTP_PORT, sender.HOST, sandbox.WAIT_SECONDS, source)

    def send(self, relay, recipient=sender.RECIPIENT):
        """Sends one message from the external machine. Shows and returns the relay's last reply."""
        reply = sender.submit(self.connect(relay), sender.compose(recipient, str(self.sent + 1)))
        if reply.startswith("250 "):
            self.sent += 1
        self.screen.quote(f"external -> {relay}: message for {recipient}")
        self.screen.quote(f"    {reply}")
        return reply

    def arrived(self):
        """Returns the sorted numbers of the messages in the recipient's mailbox."""
        messages = mailbox.Maildir(self.directory / "luz/mail/marta", create=False)
        return sorted(int(message["Subject"]) for message in messages)
