/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * `meshctl why DOMAIN`: the state of each delivery stage for a local domain, or why this relay accepts or
 * defers mail for another member's domain.
 */
#include <string.h>

#include "cli/common/i18n.h"
#include "cli/common/output.h"
#include "cli/render/age.h"
#include "cli/render/failure_text.h"
#include "cli/render/finding_text.h"
#include "cli/render/relay_lines.h"
#include "cli/render/render.h"
#include "cli/render/sent_mail.h"
#include "cli/render/summary.h"
#include "cli/render/text.h"

enum { STAGE_COLUMN = 12 }; /* width of the state column */

static const struct code_text stage_texts[] = {
        {"mta", N_("your mail server accepts this domain")},
        {"relays", N_("you have a relay")},
        {"dns", N_("the name servers respond")},
        {"mx", N_("the MX record points to your relays")},
        {"reachability", N_("your relays are reachable from the Internet")},
        {"home", N_("your relays can reach your server")},
        {NULL, NULL},
};

static const struct code_text claim_texts[] = {
        {"accepted", N_("this relay accepts its mail")},
        {"not_served", N_("this server is not one of that member's relays")},
        {"mx_unknown", N_("its name servers have not responded yet")},
        {"mx_elsewhere", N_("its MX record does not point to that member")},
        {"mx_other_member", N_("its MX record points to another member")},
        {"over_quota", N_("that member's queue quota is full")},
        {"no_home", N_("that member has not announced an ingress port or TLS key")},
        {"on_hold", N_("mail for the previous owner of the domain is still on hold")},
        {"too_many_domains", N_("that member has too many domains at this relay")},
        {NULL, NULL},
};

static const struct code_text route_texts[] = {
        {"active", N_("mail is accepted and relayed")},
        {"over_quota", N_("the queue quota is full, so new mail is deferred")},
        {"paused", N_("the queue can't be listed, so no more mail is queued")},
        {"expired", N_("new mail is deferred; queued mail is delivered")},
        {"on_hold", N_("new mail is deferred; queued mail is on hold")},
        {"deleted", N_("the route is being deleted")},
        {NULL, NULL},
};

static const struct code_text own_list_texts[] = {
        {"in_use",
                N_("Your relays are sent a recipient list. During an outage, they defer other addresses.")},
        {"none",
                N_("Your relays have no recipient list. During an outage, they queue mail for any address.")},
        {"too_large", N_("Your relays have no recipient list, because it is too large.")},
        {NULL, NULL},
};

static const struct code_text friend_list_texts[] = {
        {"in_use", N_("This relay has a recipient list. During an outage, it defers other addresses.")},
        {"none", N_("This relay has no recipient list. During an outage, it queues mail for any address.")},
        {NULL, NULL},
};

static void print_recipient_list(FILE *out, const json_t *holder, const struct code_text *texts)
{
	if (json_object_get(holder, "recipient_list") != NULL)
		print_wrapped(out, 0, code_text_get(texts, field_text(holder, "recipient_list")));
}

static void print_other_recipient_domains(FILE *out, const json_t *domains)
{
	if (json_array_size(domains) > 0)
		print_wrapped_with(out, 0,
		        _("The recipients file also has addresses at domains that you have not added: %s. "
		          "Check that none of these is a typo."),
		        list_names(domains, "domain").text);
}

/* Prints the state of a stage, padded to STAGE_COLUMN. An unknown state is printed as "untested". */
static void print_state(FILE *out, const json_t *stage)
{
	const char *state = _("untested");

	if (field_equals(stage, "state", "verified"))
		state = _("OK");
	else if (field_equals(stage, "state", "broken"))
		state = _("failing");
	fprintf(out, "%s%s" STYLE_END "%*s", state_style(field_text(stage, "state")), state,
	        STAGE_COLUMN - text_width(state, strlen(state)), "");
}

static void print_local_domain(FILE *out, const json_t *view, const json_t *own)
{
	const json_t *stages = json_object_get(own, "stages");
	const json_t *diagnosis = field_object(own, "diagnosis");

	for (size_t i = 0; i < json_array_size(stages); i++) {
		const json_t *stage = json_array_get(stages, i);

		print_state(out, stage);
		fputs(code_text_get(stage_texts, field_text(stage, "stage")), out);
		if (json_object_get(stage, "age_s") != NULL)
			fprintf(out, " (%s)", ago_label(field_integer(stage, "age_s")).text);
		fputc('\n', out);
	}
	if (diagnosis == NULL)
		return;
	fputc('\n', out);
	finding_print_item(out, view, diagnosis);
	fprintf(out, _("  First noticed %s.\n"), ago_label(field_integer(diagnosis, "age_s")).text);
}

/* Explains the consequences of deleting the MX record that senders try before the relays. */
static void print_old_mx(FILE *out, const json_t *own)
{
	if (!field_equals(own, "state", "verified") || field_text(own, "preferred_mx")[0] == '\0')
		return;
	fputc('\n', out);
	print_wrapped_with(out, 0,
	        _("Senders try %s first, and you can keep it that way. If you delete that MX record, all "
	          "mail will go through your relays, with these effects:"),
	        field_text(own, "preferred_mx"));
	fputs("  - ", out);
	print_wrapped(out, 4,
	        _("Senders will no longer see its CA-signed certificate. Those that remember seeing one, "
	          "such as chasquid, will defer and eventually bounce your mail."));
	fputs("  - ", out);
	print_wrapped(out, 4, _("Relays do not support REQUIRETLS, so mail that requires it will bounce."));
	fputs("  - ", out);
	print_wrapped_with(out, 4,
	        _("Senders will use the old host until the TTL (%s) expires. Keep its address and port 25 "
	          "working until then."),
	        age_text(field_integer(own, "mx_ttl_s")).text);
	fprintf(out, "%s\n",
	        _("Before and after deleting the record, run:\n"
	          "  meshctl doctor"));
}

static void print_claim(FILE *out, const char *domain, const json_t *claim)
{
	char remedy[1024];

	fprintf(out, _("%s added %s: %s\n"), member_label(field_object(claim, "member")).text, domain,
	        code_text_get(claim_texts, field_text(claim, "status")));
	if (!field_equals(claim, "status", "on_hold"))
		return;
	snprintf(remedy, sizeof remedy,
	        _("Wait up to four hours or, if you are sure that the domain has moved, run:\n"
	          "  meshctl route add %s %s\n"
	          "Once its mail has been delivered, run:\n"
	          "  meshctl route remove %s"),
	        domain, field_word(field_object(claim, "member"), "name"), domain);
	print_indented(out, 2, remedy);
}

static void print_relayed_domain(FILE *out, const json_t *view)
{
	const json_t *claims = json_object_get(view, "claims");
	const json_t *mx = field_object(view, "mx_record");
	const json_t *mx_error = field_object(view, "mx_error");

	for (size_t i = 0; i < json_array_size(claims); i++)
		print_claim(out, field_word(view, "domain"), json_array_get(claims, i));
	if (mx != NULL)
		fprintf(out, _("MX record: %lld %s\n"), field_integer(mx, "preference"),
		        field_text(mx, "host"));
	if (mx_error != NULL) {
		fprintf(out, "%s\n", _("The last MX lookup failed:"));
		print_quotation(out, 2, reason_label(mx_error).text);
	}
}

void render_why(FILE *out, const json_t *view)
{
	const json_t *own = field_object(view, "own");
	const char *route_state = field_text(view, "route_state");

	if (own != NULL)
		print_local_domain(out, view, own);
	else
		print_relayed_domain(out, view);
	if (route_state[0] != '\0')
		fprintf(out, _("On this relay: %s\n"), code_text_get(route_texts, route_state));
	print_relay_lines(out, view);
	print_queue_lifetimes(out, view);
	print_recipient_list(out, own, own_list_texts);
	print_other_recipient_domains(out, json_object_get(view, "other_recipient_domains"));
	print_recipient_list(out, view, friend_list_texts);
	print_listing_lines(out, view);
	print_sent_mail(out, view);
	print_old_mx(out, own);
}

void annotate_why(json_t *view)
{
	finding_annotate(view, field_object(field_object(view, "own"), "diagnosis"));
}
