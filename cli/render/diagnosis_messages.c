/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The wording of the diagnoses, in the order of the stages of the mail path.
 */
#include <stddef.h>

#include "cli/i18n.h"
#include "cli/render/messages.h"

static const char dane_caveat[] =
        N_("Caution: this machine can't validate the DNSSEC records of {domain}. If DANE protects its mail "
           "today, an MX in {pool} ends that. Then wait until {pool} has a DS record.");

const struct message_template diagnosis_templates[] = {

        /* Diagnoses of STAGE_MTA */
        {
                .code = "mta_pending",
                .headline = N_("YOUR MAIL SERVER IS BEING TESTED"),
                .text = N_("meshd is testing your mail server. This takes some seconds."),
        },
        {
                .code = "mta_down",
                .headline = N_("YOUR MAIL SERVER DOESN'T ANSWER"),
                .text = N_("Mail for {domain} can't be delivered. Your mail server doesn't answer."),
                .quote = N_("The error was:"),
                .remedy = "meshctl doctor",
        },
        {
                .code = "mta_defers",
                .headline = N_("YOUR MAIL SERVER DEFERS ALL MAIL"),
                .text = N_("Your mail server answers, but accepts no mail at present. Relays queue your mail "
                           "meanwhile."),
                .quote = N_("Its reply was:"),
                .remedy = N_("meshctl doctor\nIf nothing is wrong here, read the log of your mail server."),
        },
        {
                .code = "mta_defers_messages",
                .headline = N_("YOUR MAIL SERVER HAS DEFERRED THE LAST MESSAGES"),
                .text = N_("Your mail server has deferred several attempts in a row, and has accepted no "
                           "message since. Their number: {count}. With greylisting, or if they were spam, "
                           "that is normal."),
                .quote = N_("The last attempt ended with:"),
                .remedy = N_("meshctl trace {domain}    shows them\nIf they are not spam, read the log of "
                             "your mail server.\nDo its DNS resolver and its content filter work?"),
        },
        {
                .code = "mta_refuses_messages",
                .headline = N_("YOUR MAIL SERVER HAS REFUSED THE LAST MESSAGES"),
                .text = N_("Your mail server has refused several messages in a row, and has accepted none "
                           "since. Their number: {count}. If they were spam, that is normal."),
                .quote = N_("Its last reply was:"),
                .remedy = N_("meshctl trace {domain}    shows them\nIf they are not spam, read the log of "
                             "your mail server."),
        },
        {
                .code = "mta_queue_stuck",
                .headline = N_("MAIL IS STUCK IN YOUR SERVER'S QUEUE"),
                .text = N_("Your mail server has accepted mail for {domain}, but has not put it into the "
                           "mailboxes. Messages in its own queue: {count}."),
                .quote = N_("It gives this reason:"),
                .remedy = N_("repair what it names, such as a content filter. mailq lists the "
                             "messages.\nThen type: sendmail -q; meshctl check"),
        },
        {
                .code = "mta_queue_held",
                .headline = N_("MAIL IS ON HOLD IN YOUR SERVER'S QUEUE"),
                .text = N_("Your mail server has accepted mail for {domain}, and a filter or a person has "
                           "put some of it on hold. Messages in its own queue: {count}."),
                .remedy = N_("look at them with mailq, and release them: with Postfix by postsuper -H ID, "
                             "with Exim by exim -Mt ID.\nThen type: sendmail -q; meshctl check"),
        },
        {
                .code = "mta_queue_unknown",
                .headline = N_("YOUR SERVER'S QUEUE CAN'T BE SEEN"),
                .text = N_("meshd can't list the queue of your mail server. So it doesn't know whether "
                           "accepted mail reaches the mailboxes."),
                .quote = N_("The error was:"),
                .remedy = N_("let the user meshd list the queue. With Postfix, add it to "
                             "authorized_mailq_users.\nThen type: meshctl check"),
        },
        {
                .code = "disk_full",
                .headline = N_("YOUR DISK IS FULL"),
                .text = N_("The disk with /var/lib/meshd-ingress is full. So the ingress can't receive "
                           "messages. Relays queue your mail meanwhile."),
                .remedy = "meshctl doctor",
        },
        {
                .code = "mta_no_postmaster",
                .headline = N_("YOUR MAIL SERVER DOESN'T ACCEPT POSTMASTER"),
                .text = N_("Your mail server doesn't accept postmaster@{host}. So it may lack that domain, "
                           "or be only half working. What it refuses is deferred meanwhile."),
                .quote = N_("Its reply was:"),
                .remedy = N_("add {host} to your mail server's own domains, and give postmaster@{host} a "
                             "mailbox or an alias. If it has one, read the log of your mail server.\nIf the "
                             "domain isn't yours, type: meshctl domain remove {host}"),
        },
        {
                .code = "own_relay_stuck",
                .headline = N_("YOUR OWN RELAY DOESN'T DELIVER YOUR MAIL"),
                .text = N_("Your own relay doesn't pass mail for {domain} to your mail server. Messages "
                           "queued there: {count}."),
                .quote = N_("The last attempt ended with:"),
                .remedy = N_("systemctl restart meshd-ingress@{net} meshd-relay@{net}\nIf messages are on "
                             "hold, type: meshctl queue release {domain}\nIf that doesn't help, type: "
                             "journalctl -u meshd-relay@{net}"),
        },
        {
                .code = "no_tls_key",
                .headline = N_("THIS SERVER HAS NO TLS KEY"),
                .text = N_("meshd can't read /etc/meshd/{net}/tls.pem. Friends identify this server by that "
                           "key."),
                .remedy = "meshctl doctor",
        },
        {
                .code = "ingress_down",
                .headline = N_("YOUR INGRESS DOESN'T RUN"),
                .text = N_("The ingress receives your mail from your relays, on port {port}. It doesn't run, "
                           "or doesn't report. Relays queue your mail meanwhile."),
                .quote = N_("The error was:"),
                .remedy = "meshctl doctor",
        },
        {
                .code = "ingress_rule_missing",
                .headline = N_("YOUR INGRESS HAS LOST ITS ROUTING RULE"),
                .text = N_("That rule is missing, or another, such as a tunnel's, is ahead of it. Then the "
                           "ingress can't show your mail server the sender's address. So it accepts nothing. "
                           "Relays queue your mail meanwhile."),
                .remedy = "systemctl restart meshd-ingress@{net}",
        },
        {
                .code = "client_rewritten",
                .headline = N_("YOUR FIREWALL HIDES THE SENDERS' ADDRESSES"),
                .text = N_("A MASQUERADE or SNAT rule gives every sender an address of this machine. Your "
                           "mail server may trust that address, and accept forged mail. So the ingress "
                           "passes nothing on. Relays queue your mail meanwhile."),
                .remedy = N_("find the rule: nft list ruleset; iptables -t nat -S\nLimit it to the outgoing "
                             "interface: oifname eth0, or -o eth0.\nThen type: meshctl check"),
        },
        {
                .code = "identity_cloned",
                .headline = N_("A COPY OF THIS SERVER RUNS SOMEWHERE"),
                .text = N_("Another machine has the same key as this one. Some of your mail may go there."),
                .remedy = N_("on the other machine type: systemctl disable --now meshd@{net}; systemctl "
                             "disable --now {vpn_unit}@{net}"),
        },
        {
                .code = "vpn_down",
                .headline = N_("YOUR VPN IS DOWN"),
                .text = N_("This machine doesn't have its VPN address, {vpn_address}. Relays queue your mail "
                           "meanwhile."),
                .remedy = "meshctl doctor",
        },

        /* Diagnoses of STAGE_RELAYS */
        {
                .code = "no_friends",
                .headline = N_("YOU HAVE NO FRIEND YET"),
                .text = N_("You and a friend give each other the line that meshctl key prints."),
                .remedy = N_("meshctl friend add 'LINE'    with the line of your friend"),
        },
        {
                .code = "relays_pending",
                .headline = N_("YOUR FRIENDS ARE BEING ASKED"),
                .text = N_("meshd asks your friends to relay for you. This takes some seconds."),
        },
        {
                .code = "key_not_accepted",
                .headline = N_("{member} DOESN'T KNOW YOUR KEY YET"),
                .text = N_("Friends exchange keys: {member} needs yours, too."),
                .remedy = N_("give {member} the line that meshctl key prints. Ask {member} to type: meshctl "
                             "friend add 'LINE'"),
        },
        {
                .code = "relay_not_connected",
                .headline = N_("NO RELAY IS CONNECTED"),
                .text = N_("There is no connection to {member}: {detail}. Relays queue your mail meanwhile."),
                .remedy =
                        N_("meshctl doctor\nIf nothing is wrong here, ask your friends to type the same.\nIf "
                           "that doesn't help, {member} may not have your line yet. There type: meshctl "
                           "friend add"),
        },
        {
                .code = "no_relay_offered",
                .headline = N_("NO FRIEND RELAYS YET"),
                .text = N_("Your friends are connected, but none of them is a relay."),
                .remedy = N_("ask a friend with a public address to type: meshctl setup relay"),
        },

        /* Diagnoses of STAGE_DNS */
        {
                .code = "dns_no_answer",
                .headline = N_("THE NAME SERVERS OF {domain} DON'T ANSWER"),
                .text = N_("No name server of {domain} answers this machine, and its resolver has no MX "
                           "either. Senders that get no answer try again for some days."),
                .quote = N_("The error was:"),
                .remedy = N_("report this to the provider where you edit the DNS of {domain}. Are the name "
                             "servers your own? Then start them.\nThen type: meshctl check"),
        },
        {
                .code = "dns_pending",
                .headline = N_("THE DNS OF {domain} IS BEING TESTED"),
                .text = N_("meshd asks each name server of {domain}, and tests its other MX hosts."),
                .quote = N_("The last attempt ended with:"),
        },
        {
                .code = "dns_only_by_resolver",
                .headline = N_("THE DNS OF {domain} CAN'T BE TESTED FROM HERE"),
                .text = N_("No name server of {domain} answers this machine, but its resolver has an MX for "
                           "it. That may come from a cache, or from an inside view of your network. So meshd "
                           "doesn't know what senders see."),
                .quote = N_("The error was:"),
                .remedy = N_(
                        "let this machine reach port 53 on the Internet, by UDP and TCP. If it can, report "
                        "this to the provider where you edit the DNS of {domain}.\nThen type: meshctl check"),
        },
        {
                .code = "dns_inside_view",
                .headline = N_("THE DNS OF {domain} CAN'T BE TESTED FROM HERE"),
                .text = N_("The name server on this machine gives meshd an MX for {domain} that doesn't name "
                           "you. Your relays report that it does name you. With split-horizon DNS that is "
                           "normal, but meshd can't test what senders see."),
        },
        {
                .code = "dns_servers_disagree",
                .headline = N_("THE NAME SERVERS OF {domain} DISAGREE"),
                .text = N_("The name server {host} gives other MX records for {domain} than the rest. Each "
                           "sender asks only one. After a change that is normal for some minutes."),
                .quote = N_("{host} answers:"),
                .remedy = N_("report this to the provider where you edit the DNS of {domain}. Is {host} your "
                             "own? Then repair it.\nThen type: meshctl check"),
        },
        {
                .code = "dns_expired_signatures",
                .headline = N_("THE DNSSEC SIGNATURES OF {domain} HAVE EXPIRED"),
                .text = N_("The DNSSEC signatures that {host} gives for {domain} expired at {expired}. "
                           "Senders that validate can't look up your MX there. They try again for some days, "
                           "and then the mail bounces."),
                .remedy = N_("sign the zone again, or report this to its DNS provider. To do without DNSSEC, "
                             "delete the DS record of {domain} at your registrar.\nThen type: meshctl check"),
        },
        {
                .code = "dns_bad_signatures",
                .headline = N_("THE DNSSEC SIGNATURES OF {domain} ARE NOT VALID"),
                .text = N_("{domain} has a DS record, but {host} gives no signatures that are valid for it "
                           "now. Senders that validate can't look up your MX there. They try again for some "
                           "days, and then the mail bounces."),
                .remedy = N_("sign the zone again, or report this to its DNS provider. To do without DNSSEC, "
                             "delete the DS record of {domain} at your registrar.\nThen type: meshctl check"),
        },
        {
                .code = "domain_ns_down",
                .headline = N_("A NAME SERVER OF {domain} DOESN'T ANSWER"),
                .text = N_("{host}, a name server of {domain}, doesn't answer. Senders ask another. But "
                           "relays need the answers of two name servers to trust your MX."),
                .quote = N_("The error was:"),
                .remedy = N_("report this to the provider where you edit the DNS of {domain}. Is {host} your "
                             "own? Then repair it.\nThen type: meshctl check"),
        },
        {
                .code = "pool_not_configured",
                .headline = N_("THE NAME OF YOUR COMMUNITY'S ZONE IS MISSING"),
                .text = N_("meshd.conf doesn't name the pool, the DNS zone of your community. Your friends "
                           "know its name."),
                .remedy = N_("with that name, type: meshctl config set pool NAME"),
        },
        {
                .code = "pool_not_delegated",
                .headline = N_("{pool} IS NOT DELEGATED"),
                .text = N_("{parent} has no NS records for {pool} yet. Until it has, don't use a name in "
                           "{pool} as an MX. The mail would bounce."),
                .remedy = N_("check that your friends have the same name in meshd.conf. If so, on a server "
                             "that publishes it: meshctl setup dns"),
        },
        {
                .code = "pool_publisher_down",
                .headline = N_("THE NAME SERVERS OF {pool} DON'T ANSWER"),
                .text = N_("Mail for the whole community stays queued at the senders."),
                .quote = N_("The error was:"),
                .remedy = "{ask}meshctl doctor",
        },
        {
                .code = "pool_no_answer",
                .headline = N_("THE NAME SERVERS OF {pool} DON'T ANSWER"),
                .text = N_("Mail for the whole community stays queued at the senders."),
                .quote = N_("The error was:"),
                .remedy = N_("meshctl doctor\nIf nothing is wrong here, ask the friends who publish {pool} "
                             "to type the same."),
        },
        {
                .code = "pool_name_missing",
                .headline = N_("A NAME SERVER DOESN'T KNOW YOUR MX"),
                .text = N_("The name server {host} has no address for {mx}. Mail bounces when its sender "
                           "asks that server."),
                .remedy = N_(
                        "ask who runs {host} to type: meshctl doctor\nUntil then take {mx} out of your MX"),
        },
        {
                .code = "pool_bogus",
                .headline = N_("SENDERS REJECT THE SIGNATURES OF YOUR POOL"),
                .text = N_("{pool} has a DS record, but no name server has a copy that validates. Senders "
                           "who check DNSSEC defer the mail of all members. Some bounce it after a day."),
                .remedy = "meshctl dnssec",
        },
        {
                .code = "pool_foreign_address",
                .headline = N_("A NAME SERVER SENDS YOUR MAIL TO A FOREIGN ADDRESS"),
                .text = N_(
                        "The name server {host} gives the address {address} for {mx}. That is none of your "
                        "relays. Whoever has that address can receive your mail. If it is a publisher's, "
                        "that name server may have an old copy, or its publisher doesn't know you."),
                .remedy = N_("ask the friend who has the domain {parent} to delete this DNS record: {pool}. "
                             "NS {host}.\nUntil then take {mx} out of your MX"),
        },

        /* Diagnoses of STAGE_MX */
        {
                .code = "mx_pending",
                .headline = N_("YOUR MX IS BEING LOOKED UP"),
                .text = N_("meshd asks the name servers of {domain}."),
                .quote = N_("The last attempt ended with:"),
        },
        {
                .code = "mx_absent",
                .headline = N_("{domain} HAS NO MX YET"),
                .text = N_("Without an MX, mail goes to the address of {domain} itself. That ends with the "
                           "first MX. So add these two records together."),
                .remedy = N_("add in the DNS of {domain}:\n{domain}. MX 10 {domain}.\n{domain}. MX 50 "
                             "{mx}.\nThen type: meshctl check"),
                .caveat = dane_caveat,
        },
        {
                .code = "mx_elsewhere",
                .headline = N_("THE MX OF {domain} DOESN'T NAME YOUR RELAYS YET"),
                .text = N_("The MX is {preference} {host}, and mail arrives as before. Leave that record, "
                           "and add one more."),
                .remedy = N_("add in the DNS of {domain}:\n{domain}. MX 50 {mx}.\nThen type: meshctl check"),
                .caveat = dane_caveat,
        },
        {
                .code = "mx_missing_dot",
                .headline = N_("YOUR MAIL BOUNCES NOW. END THE NAME WITH A DOT"),
                .text = N_("The MX is {preference} {host}. The name had no dot at its end, so {domain} was "
                           "added to it."),
                .remedy = N_("in the DNS of {domain} change this MX to:\n{domain}. MX {preference} "
                             "{mx}.\nThen type: meshctl check"),
        },
        {
                .code = "mx_backup_missing_dot",
                .headline = N_("THE MX OF {domain} LACKS ITS FINAL DOT"),
                .text = N_("The MX is {preference} {host}. The name had no dot at its end, so {domain} was "
                           "added to it. Mail still arrives through the other MX."),
                .remedy = N_("in the DNS of {domain} change this MX to:\n{domain}. MX {preference} "
                             "{mx}.\nThen type: meshctl check"),
        },
        {
                .code = "mx_unknown_member",
                .headline = N_("THE MX OF {domain} NAMES NOBODY"),
                .text = N_("The MX is {preference} {host}. No member has this name. Mail sent there is "
                           "deferred, and bounces after some days."),
                .remedy = N_("in the DNS of {domain} change this MX to:\n{domain}. MX {preference} "
                             "{mx}.\nThen type: meshctl check"),
        },
        {
                .code = "mx_old_server",
                .headline = N_("YOUR MAIL STILL GOES TO YOUR OLD SERVER"),
                .text = N_("The MX of {domain} is {preference} {host}. That name belongs to another server, "
                           "probably your old one. Whoever has that server gets your mail."),
                .remedy = N_("in the DNS of {domain} change this MX to:\n{domain}. MX {preference} "
                             "{mx}.\nThen type: meshctl check"),
        },
        {
                .code = "mx_other_member",
                .headline = N_("YOUR MX NAMES {member}, NOT YOU"),
                .text = N_("The MX of {domain} is {preference} {host}. That is the name of another member. "
                           "Mail sent there doesn't reach you."),
                .remedy = N_("in the DNS of {domain} change this MX to:\n{domain}. MX {preference} "
                             "{mx}.\nThen type: meshctl check"),
        },
        {
                .code = "mx_former_relay",
                .headline = N_("YOUR MX NAMES A RELAY THAT YOU NO LONGER USE"),
                .text = N_("{domain} has the MX {preference} {host}. That server is not a friend's, or it "
                           "refuses or loses test messages. Senders still deliver there."),
                .remedy = N_("delete this DNS record: {domain}. MX {preference} {host}.\nThen type: meshctl "
                             "doctor"),
        },
        {
                .code = "mx_would_lose_dane",
                .headline = N_("DON'T CHANGE THE MX OF {domain} YET"),
                .text = N_("DANE protects the mail for {domain} today. {pool} has no DS record, so an MX in "
                           "it would end that. Your mail arrives as before."),
                .remedy = N_("ask the friends who publish the zone to type: meshctl dnssec"),
        },
        {
                .code = "mx_sts_policy",
                .headline = N_("DON'T CHANGE THE MX OF {domain} YET"),
                .text = N_("{domain} has an MTA-STS policy. Senders such as Gmail deliver only to the hosts "
                           "that it names. The doctor reads it, and prints each step. Your mail arrives as "
                           "before."),
                .remedy = "meshctl doctor",
                .caveat = dane_caveat,
        },
        {
                .code = "mx_sts_uncovered",
                .headline = N_("THE MTA-STS POLICY OF {domain} MAY STOP YOUR MAIL"),
                .text = N_("{domain} has an MTA-STS policy, and its only MX can have no certificate. If the "
                           "policy says \"enforce\", senders such as Gmail cannot deliver to you. If it says "
                           "\"none\", delete the TXT record _mta-sts.{domain} when its max_age is over."),
                .remedy = "meshctl doctor",
        },
        {
                .code = "mx_host_refuses",
                .headline = N_("AN MX OF {domain} REFUSES YOUR MAIL"),
                .text = N_("{domain} also has the MX {preference} {host}. That host refused mail for "
                           "postmaster@{domain} in a test from this machine. Mail that it refuses bounces: "
                           "the sender tries no other MX."),
                .quote = N_("The test ended with:"),
                .remedy = N_("delete this record in the DNS of {domain}: MX {preference} {host}\nThen type: "
                             "meshctl check"),
        },
        {
                .code = "mx_host_unknown",
                .headline = N_("AN MX OF {domain} NAMES NOBODY"),
                .text = N_("{domain} also has the MX {preference} {host}. No member has this name, so it "
                           "takes no mail. Is it mistyped?"),
                .remedy = N_("correct or delete this record in the DNS of {domain}: MX {preference} "
                             "{host}\nThen type: meshctl check"),
        },
        {
                .code = "mx_host_foreign",
                .headline = N_("MAIL FOR {domain} ALSO GOES TO ANOTHER SERVER"),
                .text = N_("{domain} also has the MX {preference} {host}. That is another machine, and "
                           "senders try it no later than your relays. meshd can't test whether the mail that "
                           "it takes reaches you."),
                .quote = N_("The test ended with:"),
                .remedy = N_("is it your old MX? Then delete this record in the DNS of {domain}: MX "
                             "{preference} {host}\nThen type: meshctl check"),
        },
        {
                .code = "mx_host_unreachable",
                .headline = N_("AN MX OF {domain} CAN'T BE TESTED"),
                .text = N_("{domain} also has the MX {preference} {host}. This machine gets no SMTP session "
                           "there, so meshd doesn't know what it answers to senders. Some providers block "
                           "outgoing port 25."),
                .quote = N_("The test ended with:"),
                .remedy = N_("is it your old MX? Then delete this record in the DNS of {domain}: MX "
                             "{preference} {host}\nThen type: meshctl check"),
        },

        /* Diagnoses of STAGE_REACHABILITY */
        {
                .code = "canary_pending",
                .headline = N_("YOUR RELAYS ARE BEING TESTED"),
                .text = N_("A test message, a canary, is sent through each relay as any sender would send "
                           "it. This takes some seconds; with greylisting, some minutes."),
                .quote = N_("The last one that {witness} sent to {member} ended with:"),
        },
        {
                .code = "relay_fails",
                .headline = N_("MAIL THROUGH {member} DOESN'T ARRIVE"),
                .text = N_("Test messages through {member} fail: {detail}. And {member} is still in DNS. A "
                           "relay that fails leaves DNS within some minutes, but only if half of your relays "
                           "are left."),
                .quote = N_("The last one that {witness} sent to {member} ended with:"),
                .remedy = N_("ask {member} to type: meshctl status\nIf that isn't mended, and you have "
                             "another relay, type: meshctl friend remove {handle}"),
        },
        {
                .code = "canary_unsent",
                .headline = N_("YOUR RELAYS ARE UNTESTED"),
                .text = N_(
                        "Nobody can send a test message to {member}. Neither this server nor another friend "
                        "of yours gets out by port 25. Mail may well arrive, but nothing proves it."),
                .remedy = N_("allow outgoing connections to port 25 here, or add a friend who has "
                             "them.\nThen type: meshctl check"),
        },
        {
                .code = "relay_unreachable",
                .headline = N_("{member} IS NOT REACHABLE FROM THE INTERNET"),
                .text = N_("Senders can't reach the relay of {member} on port 25."),
                .quote = N_("The test of {member} ended with:"),
                .remedy = "{ask}meshctl doctor",
        },
        {
                .code = "relay_wrong_host",
                .headline = N_("{member} HAS A WRONG PUBLIC ADDRESS"),
                .text = N_("Another mail server answers at the public address of {member}. So the zone "
                           "leaves {member} out."),
                .quote = N_("That server greets as:"),
                .remedy = N_("ask {member} to type, with the right address: meshctl config set "
                             "public_address ADDRESS"),
        },
        {
                .code = "relay_not_accepting",
                .headline = N_("{member} DOESN'T ACCEPT MAIL FOR {domain} YET"),
                .text = N_("{member} reports that it defers your mail: {detail}. Senders try again."),
                .remedy = N_("meshctl check\nIf it stays so, {ask}meshctl why {domain}"),
        },
        {
                .code = "quota_used_up",
                .headline = N_("YOUR QUEUE QUOTA AT {member} IS USED UP"),
                .text = N_("{member} queues no more mail for {domain}: your queue quota there is used up. "
                           "Messages queued there for this domain: {count}. While it cannot reach your "
                           "server, senders get a 4xx reply and try again."),
                .remedy = N_("meshctl queue    shows why they are not delivered\nIf you need a larger quota, "
                             "ask {member} to type: meshctl status"),
        },

        /* Diagnoses of STAGE_HOME */
        {
                .code = "home_unreachable",
                .headline = N_("{member} CAN'T DELIVER TO YOUR SERVER"),
                .text = N_("{member} reports that it can't deliver to your ingress in the VPN, on port "
                           "{port}. It queues your mail meanwhile. Have you changed the port? Then {member} "
                           "uses the new one once it answers."),
                .quote = N_("{member} reports this reason:"),
                .remedy = "meshctl doctor",
        },

        {.code = NULL},
};
