/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "cli/render/failure_text.h"

#include "cli/i18n.h"
#include "cli/render/text.h"

static const struct code_text failure_texts[] = {
        {"connection-refused", N_("connection refused: nothing listens there")},
        {"timeout", N_("no answer in time")},
        {"no-route", N_("no route to host")},
        {"no-vpn-address", N_("the VPN address of the testing machine is missing")},
        {"silent", N_("it accepted the connection, but did not reply in time")},
        {"closed", N_("it closed the connection")},
        {"large-packets-lost",
                N_("small packets were answered, and a large one was not. Check the MTU of the VPN")},
        {"no-routing-rule", N_("the routing rule of the ingress is missing")},
        {"source-rewritten", N_("the firewall rewrites the address of the client")},
        {"port-proxy", N_("a port proxy hides the address of the client")},
        {"port-shared", N_("another program listens at port 25, beside the relay")},
        {"port-diverted", N_("a NAT rule leads port 25 to another server")},
        {"own-relay", N_("the setting home names your relay, so mail would loop")},
        {"rescue-runs", N_("its port is lent to meshctl rescue")},
        {"not-smtp", N_("its reply is not SMTP")},
        {"bad-command", N_("our SMTP command was too long, or had a control character")},
        {"no-starttls", N_("it offers no STARTTLS")},
        {"tls-failed", N_("the TLS handshake failed")},
        {"text-after-starttls", N_("it sent plain text after STARTTLS")},
        {"wrong-tls-key", N_("its TLS key is not the pinned one")},
        {"postmaster-only", N_("the alert went to your local postmaster instead")},
        {"bad-certificate", N_("its certificate is not valid for its name")},
        {"no-own-tls-key", N_("the testing machine can't read its own tls.pem")},
        {"no-system-resolver", N_("no resolver in /etc/resolv.conf answers")},
        {"no-configured-resolver", N_("no resolver in meshd.conf answers")},
        {"bad-name", N_("that is not a DNS name")},
        {"no-address", N_("it has no address in DNS")},
        {"no-ipv4-address", N_("it has no IPv4 address in DNS")},
        {"private-address", N_("its address is not public")},
        {"no-name-servers", N_("this top-level domain has no name servers")},
        {"bad-referral", N_("it gave no usable referral")},
        {"not-authoritative", N_("it is not authoritative for the zone")},
        {"bad-response", N_("its response is malformed, truncated or too large")},
        {"too-many-queries", N_("the lookup needs too many queries")},
        {"servers-disagree", N_("its name servers give different answers")},
        {"no-mx", N_("it has no MX record")},
        {"no-root-key", N_("the key of the root zone is missing; the package dns-root-data has it")},
        {"null-mx", N_("this is a null MX, which says that the domain accepts no mail")},
        {"alias", N_("it is an alias (CNAME)")},
        {"proxied", N_("the DNS provider has put this name in place of a proxied one")},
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
