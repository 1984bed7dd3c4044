/* SPDX-License-Identifier: GPL-3.0-or-later */
#include "store/tinc_config.h"

#include <stdio.h>
#include <stdlib.h>

#include <sodium.h>

#include "store/file.h"

static const char managed_marker[] = "# Made by meshctl init."; /* begins tinc.conf */
static const char pem_begin[] = "-----BEGIN RSA PUBLIC KEY-----";

/* Returns the text of a file in /etc/tinc/NET for free(), or NULL. */
static char *read_tinc_file(const struct paths *paths, const char *name)
{
	char path[2 * PATH_SIZE];

	snprintf(path, sizeof path, "%s/etc/tinc/%s/%s", paths->prefix, paths->net, name);
	return file_read(path);
}

bool tinc_config_exists(const struct paths *paths)
{
	char *text = read_tinc_file(paths, "tinc.conf");
	bool exists = text != NULL;

	free(text);
	return exists;
}

bool tinc_config_is_managed(const struct paths *paths)
{
	char *text = read_tinc_file(paths, "tinc.conf");
	bool is_managed = text != NULL && strncmp(text, managed_marker, strlen(managed_marker)) == 0;

	free(text);
	return is_managed;
}

static bool decode_pem(const char *text, struct tinc_key *out)
{
	const char *base64 = strstr(text, pem_begin);
	size_t length;

	if (base64 == NULL)
		return false;
	base64 += strlen(pem_begin);
	out->is_set = sodium_base642bin(out->der, sizeof out->der, base64, strcspn(base64, "-"), "\n",
	                      &length, NULL, sodium_base64_VARIANT_ORIGINAL) == 0 &&
	              length == sizeof out->der;
	return out->is_set;
}

bool tinc_config_read_key(const struct paths *paths, const struct address *host, struct tinc_key *out)
{
	char name[sizeof "hosts/" + ADDRESS_TEXT_BYTES];
	char *text;
	bool is_read;

	*out = (struct tinc_key){.is_set = false};
	if (!tinc_config_is_managed(paths))
		return false;
	/* A host is named after its address, but tinc allows no colon in a name. */
	snprintf(name, sizeof name, "hosts/%s", address_text(host).text);
	for (char *colon = strchr(name, ':'); colon != NULL; colon = strchr(colon, ':'))
		*colon = '_';
	text = read_tinc_file(paths, name);
	is_read = text != NULL && decode_pem(text, out);
	free(text);
	return is_read;
}
