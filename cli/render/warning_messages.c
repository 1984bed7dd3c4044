/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * The wording of the warnings, by their subject.
 */
#include <stddef.h>

#include "cli/i18n.h"
#include "cli/render/messages.h"

const char own_relay_remedy[] = N_("meshctl service restart relay\nIf that doesn't help, type: meshctl "
                                   "service log relay; meshctl doctor");

const struct message_template warning_templates[] = {

        /* Warnings about this server */
        {
                .code = "no_role",
                .text = N_("This server has no role yet. It can have one of these, or both."),
                .remedy = N_("meshctl domain add DOMAIN    if there are mailboxes here\n"
                             "{if no_relay}meshctl setup relay          if the Internet reaches port 25 "
                             "here: it relays "
                             "for friends"),
        },
        {
                .code = "no_role",
                .detail = "no_domains",
                .text = N_("No friend uses this relay yet. At a friend's server, meshctl status shows the "
                           "next step. A machine that only relays needs no domain."),
        },
        {
                .code = "config_invalid",
                .text = N_("meshd can't use a configuration file. It goes on with the last good "
                           "configuration. {config_error}"),
                .remedy = "{config_remedy}",
        },
        {
                .code = "listen_failed",
                .text = N_("Friends can't connect: meshd can't listen at {vpn_address}."),
                .quote = N_("The error was:"),
                .remedy = N_("ss -lntp    shows which program has the port\nStop that one, or type: meshctl "
                             "config set port PORT"),
        },
        {
                .code = "resolver_down",
                .failure = "no-configured-resolver",
                .text = N_("No resolver in meshd.conf works. So meshd can't look up any domain."),
                .remedy = "meshctl config unset resolvers",
        },
        {
                .code = "resolver_down",
                .text = N_("This machine's DNS resolver doesn't answer, or gives only errors. So your "
                           "outgoing mail is deferred, and meshd can't look up any domain."),
                .remedy = N_("write a resolver that answers, such as your provider's, into /etc/resolv.conf: "
                             "nameserver ADDRESS\nIf that file names 127.0.0.53, write DNS=ADDRESS into "
                             "/etc/systemd/resolved.conf instead, and restart systemd-resolved.\nThen "
                             "restart your mail server, which may have a copy of the old file."),
        },
        {
                .code = "pending",
                .detail = "resolver",
                .text = N_("meshd could not test this machine's DNS resolver. It keeps trying."),
                .quote = N_("The last attempt ended with:"),
        },
        {
                .code = "alert_not_sent",
                .text = N_("The last alert could not be sent. So you may not hear of a fault. meshd keeps "
                           "trying."),
                .quote = N_("The last attempt ended with:"),
                .remedy = N_("{if smarthost}alerts leave through your exits, so fix those first.\nCheck "
                             "alert_to and alert_command in meshd.conf.\nThen run: meshctl check"),
        },
        {
                .code = "outbound_bounces",
                .headline = N_("OUTBOUND MAIL IS BOUNCING"),
                .text = N_("Your exits have returned {count} messages as undeliverable. The last was for "
                           "{host}."),
                .quote = N_("The reason given:"),
                .remedy = N_("fix the cause, then send another message to {host}.\n"
                             "That clears this warning, as do three days without a bounce.\n"
                             "To list the messages, run: meshctl trace {host}"),
        },
        {
                .code = "outbound_stuck",
                .detail = "no_smarthost",
                .headline = N_("OUTBOUND MAIL IS NOT REACHING AN EXIT"),
                .text = N_("Your mail server's smarthost setting no longer points to port 925, so outbound "
                           "mail bypasses your exits."),
        },
        {
                .code = "outbound_stuck",
                .detail = "login",
                .headline = N_("OUTBOUND MAIL IS NOT REACHING AN EXIT"),
                .text = N_("The last {count} logins at port 925 failed. Your mail server can't send until it "
                           "logs in."),
        },
        {
                .code = "outbound_stuck",
                .detail = "deferred",
                .headline = N_("OUTBOUND MAIL IS NOT REACHING AN EXIT"),
                .text = N_("The last {count} attempts to hand mail to an exit were deferred. Your mail "
                           "server will bounce that mail after a few days."),
                .quote = N_("The last attempt ended with:"),
        },
        {
                .code = "outbound_stuck",
                .headline = N_("OUTBOUND MAIL IS NOT REACHING AN EXIT"),
                .text = N_("Outbound mail is stuck in your mail server's queue ({count} waiting) and will "
                           "bounce after a few days."),
                .quote = N_("The last attempt ended with:"),
                .remedy = N_("if an exit reports a daily limit, wait or ask its operator to raise it.\n"
                             "Otherwise apply the settings printed by: meshctl setup outbound\n"
                             "Then flush your server's queue. For Postfix and Exim, run: sendmail -q"),
        },
        {
                .code = "outbound_incomplete",
                .detail = "no_friend",
                .text = N_("Your exit {host} is not used. No friend of that name may carry your mail. "
                           "While its address is in your SPF record, it can still send in your name."),
        },
        {
                .code = "outbound_incomplete",
                .detail = "no_password",
                .text = N_(
                        "Your mail server can't send through your exits. Port 925 is closed, because it has "
                        "no password."),
        },
        {
                .code = "outbound_incomplete",
                .text = N_("The mail that your server sends to port 925 can't leave: no exit is named."),
                .remedy = "meshctl setup outbound",
        },
        {
                .code = "smarthost_down",
                .text = N_("Your mail server can't send through your exits. The ingress can't listen at port "
                           "925."),
                .quote = N_("The error:"),
                .remedy = N_("see whether another program has the port: ss -lntp 'sport = :925'\n"
                             "Stop that program. Then type: meshctl service restart ingress"),
        },
        {
                .code = "exit_fails",
                .detail = "no_offer",
                .text = N_("{member} no longer offers to be your exit. Mail that no exit takes waits at your "
                           "server, and bounces after some days."),
        },
        {
                .code = "exit_fails",
                .detail = "port_blocked",
                .text = N_(
                        "Your exit {member} reports that its outgoing port 25 is blocked. Mail that no exit "
                        "takes waits at your server, and bounces after some days."),
        },
        {
                .code = "exit_fails",
                .detail = "at_limit",
                .text = N_(
                        "Your exit {member} reports that you have used up its daily limit. Mail that no exit "
                        "takes waits at your server until tomorrow. To raise the limit, {ask}meshctl setup "
                        "exit NUMBER"),
        },
        {
                .code = "exit_fails",
                .text = N_(
                        "Your exit {member} takes none of your mail. Mail that no exit takes waits at your "
                        "server, and bounces after some days."),
                .quote = N_("The probe ended with:"),
                .remedy = N_("{ask}meshctl setup exit; meshctl status\nOr choose your exits anew, and type: "
                             "meshctl setup outbound NAME"),
        },
        {
                .code = "exit_needs_attention",
                .detail = "stuck",
                .text = N_("Your exit {member} reports that your mail has been stuck there for more than an "
                           "hour. "
                           "Recipients: {count}. After five days it bounces."),
                .quote = N_("The last attempt ended with:"),
        },
        {
                .code = "exit_needs_attention",
                .text = N_("Your exit {member} reports that its PTR record or its HELO name is wrong. Many "
                           "receivers refuse such mail."),
                .remedy = N_("{ask}meshctl status\nThat says what to do there."),
        },
        {
                .code = "spf_lacks_exit",
                .text = N_("The SPF record of {domain} doesn't list {address}, from which your exit {member} "
                           "sends. Receivers may refuse your mail, or take it for spam."),
                .remedy = N_("make this the domain's only SPF record in DNS:\n{spf}"),
        },
        {
                .code = "spf_lists_former_exit",
                .text = N_("The SPF record for {domain} still lists {address}, which is no longer one of "
                           "your exits. Whoever has that address, now or later, can send mail in your name."),
                .remedy = N_("remove ip4:{address} from that record.\n"
                             "If that machine still sends your mail, list it by name (a:HOST).\n"
                             "Then run: meshctl check"),
        },
        {
                .code = "exit_port_blocked",
                .headline = N_("YOUR FRIENDS CANNOT SEND THROUGH YOU"),
                .text = N_("This machine cannot connect to port 25 of other mail servers. Most providers "
                           "block that at a new server. Until it is open, you take no outbound mail: it "
                           "goes to another exit, or waits at your friend's server."),
                .quote = N_("The last attempt ended with:"),
                .remedy = N_("ask your provider to open outgoing port 25. If this machine's firewall "
                             "blocks it, open it there.\nThen type: meshctl check"),
        },
        {
                .code = "exit_name_wrong",
                .text = N_("Your address {address} has no PTR record. Many receivers refuse mail from such "
                           "an address. Your friends' mail is sent all the same."),
                .remedy = N_("choose a name that has the A record {address}, and have your provider put "
                             "it into the PTR record (\"reverse DNS\") of that address.\nThen type, with "
                             "that name: meshctl config set helo_name NAME; meshctl check"),
        },
        {
                .code = "exit_name_wrong",
                .detail = "ptr_elsewhere",
                .text = N_("The PTR record of your address {address} has the name {host}, but that name "
                           "does not have this address. Many receivers refuse such mail. Your friends' "
                           "mail is sent all the same."),
        },
        {
                .code = "exit_name_wrong",
                .detail = "helo_elsewhere",
                .text = N_("The name with which your relay greets (HELO) does not have your address "
                           "{address}. Some receivers refuse such mail. Your friends' mail is sent all the "
                           "same. The name in your PTR record would do: {host}"),
        },
        {
                .code = "relay_mta_down",
                .failure = "port-shared",
                .headline = N_("ANOTHER PROGRAM SHARES PORT 25"),
                .text = N_("Another program listens at port 25, beside the relay. It refuses any mail for "
                           "your friends that it gets."),
                .remedy = "meshctl setup relay",
        },
        {
                .code = "relay_mta_down",
                .failure = "port-diverted",
                .headline = N_("PORT 25 LEADS TO ANOTHER SERVER"),
                .text = N_("A NAT rule on this machine leads port 25 to another server, not to the relay. "
                           "That server refuses your friends' mail."),
                .remedy = N_("change port 25 to 26 in that rule. For a container, that is -p 26:25.\nTo see "
                             "the rule, type: (nft list ruleset; iptables-save) | grep -w 25\nThen type: "
                             "meshctl check"),
        },
        {
                .code = "own_server_unsafe",
                .detail = "mail_loop",
                .text = N_("Your Postfix has lost its setting best_mx_transport. So it bounces its mail for "
                           "your friends as a loop, whenever their MX leads to your relay."),
        },
        {
                .code = "own_server_unsafe",
                .text = N_(
                        "Your mail server and the relay talk at a port above 1023. Any user of this machine "
                        "can take such a port, and read your mail. They should use ports 26 and 27."),
                .remedy = N_("meshctl setup relay    prints the change for your server"),
        },
        {
                .code = "relay_mta_down",
                .headline = N_("YOUR RELAY DOESN'T ANSWER"),
                .text = N_("Your relay doesn't answer at port 25. Senders try another relay, or try again "
                           "later."),
                .quote = N_("The error was:"),
                .remedy = own_relay_remedy,
        },
        {
                .code = "relay_mta_down",
                .detail = "defers",
                .headline = N_("YOUR RELAY DEFERS ALL MAIL"),
                .text = N_("Your relay answers, but accepts no mail at present. Senders try another relay, "
                           "or try again later."),
                .quote = N_("Its reply was:"),
        },
        {
                .code = "pending",
                .detail = "relay_mta",
                .text = N_("The test of your relay did not run. So meshd doesn't know whether it answers."),
                .quote = N_("The last attempt ended with:"),
        },
        {
                .code = "domain_unclaimed",
                .text = N_("Mail for {domain} is deferred. Its MX leads to this machine, but it is not one "
                           "of your domains. Claim it if your server has its mailboxes, or is its backup MX. "
                           "Otherwise ask its owner to delete that MX record."),
                .remedy = "meshctl domain add {domain}",
        },
        {
                .code = "domain_unclaimed",
                .detail = "queued",
                .text = N_("{member} reports queued mail for {domain}, which is not in your list of domains. "
                           "This can happen after restoring an old backup. If the domain is yours, add it "
                           "before that mail expires."),
        },
        {
                .code = "certificate_unusable",
                .text = N_("The relay cannot load your TLS certificate. A file is missing, or the key does "
                           "not match. The relay is using the last working certificate, or a self-signed one "
                           "if there was none."),
                .remedy =
                        N_("renew the certificate. To see its files, run: meshctl config get certificate\nIf "
                           "they have moved, run: meshctl config set certificate KEY_FILE CHAIN_FILE\nIf you "
                           "no longer have one, run: meshctl config set certificate none"),
        },
        {
                .code = "certificate_unusable",
                .detail = "expiring",
                .text = N_("Your TLS certificate is about to expire, or has expired. Senders that verify it "
                           "cannot deliver to this relay after it expires."),
        },
        {
                .code = "renewal_overdue",
                .text = N_("The relay's certificate could not be renewed. It is not valid, or expires within "
                           "14 days. Senders that follow a friend's MTA-STS policy need it."),
                .remedy = "meshctl setup certificate",
        },
        {
                .code = "observe_mode",
                .text = N_("meshd only observes. It writes nothing."),
                .remedy = "meshctl config set observe no",
        },
        {
                .code = "draining",
                .text = N_("This relay is draining: it asks your friends to leave it out of DNS. It accepts "
                           "the mail that still comes."),
                .remedy = N_("meshctl drain off    if senders are to use it again\nIf it is leaving, this "
                             "says what is left to do: meshctl leave"),
        },
        {
                .code = "leaving",
                .headline = N_("THIS SERVER IS LEAVING THE MESH"),
                .text = N_(
                        "This server no longer accepts mail for friends. It still delivers any queued mail."),
                .remedy = N_("meshctl leave    lists the remaining steps"),
        },
        {
                .code = "queue_listing_failed",
                .text = N_("meshd can't list the queue of your relay. So it can't enforce queue quotas, and "
                           "the relay may defer all mail for a home that is away."),
                .quote = N_("The error was:"),
                .remedy = own_relay_remedy,
        },
        {
                .code = "state_not_writable",
                .text = N_("The relay's lookup tables can't be written."),
                .quote = N_("The error was:"),
                .remedy = N_("chown -hR meshd /var/lib/meshd/*\nIf that doesn't help, and this server has a "
                             "relay, type: meshctl setup relay"),
        },
        {
                .code = "state_not_writable",
                .detail = "roster",
                .text = N_("The list of your relays can't be written. So the ingress refuses a new relay, "
                           "which queues your mail."),
                .quote = N_("The error was:"),
        },
        {
                .code = "zone_update_failed",
                .text = N_("meshd can't update the zone {pool}, which stays as it was. Please report this as "
                           "a bug."),
                .quote = N_("The error was:"),
        },
        {
                .code = "public_address_changed",
                .text = N_("The public address of this server has changed from {public_address} to "
                           "{address}. Until your DNS says so, others may refuse what you send."),
                .remedy = N_("1. In your DNS, write {address} wherever {public_address} stands, such as in A "
                             "and SPF records.\n2. Ask your provider for the same reverse name (PTR) as "
                             "before.\n3. If you run tinc by hand, all your friends and you type: sed -i "
                             "'s/\\b{public_address}\\b/{address}/' /etc/tinc/*/hosts/*\n4. Tell meshd the "
                             "new address. Only you type: sed -i 's/\\b{public_address}\\b/{address}/' "
                             "/etc/meshd/*/meshd.conf\n5. Send your friends the new line from meshctl key, "
                             "to paste into meshctl friend add.\n{if auto_address}If it changes often, type: "
                             "meshctl config set public_address auto"),
        },
        {
                .code = "public_address_unknown",
                .text = N_(
                        "meshd can't find this server's public IPv4 address. Behind NAT, \"auto\" needs the "
                        "VPN of meshctl init, and a link over IPv4 with a publisher or with two friends."),
                .remedy = N_("give your router a name in dynamic DNS. Then type: meshctl config set "
                             "public_address NAME"),
        },
        {
                .code = "public_host_unresolved",
                .text = N_("{host} should lead to this server's public address, but the lookup fails. meshd "
                           "keeps the last address that it knew."),
                .quote = N_("The error was:"),
                .remedy = N_("let your router or your client for dynamic DNS update {host}"),
        },
        {
                .code = "pending",
                .detail = "port25",
                .text = N_("The publishers are testing whether the Internet reaches this server. This takes "
                           "some minutes."),
        },
        {
                .code = "port25_unreachable",
                .text = N_("Your relay is not reachable from the Internet at {public_address}, port 25."),
                .remedy = N_("is that your public address? Then let port 25 through at your firewall and "
                             "your router, and ask whether your provider blocks it.\nIf it is not, type: "
                             "meshctl config set public_address ADDRESS"),
        },
        {
                .code = "open_relay",
                .headline = N_("YOUR MAIL SERVER IS AN OPEN RELAY"),
                .text = N_(
                        "Your mail server is an open relay: at {address}, port {home_port}, it accepts mail "
                        "from strangers for any domain. In a container that happens when it trusts its "
                        "gateway. Behind a port proxy, such as docker-proxy, every client has that "
                        "address."),
                .remedy = N_("publish the port for IPv4 only: write 0.0.0.0:{home_port}:25 in place of "
                             "{home_port}:25, and start the container anew.\n"
                             "In mailcow.conf, that is 0.0.0.0:{home_port} as SMTP_PORT.\n"
                             "If you have done so, restart Docker, which restores its firewall rules: "
                             "systemctl restart docker\n"
                             "With a rootless container, write 127.0.0.1:{home_port}:25. Without a "
                             "container, limit the networks that your server trusts.\n"
                             "Then type: meshctl check"),
        },
        {
                .code = "client_hidden_remote",
                .text = N_("Your mail server is on another machine. It sees this machine's address, not the "
                           "sender's. So honest mail may fail SPF there, and blocklists don't work. If it "
                           "trusts this machine, forged mail passes."),
                .remedy = N_("give that server a port with the PROXY protocol, for this machine only.\nThen "
                             "type: meshctl config set home HOST PORT proxy"),
        },

        /* Warnings about the DNS of own domains */
        {
                .code = "dns_self_hosted_only",
                .text = N_("This machine is the only name server of {domain}. While it is down, senders "
                           "can't find your MX, so your relays can't queue your mail."),
                .remedy = N_("let a friend's name server be a secondary for the zone {domain}. Then add it "
                             "to the name servers at your registrar.\nThen type: meshctl check"),
        },

        /* Warnings about the pool's name servers */
        {
                .code = "own_ns_not_set_up",
                .text = N_("{pool} has no NS record for your name server yet."),
                .remedy = "meshctl setup publisher",
        },
        {
                .code = "own_ns_frozen",
                .text = N_("You no longer publish {pool}, but senders still ask your name server {host}. Its "
                           "copy of the zone is getting old."),
                .remedy = N_("ask a friend who runs a relay to type: meshctl setup publisher\nYours is the only "
                             "name server that answers. Keep it and its NS record until another does."),
                .removal = N_("ask the friend who has the domain {parent} to delete this DNS record: {pool}. "
                              "NS {host}."),
        },
        {
                .code = "publisher_reaches_nobody",
                .headline = N_("THIS PUBLISHER REACHES NO RELAY"),
                .text = N_(
                        "This server reaches no other relay on port 25, although {member} says that its "
                        "relay is up. So your copy of the zone may lack working relays, or keep dead ones."),
                .quote = N_("The test of {member} ended with:"),
                .remedy = N_("allow outgoing connections to port 25 here.\nIf they are allowed, ask {member} "
                             "to type: meshctl doctor"),
        },
        {
                .code = "own_ns_not_set_up",
                .detail = "no_transfer",
                .text = N_("Your name server doesn't transfer the zone {pool} from meshd."),
        },
        {
                .code = "single_name_server",
                .text = N_("{pool}, the zone of your community, has only one name server. If it stops, "
                           "everybody's mail is deferred, and bounces after some days."),
                .remedy = N_("ask {member} to type: meshctl setup publisher"),
                .unknown_member = N_("a friend who runs a relay"),
        },
        {
                .code = "no_second_publisher",
                .text = N_("{pool} has only one name server, and no other relay could run a second. If it "
                           "stops, mail is deferred, and bounces after some days."),
        },
        {
                .code = "own_ns_down",
                .text = N_("Your name server doesn't answer."),
                .quote = N_("The error was:"),
                .remedy = N_("meshctl setup publisher\nIf that doesn't help, let port 53 through at your firewall "
                             "and your router, for UDP and TCP."),
        },
        {
                .code = "ns_stale",
                .text = N_(
                        "The name server {host} has an old copy of {pool}. This began {since} or earlier."),
                .remedy = N_("ask who runs {host} to let it transfer the zone from the name server of "
                             "{member} again"),
                .unknown_member = N_("its publisher"),
        },
        {
                .code = "dnssec_ready",
                .text = N_("Every name server serves a signed copy of {pool}. With DS records in {parent}, "
                           "senders can verify the relays (DANE)."),
                .remedy = "meshctl dnssec",
        },
        {
                .code = "ds_not_validated",
                .text = N_(
                        "This server can't validate the DS records of {pool}. So it keeps the keys that "
                        "it has: it learns no new publisher's, and drops no stolen one. If its clock is "
                        "more than a week off, or the parent zone has not answered since meshd started, it "
                        "signs no new zone."),
                .quote = N_("The error was:"),
                .remedy = N_("check the clock, and the resolver in /etc/resolv.conf. For the root's key, "
                             "type: apt install --reinstall dns-root-data"),
        },
        {
                .code = "ns_faulty",
                .text = N_("Resolvers that validate reject answers of the name server {host}: {detail}. Some "
                           "don't try another server."),
                .remedy = "{ask}meshctl doctor",
                .unknown_member = N_("its operator"),
                .removal = N_("ask the friend who has the domain {parent} to delete this DNS record: {pool}. "
                              "NS {host}."),
        },
        {
                .code = "ns_faulty",
                .detail = "down",
                .text = N_("The name server {host} doesn't answer."),
                .quote = N_("The error was:"),
        },
        {
                .code = "ns_faulty",
                .detail = "abandoned",
                .text = N_("The name server {host} doesn't answer any more. It was run by {member}."),
        },
        {
                .code = "ns_faulty",
                .detail = "publisher_silent",
                .text = N_("The name server {host} answers, but meshd of {member} is silent. So its copy of "
                           "{pool} gets old. Mail can be deferred, or bounce."),
        },
        {
                .code = "ns_faulty",
                .detail = "expiring",
                .text = N_("The name server {host} has an old copy of {pool}. Days until its signatures "
                           "expire: {count}."),
        },
        {
                .code = "mx_without_tlsa",
                .text = N_("{host}, an MX of {domain}, has no TLSA record that senders can validate. An "
                           "attacker on the path can pose as that host, so DANE doesn't protect the domain."),
                .remedy = N_("if that host is in the pool, type: meshctl dnssec\nIf not, publish a TLSA "
                             "record at _25._tcp.{host} in a signed zone"),
        },
        {
                .code = "no_path_to_publishers",
                .headline = N_("YOU HAVE NO WAY TO THE PUBLISHERS"),
                .text = N_(
                        "None of your friends leads to a publisher of {pool}. Changes to your relays don't "
                        "reach DNS. Your name in the pool ends 14 days after the last way was lost, and "
                        "mail to it then bounces."),
                .remedy = N_("exchange keys with a publisher, or with a friend of one. Each of you types: "
                             "meshctl friend add"),
        },
        {
                .code = "single_path_to_publishers",
                .text = N_("You reach the publishers only through {member}. While that server is down, "
                           "changes to your relays don't reach DNS."),
                .remedy = N_("make a second friend, best a publisher. meshctl members lists them. With its "
                             "name, type: meshctl friend add NAME"),
        },

        /* Warnings about friends and their mail */
        {
                .code = "friend_left",
                .text = N_("{member} has left the community, and no longer relays for you. You don't have to "
                           "change your MX."),
                .remedy =
                        N_("meshctl block {handle}    after an hour, if meshctl queue shows no mail for you "
                           "at {member}"),
        },
        {
                .code = "friend_removed_us",
                .text = N_(
                        "{member} no longer has you as a friend. You carry no new mail for each other. Mail "
                        "that is queued is still delivered, unless {member} blocks you."),
                .remedy = N_("if that is a mistake, give {member} the line that meshctl key prints\n"
                             "Otherwise type: meshctl friend remove {handle}"),
        },
        {
                .code = "former_friend_away",
                .text = N_("{member} is no longer your friend, and its server accepts no mail from here. "
                           "Messages queued for {domain}: {count}. They are delivered if it is back within "
                           "16 days of its removal. Otherwise they expire and bounce."),
                .quote = N_("The last attempt to deliver to {member} ended with:"),
                .remedy = N_(
                        "ask {member} whether that server comes back. If so, wait\n"
                        "If not, they can follow the MX, where they fail SPF and may be refused. For that, "
                        "type: meshctl queue forward {handle}"),
        },
        {
                .code = "friend_behind_nat",
                .text = N_("You and {member} are not connected, because both servers are behind NAT: neither "
                           "has a public IPv4 address that the other could reach. Your other friends are not "
                           "affected."),
                .remedy = N_("1. One of you forwards port 655 (TCP and UDP) from the router to the "
                             "server.\n2. That one types: meshctl config set public_address auto\n3. No "
                             "common friend who is a publisher, nor two others? Then use a name in dynamic "
                             "DNS in place of auto, and give the other the new line of: meshctl key"),
        },
        {
                .code = "friend_address_changed",
                .text = N_("{member} announces the VPN address {address}. Your friends file has another one, "
                           "and its mail still goes there. Ask {member} whether the change is intended."),
                .remedy = N_("meshctl friend add {handle}    to use the new address"),
        },
        {
                .code = "relay_withdrawn",
                .text = N_("{member} is out of DNS, because test messages through it fail: {detail}. It "
                           "returns by itself when one arrives."),
                .quote = N_("The last one through {member} ended with:"),
                .remedy = N_("ask {member} to type: meshctl status"),
                .removal = N_("ask {member} to run: meshctl status\nIf that relay is gone for good, run: "
                              "meshctl friend deny {handle}"),
                .own_remedy = own_relay_remedy,
        },
        {
                .code = "relay_withdrawn",
                .detail = "mta_down",
                .text = N_("{member} is out of DNS, because it reports a fault at its port 25. It returns by "
                           "itself when that is mended."),
        },
        {
                .code = "relay_withdrawn",
                .detail = "absent",
                .text = N_("{member} has been unreachable for more than two days and is out of DNS. It will "
                           "relay for you again when it reconnects."),
        },
        {
                .code = "messages_on_hold",
                .text = N_("{member} reports that messages for {domain} are on hold there."),
                .remedy = "{ask}meshctl queue release {domain}",
        },
        {
                .code = "queued_mail_lost",
                .text = N_("{member} reports that the queue of its relay was deleted {since}. Your mail in "
                           "it is lost, and its senders are not told. Your messages at the last count before "
                           "that: {count}."),
                .remedy = N_("for two days, the log there says who wrote to you. Ask {member} to type: "
                             "meshctl service log relay"),
        },
        {
                .code = "queue_deleted",
                .text = N_("The queue of your relay was deleted {since}. The mail in it is lost, and its "
                           "senders are not told. Messages at the last count before that: {count}."),
                .remedy = N_("meshctl service log relay    shows for two days who wrote to whom\nTell your "
                             "friends who wrote to them, so that they can ask for that mail again."),
        },
        {
                .code = "mail_expiring",
                .text = N_("Mail for {member} is about to expire. The oldest message in this relay's queue "
                           "will bounce after {expired}. Queued messages: {count}."),
                .caveat = N_("The queue lifetime is already at its maximum."),
                .remedy = N_("{if no_detail}meshctl config set queue_lifetime 100    keeps queued mail for "
                             "100 days\n"
                             "Contact {member}, who can save copies of the mail by running: meshctl rescue "
                             "FILE Maildir"),
                .own_remedy = N_("{if no_detail}meshctl config set queue_lifetime 100    keeps queued mail "
                                 "for 100 days\n"
                                 "meshctl rescue Maildir    saves copies of the mail"),
        },
        {
                .code = "mail_expired",
                .text = N_(
                        "{member} reports that mail for you expired in its queue. Expired messages: {count}, "
                        "most recently on {expired}. The senders may not have received a bounce."),
                .remedy = N_("if you were expecting mail, ask the senders to resend it\n"
                             "Before another long outage: {ask}meshctl config set queue_lifetime 100"),
        },
        {
                .code = "friend_mail_expired",
                .text = N_("Mail for {member} expired in this relay's queue. Expired messages: {count}, most "
                           "recently on {expired}. The senders may not have received a bounce."),
                .remedy = N_("tell {member}, whose server reports this only once it reconnects, and only "
                             "with version 2.0 or later"),
        },
        {
                .code = "absence_notice_failed",
                .text = N_("This relay cannot deliver mail to {member}, and cannot send a notice to that "
                           "friend's alert address either. It retries every hour."),
                .quote = N_("The last attempt ended with:"),
                .remedy = N_("contact {member} some other way. This warning ends when the notice or the mail "
                             "is delivered"),
        },
        {
                .code = "friend_not_connected",
                .text = N_("{member} is not connected. It may be down, or it may have an old address for "
                           "this server."),
                .remedy = N_("check that this server's public address is still {public_address}.\nIf it has "
                             "moved, paste its new key line into meshctl friend add at {member}. To print "
                             "that line, run: meshctl key"),
        },
        {
                .code = "friend_home_down",
                .text = N_("The server of {member} accepts no mail from this relay. This began {since} or "
                           "earlier."),
                .quote = N_("The last attempt to deliver to {member} ended with:"),
        },
        {
                .code = "friend_quota_used_up",
                .text = N_("This relay queues no more mail for {member}: the queue quota of {member} is used "
                           "up. Messages queued here for {member}: {count}."),
                .remedy = N_("meshctl queue    shows why they are not delivered\nIf your disk has space for "
                             "more, type: meshctl config set queue_quota MESSAGES MIB {handle}"),
        },
        {
                .code = "blocked_mail_on_hold",
                .text = N_("You have blocked {member}, and accept no new mail for it. Messages for {domain} "
                           "that arrived before: {count}. They stay on hold until you release them or they "
                           "expire."),
                .remedy =
                        N_("meshctl queue release {handle}    delivers them to its server. It stays blocked"),
        },

        /* Warnings about others who want something */
        {
                .code = "friend_request",
                .text = N_("A member that calls itself {member} asks to be your friend. Anybody can choose "
                           "any name, so compare this key with the person: {key}"),
                .remedy = N_("meshctl friend add {handle}{as}    if you know this person, and the key is "
                             "right\nIf not, type: meshctl block {handle}"),
        },
        {
                .code = "unknown_peer",
                .text = N_("Somebody whom you don't know wants to connect, from {address}."),
                .remedy = N_("ask for the line that meshctl key prints there. Then type: meshctl friend add"),
        },

        {.code = NULL},
};
