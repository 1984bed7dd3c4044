/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * World: machines that each run a core, under virtual time, and all that surrounds them. Everything follows
 *from one seed. Nobody looks into a core here: what counts are letters (letters.h), and what stands in DNS.
 *
 *	world.c    time, sessions through the VPN, what is kept on disk, jobs
 *	dns.c      public DNS, as owners and publishers make it
 *	mta.c      each node's mail server
 *	letters.c  strangers who write to members
 *	acts.c     what people do	faults.c  what fate does	liars.c  hostile members
 *	judge.c    what must hold
 */
#pragma once

#include <stdio.h>

#include "proto/core.h"

enum {
	NODES_MAX = 32,
	DOMAINS_MAX = 24,
	HOSTS_MAX = 3, /* of one domain */
	USERS = 5,     /* who may be written to at each domain; the last of them doesn't exist */
	SERVERS_MAX = 3,
	SECOND = 1000,
	MINUTE = 60 * SECOND,
	HOUR = 60 * MINUTE,
	DAY = 24 * HOUR,
};

/* The MX host of a provider where owners have their mailboxes before they come here. */
#define PROVIDER "mx.provider.example"

struct world;
struct node;

/* What is wrong with a node, each until a time of its own. */
enum trouble {
	OFF,        /* its machine, or all of its lines */
	NO_AGENT,   /* meshd doesn't run */
	NO_MAIL,    /* its mail server doesn't */
	NO_NAMES,   /* its name server doesn't */
	NO_VPN,     /* nobody reaches it in the VPN */
	CLOSED_IN,  /* strangers don't reach its port 25 */
	CLOSED_OUT, /* it doesn't reach port 25 of others on the Internet, */
	DIVERTED,   /* or finds its provider's server there */
	NO_WRITES,  /* its tables and zones can't be written */
	TROUBLES
};

enum manner {
	HONEST,
	SWALLOWS, /* takes all mail, and keeps it for itself */
	REFUSES,  /* says 5xx to everybody */
};

/* A node's disk, as far as its agent has written it. */
struct store {
	struct kept {
		char name[DOMAIN_LENGTH_MAX + 1];
		uint8_t *data;
		size_t length;
	} * list;
	unsigned count;
};

/* One line of the mail server's tables, as EFFECT_MAPS has it. */
struct row {
	char domain[DOMAIN_LENGTH_MAX + 1], state[8], host[DOMAIN_LENGTH_MAX + 1], keys[256];
	unsigned port;
	bool is_said; /* by the last EFFECT_MAPS */
};

/* What a name server serves: OWNER TTL IN TYPE DATA. */
struct zone {
	char *text; /* NULL: nothing */
	struct record {
		const char *owner, *type, *data;
		int64_t ttl_ms;
	} * records;
	unsigned count;
	uint64_t serial;
};

struct node {
	unsigned index;
	char name[MEMBER_NAME_BYTES];
	uint8_t secret[64], key[KEY_SIZE];
	struct key16_text key16;
	enum manner manner;
	bool is_sham; /* one of those whom only liars know */

	/* The machine. */
	struct core *core; /* NULL: meshd isn't running */
	unsigned life;     /* of meshd, from 1 */
	int64_t booted_ms; /* its monotonic clock begins there */
	int64_t skew_ms;   /* its wall clock is wrong by so much */
	int64_t tick_ms;   /* the core is woken up then */
	int64_t busy_ms;   /* tables and zones are written until then, one after the other */
	int64_t since_ms[TROUBLES], until_ms[TROUBLES];
	struct store store, backup;
	bool has_lost_all;     /* its disk, and it wasn't well since */
	struct end *ends[128]; /* its sessions */
	unsigned end_count;
	struct address vpn, public; /* length 0: no public one */
	char vpn_text[ADDRESS_TEXT_BYTES];

	/* What its operator has written. */
	bool is_there;       /* meshd was installed */
	unsigned steps_left; /* until all is set up, */
	int64_t ready_ms;    /* which was then */
	bool relays, publishes, drains;
	bool friends[NODES_MAX], denies[NODES_MAX], will_know[NODES_MAX];
	int64_t forgave_ms; /* it denied somebody until then */
	int64_t decided_ms; /* he has changed something then */
	struct address says_public;

	/* Its mail server. */
	struct row *rows;
	unsigned row_count;
	uint8_t tls_key[PIN_SIZE];
	char probe_hosts[POOLS_MAX][DOMAIN_LENGTH_MAX + 1],
	        probe_key[KEY_TEXT_BYTES]; /* how strangers' tests know it */
	bool has_seen[DOMAINS_MAX][USERS]; /* recipients that homes have confirmed */
	int64_t served_ms[DOMAINS_MAX];    /* has relayed this domain since; 0: doesn't */

	struct zone zones[POOLS_MAX];
};

struct mx {
	unsigned preference;
	char host[DOMAIN_LENGTH_MAX + 1];
};

/* Somebody's domain. */
struct domain {
	unsigned index;
	char name[DOMAIN_LENGTH_MAX + 1];
	struct node *home;   /* where its owner wants his mail */
	struct node *before; /* and wanted it until moved_ms */
	int64_t moved_ms;
	struct node *next; /* mailboxes are made there already; NULL: nowhere */
	bool has_moved;
	bool claimed[NODES_MAX]; /* stands in this operator's file */
	bool mailbox[NODES_MAX]; /* this mail server has its mailboxes */
	struct mx mx[HOSTS_MAX];
	unsigned mx_count;
	int64_t ttl_ms;
	int64_t broken_ms, forged_ms; /* until then its name servers are silent, or somebody else answers */
	struct mx forged;
};

/* A zone of the community, and the name servers to which the zone above refers. */
struct pool {
	char name[DOMAIN_LENGTH_MAX + 1];
	struct server {
		char name[DOMAIN_LENGTH_MAX + 1];
		struct node *node;
		struct address address; /* as its owner has told the registrar */
	} servers[SERVERS_MAX];
	unsigned server_count;
};

struct event {
	int64_t at_ms;
	uint64_t order;
	void (*call)(struct world *world, void *of, uint64_t number);
	void *of;
	uint64_t number;
};

struct world {
	uint64_t seed, dice;
	int64_t now_ms, end_ms; /* at end_ms all heals */
	bool trace, wants_digest;
	struct event *events; /* a heap */
	unsigned event_count, event_space;
	uint64_t order, happened;
	uint64_t digest; /* FNV-1a over every effect of every core, with its time */
	unsigned here;   /* events of this same millisecond */

	struct node nodes[NODES_MAX];
	unsigned count, members;              /* shams come after the members */
	int64_t cut_ms[NODES_MAX][NODES_MAX]; /* until then the two don't reach each other in the VPN */
	struct domain domains[DOMAINS_MAX];
	unsigned domain_count;
	struct pool pools[POOLS_MAX];
	unsigned pool_count;
	int64_t strangers_ms[256]; /* 203.0.113.N: since then somebody else's mail server stands there; 0:
	                              none does */
	const struct node *owners[256]; /* who had it before */
	unsigned last_public;

	struct letters *letters;
	struct resolver *resolvers;
	bool has_stubborn;
	struct judge *judge;
};

/* --- world.c
 * --------------------------------------------------------------------------------------------------- */

/* It lives as long as the program. */
struct world *world_create(uint64_t seed, bool trace);
void world_run(struct world *world, int64_t until_ms);
void world_at(struct world *world, int64_t at_ms, void (*call)(struct world *, void *, uint64_t), void *of,
        uint64_t number);

/* All chance: 0 to max, both included. */
int64_t dice(struct world *world, int64_t max);
bool percent(struct world *world, unsigned of_hundred);

/* A line of the trace. */
void say(struct world *world, const struct node *node, const char *format, ...)
        __attribute__((format(printf, 3, 4)));
_Noreturn void fail(const struct world *world, const char *format, ...) __attribute__((format(printf, 2, 3)));

struct node *node_add(struct world *world, const char *name);
bool has(const struct world *world, const struct node *node, enum trouble trouble);
void strike(struct world *world, struct node *node, enum trouble trouble, int64_t ms);
void heal(struct world *world);
void node_boot(struct world *world, struct node *node);     /* if it can */
void node_kill(struct world *world, struct node *node);     /* meshd ends without a word */
void node_settings(struct world *world, struct node *node); /* the operator has changed something */
void store_copy(struct store *to, const struct store *from);
struct node *node_public(
        struct world *world, const struct address *address); /* who stands there; NULL: nobody here */
struct node *node_vpn(struct world *world, const char *host);
bool passes(const struct world *world, const struct node *a, const struct node *b); /* through the VPN */

int64_t wall_ms(const struct node *node, int64_t at_ms); /* as its clock has it now */

/* The next line, and the next word of a line; NULL: none. */
char *line_of(char **text);
char *word_of(char **line);

/* A job's answer for its lines; false: it has failed. */
typedef bool job_fn(struct world *world, struct node *node, char *lines, FILE *out);

/* --- dns.c
 * ----------------------------------------------------------------------------------------------------- */

enum found { FOUND, NOTHING, NO_NAME, NO_ANSWER };

enum {
	RESOLVERS = 6,
	STUBBORN = 0, /* the one that believes everything for a day, in half of all seeds */
	ADDRESSES_MAX = 16
};

void dns_begin(struct world *world);
void domain_name(struct domain *domain, unsigned preference, const char *host); /* one more MX */
bool domain_names(const struct world *world, const struct domain *domain, const struct node *node);
void member_host(
        const struct world *world, unsigned pool, const struct node *node, char out[DOMAIN_LENGTH_MAX + 1]);
bool zone_write(struct world *world, struct node *node, const char *pool, const char *text);
void zone_clear(struct zone *zone);
bool any_name_server_runs(struct world *world); /* at the address that the zone above has */
enum found zone_find(
        const struct zone *zone, const char *name, struct address *out, unsigned *count, int64_t *ttl_ms);

/* The copy of a zone that a name server gives; NULL: it doesn't answer for the zone. */
const struct zone *zone_at(struct world *world, unsigned pool, const struct server *server);

/* As the resolver of a stranger sees it. */
enum found resolve_mx(
        struct world *world, unsigned resolver, struct domain *domain, struct mx *out, unsigned *count);
enum found resolve_host(
        struct world *world, unsigned resolver, const char *host, struct address *out, unsigned *count);

job_fn job_mx_lookup, job_delegation;

/* --- mta.c
 * ----------------------------------------------------------------------------------------------------- */

bool tables_write(struct world *world, struct node *node, char *lines, FILE *out);
bool mta_takes(struct world *world, struct node *node, const char *domain); /* a stranger's letter */
job_fn job_relay_probe, job_home_probe, job_mta_probe, job_queue, job_flush, job_recipients, job_lists;

/* --- liars.c
 * --------------------------------------------------------------------------------------------------- */

void liars_begin(struct world *world);
/* What a liar tells its own core; false: the truth. */
bool liar_job(struct world *world, struct node *node, enum job job, char *lines, FILE *out);

/* --- acts.c, faults.c
 * ------------------------------------------------------------------------------------------ */

/* Something that people or fate do to a node, again and again. */
struct act {
	const char *name;
	unsigned percent; /* of the times when it could */
	void (*happens)(struct world *world, struct node *node);
};
extern const struct act acts[], faults[];
extern const unsigned act_count, fault_count;

void acts_begin(struct world *world, unsigned members, unsigned liars); /* the liars are the last of them */
int64_t a_while(struct world *world);                                   /* minutes, hours or a day */
void node_move(struct world *world, struct node *node);                 /* it gets another public address */
