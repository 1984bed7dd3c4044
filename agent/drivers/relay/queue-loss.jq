# SPDX-License-Identifier: GPL-3.0-or-later
#
# Reads an array of two list-queue results, from before and after the queue's identity changed. Prints the
# lost_s and lost fields, or nothing if the old queue had mail and all of it is still there.
#
# If a domain's oldest message is still queued, the loss is at least the drop in its count. Otherwise all its
# mail counts as lost.

. as [$before, $after]
| [
	$before.domains[]
	| . as $old
	| [$after.domains[] | select(.domain == $old.domain and .oldest_s == $old.oldest_s)] as [$left]
	| {domain, count: (.count - ($left.count // 0)), kib: 0, oldest_s, deferral: "none", reason: ""}
	| select(.count > 0)
]
| select(. != [] or $before.domains == [])
| {lost_s: (now | floor), lost: .}
