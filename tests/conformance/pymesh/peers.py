# SPDX-License-Identifier: GPL-3.0-or-later
"""Maintains one session per friend: dialing, accepting and closing (SPEC 5.1, 5.5 to 5.8)."""

import contextlib
import itertools
import logging
import queue
import socket
import threading
import time

from . import documents, messages, session
from .messages import Reason
from .wire import Malformed

BACKOFF_SECONDS_MIN, BACKOFF_SECONDS_MAX = 0.5, 30
STABLE_SECONDS = 60  # a session must last this long to reset the backoff

log = logging.getLogger("peers")


def spawn(function, *arguments):
    thread = threading.Thread(target=function, args=arguments, daemon=True)
    thread.start()
    return thread


def serve(address, port, handle):
    """Listens and calls `handle` in a new thread for each connection."""
    listener = socket.create_server(
        (address, port), family=socket.AF_INET6 if ":" in address else socket.AF_INET
    )

    def accept():
        while True:
            spawn(handle, listener.accept()[0])

    spawn(accept)


class Peer:
    """A connected friend. A writer thread ensures that sending never blocks."""

    def __init__(self, link):
        self.session, self.key = link, link.key
        self._outbox = queue.SimpleQueue()
        self.writer = spawn(self._write)

    def send(self, message):
        if self.session.handles(type(message)):
            self._outbox.put(message)

    def refuse(self, reason):
        self.send(messages.Refuse(reason))
        self.hang_up()

    def hang_up(self):
        self._outbox.put(None)

    def _next_message(self):
        try:
            return self._outbox.get(timeout=session.PING_SECONDS)
        except queue.Empty:
            return messages.Ping()

    def _write(self):
        with contextlib.suppress(OSError):
            for message in iter(self._next_message, None):
                self.session.send(message)
        with contextlib.suppress(OSError):
            self.session.connection.shutdown(socket.SHUT_RDWR)


class Peers:
    """An Agent's sessions. `up` maps each connected friend's key to its Peer."""

    def __init__(self, agent, credentials):
        self._agent, self._credentials = agent, credentials
        self.up, self._dialers = {}, {}
        self.refusing = set()  # friends who refused us with NOT_A_FRIEND or BLOCKED (SPEC 7.6)
        serve(agent.own.address, agent.own.port, lambda connection: self._run(connection, None))

    def tick(self):
        for key in self._agent.friends:
            if key not in self._dialers or not self._dialers[key].is_alive():
                self._dialers[key] = spawn(self._dial, key)
        for key in self.up.keys() - self._agent.friends.keys():
            self.up.pop(key).refuse(Reason.NOT_A_FRIEND)

    def stop(self):
        for peer in self.up.values():
            peer.refuse(Reason.STOPPING)
            peer.writer.join(1)

    def send(self, key, message):
        """Sends a message to a friend, if it is connected."""
        if peer := self.up.get(key):
            peer.send(message)

    def broadcast(self, message, but=None):
        for peer in self.up.values():
            if peer is not but:
                peer.send(message)

    def _dial(self, key):
        """SPEC 5.1."""
        backoff = BACKOFF_SECONDS_MIN
        for attempt in itertools.count():
            if not (friend := self._agent.friends.get(key)):
                return
            if key not in self.up:
                card, began = self._agent.card_of(key), time.monotonic()
                address = friend.address, card.port if card and attempt % 2 else friend.port
                with contextlib.suppress(OSError):
                    self._run(socket.create_connection(address, 10, (self._agent.own.address, 0)), key)
                is_stable = time.monotonic() - began > STABLE_SECONDS
                backoff = BACKOFF_SECONDS_MIN if is_stable else min(2 * backoff, BACKOFF_SECONDS_MAX)
            time.sleep(backoff)

    def _run(self, connection, dialed_key):
        """Runs a session until it ends. `dialed_key` is None for incoming connections."""
        with connection:
            link = session.Session(connection, is_initiator=dialed_key is not None)
            try:
                link.shake_hands(self._credentials, dialed_key)
            except (OSError, Malformed) as error:
                log.info("handshake failed: %s", error)
                return
            peer = Peer(link)
            try:
                self._converse(peer)
            except (Malformed, documents.Forged) as error:
                log.warning("protocol error by %s: %s", self._agent.name_of(peer.key), error)
                peer.send(messages.Error(ascii(str(error))[:200]))
                peer.refuse(Reason.PROTOCOL_ERROR)
            except OSError as error:
                log.info("session with %s ends: %s", self._agent.name_of(peer.key), error)
            finally:
                with self._agent.lock:
                    if self.up.get(peer.key) is peer:
                        del self.up[peer.key]
                peer.hang_up()
                peer.writer.join()

    def _converse(self, peer):
        if peer.session.is_initiator:
            self._receive(peer)  # PING, unless it refuses (SPEC 5.5)
        if reason := self._refusal_reason(peer.session):
            return peer.refuse(reason)
        with self._agent.lock:
            if old := self.up.get(peer.key):
                if not self._replaces(peer.session, old.session):
                    return peer.refuse(Reason.DUPLICATE)
                old.refuse(Reason.DUPLICATE)
            if not peer.session.is_initiator:
                peer.send(messages.Ping())
            self.up[peer.key] = peer
            log.info("session with %s, %s", self._agent.name_of(peer.key), peer.session.hello.software)
            self._agent.opened(peer)
        while True:
            message = self._receive(peer)
            with self._agent.lock:
                self.refusing.discard(peer.key)
                self._agent.dispatch(peer, message)

    def _receive(self, peer):
        message = peer.session.receive()
        if type(message) is messages.Refuse:
            if message.reason in (Reason.NOT_A_FRIEND, Reason.BLOCKED):
                self.refusing.add(peer.key)
            raise session.Closed(f"refused with reason {message.reason}")
        return message

    def _refusal_reason(self, link):
        """Returns the Reason to refuse this session, or None (SPEC 5.6)."""
        if link.key not in self._agent.friends:
            return Reason.NOT_A_FRIEND
        if not link.hello.lowest_version <= session.VERSION <= link.hello.highest_version:
            return Reason.NO_COMMON_VERSION
        if not documents.share_community(link.hello.pools, self._agent.pools):
            return Reason.OTHER_COMMUNITY
        return None

    def _replaces(self, new, old):
        """Returns whether a new session replaces the existing one with the same friend (SPEC 5.7)."""
        if new.is_initiator == old.is_initiator or new.static != old.static:
            return True
        return new.is_initiator == (self._agent.own.key < new.key)
