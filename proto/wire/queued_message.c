/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/wire/queued_message.h"

const char *const deferral_keywords[DEFERRALS] = {
        [DEFERRAL_NONE] = "none",
        [DEFERRAL_HELD] = "held",
        [DEFERRAL_REPLY] = "reply",
        [DEFERRAL_CONNECTION] = "connection",
        [DEFERRAL_LOCAL] = "local",
};

static const struct field queued_message_fields[] = {
        FIELD(FIELD_STRING, struct queued_message, id, 0),
        FIELD(FIELD_UINT, struct queued_message, arrival_s, UINT32_MAX),
        FIELD(FIELD_STRING, struct queued_message, sender, 0, .is_optional = true),
        FIELD(FIELD_STRING, struct queued_message, recipient, 0),
        FIELD(FIELD_UINT, struct queued_message, deferral, UINT8_MAX, KEYWORDS(deferral_keywords)),
        REASON_FIELD(struct queued_message, reason),
        FIELD(FIELD_FLAG, struct queued_message, is_outbound, 0, .is_appended = true),
};
const struct schema queued_message_schema = {SCHEMA(struct queued_message, queued_message_fields)};

static const struct field message_listing_fields[] = {
        LIST_FIELD(struct message_listing, list, count, QUEUED_MESSAGES_MAX, &queued_message_schema),
        FIELD(FIELD_UINT, struct message_listing, total, UINT32_MAX),
};
const struct schema message_listing_schema = {SCHEMA(struct message_listing, message_listing_fields)};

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
