# SPDX-License-Identifier: GPL-3.0-or-later
"""`meshd --route-lookup`, with a scripted Postfix. tests/mta has the real one."""

import pytest

from tests.support import sandbox

ROUTES = f"luz.test active 10.66.0.2 25 {'ab' * 32}\nsol.test on-hold\n"
FOUND, NOT_FOUND = "9:OK routed,", "9:NOTFOUND ,"


@pytest.fixture
def ask(build, tmp_path):
    """Returns a function that writes `files`, looks up some domains, and returns the replies."""

    def run(files, *domains):
        for name, text in files.items():
            sandbox.write(f"{tmp_path}/var/lib/meshd/test/tables/{name}", text)
        requests = "".join(f"{len(domain) + 7}:routes {domain}," for domain in domains)
        argv = (build.meshd, "--prefix", str(tmp_path), "--net", "test", "--route-lookup")
        return sandbox.run(*argv, input=requests, check=False).stdout

    return run


@pytest.mark.parametrize("length", [0, 20, len(ROUTES)])
def test_finds_only_routed_domains_even_if_the_file_is_cut_short(ask, length):
    files = {"routes": ROUTES[:length], "routes.spare": ROUTES}
    assert ask(files, "luz.test", "sol.test", "www.luz.test", "x" * 2000) == 2 * FOUND + 2 * NOT_FOUND


@pytest.mark.parametrize("files", [{}, {"routes": "", "routes.spare": ""}], ids=["missing", "empty"])
def test_gives_no_answer_if_the_routes_are_lost(ask, files):
    """Postfix defers the mail, whereas "not found" would send it to the MX."""
    assert ask(files, "luz.test") == ""
