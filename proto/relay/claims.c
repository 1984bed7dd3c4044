/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/relay/claims.h"

#include <stdlib.h>

#include "proto/util/alloc.h"
#include "proto/util/sorted.h"

struct claim_source {
	uint8_t member[KEY_SIZE];
	uint64_t card_counter;
	size_t domains_length; /* in bytes; can change without a new card (domain quota, SPEC 7.2) */
	bool is_new;           /* the latest claims_update() reread this card */

	/* Used only during claims_update(): whether the source stays, and its index in the new array */
	bool is_kept;
	unsigned new_index;
};

void claims_fini(struct claims *claims)
{
	free(claims->list);
	free(claims->sources);
	*claims = (struct claims){.count = 0};
}

static int by_domain_and_member(const void *a, const void *b)
{
	const struct claim *left = a, *right = b;
	int order = bytes_compare(left->domain, right->domain);

	return order != 0 ? order : by_key(left->member->key, right->member->key);
}

/* Returns the source for the member's current card, or NULL. */
static struct claim_source *find_source(const struct claims *claims, const struct member *member)
{
	struct claim_source *source =
	        sorted_find(claims->sources, claims->source_count, sizeof *source, member->key, by_key);

	if (source == NULL || source->card_counter != member->card_counter)
		return NULL;
	return source->domains_length == member->card.domains.length ? source : NULL;
}

static void add_claims(struct claims *added, const struct member *member, unsigned source)
{
	struct bytes domains = member->card.domains, domain;

	while (domains_next(&domains, &domain)) {
		struct claim *claim = array_add(&added->list, &added->count, sizeof *claim);

		*claim = (struct claim){
		        .domain = domain, .member = member, .is_pending = true, .source = source};
	}
}

/* Drops claims from outdated sources without touching their cards. Returns true if any were dropped. */
static bool drop_outdated(struct claims *claims)
{
	unsigned before = claims->count;

	claims->count = 0;
	for (unsigned i = 0; i < before; i++) {
		struct claim claim = claims->list[i];
		const struct claim_source *source = &claims->sources[claim.source];

		claim.source = source->new_index;
		if (source->is_kept)
			claims->list[claims->count++] = claim;
	}
	return claims->count != before;
}

void claims_update(struct claims *claims, const struct member *const *members, unsigned count)
{
	struct claim_source *sources = allocate(count + 1, sizeof *sources);
	struct claims added = {.count = 0};
	bool are_all_kept = count == claims->source_count;

	for (unsigned i = 0; i < count; i++) {
		struct claim_source *old = find_source(claims, members[i]);

		memcpy(sources[i].member, members[i]->key, KEY_SIZE);
		sources[i].card_counter = members[i]->card_counter;
		sources[i].domains_length = members[i]->card.domains.length;
		if (old != NULL) {
			old->is_kept = true;
			old->new_index = i;
		} else {
			sources[i].is_new = true;
			are_all_kept = false;
			add_claims(&added, members[i], i);
		}
	}
	if ((!are_all_kept && drop_outdated(claims)) || added.count > 0)
		claims->generation++;
	free(claims->sources);
	claims->sources = sources;
	claims->source_count = count;

	sorted_sort(added.list, added.count, sizeof *added.list, by_domain_and_member);
	sorted_merge(&claims->list, &claims->count, sizeof *added.list, added.list, added.count,
	        by_domain_and_member);
	claims_fini(&added);
}

bool claims_are_unchanged(const struct claims *claims, const uint8_t member[KEY_SIZE])
{
	const struct claim_source *source =
	        sorted_find(claims->sources, claims->source_count, sizeof *source, member, by_key);

	return source != NULL && !source->is_new;
}

static int by_domain(const void *claim, const void *domain)
{
	return bytes_compare(((const struct claim *)claim)->domain, *(const struct bytes *)domain);
}

void claims_mark_pending(struct claims *claims, const char *domain)
{
	struct bytes wanted = text_bytes(domain);
	unsigned i =
	        sorted_lower_bound(claims->list, claims->count, sizeof *claims->list, &wanted, by_domain);

	for (; i < claims->count && bytes_equal(claims->list[i].domain, wanted); i++)
		claims->list[i].is_pending = true;
}
