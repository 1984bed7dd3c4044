/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "tests/unit/support/unit.h"

#include <stdlib.h>
#include <time.h>

#include "agent/dns/rrsig.h"
#include "agent/net/zone_signer.h"

static const uint8_t secret[IDENTITY_SECRET_SIZE] = {1};
static uint8_t dnskey[DNSKEY_SIZE];

/* Returns a small zone, signed `days_ago`. Free it. */
static ldns_rr_list *signed_zone(int days_ago)
{
	struct zone_record records[] = {
	        {"p.test", ZONE_DNSKEY, .dnskey = {0}},
	        {"p.test", ZONE_NS, .target = "ns.test"},
	        {"_25._tcp.m.p.test", ZONE_TLSA, .pin = {0xab}},
	};
	struct effect effect = {.name = "p.test", .data = (uint8_t *)records, .length = sizeof records};
	struct wire_zone zone = {.serial = 7};
	ldns_rr_list *list;
	struct buffer wire;

	assert_true(zone_signer_public_key(secret, dnskey));
	memcpy(records[0].dnskey, dnskey, DNSKEY_SIZE);
	list = zone_rr_list_new(&effect, NULL, NULL);
	wire = zone_rr_list_encode(list);
	ldns_rr_list_deep_free(list);
	assert_null(
	        zone_sign(secret, "p.test", buffer_bytes(&wire), time(NULL) - days_ago * ZONE_DAY_S, &zone));
	list = ldns_rr_list_new();
	assert_true(zone_rr_list_decode(buffer_bytes(&zone.records), list));
	buffer_fini(&wire);
	buffer_fini(&zone.records);
	return list;
}

static enum signature_status status_when_signed(int days_ago)
{
	ldns_rr_list *zone = signed_zone(days_ago);
	enum signature_status status = dns_check_rrset(zone, NULL, LDNS_RR_TYPE_TLSA, zone).status;

	ldns_rr_list_deep_free(zone);
	return status;
}

/* SPEC 10.8 */
static void signs_each_rrset_and_ends_with_the_soa(void **state)
{
	static const ldns_rr_type types[] = {LDNS_RR_TYPE_SOA, LDNS_RR_TYPE_NS, LDNS_RR_TYPE_DNSKEY,
	        LDNS_RR_TYPE_TLSA, LDNS_RR_TYPE_NSEC3, LDNS_RR_TYPE_NSEC3PARAM};
	ldns_rr_list *zone = signed_zone(0);
	const ldns_rr *last = ldns_rr_list_rr(zone, ldns_rr_list_rr_count(zone) - 1);

	(void)state;
	for (size_t i = 0; i < sizeof types / sizeof *types; i++)
		assert_int_equal(dns_check_rrset(zone, NULL, types[i], zone).status, SIGNATURE_VALID);
	assert_int_equal(ldns_rr_get_type(last), LDNS_RR_TYPE_SOA);
	assert_int_equal(ldns_dname_compare(ldns_rr_rdf(last, 0),
	                         ldns_rr_ns_nsdname(dns_find_record(zone, NULL, LDNS_RR_TYPE_NS))),
	        0);
	ldns_rr_list_deep_free(zone);
}

/* SPEC 10.8 */
static void signatures_outlast_zone_expiry_and_tolerate_clock_skew(void **state)
{
	(void)state;
	assert_int_equal(status_when_signed((ZONE_RENEWAL_S + ZONE_EXPIRE_S) / ZONE_DAY_S), SIGNATURE_VALID);
	assert_int_equal(status_when_signed(31), SIGNATURE_EXPIRED);
	assert_int_equal(status_when_signed(-29), SIGNATURE_VALID);
	assert_int_equal(status_when_signed(-31), SIGNATURE_NOT_YET_VALID);
}

static void an_altered_record_is_invalid_and_an_absent_one_unsigned(void **state)
{
	ldns_rr_list *zone = signed_zone(0);

	(void)state;
	ldns_rdf_data(ldns_rr_rdf(dns_find_record(zone, NULL, LDNS_RR_TYPE_TLSA), 3))[0]++;
	assert_int_equal(dns_check_rrset(zone, NULL, LDNS_RR_TYPE_TLSA, zone).status, SIGNATURE_INVALID);
	assert_int_equal(dns_check_rrset(zone, NULL, LDNS_RR_TYPE_MX, zone).status, SIGNATURE_MISSING);
	ldns_rr_list_deep_free(zone);
}

static void the_core_computes_the_same_ds_as_ldns(void **state)
{
	ldns_rr_list *zone = signed_zone(0);
	ldns_rr *ds = ldns_key_rr2ds(dns_find_record(zone, NULL, LDNS_RR_TYPE_DNSKEY), LDNS_SHA256);
	struct ds_record ours = ds_record_of("p.test", dnskey);
	char *text = ldns_rr2str(ds);

	(void)state;
	assert_non_null(strstr(text, ds_record_text(&ours).text));
	/* Key derivation must never change, or published DS records would break. */
	assert_string_equal(ds_record_text(&ours).text,
	        "31149 13 2 01db9de00e2131917e8ab1f7140ea78a2334b4db8ff9c4c12b6935f158f1bdfe");
	free(text);
	ldns_rr_free(ds);
	ldns_rr_list_deep_free(zone);
}

static void malformed_records_are_refused(void **state)
{
	struct wire_zone zone = {.serial = 7};

	(void)state;
	assert_non_null(zone_sign(secret, "p.test", text_bytes("\1p"), 0, &zone));
}

UNIT_MAIN(T(signs_each_rrset_and_ends_with_the_soa),
        T(signatures_outlast_zone_expiry_and_tolerate_clock_skew),
        T(an_altered_record_is_invalid_and_an_absent_one_unsigned), T(the_core_computes_the_same_ds_as_ldns),
        T(malformed_records_are_refused))
