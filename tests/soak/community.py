# SPDX-License-Identifier: GPL-3.0-or-later
"""The soak test's community: its members, their services, and cheap ways to inspect them.

ana   relay, and publisher with NSD
rosa  relay in front of its own Postfix, the home of rosa.example; publisher with Knot
paz   relay with a dynamic address
luz   home with Postfix, postscreen, SPF, greylisting and DMARC; no public address
eva   home with Exim and a DNSBL; no public address
leo   hostile relay for luz and eva; lies in its card and beacon, and drops all mail except canaries
teo   hostile friend of the publishers; creates fake members
sol   home with Postfix and no pool; its static MX lists its relays' addresses
ivo   relay for sol, running the container image (only with --image)

They use the VPN that `meshctl init` creates. The pool is signed. shop.example moves between luz and eva. luz
sends its mail through ana and rosa. The small community of dev/check --all omits sol, the outsider and
outbound mail, and its disks lose no data in a power cut.
"""

import contextlib
import dataclasses
import glob
import json
import os
import shutil
import signal
import socket
import threading

import dns.exception
import dns.flags
import dns.message
import dns.query
import dns.rdatatype

from tests.e2e import homes, outbound_setup, publishers, scenario
from tests.soak import disks, image, outsider
from tests.support import dnssec, sandbox
from tests.support.community import INGRESS, RELAY, Community
from tests.support.sandbox import wait_until
from tests.support.world import NET, PUBLIC_NETWORK

MESHD, VPN_MONITOR, TINC = f"meshd@{NET}", f"meshd-vpn@{NET}", f"tinc@{NET}"
OUR_UNITS = (MESHD, INGRESS, VPN_MONITOR)  # on every member
STATE, INGRESS_STATE = f"/var/lib/meshd/{NET}", f"/var/lib/meshd-ingress/{NET}"
RELAY_QUEUE = f"/var/spool/meshd-relay/{NET}"
RELAY_TEMPLATE = "/usr/local/share/meshd/instance/main.cf"
DEFER_JUNK = "/etc/exim4/defer-junk"  # while this file exists, eva defers outsider.DEFERRED_SENDER
BACKUP, STATE_BACKUP = "/var/backup.tar", "/var/backup-state"

PUBLISHERS = {"ana": "nsd", "rosa": "knot"}
RELAYS = ("ana", "rosa", "paz")  # the honest ones. Each serves all POOL_HOMES
HOMES = {"rosa": "rosa.example", "luz": "luz.example", "eva": "eva.example", "sol": "sol.example"}
POOL_HOMES, STATIC_HOME = ("rosa", "luz", "eva"), "sol"
HONEST = ("ana", "rosa", "paz", "luz", "eva", STATIC_HOME)
LIAR, SYBIL = "leo", "teo"
IMAGE_RELAY, _IMAGE_RELAY_NUMBER = "ivo", 13  # not in MEMBERS, since the image supervises its services
FILTERED_HOMES = ("luz", "eva")  # these are also the liar's victims, and both have mailboxes for the shop
SENDING_HOME, EXITS = "luz", ("ana", "rosa")
SHOP = "shop.example"
SENDER_HOST = "mail.outside.example"
SETUP_SECONDS = 600

# Postfix's timers, 30 times as fast as by default, and without most of the back-off
FAST_RETRIES = ("queue_run_delay=10s", "minimal_backoff_time=10s", "maximal_backoff_time=30s")

# name: (the last byte of its address, options of `meshctl init`, its services besides the VPN and ours)
MEMBERS = {
    "ana": (11, "--public-address 203.0.113.11", ("nsd",)),
    "rosa": (12, "--public-address 203.0.113.12", ("postfix", "knot")),
    "paz": (40, "--public-address auto", ()),
    "luz": (60, "--public-address ''", ("postfix", "postgrey", "opendkim", "opendmarc")),
    "eva": (70, "--public-address '' --mta exim", ("exim4",)),
    LIAR: (31, "--public-address 203.0.113.31", ()),
    SYBIL: (32, "--public-address ''", ()),
    STATIC_HOME: (80, "--public-address ''", ("postfix",)),
}
FRIENDSHIPS = {
    "ana": ("rosa", "paz", "luz", "eva", LIAR, SYBIL),
    "rosa": ("paz", "luz", "eva", SYBIL),
    "paz": ("luz", "eva"),
    LIAR: FILTERED_HOMES,
    STATIC_HOME: ("ana", "rosa", IMAGE_RELAY),
}

# Our programs read their clock offset from /etc/clock. All other programs use the host's time.
_FAKE_CLOCK = f"{publishers.FAKETIME} FAKETIME_CACHE_DURATION=1 NO_FAKE_STAT=1"
_INVENTED_COUNT = 6
_ANSWER_SECONDS = 2


@dataclasses.dataclass(frozen=True)
class Layout:
    """Selects the community's members."""

    is_small: bool = False
    image: str = None  # the path of an archive from dev/image

    @property
    def members(self):
        names = [name for name in MEMBERS if name != STATIC_HOME or not self.is_small]
        return [*names, IMAGE_RELAY] if self.image else names


def honest_friends(name):
    return [
        other for other in HONEST if other in FRIENDSHIPS.get(name, ()) or name in FRIENDSHIPS.get(other, ())
    ]


def our_units_of(name):
    return (*OUR_UNITS, RELAY) if name in (*RELAYS, LIAR) else OUR_UNITS


def units_of(name):
    """Returns all services of a member, in the order in which they start."""
    return () if name == IMAGE_RELAY else (TINC, *MEMBERS[name][2], *our_units_of(name))


def _running_processes():
    """Returns {process id: (parent, session)} for the whole sandbox."""
    processes = {}
    for pid in filter(str.isdigit, os.listdir("/proc")):
        with contextlib.suppress(OSError):
            state, parent, _, session = sandbox.read(f"/proc/{pid}/stat").rpartition(")")[2].split()[:4]
            if state != "Z":
                processes[int(pid)] = int(parent), int(session)
    return processes


def send_signal(pid, number):
    with contextlib.suppress(ProcessLookupError):
        os.kill(pid, number)


def _remove_stale_clock_files():
    """libfaketime names these after a process, and fails in a later one that gets the same id."""
    for path in glob.glob("/dev/shm/*faketime_*"):
        if not os.path.exists(f"/proc/{path.rpartition('_')[2]}"):
            with contextlib.suppress(FileNotFoundError):
                os.unlink(path)


class SoakCommunity(Community):
    """Empty until SETUP_STEPS have run."""

    def __init__(self, build, layout):
        super().__init__(build, vpn="none")
        self.layout = layout
        self.outsider = None if layout.is_small else outsider.Outsider()
        self.mx_hosts, self.key_lines, self.disks = {}, {}, {}
        self.disks_lock = threading.Lock()  # hold this to prevent disks from losing power
        self.addresses = {}  # name: all public addresses that its machine has had
        self.shop_owner = FILTERED_HOMES[0]
        self.stopped = set()  # (name, unit) for services that were stopped deliberately

    def present(self, names):
        """Filters `names` to the members in this layout."""
        return [name for name in names if name in self.layout.members]

    def relays_of(self, home):
        """Returns a home's honest relays."""
        return self.present(FRIENDSHIPS[home]) if home == STATIC_HOME else RELAYS

    def domains_of(self, name):
        if name not in HOMES:
            return []
        return [HOMES[name], SHOP] if name == self.shop_owner else [HOMES[name]]

    def owner_of(self, address):
        """Returns the member that has or had this public address, or else the address."""
        return next((name for name in self.addresses if address in self.addresses[name]), address)

    def mx_record(self, name):
        return f"@ MX 10 {self.mx_hosts[name]}."

    def set_clock(self, name, offset):
        """`offset` is as for libfaketime, such as "-3d"."""
        self[name].write("/etc/clock.new", f"{offset}\n")
        os.rename(self[name].path("/etc/clock.new"), self[name].path("/etc/clock"))

    def extend_relay(self, name, *parameters):
        """Appends to a relay's main.cf template. Takes effect on the next `relay-config`."""
        self[name].write(RELAY_TEMPLATE, "\n".join((self[name].read(RELAY_TEMPLATE), *parameters, "")))

    # --- services ---

    def _read_number(self, name, path):
        try:
            return int(self[name].read(path))
        except (FileNotFoundError, ValueError):
            return None

    def pid(self, name, unit):
        """Returns a service's main PID, or None if that process has exited."""
        pid = self._read_number(name, f"/run/{unit}.pid")
        return pid if os.path.exists(f"/proc/{pid}") else None

    def processes(self, name, unit):
        """Returns all of a service's PIDs, including processes that outlived the main one."""
        family = {self._read_number(name, f"/run/{unit}.pid")}
        if unit == "postfix":  # its master has a session of its own
            family.add(self._read_number(name, "/var/spool/postfix/pid/master.pid"))
        running = _running_processes()
        while more := {pid for pid, links in running.items() if family.intersection(links)} - family:
            family |= more
        return sorted(family.intersection(running))

    def milters(self, name):
        """Returns the ids of a relay's meshd-milter processes: the parent, and its workers."""
        pids = []
        for pid in self.processes(name, RELAY):
            with contextlib.suppress(OSError):
                if sandbox.read(f"/proc/{pid}/comm") == "meshd-milter\n":
                    pids.append(pid)
        return pids

    def milter_workers(self, name):
        milters, running = set(self.milters(name)), _running_processes()
        return [pid for pid in milters if milters.intersection(running.get(pid, ()))]

    def kill(self, name, *units):
        """Kills all processes of these services with SIGKILL."""

        def are_gone():
            pids = [pid for unit in units for pid in self.processes(name, unit)]
            for pid in pids:
                send_signal(pid, signal.SIGKILL)
            return not pids and not any(self.pid(name, unit) for unit in units)

        self.stopped.update((name, unit) for unit in units)
        wait_until(f"{units} at {name} have ended", are_gone, interval=0.1)

    def stop_ours(self, name):
        self.stopped.update((name, unit) for unit in our_units_of(name))
        self[name].sh(f"systemctl stop {' '.join(our_units_of(name))}")

    def start(self, name):
        """Starts each service whose main process has exited, first killing leftover processes as systemd
        does.
        """
        _remove_stale_clock_files()
        for unit in units_of(name):
            if not self.pid(name, unit):
                self.kill(name, unit)
                self[name].sh(f"{_FAKE_CLOCK if unit in OUR_UNITS else ''} systemctl start {unit}")
            self.stopped.discard((name, unit))

    def unexpected_exit(self, name, unit):
        """Returns a service's exit status (128 + N for signal N), or None if it is running or was stopped."""
        status = self._read_number(name, f"/run/{unit}.status")
        return None if (name, unit) in self.stopped or self.pid(name, unit) else status

    def hostile_command(self, victim, arguments):
        """Returns the hostile-peer command line for an attack on `victim`."""
        own, other = (self.key_lines[name].split()[3] for name in (SYBIL, victim))
        return f"hostile-peer /etc/meshd/{NET}/key {own} {other} {arguments}"

    # --- observations without spawning processes ---

    def ask(self, name, command):
        """Returns meshd's result for a command of the control protocol, or None if it does not answer."""
        try:
            with socket.socket(socket.AF_UNIX) as control:
                control.settimeout(_ANSWER_SECONDS)
                control.connect(self[name].path(f"/run/meshd/{NET}/control.sock"))
                control.sendall(json.dumps({"command": command}).encode() + b"\n")
                with control.makefile("rb") as answer:
                    return json.loads(answer.readline())["result"]
        except (OSError, ValueError):
            return None

    def served_addresses(self, publisher):
        """Returns {home: addresses of its MX name} from one name server, or {} if the server does not
        respond.
        """
        addresses = {}
        with self.external.network(), contextlib.suppress(OSError, dns.exception.DNSException):
            for name in POOL_HOMES:
                query = dns.message.make_query(self.mx_hosts[name], "A")
                reply = dns.query.udp(query, self[publisher].public, timeout=_ANSWER_SECONDS / 4)
                if reply.flags & dns.flags.AA:
                    rrsets = [rrset for rrset in reply.answer if rrset.rdtype == dns.rdatatype.A]
                    addresses[name] = {record.address for rrset in rrsets for record in rrset}
        return addresses

    def problems(self):
        """Returns a description of each deviation from the healthy state."""
        problems, honest = [], {self[name].public for name in RELAYS}
        for name in self.present(HOMES):
            status = self.ask(name, "status") or {"state": "silent", "cause": None}
            if status["state"] != "mail_arrives":
                problems.append(f"{name}'s status is {status['state']}: {status['cause']}")
        for publisher in PUBLISHERS:
            served = self.served_addresses(publisher)
            for name in POOL_HOMES:
                if served.get(name, set()) - {self[LIAR].public} != honest:
                    problems.append(f"{publisher} serves {served.get(name)} for {name}, not {honest}")
        return problems


# --- setup ---


def _init_without_pool(c, name, options):
    init = f"meshctl --net {NET} init --yes --name {name} --test-networks {PUBLIC_NETWORK}"
    c.run(name, f"{init} {options}")


def create_members(c):
    for name in c.present(MEMBERS):
        number, options, services = MEMBERS[name]
        machine = c.add_machine(name, number, "none")
        c.addresses[name] = {machine.public}
        c.set_clock(name, "+0")
        c.disks[name] = (disks.MemoryDisk if c.layout.is_small else disks.Ext4Disk)(machine)
        if "postfix" in services:
            machine.run("postconf", "-e", *FAST_RETRIES)
        else:
            machine.sh("rm /etc/postfix/main.cf")
        options += " --vpn tinc --relay no --publish no"
        if name == STATIC_HOME:
            machine.install(c.build)
            _init_without_pool(c, name, options)
            c.mx_hosts[name] = f"{c.status(name)['mx_label']}.{HOMES[name]}"
        else:
            c.init(name, options)
            c.mx_hosts[name] = c.mx(name)
        c.extend_relay(name, *FAST_RETRIES)


def start_mail_servers(c):
    for name in c.present(("rosa", "luz", STATIC_HOME)):
        c[name].run("postconf", "-e", "body_checks = regexp:{{/GTUBE-STANDARD/ REJECT}}")
    for name in c.present(("rosa", STATIC_HOME)):
        c.add_mailboxes(name, HOMES[name], system_users=True)
    homes.postfix_with_classic_filters(c["luz"], f"{HOMES['luz']} {SHOP}")
    homes.exim(c["eva"], f"{HOMES['eva']} {SHOP}")
    deferral = (
        f"defer\n  senders = {outsider.DEFERRED_SENDER}\n  condition = ${{if exists{{{DEFER_JUNK}}}}}\n"
    )
    if c.outsider:
        c["eva"].write("/etc/exim4/rcpt.acl", c["eva"].read("/etc/exim4/rcpt.acl") + deferral)
        c["eva"].sh(f"touch {DEFER_JUNK}; systemctl restart exim4")
    for name in FILTERED_HOMES:
        c[name].sh("useradd -m -d /var/home/pepe pepe")
    c.run("rosa", f"meshctl domain add {HOMES['rosa']}")
    for name in (*RELAYS, LIAR):
        c.setup_relay(name)


def register_domains(c):
    for name in c.present(HOMES):
        c.zones.update(dict.fromkeys(c.domains_of(name), f"{c.mx_record(name)}\n"))
    c.zones[homes.BLOCKLIST] = f"{'.'.join(reversed(homes.LISTED_ADDRESS.split('.')))} A 127.0.0.2\n"
    dnssec.sign_world(c)
    for name, unit in PUBLISHERS.items():
        c.setup_publisher(name, unit)
        scenario.wait_for_pool(c, name)
    c.delegate(*PUBLISHERS)


def add_image_relay(c):
    for name in c.present([IMAGE_RELAY]):
        machine = c.add_machine(name, _IMAGE_RELAY_NUMBER, "none")
        c.addresses[name], c.disks[name] = {machine.public}, disks.Ext4Disk(machine)
        image.install(machine, c.layout.image, FAST_RETRIES)
        _init_without_pool(c, name, f"--vpn tinc --public-address {machine.public}")
        c.run(name, "meshctl setup relay")


def set_static_addresses(c):
    for name in c.present([STATIC_HOME]):
        c.add_records(HOMES[name], *(f"{c.mx_hosts[name]}. A {c[each].public}" for each in c.relays_of(name)))


def make_friends(c):
    for name in c.present(HONEST):
        c.stop_ours(name)
        c.start(name)  # with its own clock
    c.key_lines = {name: c.key_line(name) for name in c.members}
    for name in c.present(FRIENDSHIPS):
        for other in c.present(FRIENDSHIPS[name]):
            c.run(name, f"meshctl friend add --allow '{c.key_lines[other]}'")
            c.run(other, f"meshctl friend add --allow '{c.key_lines[name]}'")
    dnssec.turn_on(c, *PUBLISHERS)


def claim_domains(c):
    def is_healthy():
        problems = c.problems()
        assert not problems, problems
        served = c.served_addresses("ana")
        return all(c[LIAR].public in served.get(name, ()) for name in FILTERED_HOMES)

    for name in c.present(HOMES):
        c.run(name, f"meshctl domain add {' '.join(c.domains_of(name))} && meshctl setup home --yes")
    wait_until("all homes are green, and all relays in DNS", is_healthy, SETUP_SECONDS, interval=2)
    c.registrar.sh("systemctl restart unbound")


def set_up_outbound(c):
    if c.layout.is_small:
        return
    for name in EXITS:
        c.run(name, "meshctl setup exit 100000")
    wait_until("the exits are in use", lambda: outbound_setup.set_up(c, SENDING_HOME, *EXITS), interval=2)
    for name in (SENDING_HOME, *EXITS):
        c.stop_ours(name)
        c.start(name)  # with its own clock
    wait_until("all homes are green again", lambda: not c.problems(), SETUP_SECONDS, interval=2)


def make_backups(c):
    for name in c.present(HONEST):
        meshd = c.pid(name, MESHD)
        c[name].sh(f"meshctl backup {BACKUP}")
        # A job may rename a table during the copy, as it could during a real snapshot.
        c[name].sh(f"kill -STOP {meshd}; cp -a {STATE} {STATE_BACKUP}; kill -CONT {meshd}")


def turn_hostile(c):
    liar, sybil = c[LIAR], c[SYBIL]
    drop_all = "check_sender_access regexp:{{/@/ DISCARD}}"  # canaries have no sender
    c.extend_relay(LIAR, f"smtpd_data_restrictions = {drop_all}")
    liar.sh(f"systemctl stop {MESHD}; rm /usr/local/sbin/meshd")
    shutil.copy(c.build.path("tests/adversarial/meshd-liar"), liar.path("/usr/local/sbin/meshd"))
    liar.sh(f"systemctl restart {RELAY} {MESHD}")

    c.stop_ours(SYBIL)
    shutil.copy(c.build.path("tests/adversarial/hostile-peer"), sybil.path("/usr/local/sbin"))
    invent = c.hostile_command("rosa", f"sybil {_INVENTED_COUNT}")
    sybil.sh(f"while :; do {invent}; sleep 10; done >/var/log/hostile-peer.log 2>&1 &")


SETUP_STEPS = (
    create_members,
    start_mail_servers,
    register_domains,
    add_image_relay,
    set_static_addresses,
    make_friends,
    claim_domains,
    set_up_outbound,
    make_backups,
    turn_hostile,
)
