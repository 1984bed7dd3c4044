# SPDX-License-Identifier: GPL-3.0-or-later
#
# Compares the lines of the stored routes (input=stored) and of a request (input=request). Writes those that
# both have to the file same_routes, and the other stored ones to old_routes. Prints the rest of the request.

input == "stored" {
	is_stored[$0]
	next
}

$0 in is_stored {
	print >"same_routes"
	delete is_stored[$0]
	next
}

{ print }

END {
	for (line in is_stored)
		print line >"old_routes"
}
