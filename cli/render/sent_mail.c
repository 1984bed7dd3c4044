/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "cli/render/sent_mail.h"

#include <stdlib.h>

#include "cli/common/i18n.h"
#include "cli/render/dns.h"
#include "cli/render/summary.h"
#include "cli/render/text.h"

enum { LINE_INDENT = 2 };

/* TRANSLATORS: %s is an age, such as "3min ago". */
static const struct code_text ordinary_texts[] = {
        {"unknown", N_("Ordinary mail: none sent recently")},
        {"unsigned", N_("Ordinary mail: not signed (last sent %s)")},
        {"mixed", N_("Ordinary mail: partly signed (last unsigned %s)")},
        {"signed", N_("Ordinary mail: signed (last sent %s)")},
        {NULL, NULL},
};

/* TRANSLATORS: %s is an age, such as "3min ago". */
static const struct code_text null_sender_texts[] = {
        {"unknown", N_("Bounces and auto-replies: none sent recently")},
        {"unsigned", N_("Bounces and auto-replies: not signed (last sent %s)")},
        {"mixed", N_("Bounces and auto-replies: partly signed (last unsigned %s)")},
        {"signed", N_("Bounces and auto-replies: signed (last sent %s)")},
        {NULL, NULL},
};

/* --- why --- */

static void print_signing(FILE *out, const json_t *signing, const struct code_text *texts)
{
	fprintf(out, "%*s", LINE_INDENT, "");
	print_wrapped_with(out, LINE_INDENT, code_text_get(texts, field_text(signing, "state")),
	        ago_label(field_integer(signing, "age_s")).text);
}

void print_sent_mail(FILE *out, const json_t *view)
{
	const json_t *outbound = field_object(view, "outbound"), *dkim = field_object(outbound, "dkim");
	const json_t *rewritten = json_object_get(outbound, "rewritten_domains");

	if (dkim != NULL) {
		fprintf(out, "\n%s\n", _("DKIM signatures for your domains (not verified)"));
		print_signing(out, field_object(dkim, "ordinary"), ordinary_texts);
		print_signing(out, field_object(dkim, "null_sender"), null_sender_texts);
	}
	if (json_array_size(rewritten) == 0)
		return;
	fputc('\n', out);
	print_wrapped_with(out, 0,
	        _("Senders at these domains were recently rewritten to postmaster: %s. That is normal for "
	          "forwarded mail. If a domain is yours, its unsigned mail fails DMARC. To see how to add "
	          "it, run:\n"
	          "  meshctl doctor"),
	        list_names(rewritten, "domain").text);
}

/* --- Still missing --- */

static bool is_exit_name_record(const json_t *record, const char *exit)
{
	return field_equals(record, "purpose", "exit_name") &&
	       (exit == NULL || field_equals(field_object(record, "member"), "name", exit));
}

static void print_record(FILE *out, const json_t *record)
{
	if (field_equals(record, "type", "PTR")) {
		char *name = dns_value_new(record);

		/* TRANSLATORS: an IP address, then a host name. */
		fprintf(out, _("  reverse DNS (PTR) for %s, at your VPS provider: %s\n"),
		        field_word(record, "name"), name);
		free(name);
	} else {
		char *line = dns_line_new(record);

		fprintf(out, "  %s\n", line);
		free(line);
	}
}

static void print_missing_records(FILE *out, const json_t *records)
{
	bool is_first = true;
	const json_t *record;
	size_t i;

	json_array_foreach(records, i, record) {
		if (!is_exit_name_record(record, NULL) || !dns_needs_action(record))
			continue;
		if (is_first) {
			fputc('\n', out);
			print_wrapped(out, 0,
			        _("Still missing: DNS records for your exit's name. Without them, strict "
			          "receivers may discard unsigned bounces and auto-replies:"));
		}
		is_first = false;
		print_record(out, record);
	}
}

/* Advises `helo_name` if the exit ignores its new PTR name, as it does before 2.9 or with that setting. */
static void print_unused_name(FILE *out, const json_t *records, const json_t *exit)
{
	const char *name = field_text(exit, "name"), *host = NULL;
	const json_t *report = field_object(exit, "report"), *record;
	size_t i;

	json_array_foreach(records, i, record) {
		if (!is_exit_name_record(record, name))
			continue;
		if (!field_equals(record, "state", "ok"))
			return;
		if (field_equals(record, "type", "A"))
			host = field_word(record, "name");
	}
	if (host == NULL || field_equals(report, "helo", host) || field_equals(report, "bounce_helo", "name"))
		return;
	json_t *values = json_pack("{s:s, s:s}", "member", command_word(name), "host", host);
	char *text = fill_template(
	        N_("Still missing: {member} does not greet receivers as {host}, so your bounces and "
	           "auto-replies cannot pass SPF. On {member}, run:\n"
	           "  {remote}meshctl config set helo_name {host}"),
	        values);

	fputc('\n', out);
	print_wrapped(out, 0, text);
	free(text);
	json_decref(values);
}

static void print_signing_step(FILE *out, const json_t *view)
{
	const json_t *dkim = field_object(field_object(view, "outbound"), "dkim");

	fputc('\n', out);
	print_wrapped(out, 0,
	        _("Still missing: DKIM signatures on your bounces and auto-replies. They cannot pass SPF "
	          "through your exit, so strict receivers discard them."));
	if (field_equals(field_object(dkim, "ordinary"), "state", "unsigned"))
		print_wrapped_with(out, 0,
		        _("Your other mail is unsigned too, so set up a signer. For the commands, see "
		          "\"Sign your mail\" in this guide:\n"
		          "%s/doc/how-to/outbound.md"),
		        MESHD_DOCDIR);
	else if (field_equals(view, "mta", "exim"))
		print_wrapped(out, 0,
		        _("Exim's bounces come from the name in /etc/mailname, so publish your DKIM key for "
		          "that name too. Then change this macro and restart Exim:\n"
		          "  DKIM_DOMAIN = ${lc:${domain:$h_from:}}"));
	else if (field_equals(view, "mta", "postfix"))
		print_wrapped(out, 0,
		        _("Check that your signer covers MAILER-DAEMON. To make Postfix pass its own mail to "
		          "the signer, run:\n"
		          "  postconf -h non_smtpd_milters | grep -q . || "
		          "postconf -e 'non_smtpd_milters = $smtpd_milters'\n"
		          "  postconf -e 'internal_mail_filter_classes = bounce'\n"
		          "  systemctl reload postfix"));
	else
		print_wrapped(out, 0,
		        _("Make your server sign the mail that it generates itself. If it is based on "
		          "Postfix, it needs these settings:\n"
		          "  non_smtpd_milters = $smtpd_milters\n"
		          "  internal_mail_filter_classes = bounce"));
	print_wrapped(out, 0, _("This note goes away once a signed bounce or auto-reply has been sent."));
}

void print_bounce_steps(FILE *out, const json_t *view)
{
	const json_t *records = json_object_get(view, "dns_records"), *exit;
	size_t i;

	print_missing_records(out, records);
	json_array_foreach(json_object_get(field_object(view, "outbound"), "exits"), i, exit) {
		print_unused_name(out, records, exit);
	}
	if (field_flag(field_object(view, "still_missing"), "dkim"))
		print_signing_step(out, view);
}
