/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "store/config/config_values.h"

#include <stdio.h>

bool reject(struct parser *p, enum config_error_code code, const char *subject)
{
	p->error->code = code;
	snprintf(p->error->subject, sizeof p->error->subject, "%.*s", CONFIG_ARGUMENT_SIZE - 1, subject);
	return false;
}

bool reject_pair(struct parser *p, enum config_error_code code, const char *subject, const char *other)
{
	snprintf(p->error->other, sizeof p->error->other, "%s", other);
	return reject(p, code, subject);
}

bool reject_detail(struct parser *p, enum config_error_code code, const char *subject, int detail)
{
	p->error->detail = detail;
	return reject(p, code, subject);
}

bool is_number(const char *text, uint64_t min, uint64_t max, uint64_t *out)
{
	return field_number(text_bytes(text), max, out) && *out >= min;
}

bool parse_port(struct parser *p, const char *text, uint16_t *out)
{
	uint64_t port;

	if (!is_number(text, 1, UINT16_MAX, &port))
		return reject(p, CONFIG_BAD_PORT, text);
	*out = (uint16_t)port;
	return true;
}

bool parse_host_address(struct parser *p, const char *text, struct address *out)
{
	if (address_parse(text, strlen(text), out) != RESULT_OK)
		return reject(p, CONFIG_BAD_ADDRESS, text);
	return address_is_usable_host(out) || reject(p, CONFIG_UNUSABLE_ADDRESS, text);
}

bool parse_domain(struct parser *p, const char *text, struct domain_name *out)
{
	enum domain_error error = domain_diagnose(text, strlen(text));

	if (error != DOMAIN_VALID)
		return reject_detail(p, CONFIG_BAD_DOMAIN, text, (int)error);
	memcpy(out->text, text, strlen(text) + 1);
	return true;
}

bool parse_name(struct parser *p, const char *text, char out[MEMBER_NAME_BYTES])
{
	enum member_name_error error = member_name_diagnose(text, strlen(text));

	if (error != MEMBER_NAME_VALID)
		return reject_detail(p, CONFIG_BAD_NAME, text, (int)error);
	memcpy(out, text, strlen(text) + 1);
	return true;
}

bool parse_key(struct parser *p, const char *text, uint8_t out[KEY_SIZE])
{
	if (key_parse(text, strlen(text), out) != RESULT_OK)
		return reject_detail(p, CONFIG_BAD_KEY, "", (int)key_diagnose(text, strlen(text)));
	return true;
}
