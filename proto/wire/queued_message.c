/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/wire/queued_message.h"

bool listing_address_is_valid(struct bytes address)
{
	bool has_at_sign = false;

	for (size_t i = 0; i < address.length; i++) {
		if (address.data[i] <= ' ' || address.data[i] > '~')
			return false;
		has_at_sign |= address.data[i] == '@';
	}
	return address.length == 0 || (has_at_sign && address.length < QUEUED_ADDRESS_SIZE);
}
