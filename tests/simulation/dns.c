/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Public DNS. Owners set the MX of their domains by hand. The pool zones are what the publishers' name
 * servers have: copies of what their cores gave them, which outlive these cores. Resolvers ask one name
 * server after the other, and remember.
 */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "tests/simulation/world.h"

/* What a stranger's resolver remembers. */
struct resolver {
	struct answer {
		char name[DOMAIN_LENGTH_MAX + 1];
		bool is_mx;
		int64_t until_ms;
		enum found found;
		unsigned count;
		struct mx mx[HOSTS_MAX];
		struct address addresses[ADDRESSES_MAX];
	} * answers;
	unsigned count;
};

void dns_begin(struct world *world)
{
	world->resolvers = calloc(RESOLVERS, sizeof *world->resolvers);
	world->has_stubborn = percent(world, 50);
}

/* --- the zones of the community
 * --------------------------------------------------------------------------------- */

void member_host(
        const struct world *world, unsigned pool, const struct node *node, char out[DOMAIN_LENGTH_MAX + 1])
{
	snprintf(out, DOMAIN_LENGTH_MAX + 1, "%s.%.200s", node->key16.text, world->pools[pool].name);
}

void zone_clear(struct zone *zone)
{
	free(zone->text);
	free(zone->records);
	*zone = (struct zone){.count = 0};
}

/* "luz.example." -> "luz.example" */
static char *without_dot(char *name)
{
	size_t length = strlen(name);

	if (length > 0 && name[length - 1] == '.')
		name[length - 1] = '\0';
	return name;
}

bool zone_write(struct world *world, struct node *node, const char *pool, const char *text)
{
	struct zone *zone = NULL;
	uint64_t serial;
	char *rest, *line;

	for (unsigned i = 0; i < world->pool_count; i++) {
		if (strcmp(world->pools[i].name, pool) == 0)
			zone = &node->zones[i];
	}
	if (zone == NULL)
		fail(world, "%s writes a zone %s", node->name, pool);
	serial = zone->serial + 1;
	zone_clear(zone);
	zone->serial = serial;
	rest = zone->text = strdup(text);
	while ((line = line_of(&rest)) != NULL) {
		char *owner = word_of(&line), *ttl = word_of(&line), *class = word_of(&line),
		     *type = word_of(&line);

		if (line == NULL || strcmp(class, "IN") != 0)
			fail(world, "%s writes a record that is none: %s %s", node->name, owner, ttl);
		if (zone->count % 64 == 0)
			zone->records = realloc(zone->records, (zone->count + 64) * sizeof *zone->records);
		zone->records[zone->count++] =
		        (struct record){without_dot(owner), type, line, atoll(ttl) * SECOND};
	}
	return true;
}

/* Is `name` the other name, or below it? */
static bool is_within(const char *name, const char *other)
{
	size_t length = strlen(name), above = strlen(other);

	return length >= above && strcmp(name + length - above, other) == 0 &&
	       (length == above || name[length - above - 1] == '.');
}

static bool zone_has(const struct zone *zone, const char *name)
{
	for (unsigned i = 0; i < zone->count; i++) {
		if (is_within(zone->records[i].owner, name))
			return true;
	}
	return false;
}

/* RFC 4592: a wildcard stands for names that don't exist. A name with records of any type, or with names
 * below it, does. */
enum found zone_find(
        const struct zone *zone, const char *name, struct address *out, unsigned *count, int64_t *ttl_ms)
{
	char wildcard[DOMAIN_LENGTH_MAX + 3];
	const char *above = name;

	*count = 0;
	if (!zone_has(zone, name)) {
		do {
			above = strchr(above, '.');
			if (above == NULL)
				return NO_NAME;
			above++;
		} while (!zone_has(zone, above));
		snprintf(wildcard, sizeof wildcard, "*.%s", above);
		if (!zone_has(zone, wildcard))
			return NO_NAME;
		name = wildcard;
	}
	for (unsigned i = 0; i < zone->count && *count < ADDRESSES_MAX; i++) {
		const struct record *record = &zone->records[i];

		if (strcmp(record->type, "A") != 0 || strcmp(record->owner, name) != 0)
			continue;
		*ttl_ms = record->ttl_ms;
		address_parse(record->data, strlen(record->data), &out[(*count)++]);
	}
	return *count > 0 ? FOUND : NOTHING;
}

static bool runs(struct world *world, const struct server *server)
{
	return node_public(world, &server->address) != NULL && !has(world, server->node, NO_NAMES);
}

bool any_name_server_runs(struct world *world)
{
	bool any = false;

	for (unsigned i = 0; i < world->pools[0].server_count; i++)
		any |= runs(world, &world->pools[0].servers[i]);
	return any;
}

const struct zone *zone_at(struct world *world, unsigned pool, const struct server *server)
{
	const struct zone *zone = &server->node->zones[pool];

	return runs(world, server) && zone->text != NULL ? zone : NULL;
}

/* What stands at _by.POOL: the publisher's key. */
static void find_by(const struct zone *zone, const char *pool, char out[KEY_TEXT_BYTES + 2])
{
	strcpy(out, "-");
	for (unsigned i = 0; i < zone->count; i++) {
		const struct record *record = &zone->records[i];

		if (strncmp(record->owner, "_by.", 4) == 0 && strcmp(record->owner + 4, pool) == 0)
			snprintf(out, KEY_TEXT_BYTES + 2, "%.*s", (int)strcspn(record->data + 1, "\""),
			        record->data + 1);
	}
}

bool job_delegation(struct world *world, struct node *node, char *lines, FILE *out)
{
	char by[KEY_TEXT_BYTES + 2], *known, *name;
	struct address found[ADDRESSES_MAX];
	unsigned count;
	int64_t ttl_ms;

	(void)node;
	while ((known = line_of(&lines)) != NULL) {
		unsigned pool = 0;

		name = word_of(&known);

		while (pool < world->pool_count && strcmp(world->pools[pool].name, name) != 0)
			pool++;
		if (pool == world->pool_count || world->pools[pool].server_count == 0) {
			fprintf(out, "%s not-delegated\n", name);
			continue;
		}
		if (percent(world, 1)) {
			fprintf(out, "%s failed timed out\n", name);
			continue;
		}
		for (unsigned i = 0; i < world->pools[pool].server_count; i++) {
			const struct server *server = &world->pools[pool].servers[i];
			const struct zone *zone = zone_at(world, pool, server);
			struct address_text at = address_text(&server->address);

			if (zone == NULL) {
				fprintf(out, "%s no-answer %s %s timed out\n", name, server->name, at.text);
				continue;
			}
			find_by(zone, name, by);
			fprintf(out, "%s server %s %s %" PRIu64 " %s%s\n", name, server->name, at.text,
			        zone->serial, by,
			        zone_find(zone, known, found, &count, &ttl_ms) == FOUND ? "" : " lacks-name");
		}
	}
	return true;
}

/* --- members' domains
 * ------------------------------------------------------------------------------------------- */

void domain_name(struct domain *domain, unsigned preference, const char *host)
{
	struct mx *mx = &domain->mx[domain->mx_count++];

	mx->preference = preference;
	snprintf(mx->host, sizeof mx->host, "%s", host);
}

bool domain_names(const struct world *world, const struct domain *domain, const struct node *node)
{
	char host[DOMAIN_LENGTH_MAX + 1];

	for (unsigned pool = 0; pool < world->pool_count; pool++) {
		member_host(world, pool, node, host);
		for (unsigned i = 0; i < domain->mx_count; i++) {
			if (strcmp(domain->mx[i].host, host) == 0)
				return true;
		}
	}
	return false;
}

/* A domain that isn't in this world belongs to somebody whom no member knows. */
bool job_mx_lookup(struct world *world, struct node *node, char *lines, FILE *out)
{
	char *name;

	(void)node;
	while ((name = line_of(&lines)) != NULL) {
		const struct domain *domain = world->domains, *end = domain + world->domain_count;

		while (domain < end && strcmp(domain->name, name) != 0)
			domain++;
		if (domain == end) {
			fprintf(out, "%s mx 10 mx.elsewhere.example\n", name);
		} else if (domain->broken_ms > world->now_ms) {
			fprintf(out, "%s no-answer timed out\n", name);
		} else if (domain->forged_ms > world->now_ms) {
			fprintf(out, "%s mx %u %s\n", name, domain->forged.preference, domain->forged.host);
		} else {
			for (unsigned i = 0; i < domain->mx_count; i++)
				fprintf(out, "%s mx %u %s\n", name, domain->mx[i].preference,
				        domain->mx[i].host);
			if (domain->mx_count == 0)
				fprintf(out, "%s none\n", name);
		}
	}
	return true;
}

/* --- strangers' resolvers
 * --------------------------------------------------------------------------------------- */

/* The place of an answer; until_ms is over if it has to be asked for. */
static struct answer *answer_at(struct world *world, unsigned resolver, const char *name, bool is_mx)
{
	struct resolver *r = &world->resolvers[resolver];
	struct answer *answer;

	for (answer = r->answers; answer < r->answers + r->count; answer++) {
		if (answer->is_mx == is_mx && strcmp(answer->name, name) == 0)
			return answer;
	}
	r->answers = realloc(r->answers, ++r->count * sizeof *answer);
	answer = &r->answers[r->count - 1];
	*answer = (struct answer){.is_mx = is_mx, .until_ms = -1};
	snprintf(answer->name, sizeof answer->name, "%s", name);
	return answer;
}

static void answer_for(struct world *world, unsigned resolver, struct answer *answer, int64_t ttl_ms)
{
	answer->until_ms =
	        world->now_ms + (resolver == STUBBORN && world->has_stubborn ? max_ms(ttl_ms, DAY) : ttl_ms);
}

enum found resolve_mx(
        struct world *world, unsigned resolver, struct domain *domain, struct mx *out, unsigned *count)
{
	struct answer *answer = answer_at(world, resolver, domain->name, true);

	if (answer->until_ms <= world->now_ms) {
		if (domain->broken_ms > world->now_ms)
			return NO_ANSWER;
		answer->count = domain->mx_count;
		memcpy(answer->mx, domain->mx, sizeof answer->mx);
		answer_for(world, resolver, answer, domain->ttl_ms);
	}
	memcpy(out, answer->mx, sizeof answer->mx);
	*count = answer->count;
	return *count > 0 ? FOUND : NOTHING;
}

enum found resolve_host(
        struct world *world, unsigned resolver, const char *host, struct address *out, unsigned *count)
{
	struct answer *answer = answer_at(world, resolver, host, false);
	const struct pool *pool = world->pools, *end = pool + world->pool_count;
	const struct zone *zone = NULL;
	int64_t ttl_ms = MINUTE;

	if (answer->until_ms <= world->now_ms) {
		while (pool < end && !is_within(host, pool->name))
			pool++;
		if (pool == end)
			return NO_NAME;
		for (unsigned i = 0, first = (unsigned)dice(world, SERVERS_MAX);
		        i < pool->server_count && zone == NULL; i++)
			zone = zone_at(world, (unsigned)(pool - world->pools),
			        &pool->servers[(first + i) % pool->server_count]);
		if (zone == NULL)
			return NO_ANSWER;
		answer->found = zone_find(zone, host, answer->addresses, &answer->count, &ttl_ms);
		answer_for(world, resolver, answer, ttl_ms);
	}
	memcpy(out, answer->addresses, sizeof answer->addresses);
	*count = answer->count;
	return answer->found;
}
