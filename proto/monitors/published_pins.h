/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Remembers which relay each TLSA record at our static MX was published for (SPEC 9.10). A former friend's
 * card is dropped, but whoever has its key can impersonate the MX for as long as the record stays.
 *
 * Effects: EFFECT_PERSIST under PERSIST_PUBLISHED_PIN.
 * No I/O, clock or global state. Aborts when out of memory.
 */
#pragma once

#include "proto/membership/members.h"
#include "proto/monitors/domain_auditor.h"

#define PERSIST_PUBLISHED_PIN "published-pin "

struct published_pin {
	uint8_t pin[PIN_SIZE];
	uint8_t relay[KEY_SIZE];
	struct address address; /* the relay's last public IPv4 address */
};

/* Zero-initialize before use. */
struct published_pins {
	struct published_pin *list; /* sorted by pin */
	unsigned count;
};

/* Frees the list. */
void published_pins_fini(struct published_pins *pins);

/* Restores a record of kind PERSIST_PUBLISHED_PIN. Ignores invalid records. */
void published_pins_restore(struct published_pins *pins, struct bytes value);

/* Adds the published pins of our relays, and forgets those that have left DNS. Call it after each audit. */
void published_pins_update(struct published_pins *pins, struct context *ctx, const struct members *members,
        const struct domain_auditor *auditor);

/* Returns the entry for `pin`, or NULL. Valid until the next non-const call. */
const struct published_pin *published_pins_get(
        const struct published_pins *pins, const uint8_t pin[PIN_SIZE]);
