/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "tests/unit/support/unit.h"

#include "proto/ingress/backlog.h"

enum { ANA_YESTERDAY, ANA, ROSA, COUNTS, NOW_S = 1800000000 };

static struct relay_count counts[COUNTS];
static struct ingress_status status;

/* ana delivers two messages around midnight, and rosa one. The last arrives at NOW_S. */
static void record_three_messages(void)
{
	for (unsigned i = 0; i < COUNTS; i++)
		counts[i] = (struct relay_count){.key = {i == ROSA ? 2 : 1}};
	status = (struct ingress_status){.counts = counts, .count_count = COUNTS};
	backlog_record(&status, &counts[ANA_YESTERDAY], false, NOW_S - 14400);
	backlog_record(&status, &counts[ROSA], false, NOW_S - 7200);
	backlog_record(&status, &counts[ANA], false, NOW_S);
}

static void counts_backlog_per_relay_and_reports_it_for_a_day(void **state)
{
	(void)state;
	record_three_messages();
	assert_int_equal(backlog_delivered_count(&status, counts[ANA].key, NOW_S + 86400), 2);
	assert_int_equal(backlog_delivered_count(&status, counts[ROSA].key, NOW_S), 1);
	assert_int_equal(backlog_delivered_count(&status, counts[ANA].key, NOW_S + 86401), 0);
	assert_int_equal(backlog_delivered_count(&status, counts[ANA].key, NOW_S - 86401), 0);
}

static void long_gap_resets_all_counts(void **state)
{
	(void)state;
	record_three_messages();
	backlog_record(&status, &counts[ROSA], false, NOW_S + 7201);
	assert_int_equal(backlog_delivered_count(&status, counts[ANA].key, NOW_S + 7201), 0);
	assert_int_equal(backlog_delivered_count(&status, counts[ROSA].key, NOW_S + 7201), 1);
}

UNIT_MAIN(T(counts_backlog_per_relay_and_reports_it_for_a_day), T(long_gap_resets_all_counts))
