# SPDX-License-Identifier: GPL-3.0-or-later
"""A policy service for Postfix's spawn(8) that is as strict about SPF as the large providers.

A sender must pass; a domain without a record does not. The null sender is checked by its HELO name, which
needs no record. World.require_spf() copies this file to the receiver.
"""

import sys

import spf


def action(request):
    result, _ = spf.check2(request["client_address"], request["sender"], request["helo_name"])
    if result == "pass" or (result == "none" and not request["sender"]):
        return f"PREPEND Received-SPF: {result} client-ip={request['client_address']}"
    return f"451 4.7.24 SPF: {result}" if result == "temperror" else f"550 5.7.23 SPF: {result}"


def main():
    request = {}
    for line in sys.stdin:
        name, _, value = line.rstrip("\n").partition("=")
        request[name] = value
        if not name:
            print(f"action={action(request)}\n", flush=True)


if __name__ == "__main__":
    main()
