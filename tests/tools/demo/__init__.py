# SPDX-License-Identifier: GPL-3.0-or-later
"""The implementation of dev/demo.

full.py          five members in network namespaces: the story in tests/e2e/scenario.py
narrator.py      the screen and the transcript
prompt.py        --play, in every mode. It drives a Lab: full_lab.py or loopback_lab.py
sender.py        the external sender's messages

Without namespaces, three members (four with --play) share the loopback interface:

loopback.py      runs the demo with mail (--loopback) or without it (--quick)
story.py         the steps of both
agents.py        the members' agents, which need no privileges
servers.py       adds Postfix, the name servers and a sender
footprint.py     what the servers need outside the demo's directory, and its removal
processes.py     daemons that never outlive the demo
bin/             keeps meshctl and systemctl at the prompt away from the host's services
loopback_vpn.c   the substitute for a VPN and public addresses
"""
