# SPDX-License-Identifier: GPL-3.0-or-later
"""names_test.py BUILD [STEP TO LEAVE OUT]...: one story for all name servers. ana, rosa, paz and luz publish the zone of their community, each with
another one, as `meshctl setup dns` prepares it. Their registrar and a resolver are in the lab's world."""

import os
import re
import sys
import time

sys.path.insert(0, os.path.dirname(os.path.dirname(os.path.dirname(os.path.abspath(__file__)))))
from tests.e2e import machine  # noqa: E402
from tests.e2e.community import Community  # noqa: E402
from tests.e2e.machine import wait_until  # noqa: E402
from tests.e2e.world import NET, POOL, POOL_PARENT  # noqa: E402
from tests.mta import place  # noqa: E402
from tests.mta.place import equal  # noqa: E402

SERVERS = {"ana": "nsd", "rosa": "knot", "paz": "named", "luz": "pdns"}
PRIMARY = ("-p", "42")
MINUTE = 150  # and more, since other communities run beside this one
FUTURE = f"""server:
	ip-address: 127.0.0.1@42
	username: root
	database: ""
	zonesdir: /etc/future
	pidfile: /run/future.pid
	xfrdfile: /run/future.state
	zonelistfile: /run/future.list
	xfrdir: /run
remote-control:
	control-enable: no
zone:
	name: {POOL}
	zonefile: zone
	provide-xfr: 127.0.0.1 NOKEY
	notify: 127.0.0.1 NOKEY
"""
c = None
whole = []
lines = {}  # for the zone above, as `setup dns` prints them at each


def each():
    return [(name, c.friends[name]) for name in SERVERS]


def ask(friend, *words):
    """What this machine's own name server says, or with PRIMARY its meshd: lines without comments."""
    said = friend.run("dig", "@127.0.0.1", "+time=1", "+tries=1", "+noall", "+answer", "+comments", *words, check=False)
    return [line for line in said.splitlines() if line and not line.startswith(";")]


def serial(friend, *words, zone=POOL):
    """None: it doesn't answer for the zone."""
    answer = ask(friend, *words, zone, "SOA")
    return int(answer[0].split()[6]) if answer else None


def records(friend, *words, zone=POOL):
    """All of the zone, without what each publisher says of itself."""
    found = [line.split(None, 4) for line in ask(friend, *words, zone, "AXFR", "+tcp")]
    return sorted({(name.lower(), kind, data.lower()) for name, _, _, kind, data in found
                   if kind != "SOA" and not name.startswith("_by.")})


def publishers(friend):
    """What its meshd gives, without members' own names: who has no relay yet may choose herself for a minute."""
    return [record for record in records(friend, *PRIMARY) if len(record[0].partition(".")[0]) != 16]


def meshd(action, *friends):
    for friend in friends or [friend for _, friend in each()]:
        friend.type(f"systemctl {action} meshd@{NET}")


def follows(friend):
    return serial(friend) == serial(friend, *PRIMARY) is not None


def is_whole(friend):
    """Its name server has the zone that all had at first."""
    found = publishers(friend)
    if found != whole:
        raise machine.Failed(f"more: {set(found) - set(whole)}, less: {set(whole) - set(found)}")
    return follows(friend)


def install_powerdns(friend):
    """As its README.Debian says."""
    friend.type("sqlite3 /var/lib/powerdns/pdns.sqlite3 </usr/share/pdns-backend-sqlite3/schema/schema.sqlite3.sql && "
                "chown -R pdns: /var/lib/powerdns && "
                "cp /usr/share/doc/pdns-backend-sqlite3/examples/gsqlite3.conf /etc/powerdns/pdns.d/")


# --- the story ---------------------------------------------------------------------------------------------------

def each_copies_the_zone():
    """The lines are used as they are printed."""
    for number, (name, server) in enumerate(SERVERS.items(), 11):
        friend = c.join(name, number, f"--public-address 203.0.113.{number} --relay no --publish yes")
        if server == "pdns":
            install_powerdns(friend)
        if name != "ana":
            c.become_friends("ana", name)
        said = c.publish(name, server)
        print(place.comment(said))
        lines[name] = "".join(line.strip() + "\n" for line in said.splitlines() if " NS " in line or " A 203" in line)
        assert follows(friend), (serial(friend), serial(friend, *PRIMARY))
        place.begins(friend.type("meshctl setup dns | sh -s -- --check"), "Nothing is missing.\n")


def the_zone_above_names_them():
    """From then on each says so, and everybody finds the publishers under any name."""
    c.registrar(POOL_PARENT, "".join(lines.values()))
    publics = sorted(friend.public for _, friend in each())
    for _, friend in each():
        friend.type("meshctl check")
        wait_until("all four stand in the zone", MINUTE, lambda friend=friend: c.dig(f"nobody.{POOL}", "A", friend.public) == publics)
        said = friend.type("meshctl setup dns | sh")
        assert f"{friend.public}   good: this server" in said and "wrong" not in said and "add" not in said, said
    print(place.comment(said))

    def are_equal():
        found = [publishers(friend) for _, friend in each()]
        whole[:] = found[0]
        return found == [whole] * len(found)
    wait_until("all zones are equal", MINUTE, are_equal, 1)


def a_change_is_served_within_a_second():
    """Late is a name server that is asked after this second, and still has the old zone. On a busy machine each question takes long."""
    before = {name: serial(friend) for name, friend in each()}
    conf = f"/etc/meshd/{NET}/meshd.conf"
    c.friends["paz"].type(f"sed -i 's/^relay .*/relay yes/' {conf}")
    given, late, waiting = {}, dict.fromkeys(SERVERS, 0), dict(each())
    end = time.monotonic() + MINUTE
    while waiting and time.monotonic() < end:
        for name, friend in list(waiting.items()):
            if name not in given and (serial(friend, *PRIMARY) or 0) > before[name]:
                given[name] = time.monotonic()
            asked = time.monotonic()
            if (serial(friend) or 0) > before[name]:
                del waiting[name]
            else:
                late[name] = asked - given.get(name, asked)
    print("# seconds:", {SERVERS[name]: round(seconds, 2) for name, seconds in late.items()})
    assert not waiting and max(late.values()) < 1.5, (before, given, late)
    c.friends["paz"].type(f"sed -i 's/^relay .*/relay no/' {conf}")


def knot_and_bind_follow_with_a_full_disk():
    """An old copy can name an address that a relay has lost, and mail bounces there. NSD and PowerDNS can't do without their disk."""
    places = "/var/lib/meshd /var/lib/knot /var/cache/bind"
    friends = [friend for name, friend in each() if SERVERS[name] in ("knot", "named")]

    def restart(between):
        for friend in friends:
            both = f"meshd@{NET} {SERVERS[friend.name]}"
            friend.type(f"systemctl stop {both}; set -e; {between}; systemctl start {both}")
        for friend in friends:
            wait_until(f"{SERVERS[friend.name]} follows meshd", MINUTE, lambda friend=friend: follows(friend))
    restart(f"for at in {places}; do mkdir /run/disk; mount -t tmpfs -o size=50m disk /run/disk; cp -a $at/. /run/disk;"
            "mount --move /run/disk $at; rmdir /run/disk; done")
    try:
        for friend in friends:
            friend.type(f"for at in {places}; do cat /dev/zero >$at/large; done", check=False)
        for relays in ("yes", "no"):
            c.friends["luz"].type(f"sed -i 's/^relay .*/relay {relays}/' /etc/meshd/{NET}/meshd.conf")
            for friend in friends:
                wait_until(f"{SERVERS[friend.name]} has the change", MINUTE, lambda friend=friend, relays=relays: (
                    " luz-" in "".join(ask(friend, f"_relays._smtp._tcp.{POOL}", "SRV"))) == (relays == "yes"))
    finally:
        restart(f"umount --lazy {places}")


def strangers_get_no_answer():
    """The primary gives the zone by TCP, its serial by both, and nothing else."""
    friend = c.friends["ana"]
    assert serial(friend, *PRIMARY, "+tcp") and serial(friend, *PRIMARY, "+notcp")
    for question in (("example", "SOA"), ("example", "AXFR"), (".", "NS")):
        said = friend.run("dig", "@127.0.0.1", *PRIMARY, *question)
        assert "REFUSED" in said or "Transfer failed" in said, said
    equal(c.outside.run("dig", "+short", "+tries=1", "+time=1", f"@{friend.public}", *PRIMARY, POOL, "SOA", check=False)[:2], ";;")


def they_go_on_without_meshd():
    """Also after a restart. No other user can give them a false zone meanwhile."""
    meshd("stop")
    for name, friend in each():
        said = friend.type(f"setpriv --reuid nobody --clear-groups python3 -c 'import socket; socket.create_server((\"127.0.0.1\", {PRIMARY[1]}))'",
                           check=False)
        assert "PermissionError" in said, said
        before = serial(friend)
        friend.type(f"systemctl restart {SERVERS[name]}")
        wait_until(f"{SERVERS[name]} serves its copy", 10, lambda friend=friend: serial(friend))
        equal((SERVERS[name], serial(friend)), (SERVERS[name], before))


def meshd_waits_for_its_friends():
    """Alone it gives no zone for a minute; the name server serves its last copy."""
    ana = c.friends["ana"]
    before, began = serial(ana), time.monotonic()
    meshd("start", ana)
    served = before
    while serial(ana, *PRIMARY) is None:
        equal(served, before)
        assert time.monotonic() < began + MINUTE
        time.sleep(0.5)
        served = serial(ana)
    took = time.monotonic() - began
    print(f"# alone: {took:.0f} s")
    assert took > 50
    began = time.monotonic()
    meshd("start", *(friend for name, friend in each() if name != "ana"))
    wait_until("the others give it", 40, lambda: all(serial(friend, *PRIMARY) for _, friend in each()))
    print(f"# with friends: {time.monotonic() - began:.0f} s")


def a_serial_of_the_future_is_passed():
    """The clock was wrong once, or another primary had the zone: a name server ignores what is lower than its copy. Two of them
    can't say what they have, since they begin after meshd."""
    future = int(time.time()) + 10 * 86400
    zone = "\n".join(ask(c.friends["ana"], *PRIMARY, POOL, "AXFR")[1:-1])
    meshd("stop")
    for _, friend in each():
        friend.write("/etc/future/zone", f"$ORIGIN {POOL}.\n@ 60 SOA a b {future} 60 30 2419200 60\n{zone}\n")
        friend.write("/etc/future/nsd.conf", FUTURE)
        friend.type("nsd -c /etc/future/nsd.conf")
    for name, friend in each():
        wait_until(f"{SERVERS[name]} has a copy of the future", MINUTE, lambda friend=friend: serial(friend) == future)
        friend.type("kill $(cat /run/future.pid); while ss -lnt | grep -q ':42 '; do sleep 0.1; done")
    wait_until("nsd has written its copy", MINUTE, lambda: c.friends["ana"].type(f"grep {future} /var/lib/nsd/{POOL}.zone"))
    late = [c.friends[name] for name in ("ana", "paz")]
    for friend in late:
        friend.type(f"systemctl stop {SERVERS[friend.name]}")
    meshd("start")
    for friend in late:
        wait_until("meshd gives the zone", MINUTE, lambda friend=friend: serial(friend, *PRIMARY))
        friend.type(f"systemctl start {SERVERS[friend.name]}")
    for name, friend in each():
        wait_until(f"{SERVERS[name]} follows meshd", MINUTE, lambda friend=friend: follows(friend) and serial(friend) > future)


def a_lost_disk_comes_back():
    """Of luz only the copy is left that `meshctl copy` has made. Her name server is installed anew."""
    luz = c.friends["luz"]
    luz.type("meshctl copy /var/home/copy")
    luz.type(f"systemctl stop meshd@{NET} pdns; rm -rf /etc/meshd /var/lib/meshd/* /var/lib/powerdns/* /etc/powerdns/pdns.d/*")
    install_powerdns(luz)
    luz.type("systemctl start pdns")
    began = time.monotonic()
    luz.type(f"tar -C / -xpf /var/home/copy && systemctl enable --now meshd@{NET}")
    assert "meshctl setup dns | sh" in luz.type("meshctl doctor", check=False)
    luz.type("meshctl setup dns | sh")
    wait_until("all is as before", MINUTE, lambda: is_whole(luz))
    print(f"# {time.monotonic() - began:.0f} s")


def meshds_disk_is_lost():
    """The name server goes on with its copy, and nobody hears that there is no such host."""
    rosa = c.friends["rosa"]
    host = c.mx("ana")
    rosa.type("meshctl copy /var/home/copy")
    rosa.type(f"kill -9 $(cat /run/meshd@{NET}.pid); rm -rf /etc/meshd /var/lib/meshd/*")
    time.sleep(2)
    assert c.dig(host, "A", rosa.public)
    rosa.type(f"tar -C / -xpf /var/home/copy && systemctl restart meshd@{NET}")

    def is_back():
        assert c.dig(host, "A", rosa.public)
        return is_whole(rosa)
    wait_until("all is as before", MINUTE, is_back)


def a_thousand_members_fit():
    """The zone comes in several messages."""
    crowd = os.path.join(BUILD, "tests/dns/crowd")
    friends = place.sh(crowd, os.path.join(machine.LAB, "kept")).stdout
    with open(os.path.join(machine.LAB, "kept"), "rb") as file:
        kept = file.read()
    meshd("stop")
    for _, friend in each():
        with open(friend.path(f"/var/lib/meshd/{NET}/kept"), "wb") as file:
            file.write(kept)
        friend.type(f"cat >>/etc/meshd/{NET}/friends <<END\n{friends}END\n")
    began = time.monotonic()
    meshd("start")
    for name, friend in each():
        wait_until(f"{SERVERS[name]} has them all", 2 * MINUTE, lambda friend=friend: follows(friend) and len(records(friend, *PRIMARY)) > 1000, 1)
    print(f"# {len(records(friend, *PRIMARY))} records after {time.monotonic() - began:.0f} s")
    time.sleep(10)
    for name, friend in each():
        pid = friend.type(f"cat /run/meshd@{NET}.pid").strip()
        print(f"# {name}: " + friend.type(f"ps -o time,rss,etimes -p {pid} | tail -n 1").strip())


def two_zones_have_the_same_content():
    """The second one is at another registrar."""
    second = "mx.outside.example"
    said = ""
    for _, friend in each():
        friend.type(f"echo pool {second} >>/etc/meshd/{NET}/meshd.conf")
        said += friend.type("meshctl setup dns | sh")
    print(place.comment(said))
    c.registrar("outside.example", c.zones["outside.example"] + "\n".join(
        line.strip() for line in said.splitlines() if line.startswith("  ") and f"{second}. " in line))
    for name, friend in each():
        friend.type("meshctl check")

        def is_equal(friend=friend):
            first = {(owner.replace(POOL, ""), kind, data.replace(POOL, "")) for owner, kind, data in records(friend)}
            other = {(owner.replace(second, ""), kind, data.replace(second, "")) for owner, kind, data in records(friend, zone=second)}
            if first != other:
                raise machine.Failed(str(first ^ other))
            return True
        wait_until(f"{SERVERS[name]} serves both", MINUTE, is_equal)


def the_danger_of_one_name_server_is_told():
    """To everybody; and so is one that doesn't answer any more, until the person who runs it has typed what the doctor says."""
    c.registrar("outside.example", "")
    for _, friend in each():
        friend.type(f"sed -i '/^pool mx.outside/d' /etc/meshd/{NET}/meshd.conf")
    c.registrar(POOL_PARENT, lines["ana"])
    for name in ("ana", "luz"):
        c.friends[name].type("meshctl check")
        c.wait_for_status(name, "has one name server only")
    c.registrar(POOL_PARENT, lines["ana"] + lines["paz"])
    c.friends["paz"].type("kill -STOP $(cat /run/named.pid)")
    c.friends["ana"].type("meshctl check")
    print(place.comment(c.wait_for_status("ana", "ask who runs it to type: meshctl doctor")))
    c.friends["paz"].type(re.search("To do: (.* named)", c.friends["paz"].type("meshctl doctor", check=False))[1])
    wait_until("all is well", MINUTE, lambda: "doesn't answer" not in c.friends["ana"].type("meshctl status"), 1)


def mend_above(said):
    """Somebody changes the zone above as `meshctl setup dns` says, line by line."""
    records = []
    for record, address, words in re.findall(r"^  (\S+ NS \S+) +(\S+) +(.*)$", said, re.M):
        if "elete this line" in words:
            continue
        write = re.search("Write: (.*)", words)
        host = record.split()[2]
        records += [f"{POOL}. NS {write[1]}"] if write and " " not in write[1] else [record, write[1] if write else f"{host} A {address}"]
    c.registrar(POOL_PARENT, "\n".join(sorted(set(records))))


def setup_says_what_is_wrong_above():
    """Typed by hand at the registrar's, and mended as it says."""
    host = lines["ana"].split()[2]
    c.registrar(POOL_PARENT, f"{POOL}. NS {host[:-1]}\n{POOL}. NS NAME.{POOL}.\n{POOL}. NS {host}\n{host} A 203.0.113.99\n"
                f"{POOL}. NS ns.example.\n" + lines["rosa"])
    said = c.friends["ana"].type("meshctl setup dns | sh")
    print(place.comment(said))
    for words in ("no dot at its end", "no server's name", f"Write: {host} A 203.0.113.11", "it doesn't answer", "203.0.113.12   good"):
        assert words in said, words
    mend_above(said)
    said = c.friends["ana"].type("meshctl setup dns | sh")
    print(place.comment(said))
    equal(sorted(re.findall(r"203\S+   (\w+)", said)), ["good", "good"])
    assert not re.search("wrong|answer:", said), said


def one_server_may_hold_both_zones():
    """It shows POOL's own NS records where the zone above is asked. So the publisher beside it needs a copy of the zone above."""
    paz = c.friends["paz"]
    above = "zone \"%s\" { type primary; file \"/etc/bind/above\"; allow-transfer { %s; }; };\n"
    paz.write("/etc/bind/above", f"$TTL 20\n@ SOA a b 1 60 30 2419200 5\n@ NS ns\nns A {paz.public}\n{lines['paz']}{lines['luz']}")
    paz.write("/etc/bind/above.conf", above % (POOL_PARENT, "none"))
    paz.type("echo 'include \"/etc/bind/above.conf\";' >>/etc/bind/named.conf.local && systemctl restart named")
    del c.zones[POOL_PARENT]
    c.registrar("example", c.zones["example"] + f"{POOL_PARENT}. NS ns.{POOL_PARENT}.\nns.{POOL_PARENT}. A {paz.public}")
    c.machine.type("systemctl restart nsd")
    wait_until("setup sees it", 60, lambda: "hides the delegation" in paz.type("meshctl setup dns | sh"), 2)
    paz.write("/etc/bind/above.conf", above % (POOL_PARENT, paz.public))
    paz.type("systemctl restart named")
    names = sorted(lines[name].split()[2] for name in ("paz", "luz"))
    for name in ("paz", "ana"):
        c.friends[name].type("meshctl check")
        wait_until(f"{name} knows both name servers", 2 * MINUTE, lambda friend=c.friends[name]: c.dig(POOL, "NS", friend.public) == names)


def run(build):
    global c  # pylint: disable=global-statement
    machine.enter()
    began = time.monotonic()
    c = Community(build, "bridge")
    print(f"# the world was made in {time.monotonic() - began:.0f} s")
    status = place.run(STORY)
    if status:
        print(place.comment(c.machine.type("cat /var/log/nsd.log /etc/nsd/libre.example.zone; ps ax | grep nsd", check=False)))
        for name, friend in each():
            print(place.comment(f"=== {name}\n" + friend.type(
                f"meshctl log; meshctl status; meshctl members; echo {POOL} | meshd --net {NET} --job delegation; dig @127.0.0.1 -p 42 {POOL} AXFR", check=False)))
    return status


STORY = [each_copies_the_zone, the_zone_above_names_them, a_change_is_served_within_a_second,
         knot_and_bind_follow_with_a_full_disk, strangers_get_no_answer,
         they_go_on_without_meshd, meshd_waits_for_its_friends, a_serial_of_the_future_is_passed, meshds_disk_is_lost, a_lost_disk_comes_back,
         two_zones_have_the_same_content, the_danger_of_one_name_server_is_told, setup_says_what_is_wrong_above,
         one_server_may_hold_both_zones, a_thousand_members_fit]

if __name__ == "__main__":
    STORY = [step for step in STORY if step.__name__ not in sys.argv[2:]]
    BUILD = os.path.abspath(sys.argv[1])
    sys.exit(run(BUILD))
