/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Job JSON: valid input survives a round trip, and invalid input is never mistaken for an empty or successful
 * result.
 */
#include "tests/unit/support/unit.h"

#include <stdlib.h>

#include "proto/wire/record.h"
#include "store/codec/job_codec.h"

#define KEY "'aoqqpp7tzyil4hlq3umoos6atft6jvrqtosq2xy53sdgiesvgg4insunsq'"
#define PIN "'c6ce5f796115921afe158021f045e7c6d6820383191907ff6add8b3f502082a1'"
#define HOP(address, port, pins)                                                                             \
	"'next_hop':{'address':" address ",'home':{'port':" port ",'pins':[" pins "]}}"
#define MX(domain, records) "{'domain':'" domain "','status':'ok','sts':'absent','records':[" records "]}"

struct sample {
	enum job type;
	const char *text; /* with ' for " */
};

/* Returns the JSON, which is valid until the next call. */
static struct bytes json(const char *text)
{
	static char buffer[1024];
	size_t length = 0;

	for (; text[length] != '\0'; length++)
		buffer[length] = text[length] == '\'' ? '"' : text[length];
	return bytes_of(buffer, length);
}

/* Returns the result, which is valid until the next call. */
static const struct job_result *decode(enum job type, const char *text)
{
	static struct job_result result;

	job_result_fini(&result);
	result = (struct job_result){.type = type, .id = 7};
	codec_decode_result(json(text), &result);
	assert_true(result.type == type && result.id == 7);
	return &result;
}

static void finds_every_job_by_name(void **state)
{
	enum job found = JOBS;

	(void)state;
	for (unsigned type = 0; type < JOBS; type++) {
		assert_true(job_find(job_types[type].name, &found));
		assert_int_equal(found, type);
	}
	assert_false(job_find("mx", &found));
}

static const struct sample requests[] = {
        {JOB_MX_LOOKUP, "{'domains':['ana.test','luz.test']}\n"},
        {JOB_MX_LOOKUP, "{'domains':['ana.test','sol.test']}\n"},
        {JOB_MX_LOOKUP, "{'domains':['ana.test']}\n"},
        {JOB_HOME_PROBE, "{" HOP("'10.66.0.2'", "25", PIN "," PIN) "}\n"},
        {JOB_HOME_PROBE, "{" HOP("'10.66.0.2'", "25", PIN) "}\n"},
        {JOB_HOME_PROBE, "{" HOP("'10.66.0.2'", "26", PIN) "}\n"},
        {JOB_HOME_PROBE, "{" HOP("'fd66::2'", "26", PIN) "}\n"},
        {JOB_SIGN_ZONE, "{'zone':'a.test','unsigned_zone':{'serial':7,'expires_s':0,'records':'00ff'}}\n"},
        {JOB_SIGN_ZONE, "{'zone':'a.test','unsigned_zone':{'serial':7,'expires_s':0,'records':'00fe'}}\n"},
        {JOB_RECIPIENT_MAPS, "{'lists':[{'domain':'a.test','local_parts':['marta','*']}]}\n"},
        {JOB_RECIPIENT_MAPS, "{'lists':[{'domain':'a.test','local_parts':[]}]}\n"},
        {JOB_RECIPIENT_MAPS, "{'lists':[{'domain':'b.test','local_parts':[]}]}\n"},
        {JOB_ROUTE_MAPS,
                "{'probe_hosts':[],'key':" KEY ",'routes':[{'domain':'a.test','state':'on-hold'," HOP(
                        "null", "0", "") ",'size_limit':9}]}\n"},
        {JOB_ALERT, "{'subjects':['a\\'b\\\\'],'kind':'resolved','wants_local_copy':true,'is_offline':true,"
                    "'is_reminder':false,'sender_domain':'',"
                    "'offline.from_s':1,'offline.until_s':2,'offline.outages':1}\n"},
        {JOB_MTA_PROBE, "{}\n"},
};

static void a_copy_of_a_request_encodes_to_the_same_text(void **state)
{
	(void)state;
	for (size_t i = 0; i < ARRAY_COUNT(requests); i++) {
		struct job_request request = {.type = requests[i].type}, copy;
		char *text;

		assert_true(codec_decode_request(json(requests[i].text), &request));
		copy = request;
		record_copy(job_types[copy.type].request.schema, job_request_record(&copy),
		        job_request_record(&request));
		job_request_fini(&request);
		text = codec_encode_request(&copy);
		assert_true(bytes_equal(text_bytes(text), json(requests[i].text)));
		free(text);
		job_request_fini(&copy);
	}
}

static void requests_are_equal_only_if_all_fields_are(void **state)
{
	(void)state;
	for (size_t i = 0; i < ARRAY_COUNT(requests); i++) {
		for (size_t k = 0; k < ARRAY_COUNT(requests); k++) {
			struct job_request a = {.type = requests[i].type}, b = {.type = requests[k].type};

			codec_decode_request(json(requests[i].text), &a);
			codec_decode_request(json(requests[k].text), &b);
			if (a.type == b.type)
				assert_int_equal(record_equal(job_types[a.type].request.schema,
				                         job_request_record(&a), job_request_record(&b)),
				        i == k);
			job_request_fini(&a);
			job_request_fini(&b);
		}
	}
}

static void malformed_requests_are_refused(void **state)
{
	static const struct sample samples[] = {
	        {JOB_MX_LOOKUP, ""},
	        {JOB_MX_LOOKUP, "{'domains':['-ana.test']}"},
	        {JOB_MX_LOOKUP, "{'domains':'ana.test'}"},
	        {JOB_HOME_PROBE, "{" HOP("'mail.luz.test'", "25", PIN) "}"},
	        {JOB_HOME_PROBE, "{" HOP("'10.66.0.2'", "65536", PIN) "}"},
	        {JOB_HOME_PROBE, "{" HOP("'10.66.0.2'", "25", "'c6ce'") "}"},
	        {JOB_HOME_PROBE, "{" HOP("'10.66.0.2'", "25", PIN "," PIN "," PIN "," PIN) "}"},
	        {JOB_SIGN_ZONE,
	                "{'zone':'a.test','unsigned_zone':{'serial':7,'expires_s':0,'records':'00f'}}"},
	        {JOB_RECIPIENT_MAPS, "{'lists':{}}"},
	        {JOB_ROUTE_MAPS, "{'probe_hosts':[],'key':'aoqq','routes':[]}"},
	        {JOB_ALERT, "{'subjects':[],'kind':'resolved'}"},
	        {JOB_ALERT, "{'subjects':['a\\nb'],'kind':'resolved'}"},
	        {JOB_ALERT, "{'subjects':['a'],'kind':1}"},
	        {JOB_OUTAGE_NOTICE, "{'kind':'away','name':'luz','address':'<luz>@a.test','duration_s':1}"},
	};

	(void)state;
	for (size_t i = 0; i < ARRAY_COUNT(samples); i++) {
		struct job_request request = {.type = samples[i].type};

		assert_false(codec_decode_request(json(samples[i].text), &request));
		assert_int_equal(request.type, samples[i].type);
		job_request_fini(&request);
	}
}

static void malformed_result_is_an_error(void **state)
{
	static const struct sample samples[] = {
	        {JOB_HOME_PROBE, ""},
	        {JOB_HOME_PROBE, "{}"},
	        {JOB_HOME_PROBE, "{'status':'fine'}"},
	        {JOB_HOME_PROBE, "{'status':1}"},
	        {JOB_HOME_PROBE, "{'status':'ok'}{'status':'ok'}"},
	        {JOB_HOME_PROBE, "{'status':'ok','status':'ok'}"},
	        {JOB_HOME_PROBE, "{'status':'ok','but':1}"},
	        {JOB_HOME_PROBE, "{'status':'ok','reason':1}"},
	        {JOB_QUEUE, "{'queue_name':'deferred'}"},
	        {JOB_FLUSH, "postqueue: warning\n"},
	        {JOB_SOA_SERIAL, "{'soa_serial':-1}"},
	        {JOB_SOA_SERIAL, "{'soa_serial':4294967296}"},
	        {JOB_HOST_LOOKUP, "{'address4':'2001:db8::1'}"},
	};

	(void)state;
	for (size_t i = 0; i < ARRAY_COUNT(samples); i++) {
		const struct job_result *result = decode(samples[i].type, samples[i].text);

		assert_int_equal(result->error, JOB_ERROR_MALFORMED);
		assert_false(result->mta_probe.is_up);
		assert_int_equal(result->home_probe.status, HOME_UNKNOWN);
	}
	assert_int_equal(decode(JOB_FLUSH, "")->error, JOB_OK);
	assert_int_equal(decode(JOB_SOA_SERIAL, "{'soa_serial':4294967295}")->soa_serial, UINT32_MAX);
}

static void bad_mx_record_drops_only_its_domain(void **state)
{
	const struct job_result *result = decode(JOB_MX_LOOKUP,
	        "{'answers':[" MX("a.test", "{'preference':1,'host':'x.test'},{'preference':'ten','host':'y."
	                                    "test'}") ",0," MX("b.test", "{'preference':0,'host':'.'}") "]}");

	(void)state;
	assert_int_equal(result->error, JOB_OK);
	assert_int_equal(result->rejected, 2);
	assert_string_equal(result->reason.text, "preference: \"ten\"");
	assert_null(mx_result_find(&result->mx, "a.test"));
	assert_string_equal(mx_result_find(&result->mx, "b.test")->records[0].host, ".");
}

static void queue_entry_with_reply_requires_reply_code(void **state)
{
	const struct job_result *result = decode(JOB_QUEUE,
	        "{'domains':[{'domain':'a.test','count':1,'kib':1,'oldest_s':1,'deferral':'reply'},"
	        "{'domain':'b.test','count':1,'kib':1,'oldest_s':1,'deferral':'reply','reply_code':400}]}");

	(void)state;
	assert_int_equal(result->rejected, 1);
	assert_string_equal(result->queue.domains[0].domain, "b.test");
}

static void skips_only_the_bad_recipient(void **state)
{
	const struct job_result *result = decode(JOB_RECIPIENTS,
	        "{'lists':[{'domain':'a.test','local_parts':['one','t w o','three']},"
	        "{'domain':'no','local_parts':['four']},{'domain':'b.test','local_parts':[]}]}");

	(void)state;
	assert_int_equal(result->rejected, 2);
	assert_int_equal(result->recipients.listed.count, 2);
	assert_string_equal(result->recipients.listed.lists[0].local_parts, "one\nthree\n");
	assert_string_equal(result->recipients.listed.lists[1].local_parts, "");
}

static void pool_with_only_bad_servers_is_not_reported_as_undelegated(void **state)
{
	const struct job_result *result =
	        decode(JOB_DELEGATION, "{'pools':[{'pool':'a.test','status':'delegated','servers':[{}]}]}");

	(void)state;
	assert_true(result->rejected > 0);
	assert_int_equal(result->delegation.count, 0);
}

static void a_reason_is_sanitized(void **state)
{
	(void)state;
	assert_string_equal(
	        decode(JOB_HOME_PROBE, "{'status':'ok','reason':'a\\n\\u001b'}")->home_probe.reason.text,
	        "a??");
}

static void keeps_failure_codes_distinct_from_text(void **state)
{
	const struct reason *reason =
	        &decode(JOB_HOME_PROBE, "{'status':'ok','reason':{'failure':'no-route','subject':'a.test'}}")
	                 ->home_probe.reason;

	(void)state;
	assert_int_equal(reason->failure, FAILURE_NO_ROUTE);
	assert_string_equal(reason->text, "a.test");
	assert_int_equal(codec_decode_reason(json("{'failure':'timeout'}"), "").failure, FAILURE_TIMEOUT);
	assert_int_equal(codec_decode_reason(json(""), "(timeout)").failure, FAILURE_NONE);
	assert_string_equal(codec_decode_reason(json("{'failure':'other'}"), "why").text, "why");
}

UNIT_MAIN(T(keeps_failure_codes_distinct_from_text), T(finds_every_job_by_name),
        T(a_copy_of_a_request_encodes_to_the_same_text), T(requests_are_equal_only_if_all_fields_are),
        T(malformed_requests_are_refused), T(malformed_result_is_an_error),
        T(bad_mx_record_drops_only_its_domain), T(queue_entry_with_reply_requires_reply_code),
        T(skips_only_the_bad_recipient), T(pool_with_only_bad_servers_is_not_reported_as_undelegated),
        T(a_reason_is_sanitized))
