/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Positions are percentages of a box that page.css sizes. On a phone, the ring therefore narrows to an
 * ellipse while its labels keep their size.
 */
#include "cli/web/page_mesh.h"

#include <math.h>
#include <string.h>

#include "cli/common/i18n.h"
#include "cli/render/member_text.h"
#include "cli/web/html.h"
#include "proto/util/alloc.h"

enum {
	MEMBERS_MIN = 3,          /* a ring of two would only repeat the rest of the page */
	SMALL_COMMUNITY_MAX = 32, /* in a larger one, only this server and its friends are drawn */
	NODES_MAX = 64,
	EQUAL_ANGLES_MAX = 12, /* more nodes get equal rows instead, so that their labels cannot overlap */
	NAME_WIDTH = 12,       /* characters */
	CENTER = 50,           /* also the radius */
	LINE_PX = 13,
	LABEL_OFFSET_PX = 14,
};

static const struct {
	const char *class, *legend;
	const char *symbol; /* SVG path data, so that no state depends on color alone */
} styles[CONTACTS] = {
        [CONTACT_SELF] = {"self", N_("This server"), "M-3 3v-4l3-3 3 3v4z"},
        [CONTACT_CONNECTED] = {"good", N_("Friends, connected"), "M-4 0l3 3 5-6"},
        [CONTACT_NOT_CONNECTED] = {"bad", N_("Friends, not connected"), "M-3-3l6 6m0-6l-6 6"},
        [CONTACT_HEARD] = {"other", N_("Others, heard recently"), ""},
        [CONTACT_NO_NEWS] = {"other silent", N_("Others, no news"), ""},
};

struct point {
	double x, y;
};

/* --- Layout --- */

/* Returns the name of the friend through which we know the member, or "" for this server. */
static const char *branch_of(const json_t *member)
{
	if (field_flag(member, "is_self"))
		return "";
	return field_text(member, field_equals(member, "sponsor", "") ? "name" : "sponsor");
}

/* Places members after the friend that introduced them, which keeps most chords short. */
static int compare_branches(const json_t *a, const json_t *b)
{
	int order = strcmp(branch_of(a), branch_of(b));

	return order != 0 ? order : member_compare(a, b);
}

static void add_nodes(json_t *ring, const json_t *members, enum contact contact)
{
	for (size_t i = 0; i < json_array_size(members) && json_array_size(ring) < NODES_MAX; i++) {
		if (member_contact(json_array_get(members, i)) == contact)
			json_array_append(ring, json_array_get(members, i));
	}
}

/* Returns a new array of the members to draw, clockwise from this server. */
static json_t *ring_new(const json_t *members)
{
	json_t *ring = json_array();

	add_nodes(ring, members, CONTACT_SELF);
	add_nodes(ring, members, CONTACT_NOT_CONNECTED);
	add_nodes(ring, members, CONTACT_CONNECTED);
	if (json_array_size(members) <= SMALL_COMMUNITY_MAX) {
		add_nodes(ring, members, CONTACT_HEARD);
		add_nodes(ring, members, CONTACT_NO_NEWS);
	}
	list_sort(ring, compare_branches);
	return ring;
}

/* Returns the position of node `index`. The first is at the top. */
static struct point position(size_t index, size_t count)
{
	double turn = (double)index / (double)count;
	double y = count <= EQUAL_ANGLES_MAX ? -cos(2 * M_PI * turn) : 1 - fabs(4 * turn - 2);
	double x = copysign(sqrt(1 - y * y), 0.5 - turn);

	return (struct point){CENTER * (1 + x), CENTER * (1 + y)};
}

/* --- Drawing --- */

/* Bends the chord toward the center, more so if it is long, to keep it clear of the nodes in between. */
static void write_chord(FILE *out, struct point a, struct point b, const char *class)
{
	struct point middle = {(a.x + b.x) / 2, (a.y + b.y) / 2};
	double bend = 0.4 * sqrt(hypot(a.x - b.x, a.y - b.y) / CENTER);

	html(out, "<path class='%s' d='M%.1f %.1fQ%.1f %.1f %.1f %.1f'/>\n", class, a.x, a.y,
	        middle.x + bend * (CENTER - middle.x), middle.y + bend * (CENTER - middle.y), b.x, b.y);
}

/* Draws our own links last, on top. They are the only ones whose state we know. */
static void write_chords(FILE *out, const json_t *ring)
{
	size_t count = json_array_size(ring);

	html(out, "<svg class='chords' viewBox='0 0 100 100' preserveAspectRatio='none'>\n");
	html(out, "<circle cx='50' cy='50' r='50'/>\n");
	for (size_t i = 1; i < count; i++) {
		for (size_t k = i + 1; k < count; k++) {
			if (member_lists(json_array_get(ring, i), "friends", json_array_get(ring, k)))
				write_chord(out, position(i, count), position(k, count), "other");
		}
	}
	for (size_t i = 1; i < count; i++) {
		const json_t *member = json_array_get(ring, i);

		if (field_flag(member, "is_friend"))
			write_chord(out, position(0, count), position(i, count),
			        styles[member_contact(member)].class);
	}
	html(out, "</svg>\n");
}

static void write_symbol(FILE *out, enum contact contact)
{
	if (styles[contact].symbol[0] != '\0')
		html(out, "<circle r='9'/><path d='%s'/>", styles[contact].symbol);
	else
		html(out, "<circle r='6'/>");
}

/* Writes the member's name outside the ring, above its roles or the problem that its relay reports. */
static void write_label(FILE *out, const json_t *member, struct point at)
{
	struct label roles = roles_label(member, "");
	/* There is room for only one problem. */
	const char *problem = field_flag(member, "is_mta_down") ? _("MTA down") : relay_problem(member);
	int height = roles.text[0] != '\0' ? LINE_PX : 0; /* from the first line to the last */
	int x = at.x < CENTER ? -LABEL_OFFSET_PX : LABEL_OFFSET_PX, y = -height / 2;
	const char *anchor = at.x < CENTER ? "end" : "start";

	if (fabs(at.x - CENTER) < 1) {
		anchor = "middle";
		x = 0;
		y = LABEL_OFFSET_PX + LINE_PX / 2;
		if (at.y < CENTER)
			y = -y - height;
	}
	html(out, "<text x='%d' y='%d' text-anchor='%s'>%s", x, y, anchor,
	        shortened(field_word(member, "name"), NAME_WIDTH).text);
	html(out, problem != NULL ? "<tspan class='problem'" : "<tspan");
	html(out, " x='%d' dy='%d'>%s</tspan></text>", x, LINE_PX, problem != NULL ? problem : roles.text);
}

static void write_ring(FILE *out, const json_t *ring)
{
	size_t count = json_array_size(ring);

	html(out, "<div class='ring' style='--nodes: %d'><svg>\n", (int)count);
	write_chords(out, ring);
	for (size_t i = 0; i < count; i++) {
		const json_t *member = json_array_get(ring, i);
		enum contact contact = member_contact(member);
		struct point at = position(i, count);

		html(out, "<svg class='node %s' x='%.1f%%' y='%.1f%%'><title>%s: %s</title>",
		        styles[contact].class, at.x, at.y, member_label(member).text,
		        contact_label(member).text);
		write_symbol(out, contact);
		write_label(out, member, at);
		html(out, "</svg>\n");
	}
	html(out, "</svg></div>\n");
}

/* --- The legend, which counts all members, drawn or not --- */

static void write_contact_totals(FILE *out, const json_t *members)
{
	int counts[CONTACTS] = {0};

	for (size_t i = 0; i < json_array_size(members); i++)
		counts[member_contact(json_array_get(members, i))]++;
	html(out, "<ul>\n");
	for (enum contact contact = 0; contact < CONTACTS; contact++) {
		if (counts[contact] == 0)
			continue;
		html(out, "<li><svg class='node %s' viewBox='-10 -10 20 20'>", styles[contact].class);
		write_symbol(out, contact);
		html(out, "</svg>%s<b>%d</b></li>\n", _(styles[contact].legend), counts[contact]);
	}
	html(out, "</ul>\n");
}

static void write_role_totals(FILE *out, const json_t *members)
{
	static const struct code_text roles[] = {
	        {"offers_relay", N_("Relays")},
	        {"is_exit", N_("Exits")},
	        {"is_publisher", N_("DNS publishers")},
	};

	html(out, "<ul>");
	for (size_t role = 0; role < ARRAY_COUNT(roles); role++) {
		int count = 0;

		for (size_t i = 0; i < json_array_size(members); i++)
			count += field_flag(json_array_get(members, i), roles[role].code);
		if (count > 0)
			html(out, "<li>%s<b>%d</b></li>", _(roles[role].text), count);
	}
	html(out, "</ul>\n");
}

static void write_legend(FILE *out, const json_t *members)
{
	size_t count = json_array_size(members);

	html(out, "<div class='legend'><p>");
	html_text(out, ngettext("%zu member", "%zu members", count), count);
	html(out, "</p>");
	write_contact_totals(out, members);
	write_role_totals(out, members);
	html(out, "</div>\n");
}

static void write_caption(FILE *out, size_t omitted)
{
	html(out, "<p class='note'>%s<br>",
	        _("Each line is a friendship. Only your own links are tested; members report the rest."));
	if (omitted > 0) {
		html_text(out,
		        ngettext("Only friends are drawn, and %zu member is left out.",
		                "Only friends are drawn, and %zu members are left out.", omitted),
		        omitted);
		html(out, " ");
	}
	html(out, "%s</p>\n", _("For the full list, run: meshctl members"));
}

void page_write_mesh(FILE *out, const json_t *members)
{
	json_t *ring;

	if (json_array_size(members) < MEMBERS_MIN)
		return;
	ring = ring_new(members);
	html(out, "<section id='mesh'><h2>%s</h2>\n", _("Community"));
	write_ring(out, ring);
	write_legend(out, members);
	write_caption(out, json_array_size(members) - json_array_size(ring));
	html(out, "</section>\n");
	json_decref(ring);
}
