# SPDX-License-Identifier: GPL-3.0-or-later
"""An unmodified mail server gives the same verdict through a relay as directly (SPEC 8, 9).

Each kind of message reaches each home by three paths: directly, live through ana's relay, and from her queue
after an outage. Queued mail that the server rejects is quarantined.

Reply texts are compared, but not the SMTP stage, because a relay first contacts the home at RCPT. A 250 reply
uses the relay's text. Other exceptions have their own section below.
"""

import base64
import concurrent.futures
import contextlib
import dataclasses
import email.utils
import re

import dkim
import pytest

from tests.e2e import homes, scenario
from tests.support import sandbox, smtp
from tests.support.community import INGRESS, RELAY_CONFIG, RELAY_LOG, Community
from tests.support.sandbox import wait_until
from tests.support.world import EXTERNAL, mailbox_messages

pytestmark = pytest.mark.sandbox(seconds=200)

HOMES = {  # name: (server, the setting `mta`, the server's unit)
    "rspamd": (homes.postfix_with_rspamd_and_fail2ban, "postfix", "postfix"),
    "classic": (homes.postfix_with_classic_filters, "postfix", "postfix"),
    "exim": (homes.exim, "exim", "exim4"),
    "opensmtpd": (homes.opensmtpd, "other", "opensmtpd"),
    "dnat": (homes.postfix_in_a_container, "other", "postfix"),
    "chasquid": (homes.chasquid, "other", "chasquid"),
    "sendmail": (homes.sendmail, "other", "sendmail"),
}
RECIPIENT = rf"(?:marta|juan)@(?:{'|'.join(HOMES)})\.example"  # matches test messages but not notices
INBOX, JUNK, REFUSED, MISSING = "inbox", "junk", "refused", "missing"
# The verdicts on direct mail. They show that each home's filters work.
EXPECTED = {
    # kind: rspamd, classic, exim, opensmtpd, dnat, chasquid, sendmail
    "forged": (REFUSED, REFUSED, INBOX, JUNK, REFUSED, REFUSED, INBOX),
    "forged-no-dmarc": (JUNK, REFUSED, INBOX, JUNK, REFUSED, REFUSED, INBOX),
    "forged-header": (REFUSED, REFUSED, INBOX, JUNK, INBOX, INBOX, INBOX),
    "listed": (JUNK, REFUSED, REFUSED, REFUSED, REFUSED, INBOX, REFUSED),
    "spf-only": (INBOX, INBOX, INBOX, INBOX, INBOX, INBOX, INBOX),
    "dkim-signed": (INBOX, INBOX, INBOX, INBOX, INBOX, INBOX, INBOX),
    "gtube": (REFUSED, INBOX, REFUSED, INBOX, REFUSED, INBOX, INBOX),
    "unknown-user": (REFUSED, REFUSED, REFUSED, REFUSED, REFUSED, REFUSED, REFUSED),
}

FORGER, GUESSER = "203.0.113.5", "203.0.113.7"  # have no PTR records
HOST_NAMES = {EXTERNAL: "mail.outside.example", homes.LISTED_ADDRESS: "mail.bulk.example"}
STRICT_DMARC = '_dmarc TXT "v=DMARC1; p=reject"'
DKIM_KEY = f"{sandbox.SCRATCH}/dkim.pem"
SERVER_CONFIGURATION = (
    "postfix exim4 rspamd smtpd.conf opendkim.conf opendmarc.conf postgrey aliases chasquid mail fail2ban"
)


@dataclasses.dataclass(frozen=True)
class Kind:
    """A message's origin and recipient. The From header uses `author_domain`, defaulting to `domain`."""

    address: str
    helo: str
    domain: str
    author_domain: str = ""
    user: str = "marta"
    uses_tls: bool = True  # where it is offered


LEGITIMATE = Kind(EXTERNAL, "mail.outside.example", "bank.example")
KINDS = {
    "forged": Kind(FORGER, "mail.forger.example", "bank.example"),
    "forged-no-dmarc": Kind(FORGER, "mail.forger.example", "shop.example"),
    "forged-header": Kind(FORGER, "mail.forger.example", "forger.example", "bank.example"),
    "listed": Kind(homes.LISTED_ADDRESS, "mail.bulk.example", "bulk.example"),
    "spf-only": LEGITIMATE,
    "dkim-signed": Kind(EXTERNAL, "mail.outside.example", "signed.example"),  # only DKIM satisfies DMARC
    "gtube": Kind(EXTERNAL, "mail.outside.example", "outside.example"),
    "unknown-user": dataclasses.replace(LEGITIMATE, user="juan"),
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
        "shop.example": only_from(EXTERNAL),
        "forger.example": only_from(FORGER),
        "bulk.example": only_from(homes.LISTED_ADDRESS),
    }
    for zone, records in zones.items():
        community.set_zone(zone, f"@ MX 10 mail.outside.example.\n{records}")
    community.set_zone(homes.BLOCKLIST, f"{'.'.join(reversed(homes.LISTED_ADDRESS.split('.')))} A 127.0.0.2")
    for address in (FORGER, GUESSER, homes.LISTED_ADDRESS):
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


def attempt(community, name, path, label, kind):
    """Makes one delivery attempt. Returns the decisive reply, normalized for comparison."""
    tag, recipient = f"{label}.{path}", f"{kind.user}@{name}.example"
    text = compose(tag, f"{tag}@{kind.author_domain or kind.domain}", recipient)
    server = community[name if path == "direct" else "ana"]
    with smtp.Session(server.public, kind.address, machine=community.external) as session:
        reply = session.greeting
        if reply.startswith("2"):
            if "STARTTLS" in session.command(f"EHLO {kind.helo}") and kind.uses_tls:
                session.start_tls()
                session.command(f"EHLO {kind.helo}")
            reply = session.submit_text(f"{tag}@{kind.domain}", recipient, text)
    return "250" if reply.startswith("250") else re.sub(r"\r\n\d+[- ]", " ", reply.replace(tag, label))


def send_with_retries(*arguments):
    """Retries attempt() after each 4xx, like an MTA. Returns the distinct replies in order."""
    replies = []

    def is_final():
        replies.append(attempt(*arguments))
        assert replies[-1].startswith(("2", "5")), replies[-1]
        return True

    wait_until(f"there is a verdict on {arguments[1:4]}", is_final, interval=1.1)
    return list(dict.fromkeys(replies))


def same_reply(community, name, label, kind):
    """Returns the reply to one attempt, and fails unless it is the same directly and through the relay."""
    direct = attempt(community, name, "direct", label, kind)
    assert attempt(community, name, "relayed", label, kind) == direct
    return direct


# --- the community ---


def at_each_home(function):
    """Returns {name: function(name)}. The calls run in parallel, since some homes delay clients."""
    with concurrent.futures.ThreadPoolExecutor(len(HOMES)) as threads:
        return dict(zip(HOMES, threads.map(function, HOMES)))


def configuration_of(server):
    line = f"cd /etc; find {SERVER_CONFIGURATION} -type f 2>/dev/null | sort | xargs sha256sum"
    return server.sh(line)


@pytest.fixture(scope="module")
def community(build):
    """On each home, .server is the mail server's machine and .before is its original configuration."""
    community = Community(build, vpn="bridge")
    scenario.ana_founds_the_community(community)
    register_senders(community)

    for number, (name, (start_server, mta, unit)) in enumerate(HOMES.items(), 21):
        domain = f"{name}.example"
        home = community.join(name, number, f"--relay no --publish no --mta {mta}")
        community.set_zone(domain, f"@ MX 10 {community.mx(name)}.\nmail A {home.public}")
        home.server = start_server(home, domain)
        home.has_tls = homes.enable_starttls(home.server, unit)
        home.before = configuration_of(home.server)
        community.befriend(name, "ana")
        community.run(name, f"meshctl domain add {domain}; meshctl setup home --yes")
    for name in HOMES:
        community.run(name, "meshctl check")
        community.wait_for_relays(name, ["ana"])
        community.wait_until_mail_arrives(name)
    return community


def delivered(community, name):
    """Returns {tag: text} for the messages in a home's mailbox."""
    texts = [message.text for message in mailbox_messages(community[name].server)]
    return {re.search(r"^Subject: (.*)$", text, re.M)[1]: text for text in texts}


def verdicts_at(community, name):
    """Returns {tag: verdict} for the messages in a home's mailbox."""
    texts = delivered(community, name).items()
    return {tag: JUNK if re.search(r"^X-Spam: yes$", text, re.M | re.I) else INBOX for tag, text in texts}


def queued_mail(community):
    return re.findall(RECIPIENT, community.queue("ana"))


def send_all(community, path, send):
    """Sends each kind of message to each home. Returns {home: {kind: what `send` returns}}."""
    return at_each_home(
        lambda name: {label: send(community, name, path, label, kind) for label, kind in KINDS.items()}
    )


def assert_expected_verdicts(community, name, path, refused):
    """`refused`: the kinds that must not be in the mailbox."""
    expected = {label: row[list(HOMES).index(name)] for label, row in EXPECTED.items()}

    def find():
        verdicts = verdicts_at(community, name)
        return {
            label: verdicts.get(f"{label}.{path}", REFUSED if label in refused else MISSING)
            for label in KINDS
        }

    with contextlib.suppress(AssertionError):  # the assertion below names what is missing
        wait_until("all accepted mail is delivered", lambda: MISSING not in find().values(), 60)
    assert find() == expected
    assert set(refused) == {label for label in expected if expected[label] == REFUSED}


@pytest.fixture(scope="module")
def replies(community):
    """{path: {home: {kind: replies}}}, while the homes are up. Nothing is queued or quarantined then."""
    replies = {path: send_all(community, path, send_with_retries) for path in ("direct", "relayed")}
    assert not re.search(rf": to=<{RECIPIENT}>, relay=", community["ana"].read(RELAY_LOG))
    assert not any(map(community.quarantine, HOMES))
    return replies


@contextlib.contextmanager
def postfix_rules(server, *parameters):
    """Applies these Postfix parameters for the duration of the block."""
    original = server.read("/etc/postfix/main.cf")
    server.run("postconf", "-e", *parameters)
    server.sh("systemctl restart postfix")
    try:
        yield
    finally:
        server.write("/etc/postfix/main.cf", original)
        server.sh("systemctl restart postfix")


# --- while the home is up ---


@pytest.mark.parametrize("name", HOMES)
def test_the_sender_gets_the_same_replies(replies, name):
    assert replies["relayed"][name] == replies["direct"][name]


@pytest.mark.parametrize("path", ["direct", "relayed"])
@pytest.mark.parametrize("name", HOMES)
def test_accepted_mail_lands_in_same_folder(community, replies, name, path):
    refused = [label for label, sequence in replies[path][name].items() if sequence[-1] != "250"]
    assert_expected_verdicts(community, name, path, refused)


@pytest.mark.parametrize("name", HOMES)
def test_the_home_sees_the_original_client(community, replies, name):
    text = wait_until("it is delivered", lambda: delivered(community, name).get("spf-only.relayed"))
    (received,) = re.findall(r"^Received: from .*(?:\n\s.*)*", text, re.M)
    assert LEGITIMATE.helo in received and LEGITIMATE.address in received


def test_greylisting_stops_clients_that_do_not_retry(community, replies):
    first, final = replies["relayed"]["classic"]["spf-only"]
    assert "Greylisted" in first and final == "250"
    assert same_reply(community, "classic", "bot", LEGITIMATE).startswith("450")
    assert not queued_mail(community)


@pytest.mark.parametrize("label", ["forged-no-dmarc", "listed", "spf-only", "dkim-signed"])
def test_rspamd_score_matches_direct_delivery(community, replies, label):
    def scores(path):
        """Returns the total, and the symbols that count."""
        text = wait_until("it is delivered", lambda: delivered(community, "rspamd").get(f"{label}.{path}"))
        header = re.search(r"^X-Spamd-Result: .*(?:\n\s.*)*", text, re.M)[0]
        symbols = re.findall(r"(\w+)\((-?[\d.]+)\)", header)
        return re.search(r"\[(\S+) /", header)[1], {name: score for name, score in symbols if float(score)}

    assert scores("relayed") == scores("direct")
    assert ("VIOLATED_DIRECT_SPF" in scores("relayed")[1]) == (label == "forged-no-dmarc")


def test_chasquid_sees_whether_an_earlier_correspondent_uses_tls(community, replies):
    assert same_reply(community, "chasquid", "encrypted", LEGITIMATE) == "250"
    reply = same_reply(community, "chasquid", "plain", dataclasses.replace(LEGITIMATE, uses_tls=False))
    assert reply.startswith("550") and "Security level" in reply


@pytest.mark.parametrize("name", HOMES)
def test_mail_stays_encrypted_when_a_restart_invalidates_the_tls_session(community, replies, name):
    """SPEC 9.4. Only Postfix's header shows resumption: nothing is signed, so it names no digest."""
    unit = HOMES[name][2]

    def received_header(label):
        assert send_with_retries(community, name, "relayed", label, LEGITIMATE)[-1] == "250"
        text = wait_until("it is delivered", lambda: delivered(community, name).get(f"{label}.relayed"))
        return re.search(r"^Received: from .*(?:\n\s.*)*", text, re.M)[0]

    before = received_header("before")
    community[name].server.sh(f"systemctl restart {unit}")
    first, second = received_header("first"), received_header("second")
    for header in (before, first, second):
        assert ("WITH ESMTPS" in header.upper()) == community[name].has_tls, header
    if unit == "postfix":
        assert "server-digest" in delivered(community, name)["spf-only.direct"]
        assert "server-digest" not in before + second


def test_deferred_junk_is_not_queued(community):
    unresolvable = dataclasses.replace(LEGITIMATE, domain="nowhere.example")
    connection = {"to": community["ana"].public, "machine": community.external}
    with postfix_rules(community["dnat"].server, "smtpd_sender_restrictions = reject_unknown_sender_domain"):
        for _ in range(5):
            assert same_reply(community, "dnat", "junk", unresolvable).startswith("450")
            # Without brackets, the domain is not converted, but Postfix still folds the long s to an s.
            folded = "EHLO x.example", "MAIL FROM:<> SMTPUTF8", "RCPT TO:marta@cha\u017fquid.example"
            assert smtp.converse(*folded, **connection)[-1].startswith("4")
        assert same_reply(community, "dnat", "honest", LEGITIMATE) == "250"
    assert "marta@" not in community.queue("ana")


def test_list_accepts_mail_only_from_members(community):
    rules = (
        "smtpd_restriction_classes = members_only",
        "members_only = check_sender_access inline:{bank.example=OK}, reject",
        "smtpd_sender_restrictions = check_recipient_access inline:{marta@dnat.example=members_only}",
    )
    with postfix_rules(community["dnat"].server, *rules):
        non_member = dataclasses.replace(LEGITIMATE, domain="shop.example")
        assert same_reply(community, "dnat", "nonmember", non_member).startswith("554")
        assert same_reply(community, "dnat", "member", LEGITIMATE) == "250"


# --- the exceptions ---


def test_defers_rejections_while_server_also_rejects_postmaster(community):
    """A HELO allowlist rejects every ingress probe. Mail that the server accepts must still arrive."""
    known = f"check_helo_access inline:{{{LEGITIMATE.helo}=OK}}"
    rules = f"smtpd_helo_restrictions = {known}, reject", "reject_code = 550"
    nameless = dataclasses.replace(LEGITIMATE, helo="nowhere.example")
    with postfix_rules(community["dnat"].server, *rules):
        assert attempt(community, "dnat", "direct", "nameless", nameless).startswith("550")
        assert attempt(community, "dnat", "relayed", "nameless", nameless).startswith("451")
        assert same_reply(community, "dnat", "named", LEGITIMATE) == "250"
    assert not queued_mail(community)


def test_ban_defers_only_the_banned_client(community, replies):
    home = community["rspamd"]
    guesser = Kind(GUESSER, "mail.forger.example", "forger.example")
    for number in range(homes.FAILURES_BEFORE_BAN):
        guess = dataclasses.replace(guesser, user=f"guess{number}")
        assert attempt(community, "rspamd", "relayed", "guess", guess).startswith("550 5.1.1")
    bans = wait_until(
        "fail2ban acts", lambda: home.sh("nft list set inet f2b-table addr-set-postfix | grep elem")
    )
    assert re.findall(r"[\d.]{7,}", bans) == [GUESSER]

    with pytest.raises(ConnectionRefusedError):
        attempt(community, "rspamd", "direct", "banned", guesser)
    assert attempt(community, "rspamd", "relayed", "banned", guesser).startswith("451")
    assert same_reply(community, "rspamd", "innocent", LEGITIMATE) == "250"
    assert not queued_mail(community)


def test_recipients_at_different_homes_need_separate_transactions(community):
    commands = (
        "EHLO x.example",
        "MAIL FROM:<>",
        "RCPT TO:<marta@exim.example>",
        "RCPT TO:<marta@dnat.example>",
    )
    *_, first, second = smtp.converse(*commands, to=community["ana"].public, machine=community.external)
    assert first.startswith("250") and second.startswith("452")


# --- during and after an outage ---


@pytest.fixture(scope="module")
def queued_replies(community, replies):
    """{home: {kind: reply}} with every ingress stopped. Restarts them and drains ana's queue afterward."""

    def is_flushed():
        community["ana"].sh(f"postqueue -c {RELAY_CONFIG} -f")  # else greylisting would cost minutes
        return not queued_mail(community)

    at_each_home(lambda name: community[name].sh(f"systemctl stop {INGRESS}"))
    queued_replies = send_all(community, "queued", attempt)
    assert queued_mail(community)
    at_each_home(lambda name: community[name].sh(f"systemctl start {INGRESS}"))
    wait_until("the messages have left the relay", is_flushed, interval=2)
    return queued_replies


@pytest.mark.parametrize("name", HOMES)
def test_queued_mail_is_delivered_or_quarantined(community, queued_replies, name):
    """Homes with an MTA driver send ana a recipient list, and she defers unlisted recipients."""
    deferred = [] if HOMES[name][1] == "other" else ["unknown-user"]
    codes = {label: reply[:3] for label, reply in queued_replies[name].items()}
    assert codes == {label: "450" if label in deferred else "250" for label in KINDS}
    quarantined = [envelope["sender"].partition(".queued@")[0] for envelope in community.quarantine(name)]
    assert_expected_verdicts(community, name, "queued", quarantined + deferred)


def test_no_bounces_are_sent(community, queued_replies):
    assert not re.findall(rf"to=<{RECIPIENT}>.*status=bounced.*", community["ana"].read(RELAY_LOG))
    assert not [text for text in community.mail.inbox() if re.search(RECIPIENT, text)]


@pytest.mark.parametrize("name", HOMES)
def test_the_server_is_unchanged(community, name):
    assert configuration_of(community[name].server) == community[name].before
