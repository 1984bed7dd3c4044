# SPDX-License-Identifier: GPL-3.0-or-later
"""The status page, as Chromium shows it. With SCREENSHOTS=DIRECTORY, each layout is also saved there."""

import os

import pytest

from tests.support.browser import Browser

pytestmark = pytest.mark.slow

ATTACK = "'\"></title></style><img src=//eve.example/x onerror=alert(1)><script>alert(1)</script>&lt;"


@pytest.fixture(scope="module")
def browser():
    with Browser() as browser:
        yield browser


def with_texts(value, text):
    """Returns an answer in which each string but the codes of findings is `text`."""
    if isinstance(value, dict):
        return {key: child if key == "code" else with_texts(child, text) for key, child in value.items()}
    if isinstance(value, list):
        return [with_texts(child, text) for child in value]
    return text if isinstance(value, str) else value


def test_it_is_one_file_without_a_script(site, browser):
    browser.open(site.url)
    assert [url for url in browser.requests if not url.startswith("data:")] == [site.url]
    assert browser.each("script") == []


def test_each_relay_has_its_state_its_share_and_a_band_that_wide(site, browser):
    browser.open(site.url)
    assert browser.each("#path .path li", "e.innerText.split(/\\s+/).join(' ')") == [
        "ana proven 60 %",
        "rosa proven 30 %",
        "paz broken, not in DNS 10 %",
    ]
    # How many points of the left edge lie inside each band; a relay out of DNS has only a dashed line.
    covered = "[...Array(300).keys()].filter(y => e.isPointInFill(new DOMPoint(0.1, y))).length"
    ana, rosa = browser.each("#path svg:first-of-type path:not(.cut)", covered)
    assert 1.7 < ana / rosa < 2.1


def test_the_week_shows_when_a_relay_stopped(site, browser):
    browser.open(site.url)
    assert browser.each("#week td:nth-child(2)") == ["4 min ago", "11 min ago", "2 d ago"]
    assert browser.each("#week svg", "e.querySelectorAll('.messages').length") == [7, 7, 5]
    assert browser.each("#week svg", "e.lastElementChild.classList[0]") == ["canaries", "canaries", "hours"]


def test_findings_queues_quarantine_and_events_are_there(site, browser):
    browser.open(site.url)
    assert "To do: " in browser.each("#findings pre")[0]
    assert browser.each(".figure") == ["5", "2", "3 / 3"]
    assert "paz.example, here" in browser.each("#queues li")[0]
    assert browser.each("#events span")[0] == site.answers["log"][-1]["line"]


def test_no_string_of_meshd_becomes_markup(site, browser):
    elements = []
    for text in ("harmless", ATTACK):
        site.answers = with_texts(site.answers, text)
        browser.open(site.url)
        elements.append(browser.each("*", "[e.tagName, ...e.getAttributeNames()]"))
    assert elements[0] == elements[1]
    assert browser.each("#events span")[0] == ATTACK


def test_the_browser_would_run_no_script_that_got_in(site, browser):
    browser.open(site.url)
    inject = "s = document.createElement('script'); s.text = 'ran = true'; document.body.append(s)"
    assert browser.evaluate(f"ran = false; {inject}; ran") is False


@pytest.mark.parametrize("width, language, scheme", [(1000, "en", "light"), (360, "es", "dark")])
def test_it_fits_the_window(site, browser, width, language, scheme):
    browser.open(site.url, width, language, scheme)
    if directory := os.environ.get("SCREENSHOTS"):
        browser.screenshot(f"{directory}/page-{width}.png")
    assert browser.each("#week h2") == [{"en": "The past week", "es": "La última semana"}[language]]
    site.answers = with_texts(site.answers, "w" * 100)
    browser.open(site.url, width, language, scheme)
    assert browser.evaluate("document.documentElement.scrollWidth") <= width
