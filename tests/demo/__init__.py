# SPDX-License-Identifier: GPL-3.0-or-later
"""The implementation of dev/demo.

full.py          five members with real servers: the story in tests/e2e/scenario.py
quick.py         three agents on loopback, without privileges or mail
loopback_vpn.c   the quick demo's substitute for a VPN
narrator.py      the screen and the transcript
"""
