# SPDX-License-Identifier: GPL-3.0-or-later
"""Checks the documents' links, translations and quoted messages."""

import re

import pytest

from tests.support.build import SOURCE
from tests.support.languages import LANGUAGES, documents, messages, translated

ENGLISH_ONLY = ("demo.md", "reference/performance.md")
PAGES = sorted(
    str(path.relative_to(SOURCE / "doc"))
    for folder in ("doc", "doc/how-to", "doc/reference")
    for path in (SOURCE / folder).glob("*.md")
)
TRANSLATIONS = [("README.md", "README.es.md")] + [
    (f"doc/{page}", f"doc/es/{page}") for page in PAGES if page not in ENGLISH_ONLY
]


def read(name):
    return (SOURCE / name).read_text("utf-8")


def anchors_of(path):
    headings = re.findall(r"^#+ (.*)$", path.read_text("utf-8"), re.M)
    return {re.sub(r"[^\w -]", "", heading.lower()).replace(" ", "-") for heading in headings}


@pytest.mark.parametrize("language", LANGUAGES)
def test_no_link_is_broken(language):
    broken = []
    for page in documents(language):
        for file, anchor in re.findall(r"\]\(([\w./-]*)(?:#([\w-]+))?\)", page.read_text("utf-8")):
            target = page.parent / file if file else page
            if not target.exists() or (anchor and anchor not in anchors_of(target)):
                broken.append(f"{page.relative_to(SOURCE)}: {file}#{anchor}")
    assert not broken


def test_the_index_links_to_every_page():
    assert [page for page in PAGES if f"]({page})" not in read("doc/README.md")] == ["README.md"]


@pytest.mark.parametrize("english, spanish", TRANSLATIONS)
@pytest.mark.translation
def test_the_translation_has_the_same_outline_and_commands(english, spanish):
    pattern = re.compile(r"^#+ |^```console\n.*?^```", re.M | re.S)
    assert pattern.findall(read(spanish)) == pattern.findall(read(english))


def test_the_quick_start_matches_the_tested_guide():
    pattern = re.compile(r"^(?:vps|home)# meshctl .*", re.M)
    commands = pattern.findall(read("README.md"))
    assert commands and commands == pattern.findall(read("doc/getting-started.md"))


@pytest.mark.parametrize("folder, language", [("doc", "en"), translated("doc/es", "es")])
def test_errors_quoted_in_troubleshooting_exist(folder, language):
    """Block quotes are our messages, with "..." for the variable parts. Other programs' are code blocks."""
    texts = [" ".join(message.split()) for message in messages(language)]
    quotes = re.findall(r"^> (.+)", read(f"{folder}/troubleshooting.md"), re.M)
    assert quotes
    for quote in quotes:
        pattern = ".+".join(map(re.escape, quote.split("...")))
        assert any(re.search(pattern, text) for text in texts), quote
