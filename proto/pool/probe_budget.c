/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/pool/probe_budget.h"

#include <stdlib.h>

#include "proto/util/clock.h"
#include "proto/util/sorted.h"
#include "proto/util/token_bucket.h"

enum scope { SCOPE_FAMILY, SCOPE_ADDRESS, SCOPES };

static const struct {
	int64_t cost_ms; /* sustained interval between probes */
	int64_t burst;   /* probes allowed in a burst */
} rates[SCOPES] = {
        [SCOPE_FAMILY] = {2000, 32},  /* burst matches the scheduler's concurrency */
        [SCOPE_ADDRESS] = {15000, 4}, /* rate matches the retry interval for one relay */
};

struct probe_account {
	uint8_t sponsor[KEY_SIZE];
	struct address address; /* all-zero bytes if the account covers a whole address family */
	struct token_bucket bucket;
};

void probe_budget_fini(struct probe_budget *budget)
{
	free(budget->accounts);
	*budget = (struct probe_budget){.count = 0};
}

static int compare_accounts(const void *a, const void *b)
{
	const struct probe_account *left = a, *right = b;
	int order = by_key(left->sponsor, right->sponsor);

	return order != 0 ? order : address_compare(&left->address, &right->address);
}

static struct probe_account new_account(
        enum scope scope, const uint8_t sponsor[KEY_SIZE], const struct address *address)
{
	struct probe_account account = {.address.length = address->length};

	memcpy(account.sponsor, sponsor, KEY_SIZE);
	if (scope == SCOPE_ADDRESS)
		account.address = *address;
	return account;
}

static struct probe_account *find_account(const struct probe_budget *budget, const struct probe_account *like)
{
	return sorted_find(budget->accounts, budget->count, sizeof *like, like, compare_accounts);
}

int64_t probe_budget_ready_ms(
        const struct probe_budget *budget, const uint8_t sponsor[KEY_SIZE], const struct address *address)
{
	int64_t ready_ms = 0;

	for (enum scope scope = 0; scope < SCOPES; scope++) {
		struct probe_account wanted = new_account(scope, sponsor, address);
		const struct probe_account *account = find_account(budget, &wanted);
		int64_t unpaid_max_ms = (rates[scope].burst - 1) * rates[scope].cost_ms;

		if (account != NULL)
			ready_ms = max_ms(ready_ms, token_bucket_ready_ms(&account->bucket, unpaid_max_ms));
	}
	return ready_ms;
}

static void remove_refilled_accounts(struct probe_budget *budget, int64_t now_ms)
{
	unsigned kept = 0;

	for (unsigned i = 0; i < budget->count; i++) {
		if (token_bucket_debt_ms(&budget->accounts[i].bucket, now_ms) > 0)
			budget->accounts[kept++] = budget->accounts[i];
	}
	budget->count = kept;
}

/* Charges `probes` to the sponsor's per-family and per-address accounts. A negative number refunds. */
static void charge_accounts(struct probe_budget *budget, const uint8_t sponsor[KEY_SIZE],
        const struct address *address, int64_t now_ms, int probes)
{
	for (enum scope scope = 0; scope < SCOPES; scope++) {
		struct probe_account wanted = new_account(scope, sponsor, address);
		struct probe_account *account = find_account(budget, &wanted);

		if (account == NULL) {
			account = sorted_insert(
			        &budget->accounts, &budget->count, sizeof wanted, &wanted, compare_accounts);
			*account = wanted;
		}
		token_bucket_charge(&account->bucket, now_ms, probes * rates[scope].cost_ms);
	}
	remove_refilled_accounts(budget, now_ms);
}

void probe_budget_charge(struct probe_budget *budget, const uint8_t sponsor[KEY_SIZE],
        const struct address *address, int64_t now_ms)
{
	charge_accounts(budget, sponsor, address, now_ms, 1);
}

void probe_budget_refund(struct probe_budget *budget, const uint8_t sponsor[KEY_SIZE],
        const struct address *address, int64_t now_ms)
{
	charge_accounts(budget, sponsor, address, now_ms, -1);
}
