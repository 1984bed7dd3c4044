/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "agent/ingress/records.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <time.h>
#include <unistd.h>

#include "proto/ingress/backlog.h"
#include "proto/ingress/canary_token.h"
#include "proto/util/alloc.h"
#include "store/codec/json_file.h"
#include "store/state/message_log.h"

enum {
	HOUR_S = 3600,
	DAY_S = 86400,
	MESSAGE_LOG_MAX = 32 * 1024 * 1024, /* rotate after about 100,000 lines */
};

static void index_message(void *context, struct quarantine_envelope envelope, bool has_content)
{
	const struct message_record *first = &envelope.records[0];

	quarantine_index_add(context, first->id, first->time_s, &first->client, has_content ? first->size : 0,
	        envelope.count);
}

static void enforce_limits(struct ingress *ingress)
{
	const struct settings *settings = ingress->settings;
	struct quarantine_limits limits = {settings->quarantine_days, settings->quarantine_mib};
	struct quarantine_index *index = &ingress->quarantine;
	struct ingress_status *status = &ingress->status;
	char id[QUARANTINE_ID_SIZE];
	enum eviction what;

	while ((what = quarantine_index_evict(index, limits, time(NULL), id)) != EVICT_NOTHING)
		quarantine_delete(&ingress->paths, id, what);
	ingress->quarantine_stamp = quarantine_stamp(&ingress->paths);
	ingress->is_status_dirty |=
	        status->quarantine_count != index->count || status->quarantine_bytes != index->bytes;
	status->quarantine_count = index->count;
	status->quarantine_bytes = index->bytes;
	status->quarantine_newest_s = index->count > 0 ? index->items[index->count - 1].time_s : 0;
}

static void reindex_if_changed(struct ingress *ingress)
{
	struct quarantine_index index = {.count = 0};

	if (!ingress->is_index_stale && ingress->quarantine_stamp == quarantine_stamp(&ingress->paths))
		return;
	ingress->is_index_stale = !quarantine_list(&ingress->paths, index_message, &index) && errno != ENOENT;
	if (ingress->is_index_stale)
		return;
	quarantine_index_fini(&ingress->quarantine);
	ingress->quarantine = index;
}

static void write_summary(struct ingress *ingress)
{
	const struct quarantine_index *index = &ingress->quarantine;
	struct quarantine_summary summary = {.count = 0};

	for (unsigned i = index->count; i-- > 0 && summary.count < QUARANTINE_SUMMARY_MAX;) {
		struct quarantine_envelope envelope =
		        quarantine_read_envelope(&ingress->paths, index->items[i].id);
		struct summary_entry *entry = &summary.entries[summary.count];
		struct message_record *first = envelope.records;

		if (envelope.count == 0)
			continue;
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
	enforce_limits(ingress);
	if (!ingress->is_index_stale && ingress->summary_stamp != ingress->quarantine_stamp)
		write_summary(ingress);
	drop_old_counts(&ingress->status);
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
	enforce_limits(ingress);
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

static void append_line(const struct paths *paths, const char *line)
{
	struct path path = path_join(paths->ingress, MESSAGE_LOG_FILE);
	int fd = open(path.text, O_WRONLY | O_APPEND | O_CREAT | O_CLOEXEC, 0600);

	if (fd < 0)
		return;
	dprintf(fd, "%s", line);
	if (lseek(fd, 0, SEEK_END) > MESSAGE_LOG_MAX)
		rename(path.text, path_join(paths->ingress, MESSAGE_LOG_OLD_FILE).text);
	close(fd);
}

/* Appends `record` to messages.log. Returns the line, which the caller frees. */
static char *append_record(const struct paths *paths, const struct message_record *record)
{
	char *line = record_to_json(&message_record_schema, record);

	append_line(paths, line);
	return line;
}

void records_log(struct ingress *ingress, const struct message_record *record)
{
	char *line = append_record(&ingress->paths, record);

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
	free(append_record(&ingress->paths, record));
}
