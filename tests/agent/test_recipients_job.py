# SPDX-License-Identifier: GPL-3.0-or-later
"""`meshd --job list-recipients`, with a scripted driver. tests/mta has the real mail servers."""

import json
import subprocess

import pytest

from tests.support import sandbox

DOMAINS = ["ana.test", "luz.test", "sol.test"]
DRIVER = """#!/bin/sh
cat >"${0%/*}/request"
echo '{"lists": []}'
"""


@pytest.mark.parametrize("listed", [[], DOMAINS[:1], DOMAINS[1:], DOMAINS])
def test_asks_the_server_only_about_domains_that_the_file_omits(build, tmp_path, listed):
    files = {"meshd.conf": "name ana\nvpn_address 10.66.0.1\nmta other\n", "friends": "", "blocked": ""}
    files |= {"domains": "", "recipients": "".join(f"eva@{domain}\n" for domain in listed)}
    for name, text in files.items():
        sandbox.write(f"{tmp_path}/etc/meshd/test/{name}", text)
    sandbox.write(f"{tmp_path}/other/driver", DRIVER, 0o755)
    output = subprocess.check_output(
        [build.meshd, "--prefix", tmp_path, "--net", "test", "--job", "list-recipients"],
        input=json.dumps({"domains": DOMAINS}),
        env={"MESHD_SHARE": tmp_path},
        text=True,
    )
    request = tmp_path / "other/request"
    asked = json.loads(request.read_text())["domains"] if request.exists() else []
    assert asked == [domain for domain in DOMAINS if domain not in listed]
    assert [each["domain"] for each in json.loads(output)["lists"]] == listed
