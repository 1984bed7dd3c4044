/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "agent/jobs/codec/codec.h"

#include "agent/jobs/codec/format.h"

static const struct job_format *const formats[JOBS] = {
        [JOB_ABSENCE_NOTICE] = &absence_notice_format,
        [JOB_ALERT] = &alert_format,
        [JOB_CANARY] = &canary_format,
        [JOB_DANE_LOOKUP] = &dane_lookup_format,
        [JOB_DELEGATION] = &delegation_format,
        [JOB_DOMAIN_AUDIT] = &domain_audit_format,
        [JOB_FLUSH] = &flush_format,
        [JOB_HOME_PROBE] = &home_probe_format,
        [JOB_HOME_QUEUE] = &home_queue_format,
        [JOB_HOST_LOOKUP] = &host_lookup_format,
        [JOB_MX_HERE] = &mx_here_format,
        [JOB_INGRESS_STATUS] = &ingress_status_format,
        [JOB_LIST_MESSAGES] = &list_messages_format,
        [JOB_MTA_PROBE] = &mta_probe_format,
        [JOB_MX_LOOKUP] = &mx_lookup_format,
        [JOB_POOL_DNSSEC] = &pool_dnssec_format,
        [JOB_QUARANTINE_NOTICE] = &quarantine_notice_format,
        [JOB_QUEUE] = &queue_format,
        [JOB_RECIPIENTS] = &recipients_format,
        [JOB_RECIPIENT_MAPS] = &recipient_maps_format,
        [JOB_RELAY_PROBE] = &relay_probe_format,
        [JOB_RELAY_ROSTER] = &relay_roster_format,
        [JOB_ROUTE_MAPS] = &route_maps_format,
        [JOB_SIGN_ZONE] = &sign_zone_format,
        [JOB_SOA_SERIAL] = &soa_serial_format,
};

const char *codec_job_name(enum job type)
{
	return formats[type]->name;
}

bool codec_find_job(const char *name, enum job *type)
{
	for (unsigned i = 0; i < JOBS; i++) {
		if (strcmp(formats[i]->name, name) == 0) {
			*type = (enum job)i;
			return true;
		}
	}
	return false;
}

char *codec_encode_request(const struct job_request *request)
{
	struct buffer w = {.max = SIZE_MAX};
	size_t length;

	formats[request->type]->encode_request(&w, request);
	return (char *)buffer_take_text(&w, &length);
}

char *codec_encode_result(const struct job_result *result)
{
	struct buffer w = {.max = SIZE_MAX};
	size_t length;

	if (formats[result->type]->encode_result != NULL)
		formats[result->type]->encode_result(&w, result);
	return (char *)buffer_take_text(&w, &length);
}

bool codec_decode_request(struct bytes text, struct job_request *request)
{
	return formats[request->type]->decode_request(text, request);
}

void codec_decode_result(struct bytes text, struct job_result *result)
{
	struct fields fields;

	if (formats[result->type]->decode_result != NULL)
		formats[result->type]->decode_result(text, result);
	else if (fields_next_line(&text, &fields))
		reject_result(result, &fields);
}
