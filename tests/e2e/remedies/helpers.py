# SPDX-License-Identifier: GPL-3.0-or-later
"""Fault injection and repair helpers shared by the remedy tests."""

import contextlib

from tests.e2e.operator import DETECTION_SECONDS, is_tolerated
from tests.e2e.scenario import LUZ
from tests.support import smtp
from tests.support.community import INGRESS, SECONDS, finding_names
from tests.support.remedy import fix_commands
from tests.support.sandbox import wait_until
from tests.support.world import EXTERNAL_SENDER, NET, POOL, POOL_PARENT, RESOLVER

OK, WARNING, CRITICAL = range(3)  # exit statuses of `meshctl check`

# Tests must not set the host's clock. This fake reports that NTP is off, and its `set-ntp` resets the
# libfaketime offset in /etc/clock.
FAKE_TIMEDATECTL = "#!/bin/sh\n[ $1 = set-ntp ] && echo +0 >/etc/clock && rm $0 || printf 'yes\\nno\\n'\n"


def check(community, name, expected_status, code=None):
    """Runs `meshctl check` once, asserts its exit status, and returns the finding with this code.

    Warnings that are normal for a small community are ignored.
    """
    output, _, exit_status = community[name].sh("meshctl --json --explain check; echo -n $?").rpartition("\n")
    status = community.parse_status(output)
    findings = [each for each in [status["cause"], *status["warnings"]] if each]
    problems = {name: each for each in findings if not is_tolerated(each) for name in finding_names(each)}
    assert not status["pending_tests"]
    if expected_status == OK:
        assert int(exit_status) <= WARNING and status["state"] == "mail_arrives", problems
        return problems[code] if code else None
    assert int(exit_status) == expected_status and code in problems, (exit_status, problems)
    return problems[code]


def run_remedy(community, name, finding):
    """Runs the last step of a finding's remedy."""
    community.run(name, fix_commands(finding["remedy"])[-1])


def enable_firewall(machine, *allowed, table="inet filter"):
    """Drops all incoming connections but those that match one of the `allowed` nftables expressions."""
    rules = "".join(f"{match} accept\n" for match in ("ct state established,related", "iif lo", *allowed))
    chain = f"chain input {{\ntype filter hook input priority 0; policy drop\n{rules}}}"
    machine.run("nft", "-f", "-", input=f"table {table} {{\n{chain}\n}}\n")


def wait_until_rosa_is_unreachable(community, code="port25_unreachable"):
    """Waits until rosa reports that her port 25 is blocked, which requires five minutes as a relay.

    Successful probes are also cached for five minutes, so the other members are restarted to clear them.
    """
    for name in ("ana", "luz"):
        community[name].sh(f"systemctl restart meshd@{NET}")
    community.wait_for_finding("rosa", code, DETECTION_SECONDS)


def add_domain_to_mta(community, domain):
    """Adds a domain to luz's Postfix, with the same mailboxes as luz.example."""
    luz = community["luz"]
    boxes = luz.read("/etc/postfix/boxes")
    more = (line.replace(LUZ, domain) + "\n" for line in boxes.splitlines() if LUZ in line)
    luz.write("/etc/postfix/boxes", boxes + "".join(more))
    domains = luz.sh("postconf -h virtual_mailbox_domains").strip()
    luz.sh(f"postconf -e 'virtual_mailbox_domains = {domains}, {domain}'; systemctl reload postfix")


def send_through(community, relay):
    """Hands a message for luz to this relay. Retries while the relay defers it."""
    connection = {"to": community[relay].public, "machine": community.external}

    def is_accepted():
        smtp.send(f"marta@{LUZ}", sender=EXTERNAL_SENDER, **connection)
        return True

    wait_until(f"{relay} accepts a message for luz", is_accepted, SECONDS, interval=1)


def queue_at(community, relay, count=1):
    """Hands messages for luz to a relay that cannot deliver them, and waits until it has tried."""
    for _ in range(count):
        send_through(community, relay)
    wait_until(
        f"{relay} has deferred the messages",
        lambda: community.queue(relay).count("delay_reason") >= count,
        SECONDS,
        interval=1,
    )
    community.run(relay, "meshctl check")


@contextlib.contextmanager
def luz_offline(community):
    """Stops luz's ingress for the duration of the block so that relays queue her mail."""
    community["luz"].sh(f"systemctl stop {INGRESS}")
    yield
    community["luz"].sh(f"systemctl start {INGRESS}")


def leave_only_rosa(community):
    """Unfriends luz and ana, leaving rosa as luz's only relay and only path to the publisher."""
    community.run("luz", "meshctl friend remove ana")
    community.run("ana", "meshctl friend remove luz")
    community.wait_for_relays("luz", ["rosa"], RESOLVER)  # luz no longer accepts mail via ana


def leave(community, name):
    """Runs `meshctl leave` and, as it instructs, waits until luz and senders see the change."""

    def is_gone():
        relays = community.published_relays("luz", RESOLVER)  # none if the resolver is slow
        return relays and name not in relays

    community.run(name, "meshctl leave")
    wait_until(f"luz sees {name} leaving", lambda: not community.member("luz", name)["offers_relay"])
    wait_until(f"senders no longer find {name}", is_gone, SECONDS, interval=1)


def nsd_zone(name, file, *options):
    """Returns a zone clause for nsd.conf."""
    return "".join(f"{line}\n" for line in ("zone:", f"name: {name}", f"zonefile: {file}", *options))


def write_zone(machine, path, zone):
    """Dates the file by the machine's clock, because NSD ignores one that is older than its last transfer."""
    machine.write(path, zone)
    machine.sh(f'touch -d "$(date -Ins)" {path}')


def dump_pool(publisher):
    """Returns the zone of a publisher's meshd, as a zone file."""
    return publisher.sh(f"dig -p 42 @127.0.0.1 {POOL} AXFR +onesoa")


def delete_record(community, finding):
    """Deletes the record specified in a remedy from the pool's parent zone."""
    record = finding.extract(r"delete this DNS record:\n  (.*)")
    assert record in community.zones[POOL_PARENT]
    community.set_zone(POOL_PARENT, community.zones[POOL_PARENT].replace(record, ""))
