# SPDX-License-Identifier: GPL-3.0-or-later
# shellcheck shell=sh
#
# For `meshctl leave`: runs the mx-here job on standard input, without root privileges.
set -eu
. "$share/lib.sh"
meshd_job mx-here
