# SPDX-License-Identifier: GPL-3.0-or-later
"""A short soak run, and checks of the plans for the long runs started by dev/soak."""

import collections

import pytest

from tests.soak import faults, rules, run
from tests.soak.community import Layout
from tests.support.build import SOURCE
from tests.support.seed import seed_of

HOUR_SECONDS = 3600
SHORT_SECONDS = 60
SMALL, WHOLE = Layout(is_small=True), Layout(image="image.tar")
SEED = seed_of("proto", "store", "agent", "cli", "tests/soak")


@pytest.mark.sandbox(seconds=500)
@pytest.mark.parametrize("seed", [SEED])  # so that the name of the test shows it
def test_all_rules_are_exercised_and_hold_under_random_faults(build, seed):
    community = run.create_community(build, SMALL)
    soak = run.Soak(community, seed, SOURCE / "build/soak/check", stops_at_violation=True)
    again = f"To reproduce: sudo dev/soak --small --minutes {SHORT_SECONDS / 60:g} --seed {seed}"
    assert soak.run(SHORT_SECONDS), "\n".join([again, *soak.violations.values()])


def test_plan_starts_with_outage_long_enough_for_status_rules():
    for seed in range(200):
        first = faults.make_plan(seed, SHORT_SECONDS, faults.FAULTS, SMALL)[0]
        assert first.seconds > rules.GREEN_SECONDS + 4 * run.ROUND_SECONDS > first.fault.noticed_seconds > 0


def test_seed_determines_plan():
    def plan_of(seed):
        injections = faults.make_plan(seed, HOUR_SECONDS, faults.FAULTS, WHOLE)
        return [(each.second, each.name, each.member, each.random.random()) for each in injections]

    assert plan_of(1) == plan_of(1) != plan_of(2)


@pytest.mark.parametrize("seed", range(5))
def test_one_hour_plan_repeats_every_fault(seed):
    plan = faults.make_plan(seed, HOUR_SECONDS, faults.FAULTS, WHOLE)
    counts = collections.Counter(each.name for each in plan)
    assert min(counts[name] for name in faults.FAULTS) >= 5
