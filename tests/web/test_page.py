# SPDX-License-Identifier: GPL-3.0-or-later
"""Tests the status page in Chromium. Set SCREENSHOTS=DIRECTORY to save each layout."""

import itertools
import os

import pytest

from tests.support.browser import Browser
from tests.web.communities import community

pytestmark = pytest.mark.slow

DETAILS = "details"
LAPTOP_WIDTH, LAPTOP_HEIGHT = 1280, 640  # without the browser's toolbars
ATTACK = "'\"></title></style><img src=//eve.example/x onerror=alert(1)><script>alert(1)</script>&lt;"


@pytest.fixture(scope="module")
def browser():
    with Browser() as browser:
        yield browser


def replace_strings(value, text):
    """Returns a copy of a response with every string, except codes, replaced by `text`."""
    if isinstance(value, dict):
        return {
            key: child if key in ("code", "event", "priority", "stage") else replace_strings(child, text)
            for key, child in value.items()
        }
    if isinstance(value, list):
        return [replace_strings(child, text) for child in value]
    return text if isinstance(value, str) else value


def test_page_is_self_contained_and_has_no_scripts(site, browser):
    browser.open(site.url)
    assert [url for url in browser.requests if not url.startswith("data:")] == [site.url]
    assert browser.each("script") == []


def test_the_tabs_link_to_each_other(site, browser):
    for here, other in itertools.permutations([site.url, site.url + DETAILS]):
        browser.open(here)
        assert browser.each("nav a[aria-current=false]", "e.href") == [other]


@pytest.mark.parametrize("language", ["en", "es"])
def test_a_home_with_one_relay_fits_a_laptop_screen(site, browser, language):
    def sections():
        browser.open(site.url, LAPTOP_WIDTH, language)
        assert browser.evaluate("document.documentElement.scrollHeight") <= LAPTOP_HEIGHT
        assert browser.each(".path .state", "e.scrollWidth - e.clientWidth") == [0]
        return browser.each("section", "e.id")

    domain, relay = site.status["domains"][0], site.status["relay_paths"][0]
    site.answers.update(queue=[], members=community(2, 1))
    site.status.update(domains=[domain], relay_paths=[relay], outbound={"state": "verified"})
    site.status.update(
        state="mail_arrives", cause=None, warnings=[], waiting={}, kept={}, quarantine_messages=0
    )
    assert sections() == ["path", "sending"]

    relay.update(standing="no_session", in_dns=False)
    domain["diagnosis"] = {"code": "relay_not_connected", "member": relay, "needs_action": True}
    site.status.update(state="failing", cause=domain["diagnosis"], outbound={"state": "broken"})
    assert sections() == ["findings", "path", "sending"]
    assert "meshctl doctor" in browser.each("#findings pre")[0]


def test_diagram_shows_relay_states_and_proportional_bands(site, browser):
    browser.open(site.url)
    assert browser.each("#path .path li", "e.innerText.split(/\\s+/).join(' ')") == [
        "ana OK 60%",
        "rosa OK 30%",
        "paz failing, not in DNS 10%",
    ]
    # Measure each band at its left edge. A withdrawn relay has only a dashed line.
    covered = "[...Array(300).keys()].filter(y => e.isPointInFill(new DOMPoint(0.1, y))).length"
    ana, rosa = browser.each("#path svg:first-of-type path:not(.cut)", covered)
    assert 1.7 < ana / rosa < 2.1


@pytest.mark.parametrize("width", [LAPTOP_WIDTH, 360])
def test_a_dead_home_gets_no_mail_and_its_fix_comes_first(site, browser, width):
    cause = {"code": "mta_down", "domain": "luz.example", "needs_action": True}
    site.status.update(state="failing", cause=cause, kept={})
    for domain in site.status["domains"]:
        browser.open(site.url, width)
        assert browser.each("#path svg", "e.querySelectorAll('path:not(.cut)').length") == [2, 2]
        domain["diagnosis"], domain["stages"][0]["state"] = cause, "broken"
    browser.open(site.url, width)
    if directory := os.environ.get("SCREENSHOTS"):
        browser.screenshot(f"{directory}/dead-home-{width}.png")
    assert browser.each("#path svg", "e.querySelectorAll('path:not(.cut)').length") == [2, 0]
    assert browser.each("section", "e.id")[:3] == ["findings", "outage", "path"]
    assert browser.each("#findings pre")[0].startswith("Restart the mail server")


def test_weekly_chart_shows_when_a_relay_stopped(site, browser):
    browser.open(site.url + DETAILS)
    assert browser.each("#week td:nth-child(2)") == ["4min ago", "11min ago", "2d ago"]
    assert browser.each("#week svg", "e.querySelectorAll('.messages').length") == [7, 7, 5]
    assert browser.each("#week svg", "e.lastElementChild.classList[0]") == ["canaries", "canaries", "hours"]


def test_shows_findings_queues_and_quarantine(site, browser):
    browser.open(site.url)
    assert ":\n  meshctl " in browser.each("#findings pre")[0]
    assert browser.each(".figure") == ["7", "2"]
    assert "paz.example, queued here" in browser.each("#queues li")[0]


def test_queues_include_outbound_mail(site, browser):
    site.answers["queue"] = []
    site.status["queued_outbound"] = 4
    site.status["outbound"] = {"queued": 1, "exits": [{"name": "ana", "report": {"stuck": {"count": 2}}}]}
    browser.open(site.url)
    assert browser.each("#queues .figure") == ["7"]
    assert browser.each("#queues li")[2] == "Outbound mail, queued at ana\n2 recipients"


def test_an_outage_is_shown_once_for_all_domains(site, browser):
    site.status["warnings"] = []
    for domain in site.status["domains"]:
        domain["diagnosis"] = {"code": "vpn_down", "domain": domain["domain"], "needs_action": True}
    site.status["cause"] = site.status["domains"][0]["diagnosis"]
    browser.open(site.url)
    assert browser.each("#findings h3") == ["Problem: your VPN is down"]


def test_weekly_table_has_one_labeled_value_per_line_on_a_phone(site, browser):
    browser.open(site.url + DETAILS, 360)
    cells = "#week tr:last-child td"
    assert len(set(browser.each(cells, "e.getBoundingClientRect().top"))) == 5
    assert browser.each(cells, "getComputedStyle(e, '::before').content")[3] == '"Messages"'


def test_shows_queued_mail_and_delivered_backlog(site, browser):
    browser.open(site.url)
    assert browser.each("#outage p") == [
        "2 messages are waiting at paz.",
        "To read queued mail in the meantime:\n  meshctl rescue Maildir",
        "ana and rosa delivered 12 queued messages, most recently 3h 3min ago.",
    ]


def test_shows_queued_mail_without_rescue_once_mail_arrives(site, browser):
    site.status.update(state="mail_arrives", kept={"messages": 0})
    browser.open(site.url)
    assert browser.each("#outage p") == ["2 messages are waiting at paz.", "", ""]


@pytest.mark.parametrize(
    "size, friends, drawn", [(3, 2, 3), (40, 1, 2), (9, 3, 9), (30, 5, 30), (1000, 12, 13), (300, 256, 64)]
)
@pytest.mark.parametrize("width, language, scheme", [(1000, "en", "light"), (360, "es", "dark")])
def test_community_diagram_is_legible(site, browser, size, friends, drawn, width, language, scheme):
    site.answers["members"] = community(size, friends)[::-1]
    browser.open(site.url, width, language, scheme)
    if directory := os.environ.get("SCREENSHOTS"):
        browser.evaluate("document.querySelectorAll('body > :not(#mesh)').forEach(each => each.remove())")
        browser.screenshot(f"{directory}/community-{size}-{width}.png")
    ring, *labels = browser.each(".ring, .ring text", "e.getBoundingClientRect().toJSON()")
    axes = (("left", "right"), ("top", "bottom"))
    assert len(labels) == drawn
    for label in labels:
        assert all(ring[start] <= label[start] and label[end] <= ring[end] for start, end in axes)
    for a, b in itertools.combinations(labels, 2):
        assert any(a[end] <= b[start] or b[end] <= a[start] for start, end in axes)
    assert len(browser.each(".chords .bad", "e.tagName")) == (friends > 1)
    assert sum(map(int, browser.each(".legend svg + b"))) == size


def test_each_friend_has_a_row(site, browser):
    browser.open(site.url + DETAILS)
    assert browser.each("#friends tr", "[...e.cells].map(cell => cell.innerText)")[1:] == [
        ["ana", "connected, reports: draining", "yes", "no", "0"],
        ["paz", "not connected, seen 1h 30min ago", "yes", "yes", "2"],
        ["rosa", "connected", "yes", "yes", "0"],
    ]
    assert "the publishers: luz, rosa" in browser.each("#trusted li")


def test_a_disconnected_relay_is_not_green_and_its_queue_is_unknown(site, browser):
    site.status["relay_paths"][0].update(standing="no_session", state="broken")
    next(each for each in site.answers["members"] if each["name"] == "ana")["connected"] = False
    browser.open(site.url)
    assert browser.each("#path .path li .state")[0] == "failing"
    browser.open(site.url + DETAILS)
    assert browser.each("#friends td.number")[0] == "unknown"


def test_shows_dns_records_with_their_states(site, browser):
    site.status["dns_records"][1].update(state="later", note="blocked")
    browser.open(site.url + DETAILS)
    assert browser.each("#dns .state") == ["OK", "later", "keep"]
    assert browser.each("#dns code")[:2] == ["@", f"10 {site.status['mx']}."]
    assert "Don't add" in browser.each("#dns .records p")[-1]
    assert browser.each("#listings li") == ["paz not listed: withdrawn by the member"]


def test_describes_events_and_shows_every_error(site, browser):
    browser.open(site.url + DETAILS)
    assert browser.each("#events p") == [
        "paz's mail server is down; queuing its mail.\nConnection refused",
        "Connected to rosa.",
        "Started relaying for paz.example.",
        "zone not written",
    ]


def test_event_text_follows_finding_detail(site, browser):
    event = {
        "event": "warning_raised",
        "cause": "mx_addresses_wrong",
        "detail": "draining",
        "domain": "luz.example",
    }
    site.answers["log"] = [event, {**event, "member": "ana"}]
    browser.open(site.url + DETAILS)
    assert browser.each("#events p") == [
        "Warning: your MX still points to ana",
        "Warning: your MX still points to another member",
    ]


def test_a_long_record_is_not_cut_off_on_a_phone(site, browser):
    site.status["dns_records"][0].update(type="TLSA", value="3 1 1 " + "ab" * 32)
    browser.open(site.url + DETAILS, 420)
    assert set(browser.each("#dns td", "e.scrollWidth - e.clientWidth")) == {0}
    assert browser.each("header p", "e.offsetHeight")[0] < 60


@pytest.mark.parametrize("tab", ["", DETAILS])
def test_escapes_every_string_from_meshd(site, browser, tab):
    elements = []
    for text in ("harmless", ATTACK):
        site.answers = replace_strings(site.answers, text)
        browser.open(site.url + tab)
        elements.append(browser.each("*", "[e.tagName, ...e.getAttributeNames()]"))
    assert elements[0] == elements[1]
    assert ATTACK in browser.each("q")


def test_csp_blocks_injected_scripts(site, browser):
    browser.open(site.url)
    inject = "s = document.createElement('script'); s.text = 'ran = true'; document.body.append(s)"
    assert browser.evaluate(f"ran = false; {inject}; ran") is False


@pytest.mark.parametrize("width, language, scheme", [(1000, "en", "light"), (360, "es", "dark")])
@pytest.mark.parametrize("tab", ["", DETAILS])
def test_it_fits_the_window(site, browser, tab, width, language, scheme):
    browser.open(site.url + tab, width, language, scheme)
    if directory := os.environ.get("SCREENSHOTS"):
        browser.screenshot(f"{directory}/{tab or 'overview'}-{width}.png")
    assert browser.evaluate("document.documentElement.lang") == language
    site.answers = replace_strings(site.answers, "w" * 100)
    browser.open(site.url + tab, width, language, scheme)
    assert browser.evaluate("document.documentElement.scrollWidth") <= width


@pytest.mark.translation
def test_the_page_is_translated(site, browser):
    browser.open(site.url + DETAILS, language="es")
    assert browser.each("#week h2") == ["Últimos 7 días"]
