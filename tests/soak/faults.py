# SPDX-License-Identifier: GPL-3.0-or-later
"""The faults of the soak test, and the plan that a seed makes of them.

An action is a generator. It strikes, yields a description for the journal, and then repairs as little as
an operator or systemd would. To add a fault, write its action and add an entry to FAULTS.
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
    INVENTOR,
    MEMBERS,
    MESHD,
    OUR_UNITS,
    RELAYS,
    SHOP,
    STATE,
    send_signal,
)
from tests.support.community import INGRESS, RELAY
from tests.support.world import NET, RESOLVER, add_address

PAUSE_SECONDS = (2, 8)  # between the beginnings of two faults
_REST_SECONDS = 3  # between two faults of one member
_OVERRUN_SECONDS = 15  # by which a fault may outlast the plan
_AMBUSH_SECONDS = 8  # for which kill_milters() waits for a session
OUTAGE, OUTAGE_SECONDS = "long-dead-ingress", 150  # begins each plan; outlasts rules.GREEN_SECONDS
STRANGER = "stranger"
# Within 18 days of each other, since a jump of 30 rightly ends the quarantine.
_CLOCK_OFFSETS = ("+90", "-90", "+2h", "-2h", "+3d", "-3d", "+9d", "-9d")


@dataclasses.dataclass(frozen=True)
class Fault:
    action: Callable
    members: tuple  # it strikes one of these
    seconds: tuple = (3, 25)  # the bounds of its duration
    weight: int = 1
    ends: tuple = ()  # those of our services that it always ends
    kills_mta: bool = False  # it can end the member's own server in the middle of a delivery
    also_occupies: tuple = ()  # members that have no other fault meanwhile
    noticed_seconds: int = 0  # if set: it stops a home's mail, whose status must say so after this long


@dataclasses.dataclass
class Strike:
    """One fault of a plan."""

    second: float
    name: str
    member: str
    seconds: float
    units: tuple  # the member's services that it may end
    random: random.Random
    # The seconds of the run in which it has taken hold, and in which its repair has begun and ended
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


def _pick_unit(strike):
    """Those of ours that carry mail are twice as likely as the others."""
    again = (unit for unit in strike.units if unit in (MESHD, INGRESS, RELAY))
    return strike.random.choice([*strike.units, *again])


def kill_service(c, strike):
    unit = _pick_unit(strike)
    c.kill(strike.member, unit)
    yield unit
    c.start(strike.member)


def kill_process(c, strike):
    """Any one process of a service: the main one, a worker, a delivery agent."""
    unit = _pick_unit(strike)
    pids = c.processes(strike.member, unit)
    c.stopped.add((strike.member, unit))
    for pid in strike.random.sample(pids, min(len(pids), 1)):
        send_signal(pid, signal.SIGKILL)
    yield f"one of the {len(pids)} processes of {unit}"
    c.start(strike.member)


def kill_milters(c, strike):
    """All of the milter's workers, once it has one. There is nothing to repair."""
    deadline = time.monotonic() + _AMBUSH_SECONDS
    while not (pids := c.milter_workers(strike.member)) and time.monotonic() < deadline:
        time.sleep(0.05)
    for pid in pids:
        send_signal(pid, signal.SIGKILL)
    yield f"{len(pids)} processes"


def hang(c, strike):
    unit = strike.random.choice(community.units_of(strike.member))
    pids = c.processes(strike.member, unit)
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


def power_cut(c, strike):
    _power_off(c, strike.member)
    with c.disks_lock:
        c.disks[strike.member].lose_power()
    c[strike.member].sh("rm -f /run/meshd-ingress/*/status.json")
    yield ""
    _power_on(c, strike.member)


def image_power_cut(c, strike):
    image.kill(c[strike.member])
    yield from power_cut(c, strike)
    image.start(c[strike.member])


def image_kill_daemon(c, strike):
    """The image's supervisor has to repair it."""
    yield image.kill_daemon(c[strike.member], strike.random.choice)


def dead_ingress(c, strike):
    c.kill(strike.member, INGRESS)
    yield ""
    c.start(strike.member)


def dead_mail_server(c, strike):
    c.kill(strike.member, MEMBERS[strike.member][2][0])
    yield ""
    c.start(strike.member)


def upgrade(c, strike):
    """Replaces each file as dpkg does while the programs run, and later restarts them as postinst does."""
    machine = c[strike.member]

    def replace(source, target):
        shutil.copy(source, f"{target}.new")
        os.rename(f"{target}.new", target)

    replace(c.build.meshd, machine.path("/usr/local/sbin/meshd"))
    replace(c.build.ingress, machine.path("/usr/local/sbin/meshd-ingress"))
    replace(c.build.milter, machine.path("/usr/local/sbin/meshd-milter"))
    replace(c.build.meshctl, machine.path("/usr/local/bin/meshctl"))
    share = machine.path("/usr/local/share/meshd")
    shutil.copytree(c.build.share, share, copy_function=replace, dirs_exist_ok=True)
    c.extend_relay(strike.member, *community.FAST_RETRIES)
    yield ""
    c.stop_ours(strike.member)
    c.start(strike.member)


# --- paths ---


def link_down(c, strike):
    c[strike.member].sh("ip link set wan down")
    yield ""
    c[strike.member].sh("ip link set wan up")


def _drop(c, strike, match):
    """Drops the incoming packets that match an expression of nftables."""
    chain = "add table inet cut; add chain inet cut in { type filter hook input priority 0; }"
    c[strike.member].run("nft", f"{chain}; add rule inet cut in iifname wan {match} drop")
    yield match
    c[strike.member].run("nft", "delete table inet cut")


def partition(c, strike):
    """Separates two friends. All others still reach both."""
    other = strike.random.choice(c.present(community.honest_friends(strike.member)))
    yield from _drop(c, strike, f"ip saddr {c[other].public}")


def shut_port(c, strike):
    yield from _drop(c, strike, f"meta l4proto {{ tcp, udp }} th dport {strike.random.choice((25, 53, 655))}")


def lost_resolver(c, strike):
    yield from _drop(c, strike, f"ip saddr {RESOLVER}")


def packet_loss(c, strike):
    yield from _drop(c, strike, "numgen random mod 10 lt 3")


def new_address(c, strike):
    """The next of ten addresses. Nobody takes the old one."""
    machine, first = c[strike.member], MEMBERS[strike.member][0]
    address = f"203.0.113.{first + (int(machine.public.rpartition('.')[2]) + 1) % 10}"
    c.addresses[strike.member].add(address)
    machine.sh("ip -4 address flush dev wan")
    if c.outsider:
        c.outsider.give_up(address)
    yield address
    add_address(machine, "wan", address)
    machine.public = address


def stranger(c, strike):
    """A relay loses its address to a server that refuses all mail. Only at the repair does it get another."""
    vacated = c[strike.member].public
    for _ in new_address(c, strike):
        c.outsider.take(vacated)
        for machine in (c.external, c.exim_sender, *c.members.values()):
            machine.sh(f"ip neighbour flush to {vacated}")
        yield f"at {vacated}"


# --- disks and clocks ---


def full_disk(c, strike):
    c.disks[strike.member].fill()
    yield ""
    c.disks[strike.member].make_room()


def clock_jump(c, strike):
    offset = strike.random.choice(_CLOCK_OFFSETS)
    c.set_clock(strike.member, offset)
    yield offset
    c.set_clock(strike.member, "+0")


def lost_store(c, strike):
    """meshd's database is deleted or overwritten, or its whole directory is emptied under the MTA."""
    command = strike.random.choice(
        ("rm -f state*", "rm -rf ./*", "for file in state*; do shred -n 1 -s 12K $file; done")
    )
    c.kill(strike.member, MESHD)
    c[strike.member].sh(f"cd {STATE} && {command}")
    if command == "rm -rf ./*":
        c.stopped.add((strike.member, RELAY))  # meshd's unit restarts it, for the new tables
    yield command
    c.start(strike.member)


def lost_ingress_store(c, strike):
    """All but the quarantine, which is no cache."""
    c.kill(strike.member, INGRESS)
    c[strike.member].sh(
        f"cd {INGRESS_STATE} && rm -f status.json messages.log /run/meshd-ingress/*/status.json"
    )
    yield ""
    c.start(strike.member)


def restored_backup(c, strike):
    """Keys, configuration, VPN and state return to those of the founding. The queue is on another disk."""
    name, machine = strike.member, c[strike.member]
    _power_off(c, name)
    yield ""
    machine.sh(f"rm -r /etc/meshd/{NET} /etc/tinc/{NET} {STATE}; cp -a {community.STATE_BACKUP} {STATE}")
    machine.sh(f"meshctl restore {community.BACKUP}")
    if name in FILTERED_HOMES and c.shop_owner != FILTERED_HOMES[0]:
        machine.sh(f"meshctl domain {'add' if name == c.shop_owner else 'remove'} {SHOP}")
    c.stop_ours(name)  # they lack their clock
    _power_on(c, name)


# --- operators ---


def moved_domain(c, _):
    old, (new,) = c.shop_owner, set(FILTERED_HOMES) - {c.shop_owner}
    c[new].sh(f"meshctl domain add {SHOP}")
    c.set_zone(SHOP, c.mx_record(new))
    c.shop_owner = new
    yield f"{SHOP} from {old} to {new}"
    c[old].sh(f"meshctl domain remove {SHOP}")


def dropped_claim(c, strike):
    domain = strike.random.choice(c.domains_of(strike.member))
    c[strike.member].sh(f"meshctl domain remove {domain}")
    yield domain
    c[strike.member].sh(f"meshctl domain add {domain}")


def blocked_friend(c, strike):
    friend = strike.random.choice(c.present(community.honest_friends(strike.member)))
    c[strike.member].sh(f"meshctl block {friend}")
    yield friend
    c[strike.member].sh(f"meshctl unblock {friend} && meshctl friend add --allow '{c.key_lines[friend]}'")


def flood(c, strike):
    pid = c[INVENTOR].sh(f"{c.hostile_command('ana', 'flood')} >/dev/null 2>&1 & echo $!")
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
    STRANGER: Fault(stranger, ("paz",), (5, 120)),
    "full-disk": Fault(full_disk, HONEST, weight=3),
    "clock-jump": Fault(clock_jump, HONEST, (5, 40), weight=3),
    "lost-store": Fault(lost_store, HONEST, (2, 10), weight=2, ends=(MESHD,)),
    "lost-ingress-store": Fault(lost_ingress_store, tuple(HOMES), (2, 10), ends=(INGRESS,)),
    "restored-backup": Fault(restored_backup, HONEST, (3, 10), ends=OUR_UNITS, kills_mta=True),
    "moved-domain": Fault(moved_domain, FILTERED_HOMES, (2, 10), also_occupies=FILTERED_HOMES),
    "dropped-claim": Fault(dropped_claim, tuple(HOMES)),
    "blocked-friend": Fault(blocked_friend, HONEST),
    "flood": Fault(flood, (INVENTOR,)),
    "long-dead-ingress": Fault(dead_ingress, tuple(HOMES), (60, 70), ends=(INGRESS,), noticed_seconds=45),
    "long-full-disk": Fault(full_disk, tuple(HOMES), (60, 70), noticed_seconds=45),
    "long-dead-server": Fault(
        dead_mail_server, tuple(HOMES), (135, 145), kills_mta=True, noticed_seconds=120
    ),
    "long-link-down": Fault(link_down, tuple(HOMES), (125, 135), noticed_seconds=110),
}


def spared_services(seed):
    """Returns (member, unit) of those that no fault ends, so that leaks can grow: at a relay and a home."""
    choice = random.Random(f"spared {seed}").choice
    relay, home = choice(RELAYS), choice(FILTERED_HOMES)
    return {(relay, MESHD), (home, MESHD), (home, INGRESS)}


def make_plan(seed, seconds, names, layout):
    """Returns the strikes of these faults for so many seconds. A member has one fault at a time.

    The faults are dealt from a shuffled deck, so even a short run has most kinds. One that finds no member
    free stays on top. The first is always the OUTAGE, which gives the rules for screens something to judge.
    Likewise the second is the STRANGER, but for the small community, which has none.
    """
    chance, spared = random.Random(seed), spared_services(seed)
    free_from = dict.fromkeys(layout.members, 0)
    names = [name for name in names if free_from.keys() & FAULTS[name].members]
    if layout.is_small and STRANGER in names:
        names.remove(STRANGER)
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
        plan.append(Strike(second, name, member, duration, units, random.Random(chance.random())))
        free_from.update(dict.fromkeys(plan[-1].occupied, second + duration + _REST_SECONDS))
        return True

    try_to_place(OUTAGE, OUTAGE_SECONDS)
    if not layout.is_small:
        try_to_place(STRANGER, OUTAGE_SECONDS)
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
