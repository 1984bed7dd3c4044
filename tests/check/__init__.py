# SPDX-License-Identifier: GPL-3.0-or-later
"""The parts of dev/check.

run.py       its stages, their order, and the count of the results
progress.py  shows how far the running stages are
"""
