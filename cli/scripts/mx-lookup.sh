# SPDX-License-Identifier: GPL-3.0-or-later
# shellcheck shell=sh
#
# For `meshctl domain add`: runs the mx-lookup job on standard input, without root privileges.
set -eu
. "$share/lib.sh"
meshd_job mx-lookup
