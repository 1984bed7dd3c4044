# SPDX-License-Identifier: GPL-3.0-or-later
"""`meshctl setup relay` with canned output from Docker, ss and the mail server test.

tests/hosts and tests/e2e/test_relay_setup.py apply the changes to real servers.
"""

import json
import os
import shlex
import subprocess

import pytest

FILES = ("lib.sh", "firewall.sh", "setup/mail-server.sh", "setup/server-move.sh", "setup/server-tests.sh")
OPEN_BY_IPV6 = {"open_relay": {"result": "failed", "addresses": ["2001:db8::1"]}}
ONLY_A_PROXY = {"ipv4": {"result": "failed", "cause": "proxy"}}


@pytest.fixture
def shell(build, tmp_path):
    """Runs shell code with the setup functions loaded. Each keyword argument stubs a program's output."""

    def run(code, report=None, **outputs):
        (tmp_path / "meshd.conf").touch()
        for program in ("docker", "podman", "ss"):
            output = outputs.get(program)
            body = "exit 1" if output is None else f"printf '%s\\n' {shlex.quote(output)}"
            (tmp_path / program).write_text(f"#!/bin/sh\n{body}\n")
            (tmp_path / program).chmod(0o755)
        lines = ["set -eu", *(f". {build.share}/{file}" for file in FILES)]
        lines += [f"report={shlex.quote(json.dumps(report or {}))}", code]
        path = f"{tmp_path}:{os.path.dirname(build.meshctl)}:/usr/bin:/bin"
        environment = {"PATH": path, "share": str(build.share), "etc": str(tmp_path)}
        command = ["sh", "-c", "\n".join(lines), "sh", "--dry-run"]
        options = {"stdout": subprocess.PIPE, "stderr": subprocess.STDOUT, "text": True, "cwd": tmp_path}
        return subprocess.run(command, env={**environment, "mta": "other"}, **options).stdout

    return run


def inspected(image, *addresses, port=25):
    ports = {"25/tcp": [{"HostIp": each, "HostPort": str(port)} for each in addresses]}
    ports["587/tcp"] = [{"HostIp": "", "HostPort": "587"}]
    other = {"Config": {"Image": "redis"}, "HostConfig": {"PortBindings": None}}
    return json.dumps([other, {"Config": {"Image": image}, "HostConfig": {"PortBindings": ports}}])


def listening(program, *addresses):
    return "\n".join(f'LISTEN 0 9 {each}:25 *:* users:(("{program}",pid=7,fd=3))' for each in addresses)


REJECTS = "Your mail server rejects external clients on port 26"
MOVE = "server=$(server_on 25); print_change 25 26"
ROLLBACK = 'server=$(server_on 25); describe_rollback 26 "$(moves_between 25 26 | cut -d " " -f 2)"'


@pytest.mark.parametrize(
    "image, addresses, report, change, rollback",
    [
        (
            "ghcr.io/mailu/nginx",
            ["192.0.2.1"],
            {},
            'front service\'s port "192.0.2.1:25:25" to "192.0.2.1:26:25"',
            'to "192.0.2.1:25:25"',
        ),
        ("mailcow/postfix", [""], {}, "SMTP_PORT=26.", "SMTP_PORT=25."),
        ("mailcow/postfix", ["192.0.2.1"], {}, "SMTP_PORT=192.0.2.1:26.", "SMTP_PORT=192.0.2.1:25."),
        ("mailcow/postfix", ["", "2001:db8::1"], {}, 'to "[2001:db8::1]:26:25"', 'to "[2001:db8::1]:25:25"'),
        ("docker-mailserver", ["0.0.0.0"], {}, '"0.0.0.0:25:25" to "0.0.0.0:26:25"', 'to "0.0.0.0:25:25"'),
        ("stalwartlabs/stalwart", [""], {}, "-p 26:25 instead of -p 25:25", "-p 25:25 instead of -p 26:25"),
        ("any", [""], OPEN_BY_IPV6, "-p 0.0.0.0:26:25 instead of -p 25:25", "with -p 0.0.0.0:25:25"),
        ("any", ["192.0.2.1", "2001:db8::1"], OPEN_BY_IPV6, "without -p [2001:db8::1]:25:25", "192.0.2.1:25"),
        ("any", ["127.0.0.1"], {}, "with -p 127.0.0.1:26:25", "with -p 127.0.0.1:25:25"),
    ],
)
def test_container_keeps_its_addresses_unless_they_are_unsafe(
    shell, image, addresses, report, change, rollback
):
    assert change in shell(MOVE, report, docker=inspected(image, *addresses))
    assert rollback in shell(ROLLBACK, report, docker=inspected(image, *addresses))


def test_container_leaves_loopback_only_when_required(shell, tmp_path):
    docker = inspected("any", "127.0.0.1")
    (tmp_path / "port-25.json").write_text('{"bindings": ["127.0.0.1:25:25"]}')
    assert "-p 0.0.0.0:26:25 instead of -p 127.0.0.1:25:25" in shell(MOVE, ONLY_A_PROXY, docker=docker)
    assert "-p 127.0.0.1:25:25 instead of -p 0.0.0.0:26:25" in shell(ROLLBACK, ONLY_A_PROXY, docker=docker)
    (tmp_path / "meshd.conf").write_text("home localhost 25 hidden\n")
    assert "with -p 127.0.0.1:26:25" in shell(MOVE, ONLY_A_PROXY, docker=docker)


def test_suggests_safe_port_mapping_for_open_relay(shell):
    code = "server=Mailu server_port=2526; require_safe_bindings; echo goes on"
    output = shell(code, OPEN_BY_IPV6, docker=inspected("mailu/nginx", "", port=2526))
    assert 'front service\'s port "2526:25" to "0.0.0.0:2526:25"' in output and "goes on" not in output


@pytest.mark.parametrize(
    "program, addresses, change",
    [
        ("docker-proxy", ["192.0.2.1"], "-p 192.0.2.1:26:25 instead of -p 192.0.2.1:25:25"),
        ("docker-proxy", ["0.0.0.0", "[::]"], "-p 26:25 instead of -p 25:25"),
        ("maddy", ["*"], 'to "smtp tcp://0.0.0.0:26"'),
        ("maddy", ["192.0.2.1"], 'to "smtp tcp://192.0.2.1:26"'),
        ("stalwart", ["*"], "[::]:26 instead of [::]:25"),
        ("stalwart", ["192.0.2.1"], "Use 26 instead of 25 in every rule that tests local_port"),
        ("mox", ["192.0.2.1"], '"Port: 26"'),
        ("exim4", ["0.0.0.0"], "daemon_smtp_ports = 26"),
        ("smtpd", ["192.0.2.1"], "from 192.0.2.1:25 to 192.0.2.1:26"),
    ],
)
def test_reads_other_servers_addresses_from_sockets(shell, program, addresses, change):
    assert change in shell(MOVE, ss=listening(program, *addresses))


def replies(code):
    external = {"result": "passed" if code == 250 else "failed" if code else "not_run", "code": code}
    return {"domains": [{"domain": "a.example", "stranger": {**external, "reason": str(code)}}]}


@pytest.mark.parametrize(
    "before, after, start",
    [
        (250, 250, "Passed"),
        (450, 450, "Passed"),
        (450, 250, "Passed"),
        (550, 554, "Passed"),
        (250, 451, "Failed"),
        (250, 0, "Not tested"),
        (0, 550, "Not tested"),
        (None, 250, "Not tested"),
        (250, 550, REJECTS),
        (450, 550, REJECTS),
        (550, 503, REJECTS),
        (None, 530, REJECTS),
    ],
)
def test_only_new_rejection_stops_setup(shell, tmp_path, before, after, start):
    if before is not None:
        (tmp_path / "port-25.json").write_text(json.dumps(replies(before)))
    output = shell("server=mox server_port=26; compare_replies; echo goes on", replies(after))
    assert output.startswith(start) and ("goes on" in output) == (start != REJECTS), output


def test_compares_with_a_baseline_of_many_domains(shell, tmp_path):
    (tmp_path / "port-25.json").write_text(json.dumps({"domains": replies(250)["domains"] * 5000}))
    assert shell("server=mox server_port=26; compare_replies", replies(550)).startswith(REJECTS)


@pytest.mark.parametrize("cause, goes_on", [("silent", False), ("refused", True)])
def test_ipv6_does_not_hide_that_ipv4_is_dropped(shell, cause, goes_on):
    report = {"ipv4": {"result": "failed", "cause": cause}, "ipv6": {"result": "passed"}}
    stubs = "require_resolver() { :; }; run_tests() { :; }; server=Postfix public6="
    assert ("goes on" in shell(f"{stubs}; test_before_move; echo goes on", report)) == goes_on


@pytest.mark.parametrize("has_apt, hint", [("true", "apt install nsd"), ("false", "# Install nsd, or its")])
def test_hints_name_apt_only_if_it_exists(shell, has_apt, hint):
    assert shell(f"has_apt() {{ {has_apt}; }}; install_command nsd").startswith(hint)


@pytest.mark.parametrize(
    "is_yunohost, fix", [("true", "yunohost tools regen-conf"), ("false", "postconf -e")]
)
def test_fix_for_mx_loop_uses_the_tool_that_owns_main_cf(shell, is_yunohost, fix):
    stubs = f"is_yunohost() {{ {is_yunohost}; }}; postfix_may_see_mx_loop() {{ :; }}"
    output = shell(f"{stubs}; server_port=26; require_best_mx_transport")
    assert "as a loop" in output and f"\n  {fix}" in output, output


def test_certificate_must_be_intact_and_match_key(shell):
    code = """
    for name in a b; do
        openssl req -x509 -newkey ed25519 -noenc -subj /CN=x -keyout $name.key -out $name.crt 2>/dev/null
    done
    cat a.crt a.key b.crt >both
    { cat a.crt; head -n 3 b.crt; } >cut.crt
    for files in 'a.key a.crt' both 'a.key b.crt' 'a.key missing' 'a.crt a.key' 'a.key cut.crt' a.key; do
        if is_certificate "$files"; then echo "$files"; fi
    done"""
    assert shell(code) == "a.key a.crt\nboth\n"


@pytest.mark.parametrize("line_end", ["\n", "\r\n", "\r"])
def test_certificate_may_have_byte_order_marks_and_any_line_end(shell, tmp_path, line_end):
    shell("openssl req -x509 -newkey ed25519 -noenc -subj /CN=x -keyout key -out crt")
    parts = [(tmp_path / name).read_text() for name in ("key", "crt")]
    saved = "".join("\ufeff" + part.replace("\n", line_end) for part in parts)
    (tmp_path / "both").write_bytes(saved.encode())
    assert shell("is_certificate both && certificate_pair both") == "".join(parts)


@pytest.mark.parametrize("encoding", ["utf-16", "utf-16-le", "utf-16-be"])
@pytest.mark.parametrize("name", ["key", "crt"])
def test_names_utf16_as_the_cause_of_an_unusable_certificate(shell, tmp_path, name, encoding):
    shell("openssl req -x509 -newkey ed25519 -noenc -subj /CN=x -keyout key -out crt")
    (tmp_path / name).write_text((tmp_path / name).read_text(), encoding=encoding)
    output = shell('is_certificate "key crt" || certificate_problem "key crt"')
    assert f"{name} is encoded in UTF-16" in output and output.count("UTF-16") == 1


@pytest.mark.parametrize(
    "claimed, has_mx, suggested",
    [
        ("luz.example", False, "luz.example"),
        ("luz.example", True, "luz.example mail.luz.example"),
        ("", False, "mail.luz.example"),
    ],
)
def test_suggests_the_host_name_only_if_it_receives_mail(shell, claimed, has_mx, suggested):
    answer = json.dumps({"status": "ok", "records": [{"host": "mail.luz.example"}] * has_mx})
    code = f"""server=Postfix domains={claimed}
        postconf() {{
            case $2 in
            myhostname) echo mail.luz.example ;;
            mydestination) echo freedombox.local, mail.luz.example, localhost.luz.example ;;
            esac
        }}
        mx_of() {{ echo '{answer}'; }}
        suggest_domains; echo $suggested"""
    assert shell(code).splitlines()[-1] == suggested
