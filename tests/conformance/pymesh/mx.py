# SPDX-License-Identifier: GPL-3.0-or-later
"""The relay's public SMTP server, which accepts mail for friends' domains (SPEC 8.7, 8.9, 11.2, 11.5)."""

import email.parser
import email.utils
import time

from . import canary, names, smtp, tls
from .next_hop import LiveTransaction
from .spool import Envelope

RECIPIENTS_MAX, HOPS_MAX = 100, 45
OVER_QUOTA = "452 4.2.2 The queue quota of this domain's home is used up"


class MxSession(smtp.Server):
    EXTENSIONS = (*smtp.Server.EXTENSIONS, "STARTTLS")

    def __init__(self, connection, relay):
        super().__init__(connection, relay.host_name)
        self._relay, self.protocol = relay, "ESMTP"
        self._friend = self._live = None  # for the current transaction
        self._must_queue = False

    def run(self):
        try:
            super().run()
        finally:
            self.reset()

    def _close_live(self):
        if self._live:
            self._live.close()
        self._friend = self._live = None
        self._must_queue = False

    def reset(self):
        super().reset()
        self._close_live()

    def do_HELO(self, name):
        self.do_EHLO(name)
        return f"250 {self.host_name}"

    def do_STARTTLS(self, _):
        if "STARTTLS" not in self.EXTENSIONS:
            return self.bad_command()
        self.send_reply("220 2.0.0 Go on")
        self.use(tls.Accepted(self.connection, self._relay.mx_key, asks_for_certificate=False))
        self.EXTENSIONS, self.helo, self.protocol = smtp.Server.EXTENSIONS, "", "ESMTPS"
        self.reset()
        return ""

    def check_recipient(self, recipient):
        local_part, domain = smtp.split_address(recipient)
        if local_part == canary.PROBE_LOCAL_PART and domain in self._relay.pool_hosts:
            return f"550 5.1.1 carried by {names.key_text(self._relay.key)}"
        if not (friend := self._relay.friend_for(domain)):
            return "454 4.7.1 Relay access denied"  # never 5xx: our tables may be behind (SPEC 8.7)
        if len(self.transaction.recipients) == RECIPIENTS_MAX:
            return "452 4.5.3 Too many recipients"
        if friend is not self._friend:
            if self.transaction.recipients:
                return "452 4.5.3 Send to this recipient in another transaction"
            self._close_live()
            self._friend, self._live = friend, LiveTransaction(friend.next_hop, self)
        reply = self._live.add_recipient(recipient)
        if local_part in canary.LOCAL_PARTS and self.client_address == friend.next_hop.address:
            return self._check_canary(local_part, reply)
        if reply:
            return str(reply)
        if self._relay.is_over_quota(friend.key):
            return OVER_QUOTA
        return "250 2.1.5 Ok" if friend.lists(recipient) else "450 4.1.1 The home is down"

    def _check_canary(self, local_part, reply):
        """Handles a member's canary (SPEC 11.5). `reply` is the home's reply, or None if the home is down."""
        if not reply:
            return "451 4.4.2 The home is down"
        if reply.is_positive and local_part == canary.QUEUED_LOCAL_PART:
            self._must_queue = not self._relay.is_over_quota(self._friend.key)
        return str(reply)

    def handle_message(self, content):
        if content is None:
            return "552 5.3.4 Message too large"
        trace = f"Received: from {self.helo} ([{self.client_address}])\r\n"
        trace += f"\tby {self.host_name} (pymesh); {email.utils.formatdate()}\r\n"
        content = trace.encode() + content
        if len(email.parser.BytesHeaderParser().parsebytes(content).get_all("Received")) >= HOPS_MAX:
            return "554 5.4.6 Too many hops"  # reject now to avoid backscatter (SPEC 8.7)
        if not self._must_queue and (reply := self._live.send(content)):
            return str(reply)
        if not self._friend.next_hop.fits(len(content)):
            return "452 4.3.4 The home is down and the message exceeds its size limit"
        if self._relay.is_over_quota(self._friend.key):
            return OVER_QUOTA
        for recipient in self.transaction.recipients:
            sender, arrival = self.transaction.sender, int(time.time())
            envelope = Envelope(sender, recipient, self.client_address, self.helo, arrival, len(content))
            self._relay.enqueue(self._friend, envelope, content)
        return "250 2.0.0 Queued"
