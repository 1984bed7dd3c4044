# SPDX-License-Identifier: GPL-3.0-or-later
"""What the Python tests share. Only runner.py imports pytest, so that the demo runs without it.

build.py      where the sources and the programs under test are
changes.py    what has changed since a revision
sandbox.py    namespaces that leave nothing behind; commands, files and waiting
runner.py     pytest plugin: a sandbox for each module, parallel runs, ordered scenarios
seed.py       seeds for random tests, from a hash of the code that they test
touched.py    the tests that a change can affect
jobs.py       requests and results of `meshd --job`
golden.py     output that is compared with a saved file
dying.py      a script whose child processes are killed, one at a time
smtp.py       SMTP client
control.py    a scripted control socket
terminal.py   a program on a pseudo-terminal
container.py  a mail server in a podman container
machine.py    one of several Debian hosts in a sandbox
world.py      a small Internet: registrar, resolver, external sender
router.py     a home router with NAT in that Internet
acme.py       a certificate authority for the world
browser.py    headless Chromium
prometheus.py a real Prometheus with our rules
community.py  members in that Internet, driven by the commands of the README
"""
