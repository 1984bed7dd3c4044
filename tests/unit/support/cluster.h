/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Fixture of four real cores connected in memory, for tests that inspect them through core_view.h.
 *
 *   luz  owns luz.test and is not a relay; friends with ana and eva
 *   ana  relay and publisher of the pool mx.libre.test
 *   eva  relay; also friends with ana
 *   paz  friends with ana only
 *
 * Jobs complete immediately, with results taken from `cluster.world` and each node's fields, which start out
 * healthy. A test changes those, calls cluster_run() and reads the views.
 */
#pragma once

#include "proto/core_view.h"
#include "tests/unit/support/fixtures.h"

enum node_index { LUZ, ANA, EVA, PAZ, NODES };
enum { CANARIES_REMEMBERED = 128, ROSTER_SIZE = 16 };

struct node {
	struct person person;
	struct core *core;
	struct settings settings; /* call cluster_configure() after a change */
	struct friend friends[NODES];
	bool is_offline; /* all its input and output is dropped */

	bool mta_is_down;
	bool is_port_shared; /* reported by the MTA probe, but the relay still works */
	bool has_high_port, has_mail_loop;
	bool queue_job_fails;
	bool queue_is_stuck; /* canaries that it queues never arrive */
	bool roster_job_fails;
	struct ingress_result ingress; /* `time_s` is not used, and `counts` is borrowed */
	int64_t ingress_report_age_s;
	int64_t probe_age_s;                       /* age of the last mail server probe */
	struct admitted_relay roster[ROSTER_SIZE]; /* as last written */
	unsigned roster_count;
	struct exit_pin exits[EXITS_MAX]; /* from the same roster file */
	unsigned exit_count;
	bool defers_from[NODES];      /* relays whose luz.test mail is deferred, per the roster */
	enum home_status home_status; /* result of probing luz's home */
	struct message_times stuck;   /* in the mail server's queue */
	struct message_times others;  /* the rest of that queue */
	struct queue_stats queued;    /* for luz.test; count 0: nothing */
	int64_t lost_s;               /* when its queue was found deleted; 0: never */
	struct queue_stats lost[2];   /* contents of the deleted queue; count 0: none */
	bool is_port25_blocked;       /* outgoing */
	/* Bit mask of the nodes whose probes reach the wrong server on this node's public address. */
	unsigned wrong_host_seen_by;
	unsigned events[EVENT_CODES];     /* logged since the start */
	enum canary_outcome canary_fault; /* if set, canaries get this outcome and never arrive */
	const struct node *blocklisted;   /* its MTA greets this node with 5xx; or NULL */
	const struct node *delivers_as;   /* whose certificate it delivers canaries with; NULL: its own */
	unsigned notices[NOTICE_KINDS];   /* outage notices mailed */
	struct message_listing messages;  /* returned for any queue query; `list` is borrowed */
	unsigned listings;                /* number of queue queries */
	struct effect *stored;            /* its state DB: the latest EFFECT_PERSIST for each name */
	unsigned stored_count;
};

struct cluster {
	struct node nodes[NODES];
	struct timestamp now;
	struct ingress_status arrived; /* holds only the canaries that luz's ingress lists */
	struct canary_arrival sent[CANARIES_REMEMBERED]; /* the first canaries received */
	unsigned canary_count;                           /* total canaries received */
	struct canary_request last_canary;               /* the last one that got a reply */
	bool is_flooded; /* follow each canary with forged and replayed tokens */
	/* If set, may change each result before the node gets it. */
	void (*tamper)(enum node_index node, struct job_result *result);
	const struct job_request *request; /* of that result; valid only during tamper() */
	struct {
		enum mx_lookup_status mx_status;
		enum sts_record sts;
		struct dane_answer dane;
		bool has_ds;                 /* luz.test */
		struct mx_record mx[2];      /* of luz.test; host "": absent */
		struct mx_record inside_mx;  /* split-horizon MX seen only by luz; host "": none */
		struct audited_host mx_host; /* what the audit of luz.test finds; name "": none */
		bool has_one_name_server;
		struct address luz_address; /* if set, the first name server gives only this for luz's name */
		/* for luz's pool name in ana's latest zone */
		struct address luz_addresses[CARD_SELECTED_MAX];
		unsigned luz_address_count;
		struct audited_host static_host; /* audit result for luz's static MX name */
	} world;
};

extern struct cluster cluster;

/* cmocka setup and teardown. After setup, mail for luz.test is arriving. */
int cluster_setup(void **state);
int cluster_teardown(void **state);
#define CLUSTER_TEST(test) cmocka_unit_test_setup_teardown(test, cluster_setup, cluster_teardown)

/* Two-step setup, for injecting a failure before startup. The test calls cluster_start(). */
int cluster_setup_stopped(void **state);
void cluster_start(void);
#define STOPPED_CLUSTER_TEST(test)                                                                           \
	cmocka_unit_test_setup_teardown(test, cluster_setup_stopped, cluster_teardown)

/* Adds `friend` to the `friends` file of `node` only. */
void cluster_add_friend(enum node_index node, enum node_index friend);

/* Passes the node's settings to its core again. */
void cluster_configure(enum node_index node);

/* Restarts the node's core without its persisted state. */
void cluster_restart(enum node_index node);

/* Restarts the node's core with its persisted state. */
void cluster_reboot(enum node_index node);

/* Lets `seconds` pass. */
void cluster_wait(int64_t seconds);

/* Triggers `meshctl check` on all nodes and advances the clock by `seconds`. */
void cluster_run(int64_t seconds);

/* Returns the node's view after a refresh of its health. */
struct node_view cluster_view(enum node_index node);

/* Returns the node's first warning with this code, or NULL. */
const struct finding *cluster_warning(enum node_index node, enum finding_code code);

/* Enables the node's alerts, and waits until it has sent one for this warning. */
void cluster_raise_alert(enum node_index node, enum finding_code code);

/* Waits until the warning clears. Returns true if its alert is resolved too. */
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

/* Recheck all nodes, then compare the diagnosis or warnings with `text`. */
#define assert_diagnosis(text) (cluster_run(20), assert_string_equal(cluster_diagnosis_text(), text))
#define assert_warnings(node, text) (cluster_run(20), assert_string_equal(cluster_warnings_text(node), text))
