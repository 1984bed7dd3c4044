#!/usr/bin/python3
# SPDX-License-Identifier: GPL-3.0-or-later
"""A real OpenSMTPD as a home: python3 opensmtpd_test.py SHARE MESHD BESIDE"""
import os
import sys

import place
from place import begins, equal, rcpt, send, sh

place.enter(["ip", "unshare", "setpriv", "openssl"])
import promises  # noqa: E402
from promises import VPN, ask, relay, setup, stranger, undo  # noqa: E402

relay.name, relay.group, relay.share = "opensmtpd", "meshd", place.readable(sys.argv[1])
FRIEND = "10.66.0.31"
friend = {"to": VPN, "source": FRIEND, "port": 2525}
CONF = """table aliases file:/etc/aliases
listen on 0.0.0.0
action "local" maildir alias <aliases>
action "relay" relay
match from any for domain "rosa.test" action "local"
match from src "10.66.0.0/24" for any action "relay"
match from local for any action "relay"
"""


def settings():
    """All that OpenSMTPD reads, but the key."""
    texts = {}
    for name in os.listdir("/etc"):
        if name.startswith("smtpd") and name != "smtpd-friends.pem":
            with open("/etc/" + name, encoding="utf-8") as file:
                texts[name] = file.read()
    return texts


def changes_nothing_in_a_version_without_tls():
    """That of Debian 12."""
    setup("home", check=False)
    equal(settings(), {"smtpd.conf": CONF})


def sets_up_a_home():
    setup("home", "--check", check=False)
    equal(settings(), {"smtpd.conf": CONF})
    setup("home")
    after = settings()
    equal(setup("home"), "Nothing is missing.\n")
    equal(settings(), after)
    equal(ask("local", "rosa.test", "luz.test"), ["local rosa.test"])


def takes_a_friends_letter():
    send("ana@rosa.test", **friend)
    place.wait_for(lambda: os.path.isdir("/home/ana/Maildir/new") and os.listdir("/home/ana/Maildir/new"), "a letter for ana")


def refuses_an_unknown_recipient_at_once():
    """In words that a friend's relay knows: then it sends the letter back."""
    begins(rcpt("nobody-has-this@rosa.test", **friend), "550 Invalid recipient")


def relays_for_nobody_by_that_port():
    """Not even where smtpd.conf would allow it. Who isn't in the VPN can't come in."""
    begins(rcpt("x@example.com", **friend), "454 4.7.1 Relay access denied")
    begins(place.converse(port=2525, **stranger)[0], "421")


def gives_the_settings_of_before_back():
    undo()
    equal(settings(), {"smtpd.conf": CONF})
    begins(rcpt("ana@rosa.test", **stranger), "250")


def install():
    """As its package does. It is unpacked, since it can't be installed where Postfix is."""
    package = os.path.join(os.path.abspath(sys.argv[3]), "opensmtpd")
    if not os.path.isdir(package):
        place.skip("needs OpenSMTPD: dev/install-packages")
    place.own("/usr", layers=[package + "/usr"])
    place.own("/etc", layers=[package + "/etc"])
    place.own("/var/spool")
    place.empty("/home", "/run")
    for user in ("opensmtpd", "opensmtpq"):
        sh("useradd", "-r", user)
    sh("install", "-d", "-m", "711", "/var/lib/opensmtpd/empty")
    place.write("/etc/mailname", "rosa.test\n")
    place.write("/etc/aliases", "postmaster: root\n")
    place.write("/etc/smtpd.conf", CONF)
    place.write("/mnt/service", """#!/bin/sh
listens() { ss -Hlnt "sport = :25" | grep -q .; }
[ ! -e /run/smtpd.pid ] || kill "$(cat /run/smtpd.pid)"
while listens; do sleep 0.1; done
smtpd
until listens; do sleep 0.1; done
""", mode=0o755)
    sh("mount", "--bind", "/mnt/service", "/usr/sbin/service")


if __name__ == "__main__":
    promises.make_place(sys.argv[2], install)
    place.addresses(FRIEND + "/24")
    place.write("/etc/meshd/libre/domains", "rosa.test\n")
    sh("useradd", "-m", "ana")
    sh("service", "opensmtpd", "start")
    if "OpenSMTPD 6." in sh("smtpd", "-h", check=False).stdout:
        sys.exit(place.run([changes_nothing_in_a_version_without_tls]))
    sys.exit(place.run([sets_up_a_home, takes_a_friends_letter, refuses_an_unknown_recipient_at_once, relays_for_nobody_by_that_port,
                        gives_the_settings_of_before_back]))
