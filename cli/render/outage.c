/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "cli/render/outage.h"

#include <string.h>

#include "cli/common/i18n.h"
#include "cli/render/text.h"

struct name_list relay_names(const json_t *relays)
{
	size_t count = json_array_size(relays);
	struct name_list names = {""};

	for (size_t i = 0; i < count; i++) {
		const json_t *relay = json_array_get(relays, i);
		bool has_our_name = field_flag(relay, "is_friend") || field_flag(relay, "is_self");
		const char *name = has_our_name ? field_word(relay, "name") : _("a former friend");
		struct name_list earlier = names;
		size_t length = strlen(names.text);

		if (i > 0 && i + 1 == count)
			/* TRANSLATORS: ends a list, as in "ana, paz and rosa". */
			snprintf(names.text, sizeof names.text, _("%s and %s"), earlier.text, name);
		else
			snprintf(names.text + length, sizeof names.text - length, "%s%s", i > 0 ? ", " : "",
			        name);
	}
	return names;
}

struct outage_sentence waiting_sentence(const json_t *view)
{
	const json_t *waiting = field_object(view, "waiting");
	long long count = field_integer(waiting, "messages");
	struct outage_sentence sentence = {""};

	if (count > 0)
		snprintf(sentence.text, sizeof sentence.text,
		        ngettext("%lld message is waiting at %s.", "%lld messages are waiting at %s.",
		                (unsigned long)count),
		        count, relay_names(json_object_get(waiting, "relays")).text);
	return sentence;
}

struct outage_sentence backlog_sentence(const json_t *view)
{
	const json_t *kept = field_object(view, "kept");
	long long count = field_integer(kept, "messages") - field_integer(kept, "quarantined");
	struct outage_sentence sentence = {""};

	if (count > 0)
		snprintf(sentence.text, sizeof sentence.text,
		        ngettext("%s delivered %lld queued message %s.",
		                "%s delivered %lld queued messages, most recently %s.", (unsigned long)count),
		        relay_names(json_object_get(kept, "relays")).text, count,
		        ago_label(field_integer(kept, "age_s")).text);
	return sentence;
}

struct outage_sentence rescue_sentence(const json_t *view)
{
	const json_t *domains = json_object_get(view, "domains");
	/* A relay's count lags behind its deliveries, so it may outlast the outage. */
	bool is_useful = field_integer(field_object(view, "waiting"), "messages") > 0 &&
	                 !field_equals(view, "state", "mail_arrives");
	struct outage_sentence sentence = {""};

	for (size_t i = 0; i < json_array_size(domains); i++) {
		const json_t *diagnosis = field_object(json_array_get(domains, i), "diagnosis");

		is_useful |= field_equals(diagnosis, "code", "mta_down") &&
		             !field_equals(diagnosis, "failure", "silent"); /* nothing is queued at first */
	}
	if (is_useful)
		snprintf(sentence.text, sizeof sentence.text, "%s",
		        _("To read queued mail in the meantime:\n"
		          "  meshctl rescue Maildir"));
	return sentence;
}

void print_outage(FILE *out, const json_t *view)
{
	const struct outage_sentence sentences[] = {
	        waiting_sentence(view), rescue_sentence(view), backlog_sentence(view)};
	bool has_any = false;

	for (size_t i = 0; i < sizeof sentences / sizeof *sentences; i++) {
		if (sentences[i].text[0] != '\0') {
			if (!has_any)
				fputc('\n', out);
			print_wrapped(out, 0, sentences[i].text);
			has_any = true;
		}
	}
}
