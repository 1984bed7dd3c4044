# SPDX-License-Identifier: GPL-3.0-or-later
"""Checks the documentation against the recorded benchmark results, and when dev/bench measures or fails."""

import math

import dns.message
import pytest

from tests.support.build import SOURCE
from tests.tools.bench import page, plot, quick_start, report
from tests.tools.bench.report import RATIO, Figure


def test_no_figure_was_edited_by_hand():
    stale = [path for path, text in page.documents(page.load()).items() if path.read_text("utf-8") != text]
    assert not stale, "run: python3 -m tests.tools.bench.page"


def test_readmes_give_the_time_to_the_mailbox_and_its_costs():
    sides = dict.fromkeys(plot.PEERS, 500) | {plot.OURS: 87.5, plot.REUSING: 148}
    waits = dict.fromkeys(plot.PEERS, 600) | {plot.OURS: 120, plot.REUSING: 7.06}
    figures = [
        Figure("Time", 87.5, "ms", key="delivered", sides=sides),
        Figure("Wait", 120, "ms", key="accepted", sides=waits),
        Figure("CPU", 1.24, RATIO, key="cpu_starttls_reuse", sides=sides),
    ]
    texts = page.documents({"relay": page.Result(figures, [], "Measured today.")})
    assert all(text in texts[SOURCE / "README.md"] for text in ("87.5 ms", "148 ms", "1.24 times"))
    assert all(text in texts[SOURCE / "README.es.md"] for text in ("87,5 ms", "148 ms", "1,24 veces"))
    assert "120 ms, compared with 7.06 ms" in texts[SOURCE / "README.md"]
    assert "120 ms, frente a 7,06 ms" in texts[SOURCE / "README.es.md"]


def test_users_see_each_relays_figure_and_only_developers_see_the_target():
    sides = {plot.OURS: 12.5, plot.POSTFIX: 10.1, plot.REUSING: 7.25, plot.EXIM: 15, plot.TUNNEL: 5.5}
    figure = Figure("CPU", 1.24, RATIO, at_most=1.1, key="cpu_starttls_postfix", sides=sides)
    texts = page.documents({"relay": page.Result([figure], [], "Measured today.")})
    assert "| 12.5 | 10.1 | 7.25 | 15 | 5.5 |\n\nMeasured today." in texts[page.SUMMARY_PAGE]
    assert "at most" not in texts[page.SUMMARY_PAGE]
    assert "| **1.24×: missed** | at most 1.1 |" in texts[page.DETAILS_PAGE]


def test_users_see_the_idle_cost_of_the_quick_start_beside_stock_postfix():
    figures = [
        Figure("Time measured", 60, "minutes"),
        Figure("Stock Postfix: processes", 1, "per hour"),
        Figure("Stock Postfix: CPU time", 0.06, "s/hour"),
        Figure("Home: processes", 1200, "per hour", at_most=1000),
        Figure("Home: CPU time", 9.5, "s/hour"),
        Figure("Stock Postfix: mail log", 0, "lines/day"),
        Figure("Home: mail log", 0, "lines/day", is_void=True),
    ]
    on_a_bridge = page.Result([Figure("Idle home: CPU time", 3.25, "s/hour", profile="meshd 3.25")], [], "")
    texts = page.documents({"quick_start": page.Result(figures, [], "Measured today."), "idle": on_a_bridge})
    summary = texts[page.SUMMARY_PAGE]
    assert "| Idle machine | Stock Postfix | Home |" in summary and "3.25" not in summary
    assert "| Processes (per hour) | 1 | 1,200 |\n| CPU time (s/hour) | 0.06 | 9.5 |" in summary
    assert "| Mail log (lines/day) | 0 | not measured |\n\nMeasured today." in summary


def test_a_ratio_agrees_with_the_printed_figures():
    assert report.ratio(10.149, 10.051) == 1


def test_the_page_lists_each_miss_with_its_profile():
    figures = [
        Figure("writes", 70, "MB", at_most=60, profile="state.db 9"),
        Figure("lines", 60, "a day", at_most=60),
        Figure("failover", math.inf, "s"),
    ]
    text = page.documents({"idle": page.Result(figures, ["flood"], "")})[page.DETAILS_PAGE]
    misses = text.partition("<!-- misses -->")[2].partition("<!-- end -->")[0]
    assert "**writes**: 70 MB (target: at most 60). Profile: state.db 9." in misses
    assert "**failover**: never" in misses and "`flood` did not finish" in misses and "lines" not in misses


def test_only_errors_and_clear_regressions_fail_the_benchmark():
    ratio, latency = Figure("CPU", 1.2, RATIO, at_most=1), Figure("latency", 50, "ms", at_most=40)
    kills = Figure("OOM kills", 0, "processes", at_most=0)

    def problems(figure, value):
        return list(report.problems([figure._replace(value=value)], [ratio, latency, kills]))

    assert problems(ratio, 0.5) == problems(ratio, 1.7) == problems(latency, 500) == problems(kills, 0) == []
    assert "missed" in report.row(ratio)
    assert problems(ratio, 1.9) == ["regression: CPU: 1.9×, was 1.2×"]
    assert problems(ratio._replace(varies_by_machine=True), 1.9) == []
    assert problems(latency, math.inf) == ["error: latency: never"]
    assert problems(kills, 2) == ["error: OOM kills: 2 processes"]


class FakeCapture:
    """Shows an MX query over TCP at each of the given minutes. `clock` lists the seconds slept so far."""

    def __init__(self, clock, minutes):
        self._clock, self._minutes = clock, list(minutes)

    def read(self):
        ip, tcp = b"\x45" + bytes(8) + b"\6" + bytes(10), b"\0\0\0\x35" + bytes(8) + b"\x50" + bytes(7)
        query = dns.message.make_query("luz.example", "MX").to_wire()
        due = [minute for minute in self._minutes if 60 * minute <= sum(self._clock)]
        del self._minutes[: len(due)]
        return [ip + tcp + len(query).to_bytes(2, "big") + query] * len(due), []


def test_quick_start_waits_until_every_member_has_slowed_its_mx_lookups():
    def settle(*schedules):
        clock = []
        return quick_start.wait_for_slow_mx_lookups(
            [FakeCapture(clock, each) for each in schedules], clock.append
        )

    home, vps = [*range(1, 60, 2), 69, 79], range(1, 60, 2)
    assert settle(home, vps) == 64
    assert (
        settle(home, range(1, 68, 2)) == 72
    )  # the VPS reconnected, and the home's next lookup is no obstacle
    with pytest.raises(AssertionError, match="still frequent"):
        settle(home, range(1, 200, 2))
    with pytest.raises(AssertionError, match="not recognized"):
        settle(home, [])
