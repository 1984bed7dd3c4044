# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs the getting-started steps on realistic hosts.

traits.py      one function for each way a real host can differ from a clean install
host.py        the host under test, its DNS zone, and a friend with a clean install
servers.py     the host's mail server, and how to apply the changes that setup prints
docker.py      Debian's dockerd, and a fake
operator.py    runs the documented commands and any that meshctl prints
oracle.py      the checks that every host must pass
test_hosts.py  the fixed hosts for dev/check --all; dev/hosts generates random ones
"""
