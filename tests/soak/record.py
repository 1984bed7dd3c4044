# SPDX-License-Identifier: GPL-3.0-or-later
"""Everything that a soak run did and observed. observer.py writes this data, and rules.py evaluates it.

Times are in seconds since the start of the run.
"""

import dataclasses


@dataclasses.dataclass(frozen=True)
class Screen:
    """One sample of a home's status."""

    second: float
    home: str
    state: str  # as in the JSON, or "silent" if meshd did not respond
    cause: str = ""  # the code of the finding in the headline
    green_domains: frozenset = frozenset()
    pid: int = None  # meshd's
    delivered: dict = dataclasses.field(default_factory=dict)  # relay -> messages delivered
    trusts_liar: bool = False  # the liar is shown as verified and in DNS
    flags_liar: bool = False  # the liar is flagged as delivering no mail


@dataclasses.dataclass(frozen=True)
class Answer:
    """A publisher's DNS answer for a home's MX name."""

    second: float
    publisher: str
    home: str
    # each address's current or former owner, or the address if unknown; None if there was no answer
    owners: frozenset
    is_current: bool = True  # contains no stale address
    reassigned: frozenset = frozenset()  # listed addresses that now belong to the outsider


@dataclasses.dataclass(frozen=True)
class Junk:
    """The outsider's attempt to send a message that the home defers or rejects."""

    second: float  # time of the reply
    relay: str
    home: str
    code: int  # final reply code, or None if the session failed earlier


@dataclasses.dataclass
class OutboundCopy:
    """One recipient's copy of a message that a home sends through its exits."""

    recipient: str
    second: float  # time sent
    clients: list = dataclasses.field(default_factory=list)  # for each arrival, the member that delivered it
    is_intact: bool = True

    def __str__(self):
        return f"the message to {self.recipient} (sent in second {self.second:.0f})"


@dataclasses.dataclass(frozen=True)
class RelayAttempt:
    """An external client's attempt to relay to an unrelated domain."""

    relay: str
    code: int  # RCPT reply code, or None if the session failed earlier


@dataclasses.dataclass(frozen=True)
class Usage:
    descriptors: int
    memory_kib: int  # anonymous and resident

    def __str__(self):
        return f"{self.descriptors} descriptors and {self.memory_kib} KiB"


@dataclasses.dataclass(frozen=True)
class Process:
    """One sample of a service's main process."""

    second: float
    service: tuple  # (member, unit)
    pid: int  # None if it has exited
    usage: Usage = None
    had_fault: bool = False  # a fault may have killed it
    workers: int = 0  # its child processes
    members: int = 0  # peak member count so far (a publisher's meshd only)


@dataclasses.dataclass
class Record:
    """All lists are chronological and append-only."""

    second: float = 0  # of the latest observation
    messages: list = dataclasses.field(default_factory=list)  # of traffic.Message
    injections: list = dataclasses.field(default_factory=list)  # faults.Injection, added when it starts
    screens: list = dataclasses.field(default_factory=list)
    answers: list = dataclasses.field(default_factory=list)
    relay_attempts: list = dataclasses.field(default_factory=list)
    junk: list = dataclasses.field(default_factory=list)
    outbound: list = dataclasses.field(default_factory=list)  # of OutboundCopy
    processes: list = dataclasses.field(default_factory=list)
    tasks: list = dataclasses.field(default_factory=list)  # (a fault or a chore, its traceback or "")

    # The run sets these in order, as it finishes waiting for each condition.
    healed_second: float = None  # time of the status and DNS samples that must be healthy
    is_mail_due: bool = False  # every message must have left the queues
    quarantined: dict = None  # {home: the numbers of the messages that meshctl can show}
    rest_second: float = None  # time of the idle resource usage samples
