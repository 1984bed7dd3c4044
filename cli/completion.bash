# SPDX-License-Identifier: GPL-3.0-or-later
# shellcheck shell=bash
#
# Bash completion for meshctl. cli/complete.c finds the candidates.
_meshctl() {
	local candidates

	COMPREPLY=()
	if ! candidates=$(meshctl complete -- "${COMP_WORDS[@]:1:COMP_CWORD}" 2>/dev/null); then
		compopt -o default
	elif [[ -n $candidates ]]; then
		mapfile -t COMPREPLY <<<"$candidates"
	fi
}
complete -F _meshctl meshctl
