/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/monitors/published_pins.h"

#include <stdlib.h>

#include "proto/relay/persist.h"
#include "proto/util/sorted.h"

_Static_assert((int)PIN_SIZE == (int)KEY_SIZE, "pins are sorted with by_key()");

static const struct field record_fields[] = {
        FIELD(FIELD_COPY, struct published_pin, pin, 0),
        FIELD(FIELD_COPY, struct published_pin, relay, 0),
        FIELD(FIELD_OPTIONAL_ADDRESS, struct published_pin, address, 0),
};
static const struct schema record_schema = {SCHEMA(struct published_pin, record_fields)};

void published_pins_fini(struct published_pins *pins)
{
	free(pins->list);
	*pins = (struct published_pins){.count = 0};
}

static void put(struct published_pins *pins, const struct published_pin *record)
{
	struct published_pin *entry =
	        sorted_get_or_insert(&pins->list, &pins->count, sizeof *entry, record->pin);

	*entry = *record;
}

void published_pins_restore(struct published_pins *pins, struct bytes value)
{
	struct published_pin record;

	if (persist_decode(value, &record_schema, &record))
		put(pins, &record);
}

const struct published_pin *published_pins_get(const struct published_pins *pins, const uint8_t pin[PIN_SIZE])
{
	return sorted_find(pins->list, pins->count, sizeof *pins->list, pin, by_key);
}

static bool is_published(const struct domain_auditor *auditor, const uint8_t pin[PIN_SIZE])
{
	for (unsigned i = 0; i < auditor->count; i++) {
		const struct domain_audit *audit = &auditor->list[i].audit;

		for (unsigned k = 0; k < audit->host_count; k++) {
			if (tlsa_set_has(&audit->hosts[k].tlsa, pin))
				return true;
		}
	}
	return false;
}

/* Returns true if the audit would have found every pin that is published. */
static bool is_complete(const struct domain_audit *audit)
{
	bool has_answer = false;

	for (unsigned i = 0; i < audit->host_count; i++) {
		if (audit->hosts[i].status == MX_HOST_STATIC_UNRESOLVED ||
		        audit->hosts[i].tlsa.status == TLSA_UNVALIDATED)
			return false;
	}
	for (unsigned i = 0; i < audit->server_count; i++)
		has_answer |= audit->servers[i].has_answered;
	return has_answer;
}

static void forget_removed(
        struct published_pins *pins, struct context *ctx, const struct domain_auditor *auditor)
{
	unsigned remaining = 0;

	for (unsigned i = 0; i < auditor->count; i++) {
		if (!is_complete(&auditor->list[i].audit))
			return;
	}
	for (unsigned i = 0; i < pins->count; i++) {
		if (is_published(auditor, pins->list[i].pin))
			pins->list[remaining++] = pins->list[i];
		else
			persist_delete(ctx, PERSIST_PUBLISHED_PIN, bytes_of(pins->list[i].pin, PIN_SIZE));
	}
	pins->count = remaining;
}

/* A pin stays with the relay that had it first, because any card can list any pin. */
static void remember(struct published_pins *pins, struct context *ctx, const struct member *relay,
        const uint8_t pin[PIN_SIZE])
{
	const struct published_pin *known = published_pins_get(pins, pin);
	struct published_pin record = {.address = relay->public[FAMILY_IPV4]};

	if (known != NULL && (memcmp(known->relay, relay->key, KEY_SIZE) != 0 ||
	                             address_compare(&known->address, &record.address) == 0))
		return;
	memcpy(record.pin, pin, PIN_SIZE);
	memcpy(record.relay, relay->key, KEY_SIZE);
	put(pins, &record);
	persist_put(ctx, PERSIST_PUBLISHED_PIN, bytes_of(pin, PIN_SIZE), &record_schema, &record);
}

void published_pins_update(struct published_pins *pins, struct context *ctx, const struct members *members,
        const struct domain_auditor *auditor)
{
	struct bytes selected = members->self->card.selected;

	forget_removed(pins, ctx, auditor);
	for (size_t offset = 0; offset < selected.length; offset += KEY16_SIZE) {
		const struct member *relay = members_find16(members, selected.data + offset);

		for (unsigned i = 0; relay != NULL && i < relay->card.mx_pins.count; i++) {
			if (is_published(auditor, relay->card.mx_pins.pins[i]))
				remember(pins, ctx, relay, relay->card.mx_pins.pins[i]);
		}
	}
}
