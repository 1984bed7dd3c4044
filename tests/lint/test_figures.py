# SPDX-License-Identifier: GPL-3.0-or-later
"""Checks the documentation against the recorded benchmark results, and when dev/bench measures or fails."""

import math

import dns.message
import pytest

from tests.support.build import SOURCE
from tests.tools.bench import page, quick_start, report
from tests.tools.bench.names import EXIM, OURS, PEERS, POSTFIX, REUSING, TUNNEL
from tests.tools.bench.report import RATIO, Figure


def test_no_figure_was_edited_by_hand():
    stale = [path for path, text in page.documents(page.load()).items() if path.read_text("utf-8") != text]
    assert not stale, "run: python3 -m tests.tools.bench.page"


def block(text, name):
    return text.partition(f"<!-- {name} -->")[2].partition("<!-- end -->")[0].strip()


def workload(key, ours, stock, reusing):
    return report.against_best_postfix(key, {OURS: ours, POSTFIX: stock, REUSING: reusing}, key)


def test_readmes_give_the_time_to_the_mailbox_and_its_costs():
    sides = dict.fromkeys(PEERS, 500) | {OURS: 87.5, REUSING: 148}
    waits = dict.fromkeys(PEERS, 600) | {OURS: 120, REUSING: 7.06}
    figures = [
        Figure("Time", 87.5, "ms", key="delivered", sides=sides),
        Figure("Wait", 120, "ms", key="accepted", sides=waits),
        Figure("CPU", 1.24, RATIO, key="cpu_starttls_postfix", sides={**sides, OURS: 6.26, REUSING: 4.4}),
        workload("50_mb", 5.05, 5, 6),
        workload("100_recipients", 5.25, 1, 0.5),
        workload("outbound_messages", 0.56, 0.5, 0.2),
        workload("backlog", 124, 100, 40),
        Figure("Home with tinc: memory", 14.4, "MiB"),
        Figure("Home with tinc: network traffic", 1200, "MB/day"),
    ]
    texts = page.documents({"relay": page.Result(figures, [], "Measured today.")})
    english, spanish = (block(texts[SOURCE / name], "figures") for name in ("README.md", "README.es.md"))
    for value in (
        "87.5 ms",
        "148 ms",
        "6.26 ms",
        " 4.4",
        "2.8 ",
        "120 ms",
        "7.06 ms",
        "1.01 ",
        "10.5 ",
        "3.1 ",
        "14.4 ",
        "1,200 ",
    ):
        assert value in english and value.translate(str.maketrans(",.", ".,")) in spanish


def test_the_comparison_has_each_relays_figure():
    sides = {OURS: 12.5, POSTFIX: 10.1, REUSING: 7.25, EXIM: 15, TUNNEL: 5.5}
    figure = Figure("CPU", 1.24, RATIO, at_most=1.3, key="cpu_starttls_postfix", sides=sides)
    text = page.documents({"relay": page.Result([figure], [], "Measured today.")})[page.PAGE]
    assert block(text, "comparison").endswith("| 12.5 | 10.1 | 7.25 | 15 | 5.5 |")
    assert "| CPU | 1.24× | at most 1.3 |" in block(text, "relay")
    assert block(text, "runs") == "- Measured today. Suites: `relay`."
    assert block(text, "workloads") == page.NOT_RECORDED


def test_a_workload_is_compared_with_the_faster_postfix_and_published_even_if_we_lose():
    results = {
        "workloads": page.Result([workload("large", 4, 5, 8)], [], ""),
        "backlog": page.Result([workload("queue", 120, 100, 40)], [], ""),
    }
    text = page.documents(results)[page.PAGE]
    assert block(text, "workloads").endswith("| large | 4 | 5 | 8 | 0.8× |\n| queue | 120 | 100 | 40 | 3× |")
    assert block(text, "misses") == "- queue: **3×** (target: at most 1.5)"


def test_times_from_a_busy_machine_are_not_published():
    figures = [
        workload(key, 987, 5, 8)._replace(is_void=True)
        for key in ("50_mb", "100_recipients", "outbound_messages", "backlog")
    ]
    texts = page.documents({"workloads": page.Result(figures, [], "")})
    assert "| 50_mb | not measured |" in texts[page.PAGE]
    assert "987" not in texts[page.PAGE] and "197" not in block(texts[SOURCE / "README.md"], "figures")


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
    summary = block(texts[page.PAGE], "idle_cost")
    assert "| Idle machine | Stock Postfix | Home |" in summary and "3.25" not in summary
    assert "| Processes (per hour) | 1 | 1,200 |\n| CPU time (s/hour) | 0.06 | 9.5 |" in summary
    assert "| Mail log (lines/day) | 0 | not measured |" in summary


def test_a_ratio_agrees_with_the_printed_figures():
    assert report.ratio(10.149, 10.051) == 1


def test_the_page_lists_each_miss_once():
    figures = [
        Figure("writes", 70, "MB", at_most=60),
        Figure("lines", 60, "a day", at_most=60),
        Figure("failover", math.inf, "s"),
    ]
    text = page.documents({"idle": page.Result(figures, ["flood"], "")})[page.PAGE]
    assert block(text, "misses").splitlines() == [
        "- writes: **70 MB** (target: at most 60)",
        "- failover: **never** (target: completes)",
        "- `flood` did not finish",
    ]
    assert block(text, "idle").splitlines()[2:] == ["| lines | 60 a day | at most 60 |  |"]


def test_rounding_does_not_hide_a_miss():
    assert Figure("wait", 1.00138, RATIO, at_most=1).measured == "1.0014×"
    assert Figure("wait", 0.99987, RATIO, at_most=1).measured == "1×"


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
