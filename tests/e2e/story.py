# SPDX-License-Identifier: GPL-3.0-or-later
"""The life of a small community, step by step. Each function is a step, its first line says what happens, and it fails if
that doesn't come true. The demo tells them; story_test runs them.

ana and rosa relay and publish, paz relays; luz and eva have their mailboxes at home.
"""

import re
import time

from tests.e2e.community import SECONDS
from tests.e2e.machine import Failed, wait_until
from tests.e2e.world import NET, POOL, STRANGER

LUZ, EVA, SHOP = "luz.example", "eva.example", "tienda.example"


def ana_begins(c):
    """ana is the first. Her mail server will relay, and her name server has the zone with everybody's name."""
    ana = c.join("ana", 11, "--public-address 203.0.113.11 --relay yes --publish yes")
    c.relay("ana")
    c.publish("ana", "nsd")
    wait_until("ana's name server has the zone", SECONDS, lambda: c.dig(POOL, "SOA", ana.public))
    c.delegate("ana")


def rosa_and_paz_join(c):
    """rosa and paz exchange keys with ana, by mail or by phone. rosa publishes the zone, too."""
    rosa = c.join("rosa", 12, "--public-address 203.0.113.12 --relay yes --publish yes")
    c.become_friends("ana", "rosa")
    c.relay("rosa")
    c.publish("rosa", "knot")
    wait_until("rosa's name server has the zone", SECONDS, lambda: c.dig(POOL, "SOA", rosa.public))
    c.delegate("ana", "rosa")
    c.type("rosa", "meshctl status")
    c.join("paz", 13, "--public-address 203.0.113.13 --relay no --publish no")  # `setup relay` says yes
    c.become_friends("rosa", "paz")
    c.relay("paz")


def luz_comes_with_her_domain(c):
    """luz has a mail server at home. She makes friends with ana and paz, and her mail goes on coming as before."""
    c.join("luz", 21, "--public-address 203.0.113.21 --relay no --publish no")
    c.home("luz", LUZ, has_users=True)
    c.become_friends("luz", "ana")
    c.become_friends("luz", "paz")
    c.type("luz", f"meshctl claim {LUZ}")
    c.type("luz", "meshctl setup home | sh")
    c.letters.wait(c.letters.send(f"marta@{LUZ}"), SECONDS)
    c.wait_for_status("luz", c.mx("luz"))
    c.type("luz", "meshctl status")


def luz_names_her_friends(c):
    """She adds one line at her registrar, behind the old MX. When meshd says that it works, it gets the first place."""
    c.name_mx(LUZ, "10 mail", f"50 {c.mx('luz')}.")
    c.type("luz", "meshctl check")
    c.wait_for_status("luz", "MAIL ARRIVES")
    c.wait_for_status("luz", f"only while mail.{LUZ} doesn't answer")
    c.name_mx(LUZ, f"10 {c.mx('luz')}.")
    c.letters.wait(c.letters.send(*[f"marta@{LUZ}", f"pepe@{LUZ}"] * 4), SECONDS)
    c.type("luz", "meshctl status")


def eva_has_no_public_address(c):
    """eva's server stands behind a provider that lets nobody in. Now strangers can write to her two domains."""
    c.join("eva", 22, "--relay no --publish no")
    c.home("eva", EVA, SHOP)
    c.friends["eva"].type("postconf -e 'inet_interfaces = 127.0.0.1, 10.66.0.22'; systemctl restart postfix")
    c.become_friends("eva", "rosa")
    c.become_friends("eva", "paz")
    c.type("eva", f"meshctl claim {EVA} {SHOP}")
    c.type("eva", "meshctl setup home | sh")
    for domain in (EVA, SHOP):
        c.name_mx(domain, f"10 {c.mx('eva')}.")
    c.type("eva", "meshctl check")
    c.wait_for_status("eva", "MAIL ARRIVES")
    c.letters.wait(c.letters.send(*[f"marta@{EVA}", f"pepe@{SHOP}"] * 4), SECONDS)
    c.type("eva", "meshctl status")
    if not c.brought("eva"):
        raise Failed(c.type("eva", "meshctl members"))


def eva_writes_out(c):
    """Many servers refuse mail from a line like eva's. rosa lets it out. Where eva lives isn't in the letter."""
    c.type("rosa", f"echo 'outbound_limit 200' >>/etc/meshd/{NET}/meshd.conf; meshctl setup relay | sh")
    wait_until("eva knows that rosa lets mail out", SECONDS, lambda: c.friends["eva"].type("meshctl exits"))
    c.type("eva", "meshctl setup out | sh")
    c.friends["eva"].run("sendmail", "-f", f"marta@{EVA}", STRANGER, text=f"From: marta@{EVA}\nSubject: from eva\n\nHello!\n")

    def has_come():
        letters = [letter for letter in c.letters.to_stranger() if "\nSubject: from eva\n" in letter]
        if letters and re.search(r"10\.66\.|Received:.*eva", letters[0]):
            raise ValueError(f"the letter tells where eva lives: {letters[0]}")
        return letters
    wait_until("eva's letter arrives outside", SECONDS, has_come)


def paz_crashes(c):
    """paz's mail server has crashed, and she sleeps. Senders find the others."""
    c.friends["paz"].type("systemctl stop postfix")
    c.letters.wait(c.letters.send(*[f"marta@{EVA}", f"marta@{LUZ}"] * 4), SECONDS)


def luz_is_away_for_a_while(c):
    """luz's house is without power. Friends keep her mail, and hand it on at once when she is back."""
    c.friends["luz"].type(f"systemctl stop postfix meshd@{NET}")
    numbers = c.letters.send(*[f"marta@{LUZ}", f"pepe@{LUZ}"] * 4)
    time.sleep(10)
    c.type("ana", "meshctl status")
    if set(numbers) & set(c.letters.found()):
        raise Failed("luz's mail arrived while she was away")
    c.friends["luz"].type(f"systemctl start postfix meshd@{NET}")
    c.letters.wait(numbers, 60)


def ana_stops_publishing(c):
    """ana's meshd is killed. Her name server goes on with its copy, and her mail server with its tables."""
    c.friends["ana"].type("kill -9 $(cat /run/meshd@*.pid)")
    if not c.dig(c.mx("luz"), "A", c.friends["ana"].public):
        raise Failed("ana's name server has forgotten luz")
    c.letters.wait(c.letters.send(*[f"marta@{LUZ}", f"marta@{EVA}"] * 4), SECONDS)
    c.friends["ana"].type(f"systemctl start meshd@{NET}")


def a_domain_moves(c):
    """eva gives her shop to luz. No letter is lost on the way."""
    numbers = c.letters.send(f"pepe@{SHOP}")
    c.friends["luz"].type(f"postconf -e 'mydestination = $myhostname, localhost, {LUZ}, {SHOP}'; systemctl reload postfix")
    c.type("luz", f"meshctl claim {SHOP}")
    c.name_mx(SHOP, f"10 {c.mx('luz')}.")
    c.type("eva", f"meshctl release {SHOP}")
    c.type("luz", "meshctl check")
    numbers += c.letters.send(*[f"marta@{SHOP}"] * 4)
    c.letters.wait(numbers, 240)

    def is_hers():
        number, = c.letters.send(f"marta@{SHOP}")
        c.letters.wait([number], 60)
        return c.letters.found()[number] == ["luz/marta"]
    wait_until("the shop's mail goes to luz", 60, is_hers)


def rosa_denies_eva(c):
    """rosa wants nothing to do with eva any more. That is her right. eva finds another friend in ana."""
    c.type("rosa", "meshctl deny eva")
    numbers = c.letters.send(*[f"marta@{EVA}"] * 6)
    c.become_friends("eva", "ana")
    c.type("rosa", "meshctl queue release eva")
    c.letters.wait(numbers, 180)
    c.wait_for_relays("eva", ["ana", "paz"])


def paz_is_out_of_dns(c):
    """Meanwhile paz's address has left DNS. She starts her mail server, and comes back."""
    c.wait_for_relays("luz", ["ana", "rosa"])
    c.type("paz", "meshctl status")
    c.friends["paz"].type("systemctl start postfix")
    c.wait_for_relays("luz", ["ana", "paz", "rosa"])


def rosa_is_gone(c):
    """rosa's house burns down, with her mail server and her name server."""
    c.friends["rosa"].type("ip link set wan down; systemctl stop postfix knot; kill -9 $(cat /run/meshd@*.pid)")
    c.letters.wait(c.letters.send(*[f"marta@{EVA}", f"marta@{LUZ}"] * 4), 2 * SECONDS)


def paz_has_a_new_machine(c):
    """Of the old one only the copy is left. The doctor says what else is missing. Her friends do nothing."""
    c.replace("paz", c.copy("paz"), lambda: c.friends["paz"].type("systemctl start postfix"))

    c.type("paz", f"cd /etc/meshd/{NET}; chmod o+r key; chmod g+w meshd.conf; systemctl stop meshd@{NET}")

    def doctor_is_content():
        said = c.friends["paz"].type("meshctl doctor", check=False)
        cure = re.search(r"^  To do: (.*)$", said, re.M)
        if cure:
            c.type("paz", cure[1])
            raise Failed(said)
        return True
    wait_until("the doctor is content", SECONDS, doctor_is_content)
    c.friends["ana"].type("systemctl stop postfix")
    c.letters.wait(c.letters.send(f"marta@{EVA}", f"marta@{LUZ}"), 2 * SECONDS)
    c.friends["ana"].type("systemctl start postfix")


def rosa_is_out_of_dns(c):
    """Five minutes after the fire."""
    c.wait_for_relays("luz", ["ana", "paz"], seconds=420)
    c.letters.wait(c.letters.send(f"marta@{EVA}", f"marta@{LUZ}"), SECONDS)


def nothing_was_lost(c):
    """Every letter is in one mailbox, and none came back."""
    found = c.letters.found()
    wrong = {number: found.get(number) for number in c.letters.sent if len(found.get(number, ())) != 1}
    if wrong or c.letters.returned():
        raise Failed(f"not once in a mailbox: {wrong}; returned: {c.letters.returned()}")


STEPS = (ana_begins, rosa_and_paz_join, luz_comes_with_her_domain, luz_names_her_friends, eva_has_no_public_address,
         eva_writes_out, paz_crashes, luz_is_away_for_a_while, a_domain_moves, ana_stops_publishing, rosa_denies_eva,
         paz_is_out_of_dns, nothing_was_lost)
SLOW_STEPS = (rosa_is_gone, paz_has_a_new_machine, rosa_is_out_of_dns, nothing_was_lost)  # only as a test
