# SPDX-License-Identifier: GPL-3.0-or-later
"""What a run of the soak test has done and seen. Plain data: observer.py writes it, and rules.py judges it.

Times are seconds since the beginning of the run.
"""

import dataclasses


@dataclasses.dataclass(frozen=True)
class Screen:
    """One look at a home's status."""

    second: float
    home: str
    state: str  # as in the JSON, or "silent" if meshd has not answered
    cause: str = ""  # the code of the finding in the headline
    green_domains: frozenset = frozenset()
    pid: int = None  # meshd's
    brought: dict = dataclasses.field(default_factory=dict)  # relay: the messages that it has brought
    trusts_liar: bool = False  # it shows the liar as verified, and in DNS
    names_liar: bool = False  # as one that brings no mail


@dataclasses.dataclass(frozen=True)
class Answer:
    """What a publisher's name server has answered for a home's name."""

    second: float
    publisher: str
    home: str
    owners: frozenset  # the member that has or had each address, or else the address. None: no answer
    is_current: bool = True  # no address is a former one
    strangers: frozenset = frozenset()  # its addresses that the outsider has taken over


@dataclasses.dataclass(frozen=True)
class Junk:
    """The outsider's attempt to send a message that the home defers or refuses."""

    second: float  # of the reply
    relay: str
    home: str
    code: int  # of the verdict. None: the session did not get that far


@dataclasses.dataclass(frozen=True)
class RelayAttempt:
    """A stranger's attempt to send to a foreign domain."""

    relay: str
    code: int  # of the reply to RCPT. None: the session did not get that far


@dataclasses.dataclass(frozen=True)
class Usage:
    descriptors: int
    memory_kib: int  # anonymous and resident

    def __str__(self):
        return f"{self.descriptors} descriptors and {self.memory_kib} KiB"


@dataclasses.dataclass(frozen=True)
class Process:
    """One look at the main process of one of our services."""

    second: float
    service: tuple  # (member, unit)
    pid: int  # None: it has ended
    usage: Usage = None
    was_struck: bool = False  # a fault may have ended it
    workers: int = 0  # its child processes
    members: int = 0  # at a publisher's meshd, the most that it has held so far


@dataclasses.dataclass
class Record:
    """Each list is in the order of time, and only grows."""

    second: float = 0  # of the latest observation
    messages: list = dataclasses.field(default_factory=list)  # of traffic.Message
    strikes: list = dataclasses.field(default_factory=list)  # of faults.Strike, once it has begun
    screens: list = dataclasses.field(default_factory=list)
    answers: list = dataclasses.field(default_factory=list)
    relay_attempts: list = dataclasses.field(default_factory=list)
    junk: list = dataclasses.field(default_factory=list)
    processes: list = dataclasses.field(default_factory=list)
    tasks: list = dataclasses.field(default_factory=list)  # (a fault or a chore, its traceback or "")

    # The run sets these one after the other, when it has stopped waiting for what they tell.
    healed_second: float = None  # when it took the screens and the answers that must be well
    is_mail_due: bool = False  # every message must have left the queues
    quarantined: dict = None  # {home: the numbers of the messages that meshctl can show}
    rest_second: float = None  # when it took the usage of the idle processes
