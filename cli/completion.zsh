#compdef meshctl
# SPDX-License-Identifier: GPL-3.0-or-later
#
# Zsh completion for meshctl. cli/complete.c finds the candidates.
local candidates

if candidates=$(meshctl complete -- "${(@)words[2,CURRENT]}" 2>/dev/null); then
	compadd -- ${(f)candidates}
else
	_files
fi
