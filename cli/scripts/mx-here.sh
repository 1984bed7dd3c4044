# SPDX-License-Identifier: GPL-3.0-or-later
# shellcheck shell=sh disable=SC2154 # meshctl sets the variables of lib.sh
#
# For `meshctl leave`: runs the job mx-here on standard input, without root's rights.
set -eu
# shellcheck source=cli/scripts/lib.sh
. "$share/lib.sh"
meshd_job mx-here
