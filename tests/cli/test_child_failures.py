# SPDX-License-Identifier: GPL-3.0-or-later
"""When a child process dies, a script must fail or produce its usual result, and must not damage a file.

tests/mta/test_relay_config.py does the same for the relay's configuration.
"""

import os
import shutil

import pytest

from tests.support import dying, sandbox

FILES = {
    "libre/meshd.conf": "name luz\nexit ana\nrelay no\npublish no\n",
    "undo/dns": "change\tlibre/meshd.conf\tpublish yes\tpublish no\n",
    "undo/smarthost": "smarthost\tlibre\n",
    "undo/relay": "instance\tlibre\n",
    "tinc/tinc.conf": "Name = fd00__1\nConnectTo = fd00__2\n",
    "tinc/hosts/fd00__2": "Address = 192.0.2.2\n",
    "wg/libre.conf": "[Interface]\n[Peer]\nPublicKey = two\n",
    "wg/libre.d/interface": "[Interface]\n",
    "wg/libre.d/peers/fd00__2": "[Peer]\nPublicKey = two\n",
}
PRELUDE = """
net=libre etc=libre tinc=tinc wireguard=wg vpn=tinc vpn_address=fd00::1 relay=yes part=test
port=1 ingress_port=2
id() { echo 0; }
nft() { :; }
systemctl() { :; }
meshctl() { :; }
wg() { false; }
rm() { case $* in *' /'[ev]*) ;; *) command rm "$@" ;; esac; }
run() { script=$1; shift; . "$share/$script"; }
"""
SCRIPTS = {
    "setting": "run lib.sh; ensure_setting relay yes",
    "undo_line": "run undo.sh publisher",
    "undo_smarthost": "run undo.sh smarthost",
    "tinc_peer": "run vpn.sh add-peer fd00::2 KEY 192.0.2.3",
    "wireguard_peer": "vpn=wireguard; run vpn.sh add-peer fd00::2 two",
    "firewall": "vpn=wireguard; run lib.sh; run setup/vpn.sh",
}
REFUSED = {
    "undo_active_relay": "run undo.sh relay",
    "stolen_wireguard_key": "vpn=wireguard; run vpn.sh check-peer fd00::3 two",
}


@pytest.mark.namespaces(seconds=5)
@pytest.mark.parametrize("name", SCRIPTS | REFUSED)
def test_each_file_is_either_unchanged_or_correct(build, tmp_path, name):
    root = tmp_path / "root"
    watched = [*FILES, "wg/libre.d/firewall.nft"]
    for variables in dying.environments(tmp_path / "bin"):
        shutil.rmtree(root, ignore_errors=True)
        for path, text in FILES.items():
            sandbox.write(f"{root}/{path}", text)
        environment = os.environ | variables | {"share": str(build.share)}
        script = PRELUDE + (SCRIPTS | REFUSED)[name]
        done = sandbox.run("sh", "-euc", script, cwd=root, env=environment, check=False)
        files = {path: (root / path).read_text() for path in watched if (root / path).exists()}
        victim = variables["VICTIM"]
        if not victim:
            assert (done.returncode != 0) == (name in REFUSED) == (files == FILES), done.stdout
            correct = files
        if done.returncode == 0:
            assert files == correct and name not in REFUSED, victim
        for path in watched:
            assert files.get(path) in (FILES.get(path), correct.get(path)), victim
