# SPDX-License-Identifier: GPL-3.0-or-later
"""Sends canaries: real messages that show whether a relay brings a member's mail (SPEC 11.5, 11.6)."""

import email.utils
import re
import ssl
import threading

from . import messages, names, smtp
from .agent import Role
from .messages import Outcome
from .peers import spawn

LOCAL_PART, PROBE_LOCAL_PART = "mesh-canary", "mesh-probe"
AT_ONCE_MAX = 4


def content_of(token, domain):
    """All else is fixed, so that greylisting lets it pass."""
    lines = (
        f"From: <{LOCAL_PART}@correomesh.invalid>",
        f"To: <{LOCAL_PART}@{domain}>",
        "Subject: mesh-canary",
        f"Date: {email.utils.formatdate()}",
        f"Message-ID: {email.utils.make_msgid(domain='correomesh.invalid')}",
        "",
        f"mesh-canary {token.hex()}",
    )
    return "".join(f"{line}\r\n" for line in lines).encode()


def token_in(content):
    """Returns the token of a canary, or None."""
    match = re.search(rb"^mesh-canary ([0-9a-f]{32})", content[: 32 * 1024], re.MULTILINE)
    return match and bytes.fromhex(match[1].decode())


def send(relay, token, domain, helo):
    """Sends a canary through the relay with the card `relay`. Returns the Outcome, and the last reply."""
    try:
        with smtp.Client(relay.public4, 25) as client:
            if failure := _probe(client, relay, helo):
                return failure
            client.command("RSET")
            reply = client.submit("", f"{LOCAL_PART}@{domain}", content_of(token, domain))
            return _outcome_of(reply, if_positive=Outcome.ACCEPTED)
    except ssl.SSLError as error:
        return Outcome.NO_PINNED_KEY, str(error)
    except OSError as error:
        return Outcome.NO_SESSION, str(error)


def _probe(client, relay, helo):
    """Returns None if the server is this relay (SPEC 11.1, 11.2, 11.10). Otherwise like send()."""
    host, is_pinned = names.host_name(relay.name, relay.key, min(relay.pools)), False
    reply = greeting = client.reply()
    if reply.is_positive and (reply := client.command(f"EHLO {helo}")).is_positive:
        is_pinned = client.command("STARTTLS").is_positive and client.start_tls(None, host) in relay.mx_pins
        reply = client.command(f"EHLO {helo}", "MAIL FROM:<>", f"RCPT TO:<{PROBE_LOCAL_PART}@{host}>")
    if names.key_text(relay.key) in " ".join(reply.lines):
        return None if is_pinned else (Outcome.NO_PINNED_KEY, "")
    banner = greeting.lines[-1].partition(" ")[0].lower()
    if greeting.is_positive and not is_pinned and relay.banner not in ("", banner):
        return Outcome.OTHER_SERVER, str(greeting)
    return _outcome_of(reply, if_positive=Outcome.OTHER_SERVER)


def _outcome_of(reply, if_positive):
    """SPEC 6.4."""
    return {2: if_positive, 5: Outcome.REFUSED}.get(reply.code // 100, Outcome.DEFERRED), str(reply)


class Sender(Role):
    """Every member sends canaries for its friends."""

    def __init__(self, agent, helo):
        self._agent, self._helo = agent, helo
        self._slots = threading.Semaphore(AT_ONCE_MAX)
        self.handlers = {messages.CanaryRequest: self._on_request}

    def _on_request(self, peer, request):
        """Without these checks, a friend could make us send mail to any host and domain."""
        member, relay = self._agent.card_of(peer.key), self._agent.card_of(request.relay)
        is_allowed = (
            member
            and relay
            and relay.relays
            and relay.key in member.friends
            and member.key in relay.friends
            and names.key16(relay.key) in member.selected
            and request.domain in member.domains | self._agent.pool_names(member.key)
        )
        if not is_allowed or not self.start(request, peer.send):
            peer.send(messages.CanaryReport(request.relay, request.token, Outcome.NOT_SENT, ""))

    def start(self, request, on_report):
        """Returns whether the canary is being sent. If so, `on_report` will be called under the lock."""
        relay = self._agent.card_of(request.relay)
        if not relay.public4 or not relay.pools or not self._slots.acquire(blocking=False):
            return False
        spawn(self._send, relay, request, on_report)
        return True

    def _send(self, relay, request, on_report):
        outcome, reply = send(relay, request.token, request.domain, self._helo)
        self._slots.release()
        report = messages.CanaryReport(relay.key, request.token, outcome, re.sub("[^ -~]", "?", reply)[:200])
        with self._agent.lock:
            on_report(report)
            self._agent.peers.send(relay.key, report._replace(token=bytes(messages.TOKEN_BYTES)))
