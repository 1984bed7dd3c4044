# SPDX-License-Identifier: GPL-3.0-or-later
"""How meshctl gets values from the system and meshd, and passes them to scripts and shell completion."""

import json
import shutil

import pytest

from tests.cli.server import NET
from tests.support import sandbox
from tests.support.terminal import Terminal

POOL = "mx.libre.example"


def variables(server, *names):
    """Returns the values of these script variables, checking that they are the same with --print."""
    for script in ("undo.sh", "setup/publisher.sh"):
        server.stub_script(script, "".join(f'echo "${{{name}?}}"\n' for name in names))
    printed = sandbox.run(
        "sh", "-s", "--", "--dry-run", input=server.ok("setup", "publisher", "--print")
    ).stdout
    assert server.ok("undo") == printed
    return printed.splitlines()


def test_scripts_get_each_setting(server):
    settings = f"pool {POOL}\npool mx.b.example\ningress_port 2600\noutbound_limit 7\nhome mail.lan 26\n"
    server.append("meshd.conf", settings + "public_address 9.9.9.9 2620:fe::9\n")
    server.append("domains", "a.example\nb.example\n")
    key = server.key_line().split()[2]
    expected = {
        **{
            "share": f"{server.prefix}/share",
            "var": f"{server.prefix}/var/lib/meshd/{NET}",
            "mta": "postfix",
        },
        **{
            "wireguard": f"{server.prefix}/etc/wireguard",
            "host": f"luz-{key[:8]}",
            "port": "10655",
        },
        **{"ingress_port": "2600", "public4": "9.9.9.9", "public6": "2620:fe::9", "dynamic": "no"},
        **{"relay": "no", "publish": "no", "outbound_limit": "7", "pools": f"{POOL} mx.b.example"},
        **{"domains": "a.example b.example", "home_host": "mail.lan", "home_port": "26", "certificate": ""},
    }
    assert variables(server, *expected) == list(expected.values())


def test_dynamic_address_is_taken_from_meshd_only_if_it_is_public(server, daemon):
    server.append("meshd.conf", "public_address luz.dyn.example\n")
    assert variables(server, "dynamic", "public4", "public6") == ["yes", "", ""]
    daemon.answer({"public_address": "203.0.113.5", "public_address6": "2620:fe::9"})
    assert variables(server, "public4", "public6") == ["203.0.113.5", "2620:fe::9"]
    daemon.answer({"public_address": "10.0.0.1", "public_address6": "'; reboot"})
    assert variables(server, "public4", "public6") == ["", ""]


@pytest.mark.namespaces(seconds=2)
def test_init_detects_name_and_addresses(blank):
    sandbox.run("ip", "link", "add", NET, "type", "veth", "peer", "name", "uplink")
    for address, link in (("10.66.0.7/24", NET), ("192.168.1.2/24", "uplink"), ("9.9.9.9/24", "uplink")):
        sandbox.run("ip", "address", "add", address, "dev", link)
        sandbox.run("ip", "link", "set", link, "up")
    sandbox.add_addresses("2620:fe::9")
    sandbox.write(f"{blank.prefix}/etc/tinc/{NET}/tinc.conf", "Mode = router\nName =\tluz \n")
    blank.ok("init", "--yes", "--mta", "other")
    lines = [line.partition("#")[0].split() for line in blank.read("meshd.conf").splitlines()]
    assert ["name", "luz"] in lines and ["vpn_address", "10.66.0.7"] in lines
    assert ["public_address", "9.9.9.9", "2620:fe::9"] in lines
    blank.ok("config", "set", "public_address", "auto")
    assert variables(blank, "public4", "public6") == ["9.9.9.9", "2620:fe::9"]


@pytest.mark.parametrize(
    "answer, is_taken",
    [("friend", False), ("other member", True), ("outside", True), ("no answer", True)],
)
def test_adding_friends_domain_requires_force(server, key_line_of, answer, is_taken):
    line = key_line_of("ana")
    server.append("meshd.conf", f"pool {POOL}\n")
    server.ok("friend", "add", line)
    friend = f"{line.split()[2][:16]}.{POOL}"
    hosts = {"friend": ["old.example", friend], "other member": [f"{'a' * 16}.{POOL}", friend]}.get(
        answer, []
    )
    records = [{"preference": number, "host": host} for number, host in enumerate(hosts)]
    found = {
        "domain": "b.example",
        "status": "ok",
        "sts": "absent",
        "records": records,
    }
    result = json.dumps({"answers": [] if answer == "no answer" else [found]})
    server.stub_script("mx-lookup.sh", f"""grep -qF '["b.example"]' && echo '{result}'\n""")
    server.append("domains", "a.example\n")
    output = (server.ok if is_taken else server.refuses)("domain", "add", "a.example", "b.example")
    assert ("Cannot look up" in output, "belongs to your friend ana" in output) == (
        answer == "no answer",
        not is_taken,
    )
    server.ok("domain", "add", "--force", "b.example")
    assert server.ok("domain", "list") == "a.example\nb.example\n"


def test_check_reports_each_test_as_it_ends(server, daemon):
    daemon.answer_to("check", {"state": "untested", "pending_tests": ["dns", "relays"]})
    daemon.answer_to("status", *({"state": "relaying", "pending_tests": tests} for tests in (["dns"], [])))
    lines = server.ok("check").splitlines()
    assert lines[0].startswith("Running tests.")
    assert lines[1:3] == ["  tested: your relays", "  tested: name servers and MX hosts"]


def test_setup_waits_for_slow_tests_only_if_there_are_domains(server, daemon):
    def count_polls(domains):
        slow = {"state": "relaying", "domains": domains, "pending_tests": ["dns"]}
        daemon.requests.clear()
        daemon.answer_to("check", slow)
        daemon.answer_to("status", *[slow] * 22, {**slow, "pending_tests": []})
        assert "timed out" not in server.ok("next-step")
        return daemon.calls().count(["status"])

    assert count_polls([]) < 22 < count_polls([{"name": "luz.example"}])


def test_dnssec_waits_for_fresh_lookups(server, daemon):
    daemon.answer_to("check-dnssec", {"is_pending": True, "pools": []})
    daemon.answer_to("dnssec", {"is_pending": False, "pools": []})
    assert server.json("dnssec") == {"is_pending": False, "pools": []}
    assert daemon.calls() == [["check-dnssec"], ["dnssec"]]


def test_explain_converts_job_failure_to_text(server):
    assert server.ok("explain", "--", "550 No") == "550 No\n"
    words = server.ok("explain", "--", json.dumps({"failure": "no-address", "subject": "ns.example"}))
    assert words.startswith("ns.example") and "no-address" not in words


@pytest.mark.namespaces(seconds=2)
def test_friend_is_added_from_its_card_only_if_its_address_is_in_the_vpn(server, daemon, key_line_of):
    sandbox.add_addresses("10.66.0.21/24", "192.168.1.2/24")
    key, own_key = key_line_of("ana").split()[2], server.key_line().split()[2]
    card = {"key": key, "name": "ana-x", "card_name": "ana", "vpn_address": "10.66.0.11", "port": 7}
    daemon.answer_to("reload", {})
    daemon.answer_to("find", [{"key": key}], [{**card, "vpn_address": "192.168.1.9"}], [], [card])
    for complaint in ("has not received this member's details", "not in your VPN", "no member matches"):
        assert complaint in " ".join(server.run("friend", "add", "ana")[1].split())
    assert "invalid name" in server.refuses("friend", "add", "ana", "as", "a b")
    output = server.ok("friend", "add", "--allow", "ana", "as", "rosa")
    assert f"this key:\n  {key}\n" in output and f"with your key:\n  {own_key}\n" in output
    assert server.read("friends") == f"rosa {key} 10.66.0.11 7 allowed\n"
    daemon.answer_to("find", [{**card, "name": "rosa", "is_friend": True}])
    output = server.ok("friend", "add", "rosa")
    assert "rosa is already your friend" in output and own_key not in output
    assert server.ok("friend", "list").split() == [
        "rosa",
        key[:16],
        "10.66.0.11",
        *"may carry your mail".split(),
    ]


def test_setup_passes_mail_server_address_to_script(server):
    server.stub_script("setup/home.sh", 'echo "$*"; [ "$2" != bad ] || exit 2; [ "$2" != new ] || exit 10\n')
    assert server.ok("setup", "home", "--dry-run", "mail.lan", "26") == "--dry-run mail.lan 26\n"
    assert server.ok("setup", "home", "--dry-run", "ñ.lan", "26") == "--dry-run xn--ida.lan 26\n"
    assert "expected: HOST PORT" in server.refuses("setup", "home", "--dry-run", "bad")
    assert server.json("setup home --dry-run new") == {"part": "home", "is_complete": False}
    assert server.json("setup home --dry-run") == {"part": "home", "is_complete": True}
    for words in ("publisher mail.lan", "home --print mail.lan", "home --dry-run --yes"):
        server.refuses("setup", *words.split())
    assert "choose one of: home, relay, exit, outbound," in " ".join(server.refuses("undo", "all").split())


def test_completion_depends_on_argument_position(server, key_line_of):
    server.append("friends", " ".join(key_line_of("ana").split()[1:5]) + "\n")
    server.append("blocked", f"{key_line_of('mal').split()[2]} mal\n")
    server.append("domains", "luz.example\nana.example from ana\n")
    for typed, offers in {
        "unblock ": "mal",
        "block ": "ana",
        "block ana ": "",
        "route remove ": "ana.example",
        "route add a.example ": "ana",
        "domain add ": "",
        "domain remove a.example ": "luz.example",
        "queue hold ": "ana",
        "--net other why ": "",
        "drain ": "off",
        "domain r": "remove",
        "status --w": "--watch",
        "status --he": "--help",
        "--js": "--json",
    }.items():
        assert server.ok("complete", "--", *typed.split(" ")).split() == offers.split(), typed


def test_help_shows_usage_options_and_examples(blank):
    def words_of(*line):
        return " ".join(blank.ok(*line, "--help").split())

    noun, command, overview = words_of("domain"), words_of("trace"), words_of()
    assert noun.startswith("usage: meshctl domain ") and "usage: meshctl domain add [--force] DOMAIN" in noun
    assert noun.count("meshctl domain remove") > 1 and "friend" not in noun.partition("Examples:")[2]
    assert command.startswith("usage: meshctl trace [--since ") and " Options: --since " in command
    assert overview.startswith("usage: meshctl [OPTION]... COMMAND [ARGUMENT]... To get started, ")
    assert " Options: --" in overview and overview.endswith('COMMAND --help" for details and examples.')
    assert "Options:" not in words_of("members")


@pytest.mark.namespaces(seconds=2)
@pytest.mark.parametrize(
    "host, name", [("mail.luz.example", "luz"), ("vps-1.provider.example", "vps_1"), ("Ana", "ana2")]
)
def test_init_derives_a_name_from_the_host_name(blank, key_line_of, host, name):
    init = [blank.meshctl, "--prefix", blank.prefix, "--net", NET, "init", "--vpn-address=10.66.0.7"]
    sandbox.run(
        "unshare", "--uts", "sh", "-c", 'hostname "$0" && "$@"', host, *init, "-y", key_line_of("ana")
    )
    assert blank.ok("config", "get", "name").strip() == name


@pytest.mark.namespaces(seconds=2)
def test_ingress_rules_work_without_etc_protocols(build):
    sandbox.minimal_etc()
    sandbox.run("rm", "-f", "/etc/protocols")
    sandbox.run("sh", f"{build.share}/ingress-rules.sh", NET, "26")
    assert sandbox.run(*"ip route get 192.0.2.1 ipproto 6 sport 26 dport 954".split()).stdout[:5] == "local"


@pytest.mark.namespaces(seconds=2)
@pytest.mark.parametrize("program, advice", [("perl", "needs Perl"), ("ss", "packages first: iproute2")])
def test_setup_names_a_missing_program_before_it_changes_anything(blank, program, advice):
    sandbox.run("mount", "--bind", "/dev/null", shutil.which(program))
    output = blank.fails("setup", "exit", "--yes", "--vpn-address=10.66.0.7", "--public-address=9.9.9.9")
    assert advice in output and not (blank.prefix / "etc").exists()


def set_up_exit_at_a_terminal(server, host):
    sandbox.run("hostname", host)
    server.stub_script("setup/exit.sh", 'echo "Be $name at $vpn_address."; exit 10\n')
    argv = [server.meshctl, "--prefix", server.prefix, "setup", "exit", "--public-address=9.9.9.9"]
    return Terminal(argv, MESHD_SHARE=server.share)


@pytest.mark.namespaces(seconds=2)
@pytest.mark.parametrize(
    "host, name",
    [("debian-2gb-fsn1-1", "vps"), ("vmi123456", "vps"), ("localhost", "vps"), ("relay01", "relay01")],
)
def test_offers_a_short_name_instead_of_the_providers(blank, host, name):
    with set_up_exit_at_a_terminal(blank, host) as terminal:
        terminal.type("\n")
        output = terminal.read_until("[y/N]")
    assert f"Be {name} at" in output and ("Name of this server" in output) == (name != host)


@pytest.mark.sandbox(seconds=2)  # for /dev/net/tun
class TestPersonalVpn:
    @pytest.fixture(scope="class", autouse=True)
    def tailnet(self):
        for line in ("tuntap add ts0 mode tun", "address add 100.64.0.7/24 dev ts0", "link set ts0 up"):
            sandbox.run("ip", *line.split())

    @pytest.mark.parametrize("answer, address", [("", "fd42:"), ("100.64.0.7", "100.64.0.7")])
    def test_is_shown_but_is_not_the_default(self, blank, answer, address):
        with set_up_exit_at_a_terminal(blank, "luz") as terminal:
            assert "100.64.0.7" in terminal.read_until("]: ")
            terminal.type(f"{answer}\n")
            assert f"Be luz at {address}" in terminal.read_until("[y/N]")

    @pytest.mark.parametrize("address, is_reachable", [("100.64.0.8", True), ("100.99.0.8", False)])
    def test_friend_on_another_network_is_noticed(self, blank, key_line_of, address, is_reachable):
        output = blank.ok("init", "--yes", "--name=luz", key_line_of("ana", address))
        assert ("init --vpn tinc" not in output) == is_reachable
