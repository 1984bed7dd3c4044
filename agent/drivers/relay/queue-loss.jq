# SPDX-License-Identifier: GPL-3.0-or-later
#
# Reads the results of list-queue from before and after the queue's identity has changed, as an array. Prints
# the fields lost_s and lost of that verb, or nothing if all the mail is still there.
#
# A domain whose oldest message is still queued has lost at least the difference; any other has lost all.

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
