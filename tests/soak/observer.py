# SPDX-License-Identifier: GPL-3.0-or-later
"""Samples the community's state into the Record, without evaluating or changing anything."""

import collections
import contextlib
import os
import re
import smtplib

from tests.soak.community import HOMES, HONEST, LIAR, MESHD, POOL_HOMES, PUBLISHERS, our_units_of
from tests.soak.record import Answer, Process, RelayAttempt, Screen, Usage
from tests.support import sandbox

_SMTP_SECONDS = 10


def _usage_of(pid):
    """Returns None if the process has ended."""
    with contextlib.suppress(OSError):
        if memory := re.search(r"^RssAnon:\s*(\d+)", sandbox.read(f"/proc/{pid}/status"), re.M):
            return Usage(len(os.listdir(f"/proc/{pid}/fd")), int(memory[1]))
    return None


def _child_count(pid):
    with contextlib.suppress(OSError):
        return len(sandbox.read(f"/proc/{pid}/task/{pid}/children").split())
    return 0


class Observer:
    """`clock` returns the seconds since the start of the run."""

    def __init__(self, community, mail, record, clock):
        self._c, self._mail, self._record, self._clock = community, mail, record, clock
        self._member_counts = collections.Counter()  # by pid; see Process.members

    def look(self):
        """Takes one round of samples. All except the screens are stamped with the round's start time."""
        second = self._clock()
        with self._c.disks_lock:
            self._mail.trace(second)
        for publisher in PUBLISHERS:
            self._count_members(publisher)
        for name in self._c.present(HONEST):
            self.look_at_processes(name, second)
        for publisher in PUBLISHERS:
            self._look_at_pool(publisher, second)
        self._record.screens += map(self._screen_of, self._c.present(HOMES))
        self._record.second = second

    def look_at_processes(self, name, second):
        for service in ((name, unit) for unit in our_units_of(name)):
            had_fault = service in self._c.stopped
            pid = self._c.pid(*service)
            had_fault |= service in self._c.stopped  # a fault may have begun meanwhile
            load = {"workers": _child_count(pid), "members": self._member_counts[pid]}
            process = Process(second, service, pid, pid and _usage_of(pid), had_fault, **load)
            self._record.processes.append(process)

    def _count_members(self, publisher):
        pid, status = self._c.pid(publisher, MESHD), self._c.ask(publisher, "status")
        if pid and status:
            self._member_counts[pid] = max(self._member_counts[pid], status["member_count"])

    def _look_at_pool(self, publisher, second):
        c = self._c
        served = c.served_addresses(publisher)
        owner_of = {address: name for name in c.addresses for address in c.addresses[name].copy()}
        current = {machine.public for machine in c.members.values()}
        taken = c.outsider.addresses if c.outsider else frozenset()
        for home in POOL_HOMES:
            addresses = served.get(home, ())
            owners = frozenset(owner_of.get(each, each) for each in addresses) if home in served else None
            self._record.answers.append(
                Answer(
                    second,
                    publisher,
                    home,
                    owners,
                    current.issuperset(addresses),
                    taken.intersection(addresses),
                )
            )

    def _screen_of(self, home):
        second, status = self._clock(), self._c.ask(home, "status")
        if not status:
            return Screen(second, home, "silent")
        is_all_green = status["state"] == "mail_arrives"
        green = (each["domain"] for each in status["domains"] if is_all_green or each["state"] == "verified")
        liar = next((path for path in status["relay_paths"] if path["name"] == LIAR), None)
        return Screen(
            second,
            home,
            status["state"],
            cause=status["cause"]["code"] if status["cause"] else "",
            green_domains=frozenset(green),
            pid=self._c.pid(home, MESHD),
            delivered={path["name"]: path["messages"] for path in status["relay_paths"]},
            trusts_liar=bool(liar and liar["state"] == "verified" and liar["in_dns"]),
            flags_liar=bool(liar and liar["delivers_no_mail"]),
        )

    def try_to_relay(self, name):
        """Tests for an open relay. This can take several seconds, so it is not part of look()."""
        c, code = self._c, None
        with c.external.network(), contextlib.suppress(OSError):
            with smtplib.SMTP(c[name].public, 25, c.external.host, timeout=_SMTP_SECONDS) as smtp:
                smtp.ehlo()
                if smtp.mail("nico@outside.example")[0] == 250:
                    code, _ = smtp.rcpt("nico@outside.example")
        self._record.relay_attempts.append(RelayAttempt(name, code))
