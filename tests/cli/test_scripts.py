# SPDX-License-Identifier: GPL-3.0-or-later
"""How meshctl hands its settings to the shell scripts. The scripts themselves are stubs."""

import subprocess


def run_script(text):
    return subprocess.run(["sh", "-s", "--", "--dry-run"], input=text, capture_output=True, text=True).stdout


def test_setup_prints_a_script_with_the_settings(server):
    server.append("meshd.conf", "pool mx.libre.example\n")
    server.stub_script("setup/dns.sh", 'cat\necho "$net|$name|$vpn_address|$pools|$etc"\n')
    assert (
        run_script(server.ok("setup", "dns", "--print"))
        == f"libre|luz|10.66.0.21|mx.libre.example|{server.etc}\n"
    )


def test_a_truncated_script_does_nothing(server):
    server.stub_script("setup/dns.sh", "echo first\necho second\n")
    script = server.ok("setup", "dns", "--print")
    assert run_script(script[: script.index("echo second")]) == ""


def test_a_part_for_an_mta_includes_what_its_parts_share(server):
    server.stub_script("setup/postfix.sh", "shared=1\n")
    server.stub_script("setup/postfix-out.sh", "echo $shared\n")
    assert run_script(server.ok("setup", "out", "--print")) == "1\n"
    assert "set up relay" in server.fails("setup", "relay")


def test_doctor_and_undo_get_the_settings_and_their_argument(server):
    server.stub_script("doctor.sh", 'echo "$net $#"\n')
    server.stub_script("undo.sh", 'echo "$net $1"\nexit 1\n')
    assert server.ok("doctor") == "libre 0\n"
    assert server.fails("undo", "dns") == "libre dns\n"


def test_queue_runs_the_mta_driver(server):
    log = server.prefix / "log"
    server.stub_script("postfix/driver", f'#!/bin/sh\necho "$@" >{log}\ncat >>{log}\n')
    server.ok("queue", "hold", "Rosa.Example")
    var = server.prefix / "var/lib/meshd/libre"
    assert log.read_text() == f"hold {var} {server.etc} 10.66.0.21\nrosa.example\n"
