#!/bin/sh
# SPDX-License-Identifier: GPL-3.0-or-later
#
# ingress-rules.sh NET: lets meshd-ingress connect to the local mail server from the original client's
# address. Root runs it before the ingress starts. agent/ingress/transparent.h explains the ports and the
# addresses. It can be repeated, and IPv6 may be missing.
set -eu
TABLE=109
port=$(meshd-ingress --net "$1" --server-port)

# add_rules -4|-6 ADDRESS/LENGTH
add_rules() {
	rule="pref $TABLE ipproto tcp sport $port dport 954-988 lookup $TABLE protocol kernel"
	ip "$1" address replace "$2" dev lo &&
		ip "$1" route replace local default dev lo table $TABLE || return
	# shellcheck disable=SC2086 # the rule is several words
	ip "$1" rule del $rule 2>/dev/null || :
	# shellcheck disable=SC2086
	ip "$1" rule add $rule
}

add_rules -4 169.254.25.25/32
add_rules -6 fd42:6d65:7368:ffff::25/128 2>/dev/null || :
