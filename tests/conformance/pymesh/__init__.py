# SPDX-License-Identifier: GPL-3.0-or-later
"""pymesh: a second implementation of SPEC.md, which follows that text and shares no code with meshd.

It shows that the text is enough to take part, as a home, a relay and a publisher. It is meant to be read
beside the text, not to carry anybody's mail. Each module uses only those above it.

    names       keys, and the names that follow from them
    wire        the types of values, and records of them
    documents   cards and beacons
    messages    the hello, and the messages
    noise       the handshake, and its ciphers
    session     one connection
    peers       whom to call, whom to accept, and when to hang up
    membership  who is a member
    gossip      how documents spread
    agent       a member without a role: its own documents, and the clock

    tls         pinned keys
    smtp        both ends of an SMTP session
    maildir     files that outlast a crash
    canary      the messages that test a relay
    ingress     where a home receives mail
    lookup      asks a domain's own name servers
    home        selects relays, and tests them
    routes      whose mail a relay accepts
    spool       the relay's queue
    next_hop    the relay's side of an ingress
    mx          the relay's port 25
    relay       serves friends

    probe       whether the Internet reaches a relay
    zone        the records of the pool
    signer      their signatures
    publisher   probes relays, and writes the zone's file

It has threads and blocking calls. What changes shared state runs under one lock, and never waits for the
network there.

Left out: the managed VPN, outbound mail, blocking, the rates that defend a member against floods, and all
that is only for an operator's eyes. The home has Maildirs in place of a server behind its ingress, and is not
its own relay. The relay follows a new next hop at once, and writes neither bounces nor notices: what no
friend's home takes stays in its queue. The publisher looks up no DS records, so it fits only a pool without
them. Only keys and mail outlast a restart.
"""
