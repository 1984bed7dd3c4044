# SPDX-License-Identifier: GPL-3.0-or-later
# shellcheck shell=bash
#
# Bash completion for meshctl. It offers the commands and the lower-case words of `meshctl --help`.
_meshctl() {
	local words help command=${COMP_WORDS[1]}

	help=$(LC_ALL=C meshctl --help 2>/dev/null | sed -n 's/^  \([a-z]\)/\1/p')
	if [[ $COMP_CWORD = 1 ]]; then
		words=$(cut -d ' ' -f 1 <<<"$help")
	else
		words=$(sed -n "s/^$command //p" <<<"$help" | tr -s '[]| ' '\n' | grep -v '[A-Z]')
	fi
	mapfile -t COMPREPLY < <(compgen -W "$words" -- "${COMP_WORDS[COMP_CWORD]}")
}
complete -o default -F _meshctl meshctl
