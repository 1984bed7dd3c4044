# SPDX-License-Identifier: GPL-3.0-or-later
"""exim_test.py BUILD: a relay and a home with Exim, in a community of their own."""

import os
import sys
import time

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.dirname(os.path.abspath(__file__)))))
from tests.e2e import machine, reader, story, story_test  # noqa: E402
from tests.support.community import SECONDS  # noqa: E402
from tests.e2e.story import LUZ  # noqa: E402
from tests.support.world import NET  # noqa: E402


def install(c, name, *domains):
    c[name].run(os.path.join(machine.HERE, "exim.sh"), *domains)
    c[name].sh("systemctl start exim4")


def paz_relays(c):
    c.join("paz", 13, "--public-address 203.0.113.13 --relay yes --publish no --mta exim")
    install(c, "paz")
    c.befriend("ana", "paz")
    c.type("paz", "meshctl setup relay | sh")


def luz_gets_her_mail(c):
    """ana's mail server is down, so all of it comes by paz."""
    luz = c.join("luz", 21, "--relay no --publish no --mta exim")
    install(c, "luz", LUZ)
    luz.sh("for user in marta pepe; do useradd -m -d /var/home/$user $user; done")
    c.set_zone(LUZ, f"@ MX 10 mail\nmail A {luz.public}\n")
    c.befriend("luz", "ana")
    c.befriend("luz", "paz")
    c.type("luz", f"meshctl claim {LUZ}")
    c.type("luz", "meshctl setup home | sh")
    c.set_mx(LUZ, f"10 {c.mx('luz')}.")
    c.type("luz", "meshctl check")
    c.wait_for_relays("luz", ["ana", "paz"])
    c.wait_for_status("luz", "MAIL ARRIVES")
    c["ana"].sh("systemctl stop postfix")
    c.mail.wait(c.mail.send(*[f"marta@{LUZ}", f"pepe@{LUZ}"] * 4), SECONDS)
    if "paz" not in c.delivering_relays("luz"):
        raise machine.Failed(c.type("luz", "meshctl members"))


def luz_is_away_for_a_while(c):
    c["luz"].sh(f"systemctl stop exim4 meshd@{NET}")
    numbers = c.mail.send(*[f"marta@{LUZ}", f"pepe@{LUZ}"] * 4)
    time.sleep(20)
    c["luz"].sh(f"systemctl start exim4 meshd@{NET}")
    c.mail.wait(numbers, 60)


def paz_and_luz_cure_their_servers(c):
    """They do what `status` says, and then the doctor."""
    c["ana"].sh("systemctl start postfix")
    known = {"has one name server only", *(remark["text"] for name in ("paz", "luz") for remark in c.status(name)["remarks"])}

    @reader.shows("SERVER_IS_SILENT", "systemctl restart $service")
    def exim_has_stopped(_):
        c["paz"].sh("systemctl stop exim4")
        return "paz"

    @reader.shows("SERVER_DOWN", "meshctl setup $part")
    def exim_listens_here_only(_):
        c["luz"].sh("sed -i \"s/^dc_local_interfaces=.*/dc_local_interfaces='127.0.0.1'/\" /etc/exim4/update-exim4.conf.conf; "
                              "systemctl restart exim4")
        return "luz"
    for fault in (exim_has_stopped, exim_listens_here_only):
        print("#", reader.heal(c, fault, known))
        c.mail.wait(c.mail.send(f"marta@{LUZ}"), SECONDS)


if __name__ == "__main__":
    sys.exit(story_test.main((story.ana_begins, paz_relays, luz_gets_her_mail, luz_is_away_for_a_while, paz_and_luz_cure_their_servers,
                              story.nothing_was_lost),
                             sys.argv[1], "bridge"))
