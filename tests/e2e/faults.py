# SPDX-License-Identifier: GPL-3.0-or-later
"""faults.py BUILD [SECONDS [SEED]]: the community of the story. A stranger writes all the time, while programs die, lines are cut,
and people make mistakes. What happens follows from the seed. At the end all heals. Then each letter is in its mailbox, and only
those came back that nobody could get."""

import contextlib
import os
import random
import sys
import time

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.dirname(os.path.abspath(__file__)))))
from tests.e2e import machine, story  # noqa: E402
from tests.e2e.community import Community  # noqa: E402
from tests.e2e.machine import Failed, wait_until  # noqa: E402
from tests.e2e.world import NET  # noqa: E402

FRIENDS = {"ana": ("rosa", "luz"), "rosa": ("ana", "paz", "eva"), "paz": ("rosa", "luz", "eva"), "luz": ("ana", "paz"),
           "eva": ("rosa", "paz")}
HOME_OF = {story.LUZ: "luz", story.EVA: "eva", story.SHOP: "eva"}
NOBODY = "juan"  # has no mailbox anywhere
AT_ONCE = 3
SECONDS_TO_HEAL = 700  # a mail server tries again after five to ten minutes
killed = []  # services

# --- faults: each strikes a machine, and returns the line that ends it ------------------------------------------------


def kill(c, name, *units):
    """All processes of a service, as systemd does it. Postfix' master has a session of its own."""
    for unit in units:
        master = ",$(tr -d ' ' </var/spool/postfix/pid/master.pid)" if unit == "postfix" else ""
        c.friends[name].type(f"pkill -9 --session $(cat /run/{unit}.pid){master}")
        killed.append(unit)


def program_dies(c, dice, name):
    unit = dice.choice([f"meshd@{NET}", f"meshd@{NET}", f"tinc@{NET}", "postfix", *{"ana": ["nsd"], "rosa": ["knot"]}.get(name, [])])
    kill(c, name, unit)
    return f"systemctl start {unit}"


def program_hangs(c, dice, name):
    pid = f"$(cat /run/{dice.choice(['meshd', 'tinc'])}@{NET}.pid)"
    c.friends[name].type(f"kill -STOP {pid}")
    return f"kill -CONT {pid}"


def line_is_cut(c, _, name):
    c.friends[name].type("ip link set wan down")
    return "ip link set wan up"


def somebody_is_out_of_reach(c, dice, name):
    """Two friends don't reach each other, by no way; all others reach both."""
    other = c.friends[dice.choice([other for other in c.friends if other != name])]
    c.friends[name].type(f"nft 'add table inet cut; add chain inet cut in {{ type filter hook input priority 0; }}; "
                         f"add rule inet cut in ip saddr {{ {other.public}, {other.vpn} }} drop'")
    return "nft delete table inet cut"


def house_is_without_power(c, _, name):
    c.friends[name].type("ip link set wan down")
    kill(c, name, f"meshd@{NET}", f"tinc@{NET}", "postfix")
    return f"ip link set wan up; systemctl start tinc@{NET} postfix meshd@{NET}"


def disk_forgets(c, _, name):
    """What meshd remembers is gone."""
    kill(c, name, f"meshd@{NET}")
    c.friends[name].type(f"rm -rf /var/lib/meshd/{NET}/kept*")  # just after the last time there is none yet
    return f"systemctl start meshd@{NET}"


def somebody_errs(c, dice, name):
    """Who releases the own domain, or denies a friend, sees later that it was a mistake."""
    domains = [domain for domain, home in HOME_OF.items() if home == name]
    if domains and dice.random() < 0.5:
        domain = dice.choice(domains)
        c.friends[name].type(f"meshctl release {domain}")
        return f"meshctl claim {domain}"
    other = dice.choice(FRIENDS[name])
    c.friends[name].type(f"meshctl deny {other}")
    return f"meshctl friend '{c.friends[other].type('meshctl key').splitlines()[0]}'"


FAULTS = (program_dies, program_dies, program_hangs, line_is_cut, somebody_is_out_of_reach, house_is_without_power, disk_forgets,
          somebody_errs, somebody_errs)


# --- the whole --------------------------------------------------------------------------------------------------------


def fate_strikes(c, seed, seconds):
    """Somebody writes all the time, and up to three machines have a trouble of their own."""
    dice, cures, start = random.Random(seed), {}, time.monotonic()

    def say(name, text):
        print(f"# {time.monotonic() - start:4.0f} s  {name:5} {text}", flush=True)

    while cures or time.monotonic() < start + seconds:
        now = time.monotonic()
        for name, (until, line) in list(cures.items()):
            if now > min(until, start + seconds):
                say(name, line)
                c.friends[name].type(line)
                del cures[name]
        if now < start + seconds and len(cures) < AT_ONCE and dice.random() < 0.3:
            name, fault = dice.choice([name for name in c.friends if name not in cures]), dice.choice(FAULTS)
            say(name, fault.__name__)
            cures[name] = now + dice.uniform(2, 60), fault(c, dice, name)
        c.letters.send(f"{dice.choice(['marta', 'marta', 'pepe', 'postmaster', NOBODY])}@{dice.choice(list(HOME_OF))}")
        time.sleep(0.5)


def has_arrived(c):
    """Each letter is in one mailbox of its home, or it came back since nobody has this name there. It can be there twice if the
    sender didn't hear that it was taken. Then his log says so, or he was killed just then."""
    found, returned, wrong, twice = c.letters.found(), "".join(c.letters.returned()), [], 0
    for number, recipient in c.letters.sent.items():
        user, _, domain = recipient.partition("@")
        places, came_back = found.get(number, []), f"\nSubject: letter {number}\n" in returned
        homes = {place.split("/")[0] for place in places}
        if (homes, came_back) != ((set(), True) if user == NOBODY else ({HOME_OF[domain]}, False)):
            wrong.append(f"{number} to {recipient}: {places or 'nowhere'}{', came back' * came_back}")
        twice += len(places) > 1
    unsure = sum(int(server.type("grep -c 'may be sent more than once' /var/log/mail.log", check=False))
                 for server in (c.outside, *c.friends.values()))
    if wrong or twice > unsure + killed.count("postfix"):
        raise Failed("; ".join(wrong) or f"{twice} letters came twice, {unsure} of them for a reason")
    return True


def main(build, seconds="600", seed="1"):
    if os.getuid() != 0:
        print("1..0 # SKIP it needs root")
        return 0
    machine.enter()
    community = Community(build)
    try:
        for step in story.STEPS[:5]:
            step(community)
        print("# all is well", flush=True)
        fate_strikes(community, int(seed), int(seconds))
        start = time.monotonic()
        wait_until("each letter is in its mailbox", SECONDS_TO_HEAL, lambda: has_arrived(community), 2)
        for name in community.friends:
            community.status(name)  # meshd has ended only where it was killed
    except Exception as error:
        print(f"not ok 1 - seed {seed}", flush=True)
        with contextlib.redirect_stdout(sys.stderr):
            print(f"{type(error).__name__}: {error}")
            community.explain()
        return 1
    print(f"ok 1 - seed {seed}: {len(community.letters.sent)} letters, the last one {time.monotonic() - start:.0f} s after all was well\n1..1")
    return 0


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
