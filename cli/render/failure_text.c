/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "cli/render/failure_text.h"

#include <string.h>

#include "cli/common/i18n.h"
#include "cli/render/text.h"

static const struct code_text failure_texts[] = {
        {"connection-refused", N_("connection refused")},
        {"timeout", N_("timed out")},
        {"no-route", N_("no route to host")},
        {"no-vpn-address", N_("the machine running the test has no VPN address")},
        {"silent", N_("connected, but timed out waiting for a reply")},
        {"closed", N_("connection closed by the server")},
        {"large-packets-lost", N_("small packets get through but large ones don't; check the VPN's MTU")},
        {"no-routing-rule", N_("the ingress routing rule is missing")},
        {"source-rewritten", N_("the firewall rewrites the client's address")},
        {"port-proxy", N_("a port proxy hides the client's address")},
        {"port-shared", N_("another program is sharing port 25 with the relay")},
        {"port-diverted", N_("a NAT rule redirects port 25 to another server")},
        {"own-relay", N_("the home setting points to your relay, so mail would loop")},
        {"rescue-runs", N_("the port is in use by meshctl rescue")},
        {"not-smtp", N_("not a valid SMTP reply")},
        {"bad-command", N_("our SMTP command was too long or contained a control character")},
        {"no-starttls", N_("STARTTLS not offered")},
        {"tls-failed", N_("the TLS handshake failed")},
        {"text-after-starttls", N_("plain text received after STARTTLS")},
        {"wrong-tls-key", N_("the TLS key does not match the pinned key")},
        {"exits-skipped", N_("every exit is skipped because of SPF")},
        {"postmaster-only", N_("the alert went to your local postmaster instead")},
        {"bad-certificate", N_("the certificate is not valid for this host name")},
        {"no-own-tls-key", N_("the machine running the test cannot read its tls.pem")},
        {"no-system-resolver", N_("no resolver in /etc/resolv.conf is responding")},
        {"no-configured-resolver", N_("no resolver in meshd.conf is responding")},
        {"bad-name", N_("not a valid DNS name")},
        {"no-address", N_("no address in DNS")},
        {"no-ipv4-address", N_("no IPv4 address in DNS")},
        {"private-address", N_("not a public address")},
        {"no-name-servers", N_("this top-level domain has no name servers")},
        {"bad-referral", N_("no usable referral")},
        {"not-authoritative", N_("not authoritative for the zone")},
        {"bad-response", N_("malformed, truncated or oversized response")},
        {"too-many-queries", N_("the lookup needs too many queries")},
        {"servers-disagree", N_("the name servers disagree")},
        {"no-mx", N_("no MX record")},
        {"no-root-key", N_("the root trust anchor is missing; install dns-root-data")},
        {"port-53-blocked", N_("no root server answers, so port 53 is blocked or redirected")},
        {"null-mx", N_("null MX: the domain does not accept mail")},
        {"alias", N_("the name is an alias (CNAME)")},
        {"proxied", N_("the DNS provider substituted this name for a proxied host")},
        {NULL, NULL},
};

static struct reason_label failure_label(const char *name, const char *subject)
{
	struct reason_label label;

	snprintf(label.text, sizeof label.text, "%s%s%s", subject, subject[0] != '\0' ? ": " : "",
	        code_text_get(failure_texts, name));
	return label;
}

struct reason_label reason_label(const json_t *object)
{
	struct reason_label label;

	if (json_object_get(object, "failure") != NULL)
		return failure_label(field_text(object, "failure"), field_text(object, "subject"));
	snprintf(label.text, sizeof label.text, "%s", field_text(object, "reason"));
	return label;
}

const char *logged_reply_text(const char *reply)
{
	for (const struct code_text *row = failure_texts; row->code != NULL; row++) {
		if (strcmp(row->code, reply) == 0)
			return _(row->text);
	}
	return reply;
}
