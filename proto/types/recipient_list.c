/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/types/recipient_list.h"

#include "proto/util/bytes.h"

enum result recipient_list_check_line(const char *line, size_t length)
{
	const size_t keyword_length = strlen(LIST_DELIMITERS);

	if (bytes_equal(bytes_of(line, length), text_bytes(LIST_COMPLETE)))
		return RESULT_OK;
	if (length < keyword_length || memcmp(line, LIST_DELIMITERS, keyword_length) != 0)
		return local_part_check(line, length);
	if (length == keyword_length)
		return RESULT_OK;
	return local_part_check(line + keyword_length, length - keyword_length);
}
