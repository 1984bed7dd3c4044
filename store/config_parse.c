/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "store/config_parse.h"

#include <stdio.h>
#include <stdlib.h>
#include <time.h>

#include "proto/util/alloc.h"
#include "store/lines.h"
#include "store/spelling.h"

const char *const mta_names[MTA_COUNT] = {"postfix", "exim", "opensmtpd", "other"};

enum {
	DEFAULT_MESH_PORT = 10655,
	DEFAULT_INGRESS_PORT = 2525,
	DEFAULT_QUARANTINE_DAYS = 30,
	DEFAULT_QUARANTINE_MIB = 1024,
	OUTBOUND_LIMIT_MAX = 100000,
	QUOTA_MESSAGES_MAX = 10000000,
	QUOTA_MIB_MAX = 1024 * 1024,
	TEST_NETWORKS_MAX = 4,
	FIELD_SIZE = 512, /* longer than any valid field, so a field that is cut to this stays invalid */
};

/* A line `queue_quota MESSAGES MIB NAME`, until the file `friends` has been read. */
struct named_quota {
	char name[MEMBER_NAME_BYTES];
	struct queue_quota quota;
	unsigned line;
};

struct parser {
	struct config *config;
	struct settings *settings;                /* of `config` */
	struct config_error *error;               /* its file and line are always the current ones */
	char fields[LINE_FIELDS_MAX][FIELD_SIZE]; /* of the current line; "" beyond field_count */
	unsigned field_count;
	uint32_t seen_settings; /* one bit for each entry of known_settings[] */
	struct named_quota *quotas;
	unsigned quota_count;
};

/* --- Errors. These return false, like every function below that has found an error. --- */

static bool reject(struct parser *p, enum config_error_code code, const char *subject)
{
	p->error->code = code;
	snprintf(p->error->subject, sizeof p->error->subject, "%.*s", CONFIG_ARGUMENT_SIZE - 1, subject);
	return false;
}

static bool reject_pair(struct parser *p, enum config_error_code code, const char *subject, const char *other)
{
	snprintf(p->error->other, sizeof p->error->other, "%s", other);
	return reject(p, code, subject);
}

static bool reject_detail(struct parser *p, enum config_error_code code, const char *subject, int detail)
{
	p->error->detail = detail;
	return reject(p, code, subject);
}

/* --- Values --- */

static bool is(const char *a, const char *b)
{
	return strcmp(a, b) == 0;
}

static bool is_number(const char *text, uint64_t min, uint64_t max, uint64_t *out)
{
	return field_number(text_bytes(text), max, out) && *out >= min;
}

static bool parse_bool(struct parser *p, bool *out)
{
	*out = is(p->fields[1], "yes");
	return *out || is(p->fields[1], "no") || reject_pair(p, CONFIG_BAD_CHOICE, p->fields[0], "yes, no");
}

static bool parse_port(struct parser *p, const char *text, uint16_t *out)
{
	uint64_t port;

	if (!is_number(text, 1, UINT16_MAX, &port))
		return reject(p, CONFIG_BAD_PORT, text);
	*out = (uint16_t)port;
	return true;
}

static bool parse_host_address(struct parser *p, const char *text, struct address *out)
{
	if (address_parse(text, strlen(text), out) != RESULT_OK || !address_is_usable_host(out))
		return reject(p, CONFIG_BAD_ADDRESS, text);
	return true;
}

static bool parse_domain(struct parser *p, const char *text, struct domain_name *out)
{
	enum domain_error error = domain_diagnose(text, strlen(text));

	if (error != DOMAIN_VALID)
		return reject_detail(p, CONFIG_BAD_DOMAIN, text, (int)error);
	memcpy(out->text, text, strlen(text) + 1);
	return true;
}

static bool parse_name(struct parser *p, const char *text, char out[MEMBER_NAME_BYTES])
{
	enum member_name_error error = member_name_diagnose(text, strlen(text));

	if (error != MEMBER_NAME_VALID)
		return reject_detail(p, CONFIG_BAD_NAME, text, (int)error);
	memcpy(out, text, strlen(text) + 1);
	return true;
}

static bool parse_key(struct parser *p, const char *text, uint8_t out[KEY_SIZE])
{
	if (key_parse(text, strlen(text), out) != RESULT_OK)
		return reject_detail(p, CONFIG_BAD_KEY, "", (int)key_diagnose(text, strlen(text)));
	return true;
}

static bool parse_pin(struct parser *p, const char *text, uint8_t out[PIN_SIZE])
{
	if (!field_hex(text_bytes(text), out, PIN_SIZE))
		return reject(p, CONFIG_BAD_PIN, text);
	return true;
}

/* Converts YYYY-MM-DD to the seconds since 1970 at which that day begins in UTC. */
static bool parse_date(struct parser *p, const char *text, int64_t *out_s)
{
	struct tm date = {0};
	const char *end = strptime(text, "%Y-%m-%d", &date);

	if (end == NULL || *end != '\0')
		return reject(p, CONFIG_BAD_DATE, text);
	*out_s = timegm(&date);
	return true;
}

/* --- meshd.conf --- */

static bool set_name(struct parser *p)
{
	return parse_name(p, p->fields[1], p->settings->name);
}

static bool set_vpn_address(struct parser *p)
{
	return parse_host_address(p, p->fields[1], &p->settings->vpn.address);
}

static bool set_port(struct parser *p)
{
	return parse_port(p, p->fields[1], &p->settings->vpn.port);
}

static bool is_host_name(const char *text)
{
	return domain_check(text, strlen(text)) == RESULT_OK;
}

static bool add_public_address(struct parser *p, const char *text)
{
	struct settings *settings = p->settings;
	bool is_dynamic = is(text, "auto") || is_host_name(text);
	bool has_address = settings->public4.length > 0 || settings->public6.length > 0;
	struct address address;

	if (settings->public_source != ADDRESS_FIXED || (is_dynamic && has_address))
		return reject(p, CONFIG_MIXED_PUBLIC_ADDRESS, "");
	if (is(text, "auto")) {
		settings->public_source = ADDRESS_AUTO;
		return true;
	}
	if (is_dynamic) {
		settings->public_source = ADDRESS_BY_NAME;
		return parse_domain(p, text, &settings->public_host);
	}
	if (!parse_host_address(p, text, &address))
		return reject(p, CONFIG_BAD_PUBLIC_ADDRESS, text);
	bool is_v4 = address.length == ADDRESS_V4_BYTES;
	struct address *slot = is_v4 ? &settings->public4 : &settings->public6;

	if (slot->length != 0)
		return reject(p, CONFIG_SECOND_PUBLIC_ADDRESS, is_v4 ? "IPv4" : "IPv6");
	*slot = address;
	return true;
}

static bool set_public_address(struct parser *p)
{
	for (unsigned i = 1; i < p->field_count; i++) {
		if (!add_public_address(p, p->fields[i]))
			return false;
	}
	return true;
}

static bool set_pool(struct parser *p)
{
	struct settings *settings = p->settings;

	if (settings->pool_count == POOLS_MAX)
		return reject(p, CONFIG_TOO_MANY_POOLS, "");
	for (unsigned i = 0; i < settings->pool_count; i++) {
		if (is(settings->pools[i].text, p->fields[1]))
			return reject(p, CONFIG_DUPLICATE, p->fields[1]);
	}
	return parse_domain(p, p->fields[1], &settings->pools[settings->pool_count++]);
}

static bool set_relay(struct parser *p)
{
	return parse_bool(p, &p->settings->relay);
}

static bool set_publish(struct parser *p)
{
	return parse_bool(p, &p->settings->publish);
}

static bool set_observe(struct parser *p)
{
	return parse_bool(p, &p->settings->observe);
}

static bool set_drain(struct parser *p)
{
	return parse_bool(p, &p->settings->drain);
}

static bool set_outbound_limit(struct parser *p)
{
	uint64_t limit = 0;

	if (!is(p->fields[1], "no") && !is_number(p->fields[1], 0, OUTBOUND_LIMIT_MAX, &limit))
		return reject_detail(p, CONFIG_BAD_LIMIT, p->fields[0], OUTBOUND_LIMIT_MAX);
	p->settings->outbound_limit = (unsigned)limit;
	return true;
}

static bool add_named_quota(struct parser *p, const char *name, struct queue_quota quota)
{
	for (unsigned i = 0; i < p->quota_count; i++) {
		if (is(p->quotas[i].name, name))
			return reject(p, CONFIG_DUPLICATE, p->fields[0]);
	}
	struct named_quota *named = array_add(&p->quotas, &p->quota_count, sizeof *named);

	named->quota = quota;
	named->line = p->error->line;
	return parse_name(p, name, named->name);
}

static bool set_queue_quota(struct parser *p)
{
	uint64_t messages, mib;

	if (!is_number(p->fields[1], 1, QUOTA_MESSAGES_MAX, &messages) ||
	        !is_number(p->fields[2], 1, QUOTA_MIB_MAX, &mib))
		return reject(p, CONFIG_BAD_QUOTA, "");
	struct queue_quota quota = {.messages = (uint32_t)messages, .mib = (uint32_t)mib};

	if (p->field_count > 3)
		return add_named_quota(p, p->fields[3], quota);
	if (p->settings->queue_quota.messages > 0)
		return reject(p, CONFIG_DUPLICATE, p->fields[0]);
	p->settings->queue_quota = quota;
	return true;
}

static bool set_alert_to(struct parser *p)
{
	const char *address = p->fields[1];

	if (mail_address_check(address, strlen(address)) != RESULT_OK)
		return reject(p, CONFIG_BAD_MAIL_ADDRESS, address);
	memcpy(p->settings->alert_to, address, strlen(address) + 1);
	return true;
}

static bool set_alert_command(struct parser *p)
{
	char *command = p->settings->alert_command;
	size_t length = 0;

	for (unsigned i = 1; i < p->field_count && length < ALERT_COMMAND_SIZE; i++)
		length += (size_t)snprintf(command + length, ALERT_COMMAND_SIZE - length, "%s%s",
		        i > 1 ? " " : "", p->fields[i]);
	if (length >= ALERT_COMMAND_SIZE || command[0] != '/' || strpbrk(command, "|<>") != NULL)
		return reject(p, CONFIG_BAD_COMMAND, "");
	return true;
}

static bool set_mta(struct parser *p)
{
	for (enum mta mta = 0; mta < MTA_COUNT; mta++) {
		if (is(p->fields[1], mta_names[mta])) {
			p->config->mta = mta;
			return true;
		}
	}
	return reject_pair(p, CONFIG_BAD_CHOICE, p->fields[0], "postfix, exim, opensmtpd, other");
}

/* home HOST PORT [pin HEX]... [proxy] [container] */
static bool set_home(struct parser *p)
{
	enum { FIRST_OPTION = 3 };
	struct home_server *home = &p->settings->home_server;
	const char *host = p->fields[1];
	struct address address;
	bool is_address = address_parse(host, strlen(host), &address) == RESULT_OK;

	if (p->field_count < FIRST_OPTION || (!is_address && domain_check(host, strlen(host)) != RESULT_OK))
		return reject(p, CONFIG_BAD_HOME, "");
	memcpy(home->host, host, strlen(host) + 1);
	if (!parse_port(p, p->fields[2], &home->port))
		return false;
	for (unsigned i = FIRST_OPTION; i < p->field_count; i++) {
		if (is(p->fields[i], "proxy"))
			home->uses_proxy = true;
		else if (is(p->fields[i], "container") && is_address)
			home->is_container = true;
		else if (!is(p->fields[i], "pin") || i + 1 == p->field_count || home->pin_count == PINS_MAX)
			return reject(p, CONFIG_BAD_HOME, "");
		else if (!parse_pin(p, p->fields[++i], home->pins[home->pin_count++]))
			return false;
	}
	return true;
}

static bool set_ingress_port(struct parser *p)
{
	return parse_port(p, p->fields[1], &p->config->ingress_port);
}

static bool set_quarantine(struct parser *p)
{
	enum { DAYS_MAX = 3650, MIB_MAX = 1024 * 1024 };
	uint64_t days, mib;

	if (p->field_count != 3 || !is_number(p->fields[1], 1, DAYS_MAX, &days) ||
	        !is_number(p->fields[2], 1, MIB_MAX, &mib))
		return reject(p, CONFIG_BAD_QUARANTINE, "");
	p->settings->quarantine_days = (unsigned)days;
	p->settings->quarantine_mib = (unsigned)mib;
	return true;
}

static bool set_resolvers(struct parser *p)
{
	for (unsigned i = 1; i < p->field_count; i++) {
		const char *text = p->fields[i];
		struct address *resolver = &p->config->resolvers[p->config->resolver_count++];
		bool is_local = address_parse(text, strlen(text), resolver) == RESULT_OK &&
		                address_is_loopback(resolver);

		if (!is_local && !parse_host_address(p, text, resolver))
			return false;
	}
	return true;
}

static bool set_language(struct parser *p)
{
	if (!is(p->fields[1], "en") && !is(p->fields[1], "es"))
		return reject_pair(p, CONFIG_BAD_CHOICE, p->fields[0], "en, es");
	memcpy(p->config->language, p->fields[1], sizeof p->config->language);
	return true;
}

static bool set_test_networks(struct parser *p)
{
	struct settings *settings = p->settings;

	for (unsigned i = 1; i < p->field_count; i++) {
		struct prefix *network =
		        array_add(&settings->test_networks, &settings->test_network_count, sizeof *network);

		if (prefix_parse(p->fields[i], strlen(p->fields[i]), network) != RESULT_OK)
			return reject(p, CONFIG_BAD_NETWORK, p->fields[i]);
	}
	return true;
}

enum repetition { ONCE, REPEATABLE };

/* A new setting is one entry here, one function above, and a paragraph in meshd.conf(5). */
static const struct setting {
	const char *name;
	bool (*set)(struct parser *p); /* called with 1 to max_values values, from fields[1] on */
	unsigned max_values;
	enum repetition repetition;
} known_settings[] = {
        {"name", set_name, 1, ONCE},
        {"vpn_address", set_vpn_address, 1, ONCE},
        {"public_address", set_public_address, 2, REPEATABLE},
        {"pool", set_pool, 1, REPEATABLE},
        {"relay", set_relay, 1, ONCE},
        {"publish", set_publish, 1, ONCE},
        {"outbound_limit", set_outbound_limit, 1, ONCE},
        {"queue_quota", set_queue_quota, 3, REPEATABLE},
        {"alert_to", set_alert_to, 1, ONCE},
        {"alert_command", set_alert_command, LINE_FIELDS_MAX - 2, ONCE},
        {"mta", set_mta, 1, ONCE},
        {"home", set_home, 7, ONCE},
        {"quarantine", set_quarantine, 2, ONCE},
        {"ingress_port", set_ingress_port, 1, ONCE},
        {"port", set_port, 1, ONCE},
        {"resolvers", set_resolvers, RESOLVERS_MAX, ONCE},
        {"observe", set_observe, 1, ONCE},
        {"drain", set_drain, 1, ONCE},
        {"language", set_language, 1, ONCE},
        {"test_networks", set_test_networks, TEST_NETWORKS_MAX, ONCE},
};

enum { SETTING_COUNT = sizeof known_settings / sizeof *known_settings };

_Static_assert(SETTING_COUNT <= 32, "seen_settings has one bit for each");

const char *config_setting_name(unsigned index)
{
	return index < SETTING_COUNT ? known_settings[index].name : NULL;
}

static bool apply_setting(struct parser *p, unsigned index)
{
	const struct setting *setting = &known_settings[index];
	uint32_t bit = UINT32_C(1) << index;
	unsigned value_count = p->field_count - 1;

	if (value_count == 0)
		return reject(p, CONFIG_NO_VALUE, setting->name);
	if ((p->seen_settings & bit) != 0 && setting->repetition == ONCE)
		return reject(p, CONFIG_DUPLICATE, setting->name);
	if (value_count > 1 && setting->max_values == 1 && setting->repetition == REPEATABLE)
		return reject(p, CONFIG_ONE_PER_LINE, setting->name);
	if (value_count > setting->max_values)
		return reject_detail(p, CONFIG_TOO_MANY_VALUES, setting->name, (int)setting->max_values);
	p->seen_settings |= bit;
	return setting->set(p);
}

static bool parse_setting_line(struct parser *p)
{
	const char *name = p->fields[0];

	for (unsigned i = 0; i < SETTING_COUNT; i++) {
		if (is(name, known_settings[i].name))
			return apply_setting(p, i);
	}
	for (unsigned i = 0; i < SETTING_COUNT; i++) {
		if (spelling_is_near(name, known_settings[i].name))
			return reject_pair(p, CONFIG_MISSPELT_SETTING, name, known_settings[i].name);
	}
	return reject(p, CONFIG_UNKNOWN_SETTING, name);
}

/* --- friends, domains, blocked --- */

/* Rejects a friend that cannot be distinguished from another one, or from this server. */
static bool check_friend_is_distinct(struct parser *p, const struct friend *friend)
{
	const struct settings *settings = p->settings;

	/* A friend's address is its next hop: it must lead neither here nor to another friend's home. */
	if (address_compare(&friend->endpoint.address, &settings->vpn.address) == 0)
		return reject(p, CONFIG_OWN_ADDRESS, friend->name);
	for (unsigned i = 0; i < settings->friend_count; i++) {
		const struct friend *other = &settings->friends[i];

		if (is(other->name, friend->name) || memcmp(other->key, friend->key, KEY_SIZE) == 0)
			return reject_pair(p, CONFIG_SAME_NAME_OR_KEY, other->name, friend->name);
		if (address_compare(&other->endpoint.address, &friend->endpoint.address) == 0)
			return reject_pair(p, CONFIG_SAME_ADDRESS, other->name, friend->name);
	}
	return true;
}

bool config_add_vpn_host(struct vpn_hosts *hosts, struct bytes text)
{
	const char *host = (const char *)text.data;
	struct address address;
	bool is_address = address_parse(host, text.length, &address) == RESULT_OK;

	if (hosts->has_none || hosts->count == VPN_HOSTS_MAX)
		return false;
	if (field_is(text, "-")) {
		hosts->has_none = true;
		return hosts->count == 0;
	}
	if (is_address ? !address_is_usable_host(&address) : domain_check(host, text.length) != RESULT_OK)
		return false;
	hosts->list[hosts->count++] = domain_name_of(text);
	return true;
}

static bool parse_friend_line(struct parser *p)
{
	enum { FIRST_HOST = 4 };
	struct settings *settings = p->settings;
	struct friend friend = {.endpoint.port = DEFAULT_MESH_PORT};
	bool is_pasted_key_line = is(p->fields[0], "correomesh1");

	if (p->field_count < 3 || is_pasted_key_line)
		return reject(p, CONFIG_BAD_FRIEND_LINE, "");
	if (!parse_name(p, p->fields[0], friend.name) || !parse_key(p, p->fields[1], friend.key) ||
	        !parse_host_address(p, p->fields[2], &friend.endpoint.address))
		return false;
	if (p->field_count > 3 && !parse_port(p, p->fields[3], &friend.endpoint.port))
		return false;
	for (unsigned i = FIRST_HOST; i < p->field_count; i++) {
		if (!config_add_vpn_host(&friend.vpn_hosts, text_bytes(p->fields[i])))
			return reject(p, CONFIG_BAD_FRIEND_LINE, "");
	}
	if (!check_friend_is_distinct(p, &friend))
		return false;
	*(struct friend *)array_add(&settings->friends, &settings->friend_count, sizeof friend) = friend;
	return true;
}

/* Like settings_claims(), which needs the sorted lists of settings_copy(). */
static bool is_claimed(const struct settings *settings, const char *domain)
{
	for (unsigned i = 0; i < settings->domain_count; i++) {
		if (is(settings->domains[i].text, domain))
			return true;
	}
	return false;
}

static bool has_static_route(const struct settings *settings, const char *domain)
{
	for (unsigned i = 0; i < settings->static_route_count; i++) {
		if (is(settings->static_routes[i].domain.text, domain))
			return true;
	}
	return false;
}

static bool add_static_route(struct parser *p, const struct domain_name *domain)
{
	struct settings *settings = p->settings;
	struct static_route route = {.domain = *domain};

	if (p->field_count != 3 || !is(p->fields[1], "from"))
		return reject(p, CONFIG_BAD_DOMAIN_LINE, "");
	if (is_claimed(settings, domain->text))
		return reject(p, CONFIG_DUPLICATE, domain->text);
	if (!config_find_friend(p->config, p->fields[2], route.member))
		return reject(p, CONFIG_UNKNOWN_FRIEND, p->fields[2]);
	*(struct static_route *)array_add(
	        &settings->static_routes, &settings->static_route_count, sizeof route) = route;
	return true;
}

static bool parse_domain_line(struct parser *p)
{
	struct settings *settings = p->settings;
	struct domain_name domain = {""};

	if (!parse_domain(p, p->fields[0], &domain))
		return false;
	if (has_static_route(settings, domain.text))
		return reject(p, CONFIG_DUPLICATE, domain.text);
	if (p->field_count > 1)
		return add_static_route(p, &domain);
	/* A repeated claim is harmless: settings_copy() drops it. */
	*(struct domain_name *)array_add(&settings->domains, &settings->domain_count, sizeof domain) = domain;
	return true;
}

static bool parse_blocked_line(struct parser *p)
{
	struct settings *settings = p->settings;
	struct blocked blocked = {.is_released = p->field_count == 4};

	if (p->field_count < 2 || p->field_count > 4 ||
	        (blocked.is_released && !is(p->fields[3], "released")))
		return reject(p, CONFIG_BAD_BLOCKED_LINE, "");
	if (!parse_key(p, p->fields[0], blocked.key))
		return false;
	if (p->field_count > 2 && !parse_date(p, p->fields[2], &blocked.since_s))
		return false;
	for (unsigned i = 0; i < settings->friend_count; i++) {
		if (memcmp(settings->friends[i].key, blocked.key, KEY_SIZE) == 0)
			return reject(p, CONFIG_FRIEND_IS_BLOCKED, settings->friends[i].name);
	}
	snprintf(blocked.name, sizeof blocked.name, "%.*s", MEMBER_NAME_MAX, p->fields[1]);
	*(struct blocked *)array_add(&settings->blocked, &settings->blocked_count, sizeof blocked) = blocked;
	return true;
}

/* --- Whole files --- */

/* Returns true for a control character, and for the UTF-8 that word processors and web pages insert. */
static bool is_invisible(const unsigned char *at)
{
	bool is_latin1_sign =
	        at[0] == 0xc2 && at[1] <= 0xad; /* U+0080 to U+00AD: no-break space, soft hyphen */
	bool is_punctuation = at[0] == 0xe2 && at[1] == 0x80; /* U+2000 to U+203F: spaces, dashes, quotes */
	bool is_special = at[0] == 0xef;                      /* U+F000 to U+FFFF: byte order mark */

	return at[0] < ' ' || is_latin1_sign || is_punctuation || is_special;
}

/* Names the characters that would otherwise cause a confusing error, such as the "=" of other formats. */
static bool check_characters(struct parser *p, const char *field)
{
	for (const char *at = field; *at != '\0'; at++) {
		if (strchr("\"'=,;", *at) != NULL)
			return reject(p, CONFIG_PUNCTUATION, (char[]){*at, '\0'});
		if (is_invisible((const unsigned char *)at))
			return reject(p, CONFIG_INVISIBLE_CHARACTER, "");
	}
	return true;
}

static bool load_fields(struct parser *p, const struct line *line)
{
	p->field_count = line->count;
	for (unsigned i = 0; i < LINE_FIELDS_MAX; i++) {
		struct bytes field = i < line->count ? line->fields[i] : text_bytes("");

		snprintf(p->fields[i], FIELD_SIZE, "%.*s", (int)field.length, (const char *)field.data);
		if (!check_characters(p, p->fields[i]))
			return false;
	}
	return true;
}

static bool parse_file(struct parser *p, enum config_file file, const char *text)
{
	static bool (*const parse_line[CONFIG_FILE_COUNT])(struct parser *) = {
	        [FILE_CONF] = parse_setting_line,
	        [FILE_FRIENDS] = parse_friend_line,
	        [FILE_DOMAINS] = parse_domain_line,
	        [FILE_BLOCKED] = parse_blocked_line,
	};
	struct lines lines = lines_of(text_bytes(text));
	struct line line;

	p->error->file = file;
	while (lines_next(&lines, &line)) {
		p->error->line = lines.number;
		if (!load_fields(p, &line) || !parse_line[file](p))
			return false;
	}
	return true;
}

/* Gives a named quota to its friend. A blocked name is allowed, so that no quota blocks `meshctl block`. */
static bool assign_quota(struct parser *p, const struct named_quota *named)
{
	const struct settings *settings = p->settings;
	struct friend *friends = unconst(settings->friends);

	for (unsigned i = 0; i < settings->friend_count; i++) {
		if (is(friends[i].name, named->name)) {
			friends[i].queue_quota = named->quota;
			return true;
		}
	}
	for (unsigned i = 0; i < settings->blocked_count; i++) {
		if (is(settings->blocked[i].name, named->name))
			return true;
	}
	p->error->line = named->line;
	return reject(p, CONFIG_UNKNOWN_FRIEND, named->name);
}

static bool check_public_address(struct parser *p, const struct address *address)
{
	if (address->length > 0 && !settings_is_public(p->settings, address))
		return reject(p, CONFIG_ADDRESS_NOT_PUBLIC, address_text(address).text);
	return true;
}

/* Checks the rules that involve more than one line. */
static bool check_consistency(struct parser *p)
{
	const struct settings *settings = p->settings;
	enum mta mta = p->config->mta;
	bool is_fixed = settings->public_source == ADDRESS_FIXED;
	const char *alert_at = strchr(p->settings->alert_to, '@');

	if (settings->name[0] == '\0')
		return reject(p, CONFIG_NO_NAME, "");
	if (settings->vpn.address.length == 0)
		return reject(p, CONFIG_NO_VPN_ADDRESS, "");
	if (settings->relay && mta != MTA_POSTFIX && mta != MTA_EXIM)
		return reject(p, CONFIG_MTA_CANNOT_RELAY, mta_names[mta]);
	if (settings->publish && settings->pool_count == 0)
		return reject(p, CONFIG_NO_POOL, "");
	if (settings->publish && !is_fixed)
		return reject(p, CONFIG_DYNAMIC_PUBLISHER, "");
	if ((settings->publish || settings->relay) && is_fixed && settings->public4.length == 0)
		return reject(p, CONFIG_NO_PUBLIC_ADDRESS, settings->publish ? "publish" : "relay");
	if (!check_public_address(p, &settings->public4) || !check_public_address(p, &settings->public6))
		return false;
	for (unsigned i = 0; i < settings->pool_count; i++) {
		if (is_claimed(settings, settings->pools[i].text))
			return reject(p, CONFIG_POOL_IS_CLAIMED, settings->pools[i].text);
	}
	if (alert_at != NULL && is_claimed(settings, alert_at + 1))
		return reject(p, CONFIG_ALERT_TO_OWN_DOMAIN, alert_at + 1);
	return true;
}

static bool parse_all(struct parser *p, const char *const texts[CONFIG_FILE_COUNT])
{
	if (texts[FILE_CONF] == NULL)
		return reject(p, CONFIG_FILE_MISSING, "");
	for (enum config_file file = 0; file < CONFIG_FILE_COUNT; file++) {
		if (texts[file] != NULL && !parse_file(p, file, texts[file]))
			return false;
	}
	p->error->file = FILE_CONF;
	p->error->line = 0;
	for (unsigned i = 0; i < p->quota_count; i++) {
		if (!assign_quota(p, &p->quotas[i]))
			return false;
	}
	return check_consistency(p);
}

enum result config_parse(
        const char *const texts[CONFIG_FILE_COUNT], struct config *out, struct config_error *error)
{
	struct parser parser = {.config = out, .settings = &out->settings, .error = error};

	*out = (struct config){.ingress_port = DEFAULT_INGRESS_PORT,
	        .settings = {.vpn.port = DEFAULT_MESH_PORT,
	                .quarantine_days = DEFAULT_QUARANTINE_DAYS,
	                .quarantine_mib = DEFAULT_QUARANTINE_MIB}};
	*error = (struct config_error){.code = CONFIG_OK, .file = FILE_CONF};
	bool is_valid = parse_all(&parser, texts);

	free(parser.quotas);
	return is_valid ? RESULT_OK : RESULT_BAD_CONFIG;
}

void config_fini(struct config *config)
{
	settings_free_lists(&config->settings);
	*config = (struct config){0};
}

bool config_find_friend(const struct config *config, const char *text, uint8_t key[KEY_SIZE])
{
	const struct settings *settings = &config->settings;
	size_t length = strlen(text);
	const struct friend *match = NULL;

	if (key_parse(text, length, key) == RESULT_OK)
		return true;
	for (unsigned i = 0; i < settings->friend_count; i++) {
		const struct friend *friend = &settings->friends[i];
		bool is_key_prefix =
		        length >= KEY_SHORT_LENGTH && strncmp(key_text(friend->key).text, text, length) == 0;

		if (!is(friend->name, text) && !is_key_prefix)
			continue;
		if (match != NULL)
			return false;
		match = friend;
	}
	if (match != NULL)
		memcpy(key, match->key, KEY_SIZE);
	return match != NULL;
}
