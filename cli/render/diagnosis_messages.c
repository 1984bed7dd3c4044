/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The wording of the diagnoses, in the order of the stages of the mail path.
 */
#include <stddef.h>

#include "cli/i18n.h"
#include "cli/render/messages.h"

static const char dane_caveat[] =
        N_("Caution: this machine can't validate the DNSSEC records of {domain}. If DANE protects its mail "
           "today, the new MX ends that. Then wait until you have a pool with a DS record.");

static const char proxied_remedy[] =
        N_("in the DNS of {domain}, look up the host of the MX {preference}. Switch its A and AAAA records "
           "from \"Proxied\" to \"DNS only\".\nIf a website needs the proxy at that name, give the MX a name "
           "of its own.\nThen type: meshctl check");

static const char no_address_remedy[] =
        N_("is {host} your server? Then give it an A record with its public address.\nIf it is mistyped, "
           "correct it. A name without a final dot gets {domain} added.\nIf it is neither, {domain} does not "
           "need this record: MX {preference} {host}\nThen type: meshctl check");

static const char no_address_text[] = N_("{domain} also has the MX {preference} {host}. This machine finds "
                                         "no public address for that host, so senders probably skip it.");

const struct message_template diagnosis_templates[] = {

        /* Diagnoses of STAGE_MTA */
        {
                .code = "pending",
                .headline = N_("YOUR MAIL SERVER IS BEING TESTED"),
                .text = N_("meshd is testing your mail server. This takes some seconds."),
        },
        {
                .code = "pending",
                .detail = "relays",
                .headline = N_("YOUR FRIENDS ARE BEING ASKED"),
                .text = N_("meshd asks your friends to relay for you. This takes some seconds."),
        },
        {
                .code = "pending",
                .detail = "dns",
                .headline = N_("THE DNS OF {domain} IS BEING TESTED"),
                .text = N_("meshd asks each name server of {domain}, and tests its other MX hosts."),
                .quote = N_("The last attempt ended with:"),
        },
        {
                .code = "pending",
                .detail = "inside_view",
                .headline = N_("THE DNS OF {domain} CAN'T BE TESTED FROM HERE"),
                .text = N_("The name server on this machine gives meshd an MX for {domain} that doesn't name "
                           "you. Your relays report that it does name you. With split-horizon DNS that is "
                           "normal, but meshd can't test what senders see."),
        },
        {
                .code = "pending",
                .detail = "mx",
                .headline = N_("YOUR MX IS BEING LOOKED UP"),
                .text = N_("meshd asks the name servers of {domain}."),
                .quote = N_("The last attempt ended with:"),
        },
        {
                .code = "mta_down",
                .headline = N_("YOUR MAIL SERVER DOESN'T ANSWER"),
                .text = N_("Mail for {domain} can't be delivered. Your mail server doesn't answer."),
                .quote = N_("The error was:"),
                .remedy = N_("{start_mta}\nIf it runs at another address or port, type: meshctl setup home "
                             "HOST PORT"),
        },
        {
                .code = "mta_defers",
                .headline = N_("YOUR MAIL SERVER DEFERS ALL MAIL"),
                .text = N_(
                        "Your mail server answers, but accepts no mail at present. Relays queue nothing "
                        "while it answers. Senders keep their mail and try again, as a rule for some days."),
                .quote = N_("Its reply was:"),
                .remedy = N_("meshctl service log ingress    shows the replies of your mail server\nIts "
                             "own log says why. When you have changed something, type: meshctl check\n"
                             "If the repair takes days, make your relays queue. Type: meshctl service stop "
                             "ingress"),
        },
        {
                .code = "mta_defers",
                .detail = "occupied",
                .headline = N_("CLIENTS OF ONE RELAY OCCUPY YOUR MAIL SERVER"),
                .text = N_(
                        "Your mail server takes no new mail. Clients of the relay {member} have connections "
                        "to it, or wait for one. Their number: {count}. Anybody in the Internet can cause "
                        "that, also through an honest relay. Other senders have to try again."),
                .quote = N_("The last attempt ended with:"),
        },
        {
                .code = "mta_defers",
                .detail = "reported",
                .text = N_("{member} reports that your mail server defers messages for {domain}. They stay "
                           "queued there, and are tried again. With greylisting that is normal."),
                .quote = N_("{member} reports this reply:"),
        },
        {
                .code = "mta_rejects_messages",
                .headline = N_("YOUR MAIL SERVER HAS DEFERRED THE LAST MESSAGES"),
                .text = N_("Your mail server has deferred several attempts in a row, and has accepted no "
                           "message since. Their number: {count}. With greylisting, or if they were spam, "
                           "that is normal."),
                .quote = N_("The last attempt ended with:"),
                .remedy = N_("meshctl trace {domain}    shows them\nIf they are not spam, read the log of "
                             "your mail server.\nDo its DNS resolver and its content filter work?"),
        },
        {
                .code = "mta_rejects_messages",
                .detail = "occupied",
                .headline = N_("YOUR MAIL SERVER HAS DEFERRED THE LAST MESSAGES"),
                .text = N_("Your mail server has deferred several attempts in a row. Meanwhile, clients of "
                           "the relay {member} have connections to it, or wait for one. Their number: "
                           "{count}. Anybody in the Internet can cause that, also through an honest relay."),
                .quote = N_("The last attempt ended with:"),
        },
        {
                .code = "mta_rejects_messages",
                .detail = "refused",
                .headline = N_("YOUR MAIL SERVER HAS REFUSED THE LAST MESSAGES"),
                .text = N_("Your mail server has refused several messages in a row, and has accepted none "
                           "since. Their number: {count}. If they were spam, that is normal."),
                .quote = N_("Its last reply was:"),
        },
        {
                .code = "mta_queue_stuck",
                .headline = N_("MAIL IS STUCK IN YOUR SERVER'S QUEUE"),
                .text = N_("Your mail server has accepted mail for {domain}, but has not put it into the "
                           "mailboxes. Messages in its own queue: {count}."),
                .quote = N_("It gives this reason:"),
                .remedy = N_("repair what it names, such as a content filter or a full mailbox. mailq lists "
                             "the messages.\nThen type: sendmail -q; meshctl check"),
        },
        {
                .code = "mta_queue_stuck",
                .detail = "mailbox",
                .text = N_("Your mail server could not deliver some mail for {domain}, and has queued it. "
                           "Queued messages: {count}."),
                .quote = N_("The reply was:"),
        },
        {
                .code = "mta_queue_stuck",
                .detail = "held",
                .headline = N_("MAIL IS ON HOLD IN YOUR SERVER'S QUEUE"),
                .text = N_("Your mail server is putting all new mail for {domain} on hold. Queued messages: "
                           "{count}. After fixing the filter, release them with postsuper -H ALL."),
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
                .text = N_("The disk with {path} is full. Mail that needs space there is deferred."),
                .remedy = N_("delete what you don't need. To see what is large, type: du -axh $(findmnt -no "
                             "TARGET -T {path}) | sort -h | tail"),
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
                .remedy = N_("meshctl service restart ingress relay\nIf messages are on "
                             "hold, type: meshctl queue release {domain}\nIf that doesn't help, type: "
                             "meshctl service log relay"),
        },
        {
                .code = "no_tls_key",
                .headline = N_("THIS SERVER HAS NO TLS KEY"),
                .text = N_("meshd can't read its file tls.pem. Friends identify this server by that "
                           "key."),
                .remedy = N_("meshctl init    makes a new one, if the file is lost"),
        },
        {
                .code = "ingress_down",
                .failure = "rescue-runs",
                .headline = N_("YOUR MAIL IS BEING COPIED, NOT DELIVERED"),
                .text = N_("On this server, meshctl rescue stands in for the ingress. Relays keep your mail "
                           "queued. When that command ends, the ingress comes back by itself."),
                .remedy = N_("wait, or press Ctrl-C where that command runs"),
        },
        {
                .code = "ingress_down",
                .headline = N_("YOUR INGRESS DOESN'T RUN"),
                .text = N_("The ingress receives your mail from your relays, on port {port}. It doesn't run, "
                           "or doesn't report. Relays queue your mail meanwhile."),
                .quote = N_("The error was:"),
                .remedy = N_("meshctl service restart ingress\nIf that doesn't help, type: meshctl service "
                             "log ingress"),
        },
        {
                .code = "ingress_down",
                .detail = "no_rule",
                .headline = N_("YOUR INGRESS HAS LOST ITS ROUTING RULE"),
                .text = N_("That rule is missing, or another, such as a tunnel's, is ahead of it. Then the "
                           "ingress can't show your mail server the sender's address. So it accepts nothing. "
                           "Relays queue your mail meanwhile."),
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
                .code = "client_hidden_by_proxy",
                .headline = N_("A PORT PROXY HIDES THE SENDERS' ADDRESSES"),
                .text = N_("Only a port proxy, such as docker-proxy, leads to your mail server at port "
                           "{home_port}. There every sender has the proxy's address. So honest mail fails "
                           "SPF, or forged mail passes. The ingress passes nothing on. Relays queue your "
                           "mail meanwhile."),
                .remedy = N_("if the port is published at 127.0.0.1, write 0.0.0.0 in its place, and start "
                             "the container anew.\n"
                             "If it is not, restart Docker, which restores its firewall rules: "
                             "systemctl restart docker\n"
                             "If your server can never see the senders, as in a rootless container, type: "
                             "meshctl setup home {home} hidden"),
        },
        {
                .code = "client_blocked",
                .headline = N_("SENDERS CAN'T REACH YOUR MAIL SERVER"),
                .text = N_("Your mail server greets this machine at port {home_port}, but not a client with "
                           "a foreign address. The ingress connects from the sender's address, over the "
                           "interface lo. Relays queue your mail meanwhile."),
                .quote = N_("The error was:"),
                .remedy = N_("let your firewall accept all packets on lo, not only those of 127.0.0.0/8.\n"
                             "To get the command, type: meshctl doctor"),
        },
        {
                .code = "identity_cloned",
                .headline = N_("A COPY OF THIS SERVER RUNS SOMEWHERE"),
                .text = N_("Another machine has the same key as this one. Some of your mail may go there."),
                .remedy = N_("on the other machine type: meshctl service stop meshd ingress\n{if "
                             "known_vpn}And on the other machine type: meshctl service stop vpn\n{if "
                             "foreign_vpn}And stop its VPN."),
        },
        {
                .code = "vpn_down",
                .headline = N_("YOUR VPN IS DOWN"),
                .text = N_("This machine doesn't have its VPN address, {vpn_address}. Relays queue your mail "
                           "meanwhile."),
                .remedy = N_("{if known_vpn}meshctl service restart vpn\n{if foreign_vpn}start your VPN.\nIf "
                             "it has another address, type: meshctl config set vpn_address ADDRESS"),
        },

        /* Diagnoses of STAGE_RELAYS */
        {
                .code = "offline",
                .headline = N_("THIS MACHINE APPEARS TO BE OFFLINE"),
                .text = N_("No friend is reachable, and DNS lookups are failing. Relays that are up will "
                           "queue your mail until the connection is back."),
                .remedy = N_("check this machine's Internet connection and your router.\nIf the connection "
                             "works, check that this machine can look up {domain}."),
        },
        {
                .code = "no_friends",
                .headline = N_("YOU HAVE NO FRIEND YET"),
                .text = N_("You and a friend give each other the line that meshctl key prints."),
                .remedy = N_("meshctl friend add    and paste the line of your friend"),
        },
        {
                .code = "key_not_accepted",
                .headline = N_("{member} DOESN'T KNOW YOUR KEY YET"),
                .text = N_("Friends exchange keys: {member} needs yours, too."),
                .remedy = N_("give {member} the line that meshctl key prints. Ask {member} to type: meshctl "
                             "friend add"),
        },
        {
                .code = "relay_not_connected",
                .headline = N_("{member} IS NOT CONNECTED"),
                .text = N_("There is no connection to {member}: {detail}. If it is up, it queues your mail "
                           "meanwhile."),
                .remedy = N_("ask your friends to type: meshctl doctor\n{if known_vpn}If nothing is wrong "
                             "there, type here: meshctl service restart vpn\n{if foreign_vpn}If nothing is "
                             "wrong there, restart your VPN.\nIf {member} has a new address, or has never "
                             "connected, paste its current key line into: meshctl friend add"),
        },
        {
                .code = "relay_not_allowed",
                .headline = N_("NO FRIEND MAY CARRY YOUR MAIL YET"),
                .text = N_("{member} offers to be your relay, but you have not allowed it. A relay can read "
                           "the mail that it carries."),
                .remedy = N_("meshctl friend allow {handle}    if you trust {member} with your mail"),
        },
        {
                .code = "no_relay_offered",
                .headline = N_("NO FRIEND RELAYS YET"),
                .text = N_("Your friends are connected, but none of them is a relay."),
                .remedy = N_("ask a friend with a public address to type: meshctl setup relay"),
        },
        {
                .code = "no_relay_offered",
                .detail = "none_fixed",
                .headline = N_("NO FRIEND WITH A FIXED ADDRESS RELAYS"),
                .text = N_("Without a pool, you set the addresses of your MX by hand. That needs a relay "
                           "with a fixed address. Yours have addresses that change, or they are draining."),
        },

        /* Diagnoses of STAGE_DNS */
        {
                .code = "domain_ns_faulty",
                .headline = N_("THE NAME SERVERS OF {domain} DON'T ANSWER"),
                .text = N_("No name server of {domain} answers this machine, and its resolver has no MX "
                           "either. Senders that get no answer try again for some days."),
                .quote = N_("The error was:"),
                .remedy = N_("report this to the provider where you edit the DNS of {domain}. Are the name "
                             "servers your own? Then repair them.\nThen type: meshctl check"),
        },
        {
                .code = "domain_ns_faulty",
                .detail = "disagree",
                .headline = N_("THE NAME SERVERS OF {domain} DISAGREE"),
                .text = N_("The name server {host} gives other MX records for {domain} than the rest. Each "
                           "sender asks only one. After a change that is normal for some minutes."),
                .quote = N_("{host} answers:"),
        },
        {
                .code = "domain_ns_faulty",
                .detail = "one_down",
                .headline = N_("A NAME SERVER OF {domain} DOESN'T ANSWER"),
                .text = N_("{host}, a name server of {domain}, doesn't answer. Senders ask another. But "
                           "relays need the answers of two name servers to trust your MX."),
                .quote = N_("The error was:"),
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
                .code = "domain_bogus",
                .headline = N_("THE DNSSEC SIGNATURES OF {domain} ARE NOT VALID"),
                .text = N_("{domain} has a DS record, but {host} gives no signatures that are valid for it "
                           "now. Senders that validate can't look up your MX there. They try again for some "
                           "days, and then the mail bounces."),
                .remedy = N_("is this machine's clock right? Then sign the zone again, or report this to its "
                             "DNS provider. After a change of provider, the registrar needs the new DS "
                             "record.\nThen type: meshctl check"),
        },
        {
                .code = "domain_bogus",
                .detail = "expired",
                .headline = N_("THE DNSSEC SIGNATURES OF {domain} HAVE EXPIRED"),
                .text = N_("The DNSSEC signatures that {host} gives for {domain} expired at {expired}. "
                           "Senders that validate can't look up your MX there. They try again for some days, "
                           "and then the mail bounces."),
        },
        {
                .code = "pool_not_delegated",
                .headline = N_("{pool} IS NOT DELEGATED"),
                .text = N_("{parent} has no NS records for {pool} yet. Until it has, don't use a name in "
                           "{pool} as an MX. The mail would bounce."),
                .remedy = N_("check that your friends have the same name in meshd.conf. If so, on a server "
                             "that publishes it: meshctl setup publisher"),
        },
        {
                .code = "pool_down",
                .headline = N_("THE NAME SERVERS OF {pool} DON'T ANSWER"),
                .text = N_("Mail for the whole community stays queued at the senders."),
                .quote = N_("The error was:"),
                .remedy = N_("{ask}meshctl setup publisher\nIf the name servers of {parent} don't answer either, "
                             "tell the friend who has that domain."),
                .unknown_member = N_("the friends who publish the zone"),
        },
        {
                .code = "ds_wrong",
                .headline = N_("SENDERS REJECT THE SIGNATURES OF YOUR POOL"),
                .text = N_("{pool} has a DS record, but no name server has a copy that validates. Senders "
                           "who check DNSSEC defer the mail of all members. Some bounce it after a day."),
                .remedy = "meshctl dnssec",
                .unknown_member = N_("a former publisher"),
        },
        {
                .code = "ds_wrong",
                .detail = "missing",
                .text = N_("No DS record names the key of the name server {host}. Resolvers that validate "
                           "reject its answers, and some don't try another server."),
        },
        {
                .code = "ds_wrong",
                .detail = "unknown_key",
                .text = N_(
                        "{parent} has a DS record for {pool} whose key no publisher has. If it is mistyped, "
                        "a name server fails. If it is somebody else's, that key can forge the zone."),
        },
        {
                .code = "ds_wrong",
                .detail = "unused",
                .text = N_("{parent} still has a DS record for the key of {member}, who runs no name server "
                           "of {pool}. That key can still sign the zone."),
        },
        {
                .code = "ns_misleads",
                .headline = N_("A NAME SERVER SENDS YOUR MAIL TO A FOREIGN ADDRESS"),
                .text = N_(
                        "The name server {host} gives the address {address} for {mx}. That is none of your "
                        "relays. Whoever has that address can receive your mail. If it is a publisher's, "
                        "that name server may have an old copy, or its publisher doesn't know you."),
                .remedy = N_("ask who runs {host} to type: meshctl doctor\nIf no member runs it, check the "
                             "setting pool. It must name a zone of its own, which only meshd fills.\nUntil "
                             "then, use your old MX in place of {mx}"),
                .removal = N_("ask who runs {host} to type: meshctl doctor\nIf that doesn't help, ask the "
                              "friend who has the domain {parent} to delete this DNS record: {pool}. NS "
                              "{host}.\nUntil then, use your old MX in place of {mx}"),
        },
        {
                .code = "ns_misleads",
                .detail = "no_address",
                .headline = N_("A NAME SERVER DOESN'T KNOW YOUR MX"),
                .text = N_("The name server {host} has no address for {mx}. Mail bounces when its sender "
                           "asks that server."),
        },

        /* Diagnoses of STAGE_MX */
        {
                .code = "mx_absent",
                .failure = "alias",
                .headline = N_("{domain} IS AN ALIAS"),
                .text = N_("{domain} is a CNAME, or matches a wildcard that is one. An alias can have no MX "
                           "record of its own."),
                .remedy = N_("in the DNS of {domain}, replace the CNAME by the A, AAAA and MX records of its "
                             "target.\nThen type: meshctl check"),
        },
        {
                .code = "mx_absent",
                .headline = N_("{domain} HAS NO MX YET"),
                .text = N_("Without an MX, mail goes to the address of {domain} itself. That ends with the "
                           "first MX."),
                .remedy = N_("add in the DNS of {domain}:\n{records}{own_mx}{domain}. MX 50 {mx}.\nThen "
                             "type: meshctl check"),
                .caveat = dane_caveat,
        },
        {
                .code = "mx_elsewhere",
                .headline = N_("THE MX OF {domain} DOESN'T NAME YOUR RELAYS YET"),
                .text = N_("The MX is {preference} {host}. Add another MX. Keep the old record only if "
                           "senders can reach that host on port 25."),
                .remedy = N_("add in the DNS of {domain}:\n{records}{domain}. MX {backup} {mx}.\nThen type: "
                             "meshctl check"),
                .removal = N_(
                        "delete this record in the DNS of {domain}: MX {preference} {host}\nAnd add in the "
                        "DNS of {domain}:\n{records}{domain}. MX {backup} {mx}.\nThen type: meshctl check"),
                .caveat = dane_caveat,
        },
        {
                .code = "mx_elsewhere",
                .detail = "refuses",
                .headline = N_("AN MX OF {domain} REFUSES YOUR MAIL"),
                .text = N_("The MX is {preference} {host}, and takes no mail for postmaster@{domain}. A new "
                           "or parked domain often has such a record. While it stays, senders bounce your "
                           "mail, and try no other MX."),
                .quote = N_("The test ended with:"),
        },
        {
                .code = "mx_wrong_name",
                .failure = "proxied",
                .headline = N_("AN MX HOST OF {domain} IS PROXIED"),
                .text = N_(
                        "Senders get the MX {preference} {host}. Cloudflare makes up such a name if the host "
                        "of an MX is proxied. Relays accept your mail only if the MX itself has your name."),
                .remedy = proxied_remedy,
        },
        {
                .code = "mx_wrong_name",
                .headline = N_("THE MX OF {domain} DOES NOT NAME YOU"),
                .text = N_("The MX is {preference} {host}. That is not the name of this server. If it is "
                           "mistyped, mail sent there is deferred, and bounces after some days. If it is the "
                           "name of your old server, whoever has that server can get your mail."),
                .remedy = N_("in the DNS of {domain} change this MX to:\n{records}{domain}. MX {preference} "
                             "{mx}.\nThen type: meshctl check"),
        },
        {
                .code = "mx_wrong_name",
                .detail = "missing_dot",
                .headline = N_("YOUR MAIL BOUNCES NOW. END THE NAME WITH A DOT"),
                .text = N_("The MX is {preference} {host}. The name had no dot at its end, so {domain} was "
                           "added to it."),
        },
        {
                .code = "mx_wrong_name",
                .detail = "backup_missing_dot",
                .headline = N_("THE MX OF {domain} LACKS ITS FINAL DOT"),
                .text = N_("The MX is {preference} {host}. The name had no dot at its end, so {domain} was "
                           "added to it. Mail still arrives through the other MX."),
        },
        {
                .code = "mx_wrong_name",
                .detail = "alias",
                .headline = N_("THE MX OF {domain} IS AN ALIAS"),
                .text = N_("The MX is {preference} {host}. That is a CNAME that leads to relays. They accept "
                           "mail only if the MX itself has your name. So they defer it, and it bounces after "
                           "some days."),
        },
        {
                .code = "mx_wrong_name",
                .detail = "other_member",
                .headline = N_("YOUR MX NAMES {member}, NOT YOU"),
                .text = N_("The MX of {domain} is {preference} {host}. That is the name of another member. "
                           "Mail sent there doesn't reach you."),
        },
        {
                .code = "mx_addresses_wrong",
                .headline = N_("YOUR MX HAS AN ADDRESS THAT IS NO RELAY'S"),
                .text = N_("Your MX {host} has the address {address}. That is none of your relays. Whoever "
                           "has that address can receive your mail, or bounce it. If a relay has moved "
                           "there, paste its new key line into meshctl friend add instead of changing DNS."),
                .remedy =
                        N_("give {host} these addresses, and no others:\n{records}Then type: meshctl check"),
        },
        {
                .code = "mx_addresses_wrong",
                .detail = "wrong_host",
                .headline = N_("YOUR MX HAS AN ADDRESS THAT IS NO RELAY'S"),
                .text = N_("Your MX {host} has the address {address}. {member} no longer answers there. "
                           "Whoever has that address can receive your mail, or bounce it."),
        },
        {
                .code = "mx_addresses_wrong",
                .detail = "none",
                .headline = N_("YOUR MX HAS NO ADDRESS"),
                .text = N_("Your MX {host} has no A record. Senders skip it. If they find no other MX, the "
                           "mail bounces."),
        },
        {
                .code = "mx_addresses_wrong",
                .detail = "missing",
                .text = N_("{member} relays for you, but your MX {host} lacks its address. So it gets none "
                           "of your mail."),
        },
        {
                .code = "mx_addresses_wrong",
                .detail = "draining",
                .text = N_("{member} is draining, or wants to leave. Your MX {host} still has its address, "
                           "{address}. If {member} is back soon, you need not change that."),
        },
        {
                .code = "mx_addresses_wrong",
                .detail = "dynamic",
                .text = N_("Your MX {host} has the address of {member}, {address}. That address can change, "
                           "and then somebody else may get your mail."),
        },
        {
                .code = "pool_not_configured",
                .headline = N_("{domain} NEEDS A POOL"),
                .text = N_("DANE protects the mail for {domain} today. An MX without TLSA records would end "
                           "that. Your relays have those only in a pool: a signed zone that two of you "
                           "publish. Your mail arrives as before."),
                .remedy = N_("agree with your friends on a name for the pool, such as "
                             "mx.libre.example.\nWith that name, type: meshctl config set pool NAME"),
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
                .code = "mx_host_harmful",
                .headline = N_("AN MX OF {domain} REFUSES YOUR MAIL"),
                .text = N_("{domain} also has the MX {preference} {host}. That host refused mail for "
                           "postmaster@{domain} in a test from this machine. Mail that it refuses bounces: "
                           "the sender tries no other MX."),
                .quote = N_("The test ended with:"),
                .remedy = N_("delete this record in the DNS of {domain}: MX {preference} {host}\nThen type: "
                             "meshctl check"),
        },
        {
                .code = "mx_host_harmful",
                .detail = "former_relay",
                .headline = N_("YOUR MX NAMES A RELAY THAT YOU NO LONGER USE"),
                .text = N_("{domain} has the MX {preference} {host}. That server is not a friend's, or it "
                           "refuses or loses test messages. Senders still deliver there."),
        },
        {
                .code = "mx_host_untested",
                .failure = "proxied",
                .headline = N_("AN MX OF {domain} CAN'T BE TESTED"),
                .text = N_("{domain} also has the MX {preference} {host}. Cloudflare makes up such a name if "
                           "the host of an MX is proxied. This machine gets no SMTP session there, and can't "
                           "tell whether it is your server."),
                .remedy = proxied_remedy,
        },
        {
                .code = "mx_host_untested",
                .failure = "no-address",
                .headline = N_("AN MX OF {domain} CAN'T BE TESTED"),
                .text = no_address_text,
                .remedy = no_address_remedy,
        },
        {
                .code = "mx_host_untested",
                .failure = "private-address",
                .headline = N_("AN MX OF {domain} CAN'T BE TESTED"),
                .text = no_address_text,
                .remedy = no_address_remedy,
        },
        {
                .code = "mx_host_untested",
                .headline = N_("AN MX OF {domain} CAN'T BE TESTED"),
                .text = N_(
                        "{domain} also has the MX {preference} {host}. This machine gets no SMTP session "
                        "there, or is itself turned away. So meshd doesn't know what it answers to senders. "
                        "Some providers block outgoing port 25, and some routers their own address."),
                .quote = N_("The test ended with:"),
                .remedy = N_("{if no_detail}check from another network whether {host} answers on port "
                             "25.\n{if no_detail}If senders can't reach it either, delete this record: MX "
                             "{preference} {host}\n{if no_address}If senders can reach {host}, and it is "
                             "this server behind a router, run: meshctl config set public_address {host}\nIf "
                             "it is another server, ask who runs it whether it passes your mail on. Only one "
                             "that you have given up needs no MX record.\nSenders remember a record for its "
                             "TTL: {ttl}. Keep your mailboxes there for that long after it is gone."),
                .removal = N_("if it is mistyped, delete this record in the DNS of {domain}: MX {preference} "
                              "{host}\nThen type: meshctl check"),
        },
        {
                .code = "mx_host_untested",
                .detail = "foreign",
                .headline = N_("MAIL FOR {domain} ALSO GOES TO ANOTHER SERVER"),
                .text = N_("{domain} also has the MX {preference} {host}. That is not an address of this "
                           "machine, and senders try it no later than your relays. meshd can't test whether "
                           "the mail that it takes reaches you."),
                .quote = N_("The test ended with:"),
        },
        {
                .code = "mx_host_untested",
                .detail = "unknown",
                .headline = N_("AN MX OF {domain} HAS AN UNKNOWN NAME"),
                .text = N_("{domain} also has the MX {preference} {host}. No member that is known here has "
                           "this name. Is it mistyped, or the name of your old server?"),
        },

        /* Diagnoses of STAGE_REACHABILITY */
        {
                .code = "canary_pending",
                .headline = N_("YOUR RELAYS ARE BEING TESTED"),
                .text = N_("A test message, a canary, is sent through each relay as any sender would send "
                           "it. This takes some seconds."),
                .quote = N_("The last one through {member} ended with:"),
        },
        {
                .code = "relay_fails",
                .headline = N_("MAIL THROUGH {member} DOESN'T ARRIVE"),
                .text = N_(
                        "Test messages through {member} fail: {detail}. And {member} is still in DNS. A "
                        "relay that fails leaves a pool within some minutes, but only if half of your relays "
                        "are left. An address that you have set by hand stays."),
                .quote = N_("The last one through {member} ended with:"),
                .remedy = N_("ask {member} to type: meshctl status"),
                .removal = N_("ask {member} to type: meshctl status\nIf that isn't mended, type: meshctl "
                              "friend deny {handle}"),
                .own_remedy = own_relay_remedy,
        },
        {
                .code = "relay_fails",
                .detail = "mta_down",
                .headline = N_("MAIL THROUGH {member} MAY BOUNCE"),
                .text = N_("{member} reports a fault at its port 25, although test messages arrive. That "
                           "happens when another mail server shares the port. And {member} is still in DNS."),
        },
        {
                .code = "canary_pending",
                .detail = "unsent",
                .headline = N_("YOUR RELAYS ARE UNTESTED"),
                .text = N_("Relays accept your mail only when your MX names you. So no test message can pass "
                           "yet."),
        },
        {
                .code = "pending",
                .detail = "answers",
                .headline = N_("A NAME SERVER IS NOT UP TO DATE YET"),
                .text = N_("The answer of {host} for {mx} doesn't match your relays yet. After a change, "
                           "this can take a minute."),
        },
        {
                .code = "pending",
                .detail = "hold",
                .headline = N_("EARLIER MAIL FOR {domain} IS STILL ON HOLD"),
                .text = N_(
                        "{member} has queued mail for the former server of {domain}, or cannot list its "
                        "queue. That mail comes to you four hours after {member} has seen your MX. New mail "
                        "takes your other relays, or waits."),
        },
        {
                .code = "pool_relays_missing",
                .headline = N_("A NAME SERVER LEAVES OUT YOUR RELAYS"),
                .text = N_("The name server {host} gives fewer than half of your relays for {mx}, or a "
                           "server that doesn't relay for you. So your mail is delayed, or too few relays "
                           "get all of it."),
                .remedy = N_("ask its publisher why. There, meshctl why {domain} shows the reason for each "
                             "relay."),
                .removal = N_("ask its publisher why. There, meshctl why {domain} shows the reason for each "
                              "relay.\nIf that lists your relays, ask the friend who has the domain {parent} "
                              "to delete this DNS record: {pool}. NS {host}."),
        },
        {
                .code = "relay_unreached",
                .headline = N_("{member} IS UNTESTED FROM THE INTERNET"),
                .text = N_("{member} is in DNS, and test messages pass through it in the VPN. But no other "
                           "member reaches its port 25 from the Internet, and no mail from outside has come "
                           "through it lately. Many providers block outgoing port 25."),
                .remedy = N_("send a message from an outside account to postmaster@{domain}\nThen type: "
                             "meshctl check\n"
                             "If it doesn't arrive, {ask}meshctl doctor\nIf it comes by another MX, allow "
                             "outgoing connections to port 25 here."),
                .own_remedy =
                        N_("send a message from an outside account to postmaster@{domain}\nThen type: "
                           "meshctl check\n"
                           "If it doesn't arrive, let port 25 through at your firewall and your router."),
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
                .text = N_("Another mail server answers at the public address of {member}. So {member} "
                           "must stay out of DNS."),
                .quote = N_("That server replies:"),
                .remedy = N_("ask {member} to type, with the right address: meshctl config set "
                             "public_address ADDRESS"),
                .own_remedy = N_("with the right address, type: meshctl config set public_address ADDRESS"),
        },
        {
                .code = "relay_not_accepting",
                .headline = N_("{member} DOESN'T ACCEPT MAIL FOR {domain} YET"),
                .text = N_("{member} reports that it defers your mail: {detail}. Senders try again."),
                .remedy = N_("meshctl check\nIf it stays so, {ask}meshctl why {domain}"),
                .own_remedy = "meshctl check {domain}",
        },
        {
                .code = "quota_used_up",
                .headline = N_("YOUR QUEUE QUOTA AT {member} IS USED UP"),
                .text = N_("{member} queues no more mail for {domain}: your queue quota there is used up. "
                           "Messages queued there for this domain: {count}. While it cannot reach your "
                           "server, senders get a 4xx reply and try again."),
                .remedy = N_("meshctl queue    shows why they are not delivered\nIf you need a larger quota, "
                             "ask {member} to type: meshctl status"),
                .own_remedy =
                        N_("meshctl queue    shows why they are not delivered\nIf your disk has space for "
                           "more, type: meshctl config set queue_quota MESSAGES MIB {handle}"),
        },

        /* Diagnoses of STAGE_HOME */
        {
                .code = "home_unreachable",
                .headline = N_("{member} CAN'T DELIVER TO YOUR SERVER"),
                .text = N_("{member} reports that it can't deliver to your ingress in the VPN, on port "
                           "{port}. It queues your mail meanwhile. Have you changed the port? Then {member} "
                           "uses the new one once it answers."),
                .quote = N_("{member} reports this reason:"),
                .remedy = N_("let the addresses of your VPN reach port {port}. Does a firewall block or "
                             "redirect them? To see its rules, type: nft list ruleset\nIf nothing is wrong "
                             "here, ask {member} to type: meshctl doctor"),
                .own_remedy = "meshctl service restart ingress relay",
        },

        {.code = NULL},
};
