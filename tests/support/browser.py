# SPDX-License-Identifier: GPL-3.0-or-later
"""Headless Chromium, driven by the DevTools protocol over a pair of pipes."""

import base64
import json
import os
import select
import subprocess
import tempfile
from pathlib import Path

from tests.support.sandbox import COMMAND_SECONDS

_OPTIONS = (
    "--headless",
    "--remote-debugging-pipe",  # reads descriptor 3, writes to 4
    "--disable-gpu",
    "--disable-background-networking",
    "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1",
)


class Browser:
    """One tab. Use it in a `with` statement. `.requests` has the URLs that the current page has loaded."""

    def __enter__(self):
        self._home = tempfile.TemporaryDirectory(prefix="chromium-", ignore_cleanup_errors=True)
        as_root = ["--no-sandbox"] if os.geteuid() == 0 else []  # its sandbox refuses to run as root
        self._process = subprocess.Popen(
            ["sh", "-c", 'exec chromium "$@" 3<&0 4>&1 </dev/null >/dev/null 2>&1', "-", *_OPTIONS, *as_root],
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            bufsize=0,
            env={"PATH": os.environ["PATH"], "HOME": self._home.name, "TMPDIR": self._home.name},
        )
        self._input, self._session, self._events = b"", {}, []
        target = self._call("Target.createTarget", url="about:blank")
        self._session = self._call("Target.attachToTarget", flatten=True, **target)
        self._call("Page.enable")
        self._call("Network.enable")
        return self

    def __exit__(self, *exception):
        self._process.communicate(timeout=COMMAND_SECONDS)  # it exits when its input ends
        self._home.cleanup()

    def _receive(self):
        while b"\0" not in self._input:
            assert select.select([self._process.stdout], [], [], COMMAND_SECONDS)[0], "Chromium timed out"
            data = self._process.stdout.read(1 << 20)
            assert data, "Chromium exited"
            self._input += data
        text, _, self._input = self._input.partition(b"\0")
        self._events.append(json.loads(text))
        return self._events[-1]

    def _call(self, method, **parameters):
        request = {"id": 1, "method": method, "params": parameters, **self._session}
        self._process.stdin.write(json.dumps(request).encode() + b"\0")
        while "id" not in (message := self._receive()):
            pass
        assert "result" in message, message
        return message["result"]

    def _events_of(self, method):
        return [event["params"] for event in self._events if event.get("method") == method]

    @property
    def requests(self):
        return [event["request"]["url"] for event in self._events_of("Network.requestWillBeSent")]

    def open(self, url, width=1000, language="en", scheme="light"):
        """Loads a page in a window `width` pixels wide. `scheme` is "light" or "dark"."""
        self._call(
            "Emulation.setDeviceMetricsOverride", width=width, height=1, deviceScaleFactor=1, mobile=False
        )
        self._call("Emulation.setUserAgentOverride", userAgent="test", acceptLanguage=language)
        self._call("Emulation.setEmulatedMedia", features=[{"name": "prefers-color-scheme", "value": scheme}])
        self._call("Emulation.setScrollbarsHidden", hidden=True)
        self._events.clear()
        self._call("Page.navigate", url=url)
        while not self._events_of("Page.loadEventFired"):
            self._receive()

    def evaluate(self, script):
        """Returns the value of a JavaScript expression. The page's content policy does not apply to it."""
        answer = self._call("Runtime.evaluate", expression=script, returnByValue=True)
        assert "exceptionDetails" not in answer, answer
        return answer["result"].get("value")

    def each(self, selector, expression="e.innerText"):
        """Returns the value of `expression` for each element `e` that matches a CSS selector."""
        return self.evaluate(f"[...document.querySelectorAll({json.dumps(selector)})].map(e => {expression})")

    def screenshot(self, path):
        """Writes the whole page into a PNG file."""
        clip = {**self._call("Page.getLayoutMetrics")["cssContentSize"], "scale": 1}
        picture = self._call("Page.captureScreenshot", clip=clip, captureBeyondViewport=True)
        Path(path).write_bytes(base64.b64decode(picture["data"]))
