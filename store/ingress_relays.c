/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "store/ingress_relays.h"

#include <stdlib.h>

#include <sodium.h>

#include "proto/util/alloc.h"
#include "store/file.h"
#include "store/json_file.h"
#include "store/lines.h"

static const char file_name[] = "ingress-relays.json";

bool ingress_relays_write(const struct paths *paths, const struct admitted_relay *relays, unsigned count)
{
	json_t *list = json_array();

	for (unsigned i = 0; i < count; i++) {
		const struct admitted_relay *relay = &relays[i];
		char pin[2 * PIN_SIZE + 1];

		json_array_append_new(
		        list, json_pack("{s:s,s:s,s:o,s:o,s:I}", "key", key_text(relay->key).text, "pin",
		                      sodium_bin2hex(pin, sizeof pin, relay->pin, PIN_SIZE), "public4",
		                      json_of_address(&relay->public4), "public6",
		                      json_of_address(&relay->public6), "until", (json_int_t)relay->until_s));
	}
	return json_file_write(paths->var, file_name, list, 0644);
}

static bool parse_relay(json_t *object, struct admitted_relay *out)
{
	const char *key, *pin;
	json_t *public4, *public6;
	json_int_t until_s;

	if (json_unpack(object, "{s:s,s:s,s:o,s:o,s:I}", "key", &key, "pin", &pin, "public4", &public4,
	            "public6", &public6, "until", &until_s) != 0)
		return false;
	out->until_s = until_s;
	return key_parse(key, strlen(key), out->key) == RESULT_OK &&
	       field_hex(text_bytes(pin), out->pin, PIN_SIZE) && json_to_address(public4, &out->public4) &&
	       json_to_address(public6, &out->public6);
}

bool ingress_relays_read(const struct paths *paths, struct admitted_relay **relays, unsigned *count)
{
	json_t *list = json_file_read(paths->var, file_name);
	size_t length = json_array_size(list);
	struct admitted_relay *parsed = allocate(length, sizeof *parsed);
	bool is_valid = json_is_array(list);

	for (size_t i = 0; i < length && is_valid; i++)
		is_valid = parse_relay(json_array_get(list, i), &parsed[i]);
	json_decref(list);
	if (!is_valid) {
		free(parsed);
		return false;
	}
	*relays = parsed;
	*count = (unsigned)length;
	return true;
}

uint64_t ingress_relays_stamp(const struct paths *paths)
{
	return file_stamp(path_join(paths->var, file_name).text);
}
