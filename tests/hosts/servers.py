# SPDX-License-Identifier: GPL-3.0-or-later
"""The operator's mail server. All variants are Postfix, but differ in where they run and how they move.

move() applies a port change that meshctl describes in prose, and returns whether the text contained one.
operator.py runs literal commands, such as those printed for Debian's Postfix.
"""

import re

from tests.hosts import docker
from tests.support.machine import Machine
from tests.support.world import RESOLVER, USERS

LISTED_NETWORK = "203.0.113.192/26"  # the server treats these clients as blocklisted
KEY, CHAIN = "/etc/ssl/mail.key", "/etc/ssl/mail.crt"
SUBMISSION_PORT = 587


def make_certificate(machine, key=KEY, chain=CHAIN):
    options = f"-newkey ec -pkeyopt ec_paramgen_curve:P-256 -noenc -subj /CN={machine.host}"
    machine.sh(f"openssl req -x509 {options} -keyout {key} -out {chain}")


class Postfix:
    """Debian's Postfix on the host. `machine` holds its files and mailboxes."""

    def __init__(self, host_machine, domain, machine=None):
        self.machine = machine or host_machine
        make_certificate(host_machine)
        for path in (KEY, CHAIN):
            self.machine.write(path, host_machine.read(path), 0o600)
        self.machine.write(
            "/etc/postfix/boxes", "".join(f"{user}@{domain} {user}/Maildir/\n" for user in USERS)
        )
        self.machine.sh("chmod 777 /var/home")
        self.services(f"127.0.0.1:{SUBMISSION_PORT} inet n - n - - smtpd")
        self.configure(
            f"virtual_mailbox_domains={domain}",
            "virtual_mailbox_base=/var/home",
            "virtual_mailbox_maps=texthash:/etc/postfix/boxes",
            "virtual_uid_maps=static:5000",
            "virtual_gid_maps=static:5000",
            "smtpd_relay_restrictions=permit_mynetworks, reject_unauth_destination",
            f"smtpd_client_restrictions=check_client_access cidr:{{ {{{LISTED_NETWORK} REJECT listed}} }}",
            "smtpd_tls_security_level=may",
            f"smtpd_tls_key_file={KEY}",
            f"smtpd_tls_cert_file={CHAIN}",
            "smtp_connect_timeout=5s",
            "queue_run_delay=3s",
            "minimal_backoff_time=3s",
            "maximal_backoff_time=6s",
        )

    def configure(self, *parameters):
        self.machine.run("postconf", "-e", *parameters)

    def services(self, *lines):
        """Adds or replaces lines of master.cf."""
        self.machine.run("postconf", "-M", *("{}/{}={}".format(*line.split()[:2], line) for line in lines))

    def restrict(self, *restrictions):
        """Appends restrictions for untrusted clients."""
        old = self.machine.sh("postconf -h smtpd_recipient_restrictions").strip() or "permit_mynetworks"
        self.configure(f"smtpd_recipient_restrictions={', '.join((old, *restrictions))}")

    def start(self):
        """Starts or restarts the server."""
        self.machine.sh("systemctl restart postfix")

    def move(self, text):
        return False

    def shut_down(self):
        pass


class OtherProgram(Postfix):
    """Postfix disguised as another mail server, with processes named `program`.

    Only the name and listener are imitated. Like mox and Stalwart, it does not check whether an MX resolves
    to its own address. `change` is a regex for the printed instructions: its last group captures the new
    port, and an optional earlier group captures the address.
    """

    def __init__(self, host_machine, domain, program, address, change):
        machine = Machine("box", host_machine.host)
        machine.share_network(host_machine.pid)
        machine.write("/etc/resolv.conf", f"nameserver {RESOLVER}\n")
        super().__init__(host_machine, domain, machine)
        host_machine.unconfigure_postfix()
        self.port, self._program, self._address, self._change = 25, program, address, change
        self.port_options = lambda port: ""  # extra listener options
        machine.sh(
            f"cp -rs /usr/lib/postfix/sbin /usr/local/daemons; ln -s smtpd /usr/local/daemons/{program}"
        )
        machine.sh(f"ln -s /usr/lib/postfix/sbin/master /usr/local/sbin/{program}")
        machine.sh("postconf -MX smtp/inet; postconf -F '*/*/chroot=n'")
        self.configure(
            "daemon_directory=/usr/local/daemons",
            "inet_interfaces=loopback-only",
            f"myhostname={program}.localdomain",
            f"smtp_helo_name={machine.host}",
            f"smtpd_banner={machine.host} ESMTP",
        )
        self._service, self._master = None, None

    def start(self):
        if self._master:
            self._master.terminate()
            self._master.wait()
            self.machine.run("postconf", "-MX", f"{self._service}/inet")
        self._service = f"{self._address}:{self.port}"
        self.services(
            f"{self._service} inet n - n - - {self._program} {self.port_options(self.port)}".strip()
        )
        self.machine.sh("touch -d '10 seconds ago' /etc/postfix/*.cf")
        self._master = self.machine.start("setsid", self._program, "-s")

    def move(self, text):
        change = re.search(self._change, text)
        if not change:
            return False
        *address, port = change.groups()
        self._address, self.port = (*address, self._address)[0], int(port)
        self.start()
        return True


class Container(Postfix):
    """Postfix in a Docker container. `mappings` are the -p arguments."""

    _MAPPING = r"((?:\[[0-9a-f:]*\]:|[0-9.]+:)?\d+:25)"
    _CHANGES = (  # patterns with the groups `old` and `new`
        rf'"(?P<old>{_MAPPING})"[^"]* to "(?P<new>{_MAPPING})"',
        rf'(?P<new>{_MAPPING})"? instead of (?:-p |")?(?P<old>{_MAPPING})',
    )

    def __init__(self, host_machine, domain, engine, mappings):
        machine = Machine("box", host_machine.host)
        machine.write("/etc/resolv.conf", f"nameserver {RESOLVER}\n")
        super().__init__(host_machine, domain, machine)
        host_machine.unconfigure_postfix()
        self.engine, self.mappings = engine, mappings
        self._units = "postfix"
        self.configure("inet_protocols=ipv4", "mynetworks=127.0.0.0/8")

    def trust_gateway(self):
        self.configure(f"mynetworks=127.0.0.0/8 {docker.SUBNET}")

    def add_unit(self, unit):
        """Runs another service in the container."""
        self._units += f" {unit}"

    def start(self):
        self.machine.share_network(None)  # a restart of Docker has already ended the old container
        self.machine.sh(f"systemctl stop {self._units}")
        self.machine.share_network(self.engine.run(self.mappings))
        self.machine.sh(f"systemctl start {self._units}")

    def move(self, text):
        mappings = self.mappings
        if setting := re.search(r"SMTP_PORT=(\S*\d)", text):
            mappings = [f"{setting[1]}:25"]
        for change in (each for pattern in self._CHANGES for each in re.finditer(pattern, text)):
            mappings = [change["new"] if each == change["old"] else each for each in mappings]
        if mappings == self.mappings:
            return False
        self.mappings = mappings
        self.start()
        return True

    def shut_down(self):
        self.engine.shut_down()
