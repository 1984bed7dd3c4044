# SPDX-License-Identifier: GPL-3.0-or-later
"""Checks cross-references between SPEC.md, the code and the tests.

A citation is "SPEC 5.3", "SPEC 5.3, 8.1", "SPEC 4.1 to 4.5", or "SPEC 9" for a section. It goes in the
comment above a C test, or anywhere in a Python test.
"""

import ast
import re

from tests.lint import sources
from tests.support.build import SOURCE

SPEC = (SOURCE / "SPEC.md").read_text()
SECTIONS = re.findall(r"^## (\d+)\. ", SPEC, re.M)
NUMBERED = re.findall(r"^### (\d+\.\d+) (.*?)(?=^###? )", SPEC, re.M | re.S)
RULES = dict(NUMBERED)

NUMBER = r"\d+(?:\.\d+)?"
CITATION = re.compile(rf"\bSPEC[\s*#]+({NUMBER}(?:(?:,| to| and)[\s*#]+\d+\.\d+)*)")
C_TEST = re.compile(r"^(/\*(?:(?!\*/).)*\*/\n)?static void (\w+)\(void \*\*state\)", re.M | re.S)


def read(file):
    return (SOURCE / file).read_text()


def cited_in(text):
    """Returns the rule numbers cited in the text. For a range, returns only the endpoints."""
    return {number for numbers in CITATION.findall(text) for number in re.findall(NUMBER, numbers)}


def all_tests():
    """Yields the name of each test, and the text in which it can cite a rule."""
    for file in sources.c_files(("tests",)):
        for comment, name in C_TEST.findall(read(file)):
            yield name, comment
    for path in sorted((SOURCE / "tests").rglob("test_*.py")):
        text = path.read_text()
        lines = text.split("\n")
        for node in ast.walk(ast.parse(text)):
            if isinstance(node, ast.FunctionDef) and node.name.startswith("test_"):
                yield node.name, "\n".join(lines[node.lineno - 1 : node.end_lineno])


def test_rules_are_numbered_in_order_and_without_gaps():
    numbers = [tuple(map(int, number.split("."))) for number, _ in NUMBERED]
    assert numbers == sorted(set(numbers))
    assert not [
        (section, rule) for section, rule in numbers if rule > 1 and (section, rule - 1) not in numbers
    ]


def test_internal_references_resolve():
    prose = re.sub(r"`[^`]*`|TLS 1\.2", "", SPEC)
    assert set(re.findall(r"(?<![\d.])\d+\.\d+(?!\.?\d)", prose)) <= set(RULES)


def test_every_cited_rule_exists():
    code = sources.c_files() + sources.python_files() + sources.shell_files() + sources.other_code_files()
    others = [
        path for pattern in ("*.md", "doc/**/*.md", "tests/**/*.patch") for path in SOURCE.glob(pattern)
    ]
    known = {*RULES, *SECTIONS}
    assert not [f"{file}: {number}" for file in code + others for number in cited_in(read(file)) - known]


def test_every_rule_with_a_must_is_cited_by_a_test():
    tested = {number for name, text in all_tests() for number in cited_in(text)}
    assert not [number for number, text in RULES.items() if "MUST" in text and number not in tested]


def test_security_guarantees_cite_existing_tests():
    text = read("SECURITY.md")
    guarantees = re.findall(r"^(\d+)\. ", text.split("## Guarantees")[1].split("\n## ")[0], re.M)
    tests = dict(re.findall(r"^\| (\d+) \| (`.*) \|$", text, re.M))
    known = {name for name, _ in all_tests()}
    assert guarantees and list(tests) == guarantees
    assert set(re.findall(r"`(\w+)`", " ".join(tests.values()))) <= known
