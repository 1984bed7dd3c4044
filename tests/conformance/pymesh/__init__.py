# SPDX-License-Identifier: GPL-3.0-or-later
"""pymesh: a second implementation of SPEC.md that shares no code with meshd.

It demonstrates that the specification is sufficient to implement a home, a relay and a publisher. It is meant
to be read alongside the specification, not to handle real mail. Each module depends only on those above it.

    names       keys and the names derived from them
    wire        wire types and records
    documents   cards and beacons
    messages    the hello and session messages
    noise       the handshake and ciphers
    session     one connection
    peers       dialing, accepting and closing sessions
    membership  member admission
    gossip      document propagation
    agent       the role-independent core: our own documents and the timer

    tls         key pinning
    smtp        SMTP client and server
    maildir     crash-safe file storage
    canary      relay test messages
    ingress     the home's SMTP listener
    lookup      authoritative DNS lookups
    home        relay selection and testing
    routes      the domains that a relay accepts
    spool       the relay's queue
    next_hop    the relay's ingress client
    mx          the relay's port 25
    relay       the relay role
    probe       relay reachability
    zone        the pool's records
    signer      DNSSEC signing
    publisher   probes relays and writes the zone file

pymesh uses threads and blocking calls. Code that changes shared state holds a single lock and never waits for
the network while holding it.

Not implemented: the managed VPN, outbound mail, blocking, rate limits and operator diagnostics. The home
delivers to Maildirs instead of a mail server and does not act as its own relay. The relay switches to a new
next hop immediately and sends no bounces or notices, so undeliverable mail stays queued. The publisher does
not look up DS records, so it only suits pools without them. Only keys and mail survive a restart.
"""
