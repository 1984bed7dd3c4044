# SPDX-License-Identifier: GPL-3.0-or-later
"""Hostile members must not be able to steal or block luz's mail (SPEC 1). Uses real servers.

ana, rosa, paz   luz's honest relays. ana publishes with NSD, rosa with BIND
eva, teo         two more of her relays, both lying
leo              a friend of luz and ana, with its own domain
mar              creates fake members (Sybil attack)
"""

import base64
import contextlib
import hashlib
import os
import re
import shutil
import time

import pytest

from tests.e2e import scenario
from tests.e2e.scenario import LUZ
from tests.support import smtp
from tests.support.community import RELAY_CONFIG, SECONDS, Community
from tests.support.jobs import run_job
from tests.support.sandbox import wait_until
from tests.support.world import EXTERNAL_SENDER, NET, POOL

pytestmark = [pytest.mark.sandbox(seconds=350), pytest.mark.ordered]

HONEST = {"ana", "rosa", "paz"}
PUBLISHERS = ("ana", "rosa")
LEO = "leo.example"
QUOTA = 20  # messages, for each friend at ana
WATCH_SECONDS = 45  # publishers act on a new card or beacon within half a minute
INVENTED_COUNT = 120  # BIND refuses a zone with more than 100 records of one name and type
INVENTED_ADDRESS = re.compile(r"\b203\.0\.113\.[12]\d\d\b")


@pytest.fixture(scope="module")
def community(build):
    community = Community(build, vpn="bridge")
    scenario.ana_founds_the_community(community)
    scenario.rosa_relays_in_front_of_her_postfix(community)
    scenario.rosa_publishes_and_paz_joins(community, name_server="named")
    scenario.luz_joins_with_her_domain(community)
    for name, number in (("eva", 31), ("teo", 32)):
        community.add_relay(name, number, "luz", "ana")
    community.join("leo", 33, "--relay no --publish no")
    community.host_domains("leo", LEO)
    community.befriend("leo", "luz", "ana")
    community.run("leo", f"meshctl domain add {LEO}; meshctl setup home --yes")
    community.set_mx(LEO, f"10 {community.mx('leo')}.")
    scenario.luz_changes_her_mx(community)
    for publisher in PUBLISHERS:
        community.wait_for_relays("luz", [*HONEST, "eva", "teo"], community[publisher].public)
    return community


def rcpt(community, relay, user, domain=LUZ):
    """Returns a relay's reply to the external sender."""
    recipient = f"{user}@{domain}"
    return smtp.rcpt(recipient, EXTERNAL_SENDER, to=community[relay].public, machine=community.external)


def wait_for_reply(community, relay, code, user="marta", domain=LUZ):
    """Waits until the relay's reply to RCPT TO begins with `code`. Returns the reply."""

    def has_code():
        reply = rcpt(community, relay, user, domain)
        assert reply.startswith(code)
        return reply

    return wait_until(f"{relay} replies {code} for {domain}", has_code, SECONDS, interval=1)


def watch_honest_relays(community):
    """Checks for a while that each publisher has all of luz's honest relays in DNS."""
    end = time.monotonic() + WATCH_SECONDS
    while time.monotonic() < end:
        for publisher in PUBLISHERS:
            assert HONEST <= set(community.published_relays("luz", community[publisher].public))
        time.sleep(2)


@contextlib.contextmanager
def hostile_peer(community, name, victim, *arguments):
    """Runs hostile-peer in place of a member's meshd. Yields whether the victim has accepted the session."""
    machine = community[name]
    shutil.copy(community.build.path("tests/adversarial/hostile-peer"), machine.path("/usr/local/sbin"))
    command = f"hostile-peer /etc/meshd/{NET}/key {machine.vpn} {community[victim].vpn} {' '.join(arguments)}"
    machine.sh(f"systemctl stop meshd@{NET}")
    pid = machine.sh(f"{command} >/run/hostile.log 2>&1 & echo $!").strip()
    try:
        output = wait_until("the handshake ends", lambda: machine.sh("cat /run/hostile.log"))
        assert output.startswith(("accepted", "refused"))
        yield output.startswith("accepted")
    finally:
        print(machine.sh(f"kill {pid}; cat /run/hostile.log", check=False))
        wait_until("hostile-peer has exited", lambda: not os.path.exists(f"/proc/{pid}"))


# --- lying relays ---


def phantom_key(community, name):
    """Returns a fake key that shares the member's KEY16, encoded as in SPEC 3.3."""
    key16 = base64.b32decode(community.key_line(name).split()[2][:16].upper())
    key = key16.ljust(32, b"\0")
    checksum = hashlib.blake2b(b"correomesh key line" + key, digest_size=32).digest()[:4]
    return base64.b32encode(key + checksum).decode().rstrip("=").lower()


def test_phantom_keys_displace_no_relay(community):
    """eva lists friends whose keys have the same prefixes as the honest relays' keys."""
    eva, path = community["eva"], f"/etc/meshd/{NET}/friends"
    original = eva.read(path)
    phantoms = {f"not_{name}": phantom_key(community, name) for name in HONEST - {"ana"}}
    lines = (f"{name} {key} 10.99.0.{n} 10655 allowed\n" for n, (name, key) in enumerate(phantoms.items(), 1))
    eva.write(path, original + "".join(lines))
    eva.sh(f"systemctl reload meshd@{NET}")
    for name in phantoms:
        community.wait_for_output("eva", "meshctl members", name)
    watch_honest_relays(community)
    eva.write(path, original)


def test_lying_relays_cannot_remove_honest_relays_from_dns(community):
    """eva and teo now run the liar. Their MTAs answer probes, pass canaries, and defer all other mail."""
    for name in ("eva", "teo"):
        machine = community[name]
        machine.sh(f"systemctl stop meshd@{NET}; rm /usr/local/sbin/meshd")
        shutil.copy(
            community.build.path("tests/adversarial/meshd-liar"), machine.path("/usr/local/sbin/meshd")
        )
        rules = f"check_recipient_access inline:{{mesh-canary@{LUZ}=OK,mesh-canary+queue@{LUZ}=OK}}, defer"
        community.tune_relay(name, f"smtpd_recipient_restrictions = {rules}")
        machine.sh(f"systemctl start meshd@{NET}")
    numbers = community.mail.send(*[f"marta@{LUZ}", f"pepe@{LUZ}"] * 8)
    watch_honest_relays(community)
    community.mail.wait(numbers)
    community.wait_until_mail_arrives("luz")


def test_liar_cannot_send_from_another_members_domain(community):
    """ana relays her friends' outbound mail. eva's card claims luz's domain."""

    def ask(pin, sender):
        request = f"protocol_state=RCPT\nccert_pubkey_fingerprint={pin}\nsender={sender}\n\n"
        answer = community["ana"].run("meshd", "--net", NET, "--policy", "outbound", input=request)
        return answer.strip().removeprefix("action=")

    def policy(name, sender):
        pin = community[name].sh(
            f"openssl x509 -in /etc/meshd/{NET}/tls.pem -noout -pubkey | "
            "openssl pkey -pubin -outform DER | sha256sum | cut -c 1-64"
        )
        return ask(pin.strip(), sender)

    community.configure("ana", "outbound_limit", 200)
    wait_until("luz may send through ana", lambda: policy("luz", f"marta@{LUZ}") == "meshd_by_mx", SECONDS)
    unknown_key = ask("0" * 64, f"marta@{LUZ}")
    wait_until("ana knows eva's TLS key", lambda: policy("eva", f"marta@{LUZ}") != unknown_key, SECONDS)
    assert policy("eva", f"marta@{LUZ}").startswith("DEFER")


# --- quotas ---


def use_up_quota(community, home, domain):
    """Stops a home's server, and sends ana as many messages as the quota allows. Returns her next reply."""
    ana = community["ana"]
    community.configure("ana", "queue_quota", f"{QUOTA} 100")
    community[home].sh("systemctl stop postfix")
    wait_for_reply(community, "ana", "250", "pepe", domain)

    def is_used_up():
        for _ in range(QUOTA - community.queue("ana").count(f"pepe@{domain}")):
            smtp.send(f"pepe@{domain}", sender=EXTERNAL_SENDER, to=ana.public, machine=community.external)
        return True

    wait_until(f"ana has queued {QUOTA} messages", is_used_up)
    ana.sh("meshctl check")
    return wait_for_reply(community, "ana", "452 4.2.2", "pepe", domain)


def answer_pepe_with(community, action):
    """Makes luz's server apply an access(5) action to mail for pepe."""
    rule = f"check_recipient_access inline:{{pepe@{LUZ}={action}}}"
    community["luz"].run("postconf", "-e", f"smtpd_recipient_restrictions = {rule}")
    community["luz"].sh("systemctl restart postfix")


def test_friend_of_friend_gets_no_route(community):
    """rosa and paz are friends of luz, but not of her friend leo."""
    community.wait_for_relays("leo", ["ana"])
    for relay in ("rosa", "paz"):
        assert LEO not in community[relay].sh("meshctl route list")
        assert rcpt(community, relay, "pepe", LEO).startswith("4")


def test_friend_uses_up_only_its_own_quota(community):
    use_up_quota(community, "leo", LEO)
    community["luz"].sh("systemctl stop postfix")
    assert rcpt(community, "ana", "marta").startswith("250")
    assert "quota" not in " ".join(finding["code"] for finding in community.findings("luz"))
    community["ana"].sh(f"postsuper -c {RELAY_CONFIG} -d ALL")
    community["leo"].sh("systemctl start postfix")


def test_full_quota_is_reported_to_sender_relay_and_home(community):
    assert "queue quota" in use_up_quota(community, "luz", LUZ)
    assert "quota" in community.wait_for_finding("ana", "friend_quota_used_up")["text"]
    assert "quota" in community.wait_for_finding("luz", "quota_used_up")["text"]


def test_full_quota_does_not_stop_live_mail(community):
    """luz is back up but defers her backlog."""
    answer_pepe_with(community, "defer")
    smtp.send(f"marta@{LUZ}", sender=EXTERNAL_SENDER, to=community["ana"].public, machine=community.external)

    def has_the_quota():
        """During a flush, a listing can miss a message, or show it twice."""
        return community.queue("ana").count(f"pepe@{LUZ}") == QUOTA

    wait_until(f"ana's queue still has {QUOTA} messages", has_the_quota)


def test_rejected_backlog_is_quarantined_without_bounces(community):
    answer_pepe_with(community, "reject")

    def is_flushed():
        community["ana"].sh(f"postqueue -c {RELAY_CONFIG} -f")
        return f"pepe@{LUZ}" not in community.queue("ana")

    wait_until("ana has delivered the backlog", is_flushed, SECONDS, interval=2)
    assert [each["recipient"] for each in community.quarantine("luz")] == [f"pepe@{LUZ}"] * QUOTA
    assert not community.mail.bounces()
    answer_pepe_with(community, "dunno")
    community["ana"].sh("meshctl check")
    # After rejections, luz's MTA is only verified again once it accepts a message.
    smtp.send(f"marta@{LUZ}", sender=EXTERNAL_SENDER, to=community["ana"].public, machine=community.external)


# --- DNS ---


def test_slow_name_servers_delay_only_their_own_domains(community):
    slow = [f"d{number}.example" for number in range(31)]
    community.add_records("example", "slow A 203.0.113.99", *(f"{domain}. NS slow" for domain in slow))
    answers = run_job(community["ana"], "mx-lookup", domains=[*slow, LUZ])["answers"]
    assert [answer["domain"] for answer in answers if answer["records"]] == [LUZ]


def test_publisher_behind_a_router_without_hairpin_nat_finds_itself(community):
    """Behind NAT, the public address is not on the machine, and queries to it get no answer."""
    ana, inner = community["ana"], "203.0.113.111"
    ana.sh("sysctl net.ipv4.conf.wan.promote_secondaries=1")  # keeps the routes
    ana.sh(f"ip address add {inner}/24 dev wan; ip address delete {ana.public}/24 dev wan")
    result = run_job(ana, "delegation", pools=[{"pool": POOL}])["pools"][0]
    ana.sh(f"ip address add {ana.public}/24 dev wan; ip address delete {inner}/24 dev wan")
    assert ana.public in [server["address"] for server in result["servers"] if server["is_authoritative"]]


def test_reports_name_server_with_missing_member(community):
    """A third name server serves a stale zone in which luz's MX host does not exist."""
    paz = community["paz"]
    head = f"$ORIGIN {POOL}.\n$TTL 60\n@ SOA paz hostmaster 1 3600 600 2419200 5\n"
    paz.write("/etc/nsd/old.zone", f"{head}@ NS paz\npaz A {paz.public}\n")
    paz.write("/etc/nsd/nsd.conf.d/old.conf", f"zone:\nname: {POOL}\nzonefile: /etc/nsd/old.zone\n")
    paz.sh("systemctl start nsd")
    community.delegate("ana", "rosa", "paz")
    community.run("luz", "meshctl check")
    assert f"paz.{POOL}" in community.wait_for_finding("luz", "ns_misleads/no_address")["text"]
    community.delegate("ana", "rosa")
    community.wait_until_mail_arrives("luz")


# --- Sybils and floods ---


def spf_addresses(community, name, server):
    """Returns the IPv4 addresses that a member's SPF record in the pool authorizes."""
    (record,) = community.dig(f"_spf.{community.mx(name)}", "TXT", server)
    addresses = set(re.findall(r"\bip4:([\d.]+)", record))
    for host in re.findall(r"\ba:([\w.-]+)", record):
        addresses.update(community.dig(host, "A", server))
    return addresses


def test_sybil_members_do_not_damage_zone_or_spf(community):
    community.join("mar", 34)
    community.befriend("mar", "rosa")
    rosa, mar_mx = community["rosa"], community.mx("mar")

    def invented_count():
        members = community.query("rosa", "members")
        return sum(member["name"].startswith("invented") for member in members)

    def bind_is_current():
        ours = rosa.sh(f"dig +short -p 42 @127.0.0.1 {POOL} SOA").splitlines()
        assert community.dig(POOL, "SOA", rosa.public) == ours, rosa.sh("tail -n 5 /var/log/named.log")
        return True

    with hostile_peer(community, "mar", "rosa", "sybil", str(INVENTED_COUNT)):
        wait_until(
            "rosa knows all fake members", lambda: invented_count() == INVENTED_COUNT, SECONDS, interval=1
        )
        # Forces a new version of the zone, which BIND has to load.
        community.run("paz", "meshctl drain")
        wait_until("BIND withdraws paz", lambda: "paz" not in community.published_relays("luz", rosa.public))
        wait_until("BIND has meshd's serial", bind_is_current, interval=1)
        assert not INVENTED_ADDRESS.search(" ".join(community.published_relays("luz", rosa.public)))
        exits = {community[name].public for name in ("ana", "eva", "teo")}
        assert community["ana"].public in spf_addresses(community, "luz", rosa.public)
        assert spf_addresses(community, "luz", rosa.public) <= exits
        assert not community.dig(f"_spf.{POOL}", "TXT", rosa.public)

    community.run("paz", "meshctl drain off")
    community.run("rosa", "meshctl block sybil")
    wait_until(
        "the invented relays have left DNS",
        lambda: not INVENTED_ADDRESS.search(" ".join(community.dig(mar_mx, "A", rosa.public))),
        interval=1,
    )


def test_friends_friend_gets_no_session(community):
    with hostile_peer(community, "leo", "paz", "flood") as is_accepted:
        assert not is_accepted


def test_flood_costs_little_cpu_time(community):
    seconds, share_max = 10, 0.075

    def cpu_seconds():
        fields = community["ana"].sh(f"cat /proc/$(cat /run/meshd@{NET}.pid)/stat").rpartition(")")[2].split()
        return (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK")  # utime and stime, see proc(5)

    with hostile_peer(community, "leo", "ana", "flood") as is_accepted:
        assert is_accepted
        start, before = time.monotonic(), cpu_seconds()
        time.sleep(seconds)
        used = cpu_seconds() - before
        assert used < share_max * (time.monotonic() - start)


# --- the end ---


def test_nothing_was_lost(community):
    scenario.nothing_was_lost(community)


def test_blocking_stolen_server_defers_its_mail(community):
    """luz's server was stolen. When ana blocks it, meshctl prints the command for the others to run."""
    command = f"meshctl block {community.key_line('luz').split()[2]}"
    assert command in community.run("ana", "meshctl block luz")
    wait_for_reply(community, "ana", "45")
    wait_for_reply(community, "paz", "250")
    community.run("paz", command)
    wait_for_reply(community, "paz", "45")
