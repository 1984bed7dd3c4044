# SPDX-License-Identifier: GPL-3.0-or-later
"""The story of a small community. demo.py narrates the steps, and test_scenario.py runs them as tests.

Each step takes the Community and verifies what its docstring describes. The docstrings double as the demo's
narration. After the first six steps:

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
from tests.support.world import EXTERNAL, EXTERNAL_SENDER, NET, POOL

ROSA, LUZ, EVA, SHOP = "rosa.example", "luz.example", "eva.example", "tienda.example"
RELAYED = f"meshctl trace marta@{ROSA}"
VERIFIED = "grep -m 1 -o 'Verified TLS connection established to [^ ]*' /var/log/mail.log"
ALL_DOMAINS = "meshctl domain list --all"
RESCUE = "meshctl rescue Maildir"
BANK, FORGER = "service@bank.example", "203.0.113.66"
FORGERY = (
    f"curl -sv --interface {FORGER} smtp://203.0.113.11 --mail-from {BANK} --mail-rcpt marta@{LUZ} "
    "-T /tmp/forgery 2>&1 | grep -A 3 '^> MAIL'"
)


def wait_for_pool(community, name):
    """Waits until the member's name server has transferred the pool."""
    server = community[name].public
    wait_until(f"{name}'s name server serves the pool", lambda: community.dig(POOL, "SOA", server), SECONDS)


def wait_until_dequeued(community, *relays):
    """Waits for delivered mail to leave these relays' queues. Stopping earlier would duplicate it."""
    for name in relays:
        wait_until(f"{name} has no mail queued", lambda: EXTERNAL_SENDER not in community.queue(name))


def ana_founds_the_community(community):
    """ana starts the community. She has no mail server and only relays for friends. Her NSD serves the pool,
    a DNS zone with an MX host name for each member."""
    community.add_relay("ana", 11)
    community.setup_publisher("ana", "nsd")
    wait_for_pool(community, "ana")
    community.delegate("ana")


def rosa_relays_in_front_of_her_postfix(community):
    """rosa exchanges keys with ana. She already runs Postfix on port 25, so setup shows her how to move it
    behind the relay. Her mail keeps arriving."""
    community.join("rosa", 12, "--public-address 203.0.113.12")
    community.host_domains("rosa", ROSA)
    community.befriend("ana", "rosa")
    community.run("rosa", f"meshctl domain add {ROSA}")
    community.setup_relay("rosa")
    community.mail.deliver(f"marta@{ROSA}")
    community.wait_for_output("rosa", RELAYED, "Delivered")
    community.run("rosa", RELAYED)
    community.set_mx(ROSA, f"10 {community.mx('rosa')}.")


def rosa_publishes_and_paz_joins(community, name_server="knot"):
    """rosa adds a second name server for the pool, using Knot. Her friend paz joins as a third relay."""
    community.setup_publisher("rosa", name_server)
    wait_for_pool(community, "rosa")
    community.delegate("ana", "rosa")
    community.add_relay("paz", 13, "rosa")


def luz_joins_with_her_domain(community):
    """luz runs a mail server at home. Relays carry mail only for their friends, so she exchanges keys with
    all three. She has not touched her MX record yet."""
    community.join("luz", 21, "--public-address 203.0.113.21 --relay no --publish no")
    community.host_domains("luz", LUZ, system_users=True)
    community.befriend("luz", "ana", "rosa", "paz")
    community.run("luz", f"meshctl domain add {LUZ}")
    community.run("luz", "meshctl setup home --yes")
    community.mail.deliver(f"marta@{LUZ}")
    community.wait_for_status("luz", "meshctl dns")
    assert community.mx("luz") in community.run("luz", "meshctl dns")


def luz_changes_her_mx(community):
    """luz adds her pool host name as a backup MX. Once meshd confirms that the relays work, she makes it her
    only MX."""
    community.set_mx(LUZ, "10 mail", f"50 {community.mx('luz')}.")
    community.run("luz", "meshctl check")
    community.wait_for_status("luz", "mail is arriving")
    community.wait_for_status("luz", f"only the backup MX for {LUZ}")
    community.set_mx(LUZ, f"10 {community.mx('luz')}.")
    wait_until("meshd sees the change", lambda: "backup MX" not in community["luz"].sh("meshctl check"))
    community.mail.deliver(*[f"marta@{LUZ}", f"pepe@{LUZ}"] * 4)
    community.run("luz", "meshctl status")


def eva_joins_without_a_public_address(community):
    """eva's ISP blocks all inbound connections. She receives her mail through rosa and paz."""
    eva = community.join("eva", 22, "--relay no --publish no")
    community.host_domains("eva", EVA, SHOP)
    eva.sh("postconf -e inet_interfaces=loopback-only; systemctl restart postfix")
    community.befriend("eva", "rosa", "paz")
    community.run("eva", f"meshctl domain add {EVA}")
    community.run("eva", "meshctl setup home --yes")
    community.set_mx(EVA, f"10 {community.mx('eva')}.")
    community.run("eva", "meshctl check")
    community.wait_for_status("eva", "mail is arriving")
    community.mail.deliver(*[f"marta@{EVA}"] * 4)
    community.run("eva", "meshctl status")
    wait_until("`meshctl members` counts a delivery", lambda: community.delivering_relays("eva"))
    community.wait_for_relays("eva", ["paz", "rosa"])  # ana relays too, but is not her friend


def news_spreads_beyond_friends(community):
    """eva adds a domain for her shop. luz is not her friend, but their mutual friends pass the news on, and
    luz sees the domain a moment later."""
    community.wait_for_output("luz", "meshctl members", EVA)
    assert f"{EVA}\n" in community.run("luz", "meshctl members")
    community.run("eva", f"meshctl domain add {SHOP}")
    community.wait_for_output("luz", ALL_DOMAINS, f"{SHOP} eva (via ")
    community.run("luz", ALL_DOMAINS)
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
    assert re.search(r"^< 550 .*SPF", community.run("external", FORGERY), re.M)
    assert BANK not in community.queue("ana") and not community.quarantine("luz")


def the_community_turns_dane_on(community):
    """ana and rosa already sign the pool, each with her own key. Once their DS records are in the signed
    parent zone, senders can authenticate the relays with DANE."""
    dnssec.sign_world(community)
    dnssec.turn_on(community, "ana", "rosa")
    dnssec.make_postfix_check_dane(community.external)
    community.mail.deliver(f"marta@{LUZ}")
    wait_until("the sender logs a verified connection", lambda: community.run("external", VERIFIED))


def eva_sends_through_rosa(community):
    """Many servers reject mail from residential addresses, so rosa becomes an exit: a smarthost for her
    friends. eva applies the SPF records and Postfix settings that setup prints. Her next message goes out
    from rosa's IP address without revealing her own."""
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
    community.run("eva", "meshctl status")


def paz_relay_crashes(community):
    """paz's relay crashes while she sleeps. Senders fall back to the other relays."""
    community["paz"].sh(f"systemctl stop {RELAY}")
    community.mail.deliver(*[f"marta@{EVA}", f"marta@{LUZ}"] * 4)


def luz_has_a_power_cut(community):
    """The power goes out at luz's house, and her friends queue her mail. The forger tries again."""
    wait_until_dequeued(community, "ana", "rosa")
    wait_until("luz has no mail queued", lambda: EXTERNAL_SENDER not in community["luz"].sh("postqueue -j"))
    community["luz"].sh(f"systemctl stop postfix {UNITS}")
    community.mail.send(*[f"marta@{LUZ}", f"pepe@{LUZ}"] * 4)
    community.mail.wait_until_relayed()
    community.external.sh(FORGERY)  # for a later step
    for relay in ("ana", "rosa"):
        community[relay].sh("meshctl check", check=False)
    wait_until("ana counts the queue", lambda: community.status("ana")["queued_messages"], SECONDS)
    community.run("ana", "meshctl status")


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
        names = " and ".join(relay["name"] for relay in mail["relays"])
        for text in (luz.sh("meshctl status"), luz.sh(f"meshctl alert {alert} {LUZ}"), page(luz)):
            assert "ana" in names and sentence.format(mail["messages"], names) in text, text
        return True

    wait_until(f"luz reads {sentence!r}", is_shown, SECONDS)


def luz_sees_where_her_mail_waits(community):
    """The power comes back, but luz's Postfix fails to start. She checks where her mail is."""
    luz = community["luz"]
    luz.sh(f"systemctl start meshd@{NET}; systemctl start meshd-web@{NET}")
    wait_until_luz_reads(community, "waiting", "firing", "{0} messages are waiting at {1}.")
    wait_until("/health says that mail is down", lambda: page(luz, "health") == "critical\n503", SECONDS)
    wait_until("luz knows why", lambda: "mta_down" in str(community.status("luz")["domains"]), SECONDS)
    community.run("luz", "meshctl status")


def luz_reads_her_mail_meanwhile(community):
    """luz needs one of those messages right away, so she fetches copies and presses Ctrl-C when done. The
    copies are unfiltered and include the forgery. With a backup, she could do this from a laptop."""
    numbers = messages_of_the_outage(community)
    rescue = Rescue(community["luz"], RESCUE)
    rescue.wait_for_copies(numbers)
    rescue.wait_for(BANK)
    community.on_command("luz", RESCUE, rescue.end(signal.SIGINT))
    assert not set(numbers) & set(community.mail.delivered()), "mail arrived while the home was down"


def holders(community):
    """Returns the names of the relays that last reported queued mail for luz."""
    return {relay["name"] for relay in community.status("luz")["waiting"]["relays"]}


def luz_is_back(community):
    """luz starts Postfix, and her friends immediately deliver the originals."""
    luz = community["luz"]
    community.run("luz", "systemctl start postfix")
    luz.sh("meshctl check", check=False)
    community.mail.wait(messages_of_the_outage(community))  # Postfix itself would retry after five minutes
    wait_until_luz_reads(community, "kept", "resolved", "{1} delivered {0} queued messages,")
    assert "stopped" in luz.sh("meshctl log"), "the log lost its entries from before the outage"
    wait_until("ana and rosa report empty queues", lambda: holders(community) <= {"paz"}, SECONDS)
    community.run("luz", "meshctl status")


def a_forgery_ends_in_quarantine(community):
    """luz's Postfix rejects the forgery that ana queued during the outage. A bounce would go to the real
    bank, so the message is quarantined instead."""
    luz = community["luz"]
    (envelope,) = wait_until("the forgery is in quarantine", lambda: community.quarantine("luz"), SECONDS)
    assert envelope["client"] == FORGER and "SPF" in community.run("luz", "meshctl quarantine list")
    assert "your password" in luz.sh(f"meshctl quarantine show {envelope['id']}")
    # With -s, since the quarantine notice may be moving within the Maildir.
    assert not luz.sh("grep -srl password /var/home/marta", check=False), "the forgery was delivered"
    wait_until("ana has passed it on", lambda: BANK not in community.queue("ana"))
    bounces = community["ana"].sh(f"grep -F marta@{LUZ} {RELAY_LOG} | grep bounced", check=False)
    assert not bounces, bounces


def a_domain_moves(community):
    """eva transfers her shop's domain to luz without losing a message."""
    numbers = community.mail.send(f"pepe@{SHOP}")
    domains = f"$myhostname, localhost, {LUZ}, {SHOP}"
    community["luz"].sh(f"postconf -e 'mydestination = {domains}'; systemctl reload postfix")
    community.run("luz", f"meshctl domain add {SHOP}")
    community.set_mx(SHOP, f"10 {community.mx('luz')}.")
    community.run("eva", f"meshctl domain remove {SHOP}")
    community.run("luz", "meshctl check")
    numbers += community.mail.send(*[f"marta@{SHOP}"] * 4)
    community.mail.wait(numbers)

    def goes_to_luz():
        (number,) = community.mail.send(f"marta@{SHOP}")
        community.mail.wait([number])
        return community.mail.delivered()[number] == ["luz/marta"]

    wait_until("the shop's mail goes to luz", goes_to_luz)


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


def paz_leaves_dns_and_returns(community):
    """By now, paz's crashed relay has been withdrawn from DNS. She restarts it, and it is listed again."""
    community.wait_for_relays("luz", ["ana", "rosa"])
    community.run("paz", "meshctl status")
    community["paz"].sh(f"systemctl start {RELAY}")
    community.wait_for_relays("luz", ["ana", "paz", "rosa"])
    community.wait_for_relays("eva", ["ana", "paz"])


def nothing_was_lost(community):
    """Every message was delivered exactly once, and none bounced."""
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


FOUNDING_STEPS = (
    ana_founds_the_community,
    rosa_relays_in_front_of_her_postfix,
    rosa_publishes_and_paz_joins,
    luz_joins_with_her_domain,
    luz_changes_her_mx,
    eva_joins_without_a_public_address,
)
DEMO_STEPS = FOUNDING_STEPS + (
    news_spreads_beyond_friends,
    a_forger_is_refused,
    the_community_turns_dane_on,
    eva_sends_through_rosa,
    paz_relay_crashes,
    luz_has_a_power_cut,
    luz_sees_where_her_mail_waits,
    luz_reads_her_mail_meanwhile,
    luz_is_back,
    a_forgery_ends_in_quarantine,
    a_domain_moves,
    ana_meshd_is_killed,
    rosa_blocks_eva,
    paz_leaves_dns_and_returns,
    nothing_was_lost,
)
ALL_STEPS = DEMO_STEPS + (rosa_fails_for_good, paz_restores_her_backup, rosa_leaves_dns)
