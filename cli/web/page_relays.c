/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "cli/web/page_relays.h"

#include <string.h>
#include <time.h>

#include "cli/common/i18n.h"
#include "cli/render/age.h"
#include "cli/render/text.h"
#include "cli/web/html.h"
#include "cli/web/tone.h"
#include "proto/wire/card.h"

enum {
	WEEK_DAYS = 7,
	DAY_HOURS = 24,
	DAY_S = 86400,
};

/* Dimensions of the flow diagram, an SVG 100 units wide that page.css stretches to fit. */
enum {
	RELAY_HEIGHT = 100,
	ALL_BANDS_WIDTH = 66, /* must fit one relay's box, in case it carries all the mail */
	BAND_WIDTH_MIN = 3,
};

/* Dimensions of the weekly chart, an SVG one unit wide per hour. */
enum {
	BAR_HEIGHT = 28,
	BAR_MARGIN = 2,
	STRIP_TOP = 31,
	STRIP_HEIGHT = 7,
};

struct relay {
	const json_t *entry;               /* the relay's item in "relay_paths" of `status` */
	const char *state;                 /* as shown, which may differ from the entry's */
	long long messages[WEEK_DAYS];     /* oldest day first; today is the last */
	long long canary_hours[WEEK_DAYS]; /* bit N: a canary arrived in hour N of that day */
	double total;                      /* messages in the week */
	double share;                      /* fraction of the week's messages; even split without mail */
};

struct week {
	struct relay relays[CARD_SELECTED_MAX];
	unsigned relay_count;
	long long now_s;
	long long first_day; /* days since 1970 */
	double total;        /* messages through all relays */
	double busiest_day;  /* highest daily message count of any relay */
};

static void add_days(struct week *week, struct relay *relay)
{
	const json_t *days = json_object_get(relay->entry, "days");

	for (size_t i = 0; i < json_array_size(days); i++) {
		const json_t *entry = json_array_get(days, i);
		long long day = field_integer(entry, "time") / DAY_S - week->first_day;
		long long messages = field_integer(entry, "messages");

		if (day < 0 || day >= WEEK_DAYS || messages < 0)
			continue;
		relay->messages[day] = messages;
		relay->canary_hours[day] = field_integer(entry, "canary_hours");
		relay->total += (double)messages;
		if ((double)messages > week->busiest_day)
			week->busiest_day = (double)messages;
	}
	week->total += relay->total;
}

/* While this server is offline, every test fails, and the results say nothing about the relays. */
static bool is_offline(const json_t *status)
{
	return field_equals(field_object(status, "cause"), "code", "offline");
}

static struct week read_week(const json_t *status)
{
	const json_t *entries = json_object_get(status, "relay_paths");
	struct week week = {.now_s = field_integer(status, "time")};

	week.first_day = week.now_s / DAY_S - (WEEK_DAYS - 1);
	while (week.relay_count < json_array_size(entries) && week.relay_count < CARD_SELECTED_MAX) {
		struct relay *relay = &week.relays[week.relay_count];

		relay->entry = json_array_get(entries, week.relay_count++);
		relay->state = is_offline(status) ? "untested" : field_text(relay->entry, "state");
		add_days(&week, relay);
	}
	for (unsigned i = 0; i < week.relay_count; i++)
		week.relays[i].share =
		        week.total > 0 ? week.relays[i].total / week.total : 1.0 / week.relay_count;
	return week;
}

static const char *relay_tone(const struct relay *relay)
{
	return state_tone(relay->state);
}

/* --- The mail path --- */

/* Tests whether new mail passes through this relay. */
static bool carries_mail(const struct relay *relay)
{
	return field_flag(relay->entry, "in_dns") && strcmp(relay_tone(relay), TONE_BAD) != 0;
}

/*
 * Writes one half of the diagram: a band to each relay from the senders (`end_x` 0) or from the home (`end_x`
 * 100). At that end the bands lie side by side. If `is_cut`, no mail passes through this half.
 */
static void write_bands(FILE *out, const struct week *week, int end_x, bool is_cut)
{
	int height = RELAY_HEIGHT * (int)week->relay_count;
	int relay_x = 100 - end_x;
	double end_y = (height - ALL_BANDS_WIDTH - BAND_WIDTH_MIN * (int)week->relay_count) / 2.0;

	html(out, "<svg viewBox='0 0 100 %d' preserveAspectRatio='none' aria-hidden='true'>\n", height);
	for (unsigned i = 0; i < week->relay_count; i++) {
		const struct relay *relay = &week->relays[i];
		double width = BAND_WIDTH_MIN + ALL_BANDS_WIDTH * relay->share;
		double relay_y = RELAY_HEIGHT * (i + 0.5) - width / 2;

		html(out, "<g class='%s'>", is_cut ? TONE_BAD : relay_tone(relay));
		if (!is_cut && carries_mail(relay)) {
			/*
			 * Trace the band's outline: along the top edge to the relay, down, and back along the
			 * bottom.
			 */
			html(out, "<path d='M%d %.1fC50 %.1f 50 %.1f %d %.1fv%.1f", end_x, end_y, end_y,
			        relay_y, relay_x, relay_y, width);
			html(out, "C50 %.1f 50 %.1f %d %.1fz'/>", relay_y + width, end_y + width, end_x,
			        end_y + width);
		} else {
			double from = end_y + width / 2, to = relay_y + width / 2;

			html(out, "<path class='cut' d='M%d %.1fC50 %.1f 50 %.1f %d %.1f'/>", end_x, from,
			        from, to, relay_x, to);
		}
		html(out, "</g>\n");
		end_y += width;
	}
	html(out, "</svg>\n");
}

static void write_relay_box(FILE *out, const struct week *week, const struct relay *relay)
{
	html(out, "<li class='%s'><b>%s</b><span class='state'>%s", relay_tone(relay),
	        member_label(relay->entry).text, evidence_word(relay->state));
	if (!field_flag(relay->entry, "in_dns"))
		html(out, ", %s", _("not in DNS"));
	html(out, "</span>");
	if (week->total > 0 && week->relay_count > 1)
		html(out, "<span class='share'>%.0f%%</span>", 100 * relay->share);
	html(out, "</li>\n");
}

/* Returns the CSS class for the mail server's box: the worst "mta" stage state across all domains. */
static const char *home_tone(const json_t *status)
{
	const char *tone = is_offline(status) ? TONE_BAD : TONE_GOOD;
	const json_t *domain;
	size_t i;

	json_array_foreach(json_object_get(status, "domains"), i, domain) {
		const json_t *stage = json_array_get(json_object_get(domain, "stages"), 0);
		const char *stage_tone = state_tone(field_text(stage, "state"));

		if (strcmp(tone, TONE_BAD) != 0 && strcmp(stage_tone, TONE_GOOD) != 0)
			tone = stage_tone;
	}
	return tone;
}

static bool is_broken_at(const json_t *domain, const char *stage)
{
	return field_equals(
	        find_by_field(json_object_get(domain, "stages"), "stage", stage), "state", "broken");
}

/* Tests whether relays can deliver the mail of at least one domain. */
static bool home_receives_mail(const json_t *status)
{
	const json_t *domain;
	size_t i;

	json_array_foreach(json_object_get(status, "domains"), i, domain) {
		if (!is_broken_at(domain, "mta") && !is_broken_at(domain, "home"))
			return true;
	}
	return false;
}

static void write_flow_diagram(FILE *out, const json_t *status, const struct week *week)
{
	unsigned long total = week->total < (double)INT32_MAX ? (unsigned long)week->total : INT32_MAX;

	html(out, "<div class='path' style='--relays: %d'>\n", (int)week->relay_count);
	html(out, "<p class='end plain'><b>%s</b><small>", "Internet");
	html_text(out, ngettext("%lu message", "%lu messages", total), total);
	/* TRANSLATORS: a caption below a number of messages. */
	html(out, "<br>%s</small></p>\n", _("in 7 days"));
	write_bands(out, week, 0, false);
	html(out, "<ul>\n");
	for (unsigned i = 0; i < week->relay_count; i++)
		write_relay_box(out, week, &week->relays[i]);
	html(out, "</ul>\n");
	write_bands(out, week, 100, is_offline(status) || !home_receives_mail(status));
	html(out, "<p class='end %s'><b>%s</b><small>%s</small></p>\n</div>\n", home_tone(status),
	        field_text(status, "name"), _("your mailboxes"));
}

static void write_domain(FILE *out, const json_t *domain)
{
	static const struct code_text stage_names[] = {
	        {"mta", N_("Mail server")},
	        {"relays", N_("Relays")},
	        {"dns", N_("Name servers")},
	        {"mx", N_("MX record")},
	        {"reachability", N_("Relays reachable")},
	        {"home", N_("Delivery")},
	        {NULL, NULL},
	};
	const json_t *stages = json_object_get(domain, "stages");

	html(out, "<div class='domain'><b>%s</b><ol class='stages'>\n", field_text(domain, "domain"));
	for (size_t i = 0; i < json_array_size(stages); i++) {
		const json_t *stage = json_array_get(stages, i);
		const char *state = field_text(stage, "state");

		html(out, "<li class='%s' title='%s'>%s</li>\n", state_tone(state), evidence_word(state),
		        code_text_get(stage_names, field_text(stage, "stage")));
	}
	html(out, "</ol></div>\n");
}

void page_write_mail_path(FILE *out, const json_t *status)
{
	const json_t *domains = json_object_get(status, "domains");
	struct week week = read_week(status);

	html(out, "<section id='path'><h2>%s</h2>\n", _("Inbound mail"));
	if (week.relay_count > 0)
		write_flow_diagram(out, status, &week);
	else
		html(out, "<p>%s</p>\n", _("You have no relays yet."));
	for (size_t i = 0; i < json_array_size(domains); i++)
		write_domain(out, json_array_get(domains, i));
	html(out, "</section>\n");
}

/* --- The past week --- */

static void write_day_names(FILE *out, const struct week *week)
{
	/*
	 * Avoids strftime(), since the language's locale may not be installed. The list begins with Thursday,
	 * the weekday of 1 January 1970.
	 */
	static const char *const names[WEEK_DAYS] = {
	        N_("Thu"), N_("Fri"), N_("Sat"), N_("Sun"), N_("Mon"), N_("Tue"), N_("Wed")};

	html(out, "<div>");
	for (int day = 0; day < WEEK_DAYS; day++)
		html(out, "<span>%s</span>",
		        _(names[(unsigned long long)(week->first_day + day) % WEEK_DAYS]));
	html(out, "</div>");
}

static void write_day(FILE *out, const struct week *week, const struct relay *relay, int day)
{
	int left = day * DAY_HOURS;
	int hours = day < WEEK_DAYS - 1 ? DAY_HOURS : (int)(week->now_s % DAY_S * DAY_HOURS / DAY_S) + 1;

	if (relay->messages[day] > 0) {
		double height = 1 + (BAR_HEIGHT - 1) * (double)relay->messages[day] / week->busiest_day;

		html(out, "<rect class='messages' x='%d' y='%.1f' width='%d' height='%.1f'>",
		        left + BAR_MARGIN, BAR_HEIGHT - height, DAY_HOURS - 2 * BAR_MARGIN, height);
		html(out, "<title>%lld</title></rect>", relay->messages[day]);
	}
	for (int hour = 0; hour < hours; hour++) {
		bool has_canary = ((unsigned long long)relay->canary_hours[day] >> hour & 1) != 0;

		html(out, "<rect class='%s' x='%d' y='%d' width='.75' height='%d'/>",
		        has_canary ? "canaries" : "hours", left + hour, STRIP_TOP, STRIP_HEIGHT);
	}
	html(out, "\n");
}

static void write_relay_week(FILE *out, const struct week *week, const struct relay *relay)
{
	const json_t *canary_age = json_object_get(relay->entry, "canary_age_s");
	long long lifetime_s = field_integer(relay->entry, "queue_lifetime_s");

	html(out, "<tr><td><b>%s</b></td>", member_label(relay->entry).text);
	html(out, "<td data-label='%s'>%s</td>", _("Last test"),
	        json_is_integer(canary_age) ? ago_label(json_integer_value(canary_age)).text : _("none yet"));
	html(out, "<td class='number' data-label='%s'>%s</td>", _("Queue lifetime"),
	        lifetime_s > 0 ? age_text(lifetime_s).text : "");
	html(out, "<td class='number' data-label='%s'>%.0f</td>\n", _("Messages"), relay->total);
	html(out, "<td class='week'><svg viewBox='0 0 %d %d' preserveAspectRatio='none'>\n",
	        WEEK_DAYS * DAY_HOURS, STRIP_TOP + STRIP_HEIGHT);
	for (int day = 0; day < WEEK_DAYS; day++)
		write_day(out, week, relay, day);
	html(out, "</svg></td></tr>\n");
}

void page_write_relay_week(FILE *out, const json_t *status)
{
	struct week week = read_week(status);

	if (week.relay_count == 0)
		return;
	html(out, "<section id='week'><h2>%s</h2>\n<div class='wide'><table>\n", _("Last 7 days"));
	html(out, "<tr><th>%s</th><th>%s</th>", _("Relay"), _("Last test"));
	html(out, "<th class='number'>%s</th><th class='number'>%s</th><th class='week'>",
	        _("Queue lifetime"), _("Messages"));
	write_day_names(out, &week);
	html(out, "</th></tr>\n");
	for (unsigned i = 0; i < week.relay_count; i++)
		write_relay_week(out, &week, &week.relays[i]);
	html(out, "</table></div>\n<small>%s</small></section>\n",
	        _("Bars show real messages per day (UTC). Green ticks mark the hours in which a test message "
	          "arrived."));
}
