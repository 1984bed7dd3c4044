# SPDX-License-Identifier: GPL-3.0-or-later
"""Follows doc/how-to/ansible.md, with the shipped playbook and the guide's inventory and cloud-init lines.

    laptop  runs Debian's ansible-core, and logs in to the next two with SSH and sudo
    home    Debian's Postfix behind NAT, with port 25 blocked
    vps     no mail server
    cloud   a second relay, set up by cloud-init

--debian is a system with Ansible, sshd, cloud-init, and the package in /root. dev/platforms creates it.
"""

import json
import re
import shutil

import pytest

from tests.package.member import SECONDS, Member
from tests.package.walkthrough import Walkthrough
from tests.support import dns_table, sandbox, smtp
from tests.support.build import SOURCE
from tests.support.router import Router
from tests.support.sandbox import wait_until
from tests.support.world import EXTERNAL, EXTERNAL_SENDER, PUBLIC_NETWORK, mailbox_messages

pytestmark = [pytest.mark.package, pytest.mark.sandbox(seconds=750), pytest.mark.ordered]

GUIDE = sandbox.read(SOURCE / "doc/how-to/ansible.md")
INVENTORY, CLOUD_CONFIG = re.findall(r"^```yaml\n(.*?)^```", GUIDE, re.M | re.S)
COMMAND = re.search(r"ansible-playbook .*", GUIDE)[0]
PLAYBOOK_SECONDS = 900
TEST_NETWORKS = f"--test-networks {PUBLIC_NETWORK}"
DOMAIN = "luz.example"
MARTA = f"marta@{DOMAIN}"
OLD_ZONE = '@ 7200 TXT "v=spf1 ip4:198.51.100.7 -all"\n@ MX 10 mail.outside.example.\nmail A 203.0.113.21'
BLOCK_PORT_25 = """table ip provider {
    chain out { type filter hook postrouting priority filter; oifname wan tcp dport 25 drop; }
}
"""
BLOCK_SUBMISSION = """table inet firewall {
    chain in { type filter hook input priority filter; tcp dport 2587 reject; }
}
"""
CLOUD_IMAGE_SETTINGS = """datasource_list: [NoCloud]
network: {config: disabled}
apt: {preserve_sources_list: true}
locale: false
"""
MAIL_SERVER_FILES = "find /etc/postfix -type f -exec sha256sum {} + | sort"
# A restart changes the InvocationID.
OUR_STATE = """find /etc/meshd /etc/tinc -type f -exec sha256sum {} + | sort
    systemctl show --value -p InvocationID meshd@mesh meshd-ingress@mesh meshd-relay@mesh tinc@mesh"""


class Bare(Member):
    """A machine without a mail server."""

    def __init__(self, world, name, number, root):
        super().__init__(world, name, number, root, host=name)

    def log_in(self):
        self.wait_until_booted()
        self.sh("systemctl stop 'postfix*' && dpkg --purge postfix")
        self.connect()


class Home(Member):
    def __init__(self, world, root):
        super().__init__(world, "home", 21, root, host=f"mail.{DOMAIN}")
        self.domain = DOMAIN

    def connect(self):
        super().connect()
        router = Router(self)
        router.forward(22)
        router.run("nft", "-f", "-", input=BLOCK_PORT_25)


class Lab(Walkthrough):
    def __init__(self, root):
        super().__init__(build=None)
        self.root, self.output = root, ""
        self.set_zone(DOMAIN, OLD_ZONE)
        self.require_spf()
        self.add_records("outside.example", f'@ TXT "v=spf1 ip4:{EXTERNAL} -all"')
        Bare(self, "laptop", 20, root)
        Home(self, root)
        Bare(self, "vps", 22, root)

    def prepare_ansible(self):
        laptop = self["laptop"]
        shutil.copy(SOURCE / "doc/examples/ansible/correomesh.yml", laptop.path("/root"))
        laptop.write("/root/inventory.yml", INVENTORY)
        laptop.write("/root/group_vars/all.yml", f"correomesh_init_options: {TEST_NETWORKS}\n")
        laptop.write("/root/ansible.cfg", "[ssh_connection]\npipelining = true\n")  # faster
        laptop.write("/root/.ssh/config", "User admin\nStrictHostKeyChecking accept-new\n")
        laptop.sh("cd; mv meshd_*.deb meshd.deb && ssh-keygen -t ed25519 -N '' -f .ssh/id_ed25519")
        for machine in (self["home"], self["vps"]):
            machine.sh("useradd -m admin && systemctl start ssh")
            machine.write("/home/admin/.ssh/authorized_keys", laptop.read("/root/.ssh/id_ed25519.pub"))
            machine.write("/etc/sudoers.d/admin", "admin ALL=(ALL) NOPASSWD: ALL\n", 0o440)
            machine.write("/var/lib/apt/periodic/update-success-stamp", "")  # the sandbox has no mirror

    def play(self, options="", succeeds=True):
        """Runs the playbook. Returns its output, which includes the result of every command."""
        laptop = self["laptop"]
        status = laptop.start("sh", "-c", f"cd; {COMMAND} -v {options} >log 2>&1").wait(PLAYBOOK_SECONDS)
        output = laptop.read("/root/log")
        print(output)
        self.output += output
        assert (status == 0) == succeeds
        return output


def shown_records(output):
    """Returns the screen of `meshctl dns` that the playbook showed."""
    result = re.search(r"Show the DNS records.*? => (\{.*?^\})", output, re.M | re.S)[1]
    return "\n".join(json.loads(result)["msg"])


def changes(output):
    return [int(count) for count in re.findall(r" changed=(\d+) ", output)]


@pytest.fixture(scope="module")
def lab(pytestconfig):
    if not pytestconfig.getoption("--debian"):
        pytest.skip("needs --debian; dev/platforms passes it")
    with Lab(*pytestconfig.getoption("--debian")).running() as lab:
        lab.prepare_ansible()
        lab.mail_server_files = lab["home"].sh(MAIL_SERVER_FILES)
        yield lab


def test_passes_ansible_lint(lab):
    lab["laptop"].sh("cd; ansible-lint --offline --strict --profile production correomesh.yml")


def test_a_failed_installation_shows_the_error_without_retrying(lab):
    output = lab.play("-e correomesh_package=inventory.yml", succeeds=False)
    assert "Invalid archive signature" in output and "RETRYING" not in output


def test_an_invalid_option_is_not_mistaken_for_a_finished_init(lab):
    assert "Read the key line" not in lab.play("-e correomesh_vpn=pigeon", succeeds=False)


def test_installs_age_for_encrypted_backups(lab):
    for name in ("home", "vps"):
        lab[name].sh("age --version")


def test_mail_stays_at_the_provider_by_default(lab):
    output = lab.play()
    rows = dns_table.rows(shown_records(output), DOMAIN)
    assert {row.state for row in rows if row.type == "MX"} == {"later", "keep"}
    assert "meshctl dns --move" in shown_records(output) and "Do not set the smarthost yet" in output
    assert rows == dns_table.rows(lab["home"].sh("meshctl dns"), DOMAIN), "the list was incomplete"


def test_mail_arrives_once_the_records_are_published(lab):
    output = lab.play("-e correomesh_move=true")
    assert changes(output) == [0, 0] and "Do not set the smarthost yet" in output
    lab.publish(DOMAIN, shown_records(output))
    wait_until_relayed(lab, "vps")
    lab.mail.deliver(MARTA)


def wait_until_relayed(lab, relay):
    recipient = f"marta+{relay}@{DOMAIN}"

    def is_accepted():
        smtp.send(recipient, sender=EXTERNAL_SENDER, to=lab[relay].public, machine=lab.external)
        return True

    wait_until(f"{relay} accepts mail", is_accepted, SECONDS, interval=2)
    wait_until("it arrives", lambda: any(recipient in each.text for each in mailbox_messages(lab["home"])))


def test_a_blocked_port_fails_with_the_reason(lab):
    """The first run to get this far sends the test alert, which makes the exit try its port 25."""
    lab["vps"].run("nft", "-f", "-", input=BLOCK_PORT_25)
    assert "vps cannot reach port 25" in lab.play(succeeds=False)
    lab["vps"].sh("nft delete table ip provider")


def test_an_unreachable_exit_fails_with_the_status(lab):
    lab["vps"].run("nft", "-f", "-", input=BLOCK_SUBMISSION)
    status, found, _ = lab.play(succeeds=False).partition("Fix the problem shown above")
    assert found and "connection refused" in status.rpartition('"stderr": ')[2]
    lab["vps"].sh("nft delete table inet firewall")


def test_says_to_wait_for_the_old_spf_record(lab):
    output = lab.play()
    assert re.search(r"Wait \d+ min before you set the smarthost", output) and "It is now safe" not in output


def expire_old_spf_record(home):
    """Instead of waiting for the TTL, has meshd forget the domain's history."""
    home.sh(f"meshctl domain remove {DOMAIN}")
    wait_until("it is gone", lambda: not json.loads(home.sh("meshctl --json status", check=False))["domains"])
    home.sh(f"meshctl domain add {DOMAIN}")

    def has_expired():
        records = json.loads(home.sh("meshctl --json dns vps"))["dns_records"]
        (spf,) = (each for each in records if each["purpose"] == "spf")
        return spf["state"] == "ok" and not spf.get("wait_s")

    wait_until("the new record's short TTL has passed", has_expired, SECONDS, interval=5)


def test_a_later_run_changes_nothing_and_says_that_it_is_safe(lab):
    expire_old_spf_record(lab["home"])
    before = [lab[name].sh(OUR_STATE) for name in ("home", "vps")]
    output = lab.play()
    assert changes(output) == [0, 0] and "It is now safe" in output
    assert [lab[name].sh(OUR_STATE) for name in ("home", "vps")] == before


def test_the_mail_server_is_untouched_and_the_password_is_not_shown(lab):
    assert lab["home"].sh(MAIL_SERVER_FILES) == lab.mail_server_files
    assert lab["home"].read("/etc/meshd/mesh/smarthost-password").strip() not in lab.output


def test_mail_leaves_through_the_vps(lab):
    home = lab["home"]
    settings = home.type("meshctl setup outbound").rpartition("run:\n")[2].partition("Finally,")[0]
    for line in re.findall(r"^  (\S.*)$", settings, re.M):
        home.type(line)
    home.run("sendmail", "-f", MARTA, EXTERNAL_SENDER, input="Subject: from marta\n\n")
    (message,) = wait_until("it arrives", lambda: [each for each in lab.mail.inbox() if "from marta" in each])
    assert "Received-SPF: pass" in message and f"[{lab['vps'].public}]" in message
    home.type_until("meshctl check", "mail is arriving")


def test_cloud_init_creates_a_relay(lab):
    """Runs cloud-init's stages by hand, because a machine in the lab has no network while it boots."""
    home, cloud = lab["home"], Bare(lab, "cloud", 23, lab.root)
    cloud.log_in()
    config = CLOUD_CONFIG.replace("PACKAGE_URL", "file://" + cloud.sh("ls /root/meshd_*.deb").strip())
    config = config.replace("KEY_LINE", home.sh("meshctl key").strip())
    cloud.write("/var/lib/cloud/seed/nocloud/user-data", config.replace("--yes", f"--yes {TEST_NETWORKS}"))
    cloud.write("/var/lib/cloud/seed/nocloud/meta-data", "instance-id: cloud\n")
    cloud.write("/etc/cloud/cloud.cfg.d/lab.cfg", CLOUD_IMAGE_SETTINGS)
    for stage in ("init --local", "init", "modules --mode config", "modules --mode final"):
        print(cloud.sh(f"cloud-init {stage}"))
    home.answers["Paste your"] = cloud.sh("meshctl key").strip()
    home.type("meshctl friend add")
    lab.publish(DOMAIN, home.type_until("meshctl dns", cloud.public))
    wait_until_relayed(lab, "cloud")
