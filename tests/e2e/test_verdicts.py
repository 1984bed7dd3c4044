# SPDX-License-Identifier: GPL-3.0-or-later
"""A message through a relay gets the verdict that it gets directly, at homes that are not changed (SPEC 9).

Each kind of message goes to each home on two paths: directly, and through ana's relay. Quarantine stands
for a refusal.
"""

import base64
import contextlib
import dataclasses
import email.utils
import re

import dkim
import pytest

from tests.e2e import homes, scenario
from tests.support import sandbox, smtp
from tests.support.community import RELAY_CONFIG, RELAY_LOG, Community
from tests.support.sandbox import wait_until
from tests.support.world import EXTERNAL, mailbox_messages

pytestmark = pytest.mark.sandbox(seconds=180)

PATHS = ("direct", "relayed")
HOMES = {  # name: (server, the setting `mta`)
    "rspamd": (homes.postfix_with_rspamd, "postfix"),
    "classic": (homes.postfix_with_classic_filters, "postfix"),
    "exim": (homes.exim, "exim"),
    "opensmtpd": (homes.opensmtpd, "other"),
    "dnat": (homes.postfix_in_a_container, "other"),
}
RECIPIENT = rf"marta@(?:{'|'.join(HOMES)})\.example"  # of the test's messages; not of notices or canaries
INBOX, JUNK, REFUSED, MISSING = "inbox", "junk", "refused", "missing"
# The verdicts on direct mail. They show that each home's filters work.
EXPECTED = {
    # kind: rspamd, classic, exim, opensmtpd, dnat
    "forged": (REFUSED, REFUSED, INBOX, JUNK, REFUSED),
    "forged-header": (REFUSED, REFUSED, INBOX, JUNK, INBOX),
    "listed": (JUNK, REFUSED, REFUSED, REFUSED, REFUSED),
    "spf-only": (INBOX, INBOX, INBOX, INBOX, INBOX),
    "dkim-signed": (INBOX, INBOX, INBOX, INBOX, INBOX),
    "gtube": (REFUSED, INBOX, REFUSED, INBOX, REFUSED),
}

FORGER = "203.0.113.5"  # has no PTR record
HOST_NAMES = {EXTERNAL: "mail.outside.example", homes.LISTED_ADDRESS: "mail.bulk.example"}
STRICT_DMARC = '_dmarc TXT "v=DMARC1; p=reject"'
DKIM_KEY = f"{sandbox.SCRATCH}/dkim.pem"
SERVER_CONFIGURATION = "postfix exim4 rspamd smtpd.conf opendkim.conf opendmarc.conf postgrey aliases"


@dataclasses.dataclass(frozen=True)
class Origin:
    """Where a kind of message comes from. The From header has `author_domain`, or else `domain`."""

    address: str
    helo: str
    domain: str
    author_domain: str = ""


OUTSIDERS = {
    "forged": Origin(FORGER, "mail.forger.example", "bank.example"),
    "forged-header": Origin(FORGER, "mail.forger.example", "forger.example", "bank.example"),
    "listed": Origin(homes.LISTED_ADDRESS, "mail.bulk.example", "bulk.example"),
    "spf-only": Origin(EXTERNAL, "mail.outside.example", "bank.example"),
    "dkim-signed": Origin(EXTERNAL, "mail.outside.example", "signed.example"),  # only DKIM satisfies DMARC
    "gtube": Origin(EXTERNAL, "mail.outside.example", "outside.example"),
}


# --- the senders' side ---


def create_dkim_key():
    """Returns the value of its TXT record."""
    sandbox.run("openssl", "genrsa", "-traditional", "-out", DKIM_KEY, "1024")
    sandbox.run("openssl", "rsa", "-in", DKIM_KEY, "-pubout", "-outform", "DER", "-out", f"{DKIM_KEY}.der")
    with open(f"{DKIM_KEY}.der", "rb") as file:
        return f"v=DKIM1; k=rsa; p={base64.b64encode(file.read()).decode()}"


def register_senders(community):
    """Publishes the senders' records. A bounce to any of their addresses would reach the external sender."""

    def only_from(address):
        return f'mail A {address}\n@ TXT "v=spf1 ip4:{address} -all"'

    zones = {
        "bank.example": f"{only_from(EXTERNAL)}\n{STRICT_DMARC}",
        "signed.example": f'test._domainkey TXT "{create_dkim_key()}"\n{STRICT_DMARC}',
        "forger.example": only_from(FORGER),
        "bulk.example": only_from(homes.LISTED_ADDRESS),
    }
    for zone, records in zones.items():
        community.set_zone(zone, f"@ MX 10 mail.outside.example.\n{records}")
    community.set_zone(homes.BLOCKLIST, f"{'.'.join(reversed(homes.LISTED_ADDRESS.split('.')))} A 127.0.0.2")
    for address in (FORGER, homes.LISTED_ADDRESS):
        community.external.sh(f"ip address add {address}/24 dev wan")
    community.external.sh(
        f"postconf -e 'mydestination = outside.example {' '.join(zones)}' local_recipient_maps= "
        "luser_relay=nico; systemctl reload postfix"
    )
    community.set_reverse_names(HOST_NAMES)


def compose(tag, author, recipient):
    """Returns a message with CRLF line ends. Its subject is `tag`, which begins with the kind."""
    lines = (
        f"From: Nico <{author}>",
        f"To: Marta <{recipient}>",
        f"Subject: {tag}",
        f"Date: {email.utils.formatdate()}",
        f"Message-ID: {email.utils.make_msgid(domain=author.partition('@')[2])}",
        "MIME-Version: 1.0",
        "Content-Type: text/plain; charset=us-ascii",
        "",
        homes.GTUBE if tag.startswith("gtube") else "Hello Marta, see you on Saturday.",
    )
    text = "".join(f"{line}\r\n" for line in lines)
    if tag.startswith("dkim-signed"):
        key = sandbox.read(DKIM_KEY).encode()
        text = dkim.sign(text.encode(), b"test", b"signed.example", key).decode() + text
    return text


def hand_over(machine, origin, to, tag, recipient):
    """Sends a message as an MTA does, again after each 4xx. Returns whether it was accepted."""
    text = compose(tag, f"{tag}@{origin.author_domain or origin.domain}", recipient)

    def final_reply():
        with smtp.Session(to, origin.address, machine=machine) as session:
            reply = session.greeting
            if reply.startswith("2"):
                session.command(f"EHLO {origin.helo}")
                reply = session.submit_text(f"{tag}@{origin.domain}", recipient, text)
        assert reply.startswith(("2", "5")), reply
        return reply

    return wait_until(f"{to} decides on {tag}", final_reply, interval=1).startswith("2")


# --- the community ---


def configuration_of(server):
    line = f"cd /etc; find {SERVER_CONFIGURATION} -type f 2>/dev/null | sort | xargs sha256sum"
    return server.sh(line)


@pytest.fixture(scope="module")
def community(build):
    """Each home has the machine of its server as .server, and that server's files before as .before."""
    community = Community(build, vpn="bridge")
    scenario.ana_founds_the_community(community)
    register_senders(community)

    for number, (name, (start_server, mta)) in enumerate(HOMES.items(), 21):
        domain = f"{name}.example"
        home = community.join(name, number, f"--relay no --publish no --mta {mta}")
        community.set_zone(domain, f"@ MX 10 {community.mx(name)}.\nmail A {home.public}")
        home.server = start_server(home, domain)
        home.before = configuration_of(home.server)
        community.befriend(name, "ana")
        community.type(name, f"meshctl domain add {domain}; meshctl setup home --yes")
    for name in HOMES:
        community.type(name, "meshctl check")
        community.wait_for_relays(name, ["ana"])
        community.wait_until_mail_arrives(name)
    return community


def delivered(community, name):
    """Returns {tag: text} for the messages in a home's mailbox."""
    texts = [message.text for message in mailbox_messages(community[name].server)]
    return {re.search(r"^Subject: (.*)$", text, re.M)[1]: text for text in texts}


def verdicts_at(community, name):
    """Returns {tag: verdict} for the messages in a home's mailbox and in its quarantine."""
    verdicts = {envelope["sender"].partition("@")[0]: REFUSED for envelope in community.quarantine(name)}
    for tag, text in delivered(community, name).items():
        assert tag not in verdicts, f"{tag} is in the mailbox and in the quarantine"
        verdicts[tag] = JUNK if re.search(r"^X-Spam: yes$", text, re.M | re.I) else INBOX
    return verdicts


def send_all(community, name):
    """Sends each kind of message on each path to a home. Returns the tags of those that it has refused."""
    home, recipient, refused = community[name], f"marta@{name}.example", []
    for kind, origin in OUTSIDERS.items():
        if not hand_over(community.external, origin, home.public, f"{kind}.direct", recipient):
            refused.append(f"{kind}.direct")
        assert hand_over(community.external, origin, community["ana"].public, f"{kind}.relayed", recipient)
    return refused


@pytest.fixture(scope="module")
def verdicts(community):
    """{home: {"KIND.PATH": verdict}}, once all messages have been sent and have arrived."""
    refused = {name: dict.fromkeys(send_all(community, name), REFUSED) for name in HOMES}
    result = {}

    def is_complete():
        community["ana"].sh(f"postqueue -c {RELAY_CONFIG} -f")  # else greylisting would cost minutes
        result.update({name: refused[name] | verdicts_at(community, name) for name in HOMES})
        return all(
            f"{kind}.{path}" in each for each in result.values() for kind in EXPECTED for path in PATHS
        )

    with contextlib.suppress(AssertionError):  # the tests name what is missing
        wait_until("each message has a verdict", is_complete, interval=2)
    return result


# --- the tests ---


@pytest.mark.parametrize("path", PATHS)
@pytest.mark.parametrize("name", HOMES)
def test_the_verdicts_are_the_same_on_each_path(verdicts, name, path):
    column = list(HOMES).index(name)
    found = {kind: verdicts[name].get(f"{kind}.{path}", MISSING) for kind in EXPECTED}
    assert found == {kind: row[column] for kind, row in EXPECTED.items()}


@pytest.mark.parametrize("name", HOMES)
def test_the_home_sees_the_original_client(community, verdicts, name):
    origin = OUTSIDERS["spf-only"]
    received = re.search(r"^Received: from .*", delivered(community, name)["spf-only.relayed"], re.M)[0]
    assert origin.helo in received and f"[{origin.address}]" in received


def test_nobody_gets_a_bounce(community, verdicts):
    wait_until("the messages have left the relay", lambda: not re.search(RECIPIENT, community.queue("ana")))
    assert not re.findall(rf"to=<{RECIPIENT}>.*status=bounced.*", community["ana"].read(RELAY_LOG))
    assert not [text for text in community.mail.inbox() if re.search(RECIPIENT, text)]


@pytest.mark.parametrize("name", HOMES)
def test_the_server_is_unchanged(community, name):
    assert configuration_of(community[name].server) == community[name].before


@pytest.mark.parametrize("name", HOMES)
def test_an_unknown_recipient_is_rejected_at_the_relay(community, name):
    def is_rejected():
        connection = {"to": community["ana"].public, "machine": community.external}
        reply = smtp.rcpt(f"juan@{name}.example", "nico@outside.example", **connection)
        assert reply.startswith("550 5.1.1")
        return True

    wait_until("ana rejects the recipient", is_rejected, interval=1)
