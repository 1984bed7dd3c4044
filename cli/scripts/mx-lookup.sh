# SPDX-License-Identifier: GPL-3.0-or-later
# shellcheck shell=sh disable=SC2154 # meshctl sets the variables of lib.sh
#
# For `meshctl domain add`: runs the mx-lookup job on standard input, without root privileges.
set -eu
# shellcheck source=cli/scripts/lib.sh
. "$share/lib.sh"
meshd_job mx-lookup
