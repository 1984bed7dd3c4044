# SPDX-License-Identifier: GPL-3.0-or-later
"""What an operator does to send through exits: now, and as version 1.0 had it."""

import re

from tests.support import sandbox
from tests.support.build import SOURCE
from tests.support.community import SECONDS
from tests.support.sandbox import wait_until
from tests.support.world import NET

SETUP = "meshctl setup outbound --yes"
SCRIPTS_OF_1_0 = SOURCE / "tests/e2e/way_out_1.0"  # as they were released; never edit them


def spf_records(text):
    return re.findall(r'^ *(\S+\. TXT "v=spf1 .*")\r?$', text, re.M)


def publish_spf(community, text):
    """Makes each SPF record in the text the only one of its domain."""
    for record in spf_records(text):
        domain = record.partition(". TXT")[0]
        others = [line for line in community.zones[domain].splitlines() if "v=spf1" not in line]
        community.set_zone(domain, "\n".join([*others, record]))
    community.registrar.sh("systemctl restart unbound")  # instead of waiting for the TTL


def printed_blocks(output):
    """Returns the indented lines of the output, as a list of (the sentence before them, the lines)."""
    blocks = re.findall(r"^(\S.*)\n((?:  .*\n)+)", output.replace("\r", ""), re.M)
    return [(sentence, [line[2:] for line in lines.splitlines()]) for sentence, lines in blocks]


def type_commands(machine, output):
    """Types all commands that the output asks for, in one shell. Fails if one does."""
    lines = [
        line for sentence, lines in printed_blocks(output) if sentence.endswith("ype:") for line in lines
    ]
    assert lines, output
    machine.run("sh", "-ec", "\n".join(lines))


def set_up(community, name):
    """Types `meshctl setup outbound`, and does what it says."""
    output = community[name].sh(SETUP, check=False)
    if spf_records(output):
        community.on_command(name, SETUP, output)
        publish_spf(community, output)
    output = community.type(name, SETUP)
    type_commands(community[name], output)
    return output


def set_up_as_version_1_0(community, name, exit, mta):
    """Lets the kept script of version 1.0 edit the member's server. It gets the exit's pin from us."""
    machine = community[name]
    wait_until(f"{name} learns of the offer", lambda: community.member(name, exit)["offers_exit"], SECONDS)
    share = "/tmp/old"
    sandbox.run("cp", "-r", "--no-preserve=mode", SCRIPTS_OF_1_0, machine.path(share))
    pin = community[exit].sh(
        f"openssl pkey -in /etc/meshd/{NET}/tls.pem -pubout -outform DER | sha256sum | cut -c 1-64"
    )
    script = machine.read(f"{share}/setup/{mta}-out.sh")
    machine.write(f"{share}/setup/outbound.sh", script.replace("$(outbound_pins)", pin.strip()))
    machine.sh(f"MESHD_SHARE={share} {SETUP}")
