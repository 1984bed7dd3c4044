/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "agent/log.h"

#include <inttypes.h>
#include <stdarg.h>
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
	const char *name; /* stored in events.log and matched by meshctl, so it must not change */
	const char *text;
} events[EVENT_CODES] = {
        [EVENT_SUPPRESSED] = {LOG_NOTICE, "events_suppressed", "events suppressed"},

        [EVENT_PEER_UP] = {LOG_INFO, "peer_up", "peer up"},
        [EVENT_PEER_DOWN] = {LOG_NOTICE, "peer_down", "peer down"},
        [EVENT_PEER_REFUSED] = {LOG_NOTICE, "peer_refused", "peer refused"},
        [EVENT_DIAL_FAILED] = {LOG_NOTICE, "dial_failed", "dial failed"},
        [EVENT_MESSAGE_REJECTED] = {LOG_WARNING, "message_rejected", "message rejected"},
        [EVENT_ERROR_REPORTED] = {LOG_WARNING, "peer_has_rejected_our_input", "peer rejected our input"},

        [EVENT_MEMBER_ADDED] = {LOG_INFO, "member_added", "member added"},
        [EVENT_MEMBER_REMOVED] = {LOG_INFO, "member_removed", "member removed"},
        [EVENT_DOCUMENT_DEFERRED] = {LOG_INFO, "document_deferred", "document deferred"},
        [EVENT_PUBLIC_ADDRESS_FOUND] = {LOG_NOTICE, "new_public_address", "new public address"},
        [EVENT_CLONE_DETECTED] = {LOG_ERR, "another_server_signs_with_our_key",
                "another server is using our key"},
        [EVENT_DOCUMENT_REJECTED] = {LOG_WARNING, "document_rejected", "document rejected"},
        [EVENT_CARD_TRUNCATED] = {LOG_ERR, "own_card_has_no_space_for_all_domains",
                "too many domains to announce"},

        [EVENT_ROUTE_ADDED] = {LOG_NOTICE, "route_added", "route added"},
        [EVENT_ROUTE_HELD] = {LOG_WARNING, "route_held", "route held"},
        [EVENT_ROUTE_EXPIRED] = {LOG_NOTICE, "route_expired", "route expired"},
        [EVENT_ROUTE_DELETED] = {LOG_INFO, "route_deleted", "route deleted"},
        [EVENT_MAPS_WRITTEN] = {LOG_INFO, "maps_written", "maps written"},
        [EVENT_MAPS_FAILED] = {LOG_ERR, "maps_not_written", "maps not written"},
        [EVENT_ROUTE_MOVED] = {LOG_NOTICE, "route_moved", "route moved"},
        [EVENT_ROUTE_RESUMED] = {LOG_NOTICE, "route_resumed", "route resumed"},
        [EVENT_NEXT_HOP_CHANGED] = {LOG_NOTICE, "next_hop_changed", "next hop changed"},
        [EVENT_QUOTA_EXCEEDED] = {LOG_WARNING, "queue_quota_used_up", "queue quota exceeded"},
        [EVENT_QUOTA_OK] = {LOG_NOTICE, "queue_below_quota", "queue below quota"},
        [EVENT_HOME_UP] = {LOG_NOTICE, "home_up", "home up"},
        [EVENT_HOME_DOWN] = {LOG_WARNING, "home_down", "home down"},
        [EVENT_QUEUE_FLUSHED] = {LOG_INFO, "queue_flushed", "queue flushed"},
        [EVENT_MX_CHANGED] = {LOG_NOTICE, "mx_changed", "mx changed"},
        [EVENT_MX_LOOKUP_FAILED] = {LOG_WARNING, "mx_lookup_failed", "mx lookup failed"},
        [EVENT_OUTBOUND_DEFERRED] = {LOG_NOTICE, "outbound_mail_deferred", "outbound mail deferred"},
        [EVENT_OUTBOUND_FLUSHED] = {LOG_INFO, "outbound_mail_flushed", "outbound mail flushed"},

        [EVENT_MTA_UP] = {LOG_INFO, "mta_up", "mta up"},
        [EVENT_MTA_DOWN] = {LOG_ERR, "mta_down", "mta down"},
        [EVENT_QUEUE_LISTING_FAILED] = {LOG_ERR, "queue_not_listed", "cannot list queue"},
        [EVENT_QUEUE_LISTING_OK] = {LOG_NOTICE, "queue_listed_again", "queue listing recovered"},

        [EVENT_RELAY_PUBLISHED] = {LOG_INFO, "relay_published", "relay published"},
        [EVENT_RELAY_WITHDRAWN] = {LOG_NOTICE, "relay_withdrawn", "relay withdrawn"},
        [EVENT_CANARIES_ARRIVE] = {LOG_INFO, "canaries_arrive_through_relay", "relay test passed"},
        [EVENT_CANARIES_FAIL] = {LOG_WARNING, "canaries_fail_at_relay", "relay test failed"},
        [EVENT_RELAY_LISTED] = {LOG_INFO, "relay_listed_for_dns_in_our_card", "relay selected for DNS"},
        [EVENT_RELAY_UNLISTED] = {LOG_NOTICE, "relay_left_out_of_dns_by_our_card", "relay excluded from DNS"},
        [EVENT_DNS_UPDATED] = {LOG_NOTICE, "dns_updated", "DNS updated"},
        [EVENT_ZONE_WRITTEN] = {LOG_INFO, "zone_written", "zone written"},
        [EVENT_PROBE_CHANGED] = {LOG_INFO, "relay_probe_changed", "relay probe changed"},
        [EVENT_ZONE_FAILED] = {LOG_ERR, "zone_not_written", "zone not written"},
        [EVENT_RECORD_SKIPPED] = {LOG_WARNING, "record_left_out_of_the_zone", "zone record skipped"},
        [EVENT_DS_ADDED] = {LOG_NOTICE, "ds_record_found", "DS record found"},
        [EVENT_DS_REMOVED] = {LOG_NOTICE, "ds_record_gone", "DS record removed"},
        [EVENT_DNSKEY_ADDED] = {LOG_NOTICE, "key_of_ds_record_found", "DNSKEY found for DS record"},

        [EVENT_HEALTH_OK] = {LOG_NOTICE, "health_ok", "health ok"},
        [EVENT_HEALTH_FAILED] = {LOG_WARNING, "health_failed", "health failed"},
        [EVENT_WARNING_RAISED] = {LOG_WARNING, "warning_raised", "warning raised"},
        [EVENT_WARNING_CLEARED] = {LOG_INFO, "warning_cleared", "warning cleared"},
        [EVENT_ALERT_RAISED] = {LOG_ERR, "alert_raised", "alert raised"},
        [EVENT_ALERT_CLEARED] = {LOG_NOTICE, "alert_cleared", "alert cleared"},
        [EVENT_ALERT_FAILED] = {LOG_ERR, "alert_not_sent", "alert not sent"},
        [EVENT_ALERT_ADDRESS_CHANGED] = {LOG_INFO, "alert_address_changed", "alert address changed"},
        [EVENT_OUTAGE_NOTICE] = {LOG_NOTICE, "absence_notice_mailed", "outage notice mailed"},
        [EVENT_QUARANTINE_NOTICE] = {LOG_INFO, "quarantine_notice_mailed", "quarantine notice mailed"},

        [EVENT_INGRESS_LISTENING] = {LOG_INFO, "listening_for_relays", "listening for relays"},
        [EVENT_INGRESS_LISTEN_FAILED] = {LOG_ERR, "cannot_listen_for_relays", "cannot listen for relays"},
        [EVENT_INGRESS_CONFIG_INVALID] = {LOG_ERR, "configuration_invalid_see_meshctl_status",
                "configuration invalid, see meshctl status"},
        [EVENT_RELAY_REFUSED] = {LOG_NOTICE, "connection_refused", "connection refused"},
        [EVENT_SERVER_OK] = {LOG_NOTICE, "mail_server_ok", "mail server ok"},
        [EVENT_SERVER_FAILED] = {LOG_ERR, "mail_server_failed", "mail server failed"},
        [EVENT_ROUTING_RULE_MISSING] = {LOG_ERR, "routing_rule_missing", "routing rule missing"},
        [EVENT_SPOOL_FAILED] = {LOG_ERR, "message_not_stored", "message not stored"},
        [EVENT_SMARTHOST_OPEN] = {LOG_INFO, "smarthost_port_open", "smarthost port open"},
        [EVENT_SMARTHOST_CLOSED] = {LOG_INFO, "smarthost_port_closed", "smarthost port closed"},
        [EVENT_SMARTHOST_FAILED] = {LOG_ERR, "cannot_open_smarthost_port", "cannot open smarthost port"},
        [EVENT_LOGIN_FAILED] = {LOG_NOTICE, "smarthost_login_failed", "smarthost login failed"},

        [EVENT_STARTED] = {LOG_NOTICE, "started", "started"},
        [EVENT_STOPPED] = {LOG_NOTICE, "stopped", "stopped"},
        [EVENT_CONFIG_RELOADED] = {LOG_INFO, "configuration_reloaded", "configuration reloaded"},
        [EVENT_CONFIG_ERROR] = {LOG_ERR, "configuration_rejected", "configuration rejected"},
        [EVENT_VPN_ADDRESS_LOST] = {LOG_WARNING, "vpn_address_missing", "VPN address missing"},
        [EVENT_VPN_ADDRESS_RESTORED] = {LOG_NOTICE, "vpn_address_back", "VPN address restored"},
        [EVENT_LISTEN_FAILED] = {LOG_ERR, "cannot_listen_for_sessions", "cannot listen for sessions"},
        [EVENT_PUBLIC_ADDRESS_CHANGED] = {LOG_WARNING, "public_address_differs_from_meshdconf",
                "public address differs from meshd.conf"},
        [EVENT_STATE_DB_DAMAGED] = {LOG_WARNING, "state_db_damaged", "state DB damaged"},
        [EVENT_STATE_DB_FAILED] = {LOG_ERR, "state_db_not_written", "state DB not written"},
        [EVENT_STATE_DB_RECOVERED] = {LOG_NOTICE, "state_db_written_again", "state DB recovered"},
        [EVENT_JOB_FAILED] = {LOG_WARNING, "job_failed", "job failed"},
        [EVENT_JOB_TIMED_OUT] = {LOG_WARNING, "job_timed_out", "job timed out"},
        [EVENT_JOB_MALFORMED] = {LOG_ERR, "job_output_not_understood", "job output malformed"},
        [EVENT_JOB_RECOVERED] = {LOG_NOTICE, "job_works_again", "job recovered"},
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

void log_printf(int priority, const char *format, ...)
{
	va_list arguments;
	char *line;

	va_start(arguments, format);
	int length = vasprintf(&line, format, arguments);

	va_end(arguments);
	MEMORY(length >= 0);
	if (stderr_is_journal())
		fprintf(stderr, "<%d>%s\n", priority, line);
	else
		fprintf(stderr, "%s: %s\n", log_priority_name(priority), line);
	free(line);
}

void log_write(const struct event_record *record)
{
	char line[LOG_LINE_SIZE];
	int priority = log_format(record, line);

	log_printf(priority, "%s", line);
}

void log_event(const struct event *event)
{
	struct event_record record = event_record_of(event);

	log_write(&record);
}

const char *log_event_name(enum event_code code)
{
	return events[code].name;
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
	case LOG_DEBUG:
		return "debug";
	default:
		return "info";
	}
}
