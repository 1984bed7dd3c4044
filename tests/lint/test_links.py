# SPDX-License-Identifier: GPL-3.0-or-later
"""The documents' links lead to files and headings that exist, and their translations have the same steps."""

import re

from tests.support.build import SOURCE


def anchors_of(path):
    headings = re.findall(r"^#+ (.*)$", path.read_text("utf-8"), re.M)
    return {re.sub(r"[^\w -]", "", heading.lower()).replace(" ", "-") for heading in headings}


def test_no_link_is_broken():
    broken = []
    for page in [*SOURCE.glob("*.md"), *SOURCE.glob("doc/**/*.md")]:
        for file, anchor in re.findall(r"\]\(([\w./-]*)(?:#([\w-]+))?\)", page.read_text("utf-8")):
            target = page.parent / file if file else page
            if not target.exists() or (anchor and anchor not in anchors_of(target)):
                broken.append(f"{page.relative_to(SOURCE)}: {file}#{anchor}")
    assert not broken


def test_the_spanish_pages_have_the_commands_that_the_tests_type():
    def commands(name):
        return re.findall(r"^```console\n(.*?)^```", (SOURCE / name).read_text("utf-8"), re.M | re.S)

    names = ("pool", "mail-clients", "replace-vps")
    guides = [(f"doc/how-to/{name}.md", f"doc/es/how-to/{name}.md") for name in names]
    for english, spanish in (("README.md", "README.es.md"), *guides):
        assert commands(english) and commands(spanish) == commands(english)
