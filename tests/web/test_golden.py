# SPDX-License-Identifier: GPL-3.0-or-later
"""Golden files for the page markup and metric samples. test_page.py tests the page in a browser.

After an intended change, run this and review the diff: UPDATE_SCREENS=1 pytest tests/web/test_golden.py
"""

import json
import re
from pathlib import Path

from tests.support.build import SOURCE
from tests.support.golden import assert_golden, changed_lines

HERE = Path(__file__).parent


def markup(site):
    """Returns both tabs without the CSS, version and finding texts (tests/cli/screens covers those)."""
    page = site.request("/").text + site.request("/details").text.partition("</header>")[2]
    page = re.sub(r"<p>[^<]+(?=</p><(pre|blockquote|q)\b)", "<p>...", page)
    page = re.sub(r"(<style>|<pre>|<span>correomesh )[^<]+", r"\1...", page)
    return re.sub(
        r"(<rect class='(\w+)'[^>]*>)(?:<rect class='\2'[^>]*/>)+(?=<rect class='\2')", r"\1...", page
    )


def test_an_offline_home_is_drawn_as_failing_instead_of_its_relays(site):
    site.status.update(state="failing", cause={"code": "offline", "needs_action": True})
    for relay in site.status["relay_paths"]:
        relay["state"] = "broken"
    diagram = site.request("/").text.partition("<div class='path'")[2].partition("</div>")[0]
    assert set(re.findall(r"<li class='(\w+)'", diagram)) == {"unsure"}
    assert "<p class='end bad'>" in diagram


def test_a_warning_for_three_domains_is_shown_once(site):
    domains = ["a.example", "b.example", "c.example"]
    site.status["warnings"] = [{"code": "mx_sts_former_relay", "domain": each} for each in domains]
    page = site.request("/").text
    assert page.count("could take over that name") == 1 and ", ".join(domains) in page


def test_page_markup(site):
    def add(title):
        pages.append(markup(site))
        screens.append((title, changed_lines(*pages[-2:])))

    for relay in site.status["relay_paths"]:
        relay["days"] = relay["days"][::3]
    pages = [markup(site)]
    screens = [("a home with problems", pages[0])]
    site.status.update(warnings=[], quarantine_messages=0, kept={}, only_link={"name": "ana"})
    site.status["listings"] *= 2
    site.status["domains"][1]["diagnosis"] = None
    site.status["domains"][0]["stages"][0]["state"] = "broken"
    site.answers["queue"] = [{"domain": f"{name}.example", "count": 1} for name in "abcdefghi"]
    site.answers["log"] = [{"event": "warning_raised", "cause": name} for name in "abcdefghijk"]
    add("many queues and events")
    site.answers = {
        **dict.fromkeys(site.answers, []),
        "status": {"name": "luz", "state": "unconfigured", "setup_step": "domain"},
    }
    pages.append(markup(site))
    screens.append(("a new server", pages[-1]))
    site.answers["status"]["domains"] = [{"domain": "luz.example"}]
    add("its first domain")
    site.answers["status"]["relay_paths"] = [{"name": "ana", "in_dns": True, "state": "untested"}]
    add("its first relay")
    assert_golden(HERE / "page.txt", screens)


def test_metric_samples(site):
    samples = re.sub(r"(?m)^#.*\n", "", site.request("/metrics").text)
    assert_golden(HERE / "metrics.txt", [("answers.json", samples)])


def test_every_finding_has_a_complete_title_as_an_event(site):
    for finding in json.loads((SOURCE / "tests/cli/screens/findings.json").read_text(encoding="utf-8")):
        event = {name: finding[name] for name in ("detail", "failure", "domain") if name in finding}
        site.answers["log"] = [{**event, "event": "warning_cleared", "cause": finding["code"]}]
        title = re.search("Resolved: (.*?)</p>", site.request("/details").text)[1]
        assert re.fullmatch(r"\w\S*( [\w(]\S*)+", title), finding
