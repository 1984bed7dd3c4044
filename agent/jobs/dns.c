/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Questions to public DNS. Who serves a zone the resolvers are asked for; what counts is asked of the zone's
 * own servers, by TCP, so that nobody forges it without standing in the way. Two of them have to say the
 * same, or the only one.
 */
#include "agent/jobs/worker.h"

#include <ldns/ldns.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/time.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include "proto/util/alloc.h"

enum { HOSTS_MAX = 8, ANSWER_MAX = 2048, TIMEOUT_S = 2, LOOK_S = 15, JOB_S = 45 };

static time_t ends;
static const struct settings *settings;

/* --- small tools over ldns -------------------------------------------------------------------------------
 */

static ldns_resolver *asker(const struct address *server, bool by_tcp, bool recurse)
{
	ldns_resolver *resolver = ldns_resolver_new();
	ldns_rdf *address = ldns_rdf_new_frm_str(
	        server->length == ADDRESS_V4_BYTES ? LDNS_RDF_TYPE_A : LDNS_RDF_TYPE_AAAA,
	        address_text(server).text);

	ldns_resolver_set_timeout(resolver, (struct timeval){.tv_sec = TIMEOUT_S});
	ldns_resolver_set_retry(resolver, 1);
	ldns_resolver_set_usevc(resolver, by_tcp);
	ldns_resolver_set_recursive(resolver, recurse);
	ldns_resolver_set_dnssec(resolver, false);
	ldns_resolver_push_nameserver(resolver, address);
	ldns_rdf_deep_free(address);
	/* Many routers let nobody inside come back by the public address. */
	if (settings != NULL && address_compare(server, &settings->public4) == 0) {
		address = ldns_rdf_new_frm_str(LDNS_RDF_TYPE_A, "127.0.0.1");
		ldns_resolver_push_nameserver(resolver, address);
		ldns_rdf_deep_free(address);
		ldns_resolver_set_random(resolver, false);
	}
	return resolver;
}

/* NULL: no answer, or one that says no. */
static ldns_pkt *ask(ldns_resolver *resolver, const char *name, ldns_rr_type type, char reason[REASON_SIZE])
{
	ldns_rdf *owner = time(NULL) < ends ? ldns_dname_new_frm_str(name) : NULL;
	ldns_pkt *answer = NULL;
	ldns_pkt_rcode code;

	if (owner == NULL ||
	        ldns_resolver_query_status(&answer, resolver, owner, type, LDNS_RR_CLASS_IN,
	                ldns_resolver_recursive(resolver) ? LDNS_RD : 0) != LDNS_STATUS_OK ||
	        answer == NULL) {
		snprintf(reason, REASON_SIZE, "%s", "no answer");
		ldns_rdf_deep_free(owner);
		return NULL;
	}
	ldns_rdf_deep_free(owner);
	code = ldns_pkt_get_rcode(answer);
	if (code == LDNS_RCODE_NOERROR || code == LDNS_RCODE_NXDOMAIN)
		return answer;
	snprintf(reason, REASON_SIZE, "%s",
	        code == LDNS_RCODE_REFUSED    ? "REFUSED"
	        : code == LDNS_RCODE_SERVFAIL ? "SERVFAIL"
	                                      : "an error");
	ldns_pkt_free(answer);
	return NULL;
}

/* The number-th value of a record as text, a name in lower case and without its dot. */
static bool get(const ldns_rr *record, size_t number, char *out, size_t size)
{
	char *text = ldns_rr_rdf(record, number) != NULL ? ldns_rdf2str(ldns_rr_rdf(record, number)) : NULL;
	size_t length = text != NULL ? strlen(text) : 0;

	if (length == 0 || length >= size) {
		free(text);
		return false;
	}
	for (size_t i = 0; i <= length; i++)
		out[i] = text[i] >= 'A' && text[i] <= 'Z' ? (char)(text[i] + 32) : text[i];
	if (length > 1 && out[length - 1] == '.')
		out[length - 1] = '\0';
	free(text);
	return true;
}

static unsigned collect(const ldns_rr_list *list, ldns_rr_type type, size_t number,
        char (*out)[DOMAIN_LENGTH_MAX + 1], unsigned count)
{
	for (size_t i = 0; i < ldns_rr_list_rr_count(list) && count < HOSTS_MAX; i++) {
		const ldns_rr *record = ldns_rr_list_rr(list, i);

		if (ldns_rr_get_type(record) == type)
			count += get(record, number, out[count], sizeof *out);
	}
	return count;
}

/* --- resolvers -------------------------------------------------------------------------------------------
 */

static ldns_resolver *open_resolver(const struct config *config)
{
	ldns_resolver *resolver = NULL;

	if (config->resolver_count == 0) {
		ldns_resolver_new_frm_file(&resolver, NULL);
	} else {
		resolver = asker(&config->resolvers[0], false, true);
		for (unsigned i = 1; i < config->resolver_count; i++) {
			const struct address *address = &config->resolvers[i];
			ldns_rdf *more = ldns_rdf_new_frm_str(
			        address->length == ADDRESS_V4_BYTES ? LDNS_RDF_TYPE_A : LDNS_RDF_TYPE_AAAA,
			        address_text(address).text);

			ldns_resolver_push_nameserver(resolver, more);
			ldns_rdf_deep_free(more);
		}
	}
	if (resolver == NULL)
		return NULL;
	ldns_resolver_set_timeout(resolver, (struct timeval){.tv_sec = TIMEOUT_S});
	ldns_resolver_set_retry(resolver, 2);
	ldns_resolver_set_recursive(resolver, true); /* from a file it isn't, and many refuse that */
	ldns_resolver_set_dnssec(resolver, false);
	return resolver;
}

/* Who serves the zone that a name is in. */
static unsigned find_hosts(ldns_resolver *resolver, const char *name, char (*hosts)[DOMAIN_LENGTH_MAX + 1],
        char reason[REASON_SIZE])
{
	for (; name != NULL && *name != '\0';
	        name = strchr(name, '.') != NULL ? strchr(name, '.') + 1 : NULL) {
		ldns_pkt *answer = ask(resolver, name, LDNS_RR_TYPE_NS, reason);
		unsigned count;

		if (answer == NULL)
			return 0;
		count = collect(ldns_pkt_answer(answer), LDNS_RR_TYPE_NS, 0, hosts, 0);
		ldns_pkt_free(answer);
		if (count > 0)
			return count;
	}
	snprintf(reason, REASON_SIZE, "%s", "no name server is found for it");
	return 0;
}

static unsigned find_addresses(ldns_resolver *resolver, const char *host, struct address out[2])
{
	static const ldns_rr_type types[] = {LDNS_RR_TYPE_A, LDNS_RR_TYPE_AAAA};
	char reason[REASON_SIZE], text[HOSTS_MAX][DOMAIN_LENGTH_MAX + 1];
	unsigned count = 0;

	for (unsigned i = 0; i < 2; i++) {
		ldns_pkt *answer = ask(resolver, host, types[i], reason);

		if (answer == NULL)
			continue;
		if (collect(ldns_pkt_answer(answer), types[i], 0, text, 0) > 0 &&
		        address_parse(text[0], strlen(text[0]), &out[count]) == RESULT_OK &&
		        address_is_usable_host(&out[count]))
			count++;
		ldns_pkt_free(answer);
	}
	return count;
}

/* Whatever the answer is: some resolvers know nothing of the root. */
static bool answers(ldns_resolver *resolver)
{
	ldns_rdf *root = ldns_dname_new_frm_str(".");
	ldns_pkt *answer = NULL;
	bool is = ldns_resolver_query_status(&answer, resolver, root, LDNS_RR_TYPE_NS, LDNS_RR_CLASS_IN,
	                  LDNS_RD) == LDNS_STATUS_OK;

	ldns_pkt_free(answer);
	ldns_rdf_deep_free(root);
	return is;
}

static void wake(int number)
{
	(void)number;
}

/* Calls it for each line that came, with the two names that stand there; "": there is none. Each has a
 * process, so that a name server that is silent holds up nobody else. */
static int for_each(const struct job_input *input, int lasts_s,
        void (*call)(ldns_resolver *resolver, const char *name, const char *second))
{
	ldns_resolver *resolver = open_resolver(&input->config);
	struct lines lines = lines_of(bytes_of(input->text, input->length));
	struct line line;

	settings = &input->config.settings;
	if (resolver == NULL || !answers(resolver)) {
		printf("no resolver that %s names answers\n",
		        input->config.resolver_count > 0 ? "meshd.conf" : "/etc/resolv.conf");
		return 1;
	}
	while (lines_next(&lines, &line)) {
		char names[2][DOMAIN_LENGTH_MAX + 1] = {"", ""};

		for (unsigned i = 0; i < 2 && i < line.count; i++)
			snprintf(names[i], sizeof *names, "%.*s", (int)line.fields[i].length,
			        (const char *)line.fields[i].data);
		if (fork() != 0)
			continue;
		/* ldns waits anew for each byte, and a server could send one a second. A signal ends its
		 * wait. */
		ends = time(NULL) + lasts_s;
		signal(SIGALRM, wake);
		setitimer(ITIMER_REAL,
		        &(struct itimerval){.it_value.tv_sec = lasts_s + 1, .it_interval.tv_sec = 1}, NULL);
		call(resolver, names[0], names[1]);
		fflush(stdout);
		_exit(0);
	}
	while (wait(NULL) > 0)
		;
	ldns_resolver_deep_free(resolver);
	return 0;
}

/* --- mx --------------------------------------------------------------------------------------------------
 */

static int compare_lines(const void *a, const void *b)
{
	return strcmp(a, b);
}

/* What one server says, in an order of its own: equal answers are equal texts. */
static bool ask_mx(
        const struct address *server, const char *domain, char out[ANSWER_MAX], char reason[REASON_SIZE])
{
	ldns_resolver *resolver = asker(server, true, false);
	ldns_pkt *answer = ask(resolver, domain, LDNS_RR_TYPE_MX, reason);
	char lines[16][DOMAIN_LENGTH_MAX + 32];
	unsigned count = 0;
	bool is_good = answer != NULL && ldns_pkt_aa(answer);

	if (answer != NULL && !is_good)
		snprintf(reason, REASON_SIZE, "%s", "it isn't an authority for the zone");
	out[0] = '\0';
	for (size_t i = 0; is_good && i < ldns_rr_list_rr_count(ldns_pkt_answer(answer)) && count < 16; i++) {
		const ldns_rr *record = ldns_rr_list_rr(ldns_pkt_answer(answer), i);
		char preference[16], host[DOMAIN_LENGTH_MAX + 1];

		if (ldns_rr_get_type(record) == LDNS_RR_TYPE_MX &&
		        get(record, 0, preference, sizeof preference) && get(record, 1, host, sizeof host))
			snprintf(lines[count++], sizeof *lines, "%5s %s", preference, host);
	}
	qsort(lines, count, sizeof *lines, compare_lines);
	for (unsigned i = 0; i < count && strlen(out) + sizeof *lines + DOMAIN_LENGTH_MAX + 8 < ANSWER_MAX;
	        i++)
		sprintf(out + strlen(out), "%s mx %s\n", domain, lines[i] + strspn(lines[i], " "));
	if (is_good && count == 0)
		snprintf(out, ANSWER_MAX, "%.200s none\n", domain);
	if (answer != NULL)
		ldns_pkt_free(answer);
	ldns_resolver_deep_free(resolver);
	return is_good;
}

/* All of these have the address of this machine. */
static bool are_here(ldns_resolver *resolver, char (*hosts)[DOMAIN_LENGTH_MAX + 1], unsigned count)
{
	for (unsigned i = 0; i < count; i++) {
		struct address addresses[2];
		unsigned address_count = find_addresses(resolver, hosts[i], addresses);

		if (address_count == 0)
			return false; /* nobody knows where this one is */
		for (unsigned k = 0; k < address_count; k++) {
			if (address_compare(&addresses[k], &settings->public4) != 0 &&
			        address_compare(&addresses[k], &settings->public6) != 0)
				return false;
		}
	}
	return count > 0;
}

static void mx_status(ldns_resolver *resolver, const char *domain, const char *nothing)
{
	char hosts[HOSTS_MAX][DOMAIN_LENGTH_MAX + 1], answers[HOSTS_MAX][ANSWER_MAX],
	        reason[REASON_SIZE] = "", told[REASON_SIZE * 2] = "";
	unsigned count, good = 0;

	(void)nothing;
	count = find_hosts(resolver, domain, hosts, reason);
	if (settings_claims(settings, domain) && are_here(resolver, hosts, count))
		printf("%s served-only-here\n", domain);
	for (unsigned i = 0; i < count; i++) {
		struct address addresses[2];
		unsigned address_count = find_addresses(resolver, hosts[i], addresses);

		if (address_count == 0)
			snprintf(reason, sizeof reason, "%s", "it has no address");
		for (unsigned k = 0; k < address_count; k++) {
			if (!ask_mx(&addresses[k], domain, answers[good], reason))
				continue;
			for (unsigned other = 0; other < good; other++) {
				if (strcmp(answers[other], answers[good]) != 0)
					continue;
				fputs(answers[good], stdout);
				return;
			}
			good++;
			reason[0] = '\0';
			break;
		}
		if (reason[0] != '\0')
			snprintf(told, sizeof told, "%.150s: %s", hosts[i], reason);
	}
	if (good == 1 && count == 1)
		fputs(answers[0], stdout);
	else if (good > 1)
		printf("%s no-quorum %s\n", domain, "its name servers don't agree");
	else
		printf("%s %s %s\n", domain, good == 0 ? "no-answer" : "no-quorum",
		        told[0] != '\0' ? told : reason);
}

int job_mx_lookup(const struct job_input *input)
{
	return for_each(input, LOOK_S, mx_status);
}

/* --- name servers of the pool ----------------------------------------------------------------------------
 */

struct referral {
	char hosts[HOSTS_MAX][DOMAIN_LENGTH_MAX + 1];
	unsigned count;
	ldns_pkt *answer; /* with the addresses that came along */
	bool is_above; /* said by a server that doesn't hold the zone itself, or found in a copy of the zone
	                  above */
	struct address from;
};

/* What the zone above says, from a copy of it: as a referral would say it. NULL: nothing, or it isn't given
 * to us. */
static ldns_pkt *copy_referral(const struct address *server, const char *pool)
{
	ldns_resolver *resolver = asker(server, true, false);
	ldns_rdf *above = ldns_dname_new_frm_str(strchr(pool, '.') + 1),
	         *owner = ldns_dname_new_frm_str(pool);
	ldns_pkt *found = ldns_pkt_new();
	ldns_rr *record;

	if (ldns_axfr_start(resolver, above, LDNS_RR_CLASS_IN) == LDNS_STATUS_OK) {
		while (time(NULL) < ends && (record = ldns_axfr_next(resolver)) != NULL) {
			if (ldns_rr_get_type(record) == LDNS_RR_TYPE_NS &&
			        ldns_dname_compare(ldns_rr_owner(record), owner) == 0)
				ldns_pkt_push_rr(found, LDNS_SECTION_AUTHORITY, record);
			else if (ldns_rr_get_type(record) == LDNS_RR_TYPE_A)
				ldns_pkt_push_rr(found, LDNS_SECTION_ADDITIONAL, record);
			else
				ldns_rr_free(record);
		}
	}
	if (ldns_rr_list_rr_count(ldns_pkt_authority(found)) == 0) {
		ldns_pkt_free(found);
		found = NULL;
	}
	ldns_rdf_deep_free(above);
	ldns_rdf_deep_free(owner);
	ldns_resolver_deep_free(resolver);
	return found;
}

static void read_referral(struct referral *referral)
{
	referral->count = collect(ldns_pkt_answer(referral->answer), LDNS_RR_TYPE_NS, 0, referral->hosts, 0);
	referral->count = collect(
	        ldns_pkt_authority(referral->answer), LDNS_RR_TYPE_NS, 0, referral->hosts, referral->count);
}

/* The zone above says who serves this one. A server that holds both answers for the lower one: others are
 * asked first, and then for a copy of the zone above. */
static bool find_referral(
        ldns_resolver *resolver, const char *pool, struct referral *referral, char reason[REASON_SIZE])
{
	char above[HOSTS_MAX][DOMAIN_LENGTH_MAX + 1];
	const char *parent = strchr(pool, '.') + 1;
	unsigned count = find_hosts(resolver, parent, above, reason);
	bool was_asked = false;

	*referral = (struct referral){.count = 0};
	for (unsigned i = 0; i < count && !referral->is_above; i++) {
		struct address addresses[2];
		unsigned address_count = find_addresses(resolver, above[i], addresses);

		for (unsigned k = 0; k < address_count && !referral->is_above; k++) {
			ldns_resolver *server = asker(&addresses[k], false, false);
			ldns_pkt *answer = ask(server, pool, LDNS_RR_TYPE_NS, reason);
			struct referral found = {.answer = answer, .from = addresses[k]};

			ldns_resolver_deep_free(server);
			if (answer == NULL)
				continue;
			was_asked = true;
			found.is_above = !ldns_pkt_aa(answer);
			read_referral(&found);
			if (found.count > 0 && (found.is_above || referral->count == 0)) {
				if (referral->answer != NULL)
					ldns_pkt_free(referral->answer);
				*referral = found;
			} else {
				ldns_pkt_free(answer);
			}
			break;
		}
	}
	if (referral->count > 0 && !referral->is_above) {
		ldns_pkt *copy = copy_referral(&referral->from, pool);

		if (copy != NULL) {
			ldns_pkt_free(referral->answer);
			referral->answer = copy;
			referral->is_above = true;
			read_referral(referral);
		}
	}
	return was_asked;
}

static bool find_glue(const struct referral *referral, const char *host, struct address *out)
{
	const ldns_rr_list *more = ldns_pkt_additional(referral->answer);

	for (size_t i = 0; i < ldns_rr_list_rr_count(more); i++) {
		const ldns_rr *record = ldns_rr_list_rr(more, i);
		char *owner = ldns_rdf2str(ldns_rr_owner(record)), text[DOMAIN_LENGTH_MAX + 1];
		bool is = owner != NULL && strncasecmp(owner, host, strlen(host)) == 0 &&
		          strcmp(owner + strlen(host), ".") == 0 &&
		          ldns_rr_get_type(record) == LDNS_RR_TYPE_A && get(record, 0, text, sizeof text) &&
		          address_parse(text, strlen(text), out) == RESULT_OK;

		free(owner);
		if (is)
			return true;
	}
	return false;
}

/* A sender who hears that there is no such host returns the letter. Silence proves nothing. */
static bool lacks(ldns_resolver *server, const char *host)
{
	char reason[REASON_SIZE], text[HOSTS_MAX][DOMAIN_LENGTH_MAX + 1];
	ldns_pkt *answer = host[0] != '\0' ? ask(server, host, LDNS_RR_TYPE_A, reason) : NULL;
	bool is = answer != NULL && collect(ldns_pkt_answer(answer), LDNS_RR_TYPE_A, 0, text, 0) == 0;

	ldns_pkt_free(answer);
	return is;
}

/* `mx`: a host that it has to know; "": none. */
static void put_server(const char *pool, const char *mx, const char *host, const struct address *address)
{
	ldns_resolver *server = asker(address, false, false);
	char reason[REASON_SIZE] = "", serial[DOMAIN_LENGTH_MAX + 1] = "0",
	     sponsor[DOMAIN_LENGTH_MAX + 1] = "-", name[DOMAIN_LENGTH_MAX + 8];
	ldns_pkt *soa = ask(server, pool, LDNS_RR_TYPE_SOA, reason), *txt;

	if (soa == NULL || !ldns_pkt_aa(soa) || ldns_rr_list_rr_count(ldns_pkt_answer(soa)) == 0) {
		printf("%s no-answer %s %s %s\n", pool, host, address_text(address).text,
		        reason[0] != '\0' ? reason : "it isn't an authority for the zone");
	} else {
		get(ldns_rr_list_rr(ldns_pkt_answer(soa), 0), 2, serial, sizeof serial);
		snprintf(name, sizeof name, "_by.%s", pool);
		txt = ask(server, name, LDNS_RR_TYPE_TXT, reason);
		if (txt != NULL && ldns_rr_list_rr_count(ldns_pkt_answer(txt)) > 0 &&
		        get(ldns_rr_list_rr(ldns_pkt_answer(txt), 0), 0, sponsor, sizeof sponsor) &&
		        sponsor[0] == '"') {
			memmove(sponsor, sponsor + 1, strlen(sponsor));
			sponsor[strcspn(sponsor, "\"")] = '\0';
		}
		ldns_pkt_free(txt);
		printf("%s server %s %s %s %s%s\n", pool, host, address_text(address).text, serial,
		        sponsor[0] != '\0' ? sponsor : "-", lacks(server, mx) ? " lacks-name" : "");
	}
	ldns_pkt_free(soa);
	ldns_resolver_deep_free(server);
}

static bool is_inside(const char *host, const char *zone)
{
	size_t length = strlen(host), zone_length = strlen(zone);

	return length > zone_length && host[length - zone_length - 1] == '.' &&
	       strcmp(host + length - zone_length, zone) == 0;
}

static void look_at_pool(ldns_resolver *resolver, const char *pool, const char *mx)
{
	char reason[REASON_SIZE] = "";
	struct referral referral;

	if (!find_referral(resolver, pool, &referral, reason))
		printf("%s failed %s\n", pool, reason);
	else if (referral.count == 0)
		printf("%s not-delegated\n", pool);
	else if (!referral.is_above)
		printf("%s shared-parent %s\n", pool, address_text(&referral.from).text);
	for (unsigned i = 0; i < referral.count; i++) {
		struct address addresses[2];

		/* A name inside of the zone is found only with the address beside it. IPv6 isn't everywhere,
		 * so it proves nothing. */
		if (find_glue(&referral, referral.hosts[i], &addresses[0]) ||
		        (!(referral.is_above && is_inside(referral.hosts[i], pool)) &&
		                find_addresses(resolver, referral.hosts[i], addresses) > 0 &&
		                addresses[0].length == ADDRESS_V4_BYTES))
			put_server(pool, mx, referral.hosts[i], &addresses[0]);
		else
			printf("%s no-answer %s - it has no IPv4 address there\n", pool, referral.hosts[i]);
	}
	if (referral.answer != NULL)
		ldns_pkt_free(referral.answer);
}

int job_delegation(const struct job_input *input)
{
	return for_each(input, JOB_S, look_at_pool);
}

/* The highest serial that this machine's name server has; 0: it has none. */
int job_serial(const struct job_input *input)
{
	const struct address local = {.length = ADDRESS_V4_BYTES, .bytes = {127, 0, 0, 1}};
	const struct address *places[] = {&local, &input->config.settings.public4};
	char pool[DOMAIN_LENGTH_MAX + 1], text[DOMAIN_LENGTH_MAX + 1], reason[REASON_SIZE];
	unsigned long highest = 0;

	ends = time(NULL) + JOB_S;
	snprintf(pool, sizeof pool, "%.*s", (int)strcspn(input->text, "\n"), input->text);
	for (unsigned i = 0; i < 2; i++) {
		ldns_resolver *server = places[i]->length > 0 ? asker(places[i], false, false) : NULL;
		ldns_pkt *answer = server != NULL ? ask(server, pool, LDNS_RR_TYPE_SOA, reason) : NULL;

		if (answer != NULL && ldns_rr_list_rr_count(ldns_pkt_answer(answer)) > 0 &&
		        get(ldns_rr_list_rr(ldns_pkt_answer(answer), 0), 2, text, sizeof text) &&
		        strtoul(text, NULL, 10) > highest)
			highest = strtoul(text, NULL, 10);
		ldns_pkt_free(answer);
		if (server != NULL)
			ldns_resolver_deep_free(server);
	}
	printf("%lu\n", highest);
	return 0;
}

/* A name's texts, as records. */
int job_texts(const struct job_input *input)
{
	ldns_resolver *resolver = open_resolver(&input->config);
	char name[DOMAIN_LENGTH_MAX + 1], reason[REASON_SIZE];
	ldns_pkt *answer;

	ends = time(NULL) + JOB_S;
	snprintf(name, sizeof name, "%.*s", (int)strcspn(input->text, "\n"), input->text);
	answer = resolver != NULL ? ask(resolver, name, LDNS_RR_TYPE_TXT, reason) : NULL;
	if (answer != NULL)
		ldns_rr_list_print(stdout, ldns_pkt_answer(answer));
	ldns_pkt_free(answer);
	ldns_resolver_deep_free(resolver);
	return 0;
}

/* --- for mails of ours -----------------------------------------------------------------------------------
 */

unsigned dns_exchangers(
        const struct config *config, const char *domain, char hosts[EXCHANGERS_MAX][DOMAIN_LENGTH_MAX + 1])
{
	ldns_resolver *resolver = open_resolver(config);
	char reason[REASON_SIZE];
	ldns_pkt *answer;
	unsigned count = 0;

	ends = time(NULL) + JOB_S;
	answer = resolver != NULL ? ask(resolver, domain, LDNS_RR_TYPE_MX, reason) : NULL;
	if (answer != NULL) {
		ldns_rr_list_sort(ldns_pkt_answer(answer));
		for (size_t i = 0;
		        i < ldns_rr_list_rr_count(ldns_pkt_answer(answer)) && count < EXCHANGERS_MAX; i++)
			count += get(ldns_rr_list_rr(ldns_pkt_answer(answer), i), 1, hosts[count],
			                 sizeof *hosts) &&
			         domain_check(hosts[count], strlen(hosts[count])) == RESULT_OK;
		ldns_pkt_free(answer);
	}
	if (count == 0)
		snprintf(hosts[count++], sizeof *hosts, "%s", domain);
	if (resolver != NULL)
		ldns_resolver_deep_free(resolver);
	return count;
}
