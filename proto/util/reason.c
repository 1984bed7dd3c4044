/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/util/reason.h"

void sanitize_text(struct bytes text, char out[REASON_SIZE])
{
	size_t length = text.length < REASON_SIZE - 1 ? text.length : REASON_SIZE - 1;

	for (size_t i = 0; i < length; i++)
		out[i] = (char)(text.data[i] >= ' ' && text.data[i] <= '~' ? text.data[i] : '?');
	out[length] = '\0';
}
