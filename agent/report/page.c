/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * `members --page`: a drawing for friends to see, as one page that needs nothing else. Bands lead from relays
 * to the mailboxes for which they take mail. A band is as wide as its part of that mail: of this server's own
 * as the letters were counted, of others' in equal parts, since senders choose by chance. Sizes are units of
 * a drawing 420 wide, which fits a phone. Names have letters, digits, "." and "-" and "_" only, and need no
 * escape.
 */
#include "agent/report/report.h"

#include <stdlib.h>

#include "proto/util/alloc.h"
#include "proto/util/say.h"

enum { WIDTH = 420, BAR = 8, DOMAINS_SHOWN = 2 };
static const double ALL = 44 /* of a server's mail */, LEAST = 20 /* for a name */, GAP = 12;

/* Okabe and Ito's, which colour-blind people tell apart. */
static const char *const colours[] = {
        "#0072b2", "#e69f00", "#009e73", "#cc79a7", "#56b4e9", "#d55e00", "#b3a125", "#888888"};

static const char style[] =
        "<style>\n"
        ":root { --ink: #222; --paper: #fff; color-scheme: light dark }\n"
        "@media (prefers-color-scheme: dark) { :root { --ink: #ddd; --paper: #181818 } }\n"
        "body { font: 16px/1.5 sans-serif; max-width: 42rem; margin: 1rem auto; padding: 0 1rem; color: "
        "var(--ink); background: var(--paper) }\n"
        "h1 { font-size: 1.5rem }\n"
        "svg { width: 100%; height: auto }\n"
        "text { font: bold 13px sans-serif; fill: var(--ink); paint-order: stroke; stroke: var(--paper); "
        "stroke-width: 3px; stroke-linejoin: round }\n"
        "text.small { font: 10px sans-serif }\n"
        "path { opacity: .5 }\n"
        "</style>\n";

/* Where a member stands at the left, as a relay, and at the right, with its mailboxes. */
struct place_drawn {
	double height[2], y[2], used[2]; /* used: so much of it has its bands */
};

struct band {
	unsigned relay, member; /* in members.list */
	double width;
};

/* All that there are, at most CARD_SELECTED_MAX for each member. Returns how many. */
static unsigned find_bands(const struct core *core, const struct request *request, struct band *bands)
{
	const struct members *members = &core->members;
	unsigned count = 0;

	for (unsigned i = 0; i < members->count; i++) {
		const struct member *member = members->list[i], *relay;
		unsigned first = count;
		double all = 0;

		for (unsigned k = 0; k < members->count && member->is_member && member->card.key != NULL &&
		                     member->card.domains.length > 0;
		        k++) {
			relay = members->list[k];
			if (!relay->is_member || relay->card.key == NULL ||
			        !sorted_set_contains(
			                member->card.selected, KEY16_SIZE, relay->key, KEY16_SIZE) ||
			        (relay != member && !sorted_set_contains(relay->card.serves, KEY16_SIZE,
			                                    member->key, KEY16_SIZE)))
				continue;
			bands[count] = (struct band){
			        k, i, member->distance == 0 ? (double)letters_by(request, relay) : 0};
			all += bands[count++].width;
		}
		for (unsigned k = first; k < count; k++)
			bands[k].width = all > 0 ? ALL * bands[k].width / all : ALL / (count - first);
	}
	return count;
}

static void put_bar(FILE *out, const struct place_drawn *endpoint, unsigned side, const char *name)
{
	fprintf(out,
	        "<rect x=\"%d\" y=\"%.1f\" width=\"%d\" height=\"%.1f\" fill=\"var(--ink)\"/>\n<text "
	        "x=\"%d\" y=\"%.1f\"%s>%s</text>\n",
	        side == 0 ? 0 : WIDTH - BAR, endpoint->y[side], BAR, endpoint->height[side],
	        side == 0 ? BAR + 5 : WIDTH - BAR - 5, endpoint->y[side] + 14,
	        side == 0 ? "" : " text-anchor=\"end\"", name);
}

static void put_domains(FILE *out, const struct place_drawn *endpoint, struct bytes domains)
{
	struct bytes name;
	unsigned count = 0;

	fprintf(out, "<text class=\"small\" x=\"%d\" y=\"%.1f\" text-anchor=\"end\">", WIDTH - BAR - 5,
	        endpoint->y[1] + 28);
	while (domains_next(&domains, &name)) {
		if (count++ < DOMAINS_SHOWN)
			fprintf(out, "%s%.*s", count > 1 ? ", " : "", (int)name.length,
			        (const char *)name.data);
	}
	fprintf(out, count > DOMAINS_SHOWN ? " + %u</text>\n" : "</text>\n", count - DOMAINS_SHOWN);
}

static void put_drawing(const struct core *core, const struct request *request, FILE *out)
{
	const struct members *members = &core->members;
	struct place_drawn *places = allocate(members->count, sizeof *places);
	struct band *bands = allocate((size_t)members->count * CARD_SELECTED_MAX, sizeof *bands);
	unsigned count = find_bands(core, request, bands);
	double ends[2] = {0, 0}, height;

	for (unsigned i = 0; i < count; i++) {
		places[bands[i].relay].height[0] += bands[i].width;
		places[bands[i].member].height[1] += bands[i].width;
	}
	for (unsigned i = 0; i < 2 * members->count; i++) {
		double of = places[i / 2].height[i % 2];

		places[i / 2].y[i % 2] = ends[i % 2];
		ends[i % 2] += of == 0 ? 0 : (of > LEAST ? of : LEAST) + GAP;
	}
	height = ends[0] > ends[1] ? ends[0] : ends[1];
	for (unsigned i = 0; i < 2 * members->count; i++)
		places[i / 2].y[i % 2] += (height - ends[i % 2]) / 2;
	fprintf(out, "<svg viewBox=\"0 0 %d %.0f\" role=\"img\">\n", WIDTH, height);
	for (unsigned i = 0; i < count; i++) {
		struct place_drawn *relay = &places[bands[i].relay], *member = &places[bands[i].member];
		double width = bands[i].width, from = relay->y[0] + relay->used[0],
		       to = member->y[1] + member->used[1];

		fprintf(out,
		        "<path fill=\"%s\" d=\"M%d %.1fC%d %.1f %d %.1f %d %.1fv%.1fC%d %.1f %d %.1f %d "
		        "%.1fz\"/>\n",
		        colours[bands[i].relay % (sizeof colours / sizeof *colours)], BAR, from, WIDTH / 2,
		        from, WIDTH / 2, to, WIDTH - BAR, to, width, WIDTH / 2, to + width, WIDTH / 2,
		        from + width, BAR, from + width);
		relay->used[0] += width;
		member->used[1] += width;
	}
	for (unsigned i = 0; i < members->count; i++) {
		if (places[i].height[0] > 0)
			put_bar(out, &places[i], 0, members->list[i]->card.name);
		if (places[i].height[1] > 0) {
			put_bar(out, &places[i], 1, members->list[i]->card.name);
			put_domains(out, &places[i], members->list[i]->card.domains);
		}
	}
	fputs("</svg>\n", out);
	free(places);
	free(bands);
}

void put_page(const struct agent *agent, const struct request *request, FILE *out)
{
	const char *title = SAY("Who carries our mail", "Quién lleva nuestro correo");

	fprintf(out,
	        "<!doctype html>\n<html lang=\"%s\">\n<meta charset=\"utf-8\">\n<meta name=\"viewport\" "
	        "content=\"width=device-width\">\n"
	        "<title>%s</title>\n%s<h1>%s</h1>\n<p>%s</p>\n",
	        SAY("en", "es"), title, style, title,
	        SAY("We run our own mail servers. A letter from the Internet comes to one of the servers at "
	            "the left. It hands the letter on to the "
	            "mailboxes at the right. While these are away, it keeps the letter. The wider a band, "
	            "the more mail goes that way.",
	                "Tenemos nuestros propios servidores de correo. Un mensaje de Internet llega a uno "
	                "de los servidores de la izquierda. Ese servidor "
	                "lo entrega a los buzones de la derecha. Mientras estos no están, lo guarda. Cuanto "
	                "más ancha una banda, más correo va por ahí."));
	put_drawing(agent->core, request, out);
	fputs("<p>", out);
	put_powers(agent, true, out);
	fputs("</p>\n</html>\n", out);
}
