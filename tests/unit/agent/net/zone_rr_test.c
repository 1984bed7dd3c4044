/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "tests/unit/support/unit.h"

#include <stdlib.h>

#include "agent/net/zone_rr.h"

/* Returns the records in zone-file form. Free it. */
static char *render(const struct zone_record *records, size_t count)
{
	ldns_rr_list *list = ldns_rr_list_new();
	char *text;

	for (size_t i = 0; i < count; i++) {
		ldns_rr *rr = zone_rr_new(&records[i]);

		if (rr != NULL)
			ldns_rr_list_push_rr(list, rr);
	}
	text = ldns_rr_list2str(list);
	ldns_rr_list_deep_free(list);
	return text;
}

static void renders_each_type_and_refuses_a_bad_record(void **state)
{
	const struct zone_record records[] = {
	        {"*.p.test", ZONE_ADDRESS, .address = {ADDRESS_V4_BYTES, {192, 0, 2, 1}}},
	        {"empty..label.p.test", ZONE_ADDRESS, .address = {ADDRESS_V4_BYTES, {192, 0, 2, 2}}},
	        {"p.test", ZONE_NS, .target = "empty..label.test"},
	        {"p.test", ZONE_NS, .target = "ns.test"},
	        {"_relays._smtp._tcp.p.test", ZONE_SRV, .target = "r.p.test"},
	        {"_spf.m.p.test", ZONE_SPF, .spf = {{{ADDRESS_V4_BYTES, {192, 0, 2, 3}}}, 1}},
	};
	char *text = render(records, sizeof records / sizeof records[0]);

	(void)state;
	assert_string_equal(text, "*.p.test.\t60\tIN\tA\t192.0.2.1\n"
	                          "p.test.\t60\tIN\tNS\tns.test.\n"
	                          "_relays._smtp._tcp.p.test.\t60\tIN\tSRV\t0 1 25 r.p.test.\n"
	                          "_spf.m.p.test.\t60\tIN\tTXT\t\"v=spf1 ip4:192.0.2.3 -all\"\n");
	free(text);
}

static void splits_the_longest_spf_record_into_strings(void **state)
{
	struct zone_record record = {"_spf.m.p.test", ZONE_SPF, .spf.count = ZONE_SPF_ADDRESSES_MAX};
	ldns_rr *rr;
	char *text;

	(void)state;
	for (unsigned i = 0; i < ZONE_SPF_ADDRESSES_MAX; i++) {
		record.spf.addresses[i].length = ADDRESS_V6_BYTES;
		memset(record.spf.addresses[i].bytes, 0x22, ADDRESS_V6_BYTES);
	}
	rr = zone_rr_new(&record);
	assert_int_equal(ldns_rr_rd_count(rr), 3);
	ldns_rr_free(rr);
	text = render(&record, 1);
	assert_non_null(strstr(text, ":2222 -all\"\n"));
	free(text);
}

UNIT_MAIN(T(renders_each_type_and_refuses_a_bad_record), T(splits_the_longest_spf_record_into_strings))
