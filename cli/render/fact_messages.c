/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The wording of the facts (cli/facts.h). Each field of a fact is a placeholder. {steps} is a remedy that the
 * check has worked out for this machine.
 */
#include <stddef.h>

#include "cli/i18n.h"
#include "cli/render/messages.h"

const struct message_template fact_templates[] = {
        {
                .code = "wrong_permissions",
                .text = N_("Not only root can change {path}."),
                .remedy = "{steps}",
        },
        {
                .code = "wrong_permissions",
                .detail = "key",
                .text = N_("Everybody on this machine can read its secret key."),
        },
        {
                .code = "wrong_permissions",
                .detail = "tls_key",
                .text = N_("The group meshd-ingress, and nobody else, must be able to read {path}."),
        },
        {
                .code = "meshd_down",
                .text = N_("meshd doesn't run."),
                .quote = N_("Its last log line:"),
                .remedy = "meshctl service restart meshd",
        },
        {
                .code = "port_in_use",
                .text = N_("Another program has port {port}, which this server needs."),
                .quote = N_("Its name is:"),
                .remedy = "{steps}",
        },
        {
                .code = "setup_missing",
                .text = "{plan}",
                .remedy = "meshctl setup {part}",
        },
        {
                .code = "loopback_filtered",
                .text = N_(
                        "The firewall has to accept all packets on lo, not only those of 127.0.0.0/8. Add "
                        "the "
                        "same rules to your firewall's file, too. Otherwise they are lost at the next boot."),
                .remedy = "{steps}",
        },
        {
                .code = "firewall_blocks",
                .text = N_("The firewall probably blocks these ports: {ports}. Add the same rules to your "
                           "firewall's file, too. Otherwise they are lost at the next boot."),
                .remedy = "{steps}",
        },
        {
                .code = "firewall_blocks",
                .detail = "ufw",
                .text = N_("The firewall probably blocks these ports: {ports}."),
        },
        {
                .code = "firewall_blocks",
                .detail = "firewalld",
                .text = N_("The firewall probably blocks these ports: {ports}."),
        },
        {
                .code = "tinc_address_stale",
                .text = N_("tinc tells your friends that this server is at {address}. It is at "
                           "{public_address}."),
                .remedy = N_("write it into {path}, and ask your friends to do the same: Address = "
                             "{public_address}"),
        },
        {
                .code = "tinc_single_link",
                .text = N_("Your VPN finds your friends only with the help of {host}. If that server is down "
                           "when yours starts, nobody finds you."),
                .remedy = "{steps}",
        },
        {
                .code = "spf_mx",
                .text = N_("The SPF record of {domain} says \"mx\". Without the old MX that means your "
                           "relays, and others refuse the mail that you send."),
                .remedy = N_("add to it, directly after v=spf1: {mechanisms}"),
        },
        {
                .code = "mta_sts_step",
                .text = N_("The MTA-STS policy of {domain} does not name exactly your relays that have a "
                           "valid certificate."),
                .remedy = "{steps}",
        },
        {
                .code = "mta_sts_step",
                .detail = "mx",
                .text = N_(
                        "The MTA-STS policy of {domain} is in order, but the MX records do not fit it yet."),
        },
        {
                .code = "mta_sts_step",
                .detail = "no_certificate",
                .text = N_(
                        "{domain} has an MTA-STS policy, but none of your relays shows a valid certificate. "
                        "Senders that enforce the policy, such as Gmail, cannot use them. Keep your old MX."),
        },
        {
                .code = "mta_sts_step",
                .detail = "unreadable",
                .text = N_("{domain} announces an MTA-STS policy that cannot be read. Senders may still "
                           "enforce their copy."),
                .quote = N_("The answer begins:"),
        },
        {
                .code = "mta_sts_step",
                .detail = "offer",
                .text = N_("{domain} has no MTA-STS policy. These steps give it one."),
        },
        {
                .code = "mta_sts_step",
                .detail = "too_few_certificates",
                .text = N_("MTA-STS for {domain} needs {least} relays with a valid certificate."),
        },
        {
                .code = "exit_without_dane",
                .text = N_("Note: the resolver {address} doesn't validate DNSSEC, so this exit delivers mail "
                           "without checking DANE."),
                .remedy = "{steps}",
        },
        {
                .code = "ntp_off",
                .text = N_("The clock is not synchronised (no NTP). It says: {time}"),
                .remedy = "{steps}",
        },
        {
                .code = "check_not_run",
                .text = "{test}",
                .quote = N_("The error was:"),
        },

        {.code = NULL},
};
