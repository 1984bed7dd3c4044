# SPDX-License-Identifier: GPL-3.0-or-later
"""Fixtures for the tests of meshctl alone."""

import tempfile

import pytest

pytest.register_assert_rewrite("tests.cli.server")

from tests.cli.server import NET, Server  # noqa: E402
from tests.support.control import ControlSocket  # noqa: E402


@pytest.fixture
def blank(build):
    """A server before `meshctl init`. The prefix is short enough to fit in a Unix socket path."""
    with tempfile.TemporaryDirectory(prefix="meshctl-") as prefix:
        yield Server(build, prefix)


@pytest.fixture
def server(blank):
    """The member luz, at 10.66.0.21."""
    blank.init()
    return blank


@pytest.fixture
def key_line_of(build):
    """A function that creates another member, and returns its key line."""

    def create(name, address="10.66.0.11"):
        with tempfile.TemporaryDirectory(prefix="meshctl-") as prefix:
            other = Server(build, prefix)
            other.init(name=name, address=address)
            return other.key_line()

    return create


@pytest.fixture
def daemon(server):
    """A control socket that records each request in .requests, and sends .reply."""
    with ControlSocket(server.prefix / "run/meshd" / NET) as fake:
        yield fake
