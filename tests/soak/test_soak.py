# SPDX-License-Identifier: GPL-3.0-or-later
"""A short soak test, and the plans of long ones. dev/soak runs those."""

import collections

import pytest

from tests.soak import faults, run
from tests.support.build import SOURCE

HOUR_SECONDS = 3600


@pytest.mark.sandbox(seconds=400)
def test_no_message_is_lost_under_random_faults(build):
    soak = run.Soak(run.found_community(build), 1, SOURCE / "build/soak/check", stops_at_violation=True)
    assert soak.run(seconds=60), "\n".join(soak.violations.values())


def test_a_seed_decides_the_plan():
    def plan_of(seed):
        strikes = faults.make_plan(seed, HOUR_SECONDS, list(faults.FAULTS))
        return [(each.second, each.name, each.member, each.random.random()) for each in strikes]

    assert plan_of(1) == plan_of(1) != plan_of(2)


@pytest.mark.parametrize("seed", range(5))
def test_an_hour_has_each_fault_many_times(seed):
    counts = collections.Counter(each.name for each in faults.make_plan(seed, HOUR_SECONDS, faults.FAULTS))
    assert min(counts[name] for name in faults.FAULTS) >= 5
