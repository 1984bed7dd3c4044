/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Quarantine storage in /var/lib/meshd-ingress/NET/quarantine: a Maildir plus envelope files.
 *
 *   tmp/                   messages being received
 *   new/ID                 a quarantined message with LF line endings; missing if 2.7 or older evicted it
 *   envelopes/ID           one JSON line per recipient (struct message_record)
 *   released/ID            the copy of a released message; a link to new/ID while other recipients wait
 *   released-envelopes/ID  the recipients to whom it was released, each with the time of the release
 *
 * A missing file or directory is empty. Any other failure to read one is an error.
 *
 * The ingress user owns the directory, so root must drop to that user first. All calls block and set errno on
 * failure.
 */
#pragma once

#include "proto/ingress/quarantine_index.h"
#include "proto/smtp/envelope.h"
#include "proto/util/reason.h"
#include "store/codec/headers.h"
#include "store/codec/record_json.h"
#include "store/os/paths.h"

/* In paths.ingress and readable by meshd: the messages to list in the quarantine notice. */
#define QUARANTINE_SUMMARY_FILE "quarantine-summary.json"

enum { QUARANTINE_SUMMARY_MAX = 10 };

struct quarantine_summary {
	struct summary_entry {
		char id[QUARANTINE_ID_SIZE], sender[MAILBOX_SIZE], recipient[MAILBOX_SIZE];
		char subject[SUBJECT_SIZE];
	} entries[QUARANTINE_SUMMARY_MAX]; /* newest first */
	unsigned count;
};

extern const struct schema quarantine_summary_schema;

/* What happened to a message for one recipient. Stored as a line of messages.log, and of envelopes/ID. */
struct message_record {
	char id[QUARANTINE_ID_SIZE];
	int64_t time_s;                                           /* Unix time */
	char relay[MEMBER_NAME_BYTES], relay_key[KEY_TEXT_BYTES]; /* the key is "" for the local relay */
	struct address client; /* original client's address; length 0 if unknown */
	char sender[MAILBOX_SIZE], recipient[MAILBOX_SIZE];
	uint64_t size;               /* in bytes */
	char outcome[16], cause[24]; /* outcome_name() and refusal_cause_name() */
	char reply[REASON_SIZE];     /* the mail server's SMTP reply */

	/* Records from 2.7 and older lack the rest. */
	struct message_identity identity; /* empty if the verdict came before DATA */
	int64_t queued_s;                 /* when the relay queued it, by its clock; 0 if live or unknown */
	char queue_id[QUEUE_IDENT_SIZE];  /* for a bounce: the failed message's ID at the exit, or "" */
};

/* Decoded strings may contain control characters. */
extern const struct schema message_record_schema;

/* Only the fields up to `reply`, so nothing from the message's headers. */
extern const struct schema message_verdict_schema;

/* The recipients of one quarantined message. All records share the same ID. */
struct quarantine_envelope {
	struct message_record *records; /* owned; grown by array_add() */
	unsigned count;
};

/* A message is in both areas if it was released to only some of its recipients. */
enum quarantine_area { AREA_HELD, AREA_RELEASED };

/* Returns the latest time among the records of `envelope`; 0 if it is empty. */
int64_t quarantine_latest_time(struct quarantine_envelope envelope);

/* Generates an ID for a message that arrived at `time_s`. */
void quarantine_new_id(int64_t time_s, char id[QUARANTINE_ID_SIZE]);

/* Returns true if `text` is a well-formed ID and therefore safe as a file name. */
bool quarantine_id_is_valid(const char *text);

/* Creates the directories and deletes stale files in tmp/. */
[[nodiscard]] bool quarantine_prepare(const struct paths *paths);

/* Creates tmp/ID. Returns a read-write descriptor, or -1. */
[[nodiscard]] int quarantine_open_spool(const struct paths *paths, const char *id);

/* Deletes tmp/ID, if it is still there. */
void quarantine_discard_spool(const struct paths *paths, const char *id);

/*
 * Links the spooled message into the quarantine under the ID in `envelope`, which must not be empty. On
 * success, both message and envelope are synced to disk.
 */
[[nodiscard]] bool quarantine_commit(
        const struct paths *paths, int spool_fd, const char *spool_id, struct quarantine_envelope envelope);

/* Returns false, with errno set, if a directory that a release must change cannot be written. */
[[nodiscard]] bool quarantine_is_writable(const struct paths *paths);

/*
 * Keeps a copy of a message for the recipient in `record`, which has just been released to the server. On
 * success the copy is on disk, and the caller may remove that recipient from AREA_HELD.
 */
[[nodiscard]] bool quarantine_keep_released(const struct paths *paths, const struct message_record *record);

/* Replaces the envelope of message `id`, such as after a partial release. If it is empty, deletes both. */
[[nodiscard]] bool quarantine_update(const struct paths *paths, enum quarantine_area area, const char *id,
        struct quarantine_envelope envelope);

/* Reads an envelope; the caller frees its records. It is empty if it is missing or malformed, or on failure.
 */
[[nodiscard]] bool quarantine_read_envelope(const struct paths *paths, enum quarantine_area area,
        const char *id, struct quarantine_envelope *out);

/* Reads the IDs of all messages, oldest first, without opening any. The list is empty on failure. */
struct quarantine_ids {
	char (*list)[QUARANTINE_ID_SIZE]; /* owned */
	unsigned count;
};
[[nodiscard]] bool quarantine_read_ids(
        const struct paths *paths, enum quarantine_area area, struct quarantine_ids *out);

struct quarantine_scan {
	int error;        /* the errno of a failed read, or 0 */
	unsigned damaged; /* envelopes that are malformed */
};

/*
 * Calls `visit` for each valid envelope, oldest first, even if others cannot be read. `has_content` is false
 * if the message is missing.
 */
typedef void quarantine_visit_fn(void *context, struct quarantine_envelope envelope, bool has_content);
[[nodiscard]] struct quarantine_scan quarantine_list(
        const struct paths *paths, enum quarantine_area area, quarantine_visit_fn *visit, void *context);

/* Returns a descriptor to read the message, or -1. */
[[nodiscard]] int quarantine_open_message(
        const struct paths *paths, enum quarantine_area area, const char *id);

/* Reads the Subject of a message in AREA_HELD; "" if it has none, or cannot be read. */
void quarantine_read_subject(const struct paths *paths, const char *id, char out[SUBJECT_SIZE]);

/* Deletes the message and its envelope. Missing files are ignored. */
[[nodiscard]] bool quarantine_delete(const struct paths *paths, enum quarantine_area area, const char *id);

/* Returns the size and free space of the quarantine's file system, or zeroes if they are unknown. */
struct disk_space quarantine_disk_space(const struct paths *paths);

/* Returns a value that changes when an envelope is added or deleted. */
uint64_t quarantine_stamp(const struct paths *paths);
