# SPDX-License-Identifier: GPL-3.0-or-later
"""The story of a small community. dev/demo narrates the steps, and test_scenario.py runs them as tests.

Each step takes the Community and verifies what its docstring describes. The docstrings double as the demo's
narration, and Community.show() puts the evidence on its screen. Once everyone has joined:

    member  role                                             friends
    ana     relay, publisher                                 rosa, luz
    rosa    relay in front of her own Postfix, publisher     ana, paz, luz, eva
    paz     relay                                            rosa, luz, eva
    luz     home                                             ana, rosa, paz
    eva     home behind a NAT                                rosa, paz
"""

import re
import signal

from tests.e2e import outbound_setup
from tests.e2e.homes import add_policyd_spf
from tests.e2e.operator import doctor_findings
from tests.e2e.rescue import Rescue
from tests.support import dnssec, smtp
from tests.support.community import CONF, RELAY, RELAY_LOG, SECONDS, UNITS
from tests.support.remedy import fix_commands
from tests.support.sandbox import wait_until
from tests.support.world import EXTERNAL, EXTERNAL_SENDER, NET, POOL, RESOLVER

ROSA, LUZ, EVA, SHOP = "rosa.example", "luz.example", "eva.example", "tienda.example"
RELAYED = f"meshctl trace marta@{ROSA}"
MAIL_LOG = "/var/log/mail.log"
VERIFIED = f"grep -m 1 -o 'Verified TLS connection established to [^ ]*' {MAIL_LOG}"
ALL_DOMAINS = "meshctl domain list --all"
TRANSPORT = f"postmap -s lmdb:/var/lib/meshd/{NET}/tables/transport"
ROUTES = f"{TRANSPORT} | grep mesh:"
TABLE = r"(NAME|RELAY)  .*(\n.+)+"  # in the output of `meshctl members` or `meshctl status`
RESCUE = "meshctl rescue Maildir"
BANK, FORGER = "service@bank.example", "203.0.113.66"
FORGERY = (
    f"curl -sv --interface {FORGER} smtp://203.0.113.11 --mail-from {BANK} \\\n"
    f"            --mail-rcpt marta@{LUZ} -T /tmp/forgery 2>&1 | grep -A 3 '^> MAIL'"
)


def wait_for_pool(community, name):
    """Waits until the member's name server has transferred the pool."""
    server = community[name].public
    wait_until(f"{name}'s name server serves the pool", lambda: community.dig(POOL, "SOA", server), SECONDS)


def wait_until_dequeued(community, *relays):
    """Waits for delivered mail to leave these relays' queues. Stopping earlier would duplicate it."""
    for name in relays:
        wait_until(f"{name} has no mail queued", lambda: EXTERNAL_SENDER not in community.queue(name))


def show_key_exchange(community, name, other):
    for one, friend in ((name, other), (other, name)):
        community[friend].write(f"/tmp/{one}.key", community.show(one, "meshctl key"))
        community.show(friend, f"meshctl friend add --allow </tmp/{one}.key", [f"{one} is now your friend"])


def show_luz_in_dns(community, *relays):
    """Waits until ana's name server lists exactly these relays for luz, and shows its answer."""
    community.wait_for_relays("luz", relays)
    answer = community.show("external", f"dig +short @ana.{POOL} {community.mx('luz')} | sort")
    assert set(answer.split()) == {community[relay].public for relay in relays}, answer


def show_route(community, domain, home, line=ROUTES):
    """Waits until rosa's Postfix routes the domain to this member, and shows her routes."""
    community.wait_for_output("rosa", line, f"{domain} mesh:[{community[home].vpn}]")
    community.show("rosa", line)


def ana_founds_the_community(community):
    """ana sets up the first relay. Her name server, NSD, serves the pool: a DNS zone that meshd generates,
    with an MX host name for each member."""
    community.add_relay("ana", 11)
    community.setup_publisher("ana", "nsd")
    wait_for_pool(community, "ana")
    community.delegate("ana")


def rosa_relays_in_front_of_her_postfix(community):
    """rosa joins, and puts a second relay in front of her existing Postfix. Her own mail keeps arriving."""
    community.join("rosa", 12, "--public-address 203.0.113.12")
    community.host_domains("rosa", ROSA)
    community.befriend("ana", "rosa")
    community.run("rosa", f"meshctl domain add {ROSA}")
    community.setup_relay("rosa")
    community.mail.deliver(f"marta@{ROSA}")
    community.wait_for_output("rosa", RELAYED, "Delivered")
    community.set_mx(ROSA, f"10 {community.mx('rosa')}.")


def rosa_publishes_and_paz_joins(community, name_server="knot"):
    """rosa adds a second name server for the pool, using Knot. Her friend paz joins as a third relay."""
    community.setup_publisher("rosa", name_server)
    wait_for_pool(community, "rosa")
    community.delegate("ana", "rosa")
    community.add_relay("paz", 13, "rosa")


def luz_joins_with_her_domain(community):
    """Relays carry mail only for friends. To become friends, luz and ana send each other their public keys.
    luz does the same with rosa and paz, and adds her domain."""
    community.join("luz", 21, "--public-address 203.0.113.21 --relay no --publish no")
    community.host_domains("luz", LUZ, system_users=True)
    show_key_exchange(community, "luz", "ana")
    community.befriend("luz", "rosa", "paz")
    community.show("luz", f"meshctl domain add {LUZ}", excerpts=())
    community.run("luz", "meshctl setup home --yes")
    community.mail.deliver(f"marta@{LUZ}")
    community.wait_for_status("luz", "meshctl dns")
    assert community.mx("luz") in community.run("luz", "meshctl dns")


def luz_changes_her_mx(community):
    """luz adds her host name in the pool, which is derived from her key, as a backup MX. Once meshd confirms
    that the relays work, she makes it her only MX."""
    community.set_mx(LUZ, "10 mail", f"50 {community.mx('luz')}.")
    community.run("luz", "meshctl check")
    community.wait_for_status("luz", "mail is arriving")
    community.wait_for_status("luz", f"only the backup MX for {LUZ}")
    community.set_mx(LUZ, f"10 {community.mx('luz')}.")
    wait_until("meshd sees the change", lambda: "backup MX" not in community["luz"].sh("meshctl check"))
    community.mail.deliver(*[f"marta@{LUZ}", f"pepe@{LUZ}"] * 4)


def mail_spreads_over_the_relays(community):
    """That host name has the addresses of all three relays. They have equal priority, so senders pick one at
    random, and each relay carries part of luz's mail."""
    relays = ["ana", "paz", "rosa"]
    wait_until("the old MX expires", lambda: community.dig(LUZ, "MX") == [f"10 {community.mx('luz')}."])
    community.show("external", f"dig +short MX {LUZ}")
    show_luz_in_dns(community, *relays)
    wait_until("the resolver has all relays", lambda: community.published_relays("luz", RESOLVER) == relays)

    def each_relay_was_used():
        community.mail.deliver(*[f"marta@{LUZ}"] * 12)
        used = re.findall(rf"@{LUZ}>, relay=\S+\[(.+?)\].* status=sent", community.external.read(MAIL_LOG))
        return {community[relay].public for relay in relays} <= set(used)

    wait_until("the sender has used each relay", each_relay_was_used)
    community.check("luz")
    wait_until("luz has counted the mail", lambda: community.delivering_relays("luz") == relays, SECONDS)
    community.show("luz", "meshctl status", ["mail is arriving", TABLE])


def eva_joins_without_a_public_address(community):
    """eva, whose ISP blocks all inbound connections, becomes friends with rosa and paz. She is a stranger to
    luz, who learns of her only through gossip. rosa's Postfix has no route to eva yet."""
    eva = community.join("eva", 22, "--relay no --publish no")
    community.host_domains("eva", EVA, SHOP)
    eva.sh("postconf -e inet_interfaces=loopback-only; systemctl restart postfix")
    community.befriend("eva", "rosa", "paz")
    community.wait_for_output("luz", "meshctl members", "eva (via ")
    assert EVA not in community.show("luz", "meshctl members", [TABLE])
    assert EVA not in community.show("rosa", ROUTES)


def a_claim_spreads_beyond_friends(community):
    """eva signs a claim to her domain. Her friends pass it on, and it appears in luz's table."""
    community.show("eva", f"meshctl domain add {EVA}", excerpts=())
    community.wait_for_output("luz", "meshctl members", EVA)
    assert f"{EVA}\n" in community.show("luz", "meshctl members", [TABLE])


def the_claim_becomes_a_route(community):
    """eva points her MX record to her host name in the pool, which proves the claim. rosa's meshd
    automatically adds a route to Postfix's transport table, and eva's mail starts to arrive."""
    community.run("eva", "meshctl setup home --yes")
    community.set_mx(EVA, f"10 {community.mx('eva')}.")
    community.run("eva", "meshctl check")
    community.wait_for_status("eva", "mail is arriving")
    community.mail.deliver(*[f"marta@{EVA}"] * 4)
    show_route(community, EVA, "eva")
    route = rf"{EVA} +eva +active +\[{community['eva'].vpn}\]"
    assert re.search(route, community.show("rosa", "meshctl route list"))
    wait_until("`meshctl members` counts a delivery", lambda: community.delivering_relays("eva"))
    community.wait_for_relays("eva", ["paz", "rosa"])  # ana relays too, but is not her friend


def eva_adds_a_second_domain(community):
    """eva adds her shop's domain, tienda.example, in the same way."""
    community.run("eva", f"meshctl domain add {SHOP}")
    community.wait_for_output("luz", ALL_DOMAINS, f"{SHOP} eva (via ")
    community.set_mx(SHOP, f"10 {community.mx('eva')}.")
    community.check("eva")
    community.wait_until_mail_arrives("eva")
    community.mail.deliver(*[f"pepe@{SHOP}"] * 4)


def a_forger_is_refused(community):
    """luz's Postfix checks SPF. Her bank sends her a message through ana, and so does a forger posing as the
    bank. Postfix sees each sender's real address, and ana passes its rejection straight to the forger."""
    luz, external = community["luz"], community.external
    luz.run("postconf", "-e", f"smtpd_recipient_restrictions = permit_mynetworks, {add_policyd_spf(luz)}")
    luz.sh("systemctl restart postfix")
    community.set_zone("bank.example", f'@ MX 10 mail.outside.example.\n@ TXT "v=spf1 ip4:{EXTERNAL} -all"')
    external.sh(f"ip address add {FORGER}/24 dev wan")
    external.write("/tmp/forgery", "Subject: Your account\r\n\r\nSend us your password.\r\n")

    smtp.send(f"marta@{LUZ}", "Your statement is ready.", BANK, to=community["ana"].public, machine=external)
    wait_until("the bank's message arrives", lambda: luz.sh("grep -rl statement /var/home/marta"), SECONDS)
    assert re.search(r"^< 550 .*SPF", community.show("external", FORGERY), re.M)
    assert BANK not in community.queue("ana") and not community.quarantine("luz")


def the_community_turns_dane_on(community):
    """ana and rosa enable DNSSEC for the pool, so that senders can authenticate the relays with DANE."""
    dnssec.sign_world(community)
    dnssec.turn_on(community, "ana", "rosa")
    dnssec.make_postfix_check_dane(community.external)
    community.mail.deliver(f"marta@{LUZ}")
    wait_until("the sender logs a verified connection", lambda: community.run("external", VERIFIED))
    community.show("external", VERIFIED)


def eva_sends_through_rosa(community):
    """Many servers reject mail from residential addresses, so eva sends hers through rosa's relay."""
    community.run("rosa", "meshctl setup exit")
    outbound_setup.set_up(community, "eva")
    community.run("eva", f"echo 'Subject: from eva' | sendmail -f marta@{EVA} {EXTERNAL_SENDER}")

    def received():
        return [message for message in community.mail.inbox() if "\nSubject: from eva\n" in message]

    (message,) = wait_until("eva's message arrives", received, SECONDS)
    assert not re.search(r"10\.66\.|Received:.*eva", message), message
    wait_until(
        "it is verified", lambda: community.check("eva")["outbound"]["state"] == "verified", SECONDS, 2
    )
    community.show("eva", "meshctl status", ["Outbound: .* via rosa"])


def paz_relay_crashes(community):
    """paz's relay is in DNS when it goes down. Senders that try it fall back to the other two."""
    show_luz_in_dns(community, "ana", "paz", "rosa")
    community.show("paz", f"systemctl stop {RELAY}", excerpts=())
    community.mail.deliver(*[f"marta@{EVA}", f"marta@{LUZ}"] * 4)


def paz_leaves_dns(community):
    """paz's meshd reports the failure by gossip. luz's meshd responds with a new list of her working relays,
    and the name servers withdraw paz's address. Nobody has to edit a zone."""
    show_luz_in_dns(community, "ana", "rosa")
    community.wait_for_status("luz", "Withdrawn from DNS: it reports")
    community.wait_for_status("luz", "paz failing no")  # once luz has queried the name servers again
    community.show("luz", "meshctl status", [TABLE])


def luz_has_a_power_cut(community):
    """The power goes out at luz's house, and the relays queue eight messages for her. The forger tries again,
    which makes nine."""
    wait_until_dequeued(community, "ana", "rosa")
    wait_until("luz has no mail queued", lambda: EXTERNAL_SENDER not in community["luz"].sh("postqueue -j"))
    community["luz"].sh(f"systemctl stop postfix {UNITS}")
    community.mail.send(*[f"marta@{LUZ}", f"pepe@{LUZ}"] * 4)
    community.mail.wait_until_relayed()
    community.external.sh(FORGERY)  # for a later step
    for relay in ("ana", "rosa"):
        community[relay].sh("meshctl check", check=False)
    wait_until("ana counts the queue", lambda: community.status("ana")["queued_messages"], SECONDS)


def messages_of_the_outage(community):
    return list(community.mail.sent)[-8:]


def page(luz, path=""):
    return luz.sh(f"curl -s -w '%{{http_code}}' http://127.0.0.1:10656/{path}", check=False)


def wait_until_luz_reads(community, field, alert, sentence):
    """Waits until status, the alert and the page all show `sentence` with the count and relay names."""
    luz, queued = community["luz"], len(messages_of_the_outage(community)) + 1  # with the forgery

    def is_shown():
        """The count may include a canary or an earlier message that was briefly queued."""
        mail = community.status("luz")[field]
        assert queued <= mail["messages"] < 2 * queued, mail
        count = mail["messages"] - mail.get("quarantined", 0)
        names = " and ".join(relay["name"] for relay in mail["relays"])
        for text in (luz.sh("meshctl status"), luz.sh(f"meshctl alert {alert} {LUZ}"), page(luz)):
            assert "ana" in names and sentence.format(count, names) in text, text
        return True

    wait_until(f"luz reads {sentence!r}", is_shown, SECONDS)


def luz_sees_where_her_mail_waits(community):
    """The power comes back, but luz's Postfix fails to start. The relays report their queues to her meshd, so
    she can see where her mail is."""
    luz = community["luz"]
    luz.sh(f"systemctl start meshd@{NET}; systemctl start meshd-web@{NET}")
    wait_until_luz_reads(community, "waiting", "firing", "{0} messages are waiting at {1}.")
    wait_until("/health says that mail is down", lambda: page(luz, "health") == "critical\n503", SECONDS)
    wait_until("luz knows why", lambda: "mta_down" in str(community.status("luz")["domains"]), SECONDS)
    community.show("luz", "meshctl status", ["CRITICAL", "are waiting"])


def luz_reads_her_mail_meanwhile(community):
    """luz needs one of those messages right away, so she fetches copies with `meshctl rescue`."""
    numbers = messages_of_the_outage(community)
    rescue = Rescue(community["luz"], RESCUE)
    rescue.wait_for_copies(numbers)
    rescue.wait_for(BANK)
    rescue.end(signal.SIGINT)
    assert not set(numbers) & set(community.mail.delivered()), "mail arrived while the home was down"


def holders(community):
    """Returns the names of the relays that last reported queued mail for luz."""
    return {relay["name"] for relay in community.status("luz")["waiting"]["relays"]}


def luz_is_back(community):
    """luz starts Postfix. The relays learn that she is back and flush their queues at once."""
    luz = community["luz"]
    community.show("luz", "systemctl start postfix", excerpts=())
    luz.sh("meshctl check", check=False)
    community.mail.wait(messages_of_the_outage(community))  # Postfix itself would retry after five minutes
    wait_until_luz_reads(community, "kept", "resolved", "{1} delivered {0} queued messages,")
    assert "stopped" in luz.sh("meshctl log"), "the log lost its entries from before the outage"
    wait_until("ana and rosa report empty queues", lambda: holders(community) <= {"paz"}, SECONDS)
    community.show("luz", "meshctl status", ["queued messages"])


def a_forgery_ends_in_quarantine(community):
    """luz's Postfix rejects the forgery that ana queued during the outage. A bounce would go to the real
    bank, so the message is quarantined instead."""
    luz = community["luz"]
    (envelope,) = wait_until("the forgery is in quarantine", lambda: community.quarantine("luz"), SECONDS)
    assert envelope["client"] == FORGER
    community.show("luz", "meshctl quarantine list", [f"from {FORGER}", f"<{BANK}>", "SPF"])
    assert "your password" in luz.sh(f"meshctl quarantine show {envelope['id']}")
    # With -s, since the quarantine notice may be moving within the Maildir.
    assert not luz.sh("grep -srl password /var/home/marta", check=False), "the forgery was delivered"
    wait_until("ana has passed it on", lambda: BANK not in community.queue("ana"))
    bounces = community["ana"].sh(f"grep -F marta@{LUZ} {RELAY_LOG} | grep bounced", check=False)
    assert not bounces, bounces


def a_domain_moves(community):
    """eva hands her shop's domain over to luz and changes its MX record. The Postfix route follows."""
    route = f"{TRANSPORT} | grep {SHOP}"
    show_route(community, SHOP, "eva", route)
    numbers = community.mail.send(f"pepe@{SHOP}")
    domains = f"$myhostname, localhost, {LUZ}, {SHOP}"
    community["luz"].sh(f"postconf -e 'mydestination = {domains}'; systemctl reload postfix")
    community.show("luz", f"meshctl domain add {SHOP}", excerpts=())
    community.set_mx(SHOP, f"10 {community.mx('luz')}.")
    community.show("eva", f"meshctl domain remove {SHOP}", excerpts=())
    community.run("luz", "meshctl check")
    numbers += community.mail.send(*[f"marta@{SHOP}"] * 4)
    community.mail.wait(numbers)

    def goes_to_luz():
        (number,) = community.mail.send(f"marta@{SHOP}")
        community.mail.wait([number])
        return community.mail.delivered()[number] == ["luz/marta"]

    wait_until("the shop's mail goes to luz", goes_to_luz)
    show_route(community, SHOP, "luz", route)


def ana_meshd_is_killed(community):
    """ana's meshd is killed. Her name server and her relay keep working without it."""
    ana = community["ana"]
    ana.sh(f"kill -9 $(cat /run/meshd@{NET}.pid)")
    assert community.published_relays("luz"), "ana's name server has lost luz's name"
    community.mail.deliver(*[f"marta@{LUZ}", f"marta@{EVA}", f"pepe@{ROSA}"] * 3)
    ana.sh(f"systemctl start meshd@{NET}")


def rosa_blocks_eva(community):
    """rosa decides to stop relaying for eva, who turns to ana instead."""
    community.run("rosa", "meshctl block eva")
    numbers = community.mail.send(*[f"marta@{EVA}"] * 6)
    community.befriend("eva", "ana")
    community.run("rosa", "meshctl queue release eva")
    wait_until(
        "ana replaces rosa in DNS",
        lambda: set(community.published_relays("eva")) - {"paz"} == {"ana"},
        SECONDS,
    )

    # rosa's name server now lists no relay for eva. Senders retry until their resolver happens to ask ana's,
    # for both the addresses and the TLSA records. We skip to that moment.
    with community.resolver_avoids(community["rosa"].public):
        community.external.sh("systemctl reload postfix")  # its smtp processes cache TLSA records too
        community.mail.wait(numbers)


def paz_returns_to_dns(community):
    """paz finally restarts her relay. The news spreads, and the name servers list it for luz again."""
    community.wait_for_relays("luz", ["ana", "rosa"])
    community.show("paz", f"systemctl start {RELAY}", excerpts=())
    show_luz_in_dns(community, "ana", "paz", "rosa")
    community.wait_for_relays("eva", ["ana", "paz"])


def nothing_was_lost(community):
    """The external server has been sending mail throughout. Every message was delivered exactly once, and
    none bounced."""
    delivered = community.mail.delivered()
    wrong = {n: delivered.get(n) for n in community.mail.sent if len(delivered.get(n, ())) != 1}
    assert not wrong, f"lost or duplicated: {wrong}"
    assert not community.mail.bounces(), community.mail.bounces()


def rosa_fails_for_good(community):
    """rosa's machine is destroyed, taking her relay and name server with it."""
    rosa = community["rosa"]
    rosa.sh(f"ip link set wan down; systemctl stop {RELAY} postfix knot; kill -9 $(cat /run/meshd@{NET}.pid)")
    community.mail.deliver(*[f"marta@{EVA}", f"marta@{LUZ}"] * 4)


def paz_restores_her_backup(community):
    """paz restores her backup on a new machine, and `meshctl doctor` lists the remaining steps. Her friends
    do not have to change anything."""
    community.mail.wait_until_relayed()  # without paz's reply, the sender would repeat a message
    community.replace("paz", community.backup("paz"), lambda: community["paz"].unconfigure_postfix())
    community.run("paz", f"chmod o+r /etc/meshd/{NET}/key; chmod g+w {CONF}; systemctl stop meshd@{NET}")

    def doctor_finds_nothing():
        """Ignores the valid findings about rosa. Those without a command to run clear up on their own."""
        if findings := [each for each in doctor_findings(community, "paz") if "rosa" not in each.text]:
            remedy = next(iter(fix_commands(findings[0].remedy)), "")
            if remedy.startswith(("chmod", "chown", "meshctl service", "meshctl setup")):
                community.run("paz", remedy)
            raise AssertionError(findings)
        return True

    wait_until("the doctor finds nothing", doctor_finds_nothing, SECONDS, interval=5)
    community["ana"].sh(f"systemctl stop {RELAY}")
    community.mail.deliver(f"marta@{EVA}", f"marta@{LUZ}")
    community["ana"].sh(f"systemctl start {RELAY}")


def rosa_leaves_dns(community):
    """About a minute after rosa goes offline, her address is withdrawn from DNS. No mail is lost."""
    community.wait_for_relays("luz", ["ana", "paz"])
    community.mail.deliver(f"marta@{EVA}", f"marta@{LUZ}")
    nothing_was_lost(community)


DEMO_CHAPTERS = {
    "Friends exchange keys": (
        ana_founds_the_community,
        rosa_relays_in_front_of_her_postfix,
        rosa_publishes_and_paz_joins,
        luz_joins_with_her_domain,
    ),
    "Three relays share the mail": (luz_changes_her_mx, mail_spreads_over_the_relays),
    "Gossip updates Postfix": (
        eva_joins_without_a_public_address,
        a_claim_spreads_beyond_friends,
        the_claim_becomes_a_route,
        eva_adds_a_second_domain,
    ),
    "SPF, DANE and outbound mail": (a_forger_is_refused, the_community_turns_dane_on, eva_sends_through_rosa),
    "Gossip removes a failed relay from DNS": (paz_relay_crashes, paz_leaves_dns),
    "Friends queue mail during an outage": (
        luz_has_a_power_cut,
        luz_sees_where_her_mail_waits,
        luz_reads_her_mail_meanwhile,
        luz_is_back,
        a_forgery_ends_in_quarantine,
    ),
    "The community changes": (a_domain_moves, ana_meshd_is_killed, rosa_blocks_eva),
    "The failed relay returns to DNS": (paz_returns_to_dns,),
    "No mail was lost": (nothing_was_lost,),
}
DEMO_STEPS = tuple(step for steps in DEMO_CHAPTERS.values() for step in steps)
ALL_STEPS = DEMO_STEPS + (rosa_fails_for_good, paz_restores_her_backup, rosa_leaves_dns)
