/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * `meshctl members --page`: a self-contained HTML page with a Sankey diagram, to show to friends.
 *
 * Relays are at the left and homes at the right. A band joins each relay to each home that it serves. Its
 * width is the relay's share of that home's mail: as counted for this server, and equal shares for others,
 * since senders choose among equal MX hosts at random. Members appear under the names in their own cards.
 */
#include <stdlib.h>
#include <string.h>

#include "cli/i18n.h"
#include "cli/render/render.h"
#include "cli/render/text.h"
#include "proto/util/alloc.h"

/* Sizes are SVG user units; 420 of them fit a phone. */
enum {
	DRAWING_WIDTH = 420,
	BAR_WIDTH = 8,
	LABEL_MARGIN = 5,
	LINE_HEIGHT = 14,
	HOME_HEIGHT = 44,     /* all bands of one home together */
	NODE_HEIGHT_MIN = 20, /* leaves space for a name */
	NODE_GAP = 12,
	DOMAINS_SHOWN = 2,
};

enum side { SIDE_RELAY, SIDE_HOME, SIDES };

/* Okabe and Ito's palette, which colour-blind people can distinguish. */
static const char *const colours[] = {
        "#0072b2", "#e69f00", "#009e73", "#cc79a7", "#56b4e9", "#d55e00", "#b3a125", "#888888"};

static const char style[] =
        "<style>\n"
        ":root { --ink: #222; --paper: #fff; color-scheme: light dark }\n"
        "@media (prefers-color-scheme: dark) { :root { --ink: #ddd; --paper: #181818 } }\n"
        "body { font: 16px/1.5 sans-serif; max-width: 42rem; margin: 1rem auto; padding: 0 1rem;\n"
        "  color: var(--ink); background: var(--paper) }\n"
        "h1 { font-size: 1.5rem }\n"
        "svg { width: 100%; height: auto }\n"
        "text { font: bold 13px sans-serif; fill: var(--ink); paint-order: stroke;\n"
        "  stroke: var(--paper); stroke-width: 3px; stroke-linejoin: round }\n"
        "text.small { font: 10px sans-serif }\n"
        "path { opacity: .5 }\n"
        "</style>\n";

/* A member's bar on one side. */
struct node {
	double top, height;
	double filled; /* the part of the height whose bands are drawn already */
};

struct band {
	size_t relay, home; /* indexes into the members */
	double width;
};

struct diagram {
	const json_t *members;
	struct node *nodes[SIDES]; /* one per member; height 0: not drawn */
	struct band *bands;
	unsigned band_count;
	double height;
};

static void print_escaped(FILE *out, const char *text)
{
	for (; *text != '\0'; text++) {
		if (strchr("<>&\"'", *text) != NULL)
			fprintf(out, "&#%d;", *text);
		else
			fputc(*text, out);
	}
}

static bool is_relay_of(const json_t *relay, const json_t *home)
{
	const json_t *keys = json_object_get(home, "relays");

	for (size_t i = 0; i < json_array_size(keys); i++) {
		if (json_equal(json_array_get(keys, i), json_object_get(relay, "key")))
			return true;
	}
	return false;
}

/* Adds the bands that end at the member `home_index`. */
static void add_bands(struct diagram *diagram, size_t home_index)
{
	const json_t *home = json_array_get(diagram->members, home_index);
	unsigned first = diagram->band_count;
	double total = 0;

	if (json_array_size(json_object_get(home, "domains")) == 0)
		return;
	for (size_t i = 0; i < json_array_size(diagram->members); i++) {
		const json_t *relay = json_array_get(diagram->members, i);
		struct band *band;

		if (!is_relay_of(relay, home))
			continue;
		band = array_add(&diagram->bands, &diagram->band_count, sizeof *band);
		band->relay = i;
		band->home = home_index;
		if (field_flag(home, "is_self"))
			band->width = (double)field_integer(relay, "delivered_messages");
		total += band->width;
	}
	for (unsigned i = first; i < diagram->band_count; i++) {
		struct band *band = &diagram->bands[i];

		band->width =
		        HOME_HEIGHT * (total > 0 ? band->width / total : 1.0 / (diagram->band_count - first));
		diagram->nodes[SIDE_RELAY][band->relay].height += band->width;
		diagram->nodes[SIDE_HOME][band->home].height += band->width;
	}
}

/* Stacks the nodes of one side from `top` down. Returns the height that they take. */
static double stack_nodes(struct node *nodes, size_t count, double top)
{
	double height = 0;

	for (size_t i = 0; i < count; i++) {
		nodes[i].top = top + height;
		if (nodes[i].height > 0)
			height += (nodes[i].height > NODE_HEIGHT_MIN ? nodes[i].height : NODE_HEIGHT_MIN) +
			          NODE_GAP;
	}
	return height;
}

/* Computes all bands, and centres the two sides on each other. */
static void lay_out(struct diagram *diagram)
{
	size_t count = json_array_size(diagram->members);
	double heights[SIDES];

	for (size_t i = 0; i < count; i++)
		add_bands(diagram, i);
	for (enum side side = SIDE_RELAY; side < SIDES; side++) {
		heights[side] = stack_nodes(diagram->nodes[side], count, 0);
		if (heights[side] > diagram->height)
			diagram->height = heights[side];
	}
	for (enum side side = SIDE_RELAY; side < SIDES; side++)
		stack_nodes(diagram->nodes[side], count, (diagram->height - heights[side]) / 2);
}

static void print_band(FILE *out, struct diagram *diagram, const struct band *band)
{
	enum { LEFT = BAR_WIDTH, MIDDLE = DRAWING_WIDTH / 2, RIGHT = DRAWING_WIDTH - BAR_WIDTH };
	struct node *relay = &diagram->nodes[SIDE_RELAY][band->relay];
	struct node *home = &diagram->nodes[SIDE_HOME][band->home];
	double from = relay->top + relay->filled;
	double to = home->top + home->filled;

	/* The upper edge from left to right, down by the band's width, and the lower edge back. */
	fprintf(out, "<path fill=\"%s\" d=\"M%d %.1f", colours[band->relay % ARRAY_COUNT(colours)], LEFT,
	        from);
	fprintf(out, "C%d %.1f %d %.1f %d %.1fv%.1f", MIDDLE, from, MIDDLE, to, RIGHT, to, band->width);
	fprintf(out, "C%d %.1f %d %.1f %d %.1fz\"/>\n", MIDDLE, to + band->width, MIDDLE, from + band->width,
	        LEFT, from + band->width);
	relay->filled += band->width;
	home->filled += band->width;
}

static void print_domains(FILE *out, const struct node *node, const json_t *domains)
{
	size_t count = json_array_size(domains);

	fprintf(out, "<text class=\"small\" x=\"%d\" y=\"%.1f\" text-anchor=\"end\">",
	        DRAWING_WIDTH - BAR_WIDTH - LABEL_MARGIN, node->top + 2 * LINE_HEIGHT);
	for (size_t i = 0; i < count && i < DOMAINS_SHOWN; i++) {
		const char *domain = json_string_value(json_array_get(domains, i));

		fputs(i > 0 ? ", " : "", out);
		print_escaped(out, domain != NULL ? domain : "");
	}
	if (count > DOMAINS_SHOWN)
		fprintf(out, " + %zu", count - DOMAINS_SHOWN);
	fputs("</text>\n", out);
}

static void print_node(FILE *out, const struct node *node, enum side side, const json_t *member)
{
	bool is_left = side == SIDE_RELAY;
	int label_x = is_left ? BAR_WIDTH + LABEL_MARGIN : DRAWING_WIDTH - BAR_WIDTH - LABEL_MARGIN;

	if (node->height <= 0)
		return;
	fprintf(out, "<rect x=\"%d\" y=\"%.1f\" width=\"%d\" height=\"%.1f\" fill=\"var(--ink)\"/>\n",
	        is_left ? 0 : DRAWING_WIDTH - BAR_WIDTH, node->top, BAR_WIDTH, node->height);
	fprintf(out, "<text x=\"%d\" y=\"%.1f\"%s>", label_x, node->top + LINE_HEIGHT,
	        is_left ? "" : " text-anchor=\"end\"");
	print_escaped(out, field_text(member, "card_name"));
	fputs("</text>\n", out);
	if (!is_left)
		print_domains(out, node, json_object_get(member, "domains"));
}

static void print_diagram(FILE *out, const json_t *members)
{
	size_t count = json_array_size(members);
	struct diagram diagram = {.members = members};

	for (enum side side = SIDE_RELAY; side < SIDES; side++)
		diagram.nodes[side] = allocate(count + 1, sizeof(struct node));
	lay_out(&diagram);
	fprintf(out, "<svg viewBox=\"0 0 %d %.0f\" role=\"img\">\n", DRAWING_WIDTH, diagram.height);
	for (unsigned i = 0; i < diagram.band_count; i++)
		print_band(out, &diagram, &diagram.bands[i]);
	for (enum side side = SIDE_RELAY; side < SIDES; side++) {
		for (size_t i = 0; i < count; i++)
			print_node(out, &diagram.nodes[side][i], side, json_array_get(members, i));
		free(diagram.nodes[side]);
	}
	fputs("</svg>\n", out);
	free(diagram.bands);
}

static void print_publishers(FILE *out, const json_t *members)
{
	const char *separator = ": ";

	fputs(_("Only a domain's registrar account and the publishers of the community's zone\ncould "
	        "redirect all its mail"),
	        out);
	for (size_t i = 0; i < json_array_size(members); i++) {
		const json_t *member = json_array_get(members, i);

		if (field_flag(member, "is_publisher")) {
			fputs(separator, out);
			print_escaped(out, field_text(member, "card_name"));
			separator = ", ";
		}
	}
	fputc('.', out);
}

void render_page(FILE *out, const json_t *view)
{
	const char *title = _("Who carries our mail");

	/* TRANSLATORS: replace "en" by the code of your language. */
	fprintf(out, "<!doctype html>\n%s\n", _("<html lang=\"en\">"));
	fputs("<meta charset=\"utf-8\">\n<meta name=\"viewport\" content=\"width=device-width\">\n", out);
	fprintf(out, "<title>%s</title>\n%s<h1>%s</h1>\n", title, style, title);
	fprintf(out, "<p>%s</p>\n",
	        _("We run our own mail servers. A message from the Internet reaches one of the relays at the "
	          "left. The relay forwards it to the mailboxes at the right, and queues it while they are "
	          "offline. The wider a band, the more mail takes that path."));
	print_diagram(out, view);
	fputs("<p>", out);
	print_publishers(out, view);
	fputs("</p>\n</html>\n", out);
}
