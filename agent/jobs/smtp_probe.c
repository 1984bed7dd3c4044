/* SPDX-License-Identifier: GPL-3.0-or-later
 *
 * Questions to mail servers: a relay as a stranger asks it, a member's home, and this machine's own.
 */
#include "agent/jobs/worker.h"

#include <errno.h>
#include <netdb.h>
#include <netinet/tcp.h>
#include <sodium.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "agent/jobs/smtp_client.h"
#include "agent/jobs/spawn.h"
#include "agent/net/sockaddr.h"

enum { SMTP_PORT = 25, LET_OUT_PORT = 2587, RANDOM_BYTES = 6 };

/* The name with which this machine says hello: its host name, if that has a dot. */
static void own_name(const struct config *config, char *out, size_t size)
{
	if (gethostname(out, size) != 0 || strchr(out, '.') == NULL)
		snprintf(out, size, "%s.invalid", config->settings.name);
}

/* A recipient that nobody has. */
static const char *nobody(void)
{
	static char name[2 * RANDOM_BYTES + 8];
	uint8_t drawn[RANDOM_BYTES];

	randombytes_buf(drawn, sizeof drawn);
	memcpy(name, "mesh-", 5);
	sodium_bin2hex(name + 5, sizeof name - 5, drawn, sizeof drawn);
	return name;
}

/* What an answer to RCPT means. A relay that asks the home quotes it. */
static const char *judge(const struct smtp *smtp)
{
	static const char *const denied[] = {
	        "elay access denied", "elay not permitted", "elaying denied", "not relay"};

	if (smtp->code / 100 == 2)
		return "accepted";
	if (smtp->code / 100 == 4)
		return strstr(smtp->text, "verification in progress") != NULL ? "verified" : "deferred";
	for (unsigned i = 0; i < sizeof denied / sizeof *denied; i++) {
		if (strstr(smtp->text, denied[i]) != NULL && strstr(smtp->text, "said:") == NULL)
			return "rejected";
	}
	return smtp->code / 100 == 5 ? "verified" : "deferred";
}

static struct line first_line(const struct job_input *input, struct lines *lines)
{
	struct line line = {.count = 0};

	*lines = lines_of(bytes_of(input->text, input->length));
	lines_next(lines, &line);
	return line;
}

static bool field_text(const struct line *line, unsigned field, char *out, size_t size)
{
	if (field >= line->count || line->fields[field].length >= size)
		return false;
	memcpy(out, line->fields[field].data, line->fields[field].length);
	out[line->fields[field].length] = '\0';
	return true;
}

int job_relay_probe(const struct job_input *input)
{
	const struct address anywhere = {.length = 0};
	char address[ADDRESS_TEXT_BYTES], host[DOMAIN_LENGTH_MAX + 1], key[KEY_TEXT_BYTES],
	        banner[DOMAIN_LENGTH_MAX + 1] = "-", name[DOMAIN_LENGTH_MAX + 1];
	struct lines lines;
	struct line line = first_line(input, &lines);
	struct address to;
	struct smtp smtp;
	bool is_met, is_wrong_host;

	if (!field_text(&line, 0, address, sizeof address) || !field_text(&line, 1, host, sizeof host) ||
	        !field_text(&line, 2, key, sizeof key) ||
	        address_parse(address, strlen(address), &to) != RESULT_OK)
		return 1;
	field_text(&line, 3, banner, sizeof banner);
	own_name(&input->config, name, sizeof name);
	if (!smtp_open(&smtp, &anywhere, &to, SMTP_PORT)) {
		printf("unreachable %s\n", smtp.text);
		return 0;
	}
	if (!smtp_hello(&smtp, name) || smtp_command(&smtp, "MAIL FROM:<>") / 100 != 2) {
		printf("%s %s\n", smtp.code == 0 ? "unreachable" : "inconclusive", smtp.text);
		smtp_close(&smtp);
		return 0;
	}
	smtp_command(&smtp, "RCPT TO:<mesh-probe@%s>", host);
	is_met = strstr(smtp.text, key) != NULL;
	is_wrong_host = !is_met && strcmp(banner, "-") != 0 && strcmp(banner, smtp.banner) != 0;
	if (is_met)
		puts("confirmed");
	else if (is_wrong_host)
		printf("wrong-host %s\n", smtp.banner);
	else
		printf("inconclusive %s\n", smtp.text);
	/* What somebody else's server takes says nothing of this relay. */
	while (!is_wrong_host && smtp.code != 0 && lines_next(&lines, &line)) {
		char domain[DOMAIN_LENGTH_MAX + 1];

		if (!field_text(&line, 0, domain, sizeof domain))
			continue;
		smtp_command(&smtp, "RCPT TO:<%s@%s>", nobody(),
		        strcmp(domain, "*") == 0 ? "example.com" : domain);
		printf("%s %s %s\n", strcmp(domain, "*") == 0 ? "foreign" : "domain", judge(&smtp),
		        smtp.text);
	}
	smtp_close(&smtp);
	return 0;
}

/* --- a home ----------------------------------------------------------------------------------------------
 */

int job_home_probe(const struct job_input *input)
{
	char name[DOMAIN_LENGTH_MAX + 1], domain[DOMAIN_LENGTH_MAX + 1];
	struct lines lines;
	struct line line = first_line(input, &lines);
	bool is_known = false;
	struct next_hop next_hop;
	struct smtp smtp;

	if (!next_hop_parse(&line, 0, &next_hop) || !field_text(&line, 3, domain, sizeof domain))
		return 1;
	own_name(&input->config, name, sizeof name);
	/* In the VPN it knows us by our address there. */
	if (!smtp_open(&smtp, &input->config.settings.vpn.address, &next_hop.address, next_hop.home.port)) {
		printf("unreachable %s\n", smtp.text);
		return 0;
	}
	if (!smtp_hello(&smtp, name)) {
		printf("%s %s\n", smtp.code / 100 == 5 ? "rejected" : "deferred", smtp.text);
	} else if (!smtp_secure(&smtp, name)) {
		printf("wrong-key %s\n", smtp.text);
	} else {
		for (unsigned i = 0; i < next_hop.home.pin_count; i++)
			is_known |= memcmp(next_hop.home.pins[i], smtp.key, PIN_SIZE) == 0;
		if (!is_known)
			puts("wrong-key it shows another TLS key");
		else if (smtp.code / 100 == 2 && smtp_command(&smtp, "MAIL FROM:<>") / 100 == 2 &&
		         smtp_command(&smtp, "RCPT TO:<postmaster@%s>", domain) / 100 == 2)
			puts("ok");
		else
			printf("%s %s\n",
			        smtp.code == 0         ? "unreachable"
			        : smtp.code / 100 == 5 ? "rejected"
			                               : "deferred",
			        smtp.text);
	}
	smtp_close(&smtp);
	return 0;
}

/* --- this machine's own ----------------------------------------------------------------------------------
 */

/* Which TLS key is shown at this port? That of before isn't told again. False: nobody answers there. */
static bool put_key(const struct address *vpn, unsigned port, const char *name, uint8_t before[PIN_SIZE])
{
	char hex[2 * PIN_SIZE + 1];
	struct smtp smtp;
	bool is_there = smtp_open(&smtp, vpn, vpn, (uint16_t)port);

	if (is_there && smtp_hello(&smtp, name) && smtp_secure(&smtp, name) &&
	        memcmp(smtp.key, before, PIN_SIZE) != 0) {
		printf("pin %s\n", sodium_bin2hex(hex, sizeof hex, smtp.key, sizeof smtp.key));
		memcpy(before, smtp.key, PIN_SIZE);
	}
	smtp_close(&smtp);
	return is_there;
}

/* Any user of this machine can listen at a high port, and would get all its mail. The ports of a mail server
 * are root's. */
static bool is_roots(uint16_t port)
{
	static const char *const lists[] = {"/proc/self/net/tcp", "/proc/self/net/tcp6"};
	unsigned local, state, user, found = 0, roots = 0;
	char line[512];

	for (unsigned i = 0; i < 2; i++) {
		FILE *list = fopen(lists[i], "re");

		while (list != NULL && fgets(line, sizeof line, list) != NULL) {
			if (sscanf(line, " %*u: %*[0-9A-F]:%x %*[0-9A-F]:%*x %x %*x:%*x %*x:%*x %*x %u",
			            &local, &state, &user) != 3)
				continue;
			if (state != TCP_LISTEN)
				break; /* those that listen come first, and a busy server has thousands of
				          others */
			found += local == port;
			roots += local == port && user == 0;
		}
		if (list != NULL)
			fclose(list);
	}
	return found > 0 && roots == found;
}

/* Is it there? Its script tells the port for friends, and which of the names are its own. That may fail
 * because it is down. */
int job_mta_probe(const struct job_input *input)
{
	const struct address *vpn = &input->config.settings.vpn.address;
	char name[DOMAIN_LENGTH_MAX + 1];
	uint16_t ingress_port = input->config.ingress_port;
	uint8_t key[PIN_SIZE] = {0};
	struct smtp smtp;
	bool is_up = smtp_open(&smtp, vpn, vpn, SMTP_PORT);

	if (is_up)
		puts("up");
	else
		printf("down %s: %s\n", endpoint_text(vpn, SMTP_PORT).text, smtp.text);
	fflush(stdout);
	smtp_close(&smtp);
	if (job_mail(input, "local") != 0)
		return 0;
	if (!is_up)
		return 0;
	if (domain_check(smtp.banner, strlen(smtp.banner)) == RESULT_OK)
		printf("banner %s\n", smtp.banner);
	own_name(&input->config, name, sizeof name);
	if (ingress_port == 0 || !is_roots(ingress_port) || !put_key(vpn, ingress_port, name, key)) {
		ingress_port = SMTP_PORT;
		put_key(vpn, ingress_port, name, key);
	}
	printf("port %u\n", ingress_port);
	/* Where friends bring their own mail it may be another one. */
	if (input->config.settings.outbound_limit > 0 && is_roots(LET_OUT_PORT))
		put_key(vpn, LET_OUT_PORT, name, key);
	return 0;
}

/* --- a mail to this node's operator ----------------------------------------------------------------------
 */

static bool mail_by(const char *host, const char *to, const char *text)
{
	char endpoint[DOMAIN_LENGTH_MAX + 16];
	const char *arguments[] = {"/usr/bin/curl", "--silent", "--show-error", "--max-time", "20", "--ssl",
	        "--insecure", "--mail-from", "", "--mail-rcpt", to, "--upload-file", "-", endpoint, NULL};
	struct run_output output;
	bool good;

	snprintf(endpoint, sizeof endpoint, "smtp://%s:25", host);
	run_program(arguments, text_bytes(text), 30000, &output);
	good = output.status == 0;
	if (!good)
		printf("%s: %.100s\n", host, output.reason);
	run_fini(&output);
	return good;
}

/* ADDRESS, then the subject, then the text. By this machine's own mail server; if that doesn't take it,
 * straight there. */
int job_alarm(const struct job_input *input)
{
	char to[MAIL_ADDRESS_MAX + 1], name[DOMAIN_LENGTH_MAX + 1],
	        hosts[EXCHANGERS_MAX][DOMAIN_LENGTH_MAX + 1], *mail;
	const char *subject = strchr(input->text, '\n'), *at;
	char encoded[1024];
	unsigned count;
	bool good;

	if (subject == NULL || (size_t)(subject - input->text) >= sizeof to)
		return 1;
	snprintf(to, sizeof to, "%.*s", (int)(subject++ - input->text), input->text);
	at = strchr(to, '@');
	own_name(&input->config, name, sizeof name);
	sodium_bin2base64(encoded, sizeof encoded, (const unsigned char *)subject,
	        strcspn(subject, "\n") < 500 ? strcspn(subject, "\n") : 500, sodium_base64_VARIANT_ORIGINAL);
	if (at == NULL || asprintf(&mail,
	                          "From: meshd <meshd@%s>\r\nTo: %s\r\nSubject: "
	                          "=?utf-8?B?%s?=\r\nAuto-Submitted: auto-generated\r\n"
	                          "MIME-Version: 1.0\r\nContent-Type: text/plain; charset=utf-8\r\n\r\n%s",
	                          name, to, encoded, subject + strcspn(subject, "\n")) < 0)
		return 1;
	good = mail_by("127.0.0.1", to, mail);
	count = good ? 0 : dns_exchangers(&input->config, at + 1, hosts);
	for (unsigned i = 0; i < count && !good; i++)
		good = mail_by(hosts[i], to, mail);
	free(mail);
	return good ? 0 : 1;
}
