# SPDX-License-Identifier: GPL-3.0-or-later
"""A compromised meshd, ingress or milter must not be able to become root.

The meshd user plants symlinks in paths that root's scripts use, sends hostile replies to meshctl, and tries
to reach root's terminal. Injection through a friend's key line is also covered.
"""

import functools
import json
import os
import re
import shlex
import socket
import threading

import pytest

from tests.support import smtp
from tests.support.build import SOURCE
from tests.support.community import RELAY
from tests.support.machine import Machine
from tests.support.world import NET

pytestmark = [pytest.mark.sandbox(seconds=60), pytest.mark.ordered]

ADDRESS = "10.66.0.11"
ETC, VAR, RUN = f"/etc/meshd/{NET}", f"/var/lib/meshd/{NET}", f"/run/meshd/{NET}"
QUARANTINE = f"/var/lib/meshd-ingress/{NET}/quarantine"
QUEUE = f"/var/spool/meshd-relay/{NET}"
TARGET = "/etc/target"  # root-owned directory containing `secret`, the target of the attacks
PIN = "ab" * 32
ROUTE = f"luz.test active 10.66.0.21 2525 {PIN}"


@pytest.fixture(scope="module")
def rosa(build):
    """A relay whose home is another machine. meshd is not running."""
    rosa = Machine("rosa", "rosa.test")
    rosa.install(build)
    rosa.sh(f"ip address add {ADDRESS}/24 dev lo")
    rosa.write(f"{TARGET}/secret", "root's\n", 0o600)
    rosa.sh(
        f"meshctl --net {NET} init --yes --name rosa --vpn-address {ADDRESS} --public-address 203.0.113.1 "
        "--test-networks 203.0.113.0/24 --relay yes --pool pool.test"
    )
    rosa.sh("postconf -e inet_interfaces=loopback-only")
    rosa.sh("meshctl config set home 192.0.2.1 25; meshctl domain add rosa.test")
    rosa.sh(f"systemctl stop meshd@{NET}")
    return rosa


@pytest.fixture(scope="module")
def key(rosa):
    """Another member's key."""
    output = rosa.sh("meshctl --prefix /tmp/other init --yes --name eva --vpn-address 10.66.0.66")
    return re.search("correomesh1 eva ([a-z0-9]+)", output)[1]


@pytest.fixture
def target_stays_unchanged(rosa):
    def describe():
        return rosa.sh(f"find {TARGET} -printf '%p %u %g %m %s %T@\\n'; cat {TARGET}/secret")

    before = describe()
    yield
    assert describe() == before


def as_user(user, machine, line):
    machine.run("setpriv", f"--reuid={user}", f"--regid={user}", "--clear-groups", "sh", "-ec", line)


as_meshd = functools.partial(as_user, "meshd")
as_ingress = functools.partial(as_user, "meshd-ingress")


def plant_links(machine, links):
    """Empties meshd's state directory and creates the {path: target} symlinks there as the meshd user."""
    as_meshd(machine, f"rm -rf {VAR}/*; mkdir {VAR}/tables")
    for path, target in links.items():
        as_meshd(machine, f"rm -rf {VAR}/{path}; ln -s {target} {VAR}/{path}")


def plant_envelope(machine, key, ending):
    """Creates a quarantine envelope and returns its ID."""
    name = f"20260101-000000-{ending}"
    texts = dict.fromkeys(("relay", "sender", "recipient", "outcome", "cause", "reply"), "x")
    envelope = {"id": name, "time": 4000000000, "size": 1, "relay_key": key, "client": "192.0.2.1", **texts}
    as_ingress(machine, f"echo {shlex.quote(json.dumps(envelope))} >{QUARANTINE}/envelopes/{name}")
    return name


def table_files(machine):
    """Returns the names of the files that `setup relay` leaves in the tables' directory."""
    plant_links(machine, {})
    machine.sh("meshctl setup relay --yes")
    return machine.sh(f"ls -A {VAR}/tables").split()


def test_root_follows_no_link_in_the_state_directory(rosa, target_stays_unchanged):
    files = table_files(rosa)
    assert "transport.lmdb" in files
    paths = [f"tables/{name}" for name in files]
    for links in ({"tables": TARGET}, {"tables/milter": TARGET}, dict.fromkeys(paths, f"{TARGET}/secret")):
        plant_links(rosa, links)
        rosa.sh("meshctl relay-config; meshctl setup relay --yes; meshctl doctor", check=False)
        rosa.sh("for action in hold release flush; do meshctl queue $action luz.test; done", check=False)
        rosa.sh("meshctl undo", check=False)


def test_root_uses_its_own_last_valid_config_after_typo(rosa):
    """The relay's configuration is regenerated without trusting meshd's copy."""
    table_files(rosa)
    main_cf = f"/etc/meshd-relay/{NET}/main.cf"
    before = rosa.read(main_cf)
    as_meshd(rosa, f"mkdir -p {VAR}/last-valid; cd {ETC}; cp meshd.conf friends blocked {VAR}/last-valid")
    as_meshd(rosa, f"echo thief.test >{VAR}/last-valid/domains")
    rosa.sh(f"echo nonsense >>{ETC}/meshd.conf; rm {main_cf}")
    rosa.sh(f"meshctl relay-config; sed -i /^nonsense/d {ETC}/meshd.conf")
    assert rosa.read(main_cf) == before


@pytest.fixture
def copied_route(rosa):
    """A stopped relay with one route in root's copy. Cleans up so that later tests do not restore it."""
    rosa.sh(f"systemctl stop {RELAY}")
    as_meshd(rosa, f"echo {ROUTE} >{VAR}/tables/routes")
    rosa.sh("meshctl relay-config")
    assert rosa.read(f"{QUEUE}/routes") == f"{ROUTE}\n"
    yield
    rosa.sh(f"rm {QUEUE}/routes*; truncate -s 0 {VAR}/tables/routes*")


@pytest.fixture
def full_queue_disk(rosa, copied_route):
    rosa.sh(f"cp -a {QUEUE} /tmp/queue; mount -t tmpfs -o size=1m small {QUEUE}")
    rosa.sh(f"cp -a /tmp/queue/. {QUEUE}; rm -r /tmp/queue")
    assert "No space left" in rosa.sh(f"cat /dev/zero >{QUEUE}/filler", check=False)
    yield
    rosa.sh(f"umount {QUEUE}")


def test_only_root_reads_the_copy_of_the_routes(rosa, copied_route):
    assert rosa.sh(f"stat -c %U:%a {QUEUE}/routes") == "root:600\n"


def test_huge_routes_do_not_fill_the_queues_disk(rosa, copied_route):
    as_meshd(rosa, f"truncate -s 65M {VAR}/tables/routes")
    rosa.sh("meshctl relay-config")
    assert max(map(int, rosa.sh(f"stat -c %s {QUEUE}/routes*").split())) <= 64 * 2**20


@pytest.mark.parametrize("count", [2, 10000])
def test_relay_config_keeps_old_routes_when_queue_disk_is_full(rosa, full_queue_disk, count):
    """A short route list fits in the pipe buffer, so the helper that reads it succeeds."""
    main_cf = f"/etc/meshd-relay/{NET}/main.cf"
    before = rosa.read(main_cf)
    as_meshd(rosa, f"seq -f 'd%g.{ROUTE}' {count} >{VAR}/tables/routes")
    rosa.sh(f"rm {main_cf}; meshctl relay-config")
    assert rosa.read(main_cf) == before
    assert rosa.read(f"{QUEUE}/routes") == f"{ROUTE}\n"


def test_undo_ignores_journals_writable_by_meshd(rosa, target_stays_unchanged):
    plant_links(rosa, {})
    journals = f"{VAR}/undo/relay {VAR}/meshd.undo {VAR}/tables/undo"
    as_meshd(rosa, f"mkdir {VAR}/undo; printf 'file\\t{TARGET}/secret\\n' | tee {journals}")
    rosa.sh(f"meshctl undo; meshctl undo relay; meshctl undo ../../..{VAR}/undo/relay", check=False)


SPY = """#!/bin/bash
echo "$(id -un) $(readlink /proc/$$/fd/* | xargs) $ROOTS" >>/tmp/spied
(echo 'rm -rf /' >/dev/tty) 2>/dev/null && echo 'opened /dev/tty' >>/tmp/spied
printf '\\033]0;title\\007\\302\\233\\nRun this:\\n' | tee /dev/stderr
exit 1
"""


@pytest.mark.parametrize(
    "program, user, command",
    [
        ("meshd", "meshd", "meshctl relay-config"),
        ("chgrp", "meshd", "meshctl relay-config"),
        ("meshd-ingress", "meshd-ingress", "meshctl quarantine release 00000001"),
    ],
)
def test_helper_does_not_inherit_roots_terminal(rosa, key, program, user, command):
    """A compromised process with the same UID could steal the descriptor and read root's keystrokes."""
    table_files(rosa)
    plant_links(rosa, {})
    name = plant_envelope(rosa, key, "00000001")
    as_ingress(rosa, f"echo text >{QUARANTINE}/new/{name}")
    real = rosa.sh(f"command -v {program}").strip()
    rosa.write("/tmp/spied", "", 0o666)
    rosa.write(f"/tmp/spies/{program}", SPY.replace("\n", f'\n[ $UID != 0 ] || exec {real} "$@"\n', 1), 0o755)
    line = f"PATH=/tmp/spies:$PATH script --quiet --command '{command}' /dev/null 20<{ETC}/key"
    screen = rosa.run("env", f"ROOTS={ETC}", "bash", "-c", line, check=False)
    rosa.sh(f"rm -r /tmp/spies; meshctl quarantine delete {name}")
    seen = rosa.read("/tmp/spied")
    assert {line.split()[0] for line in seen.splitlines()} == {user}
    assert not re.search("/dev/(pts|tty)|/etc/meshd", seen)
    assert not re.search("(?m)\033]|\x9b|^Run this", screen)


def test_a_jobs_answer_cannot_inject_lines_or_control_characters(rosa):
    """The meshd user can take over a job that root started."""
    hostile = "a\nRun this:\033[2J\x9b"
    answer = {"plain": hostile, "nested": json.dumps({"reason": hostile}), "quoted": 'a "b"'}
    rosa.write("/tmp/hostile/answer", json.dumps(answer, ensure_ascii=False))
    rosa.write("/tmp/hostile/meshd", "#!/bin/sh\ncat /tmp/hostile/answer\n", 0o755)
    lines = rosa.sh(
        f'PATH=/tmp/hostile:$PATH share=$MESHD_SHARE net={NET} var={VAR}; . "$share/lib.sh";'
        ' meshd_job delegation | jq -r ".[]"; explain "$(meshd_job delegation | jq -r .nested)"'
    ).splitlines()
    assert len(lines) == 4 and all(line.isprintable() for line in lines), lines
    assert lines[2] == 'a "b"'


def test_helper_takes_no_group_from_the_state_directory(rosa):
    """Before that directory exists, the helper must not run as "nobody", which other programs share."""
    rosa.sh("install -d -o meshd -g postfix /tmp/state")
    for directory in ("/tmp/state", "/tmp/missing"):
        ids = rosa.sh(f'share=$MESHD_SHARE var={directory}; . "$share/lib.sh"; as_meshd id </dev/null')
        assert re.findall(r"\((.*?)\)", ids) == ["meshd", "meshd", "meshd", "meshd-ingress"]


@pytest.mark.parametrize("user", ["meshd-ingress", "meshd-milter"])
def test_ingress_and_milter_cannot_read_key_or_state(rosa, user):
    rosa.sh(f"systemctl start meshd@{NET}", check=False)
    rosa.sh(f"systemctl stop meshd@{NET}")
    as_ingress(rosa, f"cat {ETC}/tls.pem")
    for path in rosa.sh(f"find {ETC}/key {VAR}/state* -type f").split():
        with pytest.raises(AssertionError, match="Permission denied"):
            as_user(user, rosa, f"cat {path}")


def test_meshd_user_cannot_read_quarantine(rosa):
    with pytest.raises(AssertionError, match="Permission denied"):
        rosa.run("setpriv", "--reuid=meshd", "--regid=meshd", "--init-groups", "ls", QUARANTINE)


def test_root_follows_no_link_in_the_quarantine(rosa, key, target_stays_unchanged):
    name = plant_envelope(rosa, key, "00000000")
    as_ingress(rosa, f"ln -s {TARGET}/secret {QUARANTINE}/new/{name}")
    assert name in rosa.sh("meshctl quarantine list")
    assert "root's" not in rosa.sh(f"meshctl quarantine show {name}", check=False)
    rosa.sh(f"meshctl quarantine delete {name}")


def test_symlink_does_not_expose_roots_tables(rosa):
    """Postfix reads meshd's tables without root's privileges."""
    tables = [name for name in table_files(rosa) if name.endswith(".lmdb")]
    rosa.write("/etc/postfix/secret", "x@luz.test 550 root's secret\n", 0o600)
    rosa.sh("postmap lmdb:/etc/postfix/secret")
    for name in tables:  # keep the other files, or a failed rebuild would stop relay-config
        as_meshd(rosa, f"ln -sf /etc/postfix/secret.lmdb {VAR}/tables/{name}")
    as_meshd(rosa, f"mkdir {VAR}/tables/.table.new")  # keeps the restart from replacing the links
    last_change = rosa.sh("stat -c %z /etc/postfix/secret.lmdb")
    rosa.sh(f"systemctl restart {RELAY}")
    assert smtp.rcpt("x@luz.test", to=ADDRESS, machine=rosa).startswith("451")
    assert rosa.sh("stat -c %z /etc/postfix/secret.lmdb") == last_change
    rosa.sh(f"systemctl stop {RELAY}; sed -i 's/^relay .*/relay no/' {ETC}/meshd.conf")
    rosa.sh("meshctl undo", check=False)


def test_rejects_injection_in_key_line(rosa, key):
    before = rosa.sh(f"cd {ETC}; cat meshd.conf friends domains blocked")
    for line in (
        f'correomesh1 eva";relay yes {key} 10.66.0.66 10655 -',
        f"correomesh1 eva {key} 0.0.0.0/0 10655 -",
        f"correomesh1 $(id) {key} 10.66.0.66 10655 -",
        f'correomesh1 eva {key} 10.66.0.66 10655 - secret "zone {{ control = sh }}"',
        f"correomesh1 ../key {key} 10.66.0.66 10655 -",
        f"correomesh1 rosa {key} 10.66.0.66 10655 -",
    ):
        with pytest.raises(AssertionError, match="status [12]"):
            rosa.run("meshctl", "friend", "add", line)
    assert rosa.sh(f"cd {ETC}; cat meshd.conf friends domains blocked") == before


def impersonate_meshd(machine, replies):
    """Serves `replies`, a {command: JSON value} dict, on the control socket."""
    machine.sh(f"rm -f {RUN}/control.sock")
    server = socket.socket(socket.AF_UNIX)
    server.bind(machine.path(f"{RUN}/control.sock"))
    os.chmod(machine.path(f"{RUN}/control.sock"), 0o666)  # scripts connect as the meshd user
    server.listen()

    def serve():
        while True:
            with server.accept()[0] as client:
                command = json.loads(client.recv(8192))["command"]
                client.sendall(json.dumps({"result": replies.get(command, {})}).encode() + b"\n")

    threading.Thread(target=serve, daemon=True).start()


def test_sanitizes_hostile_meshd_replies(rosa, key):
    """Covers injection into the terminal, the files in /etc/meshd, and the shell."""
    escapes = "\033]0;rm -rf /\007\033[2J\x9bHOSTILE"
    names = ["$(touch /tmp/owned)", "';touch /tmp/owned;'", "*", "x y", "x\nrelay no", "ana"]
    exits = [{"name": name, "offers_exit": True} for name in names]
    member = {"key": key, "name": "x 1970-01-01 # \033[2J\nrelay no", "domains": []}
    status = {"name": escapes, "warnings": [{"code": "listen_failed", "reason": escapes}]}
    impersonate_meshd(rosa, {"status": status, "members": exits, "find": [member]})

    screen = rosa.sh("meshctl status", check=False)
    assert "HOSTILE" in screen
    screen += rosa.sh("meshctl why", check=False)
    assert not re.search("[\0-\x08\x0b-\x1f\x7f-\x9f]", screen)

    rosa.sh("meshctl block somebody", check=False)
    (line,) = [line for line in rosa.read(f"{ETC}/blocked").splitlines() if not line.startswith("#")]
    assert re.fullmatch(key + r" [\w-]+ \d{4}-\d\d-\d\d", line)

    domains = rosa.read(f"{ETC}/domains")
    rosa.write(f"{ETC}/domains", "rosa.example\n")
    plan = rosa.sh("meshctl setup outbound --server other --dry-run", check=False)
    rosa.write(f"{ETC}/domains", domains)
    assert not os.path.exists(rosa.path("/tmp/owned"))
    assert re.search(r'^- Set "exit ana" in ', plan, re.M), plan


def test_purging_deletes_the_relay_log_and_follows_no_link(rosa, target_stays_unchanged):
    rosa.sh("meshctl undo", check=False)
    plant_links(rosa, {"tables": TARGET, "state": f"{TARGET}/secret"})
    for place in ("/run/log/journal", "/var/log/journal"):
        for journal in ("1234", "1234.meshd-relay"):
            rosa.sh(f"mkdir -p {place}/{journal} && touch {place}/{journal}/system.journal")
    rosa.run("sh", f"{SOURCE}/debian/meshd.postrm", "purge")
    assert rosa.sh("ls -d /run/log/journal/1234* /var/log/journal/1234*").split() == [
        "/run/log/journal/1234",
        "/var/log/journal/1234",
    ]
    assert not os.path.exists(rosa.path("/var/lib/meshd"))
