/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/pool/reachability.h"

#include <stdio.h>
#include <stdlib.h>

#include "proto/util/alloc.h"
#include "proto/util/sorted.h"

enum {
	PUBLISHER_MS = 100000,
	MEMBER_MS = 300000,
	BAD_MS = 15000, /* one that wasn't met is asked again, doubled up to the above */
	HOUR_MS = 3600000,
	DAY_MS = 24 * HOUR_MS,
	ASKED_MAX = 4, /* at a time, of a friend and all whom he has brought: each can let this node wait for
	                  a minute */
};

void reachability_fini(struct reachability *reachability)
{
	free(reachability->attested);
	reachability->attested = NULL;
}

/* --- whom to ask -----------------------------------------------------------------------------------------
 */

static bool is_wanted(const struct members *members, const struct member *member, bool is_publisher)
{
	const struct card *own = &members->self->card;

	if (!member->is_member || member->distance == 0 || member->card.key == NULL || !member->card.relays)
		return false;
	return is_publisher ||
	       (own->key != NULL && sorted_set_contains(own->selected, KEY16_SIZE, member->key, KEY16_SIZE));
}

static int64_t next_ms(const struct probe_result *found, bool is_publisher)
{
	int64_t rest_ms = is_publisher ? PUBLISHER_MS : MEMBER_MS;

	if (found->asked_ms == 0)
		return 0;
	if (found->reached_ms != found->asked_ms)
		rest_ms = min_ms(rest_ms, BAD_MS + (found->asked_ms - found->reached_ms) / 4);
	return found->asked_ms + rest_ms;
}

static struct test *test_of(
        struct reachability *reachability, const uint8_t relay[KEY_SIZE], const struct address *address)
{
	for (unsigned i = 0; i < PROBES_MAX; i++) {
		struct test *test = &reachability->probes[i];

		if (relay == NULL ? test->id == 0
		                  : test->id != 0 && memcmp(test->relay, relay, KEY_SIZE) == 0 &&
		                            address_compare(&test->address, address) == 0)
			return test;
	}
	return NULL;
}

/* Its host name. A member may have one pool only: if it isn't met under one, the next one is tried. */
static bool put_host(const struct context *ctx, const struct member *member, const struct probe_result *found,
        struct relay_probe_request *probe)
{
	const struct settings *settings = ctx->settings;
	char label[HOST_LABEL_BYTES];

	if (settings->pool_count == 0 ||
	        host_label(member->card.name, strlen(member->card.name), member->key, label) != RESULT_OK)
		return false;
	memcpy(probe->key, member->key, KEY_SIZE);
	memcpy(probe->banner, member->card.banner, sizeof probe->banner);
	return snprintf(probe->host, sizeof probe->host, "%s.%s", label,
	               settings->pools[found->pool % settings->pool_count].text) <= DOMAIN_LENGTH_MAX;
}

static void ask(struct reachability *reachability, struct context *ctx, const struct members *members,
        const struct member *member, unsigned family)
{
	const struct settings *settings = ctx->settings;
	const struct probe_result *found = &member->found[family];
	struct address address = member->public[family];
	struct test *test = test_of(reachability, NULL, NULL);
	struct job_request request = {.type = JOB_RELAY_PROBE, .relay_probe.address = address};
	struct relay_probe_request *probe = &request.relay_probe;
	const struct card *own = &members->self->card;
	bool is_ours =
	        own->key != NULL && sorted_set_contains(own->selected, KEY16_SIZE, member->key, KEY16_SIZE);

	if (test == NULL || !put_host(ctx, member, found, probe))
		return;
	/* Log watchers count what is refused, so these come rarely. But who relays for the world is asked
	 * until that has ended. */
	if (is_ours && settings->domain_count > 0 &&
	        (found->refused_ms != 0 || found->mail_ms == 0 ||
	                ctx->now.mono_ms > found->mail_ms + HOUR_MS))
		memcpy(probe->domain, settings->domains[reachability->domain++ % settings->domain_count].text,
		        sizeof probe->domain);
	probe->check_open_relay =
	        found->open_ms == 0 || found->is_open || ctx->now.mono_ms > found->open_ms + DAY_MS;
	test->address = address;
	memcpy(test->relay, member->key, KEY_SIZE);
	memcpy(test->sponsor, member->sponsor, KEY_SIZE);
	test->id = context_start_job(ctx, &request);
}

static bool has_place(const struct reachability *reachability, const struct member *member)
{
	unsigned asked = 0;

	for (unsigned i = 0; i < PROBES_MAX; i++)
		asked += reachability->probes[i].id != 0 &&
		         memcmp(reachability->probes[i].sponsor, member->sponsor, KEY_SIZE) == 0;
	return asked < ASKED_MAX;
}

static int by_key16_met(const void *a, const void *b)
{
	return memcmp(a, b, ATTESTATION_SIZE);
}

static void note_met(struct reachability *reachability, struct context *ctx, const struct members *members,
        bool is_publisher)
{
	free(reachability->attested);
	reachability->attested = allocate(members->count * FAMILIES + 1, ATTESTATION_SIZE);
	reachability->attested_count = 0;
	for (unsigned i = 0; i < members->ranked_count * FAMILIES && is_publisher; i++) {
		const struct member *member = members->ranked[i % members->ranked_count];
		unsigned family = i / members->ranked_count; /* first IPv4 of all */
		const struct probe_result *found = &member->found[family];

		if (found->reached_ms == 0 || member->public[family].length == 0 ||
		        context_is_time(ctx, found->reached_ms + PROBE_VALID_MS) ||
		        reachability->attested_count == BEACON_BYTES_MAX / 2 / ATTESTATION_SIZE)
			continue;
		memcpy(reachability->attested[reachability->attested_count++], member->attested[family],
		        ATTESTATION_SIZE);
	}
	qsort(reachability->attested, reachability->attested_count, ATTESTATION_SIZE, by_key16_met);
}

/* At more than two thirds of the relays of more than half of the friends, each with all whom he has brought:
 * some can lose their addresses at once. */
static bool is_led_astray(const struct members *members)
{
	struct vote {
		uint8_t friend[KEY_SIZE];
		int others;
	} *votes = NULL;
	unsigned count = 0, seen = 0;
	int others = 0;

	for (unsigned i = 0; i < members->count; i++) {
		const struct member *member = members->list[i];
		bool is_wrong_host = member->found[0].wrong_host_ms != 0;

		seen += is_wrong_host;
		if (member->public[0].length > 0 && member->distance > 0 && member->card.relays)
			((struct vote *)sorted_get_or_insert(&votes, &count, sizeof *votes, member->sponsor))
			        ->others += is_wrong_host ? 1 : -2;
	}
	for (unsigned i = 0; i < count; i++)
		others += votes[i].others > 0 ? 1 : -1;
	free(votes);
	return others > 0 && seen > 1; /* one relay alone proves nothing */
}

void reachability_run(struct reachability *reachability, struct context *ctx, const struct members *members,
        bool is_publisher)
{
	bool has_round = true;
	uint64_t first = ctx->last_id; /* another one each time, so that nobody is always the last */

	for (unsigned i = 0; i < members->count; i++) {
		struct member *member = members->list[(first + i) % members->count];

		if (!is_wanted(members, member, is_publisher))
			continue;
		for (unsigned family = 0; family < FAMILIES; family++) {
			struct address address = member->public[family];

			if (address.length == 0)
				continue;
			has_round &= member->found[family].asked_ms != 0;
			if (test_of(reachability, member->key, &address) == NULL &&
			        context_is_time(ctx, next_ms(&member->found[family], is_publisher)) &&
			        has_place(reachability, member))
				ask(reachability, ctx, members, member, family);
		}
	}
	reachability->has_round |= has_round;
	note_met(reachability, ctx, members, is_publisher);
	reachability->is_intercepted = is_led_astray(members);
}

void reachability_recheck(struct member *relay)
{
	for (unsigned family = 0; family < FAMILIES; family++) {
		if (relay->found[family].is_open)
			relay->found[family].asked_ms = relay->found[family].open_ms = 0;
	}
}

void reachability_refresh(const struct members *members)
{
	for (unsigned i = 0; i < members->count; i++) {
		for (unsigned family = 0; family < FAMILIES; family++)
			members->list[i]->found[family].asked_ms = members->list[i]->found[family].mail_ms =
			        0;
	}
}

/* --- answers ---------------------------------------------------------------------------------------------
 */

static void read_mail(struct probe_result *found, const struct rcpt_result *rcpt, int64_t now_ms)
{
	bool is_good = rcpt->status == RCPT_VERIFIED || rcpt->status == RCPT_ACCEPTED;

	found->mail_ms = now_ms;
	found->refused_ms = is_good ? 0 : found->refused_ms != 0 ? found->refused_ms : now_ms;
	memcpy(found->mail_words, rcpt->reason, REASON_SIZE);
}

/* It relays for strangers: it is told, and nobody else. When that has ended, it hears so, too: no words. */
static void read_open(struct context *ctx, const struct peers *peers, const struct member *member,
        struct probe_result *found, const struct rcpt_result *rcpt)
{
	struct peer *peer = peers_up(peers, member->key);
	bool is_open = rcpt->status == RCPT_ACCEPTED;
	char reason[REASON_SIZE] = "";

	/* While it can't be told, it is asked again. */
	found->open_ms = 0;
	if ((is_open || found->is_open) && peer == NULL)
		return;
	if (is_open)
		memcpy(reason, rcpt->reason, REASON_SIZE);
	if (is_open || found->is_open)
		peer_send(peer, ctx,
		        &(struct message){.type = MESSAGE_OPEN_RELAY,
		                .text = text_bytes(is_open && reason[0] == '\0' ? "250 Ok" : reason)});
	found->open_ms = max_ms(ctx->now.mono_ms, 1);
	found->is_open = is_open;
}

static void read_status(struct probe_result *found, const struct relay_probe_result *probe, int64_t now_ms)
{
	memcpy(found->reason, probe->reason, REASON_SIZE);
	if (probe->status == RELAY_PROBE_CONFIRMED) {
		found->reached_ms = now_ms;
		found->wrong_host_ms = 0;
		return;
	}
	found->refused_ms = 0; /* whether it accepts mail is no longer known */
	if (probe->status == RELAY_PROBE_WRONG_HOST && found->wrong_host_ms == 0)
		found->wrong_host_ms = now_ms;
}

void reachability_on_result(struct reachability *reachability, struct context *ctx,
        const struct members *members, const struct peers *peers, const struct job_result *result)
{
	const struct relay_probe_result *probe = &result->relay_probe;
	struct test *test = NULL;
	struct member *member;
	struct probe_result *found;
	int64_t now_ms = max_ms(ctx->now.mono_ms, 1);

	for (unsigned i = 0; i < PROBES_MAX && test == NULL; i++)
		test = reachability->probes[i].id == result->id ? &reachability->probes[i] : NULL;
	if (test == NULL || result->id == 0)
		return;
	test->id = 0;
	member = members_find(members, test->relay);
	if (member == NULL)
		return;
	found = &member->found[test->address.length == ADDRESS_V4_BYTES ? 0 : 1];
	found->asked_ms = now_ms;
	if (result->error == JOB_OK)
		read_status(found, probe, now_ms);
	if (probe->domain.status != RCPT_NOT_TRIED)
		read_mail(found, &probe->domain, now_ms);
	if (probe->foreign.status != RCPT_NOT_TRIED)
		read_open(ctx, peers, member, found, &probe->foreign);
	found->pool += found->reached_ms != now_ms;
}

bool relay_is_reachable(const struct context *ctx, const struct members *members,
        const struct delegation *delegation, const struct member *relay, unsigned family)
{
	bool has_others = false;

	if (relay->public[family].length == 0)
		return false;
	if (relay->found[family].reached_ms != 0 &&
	        ctx->now.mono_ms < relay->found[family].reached_ms + PROBE_VALID_MS)
		return true;
	for (unsigned i = 0; i < delegation->publisher_count; i++) {
		const struct member *publisher = members_find(members, delegation->publishers[i]);

		if (publisher == NULL || publisher == relay || publisher->beacon.key == NULL ||
		        ctx->now.mono_ms >= publisher->beacon_ms + PROBE_VALID_MS)
			continue;
		has_others = true;
		if (sorted_set_contains(publisher->beacon.attested, ATTESTATION_SIZE, relay->attested[family],
		            ATTESTATION_SIZE))
			return true;
	}
	/* Nobody tells: then it is as the last card says. */
	return relay == members->self && !has_others &&
	       (ctx->settings->publish ||
	               (relay->card.key != NULL && sorted_set_contains(relay->card.selected, KEY16_SIZE,
	                                                   relay->key, KEY16_SIZE)));
}
