/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "proto/health/dns_advice/spf_mx.h"

#include <stdio.h>

/* The record being written. */
struct rewrite {
	const struct spf_mx_inputs *inputs;
	bool uses_addresses;                      /* list this server by address, which takes no lookup */
	struct buffer text;                       /* each term is followed by a space */
	unsigned lookups, void_lookups[FAMILIES]; /* taken by the new terms */
	bool lists_own[FAMILIES];                 /* a new term matches our public address */
	bool is_unsafe;
};

/* Appends a term. Returns false if it is there already. */
static bool add_term(struct rewrite *rewrite, const char *mechanism, const char *name, const char *cidr)
{
	char term[SPF_RECORD_MAX + sizeof "  "];

	snprintf(term, sizeof term, " %s%s%s ", mechanism, name, cidr);
	if (rewrite->text.length > 0 &&
	        memmem(rewrite->text.data, rewrite->text.length, term, strlen(term)) != NULL)
		return false;
	buffer_append_texts(&rewrite->text, term + 1);
	return true;
}

static void add_address(struct rewrite *rewrite, const struct address *address)
{
	add_term(rewrite, "", spf_sender_term(&(struct spf_sender){.address = *address}, "").text, "");
}

/* --- The MX hosts --- */

static bool is_this_server(const struct audited_host *host)
{
	return host->status == MX_HOST_OURS && !host->has_other_ipv4;
}

static bool points_to_receiver(const struct spf_mx_inputs *inputs, const struct audited_host *host)
{
	for (unsigned i = 0; i < inputs->receiver_count; i++) {
		for (unsigned k = 0; k < host->address_count; k++) {
			if (health_has_address(inputs->receivers[i], &host->addresses[k]))
				return true;
		}
	}
	return false;
}

/* Returns true if our mail has a path that doesn't depend on a tunnel or smarthost at a receiver. */
static bool has_own_outbound_path(const struct spf_mx_inputs *inputs)
{
	const struct settings *settings = inputs->settings;

	return inputs->exit_count > 0 || settings->relay ||
	       (settings->public4.length > 0 && settings->public_source == ADDRESS_FIXED);
}

static void add_name(struct rewrite *rewrite, const struct audited_host *host, const char *cidr)
{
	bool has_ipv4 = host->status == MX_HOST_OURS && host->address_count == 0, has_ipv6 = false;
	uint8_t key[KEY16_SIZE];

	if (domain_check(host->name, strlen(host->name)) != RESULT_OK || key16_parse_label(host->name, key))
		rewrite->is_unsafe = true;
	if (!add_term(rewrite, "a:", host->name, cidr))
		return;
	for (unsigned i = 0; i < host->address_count; i++) {
		has_ipv4 |= host->addresses[i].length == ADDRESS_V4_BYTES;
		has_ipv6 |= host->addresses[i].length == ADDRESS_V6_BYTES;
	}
	rewrite->lookups++;
	rewrite->void_lookups[FAMILY_IPV4] += !has_ipv4;
	rewrite->void_lookups[FAMILY_IPV6] += !has_ipv6;
}

static void add_host(struct rewrite *rewrite, const struct audited_host *host, const char *cidr)
{
	const struct spf_mx_inputs *inputs = rewrite->inputs;

	if (host->status == MX_HOST_OURS) {
		rewrite->lists_own[FAMILY_IPV4] |= audited_host_has(host, &inputs->settings->public4);
		rewrite->lists_own[FAMILY_IPV6] |= audited_host_has(host, &inputs->settings->public6);
	}
	if (!is_this_server(host) && points_to_receiver(inputs, host)) {
		rewrite->is_unsafe = true; /* that machine may also be our tunnel or smarthost */
	} else if (is_this_server(host) && rewrite->uses_addresses && host->address_count > 0 &&
	           cidr[0] == '\0') {
		for (unsigned i = 0; i < host->address_count; i++)
			add_address(rewrite, &host->addresses[i]);
	} else {
		add_name(rewrite, host, cidr);
	}
}

/* --- Senders that pass through our own MX name --- */

static bool is_at_static_host(const struct domain_audit *audit, const struct address *address)
{
	for (unsigned i = 0; i < audit->host_count; i++) {
		if (audit->hosts[i].status == MX_HOST_STATIC && audited_host_has(&audit->hosts[i], address))
			return true;
	}
	return false;
}

static void add_own_relay(struct rewrite *rewrite)
{
	const struct settings *settings = rewrite->inputs->settings;
	const struct address *own[] = {
	        [FAMILY_IPV4] = &settings->public4, [FAMILY_IPV6] = &settings->public6};
	struct audited_host dynamic = {.status = MX_HOST_OURS};

	finding_set_name(dynamic.name, settings->public_host.text);
	for (size_t i = 0; i < ARRAY_COUNT(own); i++) {
		if (own[i]->length == 0 || rewrite->lists_own[i])
			continue;
		if (settings->public_source == ADDRESS_FIXED)
			add_address(rewrite, own[i]);
		else
			add_name(rewrite, &dynamic, ""); /* unsafe if the address has no name */
	}
}

static void add_sending_relays(struct rewrite *rewrite)
{
	const struct spf_mx_inputs *inputs = rewrite->inputs;

	if (inputs->settings->relay)
		add_own_relay(rewrite);
	for (unsigned i = 0; i < inputs->exit_count; i++) {
		const struct address *address = &inputs->exits[i]->public[FAMILY_IPV6];

		if (is_at_static_host(&inputs->entry->audit, address))
			add_address(rewrite, address);
	}
}

/* --- The record --- */

static void expand_mx(struct rewrite *rewrite, const char *cidr)
{
	const struct spf_mx_inputs *inputs = rewrite->inputs;

	for (unsigned i = 0; i < inputs->plan->count; i++) {
		const struct mx_step *step = &inputs->plan->steps[i];
		const struct audited_host *host = audit_find_host(&inputs->entry->audit, step->record.host);

		if (!step->is_ordinary_host || step->state == DNS_STATE_REMOVE)
			continue;
		if (host == NULL || host->is_member_alias)
			rewrite->is_unsafe = true;
		else
			add_host(rewrite, host, cidr);
	}
	if (inputs->plan->is_published)
		add_sending_relays(rewrite);
}

/* Returns true if the new terms stay within RFC 7208 4.6.4, given that they replace `freed` lookups. */
static bool is_within_limits(const struct rewrite *rewrite, unsigned freed)
{
	const struct spf_result *found = rewrite->inputs->found;
	bool may_gain_include = false;

	for (unsigned i = 0; i < found->count; i++)
		may_gain_include |= found->senders[i].is_in_pool;
	return rewrite->lookups + may_gain_include <= freed + found->spare_lookups &&
	       rewrite->void_lookups[FAMILY_IPV4] <= found->spare_voids4 &&
	       rewrite->void_lookups[FAMILY_IPV6] <= found->spare_voids6;
}

static char *try_rewrite(const struct spf_mx_inputs *inputs, const char *record, bool uses_addresses)
{
	struct rewrite rewrite = {inputs, uses_addresses, .text = {.max = SPF_RECORD_MAX}};
	char term[SPF_RECORD_MAX + 1], *result = NULL;
	unsigned freed = 0;

	for (const char *rest = record; *rest != '\0'; rest += strspn(rest, " ")) {
		rest += snprintf(term, sizeof term, "%.*s", (int)strcspn(rest, " "), rest);
		if (spf_term_is_own_mx(term, inputs->entry->domain, NULL)) {
			expand_mx(&rewrite, term + strcspn(term, "/"));
			freed++;
		} else if (spf_term_is_own_mx(term, inputs->entry->domain, inputs->own_label.text)) {
			add_sending_relays(&rewrite); /* an "a:" term never covered the other MX hosts */
			freed++;
		} else {
			add_term(&rewrite, "", term, "");
		}
	}
	if (freed > 0 && !rewrite.is_unsafe && rewrite.text.error == RESULT_OK &&
	        is_within_limits(&rewrite, freed))
		text_set(&result, bytes_of(rewrite.text.data, rewrite.text.length - 1));
	buffer_fini(&rewrite.text);
	return result;
}

char *spf_mx_replace(const struct spf_mx_inputs *inputs, const char *record)
{
	char *result;

	if (inputs->plan->lacks_this_server && !has_own_outbound_path(inputs))
		return NULL;
	result = try_rewrite(inputs, record, false); /* names follow a change of address, as "mx" did */
	if (result == NULL && inputs->settings->public_source == ADDRESS_FIXED)
		result = try_rewrite(inputs, record, true);
	return result;
}
