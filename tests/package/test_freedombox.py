# SPDX-License-Identifier: GPL-3.0-or-later
"""FreedomBox's email app as a home, behind its own relay, and sending through an exit.

box  is configured by FreedomBox itself: Postfix, Dovecot, LDAP, rspamd and firewalld
vps  is its relay and exit

The first --debian is a plain system, and the second has FreedomBox. Both have our package in /root.
`dev/platforms freedombox` prepares them.
"""

import email.utils
import re
import smtplib
import uuid

import pytest

from tests.package.member import SECONDS, Member
from tests.package.system import allow_network_sysctls
from tests.support import dns_table, dnssec, sandbox, smtp
from tests.support.sandbox import wait_until
from tests.support.world import EXTERNAL_SENDER, World, add_address, provider_hostname

pytestmark = [pytest.mark.package, pytest.mark.sandbox(seconds=600), pytest.mark.ordered]

DOMAIN = "box.example"
MARTA, PASSWORD = f"marta@{DOMAIN}", "only-for-this-test"
OLD_SPF = '@ TXT "v=spf1 mx a ~all"\n'
GTUBE = "XJS*C4JDBQADN1.NSBN3*2IDNEN*GTUBE-STANDARD-ANTI-UBE-TEST-EMAIL*C.34X"
CLIENT = "203.0.113.40"
# The web interface would download packages, and the others would manage the host's hardware or clock.
MASKED = "plinth NetworkManager NetworkManager-wait-online zramswap systemd-timesyncd systemd-timedated"
CREATE_ADMIN = f"""from plinth import cfg, web_framework
cfg.read()
web_framework.init()
from django.contrib.auth.models import Group, User
from plinth.modules.users import privileged
privileged.create_user("marta", "{PASSWORD}")
User.objects.create_user("marta").groups.add(Group.objects.get_or_create(name="admin")[0])
"""


def prepare(root):
    sandbox.write(f"{root}/etc/machine-id", f"{uuid.uuid4().hex}\n")  # a first boot would enable all units
    sandbox.run("systemctl", f"--root={root}", "mask", *MASKED.split())
    allow_network_sysctls(root)


class Host(Member):
    def log_in(self):
        self.wait_until_booted()
        self.connect()
        self.open_terminal()

    def run_long(self, line):
        self.type(f"{line}; echo exit=$?", "exit=0")

    def set_up_apps(self, apps):
        """Runs what FreedomBox's web interface does to install an app."""
        self.run_long(f"(cd /; runuser -u plinth -- plinth --setup-no-install {apps})")


@pytest.fixture(scope="module")
def world(pytestconfig):
    roots = pytestconfig.getoption("--debian")
    if len(roots) != 2:
        pytest.skip("needs two --debian; dev/platforms passes them")
    world = World()
    dnssec.sign_world(world)
    world.require_spf()
    add_address(world.external, "wan", CLIENT)
    world.add_records("outside.example", f'@ TXT "v=spf1 ip4:{CLIENT} -all"')
    sandbox.on_failure(lambda: "".join(member.diagnostics() for member in world.members.values()))
    try:
        Host(world, "vps", 11, roots[0], prepare=prepare)
        box = Host(world, "box", 13, roots[1], host=f"freedombox.{DOMAIN}", prepare=prepare)
        world.set_zone(DOMAIN, f"@ MX 10 @\n@ A {box.public}\n{OLD_SPF}")
        for member in world.members.values():
            member.log_in()
        yield world
    finally:
        for member in world.members.values():
            print(f"=== {member.name}\n{member.transcript}")
            member.shut_down()


@pytest.fixture
def box(world):
    return world.members["box"]


@pytest.fixture
def vps(world):
    return world.members["vps"]


def publish_records(world, relay):
    table = world.members["box"].type_until("meshctl dns", f" A {relay.public}")
    world.set_zone(DOMAIN, dns_table.apply(world.zones[DOMAIN], table, DOMAIN))
    world.registrar.sh("systemctl restart unbound")  # instead of waiting for the TTL


def compose(sender, recipient, subject, body="Hello!"):
    return (
        f"From: {sender}\r\nTo: {recipient}\r\nSubject: {subject}\r\nDate: {email.utils.formatdate()}\r\n"
        f"Message-ID: {email.utils.make_msgid(domain=sender.partition('@')[2])}\r\n"
        f"MIME-Version: 1.0\r\nContent-Type: text/plain\r\n\r\n{body}\r\n"
    )


def check_inbound(world, mx, subject):
    """Checks a sender's replies at this MX, and that FreedomBox has seen the sender's own address."""

    def offer(recipient, body="Hello!"):
        with smtp.Session(mx.public, CLIENT, machine=world.external) as session:
            assert session.command(f"EHLO {provider_hostname(CLIENT)}").startswith(
                "250"
            )  # 421 until rspamd is up
            text = compose(EXTERNAL_SENDER, recipient, subject, body)
            return session.submit_text(EXTERNAL_SENDER, recipient, text)

    def is_accepted():
        assert offer(MARTA).startswith("250")
        return True

    wait_until(f"{mx.name} accepts the message", is_accepted, SECONDS, interval=5)
    fetch = f"doveadm fetch -u marta hdr mailbox INBOX subject '{subject}'"
    headers = wait_until("it is in the inbox", lambda: world.members["box"].sh(fetch), SECONDS, interval=2)
    assert re.search(rf"\[{CLIENT}\]\)\s+by \S+ \(Postfix\)", headers), headers
    assert offer(f"nobody-here@{DOMAIN}").startswith("550 5.1.1")
    assert "Gtube" in offer(MARTA, GTUBE)
    assert offer(EXTERNAL_SENDER)[0] in "45"


def check_outbound(world, subject):
    """Submits a message as marta's mail app does. It must leave through the exit, signed."""
    with world.external.network():
        client = smtplib.SMTP(world.members["box"].public, 587, "laptop.example", SECONDS)
    with client:
        client.starttls()
        client.login("marta", PASSWORD)
        client.sendmail(MARTA, EXTERNAL_SENDER, compose(MARTA, EXTERNAL_SENDER, subject))
    (text,) = wait_until(
        "it arrives", lambda: [each for each in world.mail.inbox() if subject in each], SECONDS
    )
    assert f"[{world.members['vps'].public}]" in text and "Received-SPF: pass" in text
    assert re.search(rf"^DKIM-Signature:.* d={DOMAIN};", text, re.M), text


def test_freedombox_receives_mail_on_its_own(world, box):
    box.sh("install -d -o plinth /var/lib/plinth /var/lib/plinth/sessions")  # as plinth.service does
    box.set_up_apps("apache firewall names sso users")
    box.run("runuser", "-u", "plinth", "python3", input=CREATE_ADMIN)
    box.set_up_apps("email")
    box.sh("systemctl restart postfix dovecot rspamd")  # they were running before the app was set up
    check_inbound(world, box, "directly")


def test_joins_relay(box, vps):
    vps.sh("systemctl disable --now postfix; rm /etc/postfix/main.cf")
    for member in (vps, box):
        member.run_long("apt install ./meshd_*.deb")
    vps.type("meshctl setup exit", "Done.")
    box.answers["Paste the other"] = vps.key_line
    box.type("meshctl init")
    vps.answers["Paste your"] = box.key_line
    vps.type("meshctl friend add")
    box.type(f"meshctl domain add {DOMAIN}")
    for line in re.findall(r"firewall-cmd --permanent .*", box.type("meshctl doctor", "firewall-cmd")):
        box.run_long(line)


def test_receives_through_relay(world, box, vps):
    publish_records(world, vps)
    box.type("meshctl check")
    check_inbound(world, vps, "through the VPS")
    box.type_until("meshctl check", "mail is arriving")


def test_behind_its_own_relay(world, box, vps):
    box.type("meshctl setup relay", "Done.")
    assert box.sh("meshctl config get home").split() == ["localhost", "26"]
    assert "freedombox" not in box.sh("meshctl domain list")
    publish_records(world, box)
    check_inbound(world, box, "through its own relay")
    check_inbound(world, vps, "to the new port")


def test_sends_through_exit(world, box):
    settings = re.split(r"run:\n", box.type("meshctl setup outbound", "relayhost"))[-1]
    for line in re.findall(r"^  (\S.*)$", settings.partition("Finally,")[0], re.M):
        box.run_long(line)
    check_outbound(world, "through the exit")


def test_setup_survives_reboot(world, box, vps):
    box.reboot()
    box.type_until("meshctl check", "mail is arriving")
    check_inbound(world, box, "rebooted, at its own relay")
    check_inbound(world, vps, "rebooted, at the VPS")
    check_outbound(world, "rebooted")
