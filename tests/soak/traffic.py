# SPDX-License-Identifier: GPL-3.0-or-later
"""The soak test's mail: real MTAs send numbered messages, and a ledger notes where each one turns up.

The number is in the subject and in the sender's address, KIND+NUMBER@outside.example. So it is found in a
mailbox, a queue file, a quarantined envelope, a bounce and every log.
"""

import contextlib
import dataclasses
import glob
import json
import os
import random
import re
import smtplib
import threading

from tests.e2e import homes
from tests.soak import image
from tests.soak.community import (
    FAST_RETRIES,
    FILTERED_HOMES,
    HOMES,
    INGRESS_STATE,
    LIAR,
    POOL_HOMES,
    RELAY_QUEUE,
    SHOP,
)
from tests.support import dnssec, sandbox
from tests.support.community import RELAY_LOG
from tests.support.world import EXTERNAL, add_address

EXIM_ADDRESS = "203.0.113.5"
USERS, UNKNOWN_USER = ("marta", "pepe"), "juan"
# kind: (the address of its sender, its weight)
KINDS = {
    "dane": (EXTERNAL, 7),  # Postfix, which delivers only to a server that it has verified by DANE
    "exim": (EXIM_ADDRESS, 3),  # Exim, which checks DANE as Debian configures it
    "plain": (EXTERNAL, 6),  # Postfix, accepting any certificate
    "spam": (homes.LISTED_ADDRESS, 2),  # from a blocklisted address, without TLS; the filters reject it
    "typo": (EXTERNAL, 1),  # as plain, to a user who does not exist
}
UNWANTED_KINDS = ("spam", "typo")  # a home would reject these on direct delivery
_NUMBER = re.compile(r"\w\+(\d+)@outside\.example")
_POSTFIX_FILES = ("maildrop/*", "incoming/*", "active/*", "hold/*", "deferred/*/*")  # in processing order
_QUEUE_FILES = (
    *(("relay", f"{RELAY_QUEUE}/{pattern}") for pattern in _POSTFIX_FILES),
    *(("relay", f"{image.VOLUME}{RELAY_QUEUE}/{pattern}") for pattern in _POSTFIX_FILES),
    *(("own", f"/var/spool/postfix/{pattern}") for pattern in _POSTFIX_FILES),
    ("own", "/var/spool/exim4/input/*-H"),
)
_SEARCH_AFTER_SECONDS = 20  # for a message that has not turned up
_MISSES_MAX = 4  # consecutive searches, since one can miss a message in transit
_ENVELOPE_BYTES = 2048
_LARGE_LINES = 4000  # four such messages exceed 1 MiB


@dataclasses.dataclass
class Message:
    number: int
    kind: str
    recipient: str
    line_count: int
    second: float  # time sent
    copies: list = dataclasses.field(default_factory=list)
    sightings: list = dataclasses.field(default_factory=list)
    misses: int = 0  # searches of all queues since the last sighting

    @property
    def domain(self):
        return self.recipient.partition("@")[2]

    @property
    def is_lost(self):
        return not self.copies and self.misses >= _MISSES_MAX

    @property
    def is_swallowed(self):
        return bool(self.copies) and all(copy.place == "void" for copy in self.copies)

    @property
    def whereabouts(self):
        """The last known location of an undelivered message."""
        last = self.sightings[-1] if self.sightings else None
        return f"in {last.machine}'s {last.queue} queue" if last else "in transit"

    @property
    def sender(self):
        return f"{self.kind}+{self.number}@outside.example"

    @property
    def homes(self):
        """The members that it may reach."""
        if self.domain == SHOP:
            return FILTERED_HOMES
        return [name for name in HOMES if HOMES[name] == self.domain]

    @property
    def body(self):
        """Includes lines that need dot-stuffing."""
        lines = (f"{'.' * (line % 3)}{self.number:>8} {line:>60}\n" for line in range(self.line_count))
        return f"{homes.GTUBE if self.kind == 'spam' else 'Hello!'}\n.\n{''.join(lines)}The end.\n"

    @property
    def text(self):
        return f"From: {self.sender}\nTo: {self.recipient}\nSubject: soak {self.number}\n\n{self.body}"

    def __str__(self):
        return f"message {self.number} ({self.sender} to {self.recipient}, sent in second {self.second:.0f})"


@dataclasses.dataclass(frozen=True)
class Sighting:
    """A message seen in a queue: "relay", "own" (the mail server's), or "frozen" (in Exim's)."""

    second: float
    machine: str
    queue: str


@dataclasses.dataclass(frozen=True)
class Copy:
    """Where a message ended up. `place` is "mailbox", "quarantine", "bounce", or "void" (dropped by the
    liar).
    """

    second: float
    place: str
    member: str  # for a bounce, the host that generated it
    user: str = ""  # mailbox owner
    client: str = ""  # the client address recorded by the home, or the member that owns it
    is_intact: bool = True  # the body is unchanged
    reason: str = ""


def set_up_senders(c):
    """Makes the external Postfix choose its client by the sender's address, and adds an Exim."""
    external = c.external
    add_address(external, "wan", homes.LISTED_ADDRESS)
    dnssec.make_postfix_check_dane(external)
    client = "unix - - n - - smtp -o smtp_dns_support_level=enabled -o smtp_tls_security_level"
    external.run(
        "postconf",
        "-M",
        f"plain/unix=plain {client}=may",
        f"spam/unix=spam {client}=none -o smtp_bind_address={homes.LISTED_ADDRESS}",
    )
    waits = ("helo", "starttls", "mail", "rcpt", "data_init", "data_xfer", "data_done", "quit")
    external.run(
        "postconf",
        "-e",
        "smtp_tls_security_level=dane-only",
        "sender_dependent_default_transport_maps = regexp:{{/^(plain|typo)/ plain:}, {/^spam/ spam:}}",
        "local_recipient_maps=",
        "luser_relay=nico@outside.example",
        *FAST_RETRIES,
        *(f"smtp_{wait}_timeout=60s" for wait in waits),
    )
    external.sh("systemctl restart postfix")
    c.exim_sender = dnssec.add_exim_sender(EXIM_ADDRESS)
    # If a relay's address vanishes during a session, Exim can wait until the kernel's keepalive: two hours.
    c.exim_sender.sh("echo 240 >/proc/sys/net/ipv4/tcp_keepalive_time")


def _number_in(pattern, text):
    match = re.search(pattern, text, re.M)
    return int(match[1]) if match else None


def _header(name, text):
    match = re.search(rf"^{name}: (.*(?:\n[ \t].*)*)", text, re.M)
    return " ".join(match[1].split()) if match else ""


class Traffic:
    """Appends each Message to the list `messages`. Their numbers begin at 1."""

    def __init__(self, community, seed, messages):
        self._community, self._seed, self._messages = community, seed, messages
        self._numbering = threading.Lock()
        self._seen_files, self._liars_log_offset = set(), 0

    def _compose(self, second, kinds, domain):
        number = len(self._messages) + 1
        chance = random.Random(f"traffic {self._seed} {number}")
        (kind,) = chance.choices(kinds, [KINDS[kind][1] for kind in kinds])
        names = {"spam": FILTERED_HOMES, "dane": POOL_HOMES}.get(kind, HOMES)
        domains = [HOMES[name] for name in self._community.present(names)]
        user = UNKNOWN_USER if kind == "typo" else chance.choice(USERS)
        (line_count,) = chance.choices((3, 100, _LARGE_LINES), (14, 5, 1))
        return Message(
            number, kind, f"{user}@{domain or chance.choice([*domains, SHOP])}", line_count, second
        )

    def send(self, second, kinds=tuple(KINDS), domain=None, is_large=False):
        """Hands the next message to its sender's MTA."""
        with self._numbering:
            message = self._compose(second, kinds, domain)
            if is_large:
                message.line_count = _LARGE_LINES
            self._messages.append(message)
        if message.kind == "exim":
            options = ("-odb", "-oi", "-f", message.sender)
            self._community.exim_sender.run("exim4", *options, message.recipient, input=message.text)
            return
        with self._community.external.network():
            with smtplib.SMTP("127.0.0.1", 25, "localhost", sandbox.COMMAND_SECONDS) as smtp:
                smtp.sendmail(message.sender, message.recipient, message.text)

    def outstanding(self):
        return [message for message in self._messages if not message.copies]

    # --- the ledger ---

    def _new_files(self, machine, pattern):
        """Yields the path and the text of each file that has not been read yet."""
        for path in glob.glob(machine.path(pattern)):
            if path not in self._seen_files:
                with contextlib.suppress(FileNotFoundError):
                    text = sandbox.read(path)
                    self._seen_files.add(path)
                    yield path, text

    def _mailbox_copies(self, second, name, machine):
        for path, text in self._new_files(machine, "/var/home/*/Maildir/new/*"):
            head, _, body = text.partition("\n\n")
            if number := _number_in(r"^Subject: soak (\d+)$", head):
                address = re.search(r"^Received: from .*?(?:\[(.*?)\]|$)", head, re.M)
                client, user = self._community.owner_of(address and address[1]), path.split("/")[-4]
                is_intact = body == self._messages[number - 1].body
                yield number, Copy(second, "mailbox", name, user, client, is_intact)

    def _quarantined_copies(self, second, name, machine):
        for path, text in self._new_files(machine, f"{INGRESS_STATE}/quarantine/envelopes/*"):
            try:
                envelope = json.loads(text.partition("\n")[0])
            except ValueError:  # still being written
                self._seen_files.remove(path)
                continue
            reason = f"{envelope['cause']}: {envelope.get('reply')}" if envelope.get("cause") else ""
            client = self._community.owner_of(envelope.get("client"))
            copy = Copy(second, "quarantine", name, client=client, reason=reason)
            yield _number_in(_NUMBER.pattern, envelope["sender"]), copy

    def _bounces(self, second):
        for _, text in self._new_files(self._community.external, "/var/home/*/Maildir/new/*"):
            host = _header("Reporting-MTA", text).removeprefix("dns; ")
            reason = f"{_header('Status', text)} {_header('Diagnostic-Code', text)}"
            number = _number_in(_NUMBER.pattern, _header("X-Original-To", text))
            yield number, Copy(second, "bounce", host, reason=reason)

    def _swallowed(self, second):
        with open(self._community[LIAR].path(RELAY_LOG), "rb") as log:
            log.seek(self._liars_log_offset)
            lines = [line for line in log if line.endswith(b"\n")]
        self._liars_log_offset += sum(map(len, lines))
        for line in (line for line in lines if b": discard: " in line):
            yield _number_in(_NUMBER.pattern, line.decode("latin-1")), Copy(second, "void", LIAR)

    def _copies(self, second):
        """Yields (number, Copy) for what has turned up since the last call. Other mail has no number."""
        yield from self._bounces(second)
        yield from self._swallowed(second)
        for name, machine in self._community.members.items():
            yield from self._mailbox_copies(second, name, machine)
            yield from self._quarantined_copies(second, name, machine)

    def _sightings(self, second):
        """Returns {number: Sighting} for all queues. May miss a message that is just moving."""
        c, sightings = self._community, {}
        for machine in (c.external, c.exim_sender, *c.members.values()):
            for queue, pattern in _QUEUE_FILES:
                for path in glob.glob(machine.path(pattern)):
                    with contextlib.suppress(OSError), open(path, "rb") as file:
                        envelope = os.read(file.fileno(), _ENVELOPE_BYTES).decode("latin-1")
                        seen = Sighting(second, machine.name, "frozen" if "\n-frozen " in envelope else queue)
                        sightings.update((int(number), seen) for number in _NUMBER.findall(envelope))
        return sightings

    def trace(self, second):
        """Records in each Message where it ended up or is queued."""
        overdue = [each for each in self.outstanding() if second > each.second + _SEARCH_AFTER_SECONDS]
        sightings = self._sightings(second) if overdue else {}
        for number, copy in self._copies(second):
            if number is not None:
                self._messages[number - 1].copies.append(copy)
        for message in overdue:
            if message.number in sightings:
                message.sightings.append(sightings[message.number])
                message.misses = 0
            else:
                message.misses += 1


def numbers_in_quarantine(c, name):
    """Returns the numbers of the messages that `meshctl quarantine` can show."""
    senders = (envelope["sender"] for envelope in c.quarantine(name) if envelope["has_content"])
    return {_number_in(_NUMBER.pattern, sender) for sender in senders}
