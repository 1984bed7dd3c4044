/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/wire/sorted_set.h"

bool sorted_set_is_valid(struct bytes set, size_t entry_size)
{
	if (set.length % entry_size != 0)
		return false;
	for (size_t at = entry_size; at < set.length; at += entry_size) {
		if (memcmp(set.data + at - entry_size, set.data + at, entry_size) >= 0)
			return false;
	}
	return true;
}

bool domains_are_valid(struct bytes domains)
{
	struct bytes name, previous = bytes_of(NULL, 0);

	while (domains_next(&domains, &name)) {
		if (domain_check((const char *)name.data, name.length) != RESULT_OK ||
		        bytes_compare(previous, name) >= 0)
			return false;
		previous = name;
	}
	return domains.length == 0;
}

bool domains_contain(struct bytes domains, const char *name)
{
	struct bytes wanted = text_bytes(name);
	size_t low = 0, high = domains.length; /* byte offsets, always at the start of a line */

	while (low < high) {
		size_t start = low + (high - low) / 2, end = start;

		while (start > low && domains.data[start - 1] != '\n')
			start--;
		while (end < high && domains.data[end] != '\n')
			end++;
		int order = bytes_compare(bytes_of(domains.data + start, end - start), wanted);

		if (order == 0)
			return true;
		if (order < 0)
			low = end + 1;
		else
			high = start;
	}
	return false;
}

bool domains_next(struct bytes *domains, struct bytes *name)
{
	const uint8_t *end = domains->length > 0 ? memchr(domains->data, '\n', domains->length) : NULL;

	if (end == NULL)
		return false;
	*name = bytes_of(domains->data, (size_t)(end - domains->data));
	*domains = bytes_of(end + 1, domains->length - name->length - 1);
	return true;
}

bool domains_next_name(struct bytes *domains, struct domain_name *name)
{
	struct bytes view;

	if (!domains_next(domains, &view))
		return false;
	*name = domain_name_of(view);
	return true;
}
