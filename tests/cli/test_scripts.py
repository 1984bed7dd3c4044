# SPDX-License-Identifier: GPL-3.0-or-later
"""How meshctl hands its settings to the shell scripts. The scripts themselves are stubs."""

import subprocess
import time

import pytest

from tests.cli.server import NET
from tests.cli.test_i18n import run_lib
from tests.support.terminal import Terminal

QUEUE = f"var/spool/meshd-relay/{NET}"


def run_script(text):
    return subprocess.run(["sh", "-s", "--", "--dry-run"], input=text, capture_output=True, text=True).stdout


def fake_root(server):
    """Makes scripts believe that they run as root. Call this after stub_script()."""
    library = (server.share / "lib.sh").read_text(encoding="utf-8")
    (server.share / "lib.sh").unlink()
    server.stub_script("lib.sh", "id() { echo 0; }\n" + library)


def test_setup_prints_a_script_with_the_settings(server):
    server.append("meshd.conf", "pool mx.libre.example\n")
    server.stub_script("setup/publisher.sh", 'cat\necho "$net|$name|$vpn_address|$pools|$etc"\n')
    assert (
        run_script(server.ok("setup", "publisher", "--print"))
        == f"libre|luz|10.66.0.21|mx.libre.example|{server.etc}\n"
    )


def test_printed_script_shows_the_shared_functions(server):
    server.stub_script("setup/publisher.sh", "")
    script = server.ok("setup", "publisher", "--print")
    files = list((server.share / "lib.d").iterdir())
    assert files and [file.name for file in files if file.read_text(encoding="utf-8") not in script] == []
    assert '"$share/lib.d/' not in script


def test_truncated_script_does_nothing(server):
    server.stub_script("setup/publisher.sh", "echo first\necho second\n")
    script = server.ok("setup", "publisher", "--print")
    assert run_script(script[: script.index("echo second")]) == ""


def test_adds_sbin_to_cron_path(server, monkeypatch):
    monkeypatch.setenv("PATH", "/usr/bin:/bin")
    server.stub_script("setup/outbound.sh", 'echo "$PATH"\n')
    fake_root(server)
    assert server.ok("setup", "outbound", "--yes") == "/usr/bin:/bin:/usr/local/sbin:/usr/sbin:/sbin\n"


def test_setup_outbound_passes_server_and_exits(server):
    server.stub_script("setup/outbound.sh", 'echo "$*"\n')
    fake_root(server)
    assert (
        server.ok("setup", "outbound", "ana", "rosa", "--server", "mox", "--yes") == "--server mox ana rosa\n"
    )
    assert "--server" in server.fails("setup", "relay", "--server", "mox", status=2)
    assert "setup/relay.sh" in server.fails("setup", "relay")


def test_doctor_and_undo_get_the_settings_and_their_argument(server):
    server.stub_script("doctor.sh", """printf '[{"code": "ntp_off", "steps": "%s"}]' "$net $1 $(cat)" """)
    server.stub_script("undo.sh", 'echo "$net $1"\nexit 1\n')
    assert "libre all null" in server.fails("doctor", status=3)
    assert server.fails("undo", "publisher") == "libre publisher\n"


def test_queue_runs_the_relays_driver(server):
    log = server.prefix / "log"
    server.stub_script("relay/driver", f'#!/bin/sh\necho "$@" >{log}\ncat >>{log}\necho {{}}\n')
    server.ok("queue", "hold", "Rosa.Example")
    var = server.prefix / "var/lib/meshd/libre"
    assert (
        log.read_text() == f"hold {var} {server.etc}\n" + '{"domains":["rosa.example"],"listed_address":""}\n'
    )


@pytest.fixture
def marker(server):
    """The file that a stub of `setup publisher` plans to create."""
    path = server.prefix / "marker"
    change = f'[ -e {path} ] || ! plan_change "apt-get install x" || touch {path}\n'
    server.stub_script("setup/publisher.sh", change + "meshctl() { :; }\nfinish\n")
    return path


@pytest.mark.parametrize("options, answer", [([], ""), ([], "\n"), ([], "stop\n"), (["--dry-run"], "y\n")])
def test_setup_shows_plan_and_requires_confirmation(server, marker, options, answer):
    assert "apt-get install x" in server.fails("setup", "publisher", *options, stdin=answer)
    assert not marker.exists()


@pytest.mark.parametrize("options, answer", [([], "y\n"), (["--yes"], ""), (["-y"], "")])
def test_setup_applies_confirmed_changes(server, marker, options, answer):
    fake_root(server)
    assert server.ok("setup", "publisher", *options, stdin=answer).count("apt-get install x") == 1
    assert marker.exists()
    assert server.ok("setup", "publisher") == "No changes are needed.\n"


def test_skipping_the_alert_address_does_not_confirm_the_plan(server):
    marker = server.prefix / "marker"
    server.stub_script("setup/outbound.sh", f'! plan_change "Use an exit." || touch {marker}\nfinish\n')
    fake_root(server)
    command = [server.meshctl, "--prefix", server.prefix, "setup", "outbound"]
    with Terminal(command, MESHD_SHARE=server.share) as terminal:
        terminal.read_until("for alerts:")
        terminal.type("\n")
        terminal.read_until("[y/N]")
        terminal.type("\n")
        assert terminal.wait() != 0 and not marker.exists()


def test_replaces_file_atomically_preserving_mode_and_symlink(blank):
    file, link = blank.prefix / "file", blank.prefix / "link"
    file.write_text("one\ntwo")
    file.chmod(0o640)
    link.symlink_to(file)
    code = f"journal() {{ :; }}; add_line {link} three; replace_line {link} one 1"
    with open(file, encoding="utf-8") as reader:
        run_lib(blank, code, "C")
        assert reader.read() == "one\ntwo"
    assert (link.is_symlink(), file.read_text(), file.stat().st_mode & 0o777) == (
        True,
        "1\ntwo\nthree\n",
        0o640,
    )
    with pytest.raises(subprocess.CalledProcessError):
        run_lib(blank, f"ulimit -f 0; trap '' XFSZ; write_lines {file} lost", "C")
    assert file.read_text() == "1\ntwo\nthree\n" and len(list(blank.prefix.iterdir())) == 2


def test_relay_is_configured_from_the_last_valid_files(server):
    server.stub_script("instance/configure.sh", 'echo "$name"\n')
    assert server.ok("relay-config") == "luz\n"
    server.append("meshd.conf", "nonsense 1\n")
    assert server.ok("relay-config") == "luz\n"
    (server.etc / "last-valid/meshd.conf").unlink()
    assert "nonsense" in server.run("relay-config")[1]


def test_timer_configures_the_relay_only_after_a_change_or_a_failure(server):
    def runs():
        return server.run("relay-config", "--if-changed")[1] == "ran\n"

    def settles():  # the start of a new period can cause one extra run
        return not runs() or not runs()

    stamp = server.prefix / f"run/meshd-relay-config.{NET}"
    key, chain = server.prefix / "key.pem", server.prefix / "chain.pem"
    stamp.parent.mkdir(exist_ok=True)
    server.append("meshd.conf", f"certificate {key} {chain}\n")
    server.stub_script("instance/configure.sh", "echo ran; exit 1\n")
    assert server.run("relay-config", "--if-changed")[0] != 0 and not stamp.exists()
    server.stub_script("instance/configure.sh", "echo ran\n")
    assert runs() and settles() and server.ok("relay-config") == "ran\n"
    for name in (
        key,
        chain,
        server.etc / "meshd.conf",
        "etc/postfix/main.cf",
        "usr/sbin/postconf",
        f"etc/meshd-relay/{NET}/main.cf",
        f"run/meshd/{NET}/public-address",
        f"var/lib/meshd/{NET}/helo-name",
        f"var/lib/meshd/{NET}/tables/routes",
        f"var/lib/meshd/{NET}/tables/milter/routes",
        f"{QUEUE}/identity",
        f"{QUEUE}/pid/master.pid",
    ):
        path = server.prefix / name
        path.parent.mkdir(parents=True, exist_ok=True)
        for _ in ("created", "changed in place"):
            with path.open("a") as file:
                file.write("\n")
            assert runs(), name
        assert settles(), name
    (server.prefix / "var/lib/meshd-relay" / NET).mkdir(parents=True)
    assert runs()
    server.run("check")
    assert not stamp.exists()
    for mark in ("port-taken", "port-27-taken", "port-2587-taken"):
        (server.prefix / QUEUE / mark).touch()
        assert not settles()
        (server.prefix / QUEUE / mark).unlink()


@pytest.mark.parametrize(
    "name", [f"{QUEUE}/deferred/A/A1", f"{QUEUE}/hold/A1", f"run/meshd-relay-config.{NET}.failed"]
)
def test_timer_changes_its_period_while_mail_is_queued_or_a_step_has_failed(server, name):
    """The stamp is a sum that includes the number of the current period."""

    def stamp():
        server.ok("relay-config", "--if-changed")
        return int((server.prefix / f"run/meshd-relay-config.{NET}").read_text())

    def extra_periods():
        return int(time.time()) // (15 * 60) - int(time.time()) // (6 * 3600)

    cause = server.prefix / name
    cause.parent.mkdir(parents=True, exist_ok=True)
    (server.prefix / "run").mkdir(exist_ok=True)
    server.stub_script("instance/configure.sh", "")
    idle = stamp()
    cause.touch()
    assert abs(stamp() - idle - extra_periods()) <= 1


def test_timer_repeats_a_failed_run_even_if_it_has_undone_the_change(server):
    marker = server.prefix / f"run/meshd-relay-config.{NET}.failed"
    marker.parent.mkdir(exist_ok=True)
    server.stub_script("instance/configure.sh", "")
    server.ok("relay-config", "--if-changed")
    marker.touch()
    server.stub_script("instance/configure.sh", f"echo ran; rm -f {marker}; exit 1\n")
    assert [server.run("relay-config", "--if-changed")[1] for _ in range(2)] == ["ran\n", "ran\n"]


@pytest.mark.parametrize("listing", ["exit 1", "echo 'ip daddr 9.9.9.99 tcp snat'"], ids=["flushed", "stale"])
def test_timer_notices_wrong_hairpin_rules_behind_nat(server, listing):
    def runs():
        return server.run("relay-config", "--if-changed", PATH=f"{nft.parent}:/usr/bin:/bin")[1] == "ran\n"

    nft = server.prefix / "bin/nft"
    for directory in nft.parent, server.prefix / "run":
        directory.mkdir(exist_ok=True)
    nft.write_text("#!/bin/sh\necho 'ip daddr 9.9.9.9 tcp snat'\n")
    nft.chmod(0o755)
    server.ok("config", "set", "public_address", "9.9.9.9")
    server.stub_script("instance/configure.sh", "echo ran\n")
    assert runs() and not (runs() and runs())
    nft.write_text(f"#!/bin/sh\n{listing}\n")
    assert runs()


@pytest.mark.parametrize(
    "cgroup, name, before, after",
    [
        ("0::/a.slice/relay", "sys/fs/cgroup/a.slice/relay/memory.max", "max", 400 << 20),
        ("0::/a.slice/relay", "sys/fs/cgroup/a.slice/memory.max", 800 << 20, 400 << 20),
        ("0::/", "sys/fs/cgroup/memory.max", "max", 400 << 20),
        ("5:cpu:/\n4:memory:/hidden", "sys/fs/cgroup/memory/memory.limit_in_bytes", 800 << 20, 400 << 20),
        ("0::/", "proc/meminfo", "MemTotal:  800000 kB", "MemTotal:  400000 kB"),
    ],
)
def test_timer_notices_a_new_memory_limit(server, cgroup, name, before, after):
    def runs():
        return server.ok("relay-config", "--if-changed") == "ran\n"

    for path, text in (f"{QUEUE}/pid/master.pid", "   77"), ("proc/77/cgroup", cgroup), (name, before):
        (server.prefix / path).parent.mkdir(parents=True, exist_ok=True)
        (server.prefix / path).write_text(f"{text}\n")
    (server.prefix / "run").mkdir(exist_ok=True)
    server.stub_script("instance/configure.sh", "echo ran\n")
    assert runs() and not (runs() and runs())
    (server.prefix / name).write_text(f"{after}\n")
    assert runs()


def test_quote_in_a_setting_stays_inside_its_variable(server):
    server.stub_script("setup/publisher.sh", 'echo "$share"\n')
    server.share = server.share.rename(server.prefix / "a'b")
    assert run_script(server.ok("setup", "publisher", "--print")) == f"{server.share}\n"


def test_driver_failure_shows_only_drivers_advice(server):
    server.stub_script("relay/driver", "#!/bin/sh\necho 'Run: meshctl setup relay' >&2; exit 1\n")
    output = server.fails("queue", "hold", "rosa.example")
    assert "meshctl setup relay" in output
    assert "meshctl doctor" not in output


@pytest.mark.parametrize(
    "answer, verdict", [('{"soa_serial": 7}', ""), ('{"soa_serial": 0}', "lacks\n"), ("", "lacks\n")]
)
def test_zone_counts_as_missing_without_soa_serial(blank, answer, verdict):
    code = f"meshd_job() {{ cat >/dev/null; echo '{answer}'; }}; ! lacks_zone a.example || echo lacks"
    assert run_lib(blank, code, "C") == verdict


@pytest.mark.parametrize("status", range(2))
def test_setup_says_if_its_result_was_not_tested(blank, status):
    output = run_lib(blank, f"meshctl() {{ return {status}; }}; net=libre check=no missing=yes; finish", "C")
    assert ("Could not check" in output) == (status != 0)
