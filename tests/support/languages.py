# SPDX-License-Identifier: GPL-3.0-or-later
"""The messages and documents in each language.

A test that a missing or outdated translation can break must be marked `translation`, so that it does not
block contributors. dev/release runs those tests.
"""

import ast
import functools
import re

import pytest

from tests.support import sandbox
from tests.support.build import SOURCE


def translated(*values):
    """Returns test parameters that are marked `translation`."""
    return pytest.param(*values, marks=pytest.mark.translation)


LANGUAGES = ["en", translated("es")]


@functools.cache
def catalog(language):
    """Returns the forms of each message, English first. For "en", they are extracted from the sources."""
    if language == "en":
        text = sandbox.run(SOURCE / "dev/translations", "--template").stdout
    else:
        text = sandbox.read(SOURCE / f"po/{language}.po")
    pattern = re.compile(r'^msg(?:id|str)\S* ((?:".*"\n)+)', re.M)
    entries = (pattern.findall(entry + "\n") for entry in text.split("\n\n"))
    return [[ast.literal_eval(f"({form})") for form in forms] for forms in entries]


def messages(language):
    return [form for forms in catalog(language) for form in forms]


def documents(language, pattern="*.md"):
    """Returns the paths of the matching files in the top directory, doc/ and tests/."""
    paths = {*SOURCE.glob(pattern), *SOURCE.glob(f"doc/**/{pattern}"), *SOURCE.glob(f"tests/{pattern}")}
    spanish = {SOURCE / "README.es.md", *SOURCE.glob("doc/es/**/*")}
    return sorted(paths & spanish if language == "es" else paths - spanish)
