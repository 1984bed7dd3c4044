/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * A member's mail server, as the manual sets it up: it takes mail for its own mailboxes; for the domains in
 * its tables, whose homes it asks for the recipient; and says 4xx to all others.
 */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include <sodium.h>

#include "tests/simulation/messages.h"

static const char *const users[USERS] = {"postmaster", "ana", "rosa", "info", "nobody"};

/* --- tables
 * ----------------------------------------------------------------------------------------------------- */

static struct row *find_row(const struct node *node, const char *domain)
{
	for (unsigned i = 0; i < node->row_count; i++) {
		if (strcmp(node->rows[i].domain, domain) == 0)
			return &node->rows[i];
	}
	return NULL;
}

static bool takes_new(const struct row *row)
{
	return row != NULL && (strcmp(row->state, "relayed") == 0 || strcmp(row->state, "open") == 0);
}

/* Rows of which nothing is said stay as they are, and are told. */
bool tables_write(struct world *world, struct node *node, char *lines, FILE *out)
{
	unsigned probes = 0;
	char *line;

	for (unsigned i = 0; i < node->row_count; i++)
		node->rows[i].is_said = false;
	while ((line = line_of(&lines)) != NULL) {
		struct row said = {.is_said = true}, *row;

		if (sscanf(line, "%253s probe %58s", said.domain, said.keys) == 2) {
			strcpy(node->probe_hosts[probes++], said.domain);
			strcpy(node->probe_key, said.keys);
			continue;
		}
		if (sscanf(line, "%253s %7s %253s %u %255s", said.domain, said.state, said.host, &said.port,
		            said.keys) != 5)
			fail(world, "%s writes a row that is none: %s", node->name, line);
		row = find_row(node, said.domain);
		if (strcmp(said.state, "gone") == 0) {
			say(world, node, "row %s gone", said.domain);
			if (row != NULL)
				*row = node->rows[--node->row_count];
			continue;
		}
		if (row == NULL) {
			node->rows = realloc(node->rows, (node->row_count + 1) * sizeof said);
			row = &node->rows[node->row_count++];
			*row = (struct row){.port = 0};
		}
		if (strcmp(said.state, row->state) != 0 || strcmp(said.host, row->host) != 0)
			say(world, node, "row %s %s %s", said.domain, said.state, said.host);
		if (strcmp(said.keys, "-") == 0)
			strcpy(said.keys, row->keys);
		*row = said;
	}
	for (unsigned i = 0; i < node->row_count; i++) {
		const struct row *row = &node->rows[i];

		if (!row->is_said)
			fprintf(out, "%s %s %u\n", row->domain, row->host, row->port);
	}
	for (unsigned i = 0; i < world->domain_count; i++) {
		const struct row *row = find_row(node, world->domains[i].name);

		if (!takes_new(row))
			node->served_ms[i] = 0;
		else if (node->served_ms[i] == 0)
			node->served_ms[i] = world->now_ms;
	}
	return true;
}

/* --- letters
 * ---------------------------------------------------------------------------------------------------- */

/* It still has the mailboxes. It can be a relay of the new home, and knows no better until that claims the
 * domain. */
static enum fate why_at_old_home(const struct world *world, const struct letter *letter)
{
	const struct domain *domain = letter->domain;

	if (letter->born_ms < domain->moved_ms + 2 * domain->ttl_ms)
		return DELIVERED;
	if (!domain->claimed[domain->home->index])
		return UNCLAIMED;
	return is_stubborn(world, letter) ? OLD_MX : OLD_HOME;
}

/* A server that has mailboxes for the letter's domain. */
static enum reply deliver(struct world *world, struct node *node, struct letter *letter)
{
	const struct domain *domain = letter->domain;

	if (letter->user == USERS - 1) {
		letter_end(world, letter, node, NO_USER);
		return NEVER;
	}
	if (node->manner != HONEST)
		letter_end(world, letter, node, SWALLOWED);
	else if (node == domain->home || node == domain->next)
		letter_end(world, letter, node, DELIVERED);
	else if (node == domain->before)
		letter_end(world, letter, node, why_at_old_home(world, letter));
	else
		letter_end(world, letter, node, MISROUTED);
	return TAKEN;
}

/* The home of a row, if it answers and shows the right TLS key. */
static struct node *reach_home(struct world *world, struct node *node, const char *host, unsigned port,
        const char *keys, const char **why)
{
	struct node *home = node_vpn(world, host);
	char key[2 * PIN_SIZE + 1];

	*why = "the home doesn't answer";
	if (home == NULL || port != 25 || has(world, home, NO_MAIL) || !passes(world, node, home))
		return NULL;
	sodium_bin2hex(key, sizeof key, home->tls_key, PIN_SIZE);
	*why = "the home shows another TLS key";
	return strcmp(keys, "-") == 0 || strstr(keys, key) != NULL ? home : NULL;
}

/* It asks the home for the recipient, unless it has seen him before, or the home is away for a while: "open".
 */
static enum reply offer_to_relay(struct world *world, struct node *node, struct letter *letter)
{
	const struct row *row = find_row(node, letter->domain->name);
	bool *has_seen = &node->has_seen[letter->domain->index][letter->user];
	const struct node *home;
	const char *why;

	if (!takes_new(row)) {
		letter_note(world, letter, node, row == NULL ? "4xx, not from here" : "4xx, not now");
		return LATER;
	}
	home = *has_seen ? NULL : reach_home(world, node, row->host, row->port, row->keys, &why);
	if (home != NULL && home->manner == HONEST && letter->domain->mailbox[home->index]) {
		if (letter->user == USERS - 1) {
			letter_end(world, letter, node, NO_USER);
			return NEVER;
		}
		*has_seen = true;
	}
	if (!*has_seen && strcmp(row->state, "open") != 0) {
		letter_note(world, letter, node, "4xx, its home can't say whether there is such a user");
		return LATER;
	}
	letter_note(world, letter, node, "takes it, to hand it on");
	letter->at = node;
	return TAKEN;
}

enum reply mta_offer(struct world *world, struct node *node, const struct node *from, struct letter *letter)
{
	if (has(world, node, NO_MAIL) || has(world, node, CLOSED_IN) ||
	        (from != NULL && (has(world, from, CLOSED_OUT) || has(world, from, DIVERTED))))
		return SILENT;
	letter->seen |= 1u << node->index;
	if (node->manner != HONEST) {
		letter_end(world, letter, node, node->manner == SWALLOWS ? SWALLOWED : DENIED);
		return node->manner == SWALLOWS ? TAKEN : NEVER;
	}
	return letter->domain->mailbox[node->index] ? deliver(world, node, letter)
	                                            : offer_to_relay(world, node, letter);
}

enum reply mta_hand_on(struct world *world, struct node *node, struct letter *letter)
{
	const struct row *row = find_row(node, letter->domain->name);
	const char *why = "kept until the operator or DNS decides";
	struct node *home;

	/* A transport that is named comes before the server's own mailboxes. */
	if (row == NULL)
		return letter->domain->mailbox[node->index] ? deliver(world, node, letter) : NOT_MINE;
	letter->was_kept |= strcmp(row->state, "kept") == 0;
	home = strcmp(row->state, "kept") == 0
	               ? NULL
	               : reach_home(world, node, row->host, row->port, row->keys, &why);
	if (home != NULL && (home->manner != HONEST || letter->domain->mailbox[home->index])) {
		letter->seen |= 1u << home->index;
		return deliver(world, home, letter);
	}
	letter_note(world, letter, node, home != NULL ? "the home has no mailboxes for it yet" : why);
	return LATER;
}

/* --- jobs
 * ------------------------------------------------------------------------------------------------------- */

/* HOST PORT KEYS DOMAIN: would that server take postmaster@DOMAIN? */
bool job_home_probe(struct world *world, struct node *node, char *lines, FILE *out)
{
	char *line = line_of(&lines), *host = word_of(&line), *port = word_of(&line), *keys = word_of(&line);
	const char *why;
	struct node *home = reach_home(world, node, host, (unsigned)atoi(port), keys, &why);

	if (home == NULL) {
		fprintf(out, "%s %s\n", strstr(why, "key") != NULL ? "wrong-key" : "unreachable", why);
		return true;
	}
	for (unsigned i = 0; i < world->domain_count; i++) {
		if (strcmp(world->domains[i].name, line) == 0 && world->domains[i].mailbox[home->index])
			return fputs("ok\n", out), true;
	}
	fputs("deferred 450 4.1.2 this server doesn't claim that domain\n", out);
	return true;
}

/* What a stranger hears who names a recipient that nobody has. */
static const char *answer_for(struct world *world, struct node *node, const char *name)
{
	const struct row *row = find_row(node, name);
	const char *why;

	for (unsigned i = 0; i < world->domain_count; i++) {
		if (strcmp(world->domains[i].name, name) == 0 && world->domains[i].mailbox[node->index])
			return "verified 550 5.1.1 User unknown";
	}
	if (!takes_new(row))
		return "deferred 454 4.7.1 Relay access denied";
	if (reach_home(world, node, row->host, row->port, row->keys, &why) != NULL)
		return "verified 550 5.1.1 User unknown";
	return strcmp(row->state, "open") == 0 ? "accepted" : "deferred 450 4.1.1 unverified address";
}

bool mta_takes(struct world *world, struct node *node, const char *domain)
{
	return strncmp(answer_for(world, node, domain), "deferred", strlen("deferred")) != 0;
}

/* ADDRESS HOST KEY GREETS, and domains. */
bool job_relay_probe(struct world *world, struct node *node, char *lines, FILE *out)
{
	char *line = line_of(&lines), *where = word_of(&line), *host = word_of(&line), *key = word_of(&line);
	struct address address = {.length = 0};
	struct node *other;
	bool is_it = false;

	address_parse(where, strlen(where), &address);
	other = node_public(world, &address);
	if (has(world, node, DIVERTED)) {
		fputs("wrong-host mail.provider.example\n", out);
		return true;
	}
	if (has(world, node, CLOSED_OUT) ||
	        (other != NULL && (has(world, other, NO_MAIL) || has(world, other, CLOSED_IN))) ||
	        (other == NULL && world->strangers_ms[address.bytes[3]] == 0)) {
		fputs("unreachable timed out\n", out);
		return true;
	}
	for (unsigned i = 0; other != NULL && i < POOLS_MAX; i++)
		is_it |= strcmp(other->probe_hosts[i], host) == 0 && strcmp(other->probe_key, key) == 0;
	if (!is_it) {
		fprintf(out, "wrong-host %s\n", other != NULL ? other->name : "mail.somebody.example");
		return true;
	}
	fputs("confirmed\n", out);
	while ((line = line_of(&lines)) != NULL)
		fprintf(out, "%s %s\n", line[0] == '*' ? "foreign" : "domain",
		        answer_for(world, other, line));
	return true;
}

/* Which of these names are this machine's own. */
bool job_mta_probe(struct world *world, struct node *node, char *lines, FILE *out)
{
	char key[2 * PIN_SIZE + 1], *name;

	if (has(world, node, NO_MAIL)) {
		fputs("down connection refused\n", out);
		return true;
	}
	sodium_bin2hex(key, sizeof key, node->tls_key, PIN_SIZE);
	fprintf(out, "up\nbanner mail.%s.example\nport 25\npin %s\n", node->name, key);
	while ((name = line_of(&lines)) != NULL) {
		for (unsigned i = 0; i < world->domain_count; i++) {
			if (strcmp(world->domains[i].name, name) == 0 &&
			        world->domains[i].mailbox[node->index])
				fprintf(out, "local %s\n", name);
		}
	}
	return true;
}

/* What waits here for these domains. */
bool job_queue(struct world *world, struct node *node, char *lines, FILE *out)
{
	const struct letters *letters = world->letters;
	char *name;

	fprintf(out, "lifetime %d\n", MEMBER_KEEPS_MS / SECOND);
	while ((name = line_of(&lines)) != NULL) {
		int64_t oldest_ms = NEVER_MS;
		unsigned count = 0;
		const char *words = "";

		for (unsigned i = 0; i < letters->open_count; i++) {
			const struct letter *letter = letters->open[i];

			if (letter->at != node || strcmp(letter->domain->name, name) != 0)
				continue;
			count++;
			oldest_ms = min_ms(oldest_ms, letter->taken_ms);
			words = letter->steps[letter->step_count - 1].words;
		}
		if (count > 0)
			fprintf(out, "%s %u %u %" PRId64 " %s\n", name, count, 20 * count,
			        wall_ms(node, oldest_ms) / SECOND, words);
	}
	return true;
}

bool job_flush(struct world *world, struct node *node, char *lines, FILE *out)
{
	char *name;

	(void)out;
	while ((name = line_of(&lines)) != NULL) {
		for (unsigned i = 0; i < world->letters->open_count; i++) {
			struct letter *letter = world->letters->open[i];

			if (letter->at == node && strcmp(letter->domain->name, name) == 0)
				letter_soon(world, letter, dice(world, 10 * SECOND));
		}
	}
	return true;
}

/* A home that lists its recipients. */
bool job_recipients(struct world *world, struct node *node, char *lines, FILE *out)
{
	char *name;

	while ((name = line_of(&lines)) != NULL) {
		for (unsigned i = 0; i < world->domain_count; i++) {
			if (strcmp(world->domains[i].name, name) != 0 ||
			        !world->domains[i].mailbox[node->index])
				continue;
			fprintf(out, "@%s\n", name);
			for (unsigned user = 0; user < USERS - 1; user++)
				fprintf(out, "%s\n", users[user]);
		}
	}
	return true;
}

/* The same lines, at a relay: it has seen these. */
bool job_lists(struct world *world, struct node *node, char *lines, FILE *out)
{
	unsigned domain = DOMAINS_MAX;
	char *line;

	(void)out;
	while ((line = line_of(&lines)) != NULL) {
		if (line[0] == '@') {
			for (domain = 0; domain < world->domain_count &&
			                 strcmp(world->domains[domain].name, line + 1) != 0;)
				domain++;
		}
		for (unsigned user = 0; user < USERS && domain < world->domain_count; user++)
			node->has_seen[domain][user] |= strcmp(users[user], line) == 0;
	}
	return true;
}
