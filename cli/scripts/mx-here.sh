# SPDX-License-Identifier: GPL-3.0-or-later
# shellcheck shell=sh disable=SC2154 # meshctl sets the variables of lib.sh
#
# For `meshctl leave`: runs the mx-here job on standard input, without root privileges.
set -eu
# shellcheck source=cli/scripts/lib.sh
. "$share/lib.sh"
meshd_job mx-here
