# SPDX-License-Identifier: GPL-3.0-or-later
"""friends_test.py BUILD LIAR CROWD: two of luz's five relays lie, one friend's server is open to the world, a home fills its friends'
disks, and a server was stolen. With real servers, in the lab. Each function is a test, and they go on from one another."""

import os
import shutil
import sys
import time

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.dirname(os.path.abspath(__file__)))))
from tests.e2e import story, story_test  # noqa: E402
from tests.support.community import SECONDS  # noqa: E402
from tests.e2e.machine import Failed, wait_until  # noqa: E402
from tests.e2e.story import LUZ  # noqa: E402
from tests.support.world import NET, POOL, EXTERNAL_SENDER  # noqa: E402

LIAR, CROWD = sys.argv[2:4]
HONEST = {"ana", "rosa", "paz"}


def rcpt(c, relay, user, domain=LUZ):
    """What a relay answers to a stranger. Postfix remembers addresses for a while, so each time it is another one of the user."""
    recipient = f"{user}+{time.monotonic_ns()}@{domain}"
    talk = f"""
import smtplib
with smtplib.SMTP("{c[relay].public}", local_hostname="outside.example", timeout=20) as relay:
    relay.ehlo(), relay.mail("{EXTERNAL_SENDER}")
    print(*relay.rcpt("{recipient}"))"""
    return c.external.run("/usr/bin/python3", "-c", talk).strip()


def two_friends_lie(c):
    """eva and teo say that they relay for all, that all domains are theirs, and that they have met nobody. Their mail servers
    answer tests, and take no letter."""
    c.befriend("luz", "rosa")
    for name, number in (("eva", 31), ("teo", 32)):
        friend = c.join(name, number, f"--public-address 203.0.113.{number} --relay yes --publish no")
        c.setup_relay(name)
        shutil.copy(LIAR, friend.path("/usr/local/sbin/liar"))
        c.type(name, f"mv /usr/local/sbin/liar /usr/local/sbin/meshd; systemctl restart meshd@{NET}; "
                     "postconf -e smtpd_recipient_restrictions=defer; systemctl reload postfix")
        c.befriend("luz", name)
        c.befriend("ana", name)
    wait_until("luz has chosen them", SECONDS, lambda: HONEST | {"eva", "teo"} <= set(c.relays("luz", c["ana"].public)))


def liars_take_nobody_out_of_dns(c):
    """All others stay under luz's name, by each name server, and her mail arrives."""
    numbers = c.mail.send(*[f"marta@{LUZ}", f"pepe@{LUZ}"] * 8)
    end = time.monotonic() + 60
    while time.monotonic() < end:
        for server in ("ana", "rosa"):
            there = set(c.relays("luz", c[server].public))
            if not HONEST <= there:
                raise Failed(f"at {server} luz's relays are {there}")
        time.sleep(2)
    c.mail.wait(numbers, SECONDS)
    if "MAIL ARRIVES" not in c.type("luz", "meshctl status"):
        raise Failed("luz's status speaks of something else")


def a_liar_writes_in_nobodys_name(c):
    """ana lets her friends' mail out. eva's card says that luz's domain is hers."""
    digest = "openssl x509 -in /etc/postfix/friends.pem -noout -pubkey | openssl pkey -pubin -outform DER | sha256sum | cut -c 1-64"
    c.type("eva", "meshctl setup home | sh")
    eva, luz = (c[name].sh(digest).strip() for name in ("eva", "luz"))
    c.type("ana", f"echo outbound_limit 200 >>/etc/meshd/{NET}/meshd.conf; systemctl reload meshd@{NET}")
    wait_until("luz may write by ana", 30, lambda: c["ana"].sh(f"meshctl let-out {luz} marta@{LUZ}", check=False) == "OK\n")
    wait_until("ana knows eva's key", SECONDS, lambda: "no friend" not in c["ana"].sh(f"meshctl let-out {eva} x@x.example", check=False))
    said = c["ana"].sh(f"meshctl let-out {eva} marta@{LUZ}", check=False)
    if not said.startswith("DEFER"):
        raise Failed(f"eva may write as luz: {said}")


def liars_are_named(c):
    """luz reads who takes none of her mail, and what his server says."""
    for name in ("eva", "teo"):
        c.wait_for_status("luz", f"{name} takes none of your mail", 400)


def a_crowd_leaves_room_and_time(c):
    """mar brings fifty members whom she has invented, and then floods ana's meshd. It takes some of them, and little time for her."""
    ana, mar = c["ana"], c["mar"]
    shutil.copy(CROWD, mar.path("/usr/local/sbin/crowd"))
    mar.sh(f"systemctl stop meshd@{NET}; setsid crowd /etc/meshd/{NET}/key {mar.vpn} {ana.vpn} 50 </dev/null >/var/crowd 2>&1 & echo $! >/run/crowd")

    def are_up():
        counts = [int(word) for word in mar.sh("tail -n 1 /var/crowd").split() if word.isdigit()]
        return sum(counts) == 51 and counts[0]
    up = wait_until("each has an answer", SECONDS, are_up)
    if not 32 < up < 45:
        raise Failed(f"ana has let in {up} of them: {mar.sh('cat /var/crowd')}")

    def used():
        return sum(int(word) for word in ana.sh(f"cat /proc/$(cat /run/meshd@{NET}.pid)/stat").rpartition(")")[2].split()[11:13])
    before = used()
    time.sleep(20)
    if used() - before > 150:
        raise Failed(f"the flood costs ana {(used() - before) / 20} % of a core")
    mar.sh("kill $(cat /run/crowd)")


def an_open_relay_is_found_at_once(c):
    """mar's router puts its own address on all that comes in, and her server trusts that. She hears of it, and the cure cures."""
    mar = c.join("mar", 33, "--public-address 203.0.113.33 --relay yes --publish no")
    c.setup_relay("mar")
    mar.sh("ip address add 192.168.1.9/24 dev wan && nft add table ip nat && nft 'add chain ip nat in { type nat hook input priority 100; }' "
             "&& nft add rule ip nat in ip saddr 203.0.113.0/24 snat to 192.168.1.1 && ip route add default via 192.168.1.1; "
             "postconf -e 'mynetworks = 127.0.0.0/8 192.168.1.0/24'; systemctl reload postfix")
    if not rcpt(c, "mar", "x", "outside.example").startswith("250"):
        raise Failed("mar's server isn't open")
    c.befriend("mar", "ana")
    c.wait_for_status("mar", "RELAYS FOR THE WHOLE WORLD")
    c.type("mar", "meshctl setup relay | sh")
    c.type("mar", "meshctl check")
    wait_until("mar's status is good again", SECONDS, lambda: "WHOLE WORLD" not in c.type("mar", "meshctl status"))
    if not rcpt(c, "mar", "x", "outside.example").startswith("454"):
        raise Failed("mar's server is still open")


def silent_name_servers_hold_up_their_own_domains_only(c):
    """Somebody claims domains whose name servers let others wait."""
    dead = [f"d{number}.example" for number in range(31)]
    c.set_zone("example", c.zones["example"] + "silent A 203.0.113.99\n" + "".join(f"{name}. NS silent\n" for name in dead))
    said = c["ana"].run("meshd", "--net", NET, "--job", "mx-lookup", text="\n".join([*dead, LUZ]) + "\n")
    if f"{LUZ} mx " not in said:
        raise Failed(f"ana hasn't seen luz's MX: {said}")


def a_router_lets_nobody_come_back_by_its_address(c):
    """So ana can't ask her own name server as others do."""
    ana = c["ana"]
    ana.sh(f"nft add table ip router; nft 'add chain ip router out {{ type filter hook output priority 0; ip daddr {ana.public} drop; }}'")
    said = ana.run("meshd", "--net", NET, "--job", "delegation", text=f"{POOL}\n")
    ana.sh("nft delete table ip router")
    if f"{POOL} server ana.{POOL} {ana.public}" not in said:
        raise Failed(said)


def a_homes_name_leads_to_nobodys_own_machine(c):
    """A card can name any host as a home. What listens at ana's own machine for her alone isn't asked."""
    c.set_zone("example", c.zones["example"] + "trap A 127.0.0.1\n")
    said = c["ana"].run("meshd", "--net", NET, "--job", "home-probe", text=f"trap.example 25 {'ab' * 32} {LUZ}\n")
    if said != "unreachable its host has no address\n":
        raise Failed(f"ana has asked there: {said}")


def a_name_server_that_lacks_a_member_is_named(c):
    """A third name server has an old zone. Some senders hear there that luz's MX doesn't exist."""
    paz = c["paz"]
    paz.write("/etc/nsd/old.zone", f"$ORIGIN {POOL}.\n$TTL 60\n@ SOA paz hostmaster 1 3600 600 2419200 5\n@ NS paz\npaz A {paz.public}\n")
    paz.write("/etc/nsd/nsd.conf", f'server:\n\tip-address: {paz.public}\nzone:\n\tname: {POOL}\n\tzonefile: /etc/nsd/old.zone\n')
    paz.sh("systemctl start nsd")
    c.delegate("ana", "rosa", "paz")
    c.wait_for_status("luz", f"The name server paz.{POOL} says that there is no host {c.mx('luz')}")
    c.delegate("ana", "rosa")
    c.wait_for_status("luz", "MAIL ARRIVES")


def an_mx_without_its_dot_is_told_as_what_it_is(c):
    """luz forgets the final dot: first beside the old MX, then in its place."""
    name = f"{c.mx('luz')}.{LUZ}."
    for records, words in ((("10 mail", f"50 {name}"), "LACKS ITS FINAL DOT"),
                           ((f"10 {name}",), "YOUR MAIL BOUNCES NOW. END THE NAME WITH A DOT")):
        c.set_mx(LUZ, *records)
        c.type("luz", "meshctl check")
        c.wait_for_status("luz", words)
    c.set_mx(LUZ, f"10 {c.mx('luz')}.")
    c.type("luz", "meshctl check")
    c.wait_for_status("luz", "MAIL ARRIVES")


def a_home_that_refuses_letters_fills_no_disk(c):
    """luz's server takes recipients, and refuses what comes then. ana keeps so much, and no more, and luz reads why."""
    c.type("luz", "postconf -P 2525/inet/smtpd_end_of_data_restrictions=reject; systemctl reload postfix")
    c.external.sh(f"smtp-source -m 1100 -s 5 -f {EXTERNAL_SENDER} -t pepe@{LUZ} {c['ana'].public}:25")
    c.wait_for_status("luz", f'Letters for {LUZ} wait at ana, and go back after 14 days. Your mail server said: "554')
    wait_until("ana takes no more", 2 * SECONDS, lambda: rcpt(c, "ana", "pepe").startswith("45"), 2)
    c.type("ana", "postsuper -d ALL")
    c.type("luz", "postconf -PX 2525/inet/smtpd_end_of_data_restrictions; systemctl reload postfix")
    c.type("ana", "meshctl check")
    wait_until("ana takes luz's mail again", 2 * SECONDS, lambda: rcpt(c, "ana", "pepe").startswith("250"), 2)


def a_stolen_server_gets_nothing_from_who_denies_it(c):
    """luz's server was stolen. ana denies it, and reads what the others have to do."""
    key = c.type("luz", "meshctl key").split()[2]
    if f"meshctl deny {key}" not in c.type("ana", "meshctl deny luz"):
        raise Failed("ana doesn't read what the others have to type")
    wait_until("ana takes no more mail for it", 10, lambda: rcpt(c, "ana", "marta").startswith("45"))
    if not rcpt(c, "paz", "marta").startswith("250"):
        raise Failed("paz hasn't denied luz")
    c.type("paz", f"meshctl deny {key}")
    wait_until("paz takes no more mail for it", 10, lambda: rcpt(c, "paz", "marta").startswith("45"))


STEPS = (story.ana_begins, story.rosa_and_paz_join, story.luz_comes_with_her_domain, two_friends_lie, story.luz_names_her_friends,
         liars_take_nobody_out_of_dns, a_liar_writes_in_nobodys_name, an_open_relay_is_found_at_once,
         silent_name_servers_hold_up_their_own_domains_only, a_router_lets_nobody_come_back_by_its_address,
         a_homes_name_leads_to_nobodys_own_machine, a_name_server_that_lacks_a_member_is_named, an_mx_without_its_dot_is_told_as_what_it_is,
         liars_are_named, a_crowd_leaves_room_and_time, a_home_that_refuses_letters_fills_no_disk,
         story.nothing_was_lost, a_stolen_server_gets_nothing_from_who_denies_it)

if __name__ == "__main__":
    sys.exit(story_test.main(STEPS, sys.argv[1], "bridge"))
