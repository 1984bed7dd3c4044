/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "agent/jobs/smtp_client.h"

#include <openssl/ssl.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include <errno.h>

#include "agent/net/sockaddr.h"

enum { STEP_S = 8, LINES_MAX = 64 };

static ssize_t receive(struct smtp *smtp, char *byte)
{
	return smtp->tls != NULL ? SSL_read(smtp->tls, byte, 1) : recv(smtp->fd, byte, 1, 0);
}

/* One line without its end; false: the connection is gone, or it isn't SMTP. */
static bool read_line(struct smtp *smtp)
{
	size_t length = 0;
	char byte;

	while (receive(smtp, &byte) == 1) {
		if (byte == '\n')
			return true;
		if (length < sizeof smtp->text - 1 && byte != '\r') {
			smtp->text[length++] = byte >= ' ' && byte <= '~' ? byte : '?';
			smtp->text[length] = '\0';
		}
	}
	snprintf(smtp->text, sizeof smtp->text, "%s",
	        errno == EAGAIN ? "it is silent" : "it has closed the connection");
	return false;
}

static int read_answer(struct smtp *smtp)
{
	smtp->code = 0;
	for (unsigned i = 0; i < LINES_MAX; i++) {
		smtp->text[0] = '\0';
		if (!read_line(smtp))
			return 0;
		smtp->has_starttls |= strstr(smtp->text, "STARTTLS") != NULL;
		if (strlen(smtp->text) < 3 || smtp->text[0] < '2' || smtp->text[0] > '5') {
			snprintf(smtp->text, sizeof smtp->text, "%s", "it doesn't speak SMTP");
			return 0;
		}
		if (smtp->text[3] != '-')
			return smtp->code = atoi(smtp->text);
	}
	return 0;
}

bool smtp_open(struct smtp *smtp, const struct address *from, const struct address *to, uint16_t port)
{
	*smtp = (struct smtp){.fd = sockaddr_connect(from, to, port, STEP_S)};
	if (smtp->fd < 0) {
		snprintf(smtp->text, sizeof smtp->text, "%s", sockaddr_error(errno));
		return false;
	}
	if (read_answer(smtp) == 0)
		return false;
	if (strlen(smtp->text) > 4)
		snprintf(smtp->banner, sizeof smtp->banner, "%.*s", (int)strcspn(smtp->text + 4, " "),
		        smtp->text + 4);
	for (char *at = smtp->banner; *at != '\0'; at++)
		*at = *at >= 'A' && *at <= 'Z' ? (char)(*at + 32) : *at;
	return true;
}

int smtp_command(struct smtp *smtp, const char *format, ...)
{
	char line[1024];
	va_list arguments;
	int length;

	va_start(arguments, format);
	length = vsnprintf(line, sizeof line - 2, format, arguments);
	va_end(arguments);
	if (length < 0 || length >= (int)sizeof line - 2)
		return smtp->code = 0;
	memcpy(line + length, "\r\n", 2);
	length += 2;
	if ((smtp->tls != NULL ? SSL_write(smtp->tls, line, length)
	                       : send(smtp->fd, line, (size_t)length, MSG_NOSIGNAL)) != length)
		return smtp->code = 0;
	return read_answer(smtp);
}

bool smtp_hello(struct smtp *smtp, const char *name)
{
	return smtp->code / 100 == 2 && smtp_command(smtp, "EHLO %s", name) / 100 == 2;
}

/* As Postfix has it: of the public key, so that it outlives a new certificate. */
static bool read_key(struct smtp *smtp)
{
	X509 *certificate = SSL_get1_peer_certificate(smtp->tls);
	unsigned char *der = NULL;
	int length = certificate != NULL ? i2d_X509_PUBKEY(X509_get_X509_PUBKEY(certificate), &der) : 0;
	bool good = length > 0 && EVP_Digest(der, (size_t)length, smtp->key, NULL, EVP_sha256(), NULL) == 1;

	OPENSSL_free(der);
	X509_free(certificate);
	return good;
}

bool smtp_secure(struct smtp *smtp, const char *name)
{
	char groups[] = "X25519:P-256:P-384:P-521";
	SSL_CTX *context;

	if (!smtp->has_starttls)
		snprintf(smtp->text, sizeof smtp->text, "it offers no TLS");
	if (!smtp->has_starttls || smtp_command(smtp, "STARTTLS") != 220)
		return false;
	context = SSL_CTX_new(TLS_client_method());
	SSL_CTX_set_verify(context, SSL_VERIFY_NONE, NULL);
	/* Each question is as large as a letter. Some VPNs lose large packets only. The first one is small,
	 * so that this is seen: with the groups that OpenSSL 3.5 adds it wouldn't be. */
	SSL_CTX_set_block_padding(context, 2048);
	SSL_CTX_set1_groups_list(context, groups);
	smtp->tls = SSL_new(context);
	SSL_CTX_free(context);
	SSL_set_fd(smtp->tls, smtp->fd);
	if (SSL_connect(smtp->tls) != 1 || !read_key(smtp)) {
		snprintf(smtp->text, sizeof smtp->text, "it has no TLS that works");
		smtp->code = 0;
		return false;
	}
	if (smtp_command(smtp, "EHLO %s", name) == 0)
		snprintf(smtp->text, sizeof smtp->text,
		        "large packets get lost on the way. Perhaps the VPN's MTU is too high");
	return true;
}

void smtp_close(struct smtp *smtp)
{
	if (smtp->code != 0)
		smtp_command(smtp, "QUIT");
	if (smtp->tls != NULL)
		SSL_free(smtp->tls);
	if (smtp->fd >= 0)
		close(smtp->fd);
	smtp->fd = -1;
	smtp->tls = NULL;
}
