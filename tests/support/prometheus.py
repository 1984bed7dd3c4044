# SPDX-License-Identifier: GPL-3.0-or-later
"""A real Prometheus on a member's machine, set up per doc/how-to/monitoring.md but with short intervals."""

import json
import re
import textwrap

from tests.support import sandbox
from tests.support.build import SOURCE

_DIRECTORY = "/var/lib/prometheus-test"


class Prometheus:
    """A context manager. `machine` only needs Machine's write() and sh() methods."""

    def __init__(self, machine):
        self._machine = machine

    def __enter__(self):
        manual = sandbox.read(SOURCE / "doc/how-to/monitoring.md")
        config = textwrap.dedent(re.search(r"^    rule_files:\n(    .*\n)+", manual, re.M)[0])
        config = config.replace("/usr/share/meshd", _DIRECTORY)
        config += "global: {scrape_interval: 2s, evaluation_interval: 2s}\n"
        rules = re.sub(r"for: \w+", "for: 2s", sandbox.read(SOURCE / "doc/alerts.yml"))
        self._machine.write(f"{_DIRECTORY}/prometheus.yml", config)
        self._machine.write(f"{_DIRECTORY}/alerts.yml", rules)
        options = "--config.file=prometheus.yml --storage.tsdb.path=data --web.listen-address=127.0.0.1:9090"
        self._machine.sh(f"cd {_DIRECTORY}; prometheus {options} >log 2>&1 & echo $! >pid")
        return self

    def __exit__(self, *exception):
        self._machine.sh(f"kill $(cat {_DIRECTORY}/pid)")

    def query(self, expression):
        """Returns the labels of each series that currently matches a PromQL expression."""
        self._machine.write(f"{_DIRECTORY}/query", expression)
        curl = f"curl -sS --data-urlencode query@{_DIRECTORY}/query http://127.0.0.1:9090/api/v1/query"
        output = self._machine.sh(curl)
        assert output.startswith('{"status":"success"'), output
        return [series["metric"] for series in json.loads(output)["data"]["result"]]

    def wait_for_series(self, expression):
        return sandbox.wait_until(f"Prometheus has {expression}", lambda: self.query(expression), 240, 1)

    def wait_for_alert(self, name):
        """Returns the labels of the alert with this name, once it fires."""
        return self.wait_for_series(f'ALERTS{{alertname="{name}", alertstate="firing"}}')[0]
