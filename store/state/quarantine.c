/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "store/state/quarantine.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <time.h>
#include <unistd.h>

#include <sodium.h>

#include "proto/util/buffer.h"
#include "store/codec/lines.h"
#include "store/os/file.h"

#define RECORD_TIME_MAX_S INT64_C(253402300799) /* end of year 9999; prevents overflow in ages */

#define IDENTITY_FIELD(member)                                                                               \
	{.name = #member,                                                                                    \
	        .type = FIELD_STRING,                                                                        \
	        .offset = offsetof(struct message_record, identity.member),                                  \
	        .size = sizeof((struct message_identity *)NULL)->member,                                     \
	        .is_free_text = true,                                                                        \
	        .is_appended = true}

enum { VERDICT_FIELDS = 11 }; /* the first rows of record_fields */

static bool has_valid_id(const void *record)
{
	return quarantine_id_is_valid(((const struct message_record *)record)->id);
}

static const struct field record_fields[] = {
        FIELD(FIELD_STRING, struct message_record, id, 0),
        {.name = "time",
                .type = FIELD_UINT,
                .offset = offsetof(struct message_record, time_s),
                .size = sizeof(int64_t),
                .max = RECORD_TIME_MAX_S},
        FREE_TEXT_FIELD(struct message_record, relay),
        FIELD(FIELD_STRING, struct message_record, relay_key, 0, .is_optional = true),
        FIELD(FIELD_OPTIONAL_ADDRESS, struct message_record, client, 0),
        FREE_TEXT_FIELD(struct message_record, sender),
        FREE_TEXT_FIELD(struct message_record, recipient),
        FIELD(FIELD_UINT, struct message_record, size, INT64_MAX),
        FREE_TEXT_FIELD(struct message_record, outcome),
        FREE_TEXT_FIELD(struct message_record, cause),
        FREE_TEXT_FIELD(struct message_record, reply),
        IDENTITY_FIELD(from),
        IDENTITY_FIELD(from_name),
        IDENTITY_FIELD(message_id),
        {.name = "queued_time",
                .type = FIELD_UINT,
                .offset = offsetof(struct message_record, queued_s),
                .size = sizeof(int64_t),
                .max = RECORD_TIME_MAX_S,
                .is_appended = true},
        FIELD(FIELD_STRING, struct message_record, queue_id, 0, .is_free_text = true, .is_appended = true),
};
const struct schema message_verdict_schema = {
        .fields = record_fields, .count = VERDICT_FIELDS, .size = sizeof(struct message_record)};
const struct schema message_record_schema = {
        SCHEMA(struct message_record, record_fields), .is_valid = has_valid_id};

static const struct field summary_entry_fields[] = {
        FIELD(FIELD_STRING, struct summary_entry, id, 0),
        FREE_TEXT_FIELD(struct summary_entry, sender),
        FREE_TEXT_FIELD(struct summary_entry, recipient),
        FREE_TEXT_FIELD(struct summary_entry, subject),
};
static const struct schema summary_entry_schema = {SCHEMA(struct summary_entry, summary_entry_fields)};

static const struct field summary_fields[] = {
        {.type = FIELD_ARRAY,
                .max = QUARANTINE_SUMMARY_MAX,
                .element = &summary_entry_schema,
                .count_offset = offsetof(struct quarantine_summary, count)},
};
const struct schema quarantine_summary_schema = {SCHEMA(struct quarantine_summary, summary_fields)};

int64_t quarantine_latest_time(struct quarantine_envelope envelope)
{
	int64_t latest_s = 0;

	for (unsigned i = 0; i < envelope.count; i++) {
		if (envelope.records[i].time_s > latest_s)
			latest_s = envelope.records[i].time_s;
	}
	return latest_s;
}

void quarantine_new_id(int64_t time_s, char id[QUARANTINE_ID_SIZE])
{
	time_t time = (time_t)time_s;
	struct tm utc;
	size_t length = strftime(id, QUARANTINE_ID_SIZE, "%Y%m%d-%H%M%S-", gmtime_r(&time, &utc));

	snprintf(id + length, QUARANTINE_ID_SIZE - length, "%08x", randombytes_random());
}

bool quarantine_id_is_valid(const char *text)
{
	return strlen(text) == QUARANTINE_ID_SIZE - 1 && strspn(text, "0123456789abcdef-") == strlen(text);
}

/* Returns the path of a subdirectory or, unless `id` is "", of a file in it. */
static struct path path_in(const struct paths *paths, const char *directory, const char *id)
{
	struct path path;

	snprintf(path.text, sizeof path.text, "%s/quarantine/%s/%s", paths->ingress, directory, id);
	return path;
}

static struct path message_path(const struct paths *paths, enum quarantine_area area, const char *id)
{
	return path_in(paths, area == AREA_HELD ? "new" : "released", id);
}

static struct path envelope_path(const struct paths *paths, enum quarantine_area area, const char *id)
{
	return path_in(paths, area == AREA_HELD ? "envelopes" : "released-envelopes", id);
}

static bool make_directory(struct path path)
{
	return mkdir(path.text, 0700) == 0 || errno == EEXIST;
}

static int is_id(const struct dirent *entry)
{
	return quarantine_id_is_valid(entry->d_name);
}

bool quarantine_prepare(const struct paths *paths)
{
	static const char *const directories[] = {"", "tmp", "new", "cur", "envelopes"};
	struct dirent **entries;
	int count;

	for (size_t i = 0; i < sizeof directories / sizeof *directories; i++) {
		if (!make_directory(path_in(paths, directories[i], "")))
			return false;
	}
	count = scandir(path_in(paths, "tmp", "").text, &entries, is_id, NULL);
	if (count < 0)
		return false;
	for (int i = 0; i < count; i++) {
		quarantine_discard_spool(paths, entries[i]->d_name);
		free(entries[i]);
	}
	free((void *)entries);
	return true;
}

int quarantine_open_spool(const struct paths *paths, const char *id)
{
	return open(path_in(paths, "tmp", id).text, O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
}

void quarantine_discard_spool(const struct paths *paths, const char *id)
{
	unlink(path_in(paths, "tmp", id).text);
}

static bool sync_directory(const char *path)
{
	int fd = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	bool is_synced = fd >= 0 && fsync(fd) == 0;

	close_if_open(fd);
	return is_synced;
}

static bool write_envelope(
        const struct paths *paths, enum quarantine_area area, struct quarantine_envelope envelope)
{
	struct buffer lines = {.max = SIZE_MAX};
	bool is_written;
	char *text;

	for (unsigned i = 0; i < envelope.count; i++) {
		char *line = record_to_json(&message_record_schema, &envelope.records[i]);

		buffer_append_texts(&lines, line);
		free(line);
	}
	text = buffer_take_text(&lines);
	is_written = file_replace_in(envelope_path(paths, area, "").text, envelope.records[0].id, text, 0600);
	free(text); /* free() preserves errno */
	return is_written;
}

/* Writes the envelope first: a message left without one after a crash would never be counted or listed. */
bool quarantine_commit(
        const struct paths *paths, int spool_fd, const char *spool_id, struct quarantine_envelope envelope)
{
	const char *id = envelope.records[0].id;
	int error;

	if (fsync(spool_fd) == 0 && write_envelope(paths, AREA_HELD, envelope) &&
	        link(path_in(paths, "tmp", spool_id).text, path_in(paths, "new", id).text) == 0 &&
	        sync_directory(path_in(paths, "new", "").text))
		return true;
	error = errno;
	(void)quarantine_delete(paths, AREA_HELD, id); /* the caller reports the first error */
	errno = error;
	return false;
}

bool quarantine_is_writable(const struct paths *paths)
{
	const struct path directories[] = {path_in(paths, "", ""), message_path(paths, AREA_HELD, ""),
	        envelope_path(paths, AREA_HELD, ""), message_path(paths, AREA_RELEASED, ""),
	        envelope_path(paths, AREA_RELEASED, "")};

	for (size_t i = 0; i < sizeof directories / sizeof *directories; i++) {
		if (access(directories[i].text, R_OK | W_OK) != 0 && errno != ENOENT)
			return false;
	}
	return true;
}

/* Links a message into AREA_RELEASED, unless it is already there. */
static bool link_released(const struct paths *paths, const char *id)
{
	struct path copy = message_path(paths, AREA_RELEASED, id);

	return access(copy.text, F_OK) == 0 ||
	       (link(message_path(paths, AREA_HELD, id).text, copy.text) == 0 &&
	               sync_directory(message_path(paths, AREA_RELEASED, "").text));
}

bool quarantine_keep_released(const struct paths *paths, const struct message_record *record)
{
	struct quarantine_envelope envelope;
	unsigned index = 0;

	if (!make_directory(message_path(paths, AREA_RELEASED, "")) ||
	        !make_directory(envelope_path(paths, AREA_RELEASED, "")) ||
	        !sync_directory(path_in(paths, "", "").text) ||
	        !quarantine_read_envelope(paths, AREA_RELEASED, record->id, &envelope))
		return false;
	while (index < envelope.count && strcmp(envelope.records[index].recipient, record->recipient) != 0)
		index++;
	if (index == envelope.count)
		array_add(&envelope.records, &envelope.count, sizeof *record);
	envelope.records[index] = *record;
	envelope.records[index].time_s = time(NULL);
	bool is_kept = write_envelope(paths, AREA_RELEASED, envelope) && link_released(paths, record->id);

	free(envelope.records);
	return is_kept;
}

bool quarantine_update(const struct paths *paths, enum quarantine_area area, const char *id,
        struct quarantine_envelope envelope)
{
	return envelope.count > 0 ? write_envelope(paths, area, envelope)
	                          : quarantine_delete(paths, area, id);
}

/* Appends the record in `line`. Returns false if it is malformed or does not belong to message `id`. */
static bool add_record(struct quarantine_envelope *envelope, struct bytes line, const char *id)
{
	struct message_record *record = array_add(&envelope->records, &envelope->count, sizeof *record);
	json_t *object = json_loadb((const char *)line.data, line.length, 0, NULL);
	bool is_valid = record_from_json(&message_record_schema, object, record, NULL);

	json_decref(object);
	return is_valid && strcmp(record->id, id) == 0;
}

bool quarantine_read_envelope(
        const struct paths *paths, enum quarantine_area area, const char *id, struct quarantine_envelope *out)
{
	char *text = file_read_at(AT_FDCWD, envelope_path(paths, area, id).text);
	bool is_valid = true;

	*out = (struct quarantine_envelope){};
	if (text == nullptr)
		return errno == ENOENT;
	for (struct bytes rest = text_bytes(text); rest.length > 0 && is_valid;)
		is_valid = add_record(out, line_take(&rest), id);
	free(text);
	if (!is_valid) {
		free(out->records);
		*out = (struct quarantine_envelope){};
	}
	return true;
}

bool quarantine_read_ids(const struct paths *paths, enum quarantine_area area, struct quarantine_ids *out)
{
	struct dirent **entries;
	int count = scandir(envelope_path(paths, area, "").text, &entries, is_id, alphasort);

	*out = (struct quarantine_ids){.count = 0};
	if (count < 0)
		return errno == ENOENT;
	for (int i = 0; i < count; i++) {
		memcpy(array_add(&out->list, &out->count, sizeof *out->list), entries[i]->d_name,
		        QUARANTINE_ID_SIZE);
		free(entries[i]);
	}
	free((void *)entries);
	return true;
}

/* Returns false only if `path` is known not to exist. Records any other failure in `scan`. */
static bool may_exist(struct path path, struct quarantine_scan *scan)
{
	struct stat file;

	if (lstat(path.text, &file) == 0)
		return true;
	if (errno == ENOENT)
		return false;
	scan->error = errno;
	return true;
}

struct quarantine_scan quarantine_list(
        const struct paths *paths, enum quarantine_area area, quarantine_visit_fn *visit, void *context)
{
	struct quarantine_scan scan = {};
	struct quarantine_ids ids;

	if (!quarantine_read_ids(paths, area, &ids))
		return (struct quarantine_scan){.error = errno};
	for (unsigned i = 0; i < ids.count; i++) {
		const char *id = ids.list[i];
		struct quarantine_envelope envelope;

		if (!quarantine_read_envelope(paths, area, id, &envelope))
			scan.error = errno;
		else if (envelope.count > 0)
			visit(context, envelope, may_exist(message_path(paths, area, id), &scan));
		else if (may_exist(envelope_path(paths, area, id), &scan)) /* or it has just been deleted */
			scan.damaged++;
		free(envelope.records);
	}
	free(ids.list);
	return scan;
}

int quarantine_open_message(const struct paths *paths, enum quarantine_area area, const char *id)
{
	return open(message_path(paths, area, id).text, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC);
}

void quarantine_read_subject(const struct paths *paths, const char *id, char out[SUBJECT_SIZE])
{
	uint8_t start[HEADER_SCANNED_MAX];
	int fd = quarantine_open_message(paths, AREA_HELD, id);
	ssize_t length = fd >= 0 ? read(fd, start, sizeof start) : 0;

	close_if_open(fd);
	subject_extract(bytes_of(start, length > 0 ? (size_t)length : 0), out);
}

static bool delete_file(const char *path)
{
	return unlink(path) == 0 || errno == ENOENT;
}

bool quarantine_delete(const struct paths *paths, enum quarantine_area area, const char *id)
{
	return delete_file(message_path(paths, area, id).text) &&
	       delete_file(envelope_path(paths, area, id).text);
}

struct disk_space quarantine_disk_space(const struct paths *paths)
{
	struct statvfs disk;

	if (statvfs(path_in(paths, "new", "").text, &disk) != 0)
		return (struct disk_space){.total_bytes = 0};
	return (struct disk_space){.total_bytes = (uint64_t)disk.f_blocks * disk.f_frsize,
	        .free_bytes = (uint64_t)disk.f_bavail * disk.f_frsize,
	        .total_files = disk.f_files,
	        .free_files = disk.f_favail};
}

uint64_t quarantine_stamp(const struct paths *paths)
{
	return file_stamp(envelope_path(paths, AREA_HELD, "").text) +
	       file_stamp(envelope_path(paths, AREA_RELEASED, "").text);
}
