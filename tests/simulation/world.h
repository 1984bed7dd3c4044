/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The simulated world: shared state, virtual time and randomness.
 *
 * Every honest node runs a real core. Everything else is a model, and one seed determines the whole run. The
 * simulator never inspects a core's internals; it sees only effects, DNS answers, message outcomes and what
 * `meshctl status` would show.
 *
 *   simulation.c  runs one seed                campaign.c                runs many seeds
 *   node.c        drives a core                seeds.txt                 the seeds for dev/check
 *   network.c     TCP over the VPN             operators.c, commands.c   operator actions
 *   jobs.c        runs a core's jobs           friend_removals.c         removing and denying friends
 *   dns.c         zones and resolvers          faults.c, dead_relay.c    fault injection
 *   mta.c         relays and ingresses         byzantine.c, adversary.c  Byzantine members
 *   mail.c        senders and queues           generator.c               their documents and messages
 *   canaries.c    canary delivery              rules.c                   rule names and counters
 *   addresses.c   dynamic addresses            checker.c, *_checker.c    invariants during the run
 *   static_mx.c   communities without a pool   preconditions.c           when the invariants apply
 *   crypto.c      fast libsodium stubs         outcomes.c                checks on message outcomes
 *   sabotage.c    one injected bug per rule
 *
 * Each seed runs in its own process, so the models never free memory that lives as long as the world.
 */
#pragma once

#include "proto/core.h"
#include "proto/relay/lookup_tables.h"
#include "proto/types/key.h"
#include "proto/upstream/silence.h"
#include "tests/simulation/rules.h"

enum {
	SECOND = 1000, /* all times are in ms */
	MINUTE = 60 * SECOND,
	HOUR = 60 * MINUTE,
	DAY = 24 * HOUR,
};

enum {
	WORLD_NODES_MAX = 16,
	WORLD_DOMAINS_MAX = 2 * WORLD_NODES_MAX, /* a member starts with one or two */
	WORLD_PUBLISHERS = 2,                    /* the first nodes; without a pool they only relay */
	WORLD_MX_MAX = 3,                        /* MX records of one domain */
	WORLD_USERS = 5,                         /* local parts that senders use at each domain */
	UNKNOWN_USER = WORLD_USERS - 1,          /* the local part with no mailbox */
	NODE_SOCKETS_MAX = 128,
	MESH_PORT = 10655,
	SMTP_PORT = 25,
	SECRET_KEY_BYTES = 64, /* Ed25519, as libsodium stores it: seed, then public key */
};

/* The Internet is 203.0.113.0/24. Members get addresses from 1 upwards, and never the same one twice. */
enum {
	INTERNET_SIZE = 256,
	INTERNET_SPARE_FIRST = 224, /* this address and those above it belong to the Byzantine members */
};

#define COUNT_OF(array) ((unsigned)(sizeof(array) / sizeof((array)[0])))

enum { MILD_FAULT_MAX_MS = 50 * MINUTE };

struct world;

enum fault {
	FAULT_POWER_OFF, /* implies all others */
	FAULT_AGENT_DOWN,
	FAULT_MTA_DOWN,
	FAULT_INGRESS_DOWN,
	FAULT_NAME_SERVER_DOWN,
	FAULT_VPN_DOWN,
	FAULT_SMTP_IN_BLOCKED,  /* the Internet cannot reach the node's port 25 */
	FAULT_SMTP_OUT_BLOCKED, /* the node cannot reach port 25 on the Internet */
	FAULT_SMTP_INTERCEPTED, /* the node's provider answers all outgoing connections to port 25 */
	FAULT_DISK_FULL,        /* lookup tables, zones and the roster cannot be written */
	FAULT_RELAY_REJECTS,    /* its MTA passes probes but rejects friends' mail */
	FAULT_RELAY_DISCARDS,   /* its MTA accepts and discards friends' mail */
	FAULT_SERVER_SILENT,    /* the mail server behind its ingress listens but never greets */
	FAULT_COUNT
};

/* How meshd learns the member's public address (the `public_address` setting). */
enum address_mode {
	PUBLIC_FIXED,        /* configured by the operator */
	PUBLIC_ON_INTERFACE, /* "auto": read from an interface */
	PUBLIC_DYNAMIC_DNS,  /* a dynamic DNS name */
	PUBLIC_BEHIND_NAT,   /* "auto": reported by friends */
};

/* A pool that is not delegated, and has no publisher. */
#define SPARE_POOL "mx.spare.example"

/* What a core has saved with EFFECT_PERSIST. */
struct disk {
	struct disk_entry {
		char name[DOMAIN_LENGTH_MAX + 1];
		uint8_t *data; /* owned */
		size_t length;
	} *entries;
	unsigned count;
};

/* A name server's copy of one pool zone. */
struct served_zone {
	struct served_record *records; /* private to dns.c */
	unsigned count;
	const struct node *node;                     /* the publisher */
	const char *origin;                          /* the name of the pool */
	uint64_t serial;                             /* 0: the name server has no copy */
	uint8_t dnskeys[POOL_KEYS_MAX][DNSKEY_SIZE]; /* the publisher's own key comes first */
	unsigned dnskey_count;
	int64_t signed_ms; /* on the world's clock */
};

/* The MTA and the ingress of an honest node, see mta.h. */
struct mta {
	struct admitted_relay roster[WORLD_NODES_MAX]; /* relays that the ingress admits */
	unsigned roster_count;
	struct silence silence;
	int64_t silent_ms; /* since when the ingress has been probing a silent server; 0: it is not */
	bool has_moved[WORLD_DOMAINS_MAX]
	              [WORLD_NODES_MAX];    /* the ingress defers the domain from that relay */
	struct canary_arrival canaries[32]; /* ring buffer of recent arrivals */
	unsigned canary_count;              /* total arrivals */
	struct stored_routes routes;        /* parsed from `routes_text` */
	struct buffer routes_text;
	struct address routed_to[WORLD_DOMAINS_MAX];      /* the next hop, or the last one before a hold */
	uint8_t pin[PIN_SIZE];                            /* TLS key pin */
	bool is_unlisted[WORLD_DOMAINS_MAX][WORLD_USERS]; /* the home's recipient list lacks that user */
	int64_t accepts_since_ms[WORLD_DOMAINS_MAX];      /* 0: no route that accepts new mail */
	struct backlog {
		uint64_t count, kib;
		int64_t since_ms;
	} backlog[WORLD_DOMAINS_MAX]; /* bulk mail in its queue, which is counted but not tracked */
	struct expiry_log {
		struct expiry_counter counter;
		int64_t since_ms;
	} expired[WORLD_DOMAINS_MAX];
};

/* One member's machine. Arrays of WORLD_NODES_MAX are indexed by the other node's `index`. */
struct node {
	unsigned index;
	char name[MEMBER_NAME_BYTES];
	uint8_t secret[SECRET_KEY_BYTES];
	uint8_t key[KEY_SIZE];
	bool is_byzantine; /* it has no core: byzantine.c acts for it */

	/* The machine. */
	struct core *core;        /* NULL: meshd is not running */
	unsigned incarnation;     /* counts the starts of meshd */
	int64_t booted_ms;        /* origin of its monotonic clock */
	int64_t skew_ms;          /* error of its wall clock */
	int64_t tick_ms;          /* when core_tick() is scheduled; NEVER_MS: not at all */
	unsigned busy_ticks;      /* consecutive ticks with no delay before the next */
	int64_t writing_ms;       /* when the last pending write of tables or a zone completes */
	int64_t stalled_until_ms; /* end of a VPN stall too brief to count as a fault */
	int64_t fault_since_ms[FAULT_COUNT];
	int64_t fault_until_ms[FAULT_COUNT];
	struct disk disk, backup;
	bool is_port25_blocked; /* permanently, for meshd's outbound probes; the MTA uses a smarthost */
	bool has_lost_disk;     /* lost its disk or state and has not reconnected to a friend yet */
	int64_t reset_ms;       /* when it last changed its TLS key, or lost its disk or its state */
	struct socket *sockets[NODE_SOCKETS_MAX];
	unsigned socket_count;
	struct address vpn;
	struct address public; /* length 0: none */
	enum address_mode address_mode;
	struct address dynamic_dns_address; /* current value of its dynamic DNS name */
	struct network_view *network;       /* last view passed to the core, or NULL */
	int64_t log_hour;                   /* the hour of the run in which it wrote `log_count` lines */
	unsigned log_count;

	/* The operator's configuration. */
	bool is_installed;
	unsigned setup_steps_left;
	int64_t setup_ms; /* time of the latest setup step */
	bool relays, publishes, drains;
	bool has_left;         /* ran `leave`; `relays` stays set while a static MX needs it */
	bool has_relay_queue;  /* its relay's MTA exists, even if `relays` is false */
	bool has_undone_relay; /* port 25 now belongs to a server that rejects friends' mail */
	unsigned departures;   /* counts the times that it has left */
	bool has_spare_pool;
	unsigned quota_messages; /* 0: the default */
	bool friends[WORLD_NODES_MAX];
	bool denies[WORLD_NODES_MAX];           /* that friend may not carry its mail */
	int64_t unfriended_ms[WORLD_NODES_MAX]; /* when it last ran `friend remove`; 0: never */
	struct former {
		int64_t removed_s; /* as in struct former_friend; 0: `friends` has no such line */
		bool is_forwarded;
		bool has_link;                 /* the managed VPN still has that peer */
	} former[WORLD_NODES_MAX];             /* ignored once that member is a friend again */
	bool planned_friends[WORLD_NODES_MAX]; /* keys that the two operators have agreed to exchange */
	bool blocks[WORLD_NODES_MAX];
	bool releases[WORLD_NODES_MAX];   /* the queued mail of that blocked member is not held */
	int64_t unblocked_ms;             /* when a block was last lifted */
	int64_t configured_ms;            /* time of the last configuration change or meshd start */
	struct address configured_public; /* lags behind `public` after a change of address */
	struct address static_addresses[CARD_SELECTED_MAX]; /* its MX host's addresses, without a pool */
	unsigned static_address_count;
	struct secondary {
		struct address addresses[CARD_SELECTED_MAX]; /* as of its last transfer */
		unsigned count;                              /* 0 until it stalls */
		bool differs;                                /* from the primary */
		int64_t steady_ms; /* since when that has been so, and the member could see it */
		int64_t skew_ms;   /* of the member's clock, at the last check */
	} secondary;               /* the second name server for that host */
	const char *first_domain;  /* the one that it started with, even if that has moved */
	struct provider {
		int64_t down_until_ms;
		int64_t run_ms;       /* of the latest run */
		unsigned errors;      /* reported in a row, since meshd was started or configured */
		unsigned incarnation; /* of the meshd that made the runs counted in `full_ms` */
		int64_t full_ms;      /* when those runs are paid off, at one every ten minutes */
	} provider;                   /* its DNS provider, if it uses dns_command */

	/* Alerts that the operator has received, per local domain. */
	bool is_alerted[WORLD_DOMAINS_MAX];    /* an alert is active */
	int64_t alerted_ms[WORLD_DOMAINS_MAX]; /* when an alert was last raised or cleared */
	unsigned alert_count;                  /* alerts and recovery notices, one for each subject */

	struct mta mta;
	struct served_zone zones[POOLS_MAX];
};

struct domain_mx {
	unsigned preference;
	char host[DOMAIN_LENGTH_MAX + 1];
};

/* A member's mail domain. Arrays of WORLD_NODES_MAX are indexed by a node's `index`. */
struct domain {
	unsigned index;
	char name[DOMAIN_LENGTH_MAX + 1];
	struct node *home;     /* where the owner wants the mail */
	struct node *old_home; /* the home before `moved_ms`, or NULL */
	struct node *new_home; /* has the mailboxes ahead of a move; NULL: none */
	int64_t moved_ms;
	struct move *move;                      /* private to operators.c; NULL: none has begun */
	bool has_moved;                         /* a move has begun */
	bool is_claimed[WORLD_NODES_MAX];       /* it is in that operator's `domains` file */
	bool has_mailbox[WORLD_NODES_MAX];      /* it is a local domain of that MTA */
	bool was_mx_target[WORLD_NODES_MAX];    /* its MX has pointed to that member at some time */
	bool has_static_route[WORLD_NODES_MAX]; /* that operator added a static route to `home` */

	struct domain_mx mx[WORLD_MX_MAX];
	unsigned mx_count;
	int64_t mx_changed_ms;
	int64_t ttl_ms;
	int64_t outage_until_ms; /* its name servers do not answer */
	int64_t forged_until_ms; /* members' lookups return `forged_mx` */
	struct domain_mx forged_mx;
};

/* A pool zone, and its delegation in the parent zone. */
struct pool {
	char name[DOMAIN_LENGTH_MAX + 1];
	struct pool_server {
		char name[DOMAIN_LENGTH_MAX + 1];
		struct node *node;
		struct address address; /* as delegated in the parent zone */
	} servers[WORLD_PUBLISHERS];
};

/* The history of one public address. */
struct internet_host {
	const struct node *owner;  /* the member that has or had it; NULL: none */
	int64_t reassigned_ms;     /* when an unrelated MTA took it over; 0: none did */
	bool is_in_byzantine_card; /* a Byzantine card has listed it */
};

/* A scheduled callback. `subject` and `argument` are those given to schedule_at(). */
typedef void timer_fn(struct world *world, void *subject, uint64_t argument);

/*
 * Independent random streams. Operator actions and faults use STREAM_SCENARIO, and anything that depends on
 * the cores uses STREAM_REACTIONS. A seed therefore replays the same incidents after proto/ changes and stays
 * useful as a regression case. STREAM_COMMANDS is for the features that --plain disables.
 */
enum stream { STREAM_SCENARIO, STREAM_REACTIONS, STREAM_COMMANDS, STREAM_COUNT };

struct world {
	uint64_t seed;
	uint64_t random_state[STREAM_COUNT];
	enum stream stream; /* in use now; a timer inherits it from the code that schedules it */
	int64_t now_ms;
	int64_t heal_ms;           /* when all faults end */
	int64_t edited_ms;         /* time of the last configuration change or state loss on any node */
	int64_t stalled_until_ms;  /* the maximum over all nodes */
	int64_t queue_lifetime_ms; /* at every relay */
	bool is_mild;              /* see struct simulation_options */
	bool wants_trace;
	bool wants_digest;
	uint64_t digest; /* FNV-1a over every effect of every core */

	struct rule_counts *rule_counts;
	bool has_failed; /* a rule is broken, and no more timers run */
	bool is_sabotaged;
	enum rule sabotaged_rule;

	struct timer *timers; /* a binary heap, private to world.c */
	unsigned timer_count, timer_capacity;
	uint64_t sequence; /* numbers timers and incoming connections */

	struct node nodes[WORLD_NODES_MAX];
	unsigned node_count;
	int64_t cut_until_ms[WORLD_NODES_MAX][WORLD_NODES_MAX]; /* no VPN path between the two */
	bool vpn_links_friends_only; /* a managed VPN, as from `meshctl init`; otherwise a full mesh */
	struct domain domains[WORLD_DOMAINS_MAX];
	unsigned domain_count;
	struct pool pools[POOLS_MAX];
	unsigned pool_count;  /* 0: see static_mx.h */
	bool has_dns_command; /* likewise */
	struct internet_host internet[INTERNET_SIZE];
	unsigned last_public; /* last byte of the address that was assigned last */

	struct mail_log *mail;       /* mail.h */
	struct resolver *resolvers;  /* private to dns.c */
	bool has_stale_resolver;     /* see STALE_RESOLVER */
	struct adversary *adversary; /* private to byzantine.c; NULL: all members are honest */
	struct checker *checker;     /* private to checker.c */
};

/* Returns an empty world at time 0, never NULL. Rule checks are counted in `rule_counts`. */
struct world *world_create(uint64_t seed, struct rule_counts *rule_counts);

/* Runs all timers up to and including `until_ms`, or until a rule breaks. */
void world_run(struct world *world, int64_t until_ms);

/* Calls `callback` at `at_ms`. Timers of the same millisecond run in the order of scheduling. */
void schedule_at(struct world *world, int64_t at_ms, timer_fn *callback, void *subject, uint64_t argument);

/* Calls `callback` after `delay_ms`. */
void schedule_in(struct world *world, int64_t delay_ms, timer_fn *callback, void *subject, uint64_t argument);

/* Switches to `stream` and returns the previous stream for the caller to restore. */
enum stream random_switch(struct world *world, enum stream stream);

/* Returns a uniform number from 0 to `max`, both included. */
int64_t random_up_to(struct world *world, int64_t max);

/* Returns a uniform index below `count`, which must not be 0. */
unsigned random_index(struct world *world, unsigned count);

/* Returns a number from 1 to `max` in which every order of magnitude is equally likely. */
uint64_t random_magnitude(struct world *world, uint64_t max);

/* Returns true with a probability of `percent`/100. */
bool random_chance(struct world *world, unsigned percent);

/* Fills `out` with `size` random bytes. */
void random_bytes(struct world *world, uint8_t *out, size_t size);

/* Returns a random duration of up to 36 hours, capped so that it ends by `heal_ms`. */
int64_t random_duration(struct world *world);

/* Return a random node (possibly Byzantine) or a random domain. */
struct node *random_node(struct world *world);
struct domain *random_domain(struct world *world);

/* Returns the domain called `name`, or NULL. */
struct domain *world_find_domain(struct world *world, const char *name);

/* Returns 203.0.113.`last_byte`. */
struct address internet_address(unsigned last_byte);

/* Returns the history of `address`, or NULL if it is outside the simulated Internet. */
struct internet_host *internet_host(struct world *world, const struct address *address);

/* Prints one line with the time and the name of `node` (may be NULL), if --trace was given. */
void trace(const struct world *world, const struct node *node, const char *format, ...)
        __attribute__((format(printf, 3, 4)));

struct time_text {
	char text[32];
};

/* Formats the simulated time, such as "1d 07:45:56". */
struct time_text world_time(const struct world *world);
