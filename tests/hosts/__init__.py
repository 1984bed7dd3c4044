# SPDX-License-Identifier: GPL-3.0-or-later
"""README's first steps on the machines that people really have.

traits.py      the table: one function for each way in which a real host differs from a tidy one
host.py        the machine that has the traits, its DNS zone, and a friend with a tidy machine
servers.py     its mail server, and how the operator makes the change that setup prints
docker.py      Debian's dockerd, and an imitation of it
operator.py    types the README's commands, and whatever meshctl prints
oracle.py      what has to hold on every host
test_hosts.py  the machines of dev/check; dev/hosts draws others
"""
