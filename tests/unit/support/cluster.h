/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * A fixture of four real cores that are wired together in memory, for tests that look through core_view.h.
 *
 *   luz   owns luz.test, and is no relay. Her friends are ana and eva
 *   ana   relays, and publishes the pool mx.libre.test
 *   eva   relays; also a friend of ana
 *   paz   a friend of ana only
 *
 * Jobs are answered at once from `cluster.world` and from each node's fields, which begin healthy. A test
 * changes them, calls cluster_run(), and reads the views.
 */
#pragma once

#include "proto/core_view.h"
#include "tests/unit/support/fixtures.h"

enum node_index { LUZ, ANA, EVA, PAZ, NODES };
enum { CANARIES_REMEMBERED = 128 };

struct node {
	struct person person;
	struct core *core;
	struct settings settings; /* call cluster_configure() after a change */
	struct friend friends[NODES];
	bool is_offline; /* it gets no input, and what it sends is lost */

	bool mta_is_down;
	bool is_port_shared; /* its probe finds that, but the relay works */
	bool has_high_port, has_mail_loop;
	bool queue_job_fails;
	bool queue_is_stuck; /* canaries that it queues never arrive */
	bool roster_job_fails;
	struct ingress_result ingress; /* `time_s` is not used, and `counts` is borrowed */
	int64_t ingress_report_age_s;
	int64_t probe_age_s;                 /* of the ingress' probe of its server */
	struct admitted_relay roster[NODES]; /* as last written */
	unsigned roster_count;
	struct exit_pin exits[EXITS_MAX]; /* in the same file */
	unsigned exit_count;
	bool defers_from[NODES];      /* by that file, its ingress defers luz.test from these relays */
	enum home_status home_status; /* that its probes of luz's home find */
	struct message_times stuck;   /* in its own server's queue */
	struct message_times others;  /* the rest of that queue */
	struct queue_stats queued;    /* for luz.test; count 0: nothing */
	int64_t lost_s;               /* when its queue was found deleted; 0: never */
	struct queue_stats lost[2];   /* what was in it; count 0: nothing */
	bool is_port25_shut;          /* outgoing */
	/* For these nodes' probes, a stranger answers at its public address. One bit for each node_index. */
	unsigned stranger_seen_by;
	unsigned events[EVENT_CODES];     /* logged since the start */
	enum canary_outcome canary_fault; /* its reply to canaries, which then do not arrive; or none */
	const struct node *blocklisted;   /* its MTA greets this node with 5xx; or NULL */
	const struct node *delivers_as;   /* its canaries come under this node's certificate; NULL: its own */
	unsigned notices[NOTICE_KINDS];   /* absence notices that it has mailed */
	struct message_listing messages;  /* what its MTA lists, whatever is asked; `list` is borrowed */
	unsigned listings;                /* how often it was asked */
};

struct cluster {
	struct node nodes[NODES];
	struct timestamp now;
	struct ingress_status arrived; /* only its canaries: those that luz's ingress lists */
	struct canary_arrival sent[CANARIES_REMEMBERED]; /* the first that reached it */
	unsigned canary_count;                           /* all that have */
	struct canary_request last_canary;               /* that got a reply */
	bool is_flooded; /* each is followed by made-up tokens, and by the earlier ones again */
	/* If set, may change each result before the node gets it. */
	void (*tamper)(enum node_index node, struct job_result *result);
	struct {
		enum mx_lookup_status mx_status;
		enum sts_record sts;
		struct dane_answer dane;
		bool has_ds;                 /* luz.test */
		struct mx_record mx[2];      /* of luz.test; host "": absent */
		struct mx_record inside_mx;  /* that a name server at luz shows her instead; host "": none */
		struct audited_host mx_host; /* what the audit of luz.test finds; name "": none */
		bool has_one_name_server;
		struct address luz_address; /* if set, the first name server gives only this for luz's name */
		struct address luz_addresses[CARD_SELECTED_MAX]; /* of her name in ana's latest zone */
		unsigned luz_address_count;
		struct audited_host static_host; /* what the audit finds for her name outside the pool */
	} world;
};

extern struct cluster cluster;

/* The set-up and tear-down of a cmocka test. After the set-up, mail for luz.test arrives. */
int cluster_setup(void **state);
int cluster_teardown(void **state);
#define CLUSTER_TEST(test) cmocka_unit_test_setup_teardown(test, cluster_setup, cluster_teardown)

/* The same in two steps, for a fault that must be there from the start. The test calls cluster_start(). */
int cluster_setup_stopped(void **state);
void cluster_start(void);
#define STOPPED_CLUSTER_TEST(test)                                                                           \
	cmocka_unit_test_setup_teardown(test, cluster_setup_stopped, cluster_teardown)

/* Adds `friend` to the `friends` file of `node` only. */
void cluster_add_friend(enum node_index node, enum node_index friend);

/* Passes the node's settings to its core again. */
void cluster_configure(enum node_index node);

/* Replaces the node's core by a new one that has lost its store. */
void cluster_restart(enum node_index node);

/* Lets `seconds` pass. */
void cluster_wait(int64_t seconds);

/* Has all nodes recheck everything, as `meshctl check` does, and lets `seconds` pass. */
void cluster_run(int64_t seconds);

/* Returns the node's view after a refresh of its health. */
struct node_view cluster_view(enum node_index node);

/* Returns the node's first warning with this code, or NULL. */
const struct finding *cluster_warning(enum node_index node, enum finding_code code);

/* Enables the node's alerts, and waits until it has sent one for this warning. */
void cluster_raise_alert(enum node_index node, enum finding_code code);

/* Waits until the warning has ended. Returns true if its alert has ended too. */
bool cluster_resolves(enum node_index node, enum finding_code code);

/* Checks a finding by its name: "CODE", or "CODE/DETAIL" to check its detail too. */
void cluster_assert_finding(const struct finding *finding, const char *name);

/* Returns an MX record for KEY16.POOL of `node`, followed by `suffix`. */
struct mx_record cluster_mx(uint16_t preference, enum node_index node, const char *suffix);

/*
 * Return luz's diagnosis, and a node's warnings with "; " between them, with all fields that are set:
 * "CODE/DETAIL MEMBER DOMAIN POOL HOST PREFERENCE ADDRESS COUNT EXPIRED removable REASON". Static storage.
 */
const char *cluster_diagnosis_text(void);
const char *cluster_warnings_text(enum node_index node);

/* Have all nodes recheck everything, and then compare such a text. */
#define assert_diagnosis(text) (cluster_run(20), assert_string_equal(cluster_diagnosis_text(), text))
#define assert_warnings(node, text) (cluster_run(20), assert_string_equal(cluster_warnings_text(node), text))
