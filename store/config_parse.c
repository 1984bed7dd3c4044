/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "store/config_parse.h"

#include <libintl.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

#include "proto/util/alloc.h"
#include "proto/util/lines.h"
#include "proto/util/spelling.h"
#include "proto/wire/keyline.h"

const char *const file_names[FILES] = {"meshd.conf", "friends", "domains", "denied"};
const char *const mta_names[MAIL_SERVERS] = {"postfix", "exim", "opensmtpd", "other"};

enum { MESH_PORT = 10655, INGRESS_PORT = 2525 };

enum { QUOTA_MESSAGES_MAX = 10000000, QUOTA_MIB_MAX = 1024 * 1024 };

/* A line `queue_quota MESSAGES MIB NAME`, until the file `friends` has been read. */
struct named_quota {
	char name[MEMBER_NAME_BYTES];
	struct queue_quota quota;
	unsigned line;
};

struct reading {
	struct config *out;
	struct fault *fault;
	const struct line *line;
	struct named_quota quotas[CARD_FRIENDS_MAX];
	unsigned quota_count;
	uint64_t seen; /* settings that came already, a bit each */
};

/* A cure: this line. */
#define WRITE(line) "write: " line

__attribute__((format(printf, 3, 4))) static bool fail(
        struct reading *r, const char *remedy, const char *format, ...)
{
	va_list arguments;

	va_start(arguments, format);
	vsnprintf(r->fault->text, sizeof r->fault->text, format, arguments);
	va_end(arguments);
	snprintf(r->fault->remedy, sizeof r->fault->remedy, "%s", remedy);
	return false;
}

/* A field as text. It is cut where it is longer than all that can be right. */
struct word {
	char text[512];
};
static struct word word_of(const struct line *line, unsigned field)
{
	struct word word = {""};

	if (field < line->count)
		snprintf(word.text, sizeof word.text, "%.*s", (int)line->fields[field].length,
		        (const char *)line->fields[field].data);
	return word;
}

/* --- meshd.conf ------------------------------------------------------------------------------------------
 */

static bool read_yes(struct reading *r, bool *out)
{
	*out = field_is(r->line->fields[1], "yes");
	return *out || field_is(r->line->fields[1], "no") ||
	       fail(r, "", gettext("%s is \"%s\". It can be yes or no"), word_of(r->line, 0).text,
	               word_of(r->line, 1).text);
}

static bool read_port(struct reading *r, unsigned field, uint16_t *out)
{
	uint64_t port;

	if (!field_number(r->line->fields[field], UINT16_MAX, &port) || port == 0)
		return fail(r, "", gettext("the port is \"%s\". It has to be a number from 1 to 65535"),
		        word_of(r->line, field).text);
	*out = (uint16_t)port;
	return true;
}

static bool read_address(struct reading *r, unsigned field, struct address *out)
{
	struct word word = word_of(r->line, field);

	return address_parse(word.text, strlen(word.text), out) == RESULT_OK &&
	                       (address_is_usable_host(out) ||
	                               (address_is_loopback(out) &&
	                                       field_is(r->line->fields[0], "resolvers")))
	               ? true
	               : fail(r, "",
	                         gettext("\"%s\" is no address of a host. It has to look like 10.66.0.21 or "
	                                 "fd42::1"),
	                         word.text);
}

static bool set_name(struct reading *r)
{
	struct word word = word_of(r->line, 1);
	const char *wrong = member_name_fault(word.text, strlen(word.text));

	if (wrong != NULL)
		return fail(r, "", "name \"%s\": %s", word.text, wrong);
	snprintf(r->out->settings.name, sizeof r->out->settings.name, "%.32s", word.text);
	return true;
}

static bool set_vpn(struct reading *r)
{
	return read_address(r, 1, &r->out->settings.vpn.address);
}

static bool set_public(struct reading *r)
{
	struct settings *settings = &r->out->settings;
	struct address address;
	struct address *endpoint;

	if (!read_address(r, 1, &address))
		return false;
	endpoint = address.length == ADDRESS_V4_BYTES ? &settings->public4 : &settings->public6;
	if (endpoint->length != 0)
		return fail(r, gettext("delete one of the two lines"),
		        gettext("there is a public_address of this kind already"));
	*endpoint = address;
	return true;
}

static bool set_pool(struct reading *r)
{
	struct settings *settings = &r->out->settings;
	struct word word = word_of(r->line, 1);
	const char *wrong = domain_fault(word.text, strlen(word.text));

	if (wrong != NULL)
		return fail(r, "", "pool %s: %s", word.text, wrong);
	if (settings->pool_count == POOLS_MAX)
		return fail(r, gettext("delete one of the lines"), gettext("there can be only two pools"));
	snprintf(settings->pools[settings->pool_count++].text, sizeof settings->pools->text, "%.253s",
	        word.text);
	return true;
}

static bool set_relay(struct reading *r)
{
	return read_yes(r, &r->out->settings.relay);
}

static bool set_publish(struct reading *r)
{
	return read_yes(r, &r->out->settings.publish);
}

static bool set_observe(struct reading *r)
{
	return read_yes(r, &r->out->settings.observe);
}

static bool set_drain(struct reading *r)
{
	return read_yes(r, &r->out->settings.drain);
}

static bool set_outbound_limit(struct reading *r)
{
	uint64_t number = 0;

	if (!field_is(r->line->fields[1], "no") && !field_number(r->line->fields[1], 100000, &number))
		return fail(r, "",
		        gettext("outbound_limit is \"%s\". It can be no, or a number up to 100000"),
		        word_of(r->line, 1).text);
	r->out->settings.outbound_limit = (unsigned)number;
	return true;
}

/* MESSAGES MIB [NAME] */
static bool set_queue_quota(struct reading *r)
{
	struct word name = word_of(r->line, 3);
	uint64_t messages, mib;
	struct named_quota named = {.line = r->fault->line};
	bool is_repeated = r->line->count == 3 && r->out->settings.queue_quota.messages > 0;

	if (r->line->count < 3 || !field_number(r->line->fields[1], QUOTA_MESSAGES_MAX, &messages) ||
	        messages == 0 || !field_number(r->line->fields[2], QUOTA_MIB_MAX, &mib) || mib == 0 ||
	        strlen(name.text) > MEMBER_NAME_MAX || r->quota_count == CARD_FRIENDS_MAX)
		return fail(r, WRITE("queue_quota 10000 4096"),
		        gettext("queue_quota needs a number of messages, a size in MiB, and perhaps a "
		                "friend's name"));
	for (unsigned i = 0; i < r->quota_count; i++)
		is_repeated |= strcmp(r->quotas[i].name, name.text) == 0;
	if (is_repeated)
		return fail(r, gettext("delete one of the two lines"), gettext("%s stands there twice"),
		        "queue_quota");
	named.quota = (struct queue_quota){(uint32_t)messages, (uint32_t)mib};
	if (r->line->count == 3) {
		r->out->settings.queue_quota = named.quota;
		return true;
	}
	memcpy(named.name, name.text, strlen(name.text) + 1);
	r->quotas[r->quota_count++] = named;
	return true;
}

/* Gives each named quota to its friend. A denied name is allowed, so that no quota blocks `meshctl deny`. */
static bool assign_quotas(struct reading *r)
{
	const struct settings *settings = &r->out->settings;
	struct friend *friends = (struct friend *)(uintptr_t)settings->friends;

	for (unsigned i = 0; i < r->quota_count; i++) {
		const struct named_quota *named = &r->quotas[i];
		bool is_known = false;

		for (unsigned k = 0; k < settings->denied_count; k++)
			is_known |= strcmp(settings->denied[k].name, named->name) == 0;
		for (unsigned k = 0; k < settings->friend_count; k++) {
			if (strcmp(friends[k].name, named->name) == 0) {
				friends[k].queue_quota = named->quota;
				is_known = true;
			}
		}
		if (!is_known) {
			r->fault->file = FILE_CONF;
			r->fault->line = named->line;
			return fail(r, "", gettext("%s is nobody in the file friends"), named->name);
		}
	}
	return true;
}

static bool set_alert_to(struct reading *r)
{
	struct word word = word_of(r->line, 1);

	if (mail_address_check(word.text, strlen(word.text)) != RESULT_OK)
		return fail(r, "",
		        gettext("\"%s\" is no mail address. It has to look like luz@another.example"),
		        word.text);
	snprintf(r->out->alert_to, sizeof r->out->alert_to, "%.250s", word.text);
	return true;
}

static bool set_mta(struct reading *r)
{
	for (unsigned i = 0; i < MAIL_SERVERS; i++) {
		if (!field_is(r->line->fields[1], mta_names[i]))
			continue;
		r->out->mta = (enum mta)i;
		return true;
	}
	return fail(r, "", gettext("mta is \"%s\". It can be postfix, exim, opensmtpd or other"),
	        word_of(r->line, 1).text);
}

/* HOST PORT KEY... */
static bool set_home(struct reading *r)
{
	struct home_server *home = &r->out->settings.home_server;
	struct word host = word_of(r->line, 1);

	if (r->line->count < 4)
		return fail(r, WRITE("home mail.luz.example 25 KEY"),
		        gettext("home needs a host, a port, and the key that its server shows"));
	if ((domain_check(host.text, strlen(host.text)) != RESULT_OK &&
	            !read_address(r, 1, &(struct address){0})) ||
	        !read_port(r, 2, &home->port))
		return false;
	snprintf(home->host, sizeof home->host, "%.253s", host.text);
	for (unsigned i = 3; i < r->line->count && i < 3 + PINS_MAX; i++) {
		home->pin_count = i - 2;
		if (!pin_parse(r->line->fields[i], home->pins[i - 3]))
			return fail(r, "",
			        gettext("\"%s\" is no key. It has 64 characters, 0 to 9 and a to f"),
			        word_of(r->line, i).text);
	}
	return true;
}

static bool set_ingress_port(struct reading *r)
{
	r->out->ingress_port = 0;
	return field_is(r->line->fields[1], "no") || read_port(r, 1, &r->out->ingress_port);
}

static bool set_port(struct reading *r)
{
	return read_port(r, 1, &r->out->settings.vpn.port);
}

static bool set_resolvers(struct reading *r)
{
	for (unsigned i = 1; i < r->line->count; i++) {
		if (!read_address(r, i, &r->out->resolvers[r->out->resolver_count++]))
			return false;
	}
	return true;
}

static bool set_language(struct reading *r)
{
	if (!field_is(r->line->fields[1], "en") && !field_is(r->line->fields[1], "es"))
		return fail(
		        r, "", gettext("language is \"%s\". It can be en or es"), word_of(r->line, 1).text);
	snprintf(r->out->language, sizeof r->out->language, "%.2s", word_of(r->line, 1).text);
	return true;
}

static bool set_test_networks(struct reading *r)
{
	struct settings *settings = &r->out->settings;

	for (unsigned i = 1; i < r->line->count; i++) {
		struct word word = word_of(r->line, i);

		if (prefix_parse(word.text, strlen(word.text),
		            &r->out->test_networks[settings->test_network_count++]) != RESULT_OK)
			return fail(r, "",
			        gettext("\"%s\" is no network. It has to look like 198.51.100.0/24"),
			        word.text);
	}
	return true;
}

static const struct setting {
	const char *name;
	bool (*set)(struct reading *r);
	unsigned most; /* so many values */
	bool is_repeated;
} table[] = {
        {"name", set_name, 1, false},            /* what friends call this server */
        {"vpn_address", set_vpn, 1, false},      /* where friends' servers find it */
        {"public_address", set_public, 1, true}, /* where the Internet finds it: IPv4, IPv6, or none */
        {"pool", set_pool, 1, true},             /* the zone with the names of all members */
        {"relay", set_relay, 1, false},          /* take mail for friends */
        {"publish", set_publish, 1, false},      /* give the zone to this machine's name server */
        {"outbound_limit", set_outbound_limit, 1,
                false}, /* to how many recipients a day each friend may write by this server */
        {"queue_quota", set_queue_quota, 3, true}, /* MESSAGES MIB [NAME] */
        {"alert_to", set_alert_to, 1, false},      /* a mailbox at another server */
        {"mta", set_mta, 1, false},                /* or other: one that meshd doesn't drive */
        {"home", set_home, 2 + PINS_MAX, false},   /* HOST PORT KEY, if the mailboxes are at another server */
        {"ingress_port", set_ingress_port, 1, false}, /* port at which friends' mail comes in */
        {"port", set_port, 1, false},                 /* of meshd in the VPN */
        {"resolvers", set_resolvers, 3, false},
        {"observe", set_observe, 1, false}, /* write nothing, only say what would be written */
        {"drain", set_drain, 1, false},     /* about to stop relaying */
        {"language", set_language, 1, false},
        {"test_networks", set_test_networks, 4,
                false}, /* whose addresses count as the Internet's, for tests */
};
enum { SETTINGS = sizeof table / sizeof *table };

static bool read_conf(struct reading *r)
{
	const char *near = NULL;
	struct word name = word_of(r->line, 0);

	for (unsigned i = 0; i < SETTINGS; i++) {
		if (near == NULL && spelling_is_near(name.text, table[i].name))
			near = table[i].name;
		if (strcmp(name.text, table[i].name) != 0)
			continue;
		if (r->line->count < 2)
			return fail(r, gettext("write a value behind it, or delete the line"),
			        gettext("%s has no value"), name.text);
		if ((r->seen >> i & 1) != 0 && !table[i].is_repeated)
			return fail(r, gettext("delete one of the two lines"),
			        gettext("%s stands there twice"), name.text);
		r->seen |= UINT64_C(1) << i;
		if (r->line->count - 1 > table[i].most)
			return fail(r, table[i].is_repeated ? gettext("write a line for each") : "",
			        gettext("%s has too many values. It takes only %u"), name.text,
			        table[i].most);
		return table[i].set(r);
	}
	return near != NULL
	               ? fail(r, "", gettext("there is no setting \"%s\". Do you mean %s?"), name.text, near)
	               : fail(r, "man meshd.conf", gettext("there is no setting \"%s\""), name.text);
}

/* --- the lists -------------------------------------------------------------------------------------------
 */

static bool read_key(struct reading *r, unsigned field, uint8_t key[KEY_SIZE])
{
	struct word word = word_of(r->line, field);
	const char *wrong = key_fault(word.text, strlen(word.text));

	return wrong == NULL ? key_parse(word.text, strlen(word.text), key) == RESULT_OK
	                     : fail(r, "", "KEY: %s", wrong);
}

static bool read_friend(struct reading *r)
{
	struct settings *settings = &r->out->settings;
	struct word name = word_of(r->line, 0);
	const char *wrong = member_name_fault(name.text, strlen(name.text));
	struct friend friend = {.endpoint.port = MESH_PORT},
	              *list = (struct friend *)(uintptr_t)settings->friends;

	if (r->line->count < 3 || r->line->count > 4 || strcmp(name.text, "correomesh1") == 0)
		return fail(r, gettext("delete this line, then type: meshctl friend"),
		        gettext("a friend is NAME KEY ADDRESS, and perhaps a PORT"));
	if (wrong != NULL)
		return fail(r, "", "%s: %s", name.text, wrong);
	if (!read_key(r, 1, friend.key) || !read_address(r, 2, &friend.endpoint.address) ||
	        (r->line->count > 3 && !read_port(r, 3, &friend.endpoint.port)))
		return false;
	/* A friend's address is its next hop: it must lead neither here nor to another friend's home. */
	if (address_compare(&friend.endpoint.address, &settings->vpn.address) == 0)
		return fail(r,
		        gettext("delete this line. Your friend's line is what meshctl key prints there"),
		        gettext("this is this server's own address"));
	memcpy(friend.name, name.text, strlen(name.text) + 1);
	for (unsigned i = 0; i < settings->friend_count; i++) {
		if (strcmp(list[i].name, friend.name) == 0 || memcmp(list[i].key, friend.key, KEY_SIZE) == 0)
			return fail(r, gettext("delete one of the two lines"),
			        gettext("%s and %s have the same name or key"), list[i].name, friend.name);
		if (address_compare(&list[i].endpoint.address, &friend.endpoint.address) == 0)
			return fail(r, gettext("delete one of the two lines"),
			        gettext("%s and %s have the same VPN address"), list[i].name, friend.name);
	}
	*(struct friend *)array_add(&settings->friends, &settings->friend_count, sizeof friend) = friend;
	return true;
}

static bool read_domain(struct reading *r)
{
	struct settings *settings = &r->out->settings;
	struct word name = word_of(r->line, 0), from = word_of(r->line, 2);
	const char *wrong = domain_fault(name.text, strlen(name.text));
	struct accept accept = {.domain = {""}};
	bool is_own = r->line->count == 1, is_twice = false;

	if (wrong != NULL)
		return fail(r, "", "%s: %s", name.text, wrong);
	memcpy(accept.domain.text, name.text, strlen(name.text) + 1);
	for (unsigned i = 0; i < settings->accept_count; i++)
		is_twice |= strcmp(settings->accepts[i].domain.text, name.text) == 0;
	for (unsigned i = 0; i < settings->domain_count && !is_own; i++)
		is_twice |= strcmp(settings->domains[i].text, name.text) == 0;
	if (is_twice)
		return fail(r, gettext("delete one of the two lines"), gettext("%s stands there twice"),
		        name.text);
	if (is_own) {
		*(struct domain_name *)array_add(&settings->domains, &settings->domain_count,
		        sizeof(struct domain_name)) = accept.domain;
		return true;
	}
	if (r->line->count != 3 || !field_is(r->line->fields[1], "from"))
		return fail(r, "", gettext("each domain has a line of its own: DOMAIN, or DOMAIN from NAME"));
	if (!config_find_friend(r->out, from.text, accept.member))
		return fail(r, "", gettext("%s is nobody in the file friends"), from.text);
	*(struct accept *)array_add(&settings->accepts, &settings->accept_count, sizeof accept) = accept;
	return true;
}

/* "2026-12-21" as seconds since 1970. */
static bool read_date(struct reading *r, unsigned field, int64_t *out)
{
	int year, month, day, length = 0;
	struct word word = word_of(r->line, field);

	if (sscanf(word.text, "%4d-%2d-%2d%n", &year, &month, &day, &length) != 3 ||
	        word.text[length] != '\0' || month < 1 || month > 12)
		return fail(r, "", gettext("\"%s\" is no date. It has to look like 2026-12-21"), word.text);
	year -= month <= 2;
	month += month <= 2 ? 9 : -3;
	*out = ((int64_t)year * 365 + year / 4 - year / 100 + year / 400 + (month * 153 + 2) / 5 + day - 1 -
	               719468) *
	       86400;
	return true;
}

static bool read_denied(struct reading *r)
{
	struct settings *settings = &r->out->settings;
	struct denied denied = {.is_released = r->line->count == 4};

	if (r->line->count < 2 || r->line->count > 4 ||
	        (denied.is_released && !field_is(r->line->fields[3], "released")))
		return fail(r, gettext("delete this line, then type: meshctl deny NAME"),
		        gettext("who is denied is KEY NAME, and perhaps a date and the word released"));
	if (!read_key(r, 0, denied.key) || (r->line->count > 2 && !read_date(r, 2, &denied.since_s)))
		return false;
	for (unsigned i = 0; i < settings->friend_count; i++) {
		if (memcmp(settings->friends[i].key, denied.key, KEY_SIZE) == 0)
			return fail(r, gettext("delete this line, or that of the friend"),
			        gettext("%s stands in the file friends, too"), settings->friends[i].name);
	}
	snprintf(denied.name, sizeof denied.name, "%.32s", word_of(r->line, 1).text);
	*(struct denied *)array_add(&settings->denied, &settings->denied_count, sizeof denied) = denied;
	return true;
}

/* --- all -------------------------------------------------------------------------------------------------
 */

/* What comes into a file by habit, or unseen by another editor or a web page: = and quotes, blanks that
 * aren't the usual one. */
static bool check_characters(struct reading *r)
{
	const struct bytes *last = &r->line->fields[r->line->count - 1];
	const unsigned char *at = r->line->fields[0].data, *end = last->data + last->length;

	for (; at < end; at++) {
		if (memchr("\"'=,;", *at, 5) != NULL)
			return fail(r, "",
			        gettext("%c doesn't belong here. Write only the words, with blanks between "
			                "them"),
			        *at);
		if ((*at < ' ' && *at != '\t' && *at != '\r') || (*at == 0xc2 && at[1] <= 0xad) ||
		        (*at == 0xe2 && at[1] == 0x80) || *at == 0xef)
			return fail(r, "",
			        gettext("there is a character that can't be seen, or a quote. Delete the "
			                "line, "
			                "and type it anew"));
	}
	return true;
}

static bool read_file(struct reading *r, const char *text, bool (*read)(struct reading *r))
{
	struct lines lines = lines_of(text_bytes(text));
	struct line line;

	r->line = &line;
	while (lines_next(&lines, &line)) {
		r->fault->line = lines.number;
		if (!check_characters(r) || !read(r))
			return false;
	}
	r->fault->line = 0;
	return true;
}

static bool check(struct reading *r)
{
	const struct settings *settings = &r->out->settings;
	const char *at = strchr(r->out->alert_to, '@');

	r->fault->file = FILE_CONF;
	if (settings->name[0] == '\0')
		return fail(r, WRITE("name luz"), gettext("there is no line with the name of this server"));
	if (settings->vpn.address.length == 0)
		return fail(r, WRITE("vpn_address 10.66.0.21"),
		        gettext("there is no line with this server's address in the VPN"));
	if (settings->relay && r->out->mta >= RELAY_SERVERS)
		return fail(r, WRITE("relay no"),
		        gettext("relay is yes, but meshd can't tell this mail server whose mail to take. It "
		                "can "
		                "with postfix and exim"));
	if (settings->publish && settings->pool_count == 0)
		return fail(r, WRITE("pool mx.libre.example"),
		        gettext("publish is yes, but there is no pool to publish"));
	if ((settings->publish || settings->relay) && settings->public4.length == 0)
		return fail(r, WRITE("public_address 203.0.113.21"),
		        gettext("%s is yes, but this server has no public IPv4 address"),
		        settings->publish ? "publish" : "relay");
	for (unsigned i = 0; i < 2; i++) {
		const struct address *address = i == 0 ? &settings->public4 : &settings->public6;

		if (address->length > 0 && !settings_is_public(settings, address))
			return fail(r,
			        gettext("write the address that your router has outside. If it has none, "
			                "delete "
			                "the line"),
			        gettext("public_address is %s, which the Internet doesn't know"),
			        address_text(address).text);
	}
	for (unsigned i = 0; i < settings->pool_count; i++) {
		if (settings_claims(settings, settings->pools[i].text))
			return fail(r, gettext("claim another domain, or give the zone a name of its own"),
			        gettext("%s is the zone of your community (pool), so it can't have "
			                "mailboxes"),
			        settings->pools[i].text);
	}
	if (at != NULL && settings_claims(settings, at + 1))
		return fail(r, gettext("write a mailbox at another server"),
		        gettext("alert_to is at %s. When its mail doesn't come, the alarm doesn't come "
		                "either"),
		        at + 1);
	return true;
}

enum result config_parse(const char *const texts[FILES], struct config *out, struct fault *fault)
{
	static bool (*const readers[FILES])(struct reading *) = {
	        read_conf, read_friend, read_domain, read_denied};
	struct reading r = {.out = out, .fault = fault};

	*out = (struct config){.ingress_port = INGRESS_PORT, .settings.vpn.port = MESH_PORT};
	*fault = (struct fault){.file = FILE_CONF};
	if (texts[FILE_CONF] == NULL) {
		fail(&r, "meshctl init", gettext("the file is missing"));
		return RESULT_BAD_CONFIG;
	}
	for (unsigned i = 0; i < FILES; i++) {
		fault->file = (enum file)i;
		if (texts[i] != NULL && !read_file(&r, texts[i], readers[i]))
			return RESULT_BAD_CONFIG;
	}
	out->settings.test_networks = out->test_networks;
	return assign_quotas(&r) && check(&r) ? RESULT_OK : RESULT_BAD_CONFIG;
}

void config_fini(struct config *config)
{
	free((void *)(uintptr_t)config->settings.friends);
	free((void *)(uintptr_t)config->settings.domains);
	free((void *)(uintptr_t)config->settings.accepts);
	free((void *)(uintptr_t)config->settings.denied);
	*config = (struct config){.ingress_port = 0};
}

bool config_find_friend(const struct config *config, const char *word, uint8_t key[KEY_SIZE])
{
	const struct settings *settings = &config->settings;
	const struct friend *found = NULL;
	unsigned count = 0;

	if (key_parse(word, strlen(word), key) == RESULT_OK)
		return true;
	for (unsigned i = 0; i < settings->friend_count; i++) {
		const struct friend *friend = &settings->friends[i];
		bool is_start = strlen(word) >= KEY_SHORT_LENGTH &&
		                strncmp(key_text(friend->key).text, word, strlen(word)) == 0;

		if (strcmp(friend->name, word) != 0 && !is_start)
			continue;
		found = friend;
		count++;
	}
	if (count == 1)
		memcpy(key, found->key, KEY_SIZE);
	return count == 1;
}
