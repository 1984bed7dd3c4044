/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "agent/ingress/release.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <time.h>

#include <sodium.h>

#include "agent/ingress/upstream/address_finder.h"
#include "agent/ingress/upstream/upstream.h"
#include "proto/types/idn.h"
#include "store/codec/lines.h"
#include "store/ipc/helo_name.h"
#include "store/state/message_log.h"

enum { BASE64_LINE_BYTES = 57, BASE64_LINE_SIZE = 76 + 1 }; /* RFC 2045 6.8 */

static bool fail(const char *reason)
{
	fprintf(stderr, "%s\n", reason);
	return false;
}

/* Fills `envelope` from a quarantine record. Returns false if the recipient is unsafe, or not one of ours. */
static bool restore_envelope(
        const struct settings *settings, const struct message_record *record, struct envelope *envelope)
{
	memcpy(envelope->recipient, record->recipient, sizeof envelope->recipient);
	envelope->is_8bit = true;
	envelope->is_utf8 = !text_is_ascii(envelope->recipient);
	return envelope_set_domain(envelope) && settings_claims(settings, envelope->domain) &&
	       recipient_risk(envelope) == ADDRESS_SAFE;
}

/* --- The attachment --- */

/* Writes everything before the attachment. Quotes nothing from the original that might trigger a filter. */
static void write_cover_note(FILE *out, const char *id, const struct envelope *envelope)
{
	time_t now = time(NULL);
	struct tm utc;
	char date[sizeof "Thu, 01 Jan 1970 00:00:00 +0000"] = "";

	strftime(date, sizeof date, "%a, %d %b %Y %H:%M:%S +0000", gmtime_r(&now, &utc));
	fprintf(out, "From: <postmaster@%s>\nTo: <%s>\nDate: %s\n", envelope->domain, envelope->recipient,
	        date);
	fprintf(out, "Subject: Released from quarantine: %s\nMessage-ID: <%s@%s>\n", id, id,
	        envelope->domain);
	fputs("Auto-Submitted: auto-generated\n"
	      "MIME-Version: 1.0\n"
	      "Content-Type: multipart/mixed; boundary=\"=_released\"\n"
	      "\n--=_released\n"
	      "Content-Type: text/plain\n"
	      "\nThe mail server rejected the attached message. Your postmaster has released it.\n"
	      "\n--=_released\n"
	      "Content-Type: application/octet-stream\n"
	      "Content-Disposition: attachment; filename=message.eml\n"
	      "Content-Transfer-Encoding: base64\n\n",
	        out);
}

/* Returns a temporary file holding a new message with `message` attached, or NULL with errno set. */
static FILE *wrap(const struct paths *paths, FILE *message, const char *id, const struct envelope *envelope)
{
	char spool_id[QUARANTINE_ID_SIZE], line[BASE64_LINE_SIZE];
	uint8_t chunk[BASE64_LINE_BYTES];
	size_t length;
	int fd;
	FILE *out;

	quarantine_new_id(time(NULL), spool_id);
	fd = quarantine_open_spool(paths, spool_id);
	out = fd >= 0 ? fdopen(fd, "w") : NULL;
	if (out == NULL)
		return NULL;
	quarantine_discard_spool(paths, spool_id);
	write_cover_note(out, id, envelope);
	while ((length = fread(chunk, 1, sizeof chunk, message)) > 0) {
		fprintf(out, "%s\n",
		        sodium_bin2base64(line, sizeof line, chunk, length, sodium_base64_VARIANT_ORIGINAL));
		if (length < sizeof chunk)
			break;
	}
	fputs("--=_released--\n", out);
	if (fflush(out) == 0 && !ferror(out) && !ferror(message))
		return out;
	fclose(out);
	return NULL;
}

/* --- Submitting --- */

static void on_result(void *context, const struct exchange_result *result)
{
	*(struct exchange_result *)context = *result;
}

static struct exchange_result submit(struct ingress *ingress, const struct envelope *envelope, FILE *message)
{
	struct upstream_request request = upstream_probe_of(envelope->domain);
	struct exchange_result result = {.code = 0};
	struct upstream *upstream = upstream_open(ingress);
	struct mailbox recipient;

	memcpy(recipient.text, envelope->recipient, sizeof recipient.text);
	request.plan.envelope = *envelope;
	request.message_fd = fileno(message);
	upstream_send(upstream, &request, on_result, &result);
	while (upstream_is_busy(upstream))
		uv_run(&ingress->loop, UV_RUN_ONCE);
	if (result.code / 100 == 2) {
		request.plan.has_message = true;
		request.plan.accepted = &recipient;
		request.plan.accepted_count = 1;
		upstream_send(upstream, &request, on_result, &result);
	}
	upstream_close(upstream);
	uv_run(&ingress->loop, UV_RUN_DEFAULT);
	return result;
}

/* Returns true if the server did not accept the message but might accept it in another form. */
static bool should_retry_differently(const struct exchange_result *result)
{
	return result->code >= 400 && result->step >= STEP_MAIL && !result->is_mailbox_full &&
	       !(result->step == STEP_RCPT && result->is_unknown_user);
}

/* Submits `message` as postmaster, falling back to the null sender. */
static struct exchange_result submit_with_sender_fallback(
        struct ingress *ingress, struct envelope envelope, FILE *message)
{
	struct exchange_result result;

	snprintf(envelope.sender, sizeof envelope.sender, "postmaster@%s", envelope.domain);
	result = submit(ingress, &envelope, message);
	envelope.sender[0] = '\0';
	return should_retry_differently(&result) ? submit(ingress, &envelope, message) : result;
}

static bool deliver(struct ingress *ingress, const char *id, const struct envelope *envelope, FILE *message)
{
	struct exchange_result result = submit_with_sender_fallback(ingress, *envelope, message);

	if (should_retry_differently(&result)) {
		FILE *wrapped = wrap(&ingress->paths, message, id, envelope);

		if (wrapped == NULL)
			return fail(strerror(errno));
		result = submit_with_sender_fallback(ingress, *envelope, wrapped);
		fclose(wrapped);
		if (result.code / 100 == 2)
			puts("attached");
	}
	if (result.code == 0 && result.step < STEP_MAIL)
		puts("no-reply");
	return result.code / 100 == 2 || fail(reason_as_text(exchange_reason(&result)).text);
}

/* Submits the message to one recipient. Returns true once the server has it and a copy is kept. */
static bool release_to(
        struct ingress *ingress, enum quarantine_area area, const struct message_record *record)
{
	struct envelope envelope = {.size = 0};
	FILE *message;
	bool is_delivered;
	int fd;

	if (!restore_envelope(ingress->settings, record, &envelope))
		return fail("the recipient is not a plain address in one of your domains");
	if (record->size > INGRESS_MESSAGE_MAX)
		return fail("the message was too large and is truncated");
	fd = quarantine_open_message(&ingress->paths, area, record->id);
	message = fd >= 0 ? fdopen(fd, "r") : NULL;
	if (message == NULL)
		return fail(strerror(errno));
	is_delivered = deliver(ingress, record->id, &envelope, message);
	fclose(message);
	if (!is_delivered)
		return false;
	if (!quarantine_keep_released(&ingress->paths, record)) {
		fprintf(stderr, "the server accepted it, but a copy cannot be kept: %s\n", strerror(errno));
		return false;
	}
	message_log_removal(&ingress->paths, record, MESSAGE_RELEASED);
	return true;
}

static bool is_wanted(const char *recipients, const char *recipient)
{
	if (recipients == NULL)
		return true;
	for (struct bytes rest = text_bytes(recipients); rest.length > 0;) {
		if (field_is(line_take(&rest), recipient))
			return true;
	}
	return false;
}

/* Submits the message to each of `recipients`, and removes those who get it from `*envelope`. */
static bool release_to_each(struct ingress *ingress, enum quarantine_area area,
        struct quarantine_envelope *envelope, const char *recipients)
{
	unsigned kept = 0;
	bool has_failed = false;

	ingress->helo_name = helo_name_get(&ingress->paths, ingress->settings);
	if (upstream_is_local(ingress->settings))
		address_finder_run(ingress, UPSTREAM_IPV4);
	for (unsigned i = 0; i < envelope->count; i++) {
		bool is_selected = is_wanted(recipients, envelope->records[i].recipient);
		bool is_released = is_selected && release_to(ingress, area, &envelope->records[i]);

		has_failed |= is_selected && !is_released;
		if (!is_released)
			envelope->records[kept++] = envelope->records[i];
	}
	envelope->count = kept;
	return !has_failed;
}

bool release_message(
        struct ingress *ingress, enum quarantine_area area, const char *id, const char *recipients)
{
	struct quarantine_envelope envelope = {};

	if (quarantine_id_is_valid(id) && !quarantine_read_envelope(&ingress->paths, area, id, &envelope))
		return fail(strerror(errno));
	if (envelope.count == 0)
		return fail("no such message");
	unsigned count = envelope.count;
	bool is_done = release_to_each(ingress, area, &envelope, recipients);

	if (area == AREA_HELD && envelope.count < count &&
	        !quarantine_update(&ingress->paths, area, id, envelope))
		is_done = fail(strerror(errno));
	free(envelope.records);
	return is_done;
}
