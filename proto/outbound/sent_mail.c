/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/outbound/sent_mail.h"

const char *const signing_state_names[SIGNING_STATES] = {
        [SIGNING_UNKNOWN] = "unknown",
        [SIGNING_NONE] = "unsigned",
        [SIGNING_SOME] = "mixed",
        [SIGNING_LATEST] = "signed",
};

static bool is_recent(int64_t time_s, int64_t now_s)
{
	return time_s != 0 && time_s >= now_s - SENT_MAIL_RECENT_S;
}

static bool is_local(const struct settings *settings, const char *domain)
{
	return settings_claims(settings, domain) || settings_parent_domain(settings, domain) != NULL;
}

/* Returns true if `domain` is the mail server's host name, which cron and its bounces use as theirs. */
static bool is_server_name(const struct submission *session, const char *domain)
{
	return command_is(text_bytes(session->client_name.text), domain);
}

/* --- Signatures --- */

static void record_signing(struct signing *signing, const struct settings *settings,
        const struct message_origin *origin, int64_t now_s)
{
	signing->last_s = now_s;
	signing->is_last_signed = false;
	for (unsigned i = 0; i < origin->signer_count; i++)
		signing->is_last_signed |= is_local(settings, origin->signers[i].text);
	if (signing->is_last_signed)
		signing->signed_s = now_s;
}

enum signing_state signing_state(const struct signing *signing, int64_t now_s)
{
	if (!is_recent(signing->last_s, now_s))
		return SIGNING_UNKNOWN;
	if (signing->is_last_signed)
		return SIGNING_LATEST;
	return is_recent(signing->signed_s, now_s) ? SIGNING_SOME : SIGNING_NONE;
}

bool sent_mail_has_unsigned_bounces(const struct sent_mail *sent, int64_t now_s)
{
	enum signing_state state = signing_state(&sent->null_sender, now_s);

	if (state == SIGNING_UNKNOWN)
		return signing_state(&sent->ordinary, now_s) == SIGNING_NONE;
	return state != SIGNING_LATEST;
}

/* --- Rewritten senders --- */

/* Returns the entry for `domain`, or else a free one, or else the oldest. */
static struct rewritten_domain *get_entry(struct sent_mail *sent, const char *domain)
{
	struct rewritten_domain *oldest = &sent->rewritten[0];

	for (unsigned i = 0; i < sent->rewritten_count; i++) {
		if (strcmp(sent->rewritten[i].domain, domain) == 0)
			return &sent->rewritten[i];
		if (sent->rewritten[i].last_s < oldest->last_s)
			oldest = &sent->rewritten[i];
	}
	return sent->rewritten_count < REWRITTEN_DOMAINS_MAX ? &sent->rewritten[sent->rewritten_count++]
	                                                     : oldest;
}

static void record_sender(struct sent_mail *sent, const struct settings *settings,
        const struct submission *session, int64_t now_s)
{
	const struct domain_name domain = mail_address_domain(session->original_sender);

	if (domain_check(domain.text, strlen(domain.text)) != RESULT_OK ||
	        settings_claims(settings, domain.text) || is_server_name(session, domain.text))
		return;
	struct rewritten_domain *entry = get_entry(sent, domain.text);

	memcpy(entry->domain, domain.text, sizeof entry->domain);
	entry->last_s = now_s;
}

bool rewritten_domain_is_current(
        const struct rewritten_domain *entry, const struct settings *settings, int64_t now_s)
{
	return is_recent(entry->last_s, now_s) && !settings_claims(settings, entry->domain);
}

/* --- A message --- */

void sent_mail_record(struct sent_mail *sent, const struct settings *settings,
        const struct submission *session, const struct message_origin *origin, int64_t now_s)
{
	const char *author = origin->author.text;
	bool has_null_sender = session->original_sender[0] == '\0';

	if (origin->is_forwarded)
		return;
	record_sender(sent, settings, session, now_s);
	if (author[0] == '\0' || is_local(settings, author) ||
	        (has_null_sender && is_server_name(session, author)))
		record_signing(
		        has_null_sender ? &sent->null_sender : &sent->ordinary, settings, origin, now_s);
}
