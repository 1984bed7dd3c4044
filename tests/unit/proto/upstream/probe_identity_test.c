/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The order in which probe identities are tried.
 */
#include "tests/unit/support/unit.h"

#include "proto/upstream/probe_identity.h"

static const struct exchange_result accepted = {.step = STEP_RCPT, .code = 250};
static const struct exchange_result no_ptr = {.step = STEP_RCPT, .code = 450, .text = "450 4.7.25 No PTR"};
static const struct identity_options all = {true, true};
static struct identity_history identities;

/* Returns the initials of the identities that a probe tries. Only `passing` is accepted. */
static const char *probe(struct identity_options options, const struct exchange_result *refusal, char passing)
{
	static char initials[IDENTITIES + 2];
	enum probe_identity identity = identities.last_good;
	unsigned tried = 0, count = 0;

	memset(initials, 0, sizeof initials);
	do
		initials[count++] = "LNP"[identity];
	while (probe_identity_next(&identities, &tried, &identity, options,
	               "LNP"[identity] == passing ? &accepted : refusal) &&
	        count <= IDENTITIES);
	return initials;
}

static void remembers_successful_identity(void **state)
{
	(void)state;
	identities = (struct identity_history){.last_good = IDENTITY_LITERAL};
	assert_string_equal(probe(all, &no_ptr, 'P'), "LNP");
	assert_string_equal(probe(all, &no_ptr, 'P'), "P");
	assert_string_equal(probe(all, &no_ptr, 'N'), "PLN");
	assert_string_equal(probe(all, &no_ptr, 'P'), "NLP");
}

static void does_not_retry_rejected_public_address(void **state)
{
	(void)state;
	identities = (struct identity_history){.last_good = IDENTITY_LITERAL};
	assert_string_equal(probe((struct identity_options){false, false}, &no_ptr, 0), "L");
	assert_string_equal(
	        probe(all, &(struct exchange_result){.step = STEP_GREETING, .code = 554}, 0), "LP");
	assert_string_equal(probe(all, &no_ptr, 0), "LN");
}

static void does_not_retry_unrelated_failures(void **state)
{
	static const struct exchange_result results[] = {
	        {.step = STEP_RCPT},
	        {.step = STEP_GREETING, .timed_out = true},
	        {.step = STEP_MESSAGE, .code = 554},
	        {.step = STEP_RCPT, .code = 550, .is_unknown_user = true},
	        {.step = STEP_RCPT, .code = 554, .is_relay_denied = true},
	        {.step = STEP_RCPT, .code = 451, .text = "451 4.3.0 Lookup failure"},
	};

	(void)state;
	identities = (struct identity_history){.last_good = IDENTITY_LITERAL};
	for (size_t i = 0; i < sizeof results / sizeof *results; i++)
		assert_string_equal(probe(all, &results[i], 'N'), "L");
}

UNIT_MAIN(T(remembers_successful_identity), T(does_not_retry_rejected_public_address),
        T(does_not_retry_unrelated_failures))
