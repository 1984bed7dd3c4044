/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The ingress quarantine, message log and counters.
 */
#include "tests/unit/support/unit.h"

#include <fcntl.h>
#include <stdio.h>
#include <time.h>
#include <unistd.h>

#include "agent/ingress/records.h"
#include "store/codec/json_file.h"
#include "store/state/message_log.h"
#include "tests/unit/support/scratch.h"

enum { DAY_S = 86400 };

static const uint8_t ana[KEY_SIZE] = {1}, eva[KEY_SIZE] = {2};
static struct settings settings = {.quarantine_days = 2, .quarantine_mib = 1};
static struct ingress ingress;
static struct ingress_status *const status = &ingress.status;

static int setup(void **state)
{
	(void)state;
	ingress = (struct ingress){.paths = scratch_create(), .settings = &settings};
	return !quarantine_prepare(&ingress.paths);
}

static int teardown(void **state)
{
	(void)state;
	scratch_destroy(&ingress.paths);
	quarantine_index_fini(&ingress.quarantine);
	quarantine_index_fini(&ingress.released);
	record_fini(&ingress_status_schema, status);
	return 0;
}

static struct message_record record_at(int64_t time_s, const char *sender)
{
	struct message_record record = {.time_s = time_s, .recipient = "luz@luz.test", .size = 100};

	quarantine_new_id(time_s, record.id);
	snprintf(record.sender, sizeof record.sender, "%s", sender);
	return record;
}

static struct message_record quarantine(int64_t time_s)
{
	struct message_record record = record_at(time_s, "\xff@out.test");
	int fd = quarantine_open_spool(&ingress.paths, record.id);

	dprintf(fd, "Subject: año\n\n");
	assert_true(records_quarantine(&ingress, fd, record.id, (struct quarantine_envelope){&record, 1}));
	close(fd);
	return record;
}

static void log_message(int64_t time_s, const char *sender, const uint8_t *relay, enum outcome outcome)
{
	struct message_record record = record_at(time_s, sender);

	records_log(&ingress, &record);
	if (outcome == OUTCOME_DELIVERED || outcome == OUTCOME_QUARANTINED)
		records_count(&ingress, relay, time_s, 0, 0);
}

static void note_sender(void *context, const struct message_record *record)
{
	(void)context;
	called("<%s>", record->sender);
}

static void status_and_summary_track_quarantine(void **state)
{
	int64_t now_s = time(NULL);
	struct quarantine_summary summary;
	struct message_record newest;

	(void)state;
	quarantine(now_s - 3 * DAY_S);
	records_maintain(&ingress);
	assert_int_equal(status->quarantine_count, 0);
	ingress.is_status_dirty = false;
	for (int age_s = 11; age_s > 0; age_s--)
		newest = quarantine(now_s - age_s);
	assert_true(
	        status->quarantine_count == 11 && status->quarantine_bytes == 11 * QUARANTINE_BLOCK_BYTES);
	assert_true(status->quarantine_newest_s == now_s - 1 && ingress.is_status_dirty);
	records_maintain(&ingress);
	assert_true(json_file_read_record(
	        ingress.paths.ingress, QUARANTINE_SUMMARY_FILE, &quarantine_summary_schema, &summary));
	assert_int_equal(summary.count, 10);
	assert_string_equal(summary.entries[0].id, newest.id);
	assert_string_equal(summary.entries[0].sender, "?@out.test");
	assert_string_equal(summary.entries[0].recipient, "luz@luz.test");
	assert_string_equal(summary.entries[0].subject, "año");

	assert_true(quarantine_delete(&ingress.paths, AREA_HELD, newest.id));
	ingress.quarantine_stamp++; /* the file system timestamp may not have changed */
	records_maintain(&ingress);
	assert_true(status->quarantine_count == 10 && status->quarantine_newest_s == now_s - 2);
}

static void startup_deletes_partial_spool_files(void **state)
{
	struct message_record record = record_at(1, "");

	(void)state;
	close(quarantine_open_spool(&ingress.paths, record.id));
	assert_int_equal(quarantine_open_spool(&ingress.paths, record.id), -1);
	assert_true(quarantine_prepare(&ingress.paths));
	assert_int_equal(close(quarantine_open_spool(&ingress.paths, record.id)), 0);
}

static void counts_mail_per_relay_and_day_for_30_days(void **state)
{
	int64_t now_s = time(NULL);

	(void)state;
	log_message(now_s, "", ana, OUTCOME_DEFERRED);
	assert_false(ingress.is_status_dirty);
	log_message(now_s - 30 * DAY_S, "", ana, OUTCOME_DELIVERED);
	log_message(now_s, "", ana, OUTCOME_DELIVERED);
	log_message(now_s, "", eva, OUTCOME_DELIVERED);
	log_message(now_s, "", ana, OUTCOME_QUARANTINED);
	assert_true(status->count_count == 3 && ingress.is_status_dirty);
	records_maintain(&ingress);
	assert_int_equal(status->count_count, 2);
	assert_true(status->counts[0].messages == 2 && status->counts[1].messages == 1);
}

static void log_preserves_any_sender_and_survives_rotation(void **state)
{
	struct path path = path_join(ingress.paths.ingress, MESSAGE_LOG_FILE);

	(void)state;
	log_message(1, "", ana, OUTCOME_DEFERRED);
	log_message(2, "\"ñ \\\"@b", ana, OUTCOME_DEFERRED);
	assert_int_equal(truncate(path.text, 32 << 20), 0);
	log_message(3, "on a damaged line", ana, OUTCOME_DEFERRED);
	assert_int_equal(access(path.text, F_OK), -1);
	log_message(4, "c", ana, OUTCOME_DEFERRED);
	assert_true(message_log_read(&ingress.paths, note_sender, NULL));
	assert_calls("<>; <\"ñ \\\"@b>; <c>");
}

#define CASE(test) cmocka_unit_test_setup_teardown(test, setup, teardown)
UNIT_MAIN(CASE(status_and_summary_track_quarantine), CASE(startup_deletes_partial_spool_files),
        CASE(counts_mail_per_relay_and_day_for_30_days), CASE(log_preserves_any_sender_and_survives_rotation))
