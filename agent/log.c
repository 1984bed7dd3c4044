/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "agent/log.h"

#include <ctype.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <syslog.h>
#include <unistd.h>

#include "proto/context.h"
#include "proto/util/assert.h"

static const struct {
	int priority;
	const char *text;
} events[EVENT_CODES] = {
        [EVENT_SUPPRESSED] = {LOG_NOTICE, "events suppressed"},

        [EVENT_PEER_UP] = {LOG_INFO, "peer up"},
        [EVENT_PEER_DOWN] = {LOG_NOTICE, "peer down"},
        [EVENT_PEER_REFUSED] = {LOG_NOTICE, "peer refused"},
        [EVENT_DIAL_FAILED] = {LOG_NOTICE, "dial failed"},
        [EVENT_MESSAGE_REJECTED] = {LOG_WARNING, "message rejected"},
        [EVENT_ERROR_REPORTED] = {LOG_WARNING, "peer rejected our input"},

        [EVENT_MEMBER_ADDED] = {LOG_INFO, "member added"},
        [EVENT_MEMBER_REMOVED] = {LOG_INFO, "member removed"},
        [EVENT_DOCUMENT_DEFERRED] = {LOG_INFO, "document deferred"},
        [EVENT_PUBLIC_ADDRESS_FOUND] = {LOG_NOTICE, "new public address"},
        [EVENT_CLONE_DETECTED] = {LOG_ERR, "another server is using our key"},
        [EVENT_DOCUMENT_REJECTED] = {LOG_WARNING, "document rejected"},
        [EVENT_CARD_TRUNCATED] = {LOG_ERR, "too many domains to announce"},

        [EVENT_ROUTE_ADDED] = {LOG_NOTICE, "route added"},
        [EVENT_ROUTE_HELD] = {LOG_WARNING, "route held"},
        [EVENT_ROUTE_EXPIRED] = {LOG_NOTICE, "route expired"},
        [EVENT_ROUTE_DELETED] = {LOG_INFO, "route deleted"},
        [EVENT_MAPS_WRITTEN] = {LOG_INFO, "maps written"},
        [EVENT_MAPS_FAILED] = {LOG_ERR, "maps not written"},
        [EVENT_ROUTE_MOVED] = {LOG_NOTICE, "route moved"},
        [EVENT_ROUTE_RESUMED] = {LOG_NOTICE, "route resumed"},
        [EVENT_NEXT_HOP_CHANGED] = {LOG_NOTICE, "next hop changed"},
        [EVENT_QUOTA_EXCEEDED] = {LOG_WARNING, "queue quota exceeded"},
        [EVENT_QUOTA_OK] = {LOG_NOTICE, "queue below quota"},
        [EVENT_HOME_UP] = {LOG_NOTICE, "home up"},
        [EVENT_HOME_DOWN] = {LOG_WARNING, "home down"},
        [EVENT_QUEUE_FLUSHED] = {LOG_INFO, "queue flushed"},
        [EVENT_MX_CHANGED] = {LOG_NOTICE, "mx changed"},
        [EVENT_MX_LOOKUP_FAILED] = {LOG_WARNING, "mx lookup failed"},
        [EVENT_OUTBOUND_DEFERRED] = {LOG_NOTICE, "outbound mail deferred"},

        [EVENT_MTA_UP] = {LOG_INFO, "mta up"},
        [EVENT_MTA_DOWN] = {LOG_ERR, "mta down"},
        [EVENT_QUEUE_LISTING_FAILED] = {LOG_ERR, "cannot list queue"},
        [EVENT_QUEUE_LISTING_OK] = {LOG_NOTICE, "queue listing recovered"},

        [EVENT_RELAY_PUBLISHED] = {LOG_INFO, "relay published"},
        [EVENT_RELAY_WITHDRAWN] = {LOG_NOTICE, "relay withdrawn"},
        [EVENT_CANARIES_ARRIVE] = {LOG_INFO, "relay test passed"},
        [EVENT_CANARIES_FAIL] = {LOG_WARNING, "relay test failed"},
        [EVENT_RELAY_LISTED] = {LOG_INFO, "relay selected for DNS"},
        [EVENT_RELAY_UNLISTED] = {LOG_NOTICE, "relay excluded from DNS"},
        [EVENT_ZONE_WRITTEN] = {LOG_INFO, "zone written"},
        [EVENT_PROBE_CHANGED] = {LOG_INFO, "relay probe changed"},
        [EVENT_ZONE_FAILED] = {LOG_ERR, "zone not written"},
        [EVENT_RECORD_SKIPPED] = {LOG_WARNING, "zone record skipped"},
        [EVENT_DS_ADDED] = {LOG_NOTICE, "DS record found"},
        [EVENT_DS_REMOVED] = {LOG_NOTICE, "DS record removed"},
        [EVENT_DNSKEY_ADDED] = {LOG_NOTICE, "DNSKEY found for DS record"},

        [EVENT_HEALTH_OK] = {LOG_NOTICE, "health ok"},
        [EVENT_HEALTH_FAILED] = {LOG_WARNING, "health failed"},
        [EVENT_WARNING_RAISED] = {LOG_WARNING, "warning raised"},
        [EVENT_WARNING_CLEARED] = {LOG_INFO, "warning cleared"},
        [EVENT_ALERT_RAISED] = {LOG_ERR, "alert raised"},
        [EVENT_ALERT_CLEARED] = {LOG_NOTICE, "alert cleared"},
        [EVENT_ALERT_FAILED] = {LOG_ERR, "alert not sent"},
        [EVENT_ALERT_ADDRESS_CHANGED] = {LOG_INFO, "alert address changed"},
        [EVENT_OUTAGE_NOTICE] = {LOG_NOTICE, "outage notice mailed"},
        [EVENT_QUARANTINE_NOTICE] = {LOG_INFO, "quarantine notice mailed"},

        [EVENT_INGRESS_LISTENING] = {LOG_INFO, "listening for relays"},
        [EVENT_INGRESS_LISTEN_FAILED] = {LOG_ERR, "cannot listen for relays"},
        [EVENT_INGRESS_CONFIG_INVALID] = {LOG_ERR, "configuration invalid, see meshctl status"},
        [EVENT_RELAY_REFUSED] = {LOG_NOTICE, "connection refused"},
        [EVENT_SERVER_OK] = {LOG_NOTICE, "mail server ok"},
        [EVENT_SERVER_FAILED] = {LOG_ERR, "mail server failed"},
        [EVENT_ROUTING_RULE_MISSING] = {LOG_ERR, "routing rule missing"},
        [EVENT_SPOOL_FAILED] = {LOG_ERR, "message not stored"},
        [EVENT_SMARTHOST_OPEN] = {LOG_INFO, "smarthost port open"},
        [EVENT_SMARTHOST_CLOSED] = {LOG_INFO, "smarthost port closed"},
        [EVENT_SMARTHOST_FAILED] = {LOG_ERR, "cannot open smarthost port"},
        [EVENT_LOGIN_FAILED] = {LOG_NOTICE, "smarthost login failed"},

        [EVENT_STARTED] = {LOG_NOTICE, "started"},
        [EVENT_STOPPED] = {LOG_NOTICE, "stopped"},
        [EVENT_CONFIG_RELOADED] = {LOG_INFO, "configuration reloaded"},
        [EVENT_CONFIG_ERROR] = {LOG_ERR, "configuration rejected"},
        [EVENT_VPN_ADDRESS_LOST] = {LOG_WARNING, "VPN address missing"},
        [EVENT_VPN_ADDRESS_BACK] = {LOG_NOTICE, "VPN address restored"},
        [EVENT_LISTEN_FAILED] = {LOG_ERR, "cannot listen for sessions"},
        [EVENT_PUBLIC_ADDRESS_CHANGED] = {LOG_WARNING, "public address differs from meshd.conf"},
        [EVENT_STATE_DB_DAMAGED] = {LOG_WARNING, "state DB damaged"},
        [EVENT_STATE_DB_FAILED] = {LOG_ERR, "state DB not written"},
        [EVENT_STATE_DB_RECOVERED] = {LOG_NOTICE, "state DB recovered"},
        [EVENT_JOB_FAILED] = {LOG_WARNING, "job failed"},
        [EVENT_JOB_TIMED_OUT] = {LOG_WARNING, "job timed out"},
        [EVENT_JOB_MALFORMED] = {LOG_ERR, "job output malformed"},
        [EVENT_JOB_RECOVERED] = {LOG_NOTICE, "job recovered"},
};

/* JSON names are stored in events.log and matched by meshctl. To reword an event, keep its name here. */
static const char *const json_names[EVENT_CODES] = {
        [EVENT_ERROR_REPORTED] = "peer_has_rejected_our_input",
        [EVENT_CLONE_DETECTED] = "another_server_signs_with_our_key",
        [EVENT_CARD_TRUNCATED] = "own_card_has_no_space_for_all_domains",
        [EVENT_QUOTA_EXCEEDED] = "queue_quota_used_up",
        [EVENT_QUEUE_LISTING_FAILED] = "queue_not_listed",
        [EVENT_QUEUE_LISTING_OK] = "queue_listed_again",
        [EVENT_CANARIES_ARRIVE] = "canaries_arrive_through_relay",
        [EVENT_CANARIES_FAIL] = "canaries_fail_at_relay",
        [EVENT_RELAY_LISTED] = "relay_listed_for_dns_in_our_card",
        [EVENT_RELAY_UNLISTED] = "relay_left_out_of_dns_by_our_card",
        [EVENT_RECORD_SKIPPED] = "record_left_out_of_the_zone",
        [EVENT_DS_REMOVED] = "ds_record_gone",
        [EVENT_DNSKEY_ADDED] = "key_of_ds_record_found",
        [EVENT_OUTAGE_NOTICE] = "absence_notice_mailed",
        [EVENT_VPN_ADDRESS_BACK] = "vpn_address_back",
        [EVENT_STATE_DB_RECOVERED] = "state_db_written_again",
        [EVENT_JOB_MALFORMED] = "job_output_not_understood",
        [EVENT_JOB_RECOVERED] = "job_works_again",
};

static void print_field(FILE *out, const char *name, const char *value)
{
	if (value != NULL && value[0] != '\0')
		fprintf(out, " %s=%s", name, value);
}

/* Prints untrusted text, quoted and escaped so that it cannot spoof a field. */
static void print_quoted_field(FILE *out, const char *name, const char *value)
{
	if (value[0] == '\0')
		return;
	fprintf(out, " %s=\"", name);
	for (; *value != '\0'; value++) {
		if (*value == '"' || *value == '\\')
			fputc('\\', out);
		fputc(*value, out);
	}
	fputc('"', out);
}

int log_format(const struct event_record *record, char line[LOG_LINE_SIZE])
{
	FILE *out = fmemopen(line, LOG_LINE_SIZE, "w");

	MEMORY(out != NULL);
	INVARIANT(events[record->code].text != NULL);
	fputs(events[record->code].text, out);
	if (record->code == EVENT_SUPPRESSED)
		print_quoted_field(out, "event", events[record->suppressed].text);
	print_field(out, "domain", record->domain);
	print_field(out, "member", record->member.name);
	print_field(out, "key", record->member.key);
	print_field(out, "relay", record->relay.name);
	print_field(out, "relay_key", record->relay.key);
	if (record->address.length > 0)
		print_field(out, "address", address_text(&record->address).text);
	if (record->count > 0)
		fprintf(out, " count=%" PRIu64, record->count);
	print_field(out, "job", record->job);
	print_field(out, "cause", record->cause);
	print_field(out, "detail", record->detail);
	if (record->reason.failure != FAILURE_NONE)
		fprintf(out, " failure=%s", failure_names[record->reason.failure]);
	print_quoted_field(
	        out, record->reason.failure != FAILURE_NONE ? "subject" : "reason", record->reason.text);
	print_quoted_field(out, "software", record->software);
	fclose(out);
	return events[record->code].priority;
}

/* Checks whether standard error is the stream that systemd names in JOURNAL_STREAM (systemd.exec(5)). */
static bool stderr_is_journal(void)
{
	const char *journal = getenv("JOURNAL_STREAM");
	struct stat status;
	char own[64];

	if (journal == NULL || fstat(STDERR_FILENO, &status) != 0)
		return false;
	snprintf(own, sizeof own, "%ju:%ju", (uintmax_t)status.st_dev, (uintmax_t)status.st_ino);
	return strcmp(own, journal) == 0;
}

void log_write(const struct event_record *record)
{
	char line[LOG_LINE_SIZE];
	int priority = log_format(record, line);

	if (stderr_is_journal())
		fprintf(stderr, "<%d>%s\n", priority, line);
	else
		fprintf(stderr, "%s: %s\n", log_priority_name(priority), line);
}

void log_event(const struct event *event)
{
	struct event_record record = event_record_of(event);

	log_write(&record);
}

struct event_name log_event_name(enum event_code code)
{
	const char *text = json_names[code] != NULL ? json_names[code] : events[code].text;
	struct event_name name = {""};
	size_t used = 0;

	for (const char *at = text; *at != '\0' && used + 1 < sizeof name.text; at++) {
		if (isalnum((unsigned char)*at))
			name.text[used++] = (char)tolower((unsigned char)*at);
		else if (*at == ' ' || *at == '_')
			name.text[used++] = '_';
	}
	return name;
}

const char *log_priority_name(int priority)
{
	switch (priority) {
	case LOG_ERR:
		return "error";
	case LOG_WARNING:
		return "warning";
	case LOG_NOTICE:
		return "notice";
	default:
		return "info";
	}
}
