/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "store/codec/job_codec.h"

#include "store/codec/record_json.h"

char *codec_encode_request(const struct job_request *request)
{
	return record_to_json(job_types[request->type].request.schema, job_request_record(request));
}

char *codec_encode_result(const struct job_result *result)
{
	return record_to_json(job_types[result->type].result.schema, job_result_record(result));
}

static bool decode(const struct schema *schema, struct bytes text, void *record, struct json_errors *errors)
{
	json_t *value;
	bool is_valid;

	if (text.length == 0)
		return schema->count == 0;
	value = json_loadb((const char *)text.data, text.length, JSON_REJECT_DUPLICATES, NULL);
	if (value == NULL) {
		sanitize_text(text, errors->first);
		return false;
	}
	is_valid = record_from_json(schema, value, record, errors);
	json_decref(value);
	return is_valid;
}

bool codec_decode_request(struct bytes text, struct job_request *request)
{
	const enum job type = request->type;
	struct json_errors errors = {.skipped = 0};
	bool is_valid = decode(job_types[type].request.schema, text, job_request_record(request), &errors);

	request->type = type; /* an error zeroes the record, which may be all of `request` */
	return is_valid;
}

void codec_decode_result(struct bytes text, struct job_result *result)
{
	const enum job type = result->type;
	const uint64_t id = result->id;
	struct json_errors errors = {.skipped = 0};

	if (decode(job_types[type].result.schema, text, job_result_record(result), &errors))
		result->rejected = errors.skipped;
	else
		*result = (struct job_result){.type = type, .id = id, .error = JOB_ERROR_MALFORMED};
	result->reason = text_reason(errors.first);
}

struct reason codec_decode_reason(struct bytes output, const char *message)
{
	struct json_errors errors = {.skipped = 0};
	struct reason reason = NO_REASON;

	return decode(&reason_schema, output, &reason, &errors) ? reason : text_reason(message);
}
