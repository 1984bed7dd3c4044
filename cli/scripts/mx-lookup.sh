# SPDX-License-Identifier: GPL-3.0-or-later
# shellcheck shell=sh
#
# Runs the job "$1", mx-lookup or mx-here, on standard input and without root privileges.
set -eu
. "$share/lib.sh"
meshd_job "$1"
