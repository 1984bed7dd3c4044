/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "agent/ingress/records.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <time.h>

#include "proto/ingress/backlog.h"
#include "proto/ingress/canary_token.h"
#include "proto/util/alloc.h"
#include "store/codec/json_file.h"
#include "store/state/message_log.h"

enum {
	HOUR_S = 3600,
	DAY_S = 86400,
	MESSAGE_LOG_MAX = 32 * 1024 * 1024, /* rotate after about 70,000 lines */
	/* Listing blocks the ingress, so pause a second for this many messages, which take 0.1 s to list. */
	LISTED_PER_PAUSE_S = 5000,
	UNREADABLE_PAUSE_S = 2, /* added to that pause after a failed read */
};

static void index_message(void *context, struct quarantine_envelope envelope, bool has_content)
{
	const struct message_record *first = &envelope.records[0];

	quarantine_index_add(
	        context, first->id, first->time_s, has_content ? first->size : 0, envelope.count);
}

static void index_released_copy(void *context, struct quarantine_envelope envelope, bool has_content)
{
	struct ingress *ingress = context;
	const struct message_record *first = &envelope.records[0];
	bool uses_space = has_content && !quarantine_index_has(&ingress->quarantine, first->id);

	quarantine_index_add(&ingress->released, first->id, quarantine_latest_time(envelope),
	        uses_space ? first->size : 0, envelope.count);
}

/* Rebuilds both indexes. Returns the errno of a failed read, or 0. */
static int reindex(struct ingress *ingress)
{
	struct quarantine_index index = {};
	int error = quarantine_list(&ingress->paths, AREA_HELD, index_message, &index).error;

	/* If nothing could be read, the old index is the best that we know. */
	if (error != 0 && index.count == 0)
		return error;
	quarantine_index_fini(&ingress->quarantine);
	ingress->quarantine = index;
	quarantine_index_fini(&ingress->released);
	int released_error =
	        quarantine_list(&ingress->paths, AREA_RELEASED, index_released_copy, ingress).error;

	return error != 0 ? error : released_error;
}

static void reindex_if_changed(struct ingress *ingress)
{
	struct reason *reported = &ingress->status.quarantine_error;
	/* Read before listing, since meshctl may still be deleting. */
	uint64_t stamp = quarantine_stamp(&ingress->paths);

	ingress->is_index_stale |= ingress->quarantine_stamp != stamp;
	if ((!ingress->is_index_stale && !reason_is_set(reported)) ||
	        ingress_now_ms(ingress) < ingress->reindex_ms)
		return;
	int error = reindex(ingress);
	struct reason reason = error != 0 ? text_reason(strerror(error)) : NO_REASON;
	int64_t pause_s = (ingress->quarantine.count + ingress->released.count) / LISTED_PER_PAUSE_S;

	if (!reason_equal(reported, &reason)) {
		*reported = reason;
		ingress->is_status_dirty = true;
		ingress->summary_stamp = 0; /* a change of owner leaves the stamp as it is */
	}
	ingress->quarantine_stamp = stamp;
	ingress->is_index_stale = false;
	ingress->reindex_ms =
	        ingress_now_ms(ingress) + (pause_s + (error != 0 ? UNREADABLE_PAUSE_S : 0)) * 1000;
}

/* Deletes `item`, a released copy. Its release is already in the log. */
static bool drop_released_copy(struct ingress *ingress, const struct quarantine_item *item)
{
	if (!quarantine_delete(&ingress->paths, AREA_RELEASED, item->id))
		return false;
	quarantine_index_remove(&ingress->released, item);
	return true;
}

static void expire_released_copies(struct ingress *ingress)
{
	const struct quarantine_index *released = &ingress->released;
	int64_t limit_s = time(NULL) - RELEASED_COPY_S;

	/* A stale index may not show that a copy was released again. */
	for (unsigned i = released->count; i-- > 0 && !ingress->is_index_stale;) {
		if (released->items[i].time_s < limit_s && !drop_released_copy(ingress, &released->items[i]))
			return;
	}
}

/* Deletes the oldest released copies until they take no room that a new message needs. */
static void evict_released_copies(struct ingress *ingress, uint64_t wanted_bytes)
{
	while (ingress->released.count > 0 && quarantine_index_is_crowded(&ingress->quarantine,
	                                              &ingress->released, ingress->settings->quarantine_mib,
	                                              quarantine_disk_space(&ingress->paths), wanted_bytes)) {
		if (!drop_released_copy(ingress, quarantine_index_oldest(&ingress->released)))
			return;
		ingress->quarantine_stamp = quarantine_stamp(&ingress->paths);
	}
}

static void expire_message(struct ingress *ingress, const char *id)
{
	struct quarantine_envelope envelope;
	bool is_deleted = quarantine_read_envelope(&ingress->paths, AREA_HELD, id, &envelope) &&
	                  envelope.count > 0 && quarantine_delete(&ingress->paths, AREA_HELD, id);

	for (unsigned i = 0; i < envelope.count && is_deleted; i++) {
		struct message_record *record = &envelope.records[i];

		record->time_s = time(NULL);
		snprintf(record->outcome, sizeof record->outcome, MESSAGE_EXPIRED);
		records_log(ingress, record);
	}
	ingress->is_index_stale |= is_deleted;
	free(envelope.records);
}

static void expire_old_messages(struct ingress *ingress)
{
	const struct quarantine_index *index = &ingress->quarantine;
	unsigned count =
	        quarantine_index_count_expired(index, ingress->settings->quarantine_days, time(NULL));

	for (unsigned i = 0; i < count; i++)
		expire_message(ingress, index->items[i].id);
	if (count > 0)
		reindex_if_changed(ingress);
}

/* Released copies make way for new mail, so their space counts as free. */
static enum quarantine_limit limit_reached(const struct ingress *ingress)
{
	struct disk_space disk =
	        quarantine_index_space_without(&ingress->released, quarantine_disk_space(&ingress->paths));

	return quarantine_index_limit_reached(&ingress->quarantine, ingress->settings->quarantine_mib, disk,
	        ingress->status.quarantine_wanted_bytes);
}

static void update_status(struct ingress *ingress)
{
	const struct quarantine_index *index = &ingress->quarantine;
	struct ingress_status *status = &ingress->status;
	enum quarantine_limit limit = limit_reached(ingress);

	/* Low disk space is the quarantine's problem only once it has turned a message away. */
	if (limit == QUARANTINE_LIMIT_DISK && status->quarantine_wanted_bytes == 0)
		limit = QUARANTINE_LIMIT_NONE;
	if (limit == QUARANTINE_LIMIT_NONE)
		status->quarantine_wanted_bytes = 0;
	ingress->is_status_dirty |= status->quarantine_count != index->count ||
	                            status->quarantine_bytes != index->bytes ||
	                            status->quarantine_limit != limit;
	status->quarantine_count = index->count;
	status->quarantine_bytes = index->bytes;
	status->quarantine_newest_s = index->count > 0 ? index->items[index->count - 1].time_s : 0;
	status->quarantine_limit = limit;
}

static void write_summary(struct ingress *ingress)
{
	const struct quarantine_index *index = &ingress->quarantine;
	struct quarantine_summary summary = {.count = 0};

	for (unsigned i = index->count; i-- > 0 && summary.count < QUARANTINE_SUMMARY_MAX;) {
		struct summary_entry *entry = &summary.entries[summary.count];
		struct quarantine_envelope envelope;

		/* The status reports a failed read, and the notice takes its count from there. */
		if (!quarantine_read_envelope(&ingress->paths, AREA_HELD, index->items[i].id, &envelope) ||
		        envelope.count == 0)
			continue;
		const struct message_record *first = envelope.records;

		memcpy(entry->id, first->id, sizeof entry->id);
		memcpy(entry->sender, first->sender, sizeof entry->sender);
		memcpy(entry->recipient, first->recipient, sizeof entry->recipient);
		quarantine_read_subject(&ingress->paths, first->id, entry->subject);
		summary.count++;
		free(envelope.records);
	}
	if (json_file_write_record(ingress->paths.ingress, QUARANTINE_SUMMARY_FILE,
	            &quarantine_summary_schema, &summary, 0640))
		ingress->summary_stamp = ingress->quarantine_stamp;
}

static void drop_old_counts(struct ingress_status *status)
{
	int64_t today = time(NULL) / DAY_S;
	unsigned count = 0;

	for (unsigned i = 0; i < status->count_count; i++) {
		if (today - status->counts[i].day < RELAY_COUNT_DAYS)
			status->counts[count++] = status->counts[i];
	}
	status->count_count = count;
}

void records_maintain(struct ingress *ingress)
{
	reindex_if_changed(ingress);
	expire_old_messages(ingress);
	expire_released_copies(ingress);
	update_status(ingress);
	if (!ingress->is_index_stale && ingress->summary_stamp != ingress->quarantine_stamp)
		write_summary(ingress);
	drop_old_counts(&ingress->status);
}

bool records_request_room(struct ingress *ingress, uint64_t spooled_bytes)
{
	uint64_t *wanted_bytes = &ingress->status.quarantine_wanted_bytes;
	uint64_t size = spooled_bytes > 0 ? spooled_bytes : QUARANTINE_BLOCK_BYTES;
	enum quarantine_limit limit;

	reindex_if_changed(ingress);
	if (limit_reached(ingress) == QUARANTINE_LIMIT_NONE)
		evict_released_copies(ingress, *wanted_bytes);
	limit = limit_reached(ingress);
	if (limit == QUARANTINE_LIMIT_DISK && *wanted_bytes < size)
		*wanted_bytes = size;
	return limit == QUARANTINE_LIMIT_NONE;
}

bool records_quarantine(
        struct ingress *ingress, int spool_fd, const char *spool_id, struct quarantine_envelope envelope)
{
	reindex_if_changed(ingress);
	if (!quarantine_commit(&ingress->paths, spool_fd, spool_id, envelope)) {
		ingress_log(ingress,
		        &(struct event){.code = EVENT_SPOOL_FAILED, .reason = text_reason(strerror(errno))});
		return false;
	}
	index_message(&ingress->quarantine, envelope, true);
	ingress->quarantine_stamp = quarantine_stamp(&ingress->paths);
	update_status(ingress);
	return true;
}

/* Finds or creates the counter for `relay` on the day of `time_s`. */
static struct relay_count *get_count(
        struct ingress_status *status, const uint8_t relay[KEY_SIZE], int64_t time_s)
{
	int64_t day = time_s / DAY_S;
	struct relay_count *count;

	for (unsigned i = 0; i < status->count_count; i++) {
		count = &status->counts[i];
		if (count->day == day && memcmp(count->key, relay, KEY_SIZE) == 0)
			return count;
	}
	count = array_add(&status->counts, &status->count_count, sizeof *count);
	memcpy(count->key, relay, KEY_SIZE);
	count->day = day;
	return count;
}

/* Appends `record` to messages.log. Other processes append too, but only this one rotates the file. */
static void append_record(const struct paths *paths, const struct message_record *record)
{
	if (message_log_append(paths, record) > MESSAGE_LOG_MAX)
		rename(path_join(paths->ingress, MESSAGE_LOG_FILE).text,
		        path_join(paths->ingress, MESSAGE_LOG_OLD_FILE).text);
}

void records_log(struct ingress *ingress, const struct message_record *record)
{
	char *line = record_to_json(&message_verdict_schema, record);

	append_record(&ingress->paths, record);
	fprintf(stderr, "message %s %s", record->outcome, line);
	free(line);
}

void records_count(struct ingress *ingress, const uint8_t relay[KEY_SIZE], int64_t now_s,
        unsigned backlog_recipients, unsigned quarantined)
{
	struct relay_count *count = get_count(&ingress->status, relay, now_s);

	count->messages++;
	for (unsigned i = 0; i < backlog_recipients; i++)
		backlog_record(&ingress->status, count, i < quarantined, now_s);
	ingress->is_status_dirty = true;
}

void records_canary(struct ingress *ingress, struct message_record *record, const uint8_t relay[KEY_SIZE],
        const uint8_t token[CANARY_TOKEN_SIZE])
{
	struct ingress_status *status = &ingress->status;
	uint32_t hour = 1U << (record->time_s % DAY_S / HOUR_S);
	struct canary_arrival arrival;
	struct relay_count *count;

	memcpy(arrival.relay, relay, KEY_SIZE);
	memcpy(arrival.token, token, CANARY_TOKEN_SIZE);
	if (!canary_token_record(status, ingress->canary_secret, &arrival, record->time_s))
		return;

	ingress->is_status_dirty = true;
	count = get_count(status, relay, record->time_s);
	if ((count->canary_hours & hour) != 0)
		return; /* log once per relay per hour to limit disk writes */
	count->canary_hours |= hour;
	snprintf(record->outcome, sizeof record->outcome, "canary");
	append_record(&ingress->paths, record);
}
