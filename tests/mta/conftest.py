# SPDX-License-Identifier: GPL-3.0-or-later
"""Fixtures for the tests with real MTAs.

Each test class runs in its own sandbox and selects an MTA with `mta_class`. Its tests share that server, but
each uses a new domain and home address, so the MTA's caches do not carry over.
"""

import itertools

import pytest

from tests.mta import fake_smtp, servers

_home_numbers = itertools.count(21)


class Home(fake_smtp.Server):
    """A scripted ingress with a unique domain, and the relay's route to it.

    It can send replies that the real ingress (see ingress.py) never would.
    """

    has_implicit_tls = True
    port = 2525

    def __init__(self, relay, certificate):
        number = next(_home_numbers)
        self.domain, self.address = f"luz{number}s.test", f"10.66.0.{number}"
        self.user = f"luz@{self.domain}"
        self.pin = certificate.pin
        self._relay = relay
        super().__init__(self.address, self.port, certificate)

    def route(self, state, pin=None):
        self._relay.set_routes(f"{self.domain} {state} {self.address} {self.port} {pin or self.pin}")

    def route_through_queue(self, pin=None):
        """Activates the route and forces all mail through the relay's queue."""
        self.is_down_for_milter = True
        self.route("active", pin)


@pytest.fixture(scope="class")
def mta(request, build):
    """The class's MTA, installed but not running."""
    return request.cls.mta_class(build)


@pytest.fixture(scope="class")
def relay(mta):
    """The class's MTA, which is servers.Relay, running."""
    mta.start()
    return mta


@pytest.fixture(scope="class")
def certificate(mta):
    """The certificate of every honest home."""
    return fake_smtp.Certificate("home")


@pytest.fixture
def new_home(relay, certificate):
    """A function that starts a Home, which has no route yet. The relay's queue is emptied after the test."""
    homes = []

    def start():
        homes.append(Home(relay, certificate))
        return homes[-1]

    yield start
    relay.empty_queue()
    for home in homes:
        home.close()


@pytest.fixture
def home(new_home):
    return new_home()


@pytest.fixture
def sender_mx(mta):
    """The server that receives the bounces to sender.example."""
    with fake_smtp.Server(servers.SENDER_MX) as server:
        yield server
