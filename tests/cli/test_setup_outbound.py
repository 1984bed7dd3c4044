# SPDX-License-Identifier: GPL-3.0-or-later
"""The `meshctl setup outbound` script, with canned meshd responses and stubbed system tools.

tests/e2e/test_outbound.py applies the printed settings to real servers.
"""

import json
import re
import subprocess
from pathlib import Path

import pytest

SPF = {"purpose": "spf", "state": "ok", "line": 'luz.example. TXT "v=spf1 x"'}
ACCEPTS = {"name": "ana", "state": "untested", "probe": {"is_accepted": True}}
READY = {**ACCEPTS, "report": {"port": "open"}}
BLOCKED = {"name": "eva", "state": "broken", "report": {"port": "blocked"}}
WORKS = {"outbound": {"is_listening": True, "exits": [READY, {**READY, "name": "eva"}]}}
STUBS = {
    "id": "echo 0",
    "chgrp": ":",
    "systemctl": ":",
    "docker": "exit 1",
    "podman": "exit 1",
    "ss": "cat ss",
    "nft": "cat nft",
    "ip": "cat ip",
    "postconf": '[ "$2" != "$failing_parameter" ] && { cat "postconf.$2" || :; }',
    "date": "echo $(($(cat clock) + 1000)) | tee clock.new; mv clock.new clock",  # waits time out immediately
    "exim4": 'echo "domainlist local_domains = $(cat local_domains)"',
    "setpriv": 'while [ "$1" != timeout ]; do shift; done; exec "$@"',
    "hostname": "echo box.luz.example",
    "meshd": "cat answer.mx",
    "meshctl": 'echo "$*" >>requests; [ "$3" = explain ] || cat "answer.$4"',
}


def offer(name, **more):
    return {"name": name, "offers_exit": True, **more}


class Setup:
    def __init__(self, build, directory):
        self.build, self.directory = build, directory
        self.etc = directory / "libre"
        for each in (self.etc, directory / "bin"):
            each.mkdir()
        for program, code in STUBS.items():
            (directory / "bin" / program).write_text(f"#!/bin/sh\n{code}\n")
            (directory / "bin" / program).chmod(0o755)
        self.conf = self.etc / "meshd.conf"
        self.conf.write_text("name luz\n")
        self.write(clock="0", ss="", nft="", ip="[]", **{"answer.dns": {"dns_records": [SPF]}})
        self.write(**{"answer.check": WORKS, "answer.members": [offer("ana"), offer("eva"), {"name": "paz"}]})

    def write(self, **files):
        for name, content in files.items():
            (self.directory / name).write_text(content if isinstance(content, str) else json.dumps(content))

    def run(self, *arguments, script="setup/outbound.sh", **variables):
        """Returns the output followed by the exit status. Uses the test's mail server files."""
        share = Path(self.build.share)
        environment = {
            **dict.fromkeys(("pools", "home_host", "public4", "key"), ""),
            **{"net": "libre", "meshctl": "meshctl", "mta": "other", "domains": "luz.example"},
            **{"share": str(share), "etc": str(self.etc), "home_port": "0", "relay": "no"},
            **{"PATH": f"{self.directory}/bin:/usr/bin:/bin"},
            **variables,
        }
        lines = (share / "setup/smarthost-config.sh").read_text()
        self.write(lines="smtpd_conf=./smtpd.conf exim_config_dir=./exim4 postfix_config_dir=.\n" + lines)
        text = (share / script).read_text().replace('"$share/setup/smarthost-config.sh"', "./lines")
        code = f'. {share}/lib.sh\nas_meshd() {{ "$@"; }}\n{text}'
        done = subprocess.run(
            ["sh", "-c", code, "sh", *arguments],
            **{"env": environment, "cwd": self.directory, "text": True, "stdin": subprocess.DEVNULL},
            **{"stdout": subprocess.PIPE, "stderr": subprocess.STDOUT},
        )
        return f"{done.stdout}status {done.returncode}"

    def password(self):
        return (self.etc / "smarthost-password").read_text().strip()


@pytest.fixture
def setup(build, tmp_path):
    return Setup(build, tmp_path)


def test_dry_run_lists_available_exits_and_changes_nothing(setup):
    output = setup.run("--dry-run")
    assert '"exit ana eva" in ' in output and "smarthost-password" in output and output.endswith("status 10")
    assert list(setup.etc.iterdir()) == [setup.conf] and setup.conf.read_text() == "name luz\n"


def test_keeps_configured_exits_and_adds_new_ones_only_on_request(setup):
    setup.conf.write_text("name luz\nexit paz\n exit eva\n")
    assert "add it with:\n  meshctl setup outbound eva ana" in setup.run()
    assert setup.conf.read_text() == "name luz\nexit eva\n"
    password = setup.password()
    assert setup.run("eva", "ana").endswith("status 0")
    assert setup.conf.read_text() == "name luz\nexit ana\nexit eva\n" and setup.password() == password
    assert (setup.etc / "smarthost-password").stat().st_mode & 0o777 == 0o640
    assert setup.run("--dry-run") == "No changes are needed.\nstatus 0"


@pytest.mark.parametrize(
    "arguments, variables, message",
    [
        (["ana", "paz"], {}, "On paz, run:\n  meshctl setup exit"),
        (["--server", "sendmail"], {}, "must be one of: Postfix"),
        (["--server", "maddy"], {}, "maddy cannot send"),
        ([], {"domains": "", "relay": "no"}, "Add your domain first"),
        ([], {"domains": "", "relay": "yes"}, "Run this command at home"),
        ([], {"home_host": "192.0.2.9"}, "Your mail server is at 192.0.2.9"),
    ],
)
def test_checks_prerequisites_before_any_change(setup, arguments, variables, message):
    output = setup.run(*arguments, **variables)
    assert message in output and output.endswith("status 1") and len(list(setup.etc.iterdir())) == 1


@pytest.mark.parametrize(
    "spf, message",
    [
        ({"state": "missing"}, f"add this record:\n  {SPF['line']}\n"),
        ({"state": "change"}, f"with this one:\n  {SPF['line']}\n"),
        ({"state": "untested", "advice": "Could not check."}, "Could not check."),
    ],
)
def test_does_not_configure_exit_until_spf_lists_it(setup, spf, message):
    setup.write(**{"answer.dns": {"dns_records": [SPF, {**SPF, **spf}]}})
    output = setup.run("eva")
    assert message in output and output.endswith("run:\n  meshctl setup outbound eva\nstatus 1")
    assert setup.conf.read_text() == "name luz\n"
    assert "--json dns eva\n" in (setup.directory / "requests").read_text()


def test_names_the_limits_and_warns_before_lowering_them(setup):
    limits = {"ana": 2000, "eva": 200}
    members = [offer(name, exit_limit=limit, exit_forward_limit=limit // 2) for name, limit in limits.items()]
    setup.write(**{"answer.members": members})
    output = " ".join(setup.run("ana").split())
    assert "at ana: 2000. Forwards, bounces and auto-replies may use only 1000" in output
    assert "lowers" not in output + setup.run("--dry-run", "ana", "eva")
    assert "lowers your daily limit from 2000 to 200" in setup.run("--dry-run", "eva")
    output = " ".join(setup.run("eva").split())
    assert output.count("from 2000 to 200") == 1
    assert "ana is no longer your exit. Keep it running and in your SPF records" in output


def cache_old_spf(setup):
    record = {**SPF, "note": "spf_cached", "wait_s": 3600, "advice": "Wait 1 hour."}
    setup.write(**{"answer.dns": {"dns_records": [record]}})


@pytest.mark.parametrize("wanted", [["ana", "eva"], ["eva"], ["--force", "eva"]])
def test_new_exit_waits_for_cached_spf_while_another_works(setup, wanted):
    setup.run("ana")
    cache_old_spf(setup)
    output = setup.run(*wanted)
    assert "Wait 1 hour" in output and "To take that risk" not in output and output.endswith("status 1")
    assert setup.conf.read_text() == "name luz\nexit ana\n"
    setup.write(**{"answer.dns": {"dns_records": [SPF]}})
    rerun = re.search(r"After the wait, run:\n  meshctl setup outbound (.*)", output)[1]
    assert setup.run(*rerun.split()).endswith("status 0") and "exit eva" in setup.conf.read_text()


def test_cached_spf_delays_neither_the_first_setup_nor_dropping_an_exit(setup):
    cache_old_spf(setup)
    for exits in (["ana", "eva"], [], ["ana"]):
        output = setup.run(*exits)
        assert "Wait 1 hour" in output and output.endswith("status 0")


@pytest.mark.parametrize("old_exit", ["exit ana\n", ""], ids=["dead", "removed"])
def test_only_force_skips_the_wait_if_no_exit_works(setup, old_exit):
    setup.run("ana")
    setup.conf.write_text(f"name luz\n{old_exit}")
    cache_old_spf(setup)
    dead = {"name": "ana", "state": "broken", "probe": {}}
    set_exits(setup, *[dead][: len(old_exit)])
    output = setup.run("eva")
    assert "waits safely" in output and "may bounce" in output and output.endswith("status 1")
    assert "  meshctl setup outbound eva --force\n" in output and "eva" not in setup.conf.read_text()
    assert "may bounce" in setup.run("--dry-run", "--force", "eva")
    # meshd reports eva once it is configured.
    setup.write(works={"outbound": {"is_listening": True, "exits": [{**READY, "name": "eva"}]}})
    stub = f"#!/bin/sh\n! grep -q eva libre/meshd.conf || cp works answer.check\n{STUBS['meshctl']}\n"
    (setup.directory / "bin/meshctl").write_text(stub)
    assert setup.run("--force", "eva").endswith("status 0")
    assert setup.conf.read_text() == "name luz\nexit eva\n"


@pytest.mark.parametrize("relay, seats", [("no", 8), ("yes", 7)])
def test_refuses_more_exits_than_seats_and_names_displaced_relays(setup, relay, seats):
    names = [f"r{number}" for number in range(seats + 1)]
    setup.write(**{"answer.members": [offer(name, distance=1, offers_relay=True) for name in names]})
    for wanted in (names, []):
        output = setup.run(*wanted, relay=relay)
        assert f"at most {seats} exits" in output and output.endswith("status 1")
    assert setup.conf.read_text() == "name luz\n"
    setup.write(**{"answer.dns": {"dns_records": [SPF], "displaced_relays": ["r0"]}})
    plan = setup.run("--dry-run", *names[1:], relay=relay)
    assert "r0 will no longer be one of your relays" in plan and plan.endswith("status 10")


def test_failed_spf_lookup_stops_setup(setup):
    (setup.directory / "answer.dns").unlink()
    assert "not responding" in setup.run() and setup.conf.read_text() == "name luz\n"


def test_warns_about_dynamic_address_without_pool(setup):
    assert "dynamic address" not in setup.run("--dry-run")
    setup.write(**{"answer.members": [offer("ana", has_dynamic_address=True)]})
    assert "dynamic address" in setup.run("--dry-run")
    assert "dynamic address" not in setup.run("--dry-run", pools="pool.example")


@pytest.mark.parametrize(
    "fault",
    [
        {"is_listening": False},
        {"exits": [{**READY, "probe": {}}]},
        {"exits": [{**READY, "state": "broken"}]},
        {"exits": [BLOCKED]},
    ],
)
def test_prints_no_server_settings_until_an_exit_works(setup, fault):
    setup.write(**{"answer.check": {"outbound": {**WORKS["outbound"], **fault}}})
    output = setup.run()
    assert "don't reconfigure your mail server" in output and "AUTH" not in output
    assert list(setup.etc.iterdir()) == [setup.conf] and setup.conf.read_text() == "name luz\n"


def set_exits(setup, *exits):
    setup.write(**{"answer.check": {"outbound": {"is_listening": True, "exits": exits}}})


@pytest.mark.parametrize(
    "before, wanted, status", [("eva", "eva", 1), ("ana", "eva", 1), ("ana", "ana eva", 0)]
)
def test_blocked_port_undoes_only_what_this_run_added(setup, before, wanted, status):
    setup.run(before)
    password = setup.password()
    set_exits(setup, READY, BLOCKED)
    output = setup.run(*wanted.split())
    assert "eva cannot reach port 25" in output and output.endswith(f"status {status}")
    assert setup.conf.read_text() == f"name luz\nexit {before}\n" and setup.password() == password


def test_untested_exit_is_not_called_ready(setup):
    set_exits(setup, ACCEPTS)
    output = setup.run("ana")
    assert "Not tested: whether ana" in output and "ready" not in output.lower()


@pytest.mark.parametrize(
    "server, line",
    [
        ("postfix", "echo '127.0.0.25 mesh:{}' >"),
        ("opensmtpd", "echo 'mesh mesh:{}' >"),
        ("mox", "IPs:\n  \t\t\t- 127.0.0.1\n  \t\tSMTP:"),  # the listener without TLS
        ("mox", "\n  \t\t\t\tPassword: {}\n"),
        (
            "docker-mailserver",
            "DEFAULT_RELAY_HOST=[169.254.25.25]:925\n  RELAY_USER=mesh\n  RELAY_PASSWORD={}\n",
        ),
        ("mailu", "RELAYHOST=[169.254.25.25]:925\n  RELAYUSER=mesh\n  RELAYPASSWORD={}\n"),
        ("mailcow", "echo '[169.254.25.25]:925 mesh:{}' >"),
        ("container", "address 169.254.25.25, port 925"),
        ("exim", "address 127.0.0.25, port 925"),  # without Debian's configuration
    ],
)
def test_prints_settings_for_each_server(setup, server, line):
    output = setup.run("--server", server)
    assert line.format(setup.password()) in output and output.endswith("status 0")


@pytest.mark.parametrize("server, count", [("postfix", 2), ("opensmtpd", 1)])
def test_printed_commands_keep_passwords_from_other_users(setup, server, count):
    commands = re.findall(r"^  (.*>\./.*)", setup.run("--server", server), re.M)
    subprocess.run(
        ["sh", "-ec", "\n".join(["umask 022; PATH=bin:$PATH", *commands])], cwd=setup.directory, check=True
    )
    assert [path.stat().st_mode & 0o077 for path in setup.directory.glob("*smarthost*")] == count * [0]


def test_password_cannot_inject_into_printed_commands(setup):
    setup.run()
    (setup.etc / "smarthost-password").write_text("';reboot;'\n")
    output = setup.run("--server", "postfix")
    assert "reboot" not in output and "unsupported characters" in output


def test_detects_server_except_in_container_image(setup):
    setup.write(ss='LISTEN 0 9 *:25 *:* users:(("smtpd",pid=7,fd=3))\n')
    assert "restart opensmtpd" in setup.run()
    assert "--server NAME" in setup.run(MESHD_IN_IMAGE="yes")
    output = setup.run("--server", "exim", MESHD_IN_IMAGE="yes")
    assert "/^  multi_domain/G' exim4.conf.template" in output


def test_keeps_postfix_password_maps_and_removes_conflicting_settings(setup):
    assert "postconf -X" not in setup.run("--server", "postfix")
    setup.write(
        **{"postconf.smtp_sasl_password_maps": "texthash:./smarthost, hash:/etc/old\n"},
        **{"postconf.smtp_tls_wrappermode": "yes\n", "postconf.default_transport": "error\n"},
    )
    output = setup.run("--server", "postfix")
    assert "maps = texthash:./smarthost, hash:/etc/old'" in output
    assert "-X smtp_tls_wrappermode default_transport\n" in output


@pytest.mark.parametrize(
    "parameter",
    [
        "smtp_sasl_password_maps",
        "smtp_tls_security_level",
        "smtp_tls_wrappermode",
        "default_transport",
        "transport_maps",
    ],
)
def test_prints_no_postfix_commands_if_postconf_fails(setup, parameter):
    output = setup.run("--server", "postfix", failing_parameter=parameter)
    assert f"  postconf {parameter}\n" in output and output.endswith("status 1")
    assert "postconf -e" not in output and setup.password() not in output


@pytest.mark.parametrize(
    "before, after", [("", "may"), ("encrypt", "encrypt"), ("dane", "dane"), ("secure", "may")]
)
def test_postfix_keeps_a_tls_level_that_works(setup, before, after):
    setup.write(
        **{"postconf.smtp_tls_security_level": before, "postconf.smtp_sasl_mechanism_filter": "login"}
    )
    output = setup.run("--server", "postfix")
    assert f"'smtp_tls_security_level = {after}'" in output and "-X smtp_sasl_mechanism_filter" in output


@pytest.mark.parametrize("parameter", ["smtp_tls_policy_maps", "smtp_tls_per_site"])
def test_names_the_tls_policies_of_postfix_before_prompt(setup, parameter):
    assert "Postfix has TLS policies" not in setup.run("--dry-run", "--server", "postfix")
    setup.write(**{f"postconf.{parameter}": "hash:/etc/postfix/tls_policy"})
    assert f"  {parameter} = hash:/etc/postfix/tls_policy\n" in setup.run("--dry-run", "--server", "postfix")


def test_warns_once_about_lost_tls_features_before_prompt(setup):
    plan = setup.run("--dry-run", "--server", "mox")
    rest = setup.run("--server", "mox", MESHD_PLAN=plan)
    for loss in ("MTA-STS", "TLS policies", "DANE", "REQUIRETLS"):
        assert loss in plan and loss not in rest


@pytest.mark.parametrize(
    "greeting, states, needs_dkim",
    [
        ("name", ["ok"], False),
        ("name", ["ok", "missing"], True),
        ("name", [], True),
        ("literal", ["ok"], True),
    ],
)
def test_bounces_need_dkim_until_the_exit_greets_with_our_name(setup, greeting, states, needs_dkim):
    exits = [{"name": "ana", "report": {"bounce_helo": greeting}}]
    records = [{"purpose": "exit_name", "member": {"name": "ana"}, "state": each} for each in states]
    setup.write(**{"answer.status": {"outbound": {"exits": exits}, "dns_records": records}})
    assert ("need DKIM" in setup.run("ana")) == needs_dkim


@pytest.mark.parametrize("server", ["postfix", "yunohost", "exim"])
def test_names_domains_that_were_not_added_before_the_settings(setup, server):
    def run(*names):
        setup.write(domains="".join(f"{name}\r\n" for name in ("# old.example", *names[1:])))
        items = ["localhost", "box.luz.example", "nas.lan", *names[:1], f"{setup.directory}/domains"]
        setup.write(**{"postconf.mydestination": ", ".join(items)}, local_domains=":".join(["@", *items]))
        return setup.run("--server", server)

    assert "domain add" not in run("luz.example")
    output = run("Club.example", "luz.example", "shop.example")
    advice, _, settings = output.partition("repeat this setup:")
    assert "not added: club.example shop.example\n" in advice and "fails DMARC" in advice
    assert advice.index("  meshctl domain add club.example shop.example\n") < advice.index("  meshctl dns\n")
    assert setup.password() in settings and "domain add" not in (setup.directory / "requests").read_text()
    setup.write(**{"answer.mx": {"answers": [{"records": [{"host": "box.luz.example"}]}]}})
    assert "not added: box.luz.example\n" in run("luz.example")


@pytest.mark.parametrize("server", ["mailcow", "postfix"])
def test_says_so_if_it_cannot_list_the_domains(setup, server):
    setup.write(**{"postconf.mydestination": "proxy:mysql:/etc/postfix/domains.cf"})
    output = setup.run("--server", server)
    assert "cannot list all of your server's domains" in output
    assert "  meshctl domain add DOMAIN...\n" in output


def test_containers_get_a_rule_if_the_firewall_needs_one(setup):
    assert "firewall" not in setup.run("--server", "mailu")
    hook = "type filter hook input priority 0; policy drop;"
    chain = "table ip filter {{\n\tchain INPUT {{\n\t\t" + hook + "\n{}\t}}\n}}\n"
    setup.write(nft=chain.format(""))
    assert "dport 925 accept" in setup.run("--server", "mailu")
    assert "firewall" not in setup.run("--server", "mox")
    setup.write(nft=chain.format("\t\tjump ufw-user-input\n"))
    assert "  ufw allow from 172.16.0.0/12 to 169.254.25.25 port 925 proto tcp\n" in setup.run(
        "--server", "mailu"
    )
    setup.write(
        ip=[{"dst": "172.22.1.0/24", "dev": "br-mailcow"}, {"dst": "192.168.1.0/24", "dev": "br-lan"}]
    )
    assert re.findall(r"allow from (\S+)", setup.run("--server", "mailcow")) == ["172.22.1.0/24"]


def test_undo_warns_and_closes_the_port(setup):
    setup.run()
    assert "This closes port 925" in setup.run("outbound", script="undo.sh")
    assert list(setup.etc.iterdir()) == [setup.conf] and setup.conf.read_text() == "name luz\n"
    assert "nothing to undo" in setup.run("outbound", script="undo.sh") and "nothing" in setup.run(
        script="undo.sh"
    )


@pytest.mark.parametrize("is_restored", [False, True])
def test_undo_of_all_parts_closes_the_port_too(setup, is_restored):
    setup.run()
    if is_restored:  # a backup has no journal
        (setup.directory / "undo/smarthost").unlink()
    assert "This closes port 925" in setup.run(script="undo.sh")
    assert list(setup.etc.iterdir()) == [setup.conf] and setup.conf.read_text() == "name luz\n"


def test_stalwart_gets_an_address_outside_loopback_and_a_warning(setup):
    output = setup.run("--server", "stalwart")
    assert "address 169.254.25.25, port 925" in output and "35 unknown recipients" in output
    assert "Before version 0.16, Stalwart needs a DNS name" in output and "rate limits" in output


@pytest.mark.parametrize(
    "chosen, other, warns",
    [
        (["vps"], {"is_dedicated": False}, False),
        (["vps", "ana"], {"is_dedicated": True}, False),
        (["vps", "ana"], {"is_dedicated": False}, True),
        (["ana"], {"is_dedicated": True, "has_dynamic_address": True}, True),
    ],
)
def test_warns_of_unsigned_bounces_only_at_a_friends_exit(setup, chosen, other, warns):
    setup.write(**{"answer.members": [offer("vps", is_dedicated=True), offer("ana", **other)]})
    output = setup.run(*chosen)
    assert "differs from sending directly" in output and ("At a friend's exit" in output) == warns
