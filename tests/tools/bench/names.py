# SPDX-License-Identifier: GPL-3.0-or-later
"""The contenders, as the figures and the documentation name them."""

OURS, POSTFIX, REUSING = "correomesh", "stock Postfix", "Postfix with TLS reuse"
EXIM, TUNNEL, DIRECT = "Exim cutthrough", "HAProxy tunnel", "no relay"
PEERS = POSTFIX, REUSING, EXIM, TUNNEL
