# SPDX-License-Identifier: GPL-3.0-or-later
"""The lexicon example against an imitation of Cloudflare's API, while the public suffix list never arrives.

tests/systemd/test_automatic_dns.py runs the example under meshd, with PowerDNS's API.
"""

import http.server
import json
import shutil
import ssl
import threading
import urllib.parse

import pytest

from tests.support.build import SOURCE
from tests.support.machine import Machine

pytestmark = pytest.mark.sandbox(seconds=40)

API, LIST_HOSTS = "api.cloudflare.com", "publicsuffix.org raw.githubusercontent.com"
ZONES = ("example.org", "example.net")  # each name is also its zone's ID
OLD, NEW = "203.0.113.1", "203.0.113.2"


class Cloudflare(http.server.BaseHTTPRequestHandler):
    records = {zone: {OLD: f"mx.{zone}"} for zone in ZONES}  # address: name; the address is the record's ID

    def result(self):
        url = urllib.parse.urlsplit(self.path)
        query, path = dict(urllib.parse.parse_qsl(url.query)), url.path.split("/")[4:]
        if not path:
            return [{"id": zone, "name": zone} for zone in ZONES if query.get("name", zone) == zone]
        zone, records = path[0], self.records[path[0]]
        if self.command == "POST":
            record = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
            name = record["name"]
            records[record["content"]] = name if name.endswith(f".{zone}") else f"{name}.{zone}"
        elif self.command == "DELETE":
            del records[path[2]]
        elif len(path) == 2:
            return [
                {"id": address, "type": "A", "name": name, "content": address, "ttl": 60}
                for address, name in records.items()
                if query["name"] == name and query.get("content", address) == address
            ]
        return {"id": zone, "name": zone}

    def do_GET(self):
        if self.headers["Host"] != API:
            self.rfile.read()  # until the client gives up
            return
        reply = {"success": True, "result": self.result(), "result_info": {"page": 1, "total_pages": 1}}
        self.send_response(200)
        self.end_headers()
        self.wfile.write(json.dumps(reply).encode())

    do_POST = do_DELETE = do_GET


if shutil.which("lexicon"):  # Debian 13 has no such package

    def test_updates_each_domain_in_its_own_zone_without_the_suffix_list():
        luz = Machine("luz", "luz.test")
        names = ",".join(f"DNS:{name}" for name in (API, *LIST_HOSTS.split()))
        luz.sh(
            f"""echo 127.0.0.1 {API} {LIST_HOSTS} >>/etc/hosts
            mount -t tmpfs empty /usr/share/publicsuffix
            install {SOURCE}/doc/examples/dns-update-lexicon.sh /run
            openssl req -x509 -newkey ed25519 -noenc -subj /CN=test -addext subjectAltName={names} \
                -keyout /run/key -out /run/certificate"""
        )
        luz.write("/run/lexicon.yml", f"ttl: 60\ncloudflare:\n  auth_token: t\n  zone_id: {ZONES[0]}\n")
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(luz.path("/run/certificate"), luz.path("/run/key"))
        with luz.network():
            server = http.server.ThreadingHTTPServer(("127.0.0.1", 443), Cloudflare)
        server.socket = context.wrap_socket(server.socket, server_side=True)
        threading.Thread(target=server.serve_forever, daemon=True).start()
        for zone in ZONES:
            luz.sh(
                "export REQUESTS_CA_BUNDLE=/run/certificate;"
                f" sh /run/dns-update-lexicon.sh cloudflare mx.{zone} {NEW}"
            )
        server.shutdown()
        assert Cloudflare.records == {zone: {NEW: f"mx.{zone}"} for zone in ZONES}
