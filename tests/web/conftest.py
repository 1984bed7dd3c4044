# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs `meshctl serve` against canned meshd responses. tests/e2e covers a real meshd."""

import http.client
import json
import re
import socketserver
import subprocess
import tempfile
import threading
from pathlib import Path

import pytest

from tests.support.world import NET


class Site:
    """A web server on .port. The fake control socket replies with .answers[COMMAND], if present."""

    def __init__(self, build, prefix):
        self.meshctl = [build.meshctl, "--prefix", prefix, "--net", NET]
        self.reset()
        environment = {"TZ": "UTC", "MESHD_SHARE": build.share}
        self.process = subprocess.Popen(
            [*self.meshctl, "serve", "0"], env=environment, stdout=subprocess.PIPE
        )
        self.url = re.search(r"http://\S+", self.process.stdout.readline().decode())[0]
        self.port = int(re.search(r":(\d+)/", self.url)[1])

    def reset(self):
        self.answers = json.loads((Path(__file__).parent / "answers.json").read_text(encoding="utf-8"))
        self.status = self.answers["status"]

    def request(self, path, method="GET", **headers):
        """Returns the response, with its body as .text."""
        connection = http.client.HTTPConnection("127.0.0.1", self.port, timeout=60)
        connection.request(method, path, headers={name.replace("_", "-"): headers[name] for name in headers})
        response = connection.getresponse()
        response.text = response.read().decode()
        connection.close()
        return response


@pytest.fixture(scope="module")
def running_site(build):
    """Starts the server without a configuration or key."""

    class Handler(socketserver.StreamRequestHandler):
        def handle(self):
            command = json.loads(self.rfile.readline())["command"]
            if command in site.answers:
                self.wfile.write(json.dumps({"result": site.answers[command]}).encode())

    with tempfile.TemporaryDirectory(prefix="meshctl-") as prefix:
        directory = Path(prefix, "run/meshd", NET)
        directory.mkdir(parents=True)
        site = Site(build, prefix)
        with site.process, socketserver.UnixStreamServer(str(directory / "control.sock"), Handler) as meshd:
            threading.Thread(target=meshd.serve_forever, args=[0.05]).start()
            yield site
            meshd.shutdown()
            site.process.terminate()


@pytest.fixture
def site(running_site):
    running_site.reset()
    return running_site
