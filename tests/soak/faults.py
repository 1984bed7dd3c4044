# SPDX-License-Identifier: GPL-3.0-or-later
"""The soak test's faults, and the seeded plan that schedules them.

An action is a generator. It injects the fault, yields a description for the journal, and then makes the
minimal repair that an operator or systemd would. To add a fault, write an action and list it in FAULTS.
"""

import dataclasses
import math
import os
import random
import shutil
import signal
import time
from collections.abc import Callable

from tests.soak import community, image
from tests.soak.community import (
    FILTERED_HOMES,
    HOMES,
    HONEST,
    IMAGE_RELAY,
    INGRESS_STATE,
    SYBIL,
    MEMBERS,
    MESHD,
    OUR_UNITS,
    RELAYS,
    SHOP,
    STATE,
    send_signal,
)
from tests.support.community import INGRESS, RELAY
from tests.support.sandbox import wait_until
from tests.support.world import NET, RESOLVER, add_address

PAUSE_SECONDS = (2, 8)  # between fault start times
_REST_SECONDS = 3  # between two faults on the same member
_OVERRUN_SECONDS = 15  # how long a fault may run past the end of the plan
_WORKER_WAIT_SECONDS = 8  # how long kill_milters() waits for a session
_BACKLOG_WAIT_SECONDS = 300  # only reached on failure; other faults may hold up the relays
OUTAGE, OUTAGE_SECONDS = "full-quarantine", 150  # begins each plan; outlasts rules.GREEN_SECONDS
REASSIGNMENT = "reassigned-address"
# All within 18 days of each other, because a 30-day jump would legitimately expire queued mail.
_CLOCK_OFFSETS = ("+90", "-90", "+2h", "-2h", "+3d", "-3d", "+9d", "-9d")


@dataclasses.dataclass(frozen=True)
class Fault:
    action: Callable
    members: tuple  # possible targets
    seconds: tuple = (3, 25)  # minimum and maximum duration
    weight: int = 1
    ends: tuple = ()  # our services that this fault always kills
    kills_mta: bool = False  # may kill the mail server in mid-delivery
    also_occupies: tuple = ()  # other members to keep free of concurrent faults
    # if set, the fault stops a home's mail, and status must report it within this time
    noticed_seconds: int = 0
    large_spam: int = 0  # how many large, unwanted messages to send to the home during the fault
    backlog: int = 0  # how many more wanted messages to send to it, except in the small community


@dataclasses.dataclass
class Injection:
    """One scheduled occurrence of a fault."""

    second: float
    name: str
    member: str
    seconds: float
    units: tuple  # the services that it may kill
    random: random.Random
    # When the fault took effect and when its repair began and ended, in seconds since the start of the run
    began: float = math.inf
    repair_began: float = math.inf
    ended: float = math.inf

    @property
    def fault(self):
        return FAULTS[self.name]

    @property
    def occupied(self):
        return sorted({self.member, *self.fault.also_occupies})


# --- processes ---


def _pick_unit(injection):
    """Picks a service at random. meshd, the ingress and the relay have double weight."""
    again = (unit for unit in injection.units if unit in (MESHD, INGRESS, RELAY))
    return injection.random.choice([*injection.units, *again])


def kill_service(c, injection):
    unit = _pick_unit(injection)
    c.kill(injection.member, unit)
    yield unit
    c.start(injection.member)


def kill_process(c, injection):
    """Kills one random process of a service, such as the main process, a worker or a delivery agent."""
    unit = _pick_unit(injection)
    pids = c.processes(injection.member, unit)
    c.stopped.add((injection.member, unit))
    for pid in injection.random.sample(pids, min(len(pids), 1)):
        send_signal(pid, signal.SIGKILL)
    yield f"one of the {len(pids)} processes of {unit}"
    c.start(injection.member)


def kill_milters(c, injection):
    """Waits for a milter worker, then kills all workers. No repair is needed."""
    deadline = time.monotonic() + _WORKER_WAIT_SECONDS
    while not (pids := c.milter_workers(injection.member)) and time.monotonic() < deadline:
        time.sleep(0.05)
    for pid in pids:
        send_signal(pid, signal.SIGKILL)
    yield f"{len(pids)} processes"


def hang(c, injection):
    unit = injection.random.choice(community.units_of(injection.member))
    pids = c.processes(injection.member, unit)
    for pid in pids:
        send_signal(pid, signal.SIGSTOP)
    yield unit
    for pid in pids:
        send_signal(pid, signal.SIGCONT)


def _power_off(c, name):
    c[name].sh("ip link set wan down")
    c.kill(name, *community.units_of(name))


def _power_on(c, name):
    c[name].sh("ip link set wan up")
    c.start(name)


def power_cut(c, injection):
    _power_off(c, injection.member)
    with c.disks_lock:
        c.disks[injection.member].lose_power()
    c[injection.member].sh("rm -f /run/meshd-ingress/*/status.json")
    yield ""
    _power_on(c, injection.member)


def image_power_cut(c, injection):
    image.kill(c[injection.member])
    yield from power_cut(c, injection)
    image.start(c[injection.member])


def image_kill_daemon(c, injection):
    """The image's supervisor has to repair it."""
    yield image.kill_daemon(c[injection.member], injection.random.choice)


def dead_ingress(c, injection):
    c.kill(injection.member, INGRESS)
    yield ""
    c.start(injection.member)


def dead_mail_server(c, injection):
    c.kill(injection.member, MEMBERS[injection.member][2][0])
    yield ""
    c.start(injection.member)


def upgrade(c, injection):
    """Replaces each file as dpkg does while the programs run, and later restarts them as postinst does."""
    machine = c[injection.member]

    def replace(source, target):
        shutil.copy(source, f"{target}.new")
        os.rename(f"{target}.new", target)

    replace(c.build.meshd, machine.path("/usr/local/sbin/meshd"))
    replace(c.build.ingress, machine.path("/usr/local/sbin/meshd-ingress"))
    replace(c.build.milter, machine.path("/usr/local/sbin/meshd-milter"))
    replace(c.build.meshctl, machine.path("/usr/local/bin/meshctl"))
    share = machine.path("/usr/local/share/meshd")
    shutil.copytree(c.build.share, share, copy_function=replace, dirs_exist_ok=True)
    c.extend_relay(injection.member, *community.FAST_RETRIES)
    yield ""
    c.stop_ours(injection.member)
    c.start(injection.member)


# --- network ---


def link_down(c, injection):
    c[injection.member].sh("ip link set wan down")
    yield ""
    c[injection.member].sh("ip link set wan up")


def _drop(c, injection, match):
    """Drops incoming packets that match an nftables expression."""
    chain = "add table inet cut; add chain inet cut in { type filter hook input priority 0; }"
    c[injection.member].run("nft", f"{chain}; add rule inet cut in iifname wan {match} drop")
    yield match
    c[injection.member].run("nft", "delete table inet cut")


def partition(c, injection):
    """Separates two friends. All others still reach both."""
    other = injection.random.choice(c.present(community.honest_friends(injection.member)))
    yield from _drop(c, injection, f"ip saddr {c[other].public}")


def shut_port(c, injection):
    yield from _drop(
        c, injection, f"meta l4proto {{ tcp, udp }} th dport {injection.random.choice((25, 53, 655))}"
    )


def lost_resolver(c, injection):
    yield from _drop(c, injection, f"ip saddr {RESOLVER}")


def packet_loss(c, injection):
    yield from _drop(c, injection, "numgen random mod 10 lt 3")


def new_address(c, injection):
    """Moves the member to the next of its ten addresses. The old one stays unused."""
    machine, first = c[injection.member], MEMBERS[injection.member][0]
    address = f"203.0.113.{first + (int(machine.public.rpartition('.')[2]) + 1) % 10}"
    c.addresses[injection.member].add(address)
    machine.sh("ip -4 address flush dev wan")
    if c.outsider:
        c.outsider.give_up(address)
    yield address
    add_address(machine, "wan", address)
    machine.public = address


def reassigned_address(c, injection):
    """Reassigns a relay's address to a server that rejects all mail. The repair gives the relay a new one."""
    vacated = c[injection.member].public
    for _ in new_address(c, injection):
        c.outsider.take(vacated)
        for machine in (c.external, c.exim_sender, *c.members.values()):
            machine.sh(f"ip neighbour flush to {vacated}")
        yield f"at {vacated}"


# --- disks and clocks ---


def full_disk(c, injection):
    c.disks[injection.member].fill()
    yield ""
    c.disks[injection.member].make_room()


def clock_jump(c, injection):
    offset = injection.random.choice(_CLOCK_OFFSETS)
    c.set_clock(injection.member, offset)
    yield offset
    c.set_clock(injection.member, "+0")


def lost_store(c, injection):
    """meshd's database is deleted or overwritten, or its whole directory is emptied under the MTA."""
    command = injection.random.choice(
        ("rm -f state*", "rm -rf ./*", "for file in state*; do shred -n 1 -s 12K $file; done")
    )
    c.kill(injection.member, MESHD)
    c[injection.member].sh(f"cd {STATE} && {command}")
    if command == "rm -rf ./*":
        c.stopped.add((injection.member, RELAY))  # meshd's unit restarts it, for the new tables
    yield command
    c.start(injection.member)


def lost_ingress_store(c, injection):
    """Deletes the ingress's state, except for the quarantine, which cannot be rebuilt."""
    c.kill(injection.member, INGRESS)
    c[injection.member].sh(
        f"cd {INGRESS_STATE} && rm -f status.json messages.log /run/meshd-ingress/*/status.json"
    )
    yield ""
    c.start(injection.member)


def full_quarantine(c, injection):
    """An outage whose backlog overflows the quarantine. The operator then restores the default size."""
    machine = c[injection.member]
    log = f"{INGRESS_STATE}/messages.log"

    def delivers_while_full():
        lines = machine.sh(f"tail -c +{start} {log}", check=False)
        return '"delivered"' in lines.partition('"quarantine-full"')[2]

    machine.sh("meshctl config set quarantine forever 1")
    start = int(machine.sh(f"cat {log} 2>/dev/null | wc -c")) + 1
    yield from dead_ingress(c, injection)
    try:
        wait_until("wanted mail passes the full quarantine", delivers_while_full, _BACKLOG_WAIT_SECONDS, 1)
    finally:
        machine.sh("meshctl config unset quarantine")


def restored_backup(c, injection):
    """Restores the initial keys, configuration, VPN and state. The queue survives, as if on another disk."""
    name, machine = injection.member, c[injection.member]
    _power_off(c, name)
    yield ""
    machine.sh(f"rm -r /etc/meshd/{NET} /etc/tinc/{NET} {STATE}; cp -a {community.STATE_BACKUP} {STATE}")
    machine.sh(f"meshctl restore {community.BACKUP}")
    if name in FILTERED_HOMES and c.shop_owner != FILTERED_HOMES[0]:
        machine.sh(f"meshctl domain {'add' if name == c.shop_owner else 'remove'} {SHOP}")
    c.stop_ours(name)  # restore started them without the fake clock
    _power_on(c, name)


# --- operators ---


def moved_domain(c, _):
    old, (new,) = c.shop_owner, set(FILTERED_HOMES) - {c.shop_owner}
    c[new].sh(f"meshctl domain add {SHOP}")
    c.set_zone(SHOP, c.mx_record(new))
    c.shop_owner = new
    yield f"{SHOP} from {old} to {new}"
    c[old].sh(f"meshctl domain remove {SHOP}")


def dropped_claim(c, injection):
    domain = injection.random.choice(c.domains_of(injection.member))
    c[injection.member].sh(f"meshctl domain remove {domain}")
    yield domain
    c[injection.member].sh(f"meshctl domain add {domain}")


def blocked_friend(c, injection):
    friend = injection.random.choice(c.present(community.honest_friends(injection.member)))
    c[injection.member].sh(f"meshctl block {friend}")
    yield friend
    c[injection.member].sh(f"meshctl unblock {friend} && meshctl friend add --allow '{c.key_lines[friend]}'")


def flood(c, injection):
    pid = c[SYBIL].sh(f"{c.hostile_command('ana', 'flood')} >/dev/null 2>&1 & echo $!")
    yield "of ana"
    send_signal(int(pid), signal.SIGKILL)


# noticed_seconds is about twice what meshd needs, so that it holds on a slow machine.
FAULTS = {
    "kill-service": Fault(kill_service, HONEST, weight=5, kills_mta=True),
    "kill-process": Fault(kill_process, HONEST, (2, 6), weight=5, kills_mta=True),
    "kill-milters": Fault(kill_milters, RELAYS, (1, 3), weight=3),
    "hang": Fault(hang, HONEST, weight=2),
    "power-cut": Fault(power_cut, HONEST, ends=OUR_UNITS, kills_mta=True),
    "image-power-cut": Fault(image_power_cut, (IMAGE_RELAY,)),
    "image-kill-daemon": Fault(image_kill_daemon, (IMAGE_RELAY,), (5, 10), weight=2),
    "upgrade": Fault(upgrade, HONEST, (2, 8), ends=OUR_UNITS),
    "link-down": Fault(link_down, HONEST, (3, 60), weight=2),
    "partition": Fault(partition, HONEST, (3, 60), weight=2),
    "shut-port": Fault(shut_port, RELAYS),
    "lost-resolver": Fault(lost_resolver, HONEST),
    "packet-loss": Fault(packet_loss, HONEST),
    "new-address": Fault(new_address, ("paz", "luz", "eva"), (1, 5), weight=2),
    REASSIGNMENT: Fault(reassigned_address, ("paz",), (5, 120)),
    "full-disk": Fault(full_disk, HONEST, weight=3),
    "clock-jump": Fault(clock_jump, HONEST, (5, 40), weight=3),
    "lost-store": Fault(lost_store, HONEST, (2, 10), weight=2, ends=(MESHD,)),
    "lost-ingress-store": Fault(lost_ingress_store, tuple(HOMES), (2, 10), ends=(INGRESS,)),
    "restored-backup": Fault(restored_backup, HONEST, (3, 10), ends=OUR_UNITS, kills_mta=True),
    "moved-domain": Fault(moved_domain, FILTERED_HOMES, (2, 10), also_occupies=FILTERED_HOMES),
    "dropped-claim": Fault(dropped_claim, tuple(HOMES)),
    "blocked-friend": Fault(blocked_friend, HONEST),
    "flood": Fault(flood, (SYBIL,)),
    "long-dead-ingress": Fault(
        dead_ingress, tuple(HOMES), (60, 70), ends=(INGRESS,), noticed_seconds=45, backlog=200
    ),
    OUTAGE: Fault(
        full_quarantine,
        tuple(HOMES),
        (60, 70),
        ends=(INGRESS,),
        noticed_seconds=45,
        large_spam=16,
        backlog=200,
    ),
    "long-full-disk": Fault(full_disk, tuple(HOMES), (60, 70), noticed_seconds=45),
    "long-dead-server": Fault(
        dead_mail_server, tuple(HOMES), (135, 145), kills_mta=True, noticed_seconds=120
    ),
    "long-link-down": Fault(link_down, tuple(HOMES), (125, 135), noticed_seconds=110),
}


def spared_services(seed):
    """Returns (member, unit) pairs on a relay and a home that are never killed, so leaks accumulate."""
    choice = random.Random(f"spared {seed}").choice
    relay, home = choice(RELAYS), choice(FILTERED_HOMES)
    return {(relay, MESHD), (home, MESHD), (home, INGRESS)}


def make_plan(seed, seconds, names, layout):
    """Schedules the named faults over `seconds`. Each member has at most one fault at a time.

    Faults are dealt from a shuffled deck, so even a short run includes most kinds. A fault with no free
    target stays on top. The first fault is always OUTAGE, to exercise the status rules. The second is
    REASSIGNMENT, except in the small community.
    """
    chance, spared = random.Random(seed), spared_services(seed)
    free_from = dict.fromkeys(layout.members, 0)
    names = [name for name in names if free_from.keys() & FAULTS[name].members]
    if layout.is_small and REASSIGNMENT in names:
        names.remove(REASSIGNMENT)
    plan, deck, second = [], [], 0

    def try_to_place(name, duration):
        fault = FAULTS[name]
        members = [
            member
            for member in fault.members
            if member in free_from
            and all(free_from[each] <= second for each in (member, *fault.also_occupies))
            and not any((member, unit) in spared for unit in fault.ends)
        ]
        if not members:
            return False
        member = chance.choice(members)
        units = tuple(unit for unit in community.units_of(member) if (member, unit) not in spared)
        plan.append(Injection(second, name, member, duration, units, random.Random(chance.random())))
        free_from.update(dict.fromkeys(plan[-1].occupied, second + duration + _REST_SECONDS))
        return True

    try_to_place(OUTAGE, OUTAGE_SECONDS)
    if not layout.is_small:
        try_to_place(REASSIGNMENT, OUTAGE_SECONDS)
    while (second := second + chance.uniform(*PAUSE_SECONDS)) < seconds:
        if len(deck) <= len(names) // 4:
            cards = [name for name in names for _ in range(FAULTS[name].weight)]
            deck += chance.sample(cards, len(cards))
        for name in deck:
            duration = chance.uniform(*FAULTS[name].seconds)
            if second + duration <= seconds + _OVERRUN_SECONDS and try_to_place(name, duration):
                deck.remove(name)
                break
    return plan
