# SPDX-License-Identifier: GPL-3.0-or-later
"""The implementation of dev/check.

run.py       runs the stages and counts the results
journal.py   remembers what has passed, for --resume
plugin.py    the part that runs inside pytest
progress.py  displays the progress of running stages
"""
