# SPDX-License-Identifier: GPL-3.0-or-later
"""No secret reaches another account, if the operator does what we print (SPEC 12.2).

Every secret that the operator chooses contains MARKER. The keys that meshctl generates are their own markers.
"""

import json
import os
import re
import shutil

import pytest

from tests.e2e.outbound_setup import printed_blocks
from tests.support.build import SOURCE
from tests.support.community import RELAY, SECONDS, Community
from tests.support.sandbox import wait_until
from tests.support.world import NET

pytestmark = pytest.mark.sandbox(seconds=90)

MARKER = "Marker0Marker0Marker0Marker00000"  # also valid base64
ETC, SHARE = f"/etc/meshd/{NET}", "/usr/local/share/meshd"
AS_READER = "setpriv --reuid nobody --regid nogroup --groups meshd"
AS_WEB = "setpriv --reuid www-data --regid www-data --clear-groups"
ROOTS_FILE, TRACE, SPY_LOG = "/etc/roots-file", "/run/audit/trace", "/run/audit/helpers"
# Records what each helper is about to inherit.
SPY = f"""#!/bin/bash
case $1 in --no-new-privs) {{ env; ls -l /proc/$$/fd; }} | cat >>{SPY_LOG} ;; esac
exec /usr/bin/setpriv "$@"
"""
BIND_OPTIONS = 'options { directory "/var/cache/bind"; dnssec-validation no; recursion no; };'
TSIG_KEY = f'key meshd {{ algorithm hmac-sha256; secret "{MARKER}"; }};'
BAD_TSIG_KEYS = (
    f'key meshd {{ algorithm "{MARKER}"; secret "hmac-sha256"; }};',
    f'key meshd {{ algorithm "hmac-sha256:meshd:{MARKER}"; secret "{MARKER}"; }};',
    f'key "{MARKER}" {{ algorithm hmac-sha256; secret "meshd"; }};',
    f'key meshd {{ algorithm hmac-sha256; "{MARKER}"; }};',
    f"hmac-sha256:meshd:{MARKER}",
)
BAD_LEXICON_FILES = (  # each fails before lexicon sends a request
    f"powerdns:\n  auth_token: *{MARKER}\n",
    f"powerdns:\n  auth_token: {MARKER}: x\n",
    f"powerdns:\n  auth_token: http://127.0.0.1:1\n  pdns_server: {MARKER}\n",
    f'powerdns:\n  auth_token: " {MARKER}"\n  pdns_server: http://127.0.0.1:1\n',
)
SMARTHOST_FILES = """
mkdir -p /run/suite/data/conf/postfix /etc/exim4; cd /run/suite; touch mailserver.env mailu.env
touch /etc/exim4/update-exim4.conf.conf; echo '# comment' >passwd.client; chmod 640 passwd.client
"""


def documented(page, pattern):
    """Returns the commands of a guide that match, as one script."""
    text = (SOURCE / page).read_text().replace("/etc/meshd/mesh", ETC)
    return "\n".join(re.findall(rf"^(?:    |home# )(.*{pattern}.*)", text, re.M))


@pytest.fixture(scope="module")
def ana(build):
    community = Community(build, "bridge")
    ana = community.add_relay("ana", 11)
    community.delegate("ana")
    return ana


class Audit:
    """Runs root's commands with a secret in their environment and descriptors, and looks for leaks."""

    def __init__(self, machine):
        self.machine = machine
        machine.sh(f"mkdir -m 700 /run/audit; touch {SPY_LOG}")
        machine.write(ROOTS_FILE, MARKER, 0o600)
        machine.write("/usr/local/sbin/setpriv", SPY, 0o755)
        keys = machine.sh(f"cat {ETC}/key; sed -sn '/BEGIN.*PRIVATE/{{n;n;p}}' {ETC}/tls.pem {ETC}/mx.pem")
        self.markers = [MARKER[:14], *re.findall(r"(?m)^[\w+/]{40,}", keys)]
        assert len(self.markers) == 4
        machine.write("/run/markers", "\n".join(self.markers) + "\n", 0o600)

    def assert_clean(self, text, what):
        leaks = [line for line in text.splitlines() if any(m.lower() in line.lower() for m in self.markers)]
        assert not leaks, what

    def run(self, script):
        """Returns the output. No program may get a secret as an argument, and no helper may inherit one."""
        self.machine.write("/run/audit/script", script, 0o600)
        calls = "execve,?chmod,fchmodat,?rename,?renameat,renameat2"
        self.machine.run(
            "bash",
            "-c",
            f"ROOTS={MARKER} strace -D -f -qq -s 9999 --seccomp-bpf -e trace={calls} -o {TRACE}"
            f" sh -e /run/audit/script <{ROOTS_FILE} 20<{ROOTS_FILE} >/run/audit/output 2>&1"
            " || { cat /run/audit/output; false; }",
        )
        trace, helpers = self.machine.read(TRACE), self.machine.read(SPY_LOG)
        self.assert_clean(trace + helpers, script)
        assert "ROOTS" not in helpers and ROOTS_FILE not in helpers, script
        for temporary in re.findall(r'rename\w*\(.*?"(.*?)", .*"/etc/bind/named.conf.local"', trace):
            assert not re.search(rf'chmod\w*\(.*"{temporary}", 0..[4-7]', trace), script
        return self.machine.read("/run/audit/output")

    def assert_nothing_is_public(self):
        search = "grep -rlsiF -D skip -f -"
        public = "/etc /run /tmp /var/lib/meshd* /var/spool/meshd* /var/cache/bind /var/home"
        assert self.machine.sh(f"{AS_READER} {search} {public} </run/markers; :") == ""
        assert self.machine.sh(f"{search} /var/log </run/markers; :") == ""
        for screen in ("status", "why", "log", "--json status"):  # the status page shows the same
            self.assert_clean(self.machine.sh(f"{AS_READER} meshctl {screen}", check=False), screen)


def plant_secrets(audit):
    ana = audit.machine
    audit.run(documented("doc/how-to/automatic-dns.md", "install -m 640"))
    audit.run(documented("doc/how-to/outage.md", f"{ETC}/recipients"))
    ana.write("/etc/bind/named.conf.options", BIND_OPTIONS)
    audit.run(
        f"""echo {MARKER}@ana.example >>{ETC}/recipients
        echo '{TSIG_KEY}' >{ETC}/dns.key
        chmod o-r /etc/bind/named.conf.local; cat {ETC}/dns.key >>/etc/bind/named.conf.local"""
    )
    ana.sh("systemctl start named")


def follow_smarthost_instructions(audit):
    """Runs the commands that handle the password, and adds it to the files that the operator must edit."""
    audit.machine.sh(SMARTHOST_FILES)
    for server in "postfix exim opensmtpd yunohost mailcow mailu docker_mailserver".split():
        output = audit.run(
            f"""share={SHARE} server={server} password={MARKER}; postconf() {{ :; }}
            . $share/lib.sh; . $share/setup/smarthost-config.sh; print_{server}"""
        )
        assert MARKER in output
        script = ["cd /run/suite"]
        for sentence, lines in printed_blocks(output):
            if sentence.endswith("run:"):
                script += [line for line in lines if MARKER in line or "chmod" in line]
            elif file := re.search(r"\S+\.(env|cf)\b", sentence):
                script += [f"echo '{line}' >>{file[0]}" for line in lines]
        audit.run("\n".join(script))
    assert MARKER in audit.machine.read("/run/suite/passwd.client")


def fail_to_update_dns(audit):
    """Status quotes the job's answer."""
    ana, request = audit.machine, json.dumps({"name": "mx.ana.example", "addresses": ["203.0.113.11"]})
    cases = [(f"{SHARE}/dns-update-rfc2136.sh 127.0.0.1 {ETC}/dns.key", "dns.key", BAD_TSIG_KEYS)]
    if shutil.which("lexicon"):  # Debian 13 has no such package
        ana.sh(f"install {SOURCE}/doc/examples/dns-update-lexicon.sh {ETC}")
        cases.append((f"{ETC}/dns-update-lexicon.sh powerdns", "lexicon.yml", BAD_LEXICON_FILES))
    for command, name, texts in cases:
        ana.sh(f"meshctl config set dns_command '{command}'")
        for text in texts:
            answer = audit.run(
                f"""echo '{text}' >{ETC}/{name}; echo '{request}' |
                setpriv --reuid meshd --regid meshd --init-groups meshd --net {NET} --job dns-update || :"""
            )
            assert re.search("does not contain a TSIG key|Error|Invalid|Missing|alias", answer), answer
            audit.assert_clean(answer, text)
    ana.sh("meshctl config unset dns_command")


def fail_to_alert(audit):
    """The guide's curl finds nothing listening. Other programs quote the URL when they fail."""
    ana, guide = audit.machine, "doc/how-to/monitoring.md"

    def wait_for_status(number):
        wait_until("status has it", lambda: f"exit status {number}" in ana.sh("meshctl status"), SECONDS)

    audit.run(documented(guide, "alert.curl").replace("ntfy.sh/TOPIC", f"127.0.0.1:1/{MARKER}"))
    wait_for_status(7)
    assert "curl: (7)" in audit.run(documented(guide, "runuser"))
    ana.write("/usr/local/bin/notify", f"#!/bin/sh\ncat {ETC}/alert.curl >&2; exit 3\n", 0o755)
    ana.sh("meshctl config set alert_command /usr/local/bin/notify")
    wait_for_status(3)


def test_no_secret_reaches_another_account(ana):
    audit = Audit(ana)
    plant_secrets(audit)
    follow_smarthost_instructions(audit)
    fail_to_update_dns(audit)
    fail_to_alert(audit)
    audit.assert_clean(
        audit.run(
            f"""meshctl setup relay --yes; meshctl setup publisher --yes; meshctl doctor || :
            systemctl stop {RELAY}; meshctl relay-config; meshctl backup /var/home/backup"""
        ),
        "root's screen",
    )
    audit.assert_nothing_is_public()
    assert "alert.curl" in ana.sh("tar -tf /var/home/backup")
    audit.run("meshctl undo publisher")
    audit.assert_nothing_is_public()
    assert "PATH=" in ana.read(SPY_LOG) and "named.conf.local" in ana.read(TRACE)
    ana.sh("rm /usr/local/sbin/setpriv")


# --- The operator's certificate ---

CERTIFICATES = """
mkdir -m 700 /etc/private; mkdir -p /var/lib/web/certbot/archive /var/lib/web/certbot/live; cd /var/lib/web
for file in /etc/private/root.pem own.pem roots.pem certbot/archive/1.pem; do
    (umask 077; openssl req -x509 -newkey ed25519 -noenc -subj "/CN=${file##*/}" -keyout - >$file 2>/dev/null)
done
chmod 700 certbot/*; chown www-data . own.pem; mkfifo fifo
ln -s ../archive/1.pem certbot/live/link; ln -s /etc/private/root.pem roots-link; ln -s loop loop
ln -s /var/lib/web/to-root /etc/private/via-web
mkdir -m 700 docker; mkdir -p docker/volumes/other; cp -a certbot docker/volumes/web; cd docker/volumes
install -m 644 /etc/private/root.pem other; ln -s ../other/root.pem web/to-other; chown -hR 4321 web
"""


@pytest.fixture(scope="module")
def presented(ana):
    """Returns a function that configures a certificate, and returns the name in the relay's copy, if any."""
    ana.sh(CERTIFICATES)
    ana.sh(
        f"cd /var/lib/web; {AS_WEB} sh -ec 'ln -s own.pem to-own; ln -s /etc/private/root.pem to-root;"
        " ln -s /etc/private to-directory; ln -s roots-link to-link'"
    )

    def configure(path):
        copy = f"/etc/meshd-relay/{NET}/certificate.pem"
        ana.sh(f"rm -f {copy}; meshctl config set certificate {os.path.join('/var/lib/web', path)}")
        return ana.sh(f"meshctl relay-config; openssl x509 -in {copy} -noout -subject 2>/dev/null; :")

    return configure


@pytest.mark.parametrize(
    "path",
    ["to-root", "to-directory/root.pem", "to-link", "/etc/private/via-web", "docker/volumes/web/to-other"],
)
def test_link_does_not_expose_roots_certificate(presented, path):
    assert presented(path) == ""


@pytest.mark.parametrize("path", ["fifo", "loop"])
def test_special_file_does_not_block_the_relay(presented, path):
    assert presented(path) == ""


@pytest.mark.parametrize(
    "path, name",
    [
        ("own.pem", "own.pem"),
        ("to-own", "own.pem"),
        ("roots.pem", "roots.pem"),
        ("certbot/live/link", "1.pem"),
        ("roots-link", "root.pem"),
        ("docker/volumes/web/live/link", "1.pem"),
    ],
)
def test_certificate_in_another_accounts_directory_works(presented, path, name):
    assert presented(path).split()[-1].endswith(name)
