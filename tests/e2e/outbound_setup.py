# SPDX-License-Identifier: GPL-3.0-or-later
"""The operator's steps for setting up outbound mail."""

import re

SETUP = "meshctl setup outbound --yes"


def spf_records(text):
    return re.findall(r'^ *(\S+\. TXT "v=spf1 .*")\r?$', text, re.M)


def publish_spf(community, text):
    """Publishes each SPF record in the text, replacing the domain's existing one."""
    for record in spf_records(text):
        domain = record.partition(". TXT")[0]
        old_record = re.compile(rf"(@|{re.escape(domain)}\.)\s.*v=spf1")
        others = [line for line in community.zones[domain].splitlines() if not old_record.match(line)]
        community.set_zone(domain, "\n".join([*others, record]))
    community.registrar.sh("systemctl restart unbound")  # instead of waiting for the TTL


def printed_blocks(output):
    """Returns the indented lines of the output, as a list of (the sentence before them, the lines)."""
    blocks = re.findall(r"^(\S.*)\n((?:  .*\n)+)", output.replace("\r", ""), re.M)
    return [(sentence, [line[2:] for line in lines.splitlines()]) for sentence, lines in blocks]


def run_printed_commands(machine, output):
    """Runs all commands printed in the output in a single shell. Fails if any command fails."""
    lines = [
        line for sentence, lines in printed_blocks(output) if sentence.endswith("run:") for line in lines
    ]
    assert lines, output
    machine.run("sh", "-ec", "\n".join(lines))


def set_up(community, name, *exits):
    """Runs `meshctl setup outbound` and follows its instructions."""
    command = " ".join([SETUP, *exits])
    output = community[name].sh(command, check=False)
    if "Nothing was changed" in output:
        publish_spf(community, output)
    output = community.run(name, command)
    run_printed_commands(community[name], output)
    return output
