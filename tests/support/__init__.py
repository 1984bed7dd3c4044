# SPDX-License-Identifier: GPL-3.0-or-later
"""Shared test helpers. Only runner.py imports pytest, so the demo can run without it.

build.py      locations of the sources and the programs under test
changes.py    files and lines changed since a revision
sandbox.py    namespaces that leave nothing behind; commands, files and waiting
runner.py     pytest plugin: a sandbox for each module, parallel runs, ordered scenarios
seed.py       seeds for random tests, from a hash of the code that they test
touched.py    the tests that a change can affect
jobs.py       requests and results of `meshd --job`
golden.py     golden file comparison
listings.py   makes `postqueue -j` miss mail or fail
languages.py  the messages and documents in each language
schema.py     checks `meshctl --json` against its schema
remedy.py     parses a remedy into prose, commands and DNS records
dns_table.py  reads `meshctl dns`, and edits a zone as an operator would
skipping_clock.py  skips the waits for a server's timers
dying.py      kills a script's child processes, one per run
recipient_configs.py  random recipient tables for Postfix and Exim
smtp.py       SMTP client
control.py    a scripted control socket
terminal.py   a program on a pseudo-terminal
container.py  a mail server in a podman container
machine.py    one of several Debian hosts in a sandbox
apparmor.py   Ubuntu's restrictions on WireGuard, for such a host
vpn_monitor.py  checks that an installed VPN monitor goes quiet and still makes repairs
world.py      a small Internet: registrar, resolver, external sender
router.py     a home router with NAT in that Internet
dnssec.py     a signed root, validating resolvers and DANE senders for the world
mta_sts.py    a policy's web server, and a sender that enforces it
spf_policy.py a strict SPF check for a receiver's Postfix
acme.py       a certificate authority for the world
browser.py    headless Chromium
prometheus.py a real Prometheus with our rules
community.py  members in that Internet, operated with the documented commands
"""
