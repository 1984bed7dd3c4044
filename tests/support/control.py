# SPDX-License-Identifier: GPL-3.0-or-later
"""A scripted control socket, in place of a running meshd."""

import json
import os
import socketserver
import threading


class _Handler(socketserver.StreamRequestHandler):
    def handle(self):
        self.server.requests.append(self.rfile.readline().decode())
        if not self.server.results:
            self.wfile.write(self.server.reply)
        elif results := self.server.results.get(self.server.calls()[-1][0]):
            result = results.pop(0) if len(results) > 1 else results[0]
            self.wfile.write(json.dumps({"result": result}).encode() + b"\n")


class ControlSocket(socketserver.UnixStreamServer):
    """A context manager. Records each request line in .requests, and sends the bytes of .reply."""

    def __init__(self, directory):
        os.makedirs(directory, exist_ok=True)
        super().__init__(f"{directory}/control.sock", _Handler)
        os.chmod(self.server_address, 0o666)
        self.requests, self.reply, self.results = [], b"", {}
        threading.Thread(target=self.serve_forever, args=[0.01]).start()

    def __exit__(self, *error):
        self.shutdown()
        self.server_close()

    def answer(self, result):
        self.reply = json.dumps({"result": result}).encode() + b"\n"

    def answer_to(self, command, *results):
        """Replies to `command` with these results in order, repeating the last. Disables .reply."""
        self.results[command] = list(results)

    def calls(self):
        """Returns each request as a list of its command and its arguments."""
        return [[request["command"], *request["arguments"]] for request in map(json.loads, self.requests)]
