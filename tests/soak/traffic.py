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

from tests.e2e import homes
from tests.soak.community import FILTERED_HOMES, HOMES, INGRESS_STATE, SHOP
from tests.support import dnssec, sandbox
from tests.support.world import EXTERNAL, add_address

EXIM_ADDRESS = "203.0.113.5"
USERS, UNKNOWN_USER = ("marta", "pepe"), "juan"
# kind: (the address of its sender, its weight)
KINDS = {
    "dane": (EXTERNAL, 7),  # Postfix, which delivers only to a server that it has verified by DANE
    "exim": (EXIM_ADDRESS, 3),  # Exim, which checks DANE as Debian configures it
    "plain": (EXTERNAL, 6),  # Postfix, which takes any certificate
    "spam": (homes.LISTED_ADDRESS, 2),  # from a listed address, without TLS; the filters refuse it
    "typo": (EXTERNAL, 1),  # as plain, to a user who does not exist
}
_NUMBER = re.compile(r"\w\+(\d+)@outside\.example")
_QUEUE_FILES = (  # in the order in which a message moves, at Postfix and at Exim
    *(f"/var/spool/postfix/{name}/*" for name in ("maildrop", "incoming", "active", "hold")),
    "/var/spool/postfix/deferred/*/*",
    "/var/spool/exim4/input/*-H",
)
_ENVELOPE_BYTES = 2048


@dataclasses.dataclass
class Message:
    number: int
    kind: str
    recipient: str
    line_count: int
    second: float  # in which it was sent
    copies: list = dataclasses.field(default_factory=list)

    @property
    def sender(self):
        return f"{self.kind}+{self.number}@outside.example"

    @property
    def homes(self):
        """The members that it may reach."""
        domain = self.recipient.partition("@")[2]
        return FILTERED_HOMES if domain == SHOP else [name for name in HOMES if HOMES[name] == domain]

    @property
    def body(self):
        """Has lines that SMTP must escape."""
        lines = (f"{'.' * (line % 3)}{self.number:>8} {line:>60}\n" for line in range(self.line_count))
        return f"{homes.GTUBE if self.kind == 'spam' else 'Hello!'}\n.\n{''.join(lines)}The end.\n"

    @property
    def text(self):
        return f"From: {self.sender}\nTo: {self.recipient}\nSubject: soak {self.number}\n\n{self.body}"

    def __str__(self):
        return f"message {self.number} ({self.sender} to {self.recipient}, sent in second {self.second:.0f})"


@dataclasses.dataclass(frozen=True)
class Copy:
    """A message as it has turned up. `place` is "mailbox", "quarantine" or "bounce"."""

    place: str
    member: str  # of a bounce: the host that has written it
    user: str = ""  # whose mailbox it is in
    client: str = ""  # what the home has noted of the SMTP client
    body: str = ""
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
        "queue_run_delay=10s",
        "minimal_backoff_time=10s",
        "maximal_backoff_time=30s",
        *(f"smtp_{wait}_timeout=60s" for wait in waits),
    )
    external.sh("systemctl restart postfix")
    c.exim_sender = dnssec.add_exim_sender(EXIM_ADDRESS)


def _number_in(pattern, text):
    match = re.search(pattern, text, re.M)
    return int(match[1]) if match else None


def _header(name, text):
    match = re.search(rf"^{name}: (.*(?:\n[ \t].*)*)", text, re.M)
    return " ".join(match[1].split()) if match else ""


class Traffic:
    def __init__(self, community, seed):
        self._community, self._random = community, random.Random(f"traffic {seed}")
        self.messages = {}  # by number. A copy of it is safe from the sending thread
        self._seen_files = set()

    def send(self, second):
        """Hands the next message to its sender's MTA."""
        chance = self._random
        (kind,) = chance.choices(list(KINDS), [weight for _, weight in KINDS.values()])
        domains = [HOMES[name] for name in (FILTERED_HOMES if kind == "spam" else HOMES)]
        user = UNKNOWN_USER if kind == "typo" else chance.choice(USERS)
        recipient = f"{user}@{chance.choice([*domains, SHOP])}"
        (line_count,) = chance.choices((3, 100, 4000), (14, 5, 1))
        message = Message(len(self.messages) + 1, kind, recipient, line_count, second)
        self.messages[message.number] = message
        if kind == "exim":
            options = ("-odb", "-oi", "-f", message.sender)
            self._community.exim_sender.run("exim4", *options, recipient, input=message.text)
            return
        with self._community.external.network():
            with smtplib.SMTP("127.0.0.1", 25, "localhost", sandbox.COMMAND_SECONDS) as smtp:
                smtp.sendmail(message.sender, recipient, message.text)

    def outstanding(self):
        return [message for message in self.messages.copy().values() if not message.copies]

    # --- the ledger ---

    def _new_files(self, machine, pattern):
        """Yields the path and the text of each file that has not been read yet."""
        for path in glob.glob(machine.path(pattern)):
            if path not in self._seen_files:
                with contextlib.suppress(FileNotFoundError):
                    text = sandbox.read(path)
                    self._seen_files.add(path)
                    yield path, text

    def _mailbox_copies(self, name, machine):
        for path, text in self._new_files(machine, "/var/home/*/Maildir/new/*"):
            head, _, body = text.partition("\n\n")
            client = re.search(r"^Received: from .*", head, re.M)
            copy = Copy("mailbox", name, path.split("/")[-4], client[0] if client else "", body)
            yield _number_in(r"^Subject: soak (\d+)$", head), copy

    def _quarantined_copies(self, name, machine):
        for path, text in self._new_files(machine, f"{INGRESS_STATE}/quarantine/envelopes/*"):
            try:
                envelope = json.loads(text)
            except ValueError:  # is being written
                self._seen_files.remove(path)
                continue
            reason = envelope.get("cause") and f"{envelope['cause']}: {envelope.get('reply')}"
            copy = Copy("quarantine", name, client=f"[{envelope.get('client')}]", reason=reason)
            yield _number_in(_NUMBER.pattern, envelope["sender"]), copy

    def _bounces(self):
        for _, text in self._new_files(self._community.external, "/var/home/*/Maildir/new/*"):
            host = _header("Reporting-MTA", text).removeprefix("dns; ")
            reason = f"{_header('Status', text)} {_header('Diagnostic-Code', text)}"
            number = _number_in(_NUMBER.pattern, _header("X-Original-To", text))
            yield number, Copy("bounce", host, reason=reason)

    def collect(self):
        """Notes the copies that have turned up since the last call. Returns each with its Message."""
        found = list(self._bounces())
        for name, machine in self._community.members.items():
            found += self._mailbox_copies(name, machine)
            found += self._quarantined_copies(name, machine)
        news = [(self.messages[number], copy) for number, copy in found if number is not None]
        for message, copy in news:
            message.copies.append(copy)
        return news

    def queued(self):
        """Returns {number: the name of a machine whose queue has it}. May miss one that is just moving."""
        c, places = self._community, {}
        for machine in (c.external, c.exim_sender, *c.members.values()):
            for path in (path for pattern in _QUEUE_FILES for path in glob.glob(machine.path(pattern))):
                with contextlib.suppress(OSError), open(path, "rb") as file:
                    envelope = os.read(file.fileno(), _ENVELOPE_BYTES).decode("latin-1")
                    places.update((int(number), machine.name) for number in _NUMBER.findall(envelope))
        return places


def numbers_in_quarantine(c, name):
    """Returns the numbers of the messages that `meshctl quarantine` can show."""
    senders = (envelope["sender"] for envelope in c.quarantine(name) if envelope["has_content"])
    return {_number_in(_NUMBER.pattern, sender) for sender in senders}
