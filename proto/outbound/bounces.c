/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/outbound/bounces.h"

#include "proto/smtp/smtp_command.h"
#include "proto/util/alloc.h"

enum { DAY_S = 86400 };

static struct outbound_day *get_today(struct bounces *bounces, int64_t now_s)
{
	uint32_t day = (uint32_t)(now_s / DAY_S);
	struct outbound_day *today = &bounces->days[day % OUTBOUND_DAYS];

	bounces->day_count = OUTBOUND_DAYS;
	if (today->day != day)
		*today = (struct outbound_day){.day = day};
	return today;
}

static bool has_series_ended(const struct bounces *bounces, int64_t now_s)
{
	return bounces->last_s < now_s - BOUNCE_SERIES_GAP_S ||
	       (bounces->retried_s != 0 && bounces->retried_s < now_s - BOUNCE_DELAY_S);
}

static bool is_in_bounced_domain(const struct bounces *bounces, const char *recipient)
{
	return strcmp(mail_address_domain(recipient).text, mail_address_domain(bounces->recipient).text) == 0;
}

void bounces_record_message(
        struct bounces *bounces, const struct mailbox *recipients, unsigned count, int64_t now_s)
{
	get_today(bounces, now_s)->messages++;
	for (unsigned i = 0; i < count && bounces->retried_s == 0; i++) {
		if (is_in_bounced_domain(bounces, recipients[i].text))
			bounces->retried_s = now_s;
	}
}

void bounces_record(struct bounces *bounces, const struct dsn_failure *failure, int64_t now_s)
{
	get_today(bounces, now_s)->bounces++;
	if (has_series_ended(bounces, now_s))
		bounces->series = 0;
	if (!failure->is_routine) {
		bounces->series++;
	} else if (bounces->series > 0) {
		if (is_in_bounced_domain(bounces, failure->recipient))
			bounces->retried_s = 0; /* that retry proved nothing */
		return;
	}
	bounces->last_s = now_s;
	bounces->retried_s = 0;
	bounces->reason = failure->diagnostic;
	memcpy(bounces->recipient, failure->recipient, sizeof bounces->recipient);
}

bool bounces_is_forwarder(const char *sender)
{
	static const char *const prefixes[] = {
	        "postmaster@", "srs0=", "srs0+", "srs0-", "srs1=", "srs1+", "srs1-"};

	for (size_t i = 0; i < ARRAY_COUNT(prefixes); i++) {
		struct bytes text = text_bytes(sender);

		if (command_skip(&text, prefixes[i]))
			return true;
	}
	return false;
}

void bounces_record_forward(struct bounces *bounces, const struct dsn_failure *failure, int64_t now_s)
{
	struct dsn_failure routine = *failure;

	routine.is_routine = true;
	if (bounces->series > 0 && !has_series_ended(bounces, now_s))
		get_today(bounces, now_s)->bounces++;
	else
		bounces_record(bounces, &routine, now_s);
}

struct outbound_day bounces_recent(const struct bounces *bounces, int64_t now_s)
{
	struct outbound_day total = {.messages = 0};

	for (unsigned i = 0; i < bounces->day_count; i++) {
		if (bounces->days[i].day <= now_s / DAY_S - OUTBOUND_DAYS)
			continue;
		total.messages += bounces->days[i].messages;
		total.bounces += bounces->days[i].bounces;
	}
	return total;
}

bool bounces_are_repeated(const struct bounces *bounces, int64_t now_s)
{
	return bounces->series >= BOUNCE_WARNING_THRESHOLD && bounces->retried_s == 0 &&
	       !has_series_ended(bounces, now_s);
}
