#!/usr/bin/python3
# SPDX-License-Identifier: GPL-3.0-or-later
"""Exim's script with a real Exim, as user meshd runs it: python3 exim_test.py SHARE MESHD BESIDE tables|relay|home"""
import os
import re
import sys

import place
from place import begins, equal, rcpt, send, sh

place.enter(["ip", "unshare", "setpriv", "openssl"])
import promises  # noqa: E402
from promises import HOME, HOME2, KEY, OUTSIDE, PUBLIC, USER, VAR, VPN, ask, relay, setup, stranger, undo  # noqa: E402

relay.name, relay.group, relay.share = "exim", "Debian-exim", place.readable(sys.argv[1])
TABLES = VAR + "/tables/exim"
first = []


def text(path):
    with open(path, encoding="utf-8") as file:
        return file.read()


def settings():
    """All that Exim reads."""
    return {os.path.join(place, name): text(os.path.join(place, name)) for place, _, names in os.walk("/etc/exim4")
            for name in names if name != "friends.pem"}


def refuses_hostile_values():
    """Each is left out, and the others are written."""
    key = "ab" * 32
    ask("tables", f"* relayed {HOME} 25 {key}", f".test relayed {HOME} 25 {key}", f"a.test relayed x]:25,evil 25 {key}",
        f"b.test relayed {HOME} 25;rm {key}", f"c.test relayed {HOME} 25 zz,{key}", f"d.test relayed {HOME} 25 {key}",
        f"$(id).test relayed {HOME} 25 {key}", f"${{run{{id}}}}.test relayed {HOME} 25 {key}", "x.test probe a;b", "e.test open")
    equal([line.split(":")[0] for line in text(TABLES + "/domains").splitlines()], ["d.test"])
    ask("lists", "@d.test", "luz", "a b", "x@y", "#c", "@../x", "ana")
    equal(text(TABLES + "/recipients"), '"luz@d.test":\n')
    ask("lists")
    ask("tables", "d.test gone")


def service(action):
    """Returns when the new daemon listens."""
    def starts():
        return text("/var/log/exim4/mainlog").count("daemon started")
    before = starts()
    sh("service", "exim4", action)
    place.wait_for(lambda: starts() > before, "Exim's new start", 60)


def listen(interfaces):
    """The admin changes it."""
    path = "/etc/exim4/update-exim4.conf.conf"
    place.write(path, re.sub("dc_local_interfaces='.*'", f"dc_local_interfaces='{interfaces}'", text(path)))


def sets_up_a_relay():
    """Its configuration is one large file at first, as Debian makes it by default."""
    place.write("/etc/exim4/exim4.conf.localmacros", "CHECK_RCPT_LOCAL_ACL_FILE = /etc/exim4/rcpt\n")
    place.write("/etc/exim4/rcpt", "  discard\n    local_parts = games\n")
    first.append(settings())
    setup("relay", "--check", check=False)
    equal(settings(), first[0])
    setup("relay")
    after = settings()
    equal(setup("relay"), "Nothing is missing.\n")
    equal(settings(), after)
    listen(f"127.0.0.1 ; {VPN} ; {PUBLIC}")  # this machine has the home's address, too
    service("restart")
    begins(rcpt("games@rosa.test", **stranger), "250")  # the admin's rules discard it
    begins(rcpt("nobody-has-this@rosa.test", **stranger), "550")


def tells_at_once_what_the_home_refuses():
    """Many senders are forged: so nothing is returned from here."""
    relay.home.answers = {b"DATA": b"554 5.7.1 This is spam"}
    answers = place.converse("EHLO stranger.example", "MAIL FROM:<x@stranger.example>", "RCPT TO:<luz@luz.test>", "DATA",
                             "Subject: x\r\n\r\nx\r\n.", **stranger)
    begins(answers[-1], "554")
    relay.home.answers = {}
    equal(promises.waiting(), [])
    begins(rcpt("games@luz.test", **stranger), "250")  # the admin's rules discard it


def finds_homes_by_name_and_by_ipv6():
    key = "ab" * 32
    ask("tables", f"a.test relayed ana.out.pool.test 2525 {key}", f"b.test relayed fd42::21 25 {key}", f"c.test relayed {HOME} 26 {key}")
    for name, way in (("a", f"host ana.out.pool.test [{HOME2}] port=2525"), ("b", "host fd42::21 [fd42::21] port=25"), ("c", f"host {HOME} [{HOME}] port=26")):
        answer = " ".join(sh("exim4", "-bt", f"x@{name}.test", check=False).stdout.split())
        assert way in answer and "router = meshd," in answer, answer
    ask("tables", "a.test gone", "b.test gone", "c.test gone")


def returns_what_has_waited_too_long():
    """Here a second is too long."""
    path = "/etc/exim4/conf.d/router/160_meshd"
    whole = text(path)
    promises.row("open", key="ab" * 32)
    send("luz@luz.test", **stranger)
    place.wait_for(lambda: promises.waiting()[0][4], "a letter that waits")
    place.write(path, whole.replace("1209600", "1").replace("{7200}", "{1}"))
    service("reload")
    ask("flush", "luz.test")
    equal(len(promises.waiting()), 1)  # it may just have been released
    place.write(path, text(path).replace("eval:7200+", "eval:1+"))
    service("reload")
    ask("flush", "luz.test")
    place.wait_for(lambda: not promises.waiting(), "a letter that goes back")
    assert "has been away for 14 days" in text("/var/log/exim4/mainlog")
    place.write(path, whole)
    ask("tables", "luz.test gone")


def knows_its_own_domains():
    """And those whose mail an old entry of the admin's leads elsewhere."""
    place.write("/etc/exim4/hubbed_hosts", "sol.test: old.example\n")
    equal(ask("local", "rosa.test", "luz.test", "sol.test", "old.test", "x}y"), ["local rosa.test", "local sol.test"])
    os.remove("/etc/exim4/hubbed_hosts")
    lists = " ".join(ask("recipients", "rosa.test", "luz.test"))
    begins(lists, "@rosa.test ")
    for wanted in (" ana", " postmaster"):
        assert wanted in lists, lists


def sets_up_a_home():
    for interfaces in f"127.0.0.1 ; {VPN}1", "127.0.0.1.25 ; 127.0.0.1.587":
        listen(interfaces)
        begins(setup("home", check=False), f"Friends have to reach Exim at {VPN}, port 25.")
    listen("0.0.0.0.25 ; 0.0.0.0.587")
    assert "dc_local_interfaces" not in setup("home", "--check", check=False)
    listen(f"127.0.0.1 ; {VPN} ; {PUBLIC}")
    place.write("/etc/exim4/conf.d/main/95_local", "smtp_accept_queue_per_connection = 100\n")
    before = settings()
    assert "So its files are as they were before" in setup("home", check=False)
    equal(settings(), before)
    place.write("/etc/exim4/conf.d/main/95_local", "")
    place.write("/etc/exim4/conf.d/main/00_local", "CHECK_RCPT_LOCAL_ACL_FILE = /etc/exim4/rcpt\nCHECK_DATA_LOCAL_ACL_FILE = /etc/exim4/data\n")
    place.write("/etc/exim4/rcpt", "  discard\n    local_parts = games\n")
    place.write("/etc/exim4/data", "  discard\n    condition = ${if eq{$h_subject:}{x}}\n")
    first.append(settings())
    setup("home", "--check", check=False)
    equal(settings(), first[0])
    setup("home")
    after = settings()
    equal(setup("home"), "Nothing is missing.\n")
    equal(settings(), after)


def lets_friends_in():
    """They are known by the VPN, and bring mail for this server's users only."""
    friend = {"to": VPN, "source": VPN}
    begins(rcpt("postmaster@rosa.test", **friend), "250")
    begins(rcpt("ana@rosa.test", **friend), "250")
    begins(rcpt("nobody-has-this@rosa.test", **friend), "550")
    begins(rcpt("x@example.com", **friend), "454 4.7.1")
    begins(rcpt("x@example.com", **stranger), "454 4.7.1")
    begins(rcpt("ana@rosa.test", **stranger), "250")
    begins(rcpt("nobody-has-this@rosa.test", **stranger), "550")
    begins(rcpt("games@rosa.test", **stranger), "250")  # the admin's rules discard it, and all letters that are called "x"
    send("ana@rosa.test", **friend)
    send("ana@rosa.test", **stranger)


def gives_the_settings_of_before_back():
    undo()
    equal(settings(), first[0])


def gives_all_settings_back():
    ask("tables", f"luz.test relayed {HOME} 26 {'ab' * 32}")
    begins(undo("relay", relay="yes", check=False), "Friends' mail still comes here")
    ask("tables", f"luz.test open {HOME} 26 {'ab' * 32}")
    send("luz@luz.test", **stranger)
    begins(undo(check=False), "Nothing was changed. Mail for friends waits here")
    ask("tables", f"luz.test ended {HOME} 25 {relay.certificate.key_digest}")
    ask("flush", "luz.test")
    place.wait_for(lambda: not promises.waiting(), "an empty queue")
    listen("")
    begins(undo("shared", check=False), "The other parts need this")
    undo()
    equal(settings(), first[0])
    equal(os.listdir("/etc/meshd/undo"), [])


if __name__ == "__main__":
    promises.make_place(sys.argv[2], lambda: place.install_exim(os.path.abspath(sys.argv[3]), "rosa.test", "127.0.0.1 ; ::1",
        "true" if sys.argv[4] == "home" else "false"))
    sh("useradd", "-m", "ana")
    sh("service", "exim4", "start")
    place.wait_for(lambda: os.path.exists("/run/exim4/exim.pid"), "Exim's start", 60)
    TESTS = {
        "tables": [promises.keeps_what_nobody_names, refuses_hostile_values, promises.handles_20000_rows],
        "relay": [sets_up_a_relay, finds_homes_by_name_and_by_ipv6, promises.takes_mail_for_a_friend,
                  promises.believes_only_that_a_recipient_is_unknown, tells_at_once_what_the_home_refuses, promises.gives_it_only_to_the_right_key,
                  promises.keeps_it_while_the_home_is_away, promises.hands_on_what_waits_when_a_domain_leaves,
                  promises.lets_its_users_write_to_a_newcomer, returns_what_has_waited_too_long, gives_all_settings_back],
        "home": [sets_up_a_home, lets_friends_in, knows_its_own_domains, promises.sends_its_own_mail_by_friends,
                 gives_the_settings_of_before_back]}
    sys.exit(place.run(TESTS[sys.argv[4]]))
