/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The line formats of jobs: what is valid survives a round trip, and what is not is never "empty" or "fine".
 */
#include "tests/unit/unit.h"

#include <stdlib.h>

#include "proto/util/alloc.h"
#include "tests/unit/fixtures.h"

#define KEY "aoqqpp7tzyil4hlq3umoos6atft6jvrqtosq2xy53sdgiesvgg4insunsq"
#define PIN "c6ce5f796115921afe158021f045e7c6d6820383191907ff6add8b3f502082a1"

struct sample {
	enum job type;
	const char *text;
};

static const struct job_result *decode(enum job type, const char *text)
{
	return result_from_text(type, 1, true, text);
}

static void every_job_is_found_by_its_name(void **state)
{
	enum job found = JOBS;

	(void)state;
	for (unsigned type = 0; type < JOBS; type++) {
		assert_true(codec_find_job(codec_job_name(type), &found));
		assert_int_equal(found, type);
	}
	assert_false(codec_find_job("mx", &found));
}

static void requests_survive_a_round_trip(void **state)
{
	static const struct sample samples[] = {
	        {JOB_MX_LOOKUP, "ana.test\nluz.test\n"},
	        {JOB_RELAY_PROBE, "192.0.2.1 luz-aoqqpp7t.pool.test " KEY " -\n"},
	        {JOB_RELAY_PROBE, "2001:db8::1 luz-aoqqpp7t.pool.test " KEY " mail.luz.test\npins " PIN "\n"},
	        {JOB_CANARY,
	                "ana.test 000102030405060708090a0b0c0d0e0f\n192.0.2.1 luz.pool.test " KEY " -\n"},
	        {JOB_HOME_PROBE, "10.66.0.2 2525 " PIN "," PIN "\n"},
	        {JOB_POOL_DNSSEC, "a.test had-ds 192.0.2.1 192.0.2.2\n"},
	        {JOB_SIGN_ZONE, "a.test 7 00ff\n"},
	        {JOB_DELEGATION, "a.test\nb.test aoqqpp7tzyil4hlq.b.test\n"},
	        {JOB_RECIPIENT_MAPS, "@ana.test\n*\n@luz.test\nmarta\npepe\n"},
	        {JOB_RELAY_ROSTER, KEY " " PIN " 192.0.2.1 - 0\n" KEY " " PIN " - 2001:db8::1 1800000000\n"},
	        {JOB_ALERT, "recovered luz.test\n"},
	        {JOB_ABSENCE_NOTICE, "away luz luz@other.test 3600\n"},
	        {JOB_LIST_MESSAGES, "address marta@luz.test\nluz.test\n"},
	        {JOB_SOA_SERIAL, "pool.test\n"},
	};

	(void)state;
	for (size_t i = 0; i < ARRAY_COUNT(samples); i++) {
		struct job_request request = {.type = samples[i].type};
		char *text;

		assert_true(codec_decode_request(text_bytes(samples[i].text), &request));
		text = codec_encode_request(&request);
		assert_string_equal(text, samples[i].text);
		free(text);
		job_request_fini(&request);
	}
}

static void malformed_requests_are_refused(void **state)
{
	static const struct sample samples[] = {
	        {JOB_MX_LOOKUP, "ana.test luz.test\n"},
	        {JOB_MX_LOOKUP, "-ana.test\n"},
	        {JOB_RELAY_PROBE, ""},
	        {JOB_RELAY_PROBE, "192.0.2.1 host.test " KEY " -\nana.test\nluz.test\n"},
	        {JOB_HOME_PROBE, "mail.luz.test 25 " PIN "\n"},
	        {JOB_HOME_PROBE, "10.66.0.2 25 " PIN "," PIN "," PIN "," PIN "\n"},
	        {JOB_POOL_DNSSEC, "a.test ns.a.test\n"},
	        {JOB_SIGN_ZONE, "a.test 7 00f\n"},
	        {JOB_DELEGATION, "a.test\nb.test\nc.test\n"},
	        {JOB_ALERT, "luz.test\n"},
	        {JOB_ABSENCE_NOTICE, "away luz <luz>@other.test 3600\n"},
	};

	(void)state;
	for (size_t i = 0; i < ARRAY_COUNT(samples); i++) {
		struct job_request request = {.type = samples[i].type};

		assert_false(codec_decode_request(text_bytes(samples[i].text), &request));
		job_request_fini(&request);
	}
}

static void results_survive_a_round_trip(void **state)
{
	static const struct sample samples[] = {
	        {JOB_MX_LOOKUP, "a.test served-only-here\na.test mta-sts present\n"
	                        "a.test mx 0 .\na.test mx 10 x#y.test\nb.test none\n"
	                        "c.test no-answer ns.c.test: no answer\nd.test no-quorum\n"},
	        {JOB_RELAY_PROBE, "confirmed\n"},
	        {JOB_CANARY, "refused 554 5.7.1 No\n"},
	        {JOB_HOME_PROBE, "wrong-key it offers no TLS\n"},
	        {JOB_MTA_PROBE, "up\nbanner mail.test\n"},
	        {JOB_MTA_PROBE, "down nothing listens there\n"},
	        {JOB_POOL_DNSSEC, "not-validated 60 0 expired\nds 1 13 2 ab\ncopy 192.0.2.1 missing\n"},
	        {JOB_DANE_LOOKUP, "a.test signed mx.a.test tlsa mx.b.test no-tlsa\nb.test unsigned\n"},
	        {JOB_SIGN_ZONE, "1800000000 7 00ff\n"},
	        {JOB_DELEGATION, "a.test shared-parent 192.0.2.9\n"
	                         "a.test server ns.a.test 192.0.2.1 7 " KEY " 192.0.2.2 2001:db8::2\n"
	                         "a.test server ns2.a.test 192.0.2.3 7 - lacks-name\n"
	                         "a.test no-answer ns3.a.test - it has no address\n"
	                         "b.test not-delegated\nc.test failed SERVFAIL\n"},
	        {JOB_RECIPIENTS, "@ana.test\n@luz.test\nmarta\n"},
	        {JOB_INGRESS_STATUS, "port closed\n"},
	        {JOB_INGRESS_STATUS,
	                "port open\ndisk-full\nprobed 5\nlacking a.test 454 No\ndeferred 2 4 451 No\nrefused "
	                "1 3 550 No\n"},
	        {JOB_MTA_PROBE, "defers 452 4.3.1 Insufficient system storage\n"},
	        {JOB_INGRESS_STATUS,
	                "port open\nreport 1800000000 listening\nserver no-postmaster 550 No\n"
	                "client proxied ipv4\nquarantine 2 4096 1799999999\nrelay " KEY " 20833 7 6\n"},
	        {JOB_DOMAIN_AUDIT, "delegation signed\nsilent ns1.a.test local (timeout)\nserver ns2.a.test "
	                           "remote expired 5\nmx 10 mx.a.test\nhost mx.a.test 10 refuses 550 No\n"},
	        {JOB_FLUSH, ""},
	        {JOB_SOA_SERIAL, "4294967295\n"},
	        {JOB_HOST_LOOKUP, "192.0.2.1 -\n"},
	};

	(void)state;
	for (size_t i = 0; i < ARRAY_COUNT(samples); i++) {
		const struct job_result *result = decode(samples[i].type, samples[i].text);
		char *text = codec_encode_result(result);

		assert_string_equal(result->reason, "");
		assert_string_equal(text, samples[i].text);
		free(text);
	}
}

static void a_result_that_is_not_understood_is_an_error(void **state)
{
	static const struct sample samples[] = {
	        {JOB_RELAY_PROBE, ""},
	        {JOB_CANARY, "arrived\n"},
	        {JOB_RELAY_PROBE, "confirmed\nconfirmed\n"},
	        {JOB_HOME_PROBE, ""},
	        {JOB_HOME_PROBE, " \n"},
	        {JOB_HOME_PROBE, "ok\nok\n"},
	        {JOB_HOME_PROBE, "fine\n"},
	        {JOB_DOMAIN_AUDIT, ""},
	        {JOB_DOMAIN_AUDIT, "delegation unsigned\nmx 10 mx.a.test\n"},
	        {JOB_DOMAIN_AUDIT, "delegation unsigned\nhost mx.a.test 10 fine\n"},
	        {JOB_INGRESS_STATUS, ""},
	        {JOB_INGRESS_STATUS, "port open\nreport 1800000000 listening\nserver ok\n"},
	        {JOB_MTA_PROBE, ""},
	        {JOB_MTA_PROBE, "up\nbanner Ana.test\n"},
	        {JOB_MTA_PROBE, "up\nbanner ana..test\n"},
	        {JOB_FLUSH, "postqueue: warning\n"},
	        {JOB_SOA_SERIAL, "-1\n"},
	        {JOB_HOST_LOOKUP, "2001:db8::1 192.0.2.1\n"},
	};

	(void)state;
	for (size_t i = 0; i < ARRAY_COUNT(samples); i++) {
		const struct job_result *result = decode(samples[i].type, samples[i].text);

		assert_int_equal(result->error, JOB_ERROR_MALFORMED);
		assert_false(result->mta_probe.is_up);
		assert_int_equal(result->home_probe.status, HOME_UNKNOWN);
	}
}

static void a_bad_mx_line_fails_its_domain_and_no_other(void **state)
{
	const struct job_result *result = decode(JOB_MX_LOOKUP,
	        "a.test mx 1 x.test\na.test mx ten y.test\na.test mx 3 z.test\n?\nb.test none\n");

	(void)state;
	assert_int_equal(result->error, JOB_OK);
	assert_int_equal(result->rejected, 2);
	assert_string_equal(result->reason, "a.test mx ten y.test");
	assert_int_equal(mx_result_find(&result->mx, "a.test")->status, MX_LOOKUP_MALFORMED);
	assert_int_equal(mx_result_find(&result->mx, "a.test")->record_count, 0);
	assert_int_equal(mx_result_find(&result->mx, "b.test")->status, MX_LOOKUP_OK);
}

static void a_domain_without_a_verdict_is_unanswered(void **state)
{
	const struct job_result *result = decode(JOB_MX_LOOKUP, "a.test served-only-here\n");

	(void)state;
	assert_int_equal(mx_result_find(&result->mx, "a.test")->status, MX_LOOKUP_NO_ANSWER);
}

static void a_queue_listing_that_is_not_understood_is_not_an_empty_queue(void **state)
{
	const struct job_result *result = decode(JOB_QUEUE, "{\"queue_name\": \"deferred\"}\n");

	(void)state;
	assert_true(result->error != JOB_OK || result->rejected > 0);
}

static void a_bad_recipient_costs_no_other(void **state)
{
	const struct job_result *result =
	        decode(JOB_RECIPIENTS, "@a.test\none\nt w o\nthree\n@no\nfour\n@b.test\n");

	(void)state;
	assert_int_equal(result->rejected, 2);
	assert_int_equal(result->recipients.count, 2);
	assert_string_equal(result->recipients.lists[0].local_parts, "one\nthree\n");
	assert_string_equal(result->recipients.lists[1].local_parts, "");
}

static void a_pool_with_only_bad_lines_is_not_undelegated(void **state)
{
	const struct job_result *result = decode(JOB_DELEGATION, "a.test server ns.a.test x 5 -\n");

	(void)state;
	assert_int_equal(result->rejected, 1);
	assert_int_equal(result->delegation.pools[0].status, POOL_LOOKUP_FAILED);
}

static void a_reason_cannot_add_a_line(void **state)
{
	const struct job_result result = {
	        .type = JOB_RELAY_PROBE,
	        .relay_probe = {.status = RELAY_PROBE_INCONCLUSIVE, .reason = "x\nconfirmed \x1b"},
	};
	char *text = codec_encode_result(&result);

	(void)state;
	assert_string_equal(text, "inconclusive x?confirmed ?\n");
	free(text);
}

UNIT_MAIN(T(every_job_is_found_by_its_name), T(requests_survive_a_round_trip),
        T(malformed_requests_are_refused), T(results_survive_a_round_trip),
        T(a_result_that_is_not_understood_is_an_error), T(a_bad_mx_line_fails_its_domain_and_no_other),
        T(a_domain_without_a_verdict_is_unanswered),
        T(a_queue_listing_that_is_not_understood_is_not_an_empty_queue), T(a_bad_recipient_costs_no_other),
        T(a_pool_with_only_bad_lines_is_not_undelegated), T(a_reason_cannot_add_a_line))
